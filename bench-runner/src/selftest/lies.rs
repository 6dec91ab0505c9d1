//! Simulated defects of lockbench's own recording ("lies"). Each corrupts a recorded trial as a
//! broken harness would. The corruption must then show up as a violation, as inconsistent records,
//! or as a difference from the trial's known result. An undetected defect is a gap in lockbench
//! itself.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};
use history::event::{Event, EventKind, Outcome, StepOutcome};
use history::verdict::{Verdict, ViolationKind};
use results::check::checked_trial::{self, CheckedTrial, RESULT_FILE};
use serde_json::Value;
use system::json_file::{read_json, write_json};

use crate::selftest::evidence::Evidence;

/// The recording that a defect is injected into.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum About {
    /// A flash sale without any lock.
    Guilty,
    /// A flash sale of two items under a correct lock.
    Clean,
    /// A long run of a correct lock.
    Long,
    /// A correct lock with a very short acquire timeout, so that most acquires are denied.
    Denied,
    /// A correct lock whose clients are paused periodically.
    Paused,
}

/// An injected harness defect, and how to detect it.
pub(crate) struct Lie {
    /// Short name.
    pub name: &'static str,
    /// A description of the defect.
    pub what: &'static str,
    /// The recording that it is injected into.
    pub about: About,
    /// Corrupts the recording and checks it in the given folder, which must not exist yet. Returns
    /// how the defect was detected, or `None` if it was not.
    pub tell: fn(Evidence, &Path) -> Result<Option<String>>,
}

/// Every injected defect, in the order of the result table.
pub(crate) static LIES: &[&Lie] = &[
    &HIDES_CONCURRENCY,
    &STOPPED_CLOCK,
    &LOSES_STEPS,
    &LOSES_EXITS,
    &WIDENS_HOLDS,
    &TOUCHING,
    &MICROSECONDS,
    &DROPS_RECORDS,
    &KEYS_COLLIDE,
    &CLIPS,
    &MISCOUNTS,
    &DENIALS_AS_SUCCESS,
    &NO_ACQUISITIONS,
    &WRONG_VICTIM,
    &FALSE_KILL_REPORT,
];

static HIDES_CONCURRENCY: Lie = Lie {
    name: "witness-always-alone",
    what: "the resource store hides concurrent clients and alters its records to match",
    about: About::Guilty,
    tell: |mut evidence, folder| {
        evidence.events().filter(|event| event.kind == EventKind::Enter).for_each(|event| {
            event.arg = 0;
        });
        for pool in evidence.aftermath.pools.iter_mut().flatten() {
            pool.takings.truncate(usize::try_from(pool.initial - pool.remaining).unwrap_or(0));
        }
        detected(&evidence, folder, ViolationKind::MutualExclusion)
    },
};

static STOPPED_CLOCK: Lie = Lie {
    name: "clock-stands-still",
    what: "every hold is recorded as an instant, so that none overlap",
    about: About::Guilty,
    tell: |mut evidence, folder| {
        let mut granted = BTreeMap::new();
        for event in evidence.events() {
            match event.kind {
                EventKind::AcquireReturn => {
                    granted.insert(event.op, event.at);
                }
                _ => event.at = granted.get(&event.op).copied().unwrap_or(event.at),
            }
        }
        detected(&evidence, folder, ViolationKind::LostUpdate)
    },
};

static LOSES_STEPS: Lie = Lie {
    name: "witness-loses-steps",
    what: "the resource store loses an acknowledged step",
    about: About::Clean,
    tell: |mut evidence, folder| {
        for pool in evidence.aftermath.pools.iter_mut().flatten() {
            pool.takings.pop();
        }
        detected(&evidence, folder, ViolationKind::LostUpdate)
    },
};

static LOSES_EXITS: Lie = Lie {
    name: "witness-loses-exits",
    what: "the resource store misses a client's exit and reports it as present to the next client",
    about: About::Clean,
    tell: |mut evidence, folder| {
        let enters = evidence.events().filter(|event| event.kind == EventKind::Enter);
        enters.for_each(|event| event.arg = 1);
        inconsistency(&evidence, folder)
    },
};

static WIDENS_HOLDS: Lie = Lie {
    name: "possible-for-definite",
    what: "holds are measured from the acquire call to the release reply",
    about: About::Clean,
    tell: |mut evidence, folder| {
        for recording in &mut evidence.histories {
            let mut called = BTreeMap::new();
            for event in &mut recording.events {
                if event.kind == EventKind::AcquireCall {
                    called.insert(event.op, event.at);
                } else if let Some(at) = called.get(&event.op)
                    && is_grant(event)
                {
                    event.at = *at;
                    event.arg = *at;
                }
            }
            move_releases(&mut recording.events, |_, answered| answered);
        }
        detected(&evidence, folder, ViolationKind::MutualExclusion)
    },
};

