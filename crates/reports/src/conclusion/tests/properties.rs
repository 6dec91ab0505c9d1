//! Reads the sentences of generated runs as a user would, and compares them with the tables.

use history::verdict::{Verdict, ViolationKind};
use itertools::Itertools;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use results::gate::Gate;
use results::gate::versus::Baselines;
use results::run::cell::{CellHead, RELEASE_BEFORE_COMMIT};
use results::run::{CellResult, RunResult, Spread, sample};
use results::workload::sale::Sale;
use serde_json::json;
use text::lang::Lang;
use text::prose::words;

use crate::columns::{P99, SERVED};
use crate::decision::answer::headline;
use crate::model::{Report, View};
use crate::ranking::eligible;
use crate::statement::selection::ANSWER_WORDS_MAX;

const STRATEGIES: [&str; 3] = ["alpha", "beta", "local-mutex"];
/// The values of the workload, the load, the caller, the guard, the fault and the variant.
const AXES: [[&str; 2]; 6] = [
    ["seckill", "lock-only"],
    ["closed", "constant"],
    ["naive", RELEASE_BEFORE_COMMIT],
    ["none", "cas"],
    ["no-fault", "pause-client"],
    ["v-one", "v-two"],
];
const CALLER: usize = 2;
const GUARD: usize = 3;
const FAULT: usize = 4;

const VIOLATED: &[&str] = &[" had violations", "出现违规"];
const SALES: &[&str] = &["without a violation", "无违规方案"];
/// Sentences that begin with the title of a table, which omits the default guard and fault.
const STANDINGS: &[&str] = &[" lead", "clearly ahead", "领先"];
const INTERVALS: &[&str] = &["95% intervals", "95% 置信区间"];
/// Sentences that give the change of a variant.
const VARIANTS: &[&str] = &[" against v-", " 对比 v-"];
/// Sentences whose numbers are those of one cell.
const FIGURES: &[&str] = &["requests/s", "个请求", "found the lock", "次释放中"];

fn position(head: &CellHead) -> [&str; 6] {
    let fault = if head.has_fault() { &head.fault } else { "no-fault" };
    [&head.workload, &head.load, &head.caller, &head.guard, fault, head.variant.as_ref().unwrap()]
}

fn head() -> impl Strategy<Value = CellHead> {
    let second = [0.15, 0.2, 0.15, 0.25, 0.2, 0.5].map(proptest::bool::weighted);
    (select(&STRATEGIES[..]), second).prop_map(|(strategy, second)| {
        let [workload, load, caller, guard, fault, variant] =
            std::array::from_fn(|axis| AXES[axis][usize::from(second[axis])]);
        let fault = if second[FAULT] { fault } else { "none" };
        CellHead {
            id: [strategy, workload, load, caller, guard, fault, variant].join("."),
            workload: workload.into(),
            caller: caller.into(),
            fault: fault.into(),
            variant: Some(variant.into()),
            ..sample::head(strategy, load, guard)
        }
    })
}

prop_compose! {
    fn cell()(
        head in head(),
        verdict in select(vec![Verdict::Valid, Verdict::Valid, Verdict::Violated, Verdict::Unknown]),
        rate in 20.0..9000.0,
        noise in [0.5..1.0, 0.97..1.0, 0.97..1.0],
        p99 in 200.0..900_000.0,
        sell_out_us in proptest::option::of(1e3..1e6),
        overlaps in 2..900_u64,
        not_held in select(vec![0.0, 0.0, 17.0]),
    ) -> CellResult {
        let mut cell = CellResult { head, verdict: Some(verdict), ..sample::run().cells.remove(0) };
        // A guard makes overlaps harmless, so they do not decide its verdict.
        let guarded = cell.head.guard != "none";
        if guarded {
            cell.counted = vec![ViolationKind::Oversell];
        }
        let found = |verdict| {
            Some(sample::finding(if verdict == Verdict::Violated { overlaps } else { 0 }, 900, verdict))
        };
        cell.violations.insert(ViolationKind::Oversell, found(verdict));
        cell.violations
            .insert(ViolationKind::MutualExclusion, found(if guarded { Verdict::Violated } else { verdict }));
        let rates: [f64; 3] = noise.map(|factor: f64| factor * rate);
        (cell.throughput, cell.offered) = (Spread::of(rates.to_vec()), Some(rate));
        cell.outcomes.as_mut().unwrap().denied = 0;
        cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 = Some(p99);
        for (name, values) in [
            ("served", rates),
            ("response.p99", noise.map(|factor: f64| factor * p99)),
            ("releases", [rate.round(); 3]),
            ("releases.not-held", [not_held; 3]),
        ] {
            cell.per_trial.insert(name.into(), values.map(Some).to_vec());
        }
        cell.sale = (cell.head.workload == "seckill").then(|| Sale {
            sold: if sell_out_us.is_some() { 300 } else { 200 },
            orders_per_second: Some(rate / 3.0),
            sell_out_us,
            ..Sale::default()
        });
        cell
    }
}

