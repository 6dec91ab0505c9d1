//! Remarks on a cell that do not fit a column: the latency of other users of the server, the
//! commands of an acquisition, fault statistics, errors, and anomalies that no lock can prevent.

use std::cmp::Reverse;

use history::injection::Injections;
use history::verdict::ViolationKind;
use history::wake_ups::WakeUps;
use results::check::neighbour;
use results::comparison::difference::commands;
use results::metrics::availability::{Availability, Phase};
use results::run::{CellResult, wording};
use results::stats::percentiles::Percentile;
use results::stats::rate::Rate;
use text::lang::{Lang, tr};
use text::order::Order;
use text::quantity::quantity;

/// Lines below the table about `cell`.
pub(crate) fn remarks(cell: &CellResult, lang: Lang) -> Vec<String> {
    let neighbour = cell.neighbour_us.iter().map(|it| lang.show(&neighbour::remark(it)));
    neighbour
        .chain(commands::listing(cell, lang))
        .chain(unavoidable_anomalies(cell, lang))
        .chain(wake_ups(cell, lang))
        .chain(faults(cell, lang))
        .chain(violations_by_fault(cell, lang))
        .chain(violated_trials(cell, lang))
        .chain(availability(cell, lang))
        .chain(loss_notice(cell, lang))
        .chain(fencing_after_token_reset(cell, lang))
        .chain(errors(cell, lang))
        .chain(cell.request_errors.lines().iter().map(|it| lang.show(it)))
        .collect()
}

/// How waiters were woken, if any had to wait for a lease to expire instead of getting a message.
fn wake_ups(cell: &CellResult, lang: Lang) -> Option<String> {
    let WakeUps { message, lease_end } = cell.wake_ups.filter(|woken| woken.lease_end > 0)?;
    Some(tr!(
        lang,
        "waiters woken: {message} by a message, {lease_end} only by lease expiry",
        "等待者被唤醒：{message} 次由消息触发，{lease_end} 次等到租约过期"
    ))
}

/// A line with the counts of fault injections, if any was scheduled.
fn faults(cell: &CellResult, lang: Lang) -> Option<String> {
    let Injections { planned, proved, hit, locks, sessions, stuck, .. } = cell.injections?;
    let several = (locks > hit).then(|| {
        let each = wording::number(locks as f64 / sessions as f64);
        tr!(
            lang,
            "; each affected instance held {each} locks on average",
            "；受影响的实例平均持有 {each} 把锁"
        )
    });
    let several = several.unwrap_or_default();

    let stuck = match stuck {
        0 => String::new(),
        stuck => tr!(lang, "; keys that never recovered: {stuck}", "；始终未恢复的键：{stuck}"),
    };
    Some(tr!(
        lang,
        "injections: {planned} planned, {proved} proved, {hit} tested the lock{several}{stuck}",
        "注入：计划 {planned} 次，证实 {proved} 次，有效检验 {hit} 次{several}{stuck}"
    ))
}

/// Which faults of a sequence were followed by violations, if any was.
fn violations_by_fault(cell: &CellResult, lang: Lang) -> Option<String> {
    cell.violated_injections.filter(|count| *count > 0)?;
    let each = cell
        .fault_outcomes()
        .map(|(fault, seen, of)| tr!(lang, "{fault} {seen} of {of}", "{fault} {seen}/{of}"));
    let each = each.reduce(|all, next| format!("{all}, {next}"))?;
    Some(tr!(lang, "injections followed by a violation: {each}", "注入后出现违规：{each}"))
}

/// How many trials with faults were violated, with the confidence interval of that rate.
fn violated_trials(cell: &CellResult, lang: Lang) -> Option<String> {
    cell.injections?;
    let Rate { seen, of, low, high } = cell.broken_trials.filter(|rate| rate.of > 1)?;
    let [low, high] = [low, high].map(wording::percentage);
    Some(tr!(
        lang,
        "violated in {seen} of {of} trials (95% interval: {low} to {high})",
        "{of} 轮中 {seen} 轮违规（95% 置信区间：{low} 至 {high}）"
    ))
}

/// A phase (before, during or after the faults) in which fewer acquisitions than this are expected
/// is too short to give a rate.
const ACQUISITIONS_EXPECTED_MIN: f64 = 5.0;

/// The acquisition rate before, during and after the faults, with the total length of each phase.
fn availability(cell: &CellResult, lang: Lang) -> Option<String> {
    let Availability { before, during, after } = cell.availability?;
    let highest_rate =
        [before, during, after].into_iter().filter_map(Phase::rate).fold(0.0, f64::max);
    let shown = [
        (lang.pick("before", "故障前"), before),
        (lang.pick("during", "故障中"), during),
        (lang.pick("after", "故障后"), after),
    ]
    .into_iter();

    let shown = shown.filter_map(|(name, phase)| {
        let rate = phase.rate()?;
        let length = wording::duration(phase.ns as f64 / 1e3);
        let long_enough = highest_rate * phase.ns as f64 / 1e9 >= ACQUISITIONS_EXPECTED_MIN;
        Some(if long_enough {
            let rate = wording::number(rate);
            tr!(lang, "{rate} {name} ({length})", "{name} {rate}（{length}）")
        } else {
            tr!(lang, "{name} too short to tell ({length})", "{name}时间过短（{length}）")
        })
    });

    Some(format!(
        "{}{}",
        lang.pick("acquisitions/s around the faults: ", "故障前后每秒加锁次数："),
        shown.collect::<Vec<_>>().join(lang.pick(", ", "，"))
    ))
}

