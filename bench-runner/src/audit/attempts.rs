//! Repeats a script or a case until its result is certain.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::rc::Rc;

use futures_util::future::join_all;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::internal::audit::PropertyId;
use results::internal::audit::{Consequence, Rating};

use crate::audit::checks::SURVIVES;
use crate::audit::rig::Rig;
use crate::audit::rig::evidence::Evidence;
use crate::audit::rig::stop::{Checked, Harm};
use crate::audit::rig::subject::Subject;

/// How often a script or a case is run at most.
const ATTEMPTS_MAX: u32 = 4;
/// The largest factor by which a repetition lengthens the leases.
const SCALE_MAX: u32 = 4;

/// The outcomes from the mildest to the worst.
const WEIGHTS: [Outcome; 4] =
    [Outcome::NotApplicable, Outcome::Inherent, Outcome::Inconclusive, Outcome::Defect];

/// A result other than a pass without a note.
#[derive(Debug, Clone)]
pub(super) struct Verdict {
    pub(super) property: PropertyId,
    pub(super) outcome: Outcome,
    pub(super) messages: Vec<Message>,
    /// That of a defect or an inherent limit.
    pub(super) rating: Option<Rating>,
    pub(super) evidence: Evidence,
}

/// How a script or a case is run.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    /// The property that it tests.
    pub(super) property: PropertyId,
    /// Whether it is a generated case. Those pass their undisturbed clients on to each other, and a
    /// suspected defect must recur with longer times.
    pub(super) generated: bool,
}

/// The result of one attempt that did not pass.
struct Failed {
    verdict: Verdict,
    /// Whether a stall of the machine could explain the verdict.
    timed: bool,
}

/// Runs the scripts and cases of one lock, each attempt on a `Rig`.
pub(super) struct Attempts<'t> {
    pub(super) subject: Rc<Subject<'t>>,
    /// The rigs of generated cases that passed, whose clients later cases can use again.
    spare: RefCell<Vec<Rig<'t>>>,
    /// The first exit of a driver that served several checks.
    pub(super) unexplained_exit: RefCell<Option<Verdict>>,
}

impl<'t> Attempts<'t> {
    pub(super) fn new(subject: Subject<'t>) -> Self {
        Self {
            subject: Rc::new(subject),
            spare: RefCell::default(),
            unexplained_exit: RefCell::default(),
        }
    }

    pub(super) async fn close_spare_clients(&self) {
        join_all(self.spare.take().into_iter().map(Rig::close)).await;
    }

