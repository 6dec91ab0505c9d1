//! Runs one script or case, after its preconditions.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

use results::audit::Outcome;
use results::audit::failed_check::FailedCheck;
use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;
use text::audit::Code;
use tokio::sync::OnceCell;

use crate::attempts::{Attempts, Terms};
use crate::cases::case::Case;
use crate::cases::play::{Played, play};
use crate::checks::SURVIVES;
use crate::checks::check::{Check, Phase, Premise, Script};
use crate::tally::Tally;
use crate::verdict::{Ended, Verdict};

/// One script or one generated case.
#[derive(Clone, Copy)]
pub(super) enum Work {
    /// With the position of its check among all.
    Script(&'static Check, Script, usize),
    Case(Case),
}

impl Work {
    pub(super) fn name(self) -> String {
        match self {
            Self::Script(check, _, position) => format!("{} {position}", check.id),
            Self::Case(case) => case.name(),
        }
    }

    /// The property that this work is run for.
    pub(super) fn property(self) -> PropertyId {
        match self {
            Self::Script(check, ..) => check.id,
            Self::Case(case) => case.property(),
        }
    }

    /// All properties in which this work can find a defect.
    pub(super) fn risks(self) -> Vec<PropertyId> {
        let mut properties = match self {
            Self::Script(check, ..) => vec![check.id],
            Self::Case(case) => case.risks(),
        };
        properties.push(SURVIVES);
        properties
    }

    pub(super) fn aims_at_overlap(self) -> bool {
        match self {
            Self::Script(check, ..) => check.worst == Consequence::Unsafe,
            Self::Case(case) => case.aims_at_overlap(),
        }
    }

    pub(super) const fn phase(self) -> Phase {
        match self {
            Self::Script(check, ..) => check.phase,
            Self::Case(case) if case.runs_alone() => Phase::Alone,
            Self::Case(_) => Phase::Together,
        }
    }

    fn premises(self) -> Vec<Premise> {
        let own = match self {
            Self::Script(check, ..) if check.phase == Phase::First => return Vec::new(),
            Self::Script(check, ..) => check.premises.to_vec(),
            Self::Case(case) => case.premises().collect(),
        };
        [&Premise::BASIC[..], &own].concat()
    }
}

/// The result of a script: `Ok` for a pass without a note, or else its verdict.
type Tested = Result<(), Verdict>;

/// The result for each key, which is found out at most once.
struct Memo<K, V>(RefCell<HashMap<K, Rc<OnceCell<V>>>>);

impl<K: Hash + Eq, V: Clone> Memo<K, V> {
    async fn of(&self, key: K, find: impl Future<Output = V>) -> V {
        let cell = Rc::clone(self.0.borrow_mut().entry(key).or_default());
        cell.get_or_init(|| find).await.clone()
    }

    fn known(&self, key: &K) -> Option<V> {
        self.0.borrow().get(key)?.get().cloned()
    }
}

/// Runs the work of one lock, each at most once. It remembers the results of premises and cases,
/// because other work depends on them.
pub(super) struct Worker<'a, 't> {
    attempts: &'a Attempts<'t>,
    tally: &'a RefCell<Tally>,
    /// Failures of another lock. The same one needs no confirmation in this lock.
    expected: &'a [FailedCheck],
    premises: Memo<Premise, Tested>,
    cases: Memo<Case, Vec<Verdict>>,
}

impl<'a, 't> Worker<'a, 't> {
    pub(super) fn new(
        attempts: &'a Attempts<'t>,
        tally: &'a RefCell<Tally>,
        expected: &'a [FailedCheck],
    ) -> Self {
        Self {
            attempts,
            tally,
            expected,
            premises: Memo(RefCell::default()),
            cases: Memo(RefCell::default()),
        }
    }

    pub(super) async fn test(&self, work: Work) -> Ended {
        for premise in work.premises() {
            self.premise(premise).await?;
        }

        match work {
            Work::Script(check, script, _) => self.test_script(check, script, &work.name()).await,
            Work::Case(case) => self.test_case(case).await,
        }
    }

