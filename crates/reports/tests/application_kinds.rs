//! A kind of violation that only applications have, from the trial to the reports.

use history::event::{Event, EventKind, OpId, Outcome, StepOutcome};
use history::http::record::{HttpRecord, Log, RECORD_FILE, Rows, SaleLog};
use history::http::request::HttpRequest;
use history::trial::{Check, TrialFacts};
use history::verdict::{Verdict, ViolationKind};
use history::writer::HistoryWriter;
use history::{Header, Origin};
use reports::model::{Picture, Report, View};
use reports::reporters::REPORTERS;
use reports::trace::{LeaseTerm, Subject, Trace, swim_lanes, terminal};
use results::check::checked_trial::{
    AFTERMATH_FILE, TRIAL_FILE, check_trial, load, load_result, save,
};
use results::comparison::{self, safety};
use results::gate::Gate;
use results::gate::versus::Baselines;
use results::run::{CellResult, GateOutcome, RunResult, file, sample};
use results::summary::cell_summary::cell_result;
use tempfile::TempDir;
use text::lang::Lang;

const KIND: ViolationKind = ViolationKind::DuplicateOrder;
const BEGIN: u64 = 1_000_000_000;
const MS: u64 = 1_000_000;

fn facts() -> TrialFacts {
    let mut facts = crate::facts::of(&["history-0.lbh"], 3);
    facts.agents[0].finished = Some(3);
    TrialFacts {
        window_start: BEGIN,
        window_end: 2 * BEGIN,
        checks: vec![Check::DuplicateOrder],
        counted: vec![KIND],
        run: "run".to_owned(),
        cell: "cell".to_owned(),
        ..facts
    }
}

/// A user who may order once asks two instances at the same time, while another user orders. `second`
/// is the outcome of the second request; `None` if the rows could not be read.
fn trial(second: Option<Outcome>, facts: &TrialFacts) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 0, strategy: "app" };
    let header = Header::of_this_process(&origin).unwrap();
    let mut writer = HistoryWriter::create(&folder.path().join("history-0.lbh"), &header).unwrap();
    let requests = [
        (1, 0, Outcome::Granted),
        (1, 1, second.unwrap_or(Outcome::Refused)),
        (2, 1, Outcome::Granted),
    ];
    for (worker, (user, instance, outcome)) in (0..).zip(requests) {
        let op = OpId::new(worker, 0);
        let sent = HttpRequest { op, ..HttpRequest::new(0, user, instance, BEGIN + MS) }.event();
        let step =
            |at, kind, arg, seq| Event { at, kind, outcome: StepOutcome::Ok, arg, seq, ..sent };
        writer.push(step(BEGIN, EventKind::Start, BEGIN, BEGIN));
        writer.push(sent);
        writer.push(step(BEGIN + 9 * MS, EventKind::Finish, outcome as u64, 0));
    }
    writer.finish().unwrap();

    let rows = second.map(|outcome| {
        let orders = if outcome == Outcome::Granted { vec![1, 1, 2] } else { vec![1, 2] };
        let remaining = Some(2 - i64::try_from(orders.len()).unwrap());
        [(0, Rows { remaining, orders })].into()
    });
    let log = SaleLog { stock: 2, per_user: Some(1), rows, ..SaleLog::default() };
    let write = |name, json: String| std::fs::write(folder.path().join(name), json).unwrap();
    write(RECORD_FILE, serde_json::to_string(&HttpRecord::new(1, Log::Sale(log))).unwrap());
    write(TRIAL_FILE, serde_json::to_string(facts).unwrap());
    write(AFTERMATH_FILE, r#"{"pools":null,"leftovers":null}"#.to_owned());
    folder
}

/// The cell of these trials, by way of their saved results.
fn cell(trials: &[&TempDir]) -> CellResult {
    let saved = |folder: &&TempDir| {
        save(folder.path(), &check_trial(folder.path()).unwrap()).unwrap();
        load(folder.path()).unwrap()
    };
    let trials: Vec<_> = trials.iter().map(saved).collect();
    cell_result(&sample::head("app", "closed", "none"), &[KIND], None, &trials)
}