prop_compose! {
    fn run()(
        cells in proptest::collection::vec(cell(), 1..9),
        store in select(vec![None, Some("mysql")]),
        rounds in select(vec![json!(1), json!("unlimited")]),
        instances in 1..3,
    ) -> RunResult {
        let mut cells = cells.into_iter().unique_by(|cell| cell.head.id.clone()).collect_vec();
        for CellResult { head, sale, .. } in &mut cells {
            let instances = if head.variant.as_deref() == Some("v-one") { instances } else { 2 };
            head.options = serde_json::from_value(json!({
                "workload": sale.map(|_| json!({ "store": store, "items": 1, "stock": 100, "rounds": rounds })),
                "load": head.load,
                "clients": { "instances": instances, "workers": 4 },
            })).unwrap();
        }
        let mut run = RunResult { cells, partial: false, ..sample::run() };
        run.gates = vec![Gate::parse("throughput >= 1/s").unwrap().evaluate(&run, &Baselines::new())];
        run
    }
}

/// A strategy in a sentence, with the words that narrow it down to some of its cells.
#[derive(Debug, Clone)]
struct Name {
    strategy: String,
    words: Vec<String>,
}

/// The names and the numbers of a sentence, in their order.
struct Reading {
    names: Vec<Name>,
    numbers: Vec<String>,
}

fn has(sentence: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| sentence.contains(phrase))
}

/// The sentences of everything that `report` concludes.
fn sentences(report: &Report<'_>) -> Vec<String> {
    let text = report.conclusion.lines().join("\n").replace(". ", ".\n").replace('。', "。\n");
    text.lines().map(str::to_owned).collect()
}

/// Each interval is the t interval of the trials of a named cell against those of the first.
fn check_intervals(sentence: &str, run: &RunResult) {
    let Reading { names, numbers } = read(&sentence.replacen("95%", "", 1));
    let agrees = |metric: &str| {
        let logs =
            |name| meant(name, sentence, run)[0].trial_values(metric).into_iter().map(f64::ln);
        names[1..].iter().zip_eq(numbers.chunks(2)).all(|(name, shown)| {
            let pairs = logs(name).zip(logs(&names[0])).map(|(own, first)| own - first);
            let mean = pairs.clone().sum::<f64>() / 3.0;
            let margin =
                4.302_652_73 * (pairs.map(|log| (log - mean).powi(2)).sum::<f64>() / 6.0).sqrt();
            is_ratio(&shown[0], (mean - margin).exp()) && is_ratio(&shown[1], (mean + margin).exp())
        })
    };
    assert!(agrees("served") || agrees("response.p99"), "{sentence}");
}

fn is_ratio(shown: &str, ratio: f64) -> bool {
    match shown.strip_suffix('%') {
        Some(percent) => (percent.parse::<f64>().unwrap() - 100.0 * ratio).abs() < 0.51,
        None => (shown.parse::<f64>().unwrap() - ratio).abs() < 0.051,
    }
}

/// The leader's figure is in the table, and each ratio is that of two values of the table.
fn check_standing(sentence: &str, report: &Report<'_>) {
    let (lead, gap) = sentence.split_once([';', '；']).unwrap();
    check_numbers(lead, report);

    let title = lead.split([':', '：']).next().unwrap();
    let group = report.groups.iter().find(|group| group.title == title).unwrap();
    let is_latency = gap.contains("p99");
    let value = |cell| if is_latency { &P99 } else { &SERVED }.value(cell).magnitude().unwrap();
    let valid = group.cells.iter().filter(|cell| eligible(cell)).map(|cell| value(cell));
    let best = valid.reduce(if is_latency { f64::min } else { f64::max }).unwrap();

    let Reading { names, numbers } = read(gap);
    for (name, shown) in names.iter().zip(numbers) {
        assert!(
            is_ratio(&shown, value(group.cell_of(&name.strategy).unwrap()) / best),
            "{sentence}"
        );
    }
}