    async fn test_script(&self, check: &Check, script: Script, name: &str) -> Ended {
        // Any script may wait for a lease to end, so the lease is measured first. The first script
        // must precede every precondition, and is repeated if the lease turns out to be longer.
        let is_first = check.phase == Phase::First;
        if !is_first {
            self.outlasts_lease().await;
        }
        let is_known = |verdict: &Verdict| self.expects(name, verdict);
        let mut ended = self.script(check.id, script, is_known).await;
        let has_waited_in_vain = ended.as_ref().is_err_and(|it| it.mentions(Code::NeverEnded));
        if is_first && has_waited_in_vain && self.outlasts_lease().await {
            ended = self.script(check.id, script, is_known).await;
        }

        // The first script also fails for a lock that excludes nobody.
        if ended.is_err() {
            self.premise(Premise::ExcludesProcesses).await?;
        }
        Ok(ended.err().into_iter().collect())
    }

    /// Measures the lease, and returns whether it ends, but later than requested.
    async fn outlasts_lease(&self) -> bool {
        let ends = self.premise(Premise::LeaseEnds).await.is_ok();
        ends && !self.attempts.subject.lease_excess.get().is_zero()
    }

    async fn test_case(&self, case: Case) -> Ended {
        // The verdict of a simpler case explains every defect that is no worse.
        let explains =
            |simpler: &Verdict, worst| simpler.consequence().is_none_or(|it| it >= worst);
        let mut known = case.simpler().filter_map(|simpler| self.cases.known(&simpler)).flatten();
        if let Some(verdict) = known.find(|simpler| explains(simpler, Consequence::Unsafe)) {
            return Err(verdict);
        }

        let mut verdicts = self.cases.of(case, self.series(case)).await;
        for simpler in case.simpler() {
            if verdicts.iter().all(|verdict| verdict.consequence().is_none()) {
                break;
            }
            for explanation in self.cases.of(simpler, self.series(simpler)).await {
                verdicts
                    .retain(|it| it.consequence().is_none_or(|own| !explains(&explanation, own)));
                if verdicts.is_empty() {
                    return Err(explanation);
                }
            }
        }
        Ok(verdicts)
    }

    /// Replaces a defect by that of the plainest use of its property, if that is no milder. The case
    /// would then only suggest a wrong cause.
    async fn in_plainest_form(&self, verdict: Verdict) -> Verdict {
        if verdict.outcome == Outcome::Defect
            && let Some(premise) = Premise::plainest_use(verdict.property)
            && let Err(plain) = self.premise(premise).await
            && plain.consequence() >= verdict.consequence()
        {
            return plain;
        }
        verdict
    }

    async fn premise(&self, premise: Premise) -> Tested {
        let (property, script) = premise.test();
        self.premises.of(premise, self.script(property, script, |_| false)).await
    }

    async fn script(
        &self,
        property: PropertyId,
        script: Script,
        is_known: impl Fn(&Verdict) -> bool,
    ) -> Tested {
        let terms = Terms { property, generated: false };
        self.attempts.decide(terms, async |rig| script(rig).await, is_known).await
    }

    fn expects(&self, name: &str, defect: &Verdict) -> bool {
        self.expected.iter().any(|it| it.name == name && it.consequence == defect.consequence())
    }

    /// Plays `case` for each request of its call, and returns the verdicts of those that fail.
    async fn series(&self, case: Case) -> Vec<Verdict> {
        let terms = Terms { property: case.property(), generated: true };
        let name = case.name();
        let is_known =
            |verdict: &Verdict| self.tally.borrow().knows(verdict) || self.expects(&name, verdict);
        let played = Cell::new(Played::More);
        let mut verdicts = Vec::new();

        for nth in 1.. {
            let playing = async |rig: &_| play(rig, case, nth, &played).await;
            let failed = Box::pin(self.attempts.decide(terms, playing, is_known)).await.err();
            if played.get() != Played::NoSuchRequest {
                self.tally.borrow_mut().played(terms.property);
            }

            let mut is_last = played.get() != Played::More;
            if let Some(mut verdict) = failed {
                verdict.request = Some(nth);
                tracing::debug!(%verdict.property, ?verdict.cause, nth, ?case, "case failed");
                // After a defect, a later request may show another.
                is_last |= verdict.property == SURVIVES || verdict.cause.is_none();
                verdicts.push(Box::pin(self.in_plainest_form(verdict)).await);
            }
            if is_last {
                break;
            }
        }
        verdicts
    }
}
