//! Repeats a script or a case until its result is certain.

use std::cell::RefCell;
use std::rc::Rc;

use futures_util::future::join_all;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;
use text::audit::Code;

use crate::checks::SURVIVES;
use crate::checks::measuring::MEASUREMENTS;
use crate::rig::Rig;
use crate::rig::stop::{Checked, Harm, Stop};
use crate::rig::subject::{Subject, product};
use crate::verdict::Verdict;

/// How often a script or a case is run at most.
const ATTEMPTS_MAX: u32 = 4;
/// The largest factor by which a repetition lengthens the leases.
const SCALE_MAX: u32 = 4;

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
    /// Measures the traits of `subject`, which all attempts then allow for. Those of a native lock
    /// are as declared.
    pub(super) async fn after_measuring(subject: Subject<'t>) -> Self {
        let mut attempts = Self {
            subject: Rc::new(subject),
            spare: RefCell::default(),
            unexplained_exit: RefCell::default(),
        };
        if attempts.subject.cell.strategy.driver().is_none() {
            return attempts;
        }

        let terms = Terms { property: SURVIVES, generated: false };
        for script in MEASUREMENTS {
            if let Err(verdict) =
                attempts.decide(terms, async |rig| script(rig).await, |_| false).await
            {
                tracing::debug!("a trait was not measured: {:?}", verdict.messages);
            }
        }
        Rc::get_mut(&mut attempts.subject).expect("every rig is closed").adopt_traits();
        attempts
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
                        return Err(once.seen_once());
                    }
                    continue;
                }
                Err(failed) => *failed,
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
                return Err(suspected.map_or(verdict, Verdict::seen_once));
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
    ) -> Result<T, Box<Failed>> {
        let shares_clients = generated && scale == 1;
        loop {
            let spare = if shares_clients { self.spare.borrow_mut().pop() } else { None };
            let rig = spare.unwrap_or_else(|| Rig::new(Rc::clone(&self.subject), scale));
            let ended = script(&rig).await;
            let death = rig.death().await;

            let failed = match (ended, death) {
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
                    let verdict = Verdict::new(SURVIVES, Outcome::Defect, death.messages);
                    self.unexplained_exit.borrow_mut().get_or_insert(verdict.seen_once());
                    rig.close().await;
                    continue;
                }
                (_, Some(death)) => {
                    let verdict = Verdict::new(SURVIVES, Outcome::Defect, death.messages);
                    let verdict = with_evidence(&rig, verdict, Some(Harm::Blocked)).await;
                    Failed { verdict, timed: false }
                }
                (Err(stop), None) => failure_of(&rig, property, stop).await,
            };

            rig.close().await;
            return Err(Box::new(failed));
        }
    }
}

/// The result of an attempt at `property` that has ended with `stop`.
async fn failure_of(rig: &Rig<'_>, property: PropertyId, stop: Stop) -> Failed {
    let mut verdict =
        Verdict::new(stop.property.unwrap_or(property), stop.outcome, vec![stop.message]);

    // Like a pass, a defect needs proof that the fault of its case has happened.
    if stop.outcome == Outcome::Defect && rig.lacks_its_fault() {
        verdict.outcome = Outcome::Inconclusive;
        verdict.messages.push(Code::NotDisturbed.into());
        return Failed { verdict: with_evidence(rig, verdict, None).await, timed: true };
    }

    // Asking the holder releases its lock, so the evidence is taken first.
    let holder = stop.lapse.and_then(|lapse| rig.holder_since(lapse.held_since));
    let mut verdict = with_evidence(rig, verdict, stop.harm).await;
    if let Some((holder, lapse)) = holder.zip(stop.lapse)
        && let Some(told) = holder.told_of_loss().await
        && told < lapse.taken_over
        && let Some(rating) = &mut verdict.rating
    {
        rating.consequence = Consequence::Contract;
        let warning_ms = lapse.taken_over.since(told).as_millis();
        verdict.messages.push(Code::HolderWasTold.with([holder.name(), warning_ms.to_string()]));
    }
    Failed { verdict, timed: stop.timed }
}

/// Completes `verdict` from the current case of `rig`, which has found this `harm`.
async fn with_evidence(rig: &Rig<'_>, mut verdict: Verdict, harm: Option<Harm>) -> Verdict {
    if matches!(verdict.outcome, Outcome::NotApplicable | Outcome::Pass) {
        return verdict;
    }

    if let Some(harm) = harm {
        verdict.rating = Some(rig.rate(verdict.property, harm, &mut verdict.messages).await);
    }
    verdict.evidence = rig.evidence(&mut verdict.messages).await;
    verdict.name_cause(product(rig.subject.home));
    verdict
}
