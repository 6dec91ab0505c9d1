//! Merges equal statements, ranks them, and selects the answer.

use std::cmp::Reverse;

use itertools::Itertools as _;
use results::run::GateOutcome;
use text::lang::{Lang, tr};
use text::order::Order;
use text::prose::{capitalised, uncapitalised, unspaced, words};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement, Weight};

pub(crate) const ANSWER_WORDS_MAX: usize = 80;
/// A longer wording would leave no room for the other statements.
const WORDING_WORDS_MAX: usize = 55;

/// The statements of a run, by their place in its report.
#[derive(Default)]
pub(crate) struct Conclusion {
    /// Whether the needs of the user are met; `None` if the run states none.
    pub(crate) outcome: Option<GateOutcome>,
    /// The first paragraph.
    pub(crate) answer: String,
    /// The evidence for the answer, and whatever else needs action.
    pub(crate) findings: Vec<String>,
    pub(crate) assumptions: Vec<String>,
    /// The statements that a summary leaves out or shortens.
    pub(crate) details: Vec<String>,
}

impl Conclusion {
    pub(crate) fn of(statements: Vec<Statement<'_>>, scope: &Scope<'_>) -> Self {
        let lang = scope.lang;
        let ranked = ranked(statements, scope);
        let first = ranked.first();
        let lead = match first.map(|first| (first.outcome, first.kind)) {
            Some((Some(GateOutcome::Fail), _)) => lang.pick("No: ", "不满足："),
            Some((Some(GateOutcome::NoData), _)) => lang.pick("Unknown: ", "无法判定："),
            // Before a gate that passes, "Yes" would seem to answer "Is it slower?".
            Some((Some(GateOutcome::Pass), Kind::Capacity)) => lang.pick("Yes: ", "满足："),
            _ => "",
        };
        let outcome = first.and_then(|first| first.outcome);
        Self { outcome, ..Self::answering(lead, ranked, scope) }
    }

    /// That of a CI job with this `outcome`. Its answer has only the `reasons`, in their order but with
    /// the failures first.
    pub(crate) fn of_job<'r>(
        outcome: GateOutcome,
        reasons: Vec<Statement<'r>>,
        others: Vec<Statement<'r>>,
        scope: &Scope<'_>,
    ) -> Self {
        let lead = match outcome {
            GateOutcome::Fail => scope.lang.pick("Failed: ", "未通过："),
            GateOutcome::NoData => scope.lang.pick("Incomplete: ", "未完成："),
            GateOutcome::Pass | GateOutcome::NotTested => scope.lang.pick("Passed. ", "通过。"),
        };
        let mut reasons = merged(reasons, scope);
        reasons.order_by_key(|it| Reverse(it.outcome));

        let mut conclusion =
            Self { outcome: Some(outcome), ..Self::answering(lead, reasons, scope) };
        for statement in ranked(others, scope) {
            conclusion.place(statement, None, scope);
        }
        conclusion
    }

    /// Begins the answer with `lead`, and fills it from the `ranked` statements.
    fn answering(lead: &str, ranked: Vec<Statement<'_>>, scope: &Scope<'_>) -> Self {
        let paragraph = |chosen: &[Option<usize>]| paragraph(lead, &ranked, chosen, scope.lang);
        let chosen = choose(&ranked, paragraph);
        let mut conclusion = Self { answer: unspaced(&paragraph(&chosen)), ..Self::default() };
        for (statement, wording) in ranked.into_iter().zip(chosen) {
            conclusion.place(statement, wording, scope);
        }
        conclusion
    }

    /// Adds what remains of `statement`, of which the answer has this `wording`.
    fn place(&mut self, mut statement: Statement<'_>, wording: Option<usize>, scope: &Scope<'_>) {
        let is_told = wording == Some(0);
        let mut lines = statement.evidence;
        if !is_told {
            lines.insert(0, statement.wordings.swap_remove(0));
        } else if let (Some(first), Some(cell)) = (lines.first_mut(), statement.cells.first()) {
            *first = scope.attribute(&[cell], first);
        }

        let place = match (statement.kind, statement.kind.weight()) {
            _ if is_told => &mut self.findings,
            // The table and the list of gates have all of these.
            (Kind::Capacity | Kind::Gates | Kind::Violation | Kind::Safety, _)
            | (_, Weight::Result | Weight::Detail) => &mut self.details,
            (_, Weight::Assumption) => &mut self.assumptions,
            _ => &mut self.findings,
        };
        place.extend(lines.iter().map(|line| unspaced(line)));
    }
}

