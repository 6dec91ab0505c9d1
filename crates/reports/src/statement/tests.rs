use itertools::Itertools as _;
use results::run::RunResult;
use text::lang::Lang;
use text::prose::words;

use super::scope::{Scope, short_name};
use super::selection::{ANSWER_WORDS_MAX, Conclusion};
use super::*;
use crate::sweep::sample;

impl Conclusion {
    /// The answer, followed by everything else that it says.
    pub(crate) fn lines(&self) -> Vec<String> {
        [std::slice::from_ref(&self.answer), &self.findings, &self.assumptions, &self.details]
            .concat()
    }
}

/// The locks `a`, `b` and `c`, at two values of a sweep.
fn run() -> RunResult {
    sample::run(&[("0ms", &[3.0, 2.0, 1.0]), ("2ms", &[3.0, 2.0, 1.0])])
}

fn say<'r>(kind: Kind, sentence: &str) -> Statement<'r> {
    Statement::new(kind, sentence.to_owned())
}

fn conclude(run: &RunResult, statements: Vec<Statement<'_>>) -> Conclusion {
    Conclusion::of(statements, &Scope::new(run, &[], Lang::En))
}

#[test]
fn the_worst_need_comes_first() {
    let statements = vec![
        say(Kind::Safety, "Safe."),
        say(Kind::Gates, "Gates pass.").deciding(GateOutcome::Pass),
        say(Kind::Validity, "It is partial.").deciding(GateOutcome::NoData),
        say(Kind::Slo, "It is late.").deciding(GateOutcome::Fail),
    ];
    let conclusion = conclude(&run(), statements);
    assert_eq!(conclusion.answer, "No: it is late. It is partial. Gates pass. Safe.");
    assert_eq!(conclusion.outcome, Some(GateOutcome::Fail));
}

#[test]
fn a_remedy_gets_the_room_that_a_limit_would_take() {
    let [limit, remedy] = ["Limit ", "Remedy "].map(|word| word.repeat(50).trim().to_owned());
    let conclusion = conclude(&run(), vec![say(Kind::Limit, &limit), say(Kind::Remedy, &remedy)]);
    assert_eq!((conclusion.answer, conclusion.findings), (remedy, vec![limit]));
}

#[test]
fn equal_clauses_are_merged_and_keep_all_evidence() {
    let run = run();
    let slow = run.cells[..2].iter().zip(["First.", "Second."]).map(|(cell, evidence)| {
        Statement::clause(Kind::Limit, cell, "slow.".to_owned())
            .with_evidence([evidence.to_owned()])
    });
    let paced = run.cells.iter().map(|it| Statement::clause(Kind::Assumption, it, "paced.".into()));

    let conclusion = conclude(&run, slow.chain(paced).collect());
    assert_eq!(conclusion.answer, "a (work-0ms) and b (work-0ms): slow.");
    assert_eq!(conclusion.findings, ["a (work-0ms): First."]);
    assert_eq!(conclusion.assumptions, ["Paced."]);
    assert_eq!(conclusion.details, ["b (work-0ms): Second."]);
}

#[test]
fn only_the_most_severe_of_a_kind_is_in_the_summary() {
    let stalls = [("Short.", 1.0), ("Long.", 9.0)];
    let stalls = stalls.map(|(text, length)| say(Kind::Stall, text).with_severity(length));
    let conclusion = conclude(&run(), stalls.into());
    assert_eq!((&*conclusion.answer, &*conclusion.details.concat()), ("Long.", "Short."));
}

#[test]
fn caveats_displace_results_and_those_that_do_not_fit_are_announced() {
    let long = |kind, word: &str| say(kind, &[word; 30].join(" "));
    let caveats = ["one", "two", "three"].map(|word| long(Kind::Caveat, word));
    let statements = [long(Kind::Speed, "fast")].into_iter().chain(caveats);

    let Conclusion { answer, findings, details, .. } = conclude(&run(), statements.collect());
    assert!(words(&answer) <= ANSWER_WORDS_MAX, "{answer}");
    assert!(answer.ends_with("two A caveat below may change this."), "{answer}");
    assert!(findings[0].starts_with("three") && details[0].starts_with("fast"));
}

#[test]
fn cells_are_named_by_what_distinguishes_them() {
    let run = run();
    let scope = Scope::new(&run, &[], Lang::En);
    let who = |places: &[usize]| scope.who(&places.iter().map(|at| &run.cells[*at]).collect_vec());
    assert_eq!(who(&[0, 3]), "a");
    assert_eq!(who(&[0, 3, 4]), "a and b (work-2ms)");
    assert_eq!(who(&[0, 1, 2]), "all 3 locks (work-0ms)");

    let heads = run.cells.iter().map(|cell| &cell.head);
    assert_eq!(short_name(&run.cells[4].head, heads, Lang::En), "b (work-2ms)");
}
