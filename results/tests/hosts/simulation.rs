//! Histories with known true times, as hosts with other clocks would record them.

use std::fs;

use history::aftermath::Aftermath;
use history::event::{Event, EventKind, OpId, StepOutcome, flags};
use history::hosts::{Probe, RemoteHost};
use history::trial::{Check, TrialFacts};
use itertools::Itertools;
use proptest::prelude::*;
use results::check::checked_trial::{CheckedTrial, check_trial};
use serde_json::json;

use crate::facts;
use crate::header::header;

pub(super) const MS: u64 = 1_000_000;
/// The controller's time at the true time 0.
const EPOCH: u64 = 1_000_000_000 * MS;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Clock {
    pub(super) offset: i64,
    /// The drift, which changes its sign every 170 ms if `wanders`.
    pub(super) ppm: i64,
    pub(super) wanders: bool,
    /// The delays of a probe and of its reply.
    pub(super) path: (u64, u64),
}

impl Clock {
    pub(super) fn any() -> impl Strategy<Value = Self> {
        let delay = || prop_oneof![Just(0), 0..MS, 0..20 * MS, 0..400 * MS];
        let day = 86_400_000_000_000_i64;
        (-day..day, -998..=998_i64, any::<bool>(), (delay(), delay()))
            .prop_map(|(offset, ppm, wanders, path)| Self { offset, ppm, wanders, path })
    }

    fn read(self, at: u64) -> u64 {
        let drifted = if self.wanders { (at % (340 * MS)).abs_diff(170 * MS) } else { at };
        (EPOCH + at).strict_add_signed(self.offset + drifted.cast_signed() * self.ppm / 1_000_000)
    }

    fn record(self, mut event: Event) -> Event {
        use EventKind::{AcquireReturn, Lapse, LostSignal, Renew, Start};
        let times = match event.kind {
            Start | AcquireReturn => 3,
            Lapse | LostSignal | Renew => 2,
            _ => 1,
        };
        for time in [&mut event.at, &mut event.arg, &mut event.seq]
            .into_iter()
            .take(times)
            .filter(|it| **it != 0)
        {
            *time = self.read(*time);
        }
        event
    }

