use history::hosts::{Probe, RemoteHost};
use history::injection::Injection;
use history::injection::sample::pause;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use super::*;

const OPERATIONS: u64 = 3_000;
const WORKERS: u32 = 6;
const STEP: Nanos = 3_000_000;
const END: Nanos = BEGIN + (OPERATIONS + 200) * STEP;

/// Records a lock with every kind of defect: holds overlap, tokens repeat, and worker 0 starves.
fn record_at_random(directory: &Path, keys: u32) {
    use EventKind as Kind;
    let mut writer = writer(directory);
    let mut rng = SplitMix64::seed_from_u64(1);
    for number in 1..=OPERATIONS {
        let op = OpId::new(rng.random_range(0..WORKERS), number);
        let key = rng.random_range(0..keys);
        let at = BEGIN + (number + 150) * STEP;
        let called = at - rng.random_range(1..STEP * if op.worker() == 0 { 150 } else { 4 });
        let released = at + rng.random_range(1..2 * STEP);
        let token = rng.random_range(0..3);
        let ok = StepOutcome::Ok;
        let denied = rng.random_ratio(1, 5);

        let mut push = |at, kind, outcome, (arg, seq)| {
            writer.push(Event { at, op, key, kind, outcome, flags: 0, arg, seq });
        };
        push(called, Kind::Start, ok, (called, called));
        push(called, Kind::AcquireCall, ok, (0, 0));
        if denied {
            push(at, Kind::AcquireReturn, StepOutcome::Fail, (0, 0));
            push(at, Kind::Finish, ok, (Outcome::Denied as u64, 0));
            continue;
        }

        push(called + 1, Kind::Enqueued, ok, (0, 0));
        push(at, Kind::AcquireReturn, ok, (at - 1, at + SECOND));
        push(at, Kind::Token, ok, (number + token, 0));
        push(at, Kind::Enter, ok, (0, at / 1_000));
        push(released, Kind::Write, ok, (0, released / 1_000));
        push(released, Kind::ReleaseCall, ok, (0, 0));
        push(released + 9_000, Kind::ReleaseReturn, ok, (Released::Removed as u64, 0));
        push(released + 9_000, Kind::Finish, ok, (Outcome::Granted as u64, 0));
    }
    writer.finish().unwrap();
}

fn host(number: u32) -> RemoteHost {
    let probe = |sent| Probe { sent, host: sent + 1_000, received: sent + 2_000 };
    RemoteHost {
        name: number.to_string(),
        agents: vec![number],
        workers: vec![(number * 3, number * 3 + 2)],
        probes: (1..END + SECOND).step_by(100_000_000).map(probe).collect(),
        ..RemoteHost::default()
    }
}

#[test]
fn result_is_the_same_in_scratch_files_as_in_memory() {
    for (keys, hosts) in [(1, 0), (3, 0), (1, 2), (3, 2)] {
        let mut facts = TrialFacts { window_end: END, workers: WORKERS, ..facts(OPERATIONS) };
        facts.checks.extend([
            Check::TokenNotMonotonic,
            Check::FifoInversion,
            Check::StaleWriteAccepted,
            Check::Overcrowding { limit: 1 },
            Check::LostWakeUp { bound_ns: STEP / 2 },
        ]);
        facts.checks.extend((keys == 1).then_some(Check::Starvation));
        facts.host.remote = (0..hosts).map(host).collect();
        let fault = Injection { ended: Some(5 * SECOND), ..pause(4 * SECOND, None) };
        facts.injections = vec![Injection { fault: "pause-server".into(), ..fault }];
        let folder = tempfile::tempdir().unwrap();
        record_at_random(folder.path(), keys);
        describe(folder.path(), &facts);

        let in_memory = check(folder.path()).unwrap();
        let scratch = Scratch::with_batch(folder.path(), 1_024);
        let in_files = Scratch::enter(Some(scratch), || check(folder.path())).unwrap();
        assert!(in_files == in_memory, "{keys} keys, {hosts} hosts");
        assert!(in_memory.result.figures.impact.is_some());
        for finding in &in_memory.result.findings {
            assert!(finding.count > 0, "{keys} keys, {hosts} hosts: {finding:?}");
        }
    }
}
