//! Runs one script or case, after its preconditions, and records its result.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

use results::audit::Outcome;
use results::internal::audit::Consequence;
use results::internal::audit::PropertyId;
use tokio::sync::OnceCell;

use crate::audit::attempts::{Attempts, Terms, Verdict};
use crate::audit::cases::case::Case;
use crate::audit::cases::play::{Played, play};
use crate::audit::checks::SURVIVES;
use crate::audit::checks::check::{Check, Phase, Premise, Risk, Script};
use crate::audit::tally::Tally;

/// One script or one generated case.
#[derive(Clone, Copy)]
pub(super) enum Work {
    Script(&'static Check, Script),
    Case(Case),
}

impl Work {
    /// The property that this work is run for.
    pub(super) fn property(self) -> PropertyId {
        match self {
            Self::Script(check, _) => check.id,
            Self::Case(case) => case.property(),
        }
    }

    /// All properties in which this work can find a defect.
    pub(super) fn risks(self) -> Vec<Risk> {
        let own = match self {
            Self::Script(check, _) => vec![Risk { property: check.id, worst: check.worst }],
            Self::Case(case) => case.risks(),
        };
        [own, vec![Risk { property: SURVIVES, worst: Consequence::Blocked }]].concat()
    }

    pub(super) fn aims_at_overlap(self) -> bool {
        match self {
            Self::Script(check, _) => check.worst == Consequence::Unsafe,
            Self::Case(case) => case.aims_at_overlap(),
        }
    }

    pub(super) const fn phase(self) -> Phase {
        match self {
            Self::Script(check, _) => check.phase,
            Self::Case(case) if case.runs_alone() => Phase::Alone,
            Self::Case(_) => Phase::Together,
        }
    }

    fn premises(self) -> Vec<Premise> {
        let own = match self {
            Self::Script(check, _) if check.phase == Phase::First => return Vec::new(),
            Self::Script(check, _) => check.premises.to_vec(),
            Self::Case(case) => case.premises().collect(),
        };
        [&Premise::BASIC[..], &own].concat()
    }
}

/// The result of a script or a case: `Ok` for a pass without a note, or else its verdict.
type Tested = Result<(), Verdict>;

/// The result for each key, which is found out at most once.
struct Memo<K>(RefCell<HashMap<K, Rc<OnceCell<Tested>>>>);

impl<K: Hash + Eq> Memo<K> {
    async fn of(&self, key: K, find: impl Future<Output = Tested>) -> Tested {
        let cell = Rc::clone(self.0.borrow_mut().entry(key).or_default());
        cell.get_or_init(|| find).await.clone()
    }

    fn known(&self, key: &K) -> Option<Tested> {
        self.0.borrow().get(key)?.get().cloned()
    }
}

/// Runs the work of one lock. It remembers the results of premises and cases, because other work
/// depends on them.
pub(super) struct Worker<'a, 't> {
    pub(super) attempts: Attempts<'t>,
    pub(super) tally: &'a RefCell<Tally>,
    premises: Memo<Premise>,
    cases: Memo<Case>,
}

impl<'a, 't> Worker<'a, 't> {
    pub(super) fn new(attempts: Attempts<'t>, tally: &'a RefCell<Tally>) -> Self {
        Self {
            attempts,
            tally,
            premises: Memo(RefCell::default()),
            cases: Memo(RefCell::default()),
        }
    }

    /// Runs `work` unless it cannot change a finding, and enters its result into the tally.
    pub(super) async fn run(&self, work: Work) {
        let property = work.property();
        let risks = work.risks();

        if self.tally.borrow().wants(&risks) {
            let ended = Box::pin(self.test(work)).await;
            tracing::debug!(%property, passed = matches!(ended, Ok(Ok(()))), "check ended");

            let mut tally = self.tally.borrow_mut();
            match ended {
                Ok(Ok(())) => tally.passed(property, Vec::new()),
                Ok(Err(own)) if own.outcome == Outcome::Pass => {
                    tally.passed(property, own.messages);
                }
                Ok(Err(own)) if own.property != SURVIVES => tally.record(&own),
                // A driver has exited, or a premise or a simpler case has failed.
                Ok(Err(obstacle)) | Err(obstacle) => {
                    tally.record(&obstacle);
                    tally.skipped(property, &obstacle);
                }
            }
        }

        self.tally.borrow_mut().remove_pending(&risks);
    }

    /// The result of `work`. Fails with the verdict of a precondition or a simpler case.
    async fn test(&self, work: Work) -> Result<Tested, Verdict> {
        for premise in work.premises() {
            self.premise(premise).await?;
        }

        let case = match work {
            Work::Script(check, script) => {
                let ended = self.script(check.id, script).await;
                // The first script runs before any precondition, and fails for a lock that excludes
                // nobody.
                if ended.is_err() {
                    self.premise(Premise::ExcludesProcesses).await?;
                }
                return Ok(ended);
            }
            Work::Case(case) => case,
        };

        // The verdict of a simpler case explains every defect that is no worse.
        let explains =
            |worst| move |simpler: &Verdict| simpler.consequence().is_none_or(|own| own >= worst);
        let mut known = case.simpler().filter_map(|simpler| self.cases.known(&simpler)?.err());
        if let Some(verdict) = known.find(explains(Consequence::Unsafe)) {
            return Err(verdict);
        }

        let ended = self.cases.of(case, self.series(case)).await;
        if let Some(worst) = ended.as_ref().err().and_then(Verdict::consequence) {
            for simpler in case.simpler() {
                let failed = self.cases.of(simpler, self.series(simpler)).await.err();
                if let Some(verdict) = failed.filter(explains(worst)) {
                    return Err(verdict);
                }
            }
        }
        Ok(ended)
    }

    async fn premise(&self, premise: Premise) -> Tested {
        let (property, script) = premise.test();
        self.premises.of(premise, self.script(property, script)).await
    }

    async fn script(&self, property: PropertyId, script: Script) -> Tested {
        let terms = Terms { property, generated: false };
        self.attempts.decide(terms, async |rig| script(rig).await, |_| false).await
    }

    /// Plays `case` for each request of its call, and returns the worst verdict.
    async fn series(&self, case: Case) -> Tested {
        let terms = Terms { property: case.property(), generated: true };
        let is_known = |verdict: &Verdict| self.tally.borrow().knows(verdict);
        let played = Cell::new(Played::More);
        let mut worst = None::<Verdict>;

        for nth in 1.. {
            let playing = async |rig: &_| play(rig, case, nth, &played).await;
            let failed = Box::pin(self.attempts.decide(terms, playing, is_known)).await.err();
            if played.get() != Played::NoSuchRequest {
                self.tally.borrow_mut().played(terms.property);
            }

            let mut is_last = played.get() != Played::More;
            if let Some(verdict) = failed {
                let consequence = verdict.consequence();
                tracing::debug!(%verdict.property, ?consequence, nth, ?case, "case failed");
                // A later request can only matter if it may show something worse.
                is_last |= verdict.property == SURVIVES
                    || case
                        .risks()
                        .iter()
                        .all(|risk| consequence.is_none_or(|found| risk.worst <= found));
                if worst.as_ref().is_none_or(|known| verdict.outweighs(known)) {
                    worst = Some(verdict);
                }
            }
            if is_last {
                break;
            }
        }
        worst.map_or(Ok(()), Err)
    }
}
