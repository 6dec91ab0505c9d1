use plan::Plan;
use trials::trial::schedule::{keep_one, schedule, seed_of};
use workloads::keys::{KeyPicker, Pick};

use crate::planning;
use crate::scenario::Scenario;

fn plan(more: &str) -> Plan {
    let text = format!(
        "name: x\nseed: 7\nstrategies: [redis-lua]\nworkloads: [lock-only]\ncontrols: false\n{more}"
    );
    planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).expect("a plan")
}

#[test]
fn repeat_applies_only_to_cells_with_faults() {
    let plan = plan("trials: 2\nrepeat: 5\nfaults: [none, flush-all]\n");
    let jobs = schedule(&plan);
    let trials = |faulted: bool| {
        let mine = jobs.iter().filter(|job| job.cell.faults.is_empty() != faulted);
        mine.map(|job| job.trial).collect::<Vec<_>>()
    };
    assert_eq!((trials(false), trials(true)), (vec![1, 2], vec![1, 2, 3, 4, 5]));
    assert_eq!(plan.effective.keys["repeat"], 5);
}

#[test]
fn trials_have_independent_keys_at_every_shift() {
    let plan = plan("");
    let picker = |trial| KeyPicker::new(Pick::Uniform, 4, seed_of(&plan, trial));
    let first = picker(1);
    for later in [2, 3].map(picker) {
        for shift in 0..4 {
            let equal = (0..1_000).filter(|op| first.pick(op + shift, 0) == later.pick(*op, 0));
            assert!((200..300).contains(&equal.count()), "shift {shift}");
        }
    }
}

#[test]
fn trial_run_alone_keeps_its_seed() {
    let whole = plan("trials: 4\nrepeat: 9\nfaults: [flush-all]\ngates: []\n");
    let third = schedule(&whole)[2].seed;
    let mut one = whole.clone();
    keep_one(&mut one, 3);
    let jobs = schedule(&one);
    assert_eq!((jobs.len(), jobs[0].trial, jobs[0].seed), (1, 1, third));
}
