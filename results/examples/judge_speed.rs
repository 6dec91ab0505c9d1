//! Measures how fast a saved trial is checked: `cargo run --profile dist -p results --example judge_speed [HOLDS] [KEYS]`.
//!
//! Writes four histories as `lock-only` does, with six records per hold, then assembles them and runs that cell's checkers on
//! one core. A pass with half as many holds runs first, so that the reported memory is the marginal cost per hold.

#![allow(clippy::print_stdout, reason = "a measurement is there to be printed")]

use std::error::Error;
use std::fmt::Write as _;
use std::path::Path;
use std::time::Instant;

use results::analysis::assemble::assemble;
use results::checkers::all_findings;
use results::history::aftermath::Aftermath;
use results::history::event::{Event, EventKind, OpId, StepOutcome};
use results::history::trial::{AgentFacts, Check, Handoff, TrialFacts};
use results::history::writer::HistoryWriter;
use results::history::{Header, Origin};

const FILES: u32 = 4;
const WORKERS_PER_FILE: u32 = 4;
/// The interval between acquisitions of a key, in nanoseconds.
const STEP: u64 = 100_000;

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let holds: u64 = arguments.next().map_or(Ok(5_000_000), |text| text.parse())?;
    let keys: u32 = arguments.next().map_or(Ok(1), |text| text.parse())?;
    measure(holds / 2, keys)?;
    println!("{}", measure(holds, keys)?);
    Ok(())
}

fn measure(holds: u64, keys: u32) -> Result<String, Box<dyn Error>> {
    let directory = tempfile::tempdir()?;
    let names = histories(directory.path(), holds, keys)?;
    let facts = facts(names, keys);
    let checks = checks();
    let before = memory()?;
    let started = Instant::now();
    let mut operations = 0_u64;
    let history =
        assemble(directory.path(), &facts, Aftermath::default(), &mut |_| operations += 1)?;
    let assembled = started.elapsed();
    let bytes = memory()?.saturating_sub(before);
    let findings = all_findings(&checks, &history);
    let total = started.elapsed();
    let peak = memory()?.saturating_sub(before);
    let per_hold = |bytes: u64| bytes as f64 / (holds - holds / 2) as f64;
    let mut report = format!(
        "{operations} operations, {} holds of {keys} keys\nassembled in {assembled:?}, judged in {:?}\n{:.2} M holds/s\n{:.1} bytes per hold when put together, {:.1} with the checkers",
        history.holds.len(),
        total.saturating_sub(assembled),
        holds as f64 / total.as_secs_f64() / 1e6,
        per_hold(bytes),
        per_hold(peak)
    );
    for finding in findings {
        let (kind, verdict) = (finding.kind.name(), finding.verdict);
        let (count, exposures) = (finding.count, finding.exposures);
        write!(report, "\n{kind:<20} {verdict:?}, {count} of {exposures}")?;
    }
    Ok(report)
}

/// The largest resident size so far, in bytes.
fn memory() -> Result<u64, Box<dyn Error>> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).ok_or("no VmHWM")?;
    Ok(line.trim().trim_end_matches(" kB").parse::<u64>()? * 1024)
}

fn checks() -> Vec<Check> {
    let handoff =
        Handoff { expiry_ns: 1_000_000_000, rejects_only_if_held: true, fifo_timeout_ns: None };
    vec![
        Check::MutualExclusion,
        Check::NonOwnerRelease,
        Check::GrantBornDead,
        Check::LostWakeUp { bound_ns: 1_000_000_000 },
        Check::Starvation,
        Check::Leak,
        Check::PhantomHold(handoff),
        Check::FalseRelease(handoff),
        Check::LossUnnoticed,
    ]
}

/// Workers take turns on each key, and wait while others hold it.
fn histories(directory: &Path, holds: u64, keys: u32) -> Result<Vec<String>, Box<dyn Error>> {
    let mut writers = Vec::new();
    let mut names = Vec::new();
    for instance in 0..FILES {
        let origin =
            Origin { run: "speed", cell: "speed", trial: 1, agent: 0, instance, strategy: "none" };
        let name = format!("history-{instance}.lbh");
        let header = Header::of_this_process(&origin)?;
        writers.push(HistoryWriter::create(&directory.join(&name), &header)?);
        names.push(name);
    }
    let workers = u64::from(FILES * WORKERS_PER_FILE);
    for hold in 0..holds {
        let worker = u32::try_from(hold % workers)?;
        let key = u32::try_from(hold % u64::from(keys))?;
        let writer = &mut writers[(worker % FILES) as usize];
        for event in operation(OpId::new(worker, hold / workers), key, (hold + 20) * STEP) {
            writer.push(event);
        }
    }
    for writer in writers {
        writer.finish()?;
    }
    Ok(names)
}

fn operation(op: OpId, key: u32, at: u64) -> [Event; 6] {
    let called = at - 3 * STEP;
    let event = |at, kind, arg, seq| {
        let outcome = StepOutcome::Ok;
        Event { at, op, key, kind, outcome, flags: 0, arg, seq }
    };
    [
        event(called, EventKind::Start, called, called),
        event(called, EventKind::AcquireCall, 0, 0),
        event(at, EventKind::AcquireReturn, at - STEP / 4, at + 10_000_000_000),
        event(at + STEP / 2, EventKind::ReleaseCall, 0, 0),
        event(at + STEP / 2 + STEP / 8, EventKind::ReleaseReturn, 0, 0),
        event(at + STEP / 2 + STEP / 8, EventKind::Finish, 0, 0),
    ]
}

fn facts(histories: Vec<String>, keys: u32) -> TrialFacts {
    let agent = AgentFacts { histories, ..AgentFacts::default() };
    TrialFacts {
        workers: FILES * WORKERS_PER_FILE,
        keys,
        agents: vec![agent],
        ..TrialFacts::new("speed", "speed")
    }
}