    fn host(self, number: u32, until: u64) -> RemoteHost {
        let probe = |at| Probe {
            sent: EPOCH + at - self.path.0,
            host: self.read(at),
            received: EPOCH + at + self.path.1,
        };
        RemoteHost {
            name: format!("host-{number}"),
            agents: vec![number],
            offset_ns: self.offset,
            start: self.read(0),
            probes: (0..=until / (100 * MS) + 1).map(|step| probe(step * 100 * MS)).collect(),
            ..RemoteHost::default()
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Trial {
    pub(super) events: Vec<Event>,
    pub(super) checks: Vec<Check>,
    pub(super) workers: u32,
    pub(super) aftermath: Aftermath,
}

impl Trial {
    pub(super) fn on_one_clock(&self) -> CheckedTrial {
        self.edited(&[Clock::default()], |facts| facts.host.remote.clear())
    }

    pub(super) fn on(&self, clocks: &[Clock]) -> CheckedTrial {
        self.edited(clocks, |_| {})
    }

    /// Distributes the workers over hosts with these `clocks`, and checks their histories.
    pub(super) fn edited(
        &self,
        clocks: &[Clock],
        edit: impl FnOnce(&mut TrialFacts),
    ) -> CheckedTrial {
        let directory = tempfile::tempdir().unwrap();
        let save = |name: &str, text: String| fs::write(directory.path().join(name), text).unwrap();

        let end = self.events.iter().map(|it| it.at).max().unwrap_or(0);
        let mut facts = TrialFacts {
            agents: Vec::new(),
            window_start: EPOCH - MS,
            window_end: EPOCH + 2 * end + MS,
            checks: self.checks.clone(),
            ..facts::of(&["history-0"], self.workers)
        };
        facts.counted =
            self.checks.iter().map(|it| results::checkers::checker(it).kind()).collect();

        // Each host records the events of its share of the workers, by its own clock.
        for (number, clock) in (0..).zip(clocks) {
            let own = || {
                self.events
                    .iter()
                    .filter(|it| it.op.worker() as usize % clocks.len() == number as usize)
            };
            let mut header = header(number);
            let name = format!("history-{number}.jsonl");
            header.time_namespace = number.into();
            let lines = own().map(|event| json!(clock.record(*event)));
            save(
                &name,
                [json!(header)]
                    .into_iter()
                    .chain(lines)
                    .chain([json!({ "end": own().count() })])
                    .join("\n")
                    + "\n",
            );

            let workers = own().map(|it| (it.op.worker(), it.op.worker())).unique().collect();
            facts.agents.push(facts::agent(number, &[&name]));
            facts.host.remote.push(RemoteHost { workers, ..clock.host(number, end) });
        }

        edit(&mut facts);
        save("trial.json", json!(facts).to_string());
        save("aftermath.json", json!(self.aftermath).to_string());
        check_trial(directory.path()).unwrap()
    }
}

/// A FIFO lock with fencing tokens and a lease, and its clients.
#[derive(Debug, Clone, Copy)]
pub(super) struct Lock {
    pub(super) lease: u64,
    /// How many holders it admits at once.
    pub(super) admits: usize,
    pub(super) flags: u16,
    pub(super) resource: bool,
}

impl Lock {
    /// One operation for each entry of `delays`, which has the durations of the acquire reply, the
    /// read, the work, the write and the release.
    pub(super) fn events(self, workers: u32, delays: &[[u64; 5]]) -> Vec<Event> {
        use EventKind as Kind;
        let mut events = Vec::new();
        let mut steps = Vec::new();
        let mut idle = (0..workers).map(|it| (MS + u64::from(it) * 5_000, it)).collect_vec();
        let mut free = vec![0; self.admits];

        for (token, [reply, read, work, write, release]) in (1..).zip(delays) {
            // The worker that is idle first takes the slot that is free first.
            let (called, worker) = idle.iter_mut().min().unwrap();
            let slot = free.iter_mut().min().unwrap();
            let granted = (*called + 3_000).max(*slot) + 3_000;
            let mut at = granted + reply;
            let expires = granted + self.lease;
            let op = OpId::new(*worker, token);
            let mut record = |kind, at, ok: bool, (arg, seq)| {
                let outcome = if ok { StepOutcome::Ok } else { StepOutcome::Fail };
                events.push(Event { at, op, key: 0, kind, outcome, flags: self.flags, arg, seq });
                events.len() - 1
            };

            record(Kind::Start, *called, true, (*called, *called));
            record(Kind::AcquireCall, *called, true, (0, 0));
            record(Kind::Enqueued, *called + 3_000, true, (0, 0));
            record(Kind::AcquireReturn, at, true, (granted, expires));
            record(Kind::Token, at, true, (token, 0));

            steps.extend(
                self.resource
                    .then(|| (at + read / 2, record(Kind::Enter, at + read, true, (0, 0)))),
            );

            at += read + work;
            let goes_on = self.flags & flags::CHECKING_CALLER == 0 || at < expires;
            record(Kind::Check, at, goes_on, (0, 0));
            let last = if goes_on { Kind::Write } else { Kind::Exit };
            steps.extend(
                self.resource.then(|| (at + write / 2, record(last, at + write, true, (0, 0)))),
            );
            at += write;

            record(Kind::ReleaseCall, at, true, (0, 0));
            *slot = expires.min(at + release / 2);
            *called = at + release;
            record(Kind::ReleaseReturn, *called, true, (u64::from(*slot == expires), 0));
            record(Kind::Finish, *called, true, (0, 0));
        }

        // Number the steps in the order in which they reached the resource.
        for (seq, (_, event)) in (1..).zip(steps.into_iter().sorted()) {
            events[event].seq = seq;
        }
        events.sort_by_key(|event| event.at);
        events
    }
}
