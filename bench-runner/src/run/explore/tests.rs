use std::collections::BTreeSet;

use audit::plan::load_of;
use history::verdict;
use history::verdict::{Verdict, ViolationKind};
use results::check::trial_result::{TrialMetrics, TrialResult};

use super::candidate::Candidate;
use super::generator::Generator;
use super::*;
use crate::planning;
use crate::scenario::Scenario;
use crate::scenario::locks_only::one_lock;
use crate::scenario::syntax::diagnostic::Source;

fn space(keys: &str) -> Space {
    let source = Source { file: String::new(), text: format!("name: x\n{keys}\n") };
    let scenario = Scenario::of_locks(&source, None, &load_of(None), None, &|_| None);
    Space::new(&planning::plan(&scenario).unwrap().cells[0], &source.text, 0, None).unwrap()
}

fn faults(keys: &str) -> BTreeSet<&'static str> {
    space(keys).choices.iter().map(|it| it.entry.name).collect()
}

fn drawn(space: &Space, seed: u64, count: usize) -> Vec<Candidate> {
    let mut generator = Generator::new(space, seed);
    (0..count).map(|_| generator.draw()).collect()
}

/// Explores one schedule of `redis-lua`. `fails` says whether a run shows a violation of `kind`.
async fn search(kind: ViolationKind, fails: impl FnMut(&Candidate) -> bool) -> Search {
    search_in_lanes(1, kind, fails).await.0
}

/// The same with a schedule in each of several `lanes`. Also returns the size of each wave.
async fn search_in_lanes(
    lanes: usize,
    kind: ViolationKind,
    mut fails: impl FnMut(&Candidate) -> bool,
) -> (Search, Vec<usize>) {
    let mut result = |Attempt { candidate, trial, .. }: &Attempt| {
        let finding = verdict::Finding {
            kind,
            verdict: Verdict::Violated,
            count: 1,
            within_lease: 0,
            past_lease: 0,
            exposures: 1,
            reason: None,
            untried: false,
            violations: Vec::new(),
            proofs: [].into(),
            instants: Vec::new(),
        };
        TrialResult {
            format: 1,
            run: String::new(),
            cell: String::new(),
            trial: *trial,
            partial: None,
            findings: fails(candidate).then_some(finding).into_iter().collect(),
            figures: TrialMetrics::default(),
            imbalance: None,
        }
    };
    let mut waves = Vec::new();
    let mut run = async |attempts: &[Attempt]| {
        waves.push(attempts.len());
        Ok(attempts.iter().map(&mut result).collect())
    };
    let mut search = Search::in_lanes(lanes);
    search.explore(&space(LUA), 1, Duration::ZERO, &mut run).await.unwrap();
    (search, waves)
}

const LUA: &str = "strategies: [redis-lua]";

#[test]
fn the_seed_determines_the_schedules() {
    let space = space(LUA);
    assert_eq!(drawn(&space, 1, 3), drawn(&space, 1, 3));
    assert_ne!(drawn(&space, 1, 3), drawn(&space, 2, 3));
}

#[test]
fn a_dozen_schedules_have_every_fault_and_point() {
    let space = space("strategies: [redis-owner-check]");
    let all = drawn(&space, 1, 12);
    assert!(all.iter().all(|it| !it.renewed && space.plan(it).is_some()));
    assert!(space.choices.iter().any(|it| it.options == [("point", "between-get-and-del".into())]));
    for choice in &space.choices {
        let mut injections = all.iter().flat_map(|it| &it.injections);
        let found = injections
            .any(|it| it.fault == choice.entry.name && it.options.starts_with(&choice.options));
        assert!(found, "{choice:?}");
    }
}

