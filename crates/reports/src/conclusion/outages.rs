//! What stayed unserved after a fault of the servers, and how soon the servers notice a failure.

use itertools::Itertools as _;
use results::metrics::impact::Span;
use results::metrics::partial_outage::{Blockage, Blocked, PartialOutage, Reason};
use results::run::CellResult;
use results::run::wording::{duration, setting};
use text::lang::{Lang, tr};
use text::prose::enumeration;
use text::quantity::quantity;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let mut all = scope.each(|cell| blockages(scope, cell));
    all.extend(detection(scope).map(|it| Statement::new(Kind::Assumption, it)));
    all
}

fn blockages<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let outage = cell.partial_outage.as_ref()?;
    let longest = outage.longest.first()?;

    let name = scope.who(&[cell]);
    let what = subjects(outage, longest.blocked, lang);
    let time = length(longest.length, lang);
    let time = if outage.keys + outage.instances > 1 && !longest.length.at_least {
        tr!(lang, "up to {time}", "最长 {time}")
    } else {
        time
    };
    let why = reason(longest.reason, lang);

    let full = tr!(
        lang,
        "After the fault, {name} left {what} blocked for {time}: {why}.",
        "故障后，{name} 有 {what} 被阻塞 {time}：{why}。"
    );
    let brief =
        tr!(lang, "{name} left {what} blocked for {time}.", "{name} 有 {what} 被阻塞 {time}。");
    let briefest = tr!(lang, "A fault left {what} blocked.", "故障使 {what} 被阻塞。");

    let statement = Statement::new(Kind::Outage, full).or(brief).or(briefest).about(cell);
    let evidence = evidence(outage, cell, lang);
    Some(statement.with_evidence([evidence]).with_severity(outage.longest_us() as f64))
}

/// Names what was blocked if that is only the `longest`, and otherwise counts it.
fn subjects(outage: &PartialOutage, longest: Blocked, lang: Lang) -> String {
    let PartialOutage { keys, instances, .. } = *outage;
    if keys + instances == 1 {
        return subject(longest, lang);
    }

    let [key_words, instance_words] = [quantity(keys, "key"), quantity(instances, "instance")];
    let counts = [
        (keys > 0).then(|| tr!(lang, "{key_words}", "{keys} 个键")),
        (instances > 0).then(|| tr!(lang, "{instance_words}", "{instances} 个实例")),
    ];
    enumeration(counts.into_iter().flatten(), lang)
}

fn subject(blocked: Blocked, lang: Lang) -> String {
    match blocked {
        Blocked::Key(key) => tr!(lang, "key {key}", "键 {key}"),
        Blocked::Instance(instance) => tr!(lang, "instance {instance}", "实例 {instance}"),
    }
}

fn length(span: Span, lang: Lang) -> String {
    let time = duration(span.us as f64);
    if span.at_least { tr!(lang, "at least {time}", "至少 {time}") } else { time }
}

const fn reason(reason: Reason, lang: Lang) -> &'static str {
    match reason {
        Reason::FailedRelease => {
            lang.pick("a failed release left the lock on the server", "释放失败，锁留在了服务器上")
        }
        Reason::FailedAcquire => lang.pick(
            "an acquire that failed may have taken the lock",
            "一次失败的加锁可能已经拿到了锁",
        ),
        Reason::IsolatedHolder => {
            lang.pick("the holder was cut off with its lock", "持锁者带着锁被隔离")
        }
        Reason::Errors => lang.pick("acquires kept failing", "加锁持续报错"),
        Reason::Unknown => lang.pick(
            "requests waited although no client held the lock",
            "没有客户端持锁，请求却一直在等待",
        ),
    }
}

/// The longest blockages, those with the same reason together.
fn evidence(outage: &PartialOutage, cell: &CellResult, lang: Lang) -> String {
    let describe = |it: &Blockage| {
        let what = subject(it.blocked, lang);
        let time = length(it.length, lang);
        tr!(lang, "{what} for {time}", "{what} 被阻塞 {time}")
    };
    let mut groups = outage.longest.iter().map(|it| it.reason).unique().map(|why| {
        let alike = outage.longest.iter().filter(|it| it.reason == why);
        let list = enumeration(alike.map(describe), lang);
        let why = reason(why, lang);
        tr!(lang, "{list} ({why})", "{list}（{why}）")
    });
    let list = groups.join(lang.pick("; ", "；"));

    let trial = outage.trial;
    let place = if cell.trials > 1 {
        tr!(lang, " in trial {trial}", "（第 {trial} 轮）")
    } else {
        String::new()
    };
    let others = outage.complete_us.map_or_else(String::new, |us| {
        let time = duration(us as f64);
        tr!(lang, " Other requests were served again after {time}.", "其他请求在 {time} 后恢复。")
    });
    tr!(lang, "Blocked longest{place}: {list}.{others}", "阻塞最久的{place}：{list}。{others}")
}

/// The times after which the managed servers give up on their leader, if a fault had an outage.
fn detection(scope: &Scope<'_>) -> Option<String> {
    let lang = scope.lang;
    scope.cells.iter().find(|cell| cell.impact.is_some_and(|it| it.outage.is_some()))?;

    let servers = scope.run.environment.facts["servers"].as_object()?.iter();
    let timers = servers.filter_map(|(name, server)| {
        let name = name.trim_end_matches(|sign: char| sign == '-' || sign.is_ascii_digit());
        let time = setting(server["detection_ms"].as_f64()? * 1e3);
        Some(tr!(lang, "{time} in {name}", "{name} 为 {time}"))
    });
    let timers = Some(enumeration(timers.unique(), lang)).filter(|it| !it.is_empty())?;
    Some(tr!(
        lang,
        "An unresponsive leader is detected after {timers}. Longer timers lengthen the outage.",
        "判定主节点无响应所需的时间：{timers}。该时间越长，中断越久。"
    ))
}