fn read(sentence: &str) -> Reading {
    let text = ["Without faults", "no fault", "无故障"]
        .iter()
        .fold(sentence.to_owned(), |text, phrase| text.replace(phrase, " no-fault "));
    let text = text.replace([';', '；'], " ; ").replace([')', '）'], " ) ");
    let text = text.replace(['(', '（'], " ( ").replace("另外", " more-");
    let text = text.replace("more- ", "more-");
    let words = text.split(|sign: char| !sign.is_ascii_alphanumeric() && !".-%µ;()".contains(sign));
    let words = words.map(|word| word.trim_end_matches('.')).filter(|word| !word.is_empty());
    let words = words.collect_vec();

    let mut shared = Vec::new();
    let mut names = Vec::<Name>::new();
    let mut numbers = Vec::new();
    let mut before_bracket: Option<Name> = None;
    for (at, word) in words.iter().copied().enumerate() {
        let cut_short = words.get(at + 1) == Some(&"more");
        if STRATEGIES.contains(&word) {
            names.push(Name { strategy: word.to_owned(), words: shared.clone() });
        } else if AXES.as_flattened().contains(&word) {
            names.last_mut().map_or(&mut shared, |name| &mut name.words).push(word.to_owned());
        } else if word == "(" || word == ")" {
            before_bracket = names.last().cloned().filter(|_| word == "(");
        } else if word == ";"
            && words.get(at + 1).is_some_and(|next| *next != "and" && !next.starts_with("more-"))
        {
            names.extend(before_bracket.clone());
        } else if word.starts_with(|sign: char| sign.is_ascii_digit()) && !cut_short {
            numbers.push(word.to_owned());
        }
    }
    Reading { names, numbers }
}

/// The cells that a reader could take `name` in `sentence` for.
fn meant<'r>(name: &Name, sentence: &str, run: &'r RunResult) -> Vec<&'r CellResult> {
    let mut implied = vec![CALLER];
    implied.extend((has(sentence, SALES) || has(sentence, &["With ", "使用 "])).then_some(FAULT));
    if has(sentence, STANDINGS) || has(sentence, INTERVALS) {
        implied.extend([GUARD, FAULT]);
    }
    implied.retain(|axis| !name.words.iter().any(|word| word == AXES[*axis][1]));
    let fits = |cell: &&CellResult| {
        let position = position(&cell.head);
        cell.head.strategy == name.strategy
            && name.words.iter().all(|word| position.contains(&word.as_str()))
            && implied.iter().all(|axis| position[*axis] == AXES[*axis][0])
    };
    run.cells.iter().filter(fits).collect()
}

fn is_violated(cell: &CellResult) -> bool {
    cell.verdict == Some(Verdict::Violated)
}

/// Every value that the tables of `report` show for `cell`.
fn values(report: &Report<'_>, cell: &CellResult) -> Vec<String> {
    let group = report.groups.iter().find(|group| group.cells.contains(&cell)).unwrap();
    report.metric_rows(group, &[cell]).into_iter().map(|mut row| row.remove(1)).collect()
}

/// Each name in `sentence` stands only for cells that are `violated`, or only for others.
fn check_verdicts(sentence: &str, violated: bool, run: &RunResult) {
    for name in read(sentence).names {
        let cells = meant(&name, sentence, run);
        let agree = cells.iter().all(|cell| is_violated(cell) == violated);
        assert!(agree && !cells.is_empty(), "{name:?} in: {sentence}");
    }
}

/// The number of violated cells that the `subject` of a sentence on violations names or counts.
fn check_violations(subject: &str, run: &RunResult) -> usize {
    let fault =
        if has(subject, &["Without faults", "无故障时"]) { "none" } else { "pause-client" };
    let mut run = run.clone();
    run.cells.retain(|cell| cell.head.fault == fault);
    let violated = run.cells.iter().filter(|cell| is_violated(cell)).count();
    if has(subject, &[" cell", "个单元"]) {
        assert_eq!(read(subject).numbers, [violated, run.cells.len()].map(|it| it.to_string()));
        return violated;
    }

    let spelled = STRATEGIES
        .map(|it| subject.replace("all 3 locks", it).replace("全部 3 种锁", it))
        .join(" ");
    check_verdicts(&spelled, true, &run);
    let names = read(&spelled).names;
    names.iter().flat_map(|name| meant(name, subject, &run)).unique_by(|it| &it.head.id).count()
}

fn check_numbers(sentence: &str, report: &Report<'_>) {
    let Reading { names, numbers } = read(sentence);
    for (at, number) in numbers.iter().enumerate() {
        let cells = match names.get(if has(sentence, SALES) { at } else { 0 }) {
            Some(name) => meant(name, sentence, report.run),
            None => report.run.cells.iter().collect(),
        };
        let is_shown = |cell: &&CellResult| values(report, cell).contains(number);
        assert!(!cells.is_empty() && cells.iter().all(is_shown), "{number} in: {sentence}");
    }
}

