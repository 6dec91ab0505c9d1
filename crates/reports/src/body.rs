//! What a report has for each kind of run, and the statements that it makes about it.

use results::run::decision::Decision;
use results::run::{GateOutcome, RunResult};
use text::lang::Lang;

use crate::audit::Lock;
use crate::capacity::answer::Answer;
use crate::conclusion::needs::validity;
use crate::decision::answer;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::{audit, capacity, choice, conclusion};

/// Every format matches on this, so a new kind of run does not compile until all have it.
pub(crate) enum Body<'r> {
    Load,
    /// The searches that are finished.
    Search(Vec<Answer<'r>>),
    Choice(choice::Facts<'r>),
    Audit(Vec<Lock>),
}

impl<'r> Body<'r> {
    pub(super) fn of(run: &'r RunResult, lang: Lang) -> Self {
        if let Some(facts) = choice::Facts::of(run, lang) {
            Self::Choice(facts)
        } else if run.is_audit() {
            Self::Audit(audit::locks(run, lang))
        } else if let Some(settings) = run.scenario.capacity.as_ref() {
            Self::Search(capacity::answers(run, settings))
        } else {
            Self::Load
        }
    }

    /// Whether it is the load of a `run` that gates a change.
    pub(crate) fn is_review(&self, run: &RunResult) -> bool {
        matches!(self, Self::Load) && run.tests_change()
    }

    pub(super) fn statements<'s>(
        &self,
        scope: &Scope<'s>,
        decision: Option<&Decision>,
    ) -> Vec<Statement<'s>> {
        let Scope { run, lang, .. } = *scope;
        let mut all = validity(scope);
        match self {
            Self::Audit(locks) => all.extend(audit::conclusion::statements(run, locks, lang)),
            _ if !run.trusted || scope.cells.is_empty() => {}
            Self::Choice(facts) => all.extend(choice::statements(facts)),
            Self::Search(answers) => {
                all.extend(capacity::statements(scope, answers));
                all.extend(conclusion::of_any_load(scope));
            }
            Self::Load => {
                all.extend(conclusion::of_any_load(scope));
                all.extend(conclusion::of_stated_load(scope));
                all.extend(audit::gated::statements(scope));
                all.extend(decision.into_iter().flat_map(|it| answer::statements(it, run, lang)));
            }
        }

        // A failure stands, but the missing trials could still undo a pass. A search that has a
        // capacity misses none.
        let is_provisional =
            |it: &Statement<'_>| it.outcome == Some(GateOutcome::Pass) && it.kind != Kind::Capacity;
        all.retain(|statement| !(run.partial && is_provisional(statement)));
        all
    }
}
