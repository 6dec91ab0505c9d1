use history::terms::remedy::RemedyKind;

use super::rounds::{Step, TRIALS_MAX, next};
use super::*;
use crate::advice::sample::{advised_run, cell, experiment, in_time, run_of, violated};
use crate::cause::saved::account;
use crate::metrics::per_outcome::PerOutcome;
use crate::run::advice::Effect;
use crate::run::queries::serving::ORDERS;

fn effect(goal: Goal, before: &[f64], after: &[f64]) -> Effect {
    let cells = vec![cell(goal, &[], before), cell(goal, &[RemedyKind::Segments], after)];
    experiment(goal, cells).remedies[0].effect
}

#[test]
fn only_a_large_gain_in_every_round_is_help() {
    for (before, after, expected) in [
        (&[0.5, 0.6][..], &[1.0, 1.0][..], Effect::Helped),
        (&[0.0, 0.0], &[0.25, 0.3], Effect::Helped),
        (&[0.9, 1.0, 0.9], &[1.0, 1.0, 1.0], Effect::Helped),
        (&[0.5], &[1.0], Effect::Unclear),
        (&[0.5, 0.5, 0.9], &[1.0, 1.0, 0.8], Effect::Unclear),
        (&[0.5, 0.5], &[0.6, 0.6], Effect::Unclear),
        // Four late requests against one are within chance.
        (&[0.996, 0.996], &[0.999, 0.999], Effect::Unclear),
        (&[1.0, 1.0], &[1.0, 1.0], Effect::Unclear),
        (&[0.5, 0.5], &[0.51, 0.5], Effect::NoHelp),
        (&[0.5, 0.5], &[0.1], Effect::NoHelp),
        (&[0.5, 0.5], &[], Effect::NotTried),
    ] {
        assert_eq!(effect(Goal::SloAttainment, before, after), expected, "{before:?} {after:?}");
    }

    let at = |rates: &[f64]| effect(Goal::Served, &[100.0, 100.0], rates);
    let effects = [at(&[150.0, 130.0]), at(&[115.0, 115.0]), at(&[105.0, 105.0])];
    assert_eq!(effects, [Effect::Helped, Effect::Unclear, Effect::NoHelp]);
}

#[test]
fn a_remedy_is_rejected_only_for_a_violation_that_it_brings() {
    let remedy = violated(in_time(&[RemedyKind::Segments], &[1.0, 1.0]));
    let beside = |unchanged| {
        let tried =
            experiment(Goal::SloAttainment, vec![unchanged, remedy.clone()]).remedies.remove(0);
        (tried.effect, tried.reason)
    };

    let unchanged = in_time(&[], &[0.5, 0.5]);
    assert_eq!(beside(unchanged.clone()), (Effect::Rejected, Some("oversell".to_owned())));
    assert_eq!(beside(violated(unchanged)), (Effect::Helped, None));
}

#[test]
fn replies_that_are_quick_because_they_sell_less_are_no_help() {
    let selling = |mut cell: CellResult, orders: f64| {
        cell.per_trial.insert(ORDERS.to_owned(), vec![Some(orders); 2]);
        cell
    };
    let unchanged = selling(in_time(&[], &[0.5, 0.5]), 100.0);
    let remedy = selling(in_time(&[RemedyKind::Segments], &[1.0, 1.0]), 60.0);
    let tried = experiment(Goal::SloAttainment, vec![unchanged, remedy]).remedies;
    assert_eq!(tried[0].effect, Effect::NoHelp);
}

#[test]
fn a_queue_that_is_shorter_because_more_requests_give_up_is_no_help() {
    let effect = |denied: u64| {
        let mut cells =
            vec![in_time(&[], &[0.02; 2]), in_time(&[RemedyKind::MoreWorkers], &[0.4; 2])];
        for (cell, denied) in cells.iter_mut().zip([170, denied]) {
            cell.outcomes =
                Some(PerOutcome { granted: 1_000 - denied, denied, ..PerOutcome::default() });
        }
        let tried = experiment(Goal::SloAttainment, cells).remedies.remove(0);
        (tried.effect, tried.reason)
    };

    assert_eq!(effect(330), (Effect::NoHelp, Some("more requests timed out".to_owned())));
    assert_eq!(effect(180), (Effect::Helped, None));
}

