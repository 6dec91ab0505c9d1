//! Runs each script or case once, or in several rounds if the audit repeats another. A lock with
//! races fails some checks by chance, so one result on each side does not show a difference.

use std::cell::RefCell;

use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::failed_check::FailedCheck;
use results::audit::impact::Consequence;
use results::audit::repetition::{FailsIn, Repetition};

use crate::attempts::Attempts;
use crate::checks::check::Phase;
use crate::places::Places;
use crate::tally::Tally;
use crate::verdict::{Ended, Verdict};
use crate::work::{Work, Worker};

/// How often each side runs a check that only the candidate has failed, with its first audit. Then
/// at most 1 in 256 independent checks differs by chance.
const ROUNDS: usize = 4;

pub(super) struct Rounds<'a, 't> {
    tally: &'a RefCell<Tally>,
    repetition: Option<&'a Repetition>,
    /// One for each round, so that no round relies on the result of another.
    workers: [Worker<'a, 't>; ROUNDS],
    /// Whether rounds must not overlap, because they could all fail by getting in each other's way.
    are_serial: bool,
}

impl<'a, 't> Rounds<'a, 't> {
    pub(super) fn new(
        attempts: &'a Attempts<'t>,
        tally: &'a RefCell<Tally>,
        repetition: Option<&'a Repetition>,
    ) -> Self {
        let expected = |round| match repetition {
            Some(Repetition { fails_in: FailsIn::AnyRound, checks, .. }) if round == 0 => {
                &checks[..]
            }
            _ => &[],
        };
        let workers = std::array::from_fn(|round| Worker::new(attempts, tally, expected(round)));
        Self { tally, repetition, workers, are_serial: attempts.subject.has_table() }
    }

    /// Runs `work` if it is still due, and enters its results into the tally. Each
    /// round takes one of the `places`.
    pub(super) async fn run(&self, work: Work, places: &Places) {
        if is_due(work, self.repetition, &self.tally.borrow()) {
            let name = work.name();
            for ended in self.test(work, places).await {
                tracing::debug!(name, passed = has_passed(&ended), "check ended");
                self.tally.borrow_mut().enter(&name, work.property(), ended);
            }
        }
        self.tally.borrow_mut().remove_pending(&work.risks());
    }

    /// The results of `work` that count.
    async fn test(&self, work: Work, places: &Places) -> Vec<Ended> {
        let round = async |worker: &Worker<'_, '_>| {
            let _place = places.take().await;
            Box::pin(worker.test(work)).await
        };
        let [first, further @ ..] = &self.workers;
        // The first check needs processes that have run no other.
        let repetition = self.repetition.filter(|_| work.phase() != Phase::First);
        let Some(repetition) = repetition else { return vec![round(first).await] };

        let further_rounds = async || {
            let at_once = if self.are_serial { 1 } else { further.len() };
            stream::iter(further).map(round).buffered(at_once).collect::<Vec<_>>().await
        };

        let name = work.name();
        let wanted = repetition.checks.iter().filter(|it| it.name == name).cloned().collect_vec();
        if repetition.fails_in == FailsIn::EveryRound {
            let rounds = further_rounds().await;
            let sighting = first_sighting(&name, &wanted, &rounds);
            let mut all = vec![recurring(&name, &wanted, rounds)];
            all.extend(sighting.map(|verdict| Ok(vec![verdict.seen_once()])));
            return all;
        }

        let mut all = vec![round(first).await];
        let failed = failures(&name, &all[0]);
        if wanted.iter().any(|failure| failure.is_beyond(&failed)) {
            all.extend(further_rounds().await);
        }
        all
    }
}

/// Whether `work` can tell something about a selected property. A check that is repeated by name may do
/// so only through its precondition.
pub(super) fn is_due(work: Work, repetition: Option<&Repetition>, tally: &Tally) -> bool {
    let mut risks = work.risks();
    let Some(repetition) = repetition else { return tally.wants(&risks) };

    let name = work.name();
    risks.retain(|property| repetition.tests_whole(*property));
    repetition.checks.iter().any(|check| check.name == name) || tally.wants(&risks)
}

