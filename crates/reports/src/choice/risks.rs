//! The sentences about what can still go wrong with a recommended lock, or with any if there is none.

use itertools::Itertools as _;
use results::metrics::impact::Impact;
use results::run::CellResult;
use results::run::choice::{Assessment, Speed};
use results::run::scenario::choice::{ChoiceTest, Deployment, Incident};
use text::lang::tr;
use text::prose::enumeration;
use text::quantity::quantity;

use crate::choice::facts::Facts;
use crate::choice::notes::persistence;
use crate::choice::table::{missed_ticks, recovery};
use crate::choice::{lock_free, speed};

/// One sentence for each recommended lock that has a risk.
pub(super) fn sentences(facts: &Facts<'_>) -> Vec<String> {
    let lang = facts.lang;
    let sentence = |pick: &Assessment| {
        let risks = [
            pause(facts, pick),
            dead_holder(facts, pick),
            overlaps(facts, pick),
            unrecovered_keys(facts, pick),
            lock_free::limits(facts, pick).or_else(|| servers(facts, pick)),
            headroom(facts, pick),
        ];
        let risks = risks.into_iter().flatten().join(lang.pick("; ", "；"));
        let name = &pick.strategy;
        (!risks.is_empty()).then(|| {
            tr!(lang, "What remains with {name}: {risks}.", "使用 {name} 仍需注意：{risks}。")
        })
    };
    facts.picks().into_iter().filter_map(sentence).collect()
}

/// What a user who got no lock should know before they change a setting and try again.
pub(super) fn without_pick(facts: &Facts<'_>) -> Vec<String> {
    let lang = facts.lang;
    let names = |test: &dyn Fn(&Deployment) -> bool| {
        let chosen = facts.settings.candidates.iter().filter(|it| test(it));
        Some(enumeration(chosen.map(|it| it.strategy.clone()), lang)).filter(|it| !it.is_empty())
    };
    let broke = |lock: &Deployment, incident| {
        facts.incidents_with(&lock.strategy, has_overlap).contains(&incident)
    };

    let volatile =
        names(&|it| broke(it, Incident::Restart) && persistence(facts, it) == Some("none"))
            .map(|names| tr!(lang, "{names} ran without persistence.", "{names} 未开启持久化。"));
    let paused = names(&|it| broke(it, Incident::HolderPause)).map(|names| {
        tr!(
            lang,
            "A paused holder overlapped with the next in {names}.",
            "{names} 的持锁者暂停后与下一个持锁者重叠。"
        )
    });
    let runs_in_turn = |lock: &Deployment| {
        let cell = facts.cell(&lock.strategy, ChoiceTest::Load);
        cell.and_then(|it| it.business.runs).is_some_and(|runs| runs.doubled > runs.overlapping)
    };
    let repeated = names(&runs_in_turn).map(|_| {
        tr!(
            lang,
            "Without a fault, a tick ran again after its lock was released; `lockbench run --advise` \
             tries `lock-at-least-for`.",
            "无故障时，同一次调度也在锁释放后再次执行；`lockbench run --advise` 可试验 `lock-at-least-for`。"
        )
    });
    let crashes = facts.listed().filter_map(|lock| {
        let name = &lock.strategy;
        let harm = dead_holder(facts, lock)?;
        Some(tr!(lang, "With {name}, {harm}.", "使用 {name} 时，{harm}。"))
    });
    [repeated, volatile, paused].into_iter().flatten().chain(crashes).collect()
}

/// What the crash of a holder cost a cache or a job.
fn dead_holder(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let cell = facts.cell(&pick.strategy, ChoiceTest::Traffic(Incident::HolderCrash))?;
    if cell.head.is_cache() {
        let time = recovery(cell)?;
        return Some(tr!(
            lang,
            "a crashed rebuilder blocked its entry for {time}",
            "重建者崩溃后，该缓存项被阻塞 {time}"
        ));
    }

    let missed = cell.business.runs.map(|runs| runs.missed).filter(|missed| *missed > 0)?;
    let ticks = if missed == 1 { "tick" } else { "ticks" };
    let count = missed_ticks(cell)?;
    Some(tr!(lang, "a crashed node cost {count} {ticks}", "节点崩溃导致漏执行 {count} 次"))
}

const fn has_overlap(causes: Impact) -> bool {
    causes.double_grants.count > 0 || causes.overruns.count > 0 || causes.unattributed.count > 0
}

