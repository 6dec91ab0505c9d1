//! What a run shows, in a few sentences.

mod application;
mod drivers;
mod gaps;

use itertools::Itertools;

use crate::capacity::Settings;
use crate::history::verdict::Verdict;
use crate::report::capacity;
use crate::report::columns::{P99, SERVED};
use crate::report::group::Group;
use crate::report::pace::{Pace, shortfall};
use crate::report::ranking::{Basis, Ranking, TRIALS_MIN, eligible, rank};
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};
use crate::text::quantity::quantity;

/// Up to this many faults or speed comparisons get a sentence each. More are summarised together.
const SENTENCES_MAX: usize = 3;

pub(super) fn conclusion(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    if !run.trusted {
        return vec![
            lang.pick("No conclusion: the run is untrusted.", "本次运行不可信，不作结论。")
                .to_owned(),
        ];
    }
    let measured = run.cells.iter().filter(|cell| cell.verdict.is_some());
    let (healthy, faulted): (Vec<_>, Vec<_>) = measured.partition(|cell| cell.head.fault == "none");
    let mut sentences = drivers::identical_code(run, lang);
    sentences.extend(safety(lang.pick("Without faults", "无故障时"), &healthy, lang));
    let faults = faulted.iter().map(|cell| &cell.head.fault).unique().collect_vec();
    if faults.len() > SENTENCES_MAX {
        sentences.extend(safety(lang.pick("Under faults", "注入故障时"), &faulted, lang));
    } else {
        for fault in faults {
            let cells =
                faulted.iter().copied().filter(|cell| cell.head.fault == *fault).collect_vec();
            sentences.extend(safety(&tr!(lang, "Under {fault}", "注入 {fault} 时"), &cells, lang));
        }
    }
    sentences.extend(preceding_faults(&faulted, lang).take(SENTENCES_MAX));
    sentences.extend(application::mistakes(groups, lang));
    sentences.extend(application::rejected_transactions(groups, lang));
    sentences.extend(application::deadlocks(groups, lang));
    sentences.extend(gaps::missed_injections(groups, lang));
    sentences.extend(gaps::ended_sales(groups, lang));
    if let Some(settings) = Settings::of(&run.scenario) {
        sentences.extend(capacity::conclusion(run, groups, &settings, lang));
    } else {
        sentences.extend(gaps::unserved_load(groups, lang));
        if !run.partial {
            sentences.extend(speed(groups, lang));
            sentences.extend(application::order_rates(groups, lang));
        }
    }
    sentences.extend(drivers::socket_cost(&healthy, lang));
    if sentences.is_empty() {
        sentences.push(lang.pick("Nothing was measured.", "没有测量结果。").to_owned());
    }
    sentences
}

/// For each sequence of different faults with violations, the faults that came just before them.
fn preceding_faults(cells: &[&CellResult], lang: Lang) -> impl Iterator<Item = String> {
    cells.iter().map(|cell| &cell.head.fault).unique().filter_map(move |sequence| {
        let outcomes = cells.iter().filter(|cell| cell.head.fault == *sequence);
        let outcomes = outcomes.flat_map(|cell| cell.fault_outcomes());
        let violated = outcomes.filter(|(_, seen, _)| *seen > 0.0).map(|it| it.0);
        let faults = violated.unique().collect_vec();
        let names = (!faults.is_empty()).then(|| lang.list(&faults))?;
        Some(tr!(
            lang,
            "In {sequence}, the violations followed {names}.",
            "在 {sequence} 中，违规出现在 {names} 之后。"
        ))
    })
}

fn strategies(cells: &[&CellResult], lang: Lang) -> String {
    // The violations of a caller's mistake are not those of its lock.
    let name = |cell: &&CellResult| {
        [cell.head.strategy_label()].into_iter().chain(cell.head.mistake()).join(" + ")
    };
    application::list(cells.iter().map(name).unique(), lang)
}