/// How long holders kept working before they were notified that their lock was lost.
fn loss_notice(cell: &CellResult, lang: Lang) -> Option<String> {
    let noted = cell.loss_notice_us.as_ref()?;
    let longest = lang.show(&wording::point(Some(noted), Percentile::Max));
    let count = noted.count;
    let holders = quantity(noted.count, "holder");
    Some(tr!(
        lang,
        "loss noticed by {holders}, at most {longest} after the fault",
        "{count} 个持锁者得知锁已丢失，最迟在故障后 {longest}"
    ))
}

/// Remarks that the fencing rejections include valid holders, if the tokens restarted from a lower
/// value. The resource then rejects every holder until the tokens catch up.
fn fencing_after_token_reset(cell: &CellResult, lang: Lang) -> Option<String> {
    let refused = cell.fenced_off().filter(|refused| *refused > 0)?;
    let tokens_restarted = cell.finding(ViolationKind::TokenNotMonotonic)?.count > 0;
    tokens_restarted.then(|| {
        tr!(
            lang,
            "fencing tokens restarted, so the {refused} rejections include valid holders",
            "fencing token 被重置，{refused} 次拒绝中包含合法的持锁者"
        )
    })
}

/// The errors of servers and agents over all trials of `cell`, the most frequent class first.
fn errors(cell: &CellResult, lang: Lang) -> Option<String> {
    let mut classes: Vec<(&String, &u64)> = cell.errors.iter().collect();
    classes.order_by_key(|(_, count)| Reverse(**count));
    let classes: Vec<String> =
        classes.into_iter().map(|(class, count)| format!("{count} x {class}")).collect();
    (!classes.is_empty()).then(|| {
        format!("{}{}", lang.pick("errors in all trials: ", "所有轮次的错误："), classes.join(", "))
    })
}

/// The anomalies of `cell` that are not violations because the client was interrupted, which no
/// lock can prevent.
fn unavoidable_anomalies(cell: &CellResult, lang: Lang) -> Vec<String> {
    let business = &cell.business;
    let counts = [
        (
            business.numbers.map(|numbers| numbers.torn),
            lang.pick("numbers never used", "个序列号未使用"),
        ),
        (business.runs.map(|runs| runs.retried), lang.pick("ticks run again", "次调度被重新执行")),
        (
            business.transfers.map(|transfers| transfers.torn),
            lang.pick("transfers half completed", "笔转账只完成一半"),
        ),
        (
            cell.cache.map(|cache| cache.excused_duplicates),
            lang.pick("values rebuilt again", "个值被再次重建"),
        ),
    ];

    let seen = counts.into_iter().filter_map(|(count, what)| {
        count.filter(|count| *count > 0).map(|count| format!("{count} {what}"))
    });
    seen.map(|what| {
        tr!(
            lang,
            "{what} because a client was interrupted, which no lock can prevent",
            "{what}：原因是客户端被中断，任何锁都无法避免"
        )
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use history::verdict::Verdict;
    use results::run::sample::{finding, head};
    use results::workload::stale_writes::StaleWrites;

    use super::*;

    #[test]
    fn rejections_after_a_token_reset_are_explained() {
        let mut cell = CellResult::empty(head("redis-lua-fenced", "closed", "fence"), Vec::new());
        cell.stale_writes = Some(StaleWrites { accepted: 0, rejected: Some(446) });
        for (count, verdict, noted) in [(0, Verdict::Valid, false), (3, Verdict::Violated, true)] {
            let found = Some(finding(count, 100, verdict));
            cell.violations.insert(ViolationKind::TokenNotMonotonic, found);
            assert_eq!(remarks(&cell, Lang::En).iter().any(|line| line.contains("446")), noted);
        }
    }

    #[test]
    fn phases_show_their_length_and_short_ones_omit_the_rate() {
        let phase = |grants, ms: u64| Phase { grants, ns: ms * 1_000_000 };
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), Vec::new());
        let before = phase(47, 2_000);
        let during = phase(0, 3_890);
        let after = phase(0, 108);
        cell.availability = Some(Availability { before, during, after });
        let expected = "acquisitions/s around the faults: 23.5 before (2.00s), 0.00 during \
            (3.89s), after too short to tell (108ms)";
        assert_eq!(remarks(&cell, Lang::En), [expected]);
    }

    #[test]
    fn held_locks_are_reported_even_without_an_opportunity() {
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), Vec::new());
        cell.injections = Some(Injections {
            planned: 1,
            proved: 1,
            locks: 3,
            sessions: 1,
            ..Injections::default()
        });
        let expected = "injections: 1 planned, 1 proved, 0 tested the lock; \
            each affected instance held 3.00 locks on average";
        assert_eq!(remarks(&cell, Lang::En), [expected]);
    }

    #[test]
    fn wake_ups_are_noted_only_if_a_message_was_missed() {
        let mut cell = CellResult::empty(head("zookeeper-mutex", "closed", "none"), Vec::new());
        cell.wake_ups = Some(WakeUps { message: 7, lease_end: 0 });
        assert!(remarks(&cell, Lang::En).is_empty(), "{:?}", remarks(&cell, Lang::En));
        cell.wake_ups = Some(WakeUps { message: 7, lease_end: 2 });
        let expected = ["waiters woken: 7 by a message, 2 only by lease expiry"];
        assert_eq!(remarks(&cell, Lang::En), expected);
    }
}