/// What protects the data from a paused holder, if that overlapped with the next. The second of two
/// answers tolerates that.
fn pause(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let paused = facts.cell(&pick.strategy, ChoiceTest::Held(Incident::HolderPause))?;
    let has_second_holder = facts.is_lock(&pick.strategy) && has_overlap(paused.causes()?);
    if !has_second_holder || facts.picks().first() != Some(&pick) {
        return None;
    }

    let guard = &paused.head.guard;
    let fenced = facts.cell(&pick.strategy, ChoiceTest::Fenced).filter(|it| it.head.applicable);
    let remedy = match fenced {
        Some(fenced) => fencing(facts, fenced),
        None if guard != "none" && paused.damage == Some(0) => {
            tr!(lang, "but the guard `{guard}` kept the data intact", "但防护 `{guard}` 保住了数据")
        }
        None => tr!(
            lang,
            "and this lock has no tokens for fencing, so let the database reject stale writes",
            "而这把锁没有可用于 fencing 的令牌，请让数据库拒绝过期的写入"
        ),
    };
    Some(tr!(
        lang,
        "a holder that pauses past its lease overlaps with the next, {remedy}",
        "持锁者暂停超过租约后会与下一个持锁者重叠，{remedy}"
    ))
}

/// What the pauses of the `fenced` cell showed. Fencing is verified only if it rejected an access.
fn fencing(facts: &Facts<'_>, fenced: &CellResult) -> String {
    let lang = facts.lang;
    let count = fenced.injections.map_or(0, |it| it.hit);
    let pauses = quantity(count, "pause");

    if fenced.damage > Some(0) {
        let found = fenced.findings().filter(|(kind, found)| kind.is_damage() && found.count > 0);
        let kinds = found.map(|(kind, _)| kind.name()).join(lang.pick(", ", "、"));
        tr!(lang, "and fencing did not prevent {kinds}", "且 fencing 未能阻止 {kinds}")
    } else if fenced.damage == Some(0) && fenced.fenced_off() > Some(0) {
        tr!(
            lang,
            "so writes need fencing. With its tokens, {pauses} damaged no data",
            "因此写入需要 fencing。使用它的令牌后，{count} 次暂停均未破坏数据"
        )
    } else {
        tr!(
            lang,
            "so writes need fencing, which this run could not verify",
            "因此写入需要 fencing，但本次运行未能验证其效果"
        )
    }
}

/// The other incidents in which the lock had two holders, unless they made it lose an answer.
fn overlaps(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let is_told = |causes: Impact| !pick.shortfalls.is_empty() && causes.double_grants.count > 0;
    let mut incidents = facts.incidents_with(&pick.strategy, |it| has_overlap(it) && !is_told(it));
    incidents.retain(|incident| *incident != Incident::HolderPause);
    if incidents.is_empty() {
        return None;
    }

    let names = facts.incident_names(&incidents);
    Some(tr!(
        facts.lang,
        "other faults gave it two holders ({names})",
        "其他故障也使它出现两个持锁者（{names}）"
    ))
}

/// The faults of servers after which the user's traffic did not acquire a held key again.
fn unrecovered_keys(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let has_such_key = |incident: &Incident| {
        let test = ChoiceTest::Traffic(*incident);
        let injections = facts.cell(&pick.strategy, test).and_then(|cell| cell.injections);
        test.strikes_servers() && injections.is_some_and(|it| it.stuck > 0)
    };
    let incidents = Incident::ALL.into_iter().filter(has_such_key).collect_vec();
    if incidents.is_empty() {
        return None;
    }

    let names = facts.incident_names(&incidents);
    Some(tr!(
        facts.lang,
        "a key was not acquired again before its test ended ({names})",
        "有键直到测试结束都没有再被获取（{names}）"
    ))
}

/// Which faults of its servers were not tested.
fn servers(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let deployment = facts.deployment(&pick.strategy)?;
    if deployment.is_external {
        return Some(tr!(
            lang,
            "no fault was injected into its servers, which are external",
            "它使用外部服务器，未对其注入任何故障"
        ));
    }
    deployment.is_single().then(|| {
        tr!(
            lang,
            "it is unavailable while its one server is down, and a failover was not tested",
            "唯一的服务器宕机期间它不可用，且未测试故障切换"
        )
    })
}

/// Why the lock misses the SLO at twice the load, if it does.
fn headroom(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let is_missed = pick.at_twice_the_load == Speed::Missed;
    is_missed.then(|| speed::shortfall(facts, pick, ChoiceTest::TwiceTheLoad))
}