fn safety(when: &str, cells: &[&CellResult], lang: Lang) -> Option<String> {
    let with =
        |verdict| cells.iter().copied().filter(|cell| cell.verdict == Some(verdict)).collect_vec();
    let (violated, unknown) = (with(Verdict::Violated), with(Verdict::Unknown).len());
    let (of, all) = (cells.len(), quantity(cells.len(), "cell"));
    let (count, names) = (violated.len(), strategies(&violated, lang));
    Some(match (count, unknown) {
        _ if cells.is_empty() => return None,
        (0, 0) => tr!(
            lang,
            "{when}, no violation was found in {all}.",
            "{when}，{of} 个单元均未发现违规。"
        ),
        (0, _) => tr!(
            lang,
            "{when}, safety is unknown in {unknown} of {all}.",
            "{when}，{of} 个单元中有 {unknown} 个无法判定安全性。"
        ),
        (_, 0) => tr!(
            lang,
            "{when}, {count} of {all} had violations: {names}.",
            "{when}，{of} 个单元中有 {count} 个出现违规：{names}。"
        ),
        _ => tr!(
            lang,
            "{when}, {count} of {all} had violations: {names}. Safety is unknown in {unknown} more.",
            "{when}，{of} 个单元中有 {count} 个出现违规：{names}。另有 {unknown} 个无法判定。"
        ),
    })
}

fn speed(groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    // A sale in a database is compared by its orders instead.
    let groups = groups.iter().filter(|it| !it.cells[0].head.has_database()).collect_vec();
    let ranked = groups.iter().filter_map(|it| Some((*it, rank(&it.cells)?))).collect_vec();
    if ranked.is_empty() && groups.len() <= SENTENCES_MAX {
        return groups.iter().filter_map(|group| single_cell_speed(group, lang)).collect();
    }
    if ranked.len() <= SENTENCES_MAX || ranked.iter().all(|(_, it)| *it == Ranking::TooFewTrials) {
        return ranked
            .iter()
            .map(|(group, ranking)| sentence(group, ranking, lang))
            .unique()
            .collect();
    }
    let winners = ranked
        .iter()
        .filter_map(|(_, ranking)| match ranking {
            Ranking::Winner { best, .. } => Some(best.head.strategy_label()),
            _ => None,
        })
        .sorted()
        .collect_vec();
    let (of, open) = (ranked.len(), ranked.len() - winners.len());
    let wins = winners.iter().dedup_with_count().map(|(count, name)| {
        tr!(
            lang,
            "{name} was the fastest without violations in {count} of {of} comparisons.",
            "{of} 组对比中，{name} 有 {count} 组在无违规的策略中最快。"
        )
    });
    wins.chain((open > 0).then(|| {
        tr!(
            lang,
            "{open} of {of} comparisons had no clear winner.",
            "{of} 组对比中有 {open} 组没有明显的领先者。"
        )
    }))
    .collect()
}

/// The speed of a cell that has nothing to be compared with.
fn single_cell_speed(group: &Group<'_>, lang: Lang) -> Option<String> {
    let cell = group.cells.iter().exactly_one().ok().filter(|cell| eligible(cell))?;
    let (rate, p99) = (SERVED.value(cell), P99.value(cell));
    let explained = gaps::sale_ended_early(cell) || shortfall(cell).is_some();
    rate.magnitude().filter(|rate| *rate > 0.0 && !explained)?;
    let (name, rate, p99, pace) =
        (group.name(cell), rate.show(lang), p99.show(lang), pace(cell, lang));
    Some(tr!(
        lang,
        "{name} served {rate} requests/s (p99: {p99}).{pace}",
        "{name} 每秒处理 {rate} 个请求（p99：{p99}）。{pace}"
    ))
}

/// A sentence on what limits the rate of `cell`; empty if that is the speed of the lock.
fn pace(cell: &CellResult, lang: Lang) -> String {
    Pace::of(cell).map(|pace| pace.sentence(lang)).unwrap_or_default()
}