static TOUCHING: Lie = Lie {
    name: "touching-holds-overlap",
    what: "a hold that begins when another ends counts as an overlap",
    about: About::Clean,
    tell: |mut evidence, folder| {
        let next = next_grants(&mut evidence);
        let stretched = |evidence: &Evidence, by: u64| {
            let mut evidence = evidence.clone();
            for recording in &mut evidence.histories {
                move_releases(&mut recording.events, |event, _| {
                    next.get(&(event.key, event.op.0)).map_or(event.at, |at| at + by)
                });
            }
            evidence
        };

        // A hold is the period in which a client has the lock. Holds that only touch must pass.
        // Holds that overlap by just over the checker's resolution must not.
        let touching = stretched(&evidence, 0);
        let checked = touching.judge(&folder.with_extension("touching"))?;
        if !checked.is_ok_and(|checked| exclusion_is(&checked, Verdict::Valid)) {
            return Ok(None);
        }
        detected(
            &stretched(&evidence, resolution(&evidence) + 1),
            folder,
            ViolationKind::MutualExclusion,
        )
    },
};

static MICROSECONDS: Lie = Lie {
    name: "microseconds-for-nanoseconds",
    what: "lease expiry is recorded in microseconds",
    about: About::Clean,
    tell: |mut evidence, folder| {
        evidence.events().filter(|event| is_grant(event)).for_each(|event| event.seq /= 1_000);
        detected(&evidence, folder, ViolationKind::GrantBornDead)
    },
};

static DROPS_RECORDS: Lie = Lie {
    name: "drops-records",
    what: "the writer drops one record in ten thousand",
    about: About::Long,
    tell: |mut evidence, folder| {
        // A slow host may record fewer events than one period, so shorten it if necessary.
        let period = (evidence.events().count() / 2).min(9_973);
        let mut seen = 0_usize;
        for recording in &mut evidence.histories {
            recording.events.retain(|_| {
                seen += 1;
                !seen.is_multiple_of(period)
            });
        }
        inconsistency(&evidence, folder)
    },
};

static KEYS_COLLIDE: Lie = Lie {
    name: "keys-collide",
    what: "two locks are recorded under one number",
    about: About::Clean,
    tell: |mut evidence, folder| {
        evidence.events().for_each(|event| event.key = 0);
        detected(&evidence, folder, ViolationKind::MutualExclusion)
    },
};

static CLIPS: Lie = Lie {
    name: "histogram-clips",
    what: "an operation exceeds the histogram range",
    about: About::Clean,
    tell: |mut evidence, folder| {
        let last = evidence.events().filter(|event| event.kind == EventKind::ReleaseReturn).last();
        last.context("nothing was released")?.at += TEN_MINUTES;
        let Ok(checked) = evidence.judge(folder)? else { return Ok(None) };
        let found = checked.result.figures.latencies.values().find(|points| {
            points.clipped == 1 && points.max.is_some_and(|max| max * 1e3 >= TEN_MINUTES as f64)
        });
        Ok(found.map(|_| "counted as clipped, with its exact length".to_owned()))
    },
};

static MISCOUNTS: Lie = Lie {
    name: "histogram-miscounts",
    what: "the saved result reports one more sample than its histograms contain",
    about: About::Clean,
    tell: |evidence, folder| {
        let Ok(checked) = evidence.judge(folder)? else { return Ok(None) };
        checked_trial::save(folder, &checked)?;

        let path = folder.join(RESULT_FILE);
        let mut result: Value = read_json(&path)?;
        let latencies = result["figures"]["latencies"].as_object_mut();
        let points = latencies.and_then(|all| all.values_mut().next());
        let count = &mut points.context("the result contains no latency")?["count"];
        *count = (count.as_u64().unwrap_or_default() + 1).into();
        write_json(&path, &result)?;

        Ok(checked_trial::load(folder)
            .err()
            .map(|error| format!("{error}").replace(&*folder.to_string_lossy(), "")))
    },
};

static DENIALS_AS_SUCCESS: Lie = Lie {
    name: "failures-as-success",
    what: "failed acquires are counted as granted",
    about: About::Denied,
    tell: |mut evidence, folder| {
        let denied = Outcome::Denied as u64;
        evidence
            .events()
            .filter(|event| event.kind == EventKind::Finish && event.arg == denied)
            .for_each(|event| event.arg = Outcome::Granted as u64);
        inconsistency(&evidence, folder)
    },
};

static NO_ACQUISITIONS: Lie = Lie {
    name: "zero-exposures",
    what: "no acquisition was recorded, so the verdict must not be valid",
    about: About::Clean,
    tell: |mut evidence, folder| {
        for recording in &mut evidence.histories {
            recording
                .events
                .retain(|event| matches!(event.kind, EventKind::Start | EventKind::Finish));
            for event in &mut recording.events {
                if event.kind == EventKind::Finish {
                    event.arg = Outcome::Cancelled as u64;
                }
            }
        }
        let Ok(checked) = evidence.judge(folder)? else { return Ok(None) };
        let vacuous = exclusion_is(&checked, Verdict::Unknown);
        Ok(vacuous.then(|| "exclusion unknown".to_owned()))
    },
};