/// A sentence on a variant names one cell without violations, and gives the change of its trials
/// against those of the same cell in the other variant.
fn check_change(sentence: &str, run: &RunResult) {
    let (subject, rest) =
        sentence.split_once(" against ").or(sentence.split_once(" 对比 ")).unwrap();
    let names = read(subject).names;
    let cells = meant(&names[0], subject, run);
    assert_eq!(cells.len(), 1, "{sentence}");

    let candidate = cells[0];
    let base_id = candidate.head.id.replace(position(&candidate.head)[5], &rest[.."v-one".len()]);
    let base = run.cells.iter().find(|cell| cell.head.id == base_id).unwrap();
    assert!(!is_violated(base) && !is_violated(candidate), "{sentence}");

    let metric = if rest.contains("p99") { "response.p99" } else { "served" };
    let logs = |cell: &CellResult| cell.trial_values(metric).into_iter().map(f64::ln).sum::<f64>();
    let percent = (((logs(candidate) - logs(base)) / 3.0).exp() - 1.0) * 100.0;
    assert!(rest.contains(&format!(" {percent:+.1}%")), "{percent} in: {sentence}");
}

fn check_speed(sentence: &str, report: &Report<'_>) {
    if has(sentence, &[SALES, STANDINGS, INTERVALS].concat()) {
        check_verdicts(sentence, false, report.run);
    }
    if has(sentence, VARIANTS) {
        check_change(sentence, report.run);
    } else if has(sentence, INTERVALS) {
        check_intervals(sentence, report.run);
    } else if has(sentence, STANDINGS) {
        check_standing(sentence, report);
    } else if has(sentence, SALES) || has(sentence, FIGURES) {
        check_numbers(sentence, report);
    }
}

/// A sentence of the decision matrix admits violations exactly if the strategy had some.
fn check_answer(sentence: &str, run: &RunResult) {
    let admits = has(sentence, &["violations occurred", "出现了违规"]);
    for Name { strategy, .. } in read(sentence).names {
        let mut cells = run.cells.iter().filter(|cell| cell.head.strategy == strategy);
        assert_eq!(cells.any(is_violated), admits, "{strategy} in: {sentence}");
    }
}

/// Two variants of `alpha`, of which the second is violated.
fn two_variants() -> RunResult {
    let mut run = sample::run();
    run.cells.truncate(2);
    for (cell, variant) in run.cells.iter_mut().zip(AXES[5]) {
        cell.head = sample::head("alpha", "closed", "none");
        cell.head.variant = Some(variant.to_owned());
    }
    run
}

#[test]
#[should_panic(expected = "in: Without faults")]
fn a_name_that_also_fits_a_safe_cell_is_rejected() {
    check_verdicts("Without faults, alpha had violations.", true, &two_variants());
}

#[test]
#[should_panic(expected = "403 in: ")]
fn a_number_that_is_not_in_the_table_is_rejected() {
    let run = two_variants();
    let report = Report::new(&run, View::default());
    check_numbers("alpha (seckill, v-one) served 402 requests/s (p99: 9.17ms).", &report);
    check_numbers("alpha (seckill, v-one) served 403 requests/s (p99: 9.17ms).", &report);
}

#[test]
fn the_generated_runs_have_every_kind_of_sentence() {
    let mut runner = TestRunner::deterministic();
    let runs = run();
    let mut said = String::new();
    for _ in 0..600 {
        let run = runs.new_tree(&mut runner).unwrap().current();
        for lang in [Lang::En, Lang::Zh] {
            said.extend(Report::new(&run, View { lang, details: false }).conclusion.lines());
        }
    }
    let others = ["time to sell out", "orders per second", "served only", "requests/s (p99"];
    for phrase in [VIOLATED, SALES, STANDINGS, INTERVALS, VARIANTS, FIGURES, &others].concat() {
        assert!(said.contains(phrase), "no sentence has `{phrase}`");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn sentences_agree_with_verdicts_and_tables(run in run()) {
        for lang in [Lang::En, Lang::Zh] {
            let report = Report::new(&run, View { lang, details: true });
            let answer = &report.conclusion.answer;
            prop_assert!((1..=ANSWER_WORDS_MAX).contains(&words(answer)), "{}", answer);

            let subjects = answer.split(". ").flat_map(|it| it.split('。')).filter_map(|sentence| {
                VIOLATED.iter().find_map(|verb| Some(sentence.split_once(verb)?.0))
            });
            let told: usize = subjects.map(|subject| check_violations(subject, &run)).sum();
            prop_assert_eq!(told, run.cells.iter().filter(|it| is_violated(it)).count(), "{}", answer);

            for sentence in &sentences(&report) {
                check_speed(sentence, &report);
            }
            for sentence in report.decision.iter().flat_map(|matrix| headline(matrix, &run, lang)) {
                check_answer(&sentence, &run);
            }
        }
    }
}