fn sentence(group: &Group<'_>, ranking: &Ranking<'_>, lang: Lang) -> String {
    let excluded = group.cells.iter().any(|cell| cell.verdict.is_some() && !eligible(cell));
    let title = format!(
        "{}{}",
        group.title,
        if excluded { lang.pick(", among valid locks", "（仅通过校验的锁）") } else { "" }
    );
    match ranking {
        Ranking::TooFewTrials => tr!(
            lang,
            "Speed is not ranked: that needs at least {TRIALS_MIN} trials.",
            "未比较速度：至少需要 {TRIALS_MIN} 轮。"
        ),
        Ranking::Tie(basis, cells) => {
            let metric = if *basis == Basis::Latency {
                lang.pick("p99", "p99 延迟")
            } else {
                lang.pick("requests served", "处理的请求数")
            };
            let (names, pace) = (strategies(cells, lang), pace(cells[0], lang));
            tr!(
                lang,
                "{title}: no clear winner in {metric}; within noise: {names}.{pace}",
                "{title}：{metric}没有明显的领先者，{names} 的差异在噪声范围内。{pace}"
            )
        }
        Ranking::Winner { basis, best, next } => {
            let pace = pace(best, lang);
            let [(best, value), (next, other)] =
                [best, next].map(|cell| (cell.head.strategy_label(), basis.value(cell).show(lang)));
            match basis {
                Basis::Throughput => tr!(
                    lang,
                    "{title}: {best} served the most requests, {value}/s against {other}/s for {next}.{pace}",
                    "{title}：{best} 处理的请求最多，为 {value}/s；其次是 {next}，为 {other}/s。{pace}"
                ),
                Basis::Latency => tr!(
                    lang,
                    "{title}: {best} has the lowest p99, {value} against {other} for {next}.{pace}",
                    "{title}：{best} 的 p99 最低，为 {value}；其次是 {next}，为 {other}。{pace}"
                ),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::trial::DriverFacts;
    use crate::report::warnings::caveats;
    use crate::run::{Saturation, Spread, digests, sample};

    /// A run of the locks `a`, `b`, ... with these throughputs, each in rising order.
    fn run(locks: &[&[f64]]) -> RunResult {
        let cell = |(name, trials): (char, &&[f64])| {
            let (min, median, max) =
                (trials[0], trials[trials.len() / 2], trials[trials.len() - 1]);
            CellResult {
                head: sample::head(&name.to_string(), "closed", "none"),
                trials: trials.len().try_into().unwrap(),
                throughput: Some(Spread { median, min, max, per_trial: trials.to_vec() }),
                per_trial: [("throughput".into(), trials.iter().copied().map(Some).collect())]
                    .into(),
                ..sample::run().cells.remove(0)
            }
        };
        RunResult { cells: ('a'..).zip(locks).map(cell).collect(), partial: false, ..sample::run() }
    }

    fn text(run: &RunResult) -> String {
        conclusion(run, &Group::all(&run.cells), Lang::En).join(" ")
    }

    const CLEAR: &[&[f64]] =
        &[&[890.0, 900.0, 910.0], &[490.0, 500.0, 510.0], &[190.0, 200.0, 210.0]];

    #[test]
    fn a_clear_lead_is_named() {
        assert_eq!(
            text(&run(CLEAR)),
            "Without faults, no violation was found in 3 cells. seckill: a served the most requests, 900/s against 500/s for b."
        );
    }

    #[test]
    fn variants_with_the_same_code_are_named_only_if_their_commands_differ() {
        let is_named = |commands: [&str; 2], loaded: [&[&str]; 2]| {
            let mut run = run(&CLEAR[..2]);
            for (at, (cell, name)) in run.cells.iter_mut().zip(["base", "new"]).enumerate() {
                cell.head.variant = Some(name.into());
                cell.head.options["strategy"] = serde_json::json!({ "command": [commands[at]] });
                let loaded = loaded[at].iter().map(ToString::to_string).collect();
                digests::add(&mut run.environment, &cell.head.id, loaded);
            }
            text(&run)
                .starts_with("The variants base, new run different commands but loaded identical")
        };
        assert!(is_named(["base/run", "run"], [&["aa"], &["aa"]]));
        assert!(!is_named(["run", "run"], [&["aa"], &["aa"]]));
        assert!(!is_named(["base/run", "run"], [&["aa"], &["aa", "bb"]]));
        assert!(!is_named(["base/run", "run"], [&[], &[]]));
    }

    #[test]
    fn a_socket_that_takes_over_a_tenth_of_an_operation_is_named() {
        let mut run = run(&CLEAR[..2]);
        for (cell, call_us) in run.cells.iter_mut().zip([30, 14]) {
            let mut latency = cell.response_us;
            latency.as_mut().unwrap().granted.as_mut().unwrap().p50 = Some(100.0);
            (cell.wait_us, cell.hold_us, cell.release_us) = (latency, latency, latency);
            cell.driver = Some(DriverFacts { call_us, ..DriverFacts::default() });
        }
        assert!(
            text(&run).contains("over a tenth of an operation in a (20.0%);"),
            "{}",
            text(&run)
        );
        let marked = |cell| caveats(cell, Lang::En).iter().any(|it| it.contains("socket"));
        assert_eq!(run.cells.iter().map(marked).collect_vec(), [true, false]);
    }

    #[test]
    fn a_lead_within_noise_is_not_named() {
        // Overlapping trials; too small a lead; too wide a spread.
        for other in [[500.0, 510.0, 895.0], [870.0, 871.0, 872.0], [400.0, 700.0, 880.0]] {
            let text = text(&run(&[CLEAR[0], &other, CLEAR[2]]));
            assert!(
                text.ends_with("no clear winner in requests served; within noise: a, b."),
                "{text}"
            );
        }
        assert!(text(&run(&[&[900.0, 901.0], &[100.0, 101.0]])).ends_with("at least 3 trials."));
    }

    #[test]
    fn a_violated_or_undecided_lock_never_wins() {
        for verdict in [Verdict::Violated, Verdict::Unknown] {
            let mut run = run(CLEAR);
            run.cells[0].verdict = Some(verdict);
            let text = text(&run);
            assert!(
                text.contains("among valid locks: b served the most")
                    && !text.contains("no violation"),
                "{text}"
            );
        }
    }

    #[test]
    fn doubtful_measurements_are_not_ranked() {
        let doubts: [fn(&mut RunResult); 4] = [
            |run| run.trusted = false,
            |run| run.partial = true,
            |run| {
                run.cells[1].saturated = Some(Saturation { generator: Some(true), witness: None });
            },
            |run| run.cells[1].head.options["clients"] = 1.into(),
        ];
        for doubt in doubts {
            let mut run = run(CLEAR);
            doubt(&mut run);
            assert!(!text(&run).contains("the most"), "{}", text(&run));
        }
    }

    #[test]
    fn open_loop_load_is_ranked_by_latency_unless_requests_timed_out() {
        let mut run = run(CLEAR);
        for cell in &mut run.cells {
            cell.head.load = "constant".into();
            cell.offered = Some(200.0);
            cell.per_trial.insert("response.p99".into(), cell.per_trial["throughput"].clone());
            cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 =
                cell.per_trial["throughput"][1];
            cell.outcomes = Some(crate::run::PerOutcome { granted: 1000, ..Default::default() });
        }
        assert!(
            text(&run).contains("c has the lowest p99, 200µs against 500µs for b"),
            "{}",
            text(&run)
        );
        run.cells[2].outcomes.as_mut().unwrap().denied = 100;
        assert!(!text(&run).contains("lowest"));
    }
}
