//! Runs one script or case, after its preconditions, and records its result.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

use results::audit::Outcome;
use tokio::sync::OnceCell;

use crate::audit::attempts::{Attempts, Terms, Verdict};
use crate::audit::cases::case::Case;
use crate::audit::cases::play::{Played, play};
use crate::audit::checks::SURVIVES;
use crate::audit::checks::check::{Check, Phase, Premise, Script};
use crate::audit::tally::Tally;

#[derive(Clone, Copy)]
pub(super) enum Work {
    Script(&'static Check, Script),
    Case(Case),
}

impl Work {
    /// The property that it is run for.
    pub(super) fn property(self) -> &'static str {
        match self {
            Self::Script(check, _) => check.id,
            Self::Case(case) => case.property(),
        }
    }

    /// All properties in which it can find a defect.
    pub(super) fn properties(self) -> Vec<&'static str> {
        let own =
            if let Self::Case(case) = self { case.properties() } else { vec![self.property()] };
        [own, vec![SURVIVES]].concat()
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

    pub(super) async fn run(&self, work: Work) {
        let (property, properties) = (work.property(), work.properties());
        if self.tally.borrow().wants(&properties) {
            let ended = Box::pin(self.test(work)).await;
            tracing::debug!(property, passed = matches!(ended, Ok(Ok(()))), "check ended");
            let mut tally = self.tally.borrow_mut();
            match ended {
                Ok(Ok(())) => tally.passed(property),
                Ok(Err(own)) if own.property != SURVIVES => tally.record(&own),
                Ok(Err(obstacle)) | Err(obstacle) => {
                    tally.record(&obstacle);
                    tally.skipped(property, &obstacle);
                }
            }
        }
        self.tally.borrow_mut().expect(&properties, false);
    }

    /// The result of `work`. Fails with the verdict of a precondition or a simpler case.
    async fn test(&self, work: Work) -> Result<Tested, Verdict> {
        for premise in work.premises() {
            let (property, script) = premise.test();
            self.premises.of(premise, self.script(property, script)).await?;
        }
        let case = match work {
            Work::Script(check, script) => return Ok(self.script(check.id, script).await),
            Work::Case(case) => case,
        };
        case.simpler().filter_map(|it| self.cases.known(&it)).collect::<Tested>()?;
        let ended = self.cases.of(case, self.series(case)).await;
        if ended.as_ref().is_err_and(|it| it.outcome == Outcome::Defect) {
            for simpler in case.simpler() {
                self.cases.of(simpler, self.series(simpler)).await?;
            }
        }
        Ok(ended)
    }

    async fn script(&self, property: &'static str, script: Script) -> Tested {
        let terms = Terms { property, generated: false };
        self.attempts.decide(terms, async |rig| script(rig).await, |_| false).await
    }

    /// Plays `case` for each request of its call.
    async fn series(&self, case: Case) -> Tested {
        let terms = Terms { property: case.property(), generated: true };
        let is_known = |it: &Verdict| self.tally.borrow().has_defect(it.property);
        for nth in 1.. {
            let playing = async |rig: &_| play(rig, case, nth).await;
            let played = Box::pin(self.attempts.decide(terms, playing, is_known)).await;
            if !matches!(played, Ok(Played::NoSuchRequest)) {
                self.tally.borrow_mut().played(terms.property);
            }
            if played? != Played::More {
                break;
            }
        }
        Ok(())
    }
}