/// A run of `cell`, by way of `run.json`.
fn run(cell: CellResult) -> RunResult {
    let run = RunResult { cells: vec![cell], gates: Vec::new(), ..sample::run() };
    let read = file::parse(&serde_json::to_vec(&run.saved()).unwrap()).unwrap();
    assert_eq!(read, run);
    read
}

fn gate(run: &RunResult, rule: &str) -> GateOutcome {
    Gate::parse(rule).unwrap().evaluate(run, &Baselines::default()).outcome
}

#[test]
fn it_decides_the_verdict_and_the_gates() {
    let [kept, broken, unread] =
        [Some(Outcome::Refused), Some(Outcome::Granted), None].map(|it| trial(it, &facts()));
    for (trials, verdict, outcome) in [
        ([&kept, &kept], Verdict::Valid, GateOutcome::Pass),
        ([&kept, &broken], Verdict::Violated, GateOutcome::Fail),
        ([&unread, &kept], Verdict::Unknown, GateOutcome::NoData),
    ] {
        let run = run(cell(&trials));
        assert_eq!(run.cells[0].verdict, Some(verdict), "{:?}", run.cells[0].violations);
        for metric in [
            "violations",
            "violations.trials",
            "damage",
            "duplicate-order",
            "duplicate-order.trials",
        ] {
            assert_eq!(gate(&run, &format!("{metric} == 0")), outcome, "{metric}, {verdict:?}");
        }
        assert_eq!(run.cells[0].finding(ViolationKind::Oversell), None);
    }

    let change = safety(&cell(&[&kept]), &cell(&[&broken]));
    assert_eq!(change.outcome, comparison::Outcome::Worse);
    assert_eq!(change.why.unwrap(), "duplicate-order 0 -> 1");
}

#[test]
fn what_withholds_valid_from_other_kinds_withholds_it_too() {
    let mut facts = facts();
    facts.host.anomaly = Some("the host was suspended".to_owned());
    let cell = cell(&[&trial(Some(Outcome::Refused), &facts)]);
    let found = cell.finding(KIND).unwrap();
    assert_eq!(found.verdict, Verdict::Unknown);
    assert_eq!(found.reason.as_deref(), facts.host.anomaly.as_deref());
}

#[test]
fn every_report_shows_it_in_both_languages() {
    let folder = trial(Some(Outcome::Granted), &facts());
    let mut run = run(cell(&[&folder]));
    run.gates = vec![Gate::parse("violations == 0").unwrap().evaluate(&run, &Baselines::default())];

    let result = load_result(folder.path()).unwrap();
    let (number, violation) = result.violations().next().unwrap();

    for (lang, note) in
        [(Lang::En, "duplicate-order: 1 violation"), (Lang::Zh, "duplicate-order：1 次违规")]
    {
        let subject = Subject {
            run: "run",
            cell: "cell",
            trial: 1,
            window_start: BEGIN,
            number,
            counted: true,
            violation,
            replay: None,
        };
        let trace =
            Trace::read(subject, folder.path(), &facts(), LeaseTerm::Unknown, lang).unwrap();
        for shown in [terminal::text(&trace), swim_lanes::svg(&trace)] {
            assert!(shown.contains("duplicate-order") && !shown.contains("oversell"), "{shown}");
        }

        let mut report = Report::new(&run, View { lang, details: true });
        report.add_timelines(|_, _| Ok(Picture::from(&trace)));
        for entry in REPORTERS {
            let mut out = Vec::new();
            entry.reporter.render_report(&report, &mut out).unwrap();
            let out = String::from_utf8(out).unwrap();
            let expected = match entry.name {
                "text" | "markdown" => note,
                "html" => "<b>duplicate-order</b>",
                "csv" => ",violated,1,1,",
                "json" => r#""kind": "duplicate-order""#,
                "junit" => "--trial 1 --violation 1",
                _ => {
                    let total = out.lines().find(|line| line.starts_with("lockbench_violations"));
                    assert!(total.unwrap().contains("} 1"), "{out}");
                    continue;
                }
            };
            assert!(out.contains(expected), "{} lacks `{expected}`: {out}", entry.name);
        }
    }
}