static WRONG_VICTIM: Lie = Lie {
    name: "fault-hits-the-wrong-process",
    what: "a pause is attributed to the wrong agent",
    about: About::Paused,
    tell: |mut evidence, folder| {
        let workers = evidence.facts.workers;
        let other = |worker: u32| (worker + workers / 2) % workers;
        for injection in &mut evidence.facts.injections {
            for (first, last) in injection.workers.iter_mut().flatten() {
                *first = other(*first);
                *last = other(*last);
            }
        }
        let Ok(checked) = evidence.judge(folder)? else { return Ok(None) };
        let mut reasons = checked.result.findings.into_iter().filter_map(|found| found.reason);
        Ok(reasons
            .find(|reason| reason.contains("recorded events while reported as paused"))
            .map(String::from))
    },
};

static FALSE_KILL_REPORT: Lie = Lie {
    name: "obituary-before-death",
    what: "a slow agent is reported as killed, but exits normally",
    about: About::Clean,
    tell: |mut evidence, folder| {
        let slow = evidence.facts.agents.last_mut().context("the trial has no agent")?;
        slow.obituary = Some("was killed by SIGKILL".to_owned());
        slow.finished = None;
        let checked = evidence.judge(folder)?;
        Ok(checked.map_or_else(|error| Some(error.to_string()), |checked| checked.result.partial))
    },
};

/// The largest overlap, in nanoseconds, that may be indistinguishable from touching holds: 1 µs or
/// the clock skew between CPUs, whichever is larger, plus the 250 ns resolution of the end of a
/// hold.
fn resolution(evidence: &Evidence) -> u64 {
    evidence.facts.host.clock_step_back_ns.max(1_000) + 250
}

const TEN_MINUTES: u64 = 600_000_000_000;

fn is_grant(event: &Event) -> bool {
    event.kind == EventKind::AcquireReturn && event.outcome == StepOutcome::Ok
}

/// Whether the verdict on mutual exclusion is `verdict`.
fn exclusion_is(checked: &CheckedTrial, verdict: Verdict) -> bool {
    let mut findings = checked.result.findings.iter();
    findings.any(|found| found.kind == ViolationKind::MutualExclusion && found.verdict == verdict)
}

/// The checker's message if the records are inconsistent or unreadable.
fn inconsistency(evidence: &Evidence, folder: &Path) -> Result<Option<String>> {
    let checked = evidence.judge(folder)?;
    Ok(checked.map_or_else(|error| Some(error.to_string()), |checked| checked.result.imbalance))
}

/// Describes the violations of `kind`, if the checker detects any.
fn detected(evidence: &Evidence, folder: &Path, kind: ViolationKind) -> Result<Option<String>> {
    let Ok(checked) = evidence.judge(folder)? else { return Ok(None) };
    let found = checked
        .result
        .findings
        .into_iter()
        .find(|found| found.kind == kind && found.verdict == Verdict::Violated);
    Ok(found.map(|found| format!("{} x {}", found.count, kind.name())))
}

/// The time of the next acquisition of the same key, by key and operation.
fn next_grants(evidence: &mut Evidence) -> BTreeMap<(u32, u64), u64> {
    let grants = evidence.events().filter(|event| is_grant(event));
    let mut grants: Vec<(u32, u64, u64)> =
        grants.map(|event| (event.key, event.at, event.op.0)).collect();
    grants.sort_unstable();

    let mut next = BTreeMap::new();
    for (&(key, _, op), &(next_key, next_at, _)) in grants.iter().zip(grants.iter().skip(1)) {
        if key == next_key {
            next.insert((key, op), next_at);
        }
    }
    next
}

/// Moves each release call to the time that `to` computes from the call and the time of its reply.
/// Delays the reply if it would precede the call.
fn move_releases(events: &mut [Event], to: impl Fn(&Event, u64) -> u64) {
    let answers = events.iter().filter(|event| event.kind == EventKind::ReleaseReturn);
    let answers: BTreeMap<_, _> = answers.map(|event| (event.op, event.at)).collect();

    let mut moved = BTreeMap::new();
    for event in events {
        match event.kind {
            EventKind::ReleaseCall => {
                let answered = answers.get(&event.op).copied().unwrap_or(event.at);
                event.at = to(event, answered);
                moved.insert(event.op, event.at);
            }
            EventKind::ReleaseReturn => {
                event.at = moved.get(&event.op).copied().unwrap_or(0).max(event.at);
            }
            _ => {}
        }
    }
}