fn is_pass(verdict: &Verdict) -> bool {
    verdict.outcome == Outcome::Pass
}

fn has_passed(ended: &Ended) -> bool {
    ended.as_ref().is_ok_and(|verdicts| verdicts.iter().all(is_pass))
}

/// How the check with this `name` has failed in one round.
fn failures(name: &str, ended: &Ended) -> Vec<FailedCheck> {
    let Ok(verdicts) = ended else { return vec![FailedCheck::undecided(name.to_owned())] };
    verdicts.iter().filter(|it| !is_pass(it)).map(|it| it.of_check(name.to_owned())).collect()
}

/// An unsafe defect in one of `rounds`, where the `wanted` failures were milder or undecided. Unless it
/// recurs, it leaves its property undecided.
fn first_sighting(name: &str, wanted: &[FailedCheck], rounds: &[Ended]) -> Option<Verdict> {
    let is_unsafe = |consequence| consequence == Some(Consequence::Unsafe);
    let is_sighting = |verdict: &&Verdict| {
        let own = verdict.of_check(name.to_owned());
        is_unsafe(verdict.consequence())
            && wanted
                .iter()
                .any(|it| !is_unsafe(it.consequence) && (it.explains(&own) || own.explains(it)))
    };
    rounds.iter().flatten().flatten().find(is_sighting).cloned()
}

/// Those results of the first of `rounds` that all others have too. If some failures are `wanted`,
/// others are left out, because their evidence would stand for a defect that the base lacks.
fn recurring(name: &str, wanted: &[FailedCheck], mut rounds: Vec<Ended>) -> Ended {
    let shown = rounds.iter().position(has_passed).unwrap_or_default();
    let mut verdicts = rounds.swap_remove(shown)?;

    let others = rounds.iter().map(|ended| failures(name, ended)).collect_vec();
    verdicts.retain(|verdict| {
        let own = verdict.of_check(name.to_owned());
        let is_among = |failures: &[FailedCheck]| {
            failures.iter().any(|other| other.explains(&own) || own.explains(other))
        };
        let is_wanted = wanted.is_empty() || is_among(wanted);
        is_pass(verdict) || is_wanted && others.iter().all(|failures| is_among(failures))
    });
    Ok(verdicts)
}

#[cfg(test)]
mod tests {
    use results::audit::impact::{Rating, Trigger};
    use results::audit::property_id::PropertyId;

    use super::*;

    fn defect(request: usize) -> Verdict {
        let rating = Rating { consequence: Consequence::Unsafe, trigger: Trigger::NoFault };
        let verdict = Verdict::new(PropertyId::ReleaseLate, Outcome::Defect, Vec::new());
        Verdict { rating: Some(rating), request: Some(request), ..verdict }
    }

    #[test]
    fn a_candidate_keeps_the_wanted_failures_of_every_round() {
        let wanted = [2, 3].map(|request| defect(request).of_check("case".to_owned()));
        let kept = |rounds: &[&[usize]]| {
            let rounds = rounds.iter().map(|it| Ok(it.iter().copied().map(defect).collect()));
            let verdicts = recurring("case", &wanted, rounds.collect()).unwrap();
            verdicts.iter().filter_map(|verdict| verdict.request).collect_vec()
        };

        assert_eq!(kept(&[&[1, 2, 3], &[1, 2, 3], &[1, 2]]), [2]);
        assert_eq!(kept(&[&[2], &[], &[2]]), [] as [usize; 0]);
        assert!(recurring("case", &wanted, vec![Err(defect(2)), Ok(Vec::new())]).is_ok());
        assert!(recurring("case", &wanted, vec![Err(defect(2)), Err(defect(2))]).is_err());
    }

    #[test]
    fn two_holders_in_one_round_of_an_undecided_check_are_noticed() {
        let rounds = [Ok(Vec::new()), Ok(vec![defect(2)])];
        let is_noticed = |wanted| first_sighting("case", &[wanted], &rounds).is_some();
        assert!(is_noticed(FailedCheck::undecided("case".to_owned())));
        assert!(!is_noticed(defect(2).of_check("case".to_owned())));
    }
}