#[test]
fn no_fault_loses_data_or_harms_an_external_server() {
    let clients = "pause-client slow-client kill-client drop-subscriptions partition delay lost-reply clock-jump";
    let with = |more: &'static str| clients.split(' ').chain(more.split_whitespace()).collect();
    let external = |terms| {
        format!("{LUA}\nbackends: {{ redis: {{ address: 'redis://127.0.0.1:1'{terms} }} }}")
    };
    assert_eq!(faults(LUA), with("pause-server flush-scripts out-of-memory"));
    assert_eq!(faults(&external("")), with(""));
    assert_eq!(faults(&external(", disposable: true")), with("flush-scripts"));
    let replicated = faults("strategies: [redis-lua: { backend: redis-replicated }]");
    assert!(replicated.contains("partition-servers") && !replicated.contains("kill-leader"));
}

#[test]
fn a_lock_keeps_its_values_and_loses_its_lease() {
    let text = "name: 'a: b'\nseed: 3\ntrials: 2\nstrategies:\n  - redis-lua\n  - external:\n      \
                lease: 9s\n      command: [run, '7']\n      env:\n        A: ${B}\n      options: { n: 7, e: }\n";
    let expected = "name: \"a: b\"\nstrategies: [{ external: { command: [run, \"7\"], \
                    env: { A: \"${B}\" }, options: { n: 7, e: null } } }]\n";
    assert_eq!(one_lock(text, 1, None).unwrap(), expected);
}

#[tokio::test]
async fn a_schedule_is_reduced_to_the_injections_that_it_needs() {
    let first = drawn(&space(LUA), 1, 1).remove(0);
    let needed = [&first.injections[1], &first.injections[3]];
    let mut calls = 0;
    let found = search(ViolationKind::NonOwnerRelease, |candidate| {
        let has = |it: &&candidate::Injection| {
            candidate
                .injections
                .iter()
                .any(|own| (own.fault, &own.options) == (it.fault, &it.options))
        };
        let fails = needed.iter().all(has);
        calls += u32::from(fails);
        // Every second run misses its moment.
        fails && calls % 2 == 1
    });
    let found = found.await;
    let defect = found.defects().exactly_one().ok().unwrap();
    assert_eq!(defect.candidate, first.with(needed.map(Clone::clone).into()));
    assert_eq!(defect.candidate.injections[0].at, candidate::START);
    assert_eq!((defect.injections, defect.failed, defect.runs), (4, 2, 5));
}

#[tokio::test]
async fn only_a_proof_counts_without_recurring() {
    for (kind, failures, defects) in [
        (ViolationKind::NonOwnerRelease, 1, 1),
        (ViolationKind::Leak, 2, 0),
        (ViolationKind::Leak, 3, 1),
        (ViolationKind::MutualExclusion, 99, 0),
        (ViolationKind::GrantBornDead, 99, 0),
    ] {
        let mut runs = 0..;
        let found = search(kind, |_| runs.next() < Some(failures)).await;
        assert_eq!(found.defects().count(), defects, "{kind:?} in {failures} runs");
    }
}

#[tokio::test]
async fn lanes_find_the_same_smallest_schedule_and_pursue_a_timed_symptom_alone() {
    let second = drawn(&space(LUA), 1, 2).remove(1);
    let needed = &second.injections[2];
    let is_needed =
        |it: &candidate::Injection| (it.fault, &it.options) == (needed.fault, &needed.options);
    let fails = |it: &Candidate| it.seed == second.seed && it.injections.iter().any(is_needed);

    let (found, waves) = search_in_lanes(4, ViolationKind::NonOwnerRelease, fails).await;
    let defect = found.defects().exactly_one().ok().unwrap();
    assert_eq!(defect.candidate, second.with(vec![needed.clone()]));
    assert_eq!((found.schedules, defect.schedule, defect.failed), (4, 2, 5));
    assert_eq!(
        waves,
        [4, 1, 4, 4, 4, 1],
        "schedules, a confirmation, eight smaller ones, five runs"
    );

    let (found, waves) = search_in_lanes(4, ViolationKind::Leak, fails).await;
    assert_eq!((found.defects().count(), waves[1..].iter().max()), (1, Some(&1)));
}