    /// Runs `script` until it passes, or its verdict is certain or `is_known` already.
    pub(super) async fn decide<T>(
        &self,
        terms: Terms,
        script: impl AsyncFn(&Rig<'t>) -> Checked<T>,
        is_known: impl Fn(&Verdict) -> bool,
    ) -> Result<T, Verdict> {
        let mut scale = 1;
        let mut passes = 0;
        let mut suspected = None::<Verdict>;
        let mut left = ATTEMPTS_MAX;

        loop {
            left -= 1;
            let Failed { verdict, timed } = match self.attempt(terms, scale, &script).await {
                // One pass does not outweigh a suspected defect.
                Ok(result) if suspected.is_none() || passes == 1 => return Ok(result),
                Ok(_) => {
                    passes += 1;
                    if left == 0
                        && let Some(once) = suspected
                    {
                        return Err(seen_once(once));
                    }
                    continue;
                }
                Err(failed) => failed,
            };

            let is_defect = verdict.outcome == Outcome::Defect;
            // A milder defect does not confirm a worse one.
            let recurs = suspected
                .as_ref()
                .is_some_and(|first| first.consequence() >= verdict.consequence());
            if !timed || is_defect && (recurs || is_known(&verdict)) {
                return Err(verdict);
            }

            tracing::debug!(%verdict.property, scale, "repeating a check: {:?}", verdict.messages);
            if !is_defect || terms.generated {
                scale = (2 * scale).min(SCALE_MAX);
            }
            if is_defect {
                suspected = Some(verdict.clone());
            }
            if left == 0 {
                return Err(suspected.map_or(verdict, seen_once));
            }
        }
    }

    /// Runs `script` once, and attaches the evidence if it fails. If a shared driver exits
    /// meanwhile, the script runs again with drivers of its own.
    async fn attempt<T>(
        &self,
        Terms { property, generated }: Terms,
        scale: u32,
        script: &impl AsyncFn(&Rig<'t>) -> Checked<T>,
    ) -> Result<T, Failed> {
        let shares_clients = generated && scale == 1;
        loop {
            let spare = if shares_clients { self.spare.borrow_mut().pop() } else { None };
            let rig = spare.unwrap_or_else(|| Rig::new(Rc::clone(&self.subject), scale));
            let ended = script(&rig).await;
            let death = rig.death().await;

            let (mut verdict, timed) = match (ended, death) {
                (Ok(result), None) if shares_clients => {
                    self.spare.borrow_mut().push(rig);
                    return Ok(result);
                }
                (Ok(result), None) => {
                    rig.close().await;
                    return Ok(result);
                }
                (_, Some(death)) if death.shared => {
                    // From now on, each exit has one possible cause.
                    self.subject.isolates.set(true);
                    let verdict =
                        seen_once(Verdict::new(SURVIVES, Outcome::Defect, death.messages));
                    self.unexplained_exit.borrow_mut().get_or_insert(verdict);
                    rig.close().await;
                    continue;
                }
                (_, Some(death)) => {
                    let verdict = Verdict::new(SURVIVES, Outcome::Defect, death.messages);
                    (verdict.rated(&rig, Some(Harm::Blocked)), false)
                }
                (Err(stop), None) => {
                    let property = stop.property.unwrap_or(property);
                    let verdict = Verdict::new(property, stop.outcome, vec![stop.message]);
                    (verdict.rated(&rig, stop.harm), stop.timed)
                }
            };

            if !matches!(verdict.outcome, Outcome::NotApplicable | Outcome::Pass) {
                verdict.evidence = rig.evidence(&mut verdict.messages).await;
            }
            rig.close().await;
            return Err(Failed { verdict, timed });
        }
    }
}

impl Verdict {
    pub(super) fn new(property: PropertyId, outcome: Outcome, messages: Vec<Message>) -> Self {
        Self { property, outcome, messages, rating: None, evidence: Evidence::default() }
    }

    /// Adds the rating of the `harm` that the current case of `rig` has found, if any.
    fn rated(mut self, rig: &Rig<'_>, harm: Option<Harm>) -> Self {
        self.rating = harm.map(|harm| rig.rate(self.property, harm, &mut self.messages));
        self
    }

    fn rating_of_defect(&self) -> Option<Rating> {
        self.rating.filter(|_| self.outcome == Outcome::Defect)
    }

    /// The consequence for users of the lock, if this verdict is a defect.
    pub(super) fn consequence(&self) -> Option<Consequence> {
        self.rating_of_defect().map(|rating| rating.consequence)
    }

    /// Whether this is a worse result than `other`. Of two defects with the same consequence, the
    /// one that is easier to trigger is worse.
    pub(super) fn outweighs(&self, other: &Self) -> bool {
        let weight = |verdict: &Self| {
            let cost = verdict.rating_of_defect().map(|it| (it.consequence, Reverse(it.trigger)));
            (WEIGHTS.iter().position(|outcome| *outcome == verdict.outcome), cost)
        };
        weight(self) > weight(other)
    }
}

/// Turns a defect that could not be confirmed into an inconclusive result.
fn seen_once(mut verdict: Verdict) -> Verdict {
    verdict.messages.push(Code::SeenOnce.into());
    Verdict { outcome: Outcome::Inconclusive, rating: None, ..verdict }
}