#[test]
fn a_remedy_that_only_met_a_busy_host_is_not_ruled_out() {
    let on = |plant: &str, kinds: &[RemedyKind]| {
        let mut cell = cell(Goal::Served, kinds, &[100.0]);
        cell.time_account = Some(Box::new(account("idle", plant)));
        cell
    };
    let beside = |plant: &str| {
        let cells = vec![on(plant, &[]), on("host-cpu", &[RemedyKind::FairLock])];
        let tried = experiment(Goal::Served, cells).remedies.remove(0);
        (tried.effect, tried.reason.is_some())
    };

    assert_eq!(beside("hot-key-redis"), (Effect::Unclear, true));
    assert_eq!(beside("host-cpu"), (Effect::NoHelp, false));
}

#[test]
fn the_best_remedy_comes_first() {
    let advice = &advised_run().advice;
    let order = advice[0].remedies.iter().map(|it| (it.changes[0].kind, it.effect));
    assert_eq!(
        order.collect::<Vec<_>>(),
        [
            (RemedyKind::Segments, Effect::Helped),
            (RemedyKind::LessWork, Effect::Helped),
            (RemedyKind::ShorterRetry, Effect::Unclear),
            (RemedyKind::MoreWorkers, Effect::NoHelp),
            (RemedyKind::FairLock, Effect::Rejected),
        ]
    );
}

#[test]
fn two_remedies_are_advised_together_only_if_both_are_needed() {
    use RemedyKind::{MoreWorkers, Segments};

    let best = |segments_alone: f64, together: f64| {
        let cells = vec![
            in_time(&[], &[0.2, 0.2]),
            in_time(&[Segments], &[segments_alone; 2]),
            in_time(&[MoreWorkers], &[0.2]),
            in_time(&[Segments, MoreWorkers], &[together; 2]),
        ];
        experiment(Goal::SloAttainment, cells).remedies[0].changes.len()
    };
    assert_eq!([best(0.5, 0.96), best(0.95, 0.96)], [2, 1]);
    assert_eq!(best(0.988, 0.992), 2, "only both meet the SLO");
}

/// The cells that an experiment runs, in order, if each remedy serves its share of `shares` in time,
/// a combination all requests, and the unchanged cell half.
fn course(shares: &[f64]) -> Vec<usize> {
    use RemedyKind::{FairLock, LessWork, MoreWorkers, Segments, ShorterRetry};

    let kinds = [Segments, LessWork, MoreWorkers, ShorterRetry, FairLock];
    let mut planned = vec![(Vec::new(), 0.5)];
    let mut trials: Vec<usize> = Vec::new();
    loop {
        let cells = planned.iter().enumerate().map(|(index, (kinds, share))| {
            in_time(kinds, &vec![*share; trials.iter().filter(|it| **it == index).count()])
        });
        match next(&run_of(Goal::SloAttainment, cells.collect())) {
            None => return trials,
            Some(Step::Offer) => {
                planned.extend(kinds.iter().zip(shares).map(|(kind, it)| (vec![*kind], *it)));
            }
            Some(Step::Combine(both)) => {
                planned.push((both.iter().map(|it| it.kind).collect(), 1.0));
            }
            Some(Step::Trials { cells, .. }) => trials.push(cells[0]),
        }
        assert!(trials.len() <= TRIALS_MAX, "{trials:?}");
    }
}

#[test]
fn promising_remedies_take_turns_with_the_unchanged_cell() {
    assert_eq!(course(&[0.5, 1.0, 0.8]), [0, 1, 2, 3, 3, 2, 0, 0, 2, 3]);
    assert_eq!(course(&[0.4]), [0, 1]);
    assert_eq!(course(&[0.7, 0.5]), [0, 1, 2, 3, 1, 3, 0, 0, 3, 1], "3 combines 1 and 2");
    assert_eq!(course(&[0.9; 5]).len(), TRIALS_MAX);
}
