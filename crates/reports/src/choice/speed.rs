//! The clause that says why a candidate does not meet the SLO.

use results::cause::diagnose_against;
use results::cause::host::setup_limit;
use results::choice::speed::{Impossible, impossible, with_fewer_keys};
use results::evidence::slo::{Slo, SloOutcome, early_timeout};
use results::run::CellResult;
use results::run::choice::{Assessment, Speed};
use results::run::scenario::choice::ChoiceTest;
use results::run::wording::{percentage, setting};
use text::lang::tr;

use crate::capacity::bottleneck;
use crate::choice::facts::Facts;

/// Why `candidate` does not meet the SLO in `test`, which has no fault.
pub(super) fn shortfall(facts: &Facts<'_>, candidate: &Assessment, test: ChoiceTest) -> String {
    let lang = facts.lang;
    let (test, speed) = match with_fewer_keys(facts.run, &candidate.strategy, facts.settings) {
        Some(lighter @ (_, Speed::Missed))
            if candidate.speed_in(test) == Speed::NotMeasuredHere =>
        {
            lighter
        }
        _ => (test, candidate.speed_in(test)),
    };
    let load = facts.load(test);
    let Some(cell) = facts.cell(&candidate.strategy, test) else { return String::new() };

    if speed == Speed::Missed {
        let mut cause = cause(facts, cell).unwrap_or_default();
        if let Some(time) = early_timeout(facts.run, cell).map(|it| setting(it.as_secs_f64() * 1e6))
        {
            cause += &tr!(
                lang,
                ", with an `acquire-timeout` of only {time}",
                "，而 `acquire-timeout` 只有 {time}"
            );
        }
        return tr!(lang, "it misses the SLO at {load}{cause}", "它在 {load} 下未达到 SLO{cause}");
    }

    let why = if let Some(reason) = &cell.head.reason {
        lang.show(reason)
    } else if let SloOutcome::Unknown(why) = Slo::of(facts.run).outcome(cell) {
        lang.show(&why)
    } else if cell.cold_servers {
        tr!(lang, "its servers were not warmed up", "它的服务器未经充分预热")
    } else if let Some(limit) = setup_limit(cell, facts.settings.slo_us) {
        let limit = bottleneck(limit, lang);
        tr!(lang, "the test was limited by {limit}", "测试受限于{limit}")
    } else {
        tr!(lang, "the data does not decide this SLO", "现有数据不足以判定该 SLO")
    };
    tr!(
        lang,
        "its speed at {load} is not measured here, because {why}",
        "它在 {load} 下的速度在此未测出，因为{why}"
    )
}

/// The cause of a miss that counts against the lock of `cell`, with its separator.
fn cause(facts: &Facts<'_>, cell: &CellResult) -> Option<String> {
    let lang = facts.lang;
    Some(match impossible(cell, facts.settings) {
        Some(Impossible::Work(late)) => {
            let late = percentage(late);
            tr!(
                lang,
                ", as any lock would: the work alone makes {late} of the requests late",
                "，换任何锁都一样：仅业务处理就使 {late} 的请求超出时限"
            )
        }
        Some(Impossible::HotKey(demand)) => {
            let demand = percentage(demand);
            tr!(
                lang,
                ", as any lock would: the work on the hottest key needs {demand} of its time",
                "，换任何锁都一样：最热键上的业务处理需要它 {demand} 的时间"
            )
        }
        None => {
            let limit =
                diagnose_against(cell.time_account.as_deref()?, facts.settings.slo_us).bottleneck();
            if limit.is_setup() {
                return None;
            }
            let limit = bottleneck(limit, lang);
            tr!(lang, ", limited by {limit}", "，瓶颈是{limit}")
        }
    })
}