/// The merged `statements`, the needs that are not met first.
fn ranked<'r>(statements: Vec<Statement<'r>>, scope: &Scope<'_>) -> Vec<Statement<'r>> {
    let mut ranked = merged(statements, scope);
    ranked.order_by(|one, other| {
        let key = |it: &Statement<'_>| (Reverse(it.outcome), it.kind);
        let severity = |it: &Statement<'_>| it.severity.unwrap_or(f64::INFINITY);
        key(one).cmp(&key(other)).then(severity(other).total_cmp(&severity(one)))
    });
    keep_most_severe(&mut ranked);
    ranked
}

/// Merges equal `statements`, and gives each clause the names of its cells. A merged statement
/// keeps the evidence of its first cell, and that of the others becomes a detail.
fn merged<'r>(statements: Vec<Statement<'r>>, scope: &Scope<'_>) -> Vec<Statement<'r>> {
    let mut all: Vec<Statement<'r>> = Vec::new();
    for next in statements {
        let is_equal =
            |it: &&mut Statement<'r>| it.kind == next.kind && it.wordings == next.wordings;
        let Some(equal) = all.iter_mut().find(is_equal) else {
            all.push(next);
            continue;
        };
        equal.cells.extend(&next.cells);
        let evidence = next.evidence.iter().map(|it| scope.attribute(&next.cells, it));
        all.extend(evidence.map(|it| Statement::new(Kind::Detail, it)));
    }

    for statement in &mut all {
        if statement.is_clause {
            for wording in &mut statement.wordings {
                let is_general = statement.cells.len() == scope.cells.len();
                let named = scope.attribute(&statement.cells, wording);
                *wording = if is_general { capitalised(&named) } else { named };
            }
        }
        if statement.kind == Kind::Caveat {
            let lang = scope.lang;
            let pointer =
                tr!(lang, "A caveat below may change this.", "下文的说明可能改变此结论。");
            statement.wordings.push(pointer);
        }
    }
    all
}

fn keep_most_severe(ranked: &mut [Statement<'_>]) {
    let mut told = Vec::new();
    for statement in ranked.iter_mut().filter(|it| it.severity.is_some()) {
        if told.contains(&statement.kind) {
            statement.kind = Kind::Detail;
        } else {
            told.push(statement.kind);
        }
    }
}

/// The wording that the answer has of each statement. The decisive ones begin with their shortest,
/// and take turns at growing. The others fill the rest.
fn choose(
    ranked: &[Statement<'_>],
    paragraph: impl Fn(&[Option<usize>]) -> String,
) -> Vec<Option<usize>> {
    let shortest =
        |it: &Statement<'_>| (it.kind.weight() == Weight::Decisive).then(|| it.wordings.len() - 1);
    let mut chosen = ranked.iter().map(shortest).collect_vec();
    let mut attempt = |at: usize, wording: usize| {
        let before = chosen[at].replace(wording);
        if words(&ranked[at].wordings[wording]) > WORDING_WORDS_MAX
            || words(&paragraph(&chosen)) > ANSWER_WORDS_MAX
        {
            chosen[at] = before;
        }
    };

    let rounds = ranked.iter().filter_map(shortest).max().unwrap_or(0);
    for (round, at) in (1..=rounds).cartesian_product(0..ranked.len()) {
        if let Some(wording) = shortest(&ranked[at]).and_then(|last| last.checked_sub(round)) {
            attempt(at, wording);
        }
    }
    let is_welcome =
        |it: &Statement<'_>| matches!(it.kind.weight(), Weight::Finding | Weight::Result);
    let (remedies, others): (Vec<_>, Vec<_>) =
        ranked.iter().positions(is_welcome).partition(|at| ranked[*at].kind == Kind::Remedy);
    for at in remedies.into_iter().chain(others) {
        attempt(at, 0);
    }
    chosen
}

/// The `chosen` wordings, after their `lead`.
fn paragraph(lead: &str, ranked: &[Statement<'_>], chosen: &[Option<usize>], lang: Lang) -> String {
    let wordings = ranked.iter().zip(chosen).filter_map(|(it, at)| Some(&it.wordings[(*at)?]));
    let text = wordings.unique().join(lang.space());
    let text = if lead.ends_with(lang.colon()) { uncapitalised(&text) } else { text };
    [lead, &text].concat().trim_end().to_owned()
}
