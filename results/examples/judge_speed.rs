//! Measures how the time and the memory of a check grow with the length of a trial:
//! `cargo run --release -p results --example judge_speed [OPERATIONS] [KEYS] [HOSTS] [ROUNDS]`.
//!
//! Writes a trial of a fenced lock in the temporary directory, and another a tenth as long. Each
//! round checks both, each in a new process.

#![allow(clippy::print_stdout, reason = "a measurement is there to be printed")]

use std::error::Error;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use results::check::checked_trial::{AFTERMATH_FILE, TRIAL_FILE, check_trial};
use results::history::aftermath::Aftermath;
use results::history::compress::compress;
use results::history::event::{Event, EventKind, OpId, Outcome, Released, StepOutcome};
use results::history::trial::{AgentFacts, Check, Handoff, TrialFacts};
use results::history::writer::HistoryWriter;
use results::history::{Header, Origin};
use results::hosts::{Probe, RemoteHost};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const FILES: u32 = 8;
const WORKERS_PER_FILE: u32 = 2;
const WORKERS: u32 = FILES * WORKERS_PER_FILE;
/// The interval between operations, in nanoseconds.
const STEP: u64 = 100_000;
/// When the first operation acquires its lock.
const BEGIN: u64 = 1_000_000_000;
/// Every operation with a multiple of this number times out.
const DENIED_EVERY: u64 = 51;
/// The histories of longer trials are compressed, because they would fill a small disk.
const UNCOMPRESSED_MAX: u64 = 30_000_000;

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, directory] = &arguments[..]
        && command == "check"
    {
        return check(Path::new(directory));
    }
    let number = |at: usize, default| arguments.get(at).map_or(Ok(default), |it| it.parse::<u32>());
    let (operations, keys) = (u64::from(number(0, 30_000_000)?), number(1, 1)?);
    let (hosts, rounds) = (number(2, 0)?.min(FILES), number(3, 3)?);
    let trials = [tempfile::tempdir()?, tempfile::tempdir()?];
    for (directory, length) in trials.iter().zip([operations / 10, operations]) {
        write(directory.path(), (length, keys, hosts), operations > UNCOMPRESSED_MAX)?;
    }
    for _ in 0..rounds {
        let (short, long) = (measure(trials[0].path())?, measure(trials[1].path())?);
        println!("time {:.2}x, memory {:.2}x", long.0 / short.0, long.1 / short.1);
    }
    Ok(())
}

/// Checks a trial in a new process, and returns its seconds and its peak memory in MiB.
fn measure(directory: &Path) -> Result<(f64, f64)> {
    let output = Command::new(std::env::current_exe()?).arg("check").arg(directory).output()?;
    let line = String::from_utf8(output.stdout)?;
    print!("{line}");
    let mut numbers = line.split(' ').filter_map(|word| word.parse().ok());
    Ok(numbers.next().zip(numbers.next()).ok_or(String::from_utf8(output.stderr)?)?)
}

fn check(directory: &Path) -> Result<()> {
    let started = Instant::now();
    let result = check_trial(directory)?.result;
    let seconds = started.elapsed().as_secs_f64();
    let status = std::fs::read_to_string("/proc/self/status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).ok_or("no VmHWM")?;
    let peak = peak.trim().trim_end_matches(" kB").parse::<u64>()? / 1024;
    let violations: u64 = result.findings.iter().map(|it| it.count).sum();
    let acquisitions = result.figures.grants;
    println!("{seconds:.2} s, {peak} MiB: {acquisitions} acquisitions, {violations} violations");
    Ok(())
}

/// Workers take turns, and each waits for three others.
fn write(directory: &Path, (length, keys, hosts): (u64, u32, u32), compressed: bool) -> Result<()> {
    let end = BEGIN + (length + 1) * STEP;
    let mut facts = TrialFacts {
        workers: WORKERS,
        keys,
        window_start: 1,
        window_end: end,
        checks: checks(),
        ..TrialFacts::new("speed", "speed")
    };
    facts.host.remote = (0..hosts).map(|number| host(number, hosts, end)).collect();
    for agent in 0..FILES {
        let origin =
            Origin { run: "speed", cell: "speed", trial: 1, agent, instance: agent, strategy: "" };
        let name = format!("history-{agent}.lbh");
        let path = directory.join(&name);
        let mut writer = HistoryWriter::create(&path, &Header::of_this_process(&origin)?)?;
        for turn in 0..length / u64::from(WORKERS) {
            for worker in agent * WORKERS_PER_FILE..(agent + 1) * WORKERS_PER_FILE {
                let number = turn * u64::from(WORKERS) + u64::from(worker);
                let key = u32::try_from(number / 4 * 7_919 % u64::from(keys))?;
                record(&mut writer, OpId::new(worker, turn), key, number);
            }
        }
        writer.finish()?;
        if compressed {
            compress(&path)?;
        }
        facts.agents.push(AgentFacts { agent, histories: vec![name], ..AgentFacts::default() });
    }
    std::fs::write(directory.join(TRIAL_FILE), serde_json::to_vec(&facts)?)?;
    Ok(std::fs::write(directory.join(AFTERMATH_FILE), serde_json::to_vec(&Aftermath::default())?)?)
}

fn record(writer: &mut HistoryWriter, op: OpId, key: u32, number: u64) {
    let at = BEGIN + number * STEP;
    let (called, released) = (at - 3 * STEP, at + STEP / 2);
    let mut push = |at, kind, outcome, (arg, seq)| {
        writer.push(Event { at, op, key, kind, outcome, flags: 0, arg, seq });
    };
    let ok = StepOutcome::Ok;
    push(called, EventKind::Start, ok, (called, called));
    push(called, EventKind::AcquireCall, ok, (0, 0));
    if number.is_multiple_of(DENIED_EVERY) {
        push(at, EventKind::AcquireReturn, StepOutcome::Fail, (0, 0));
        return push(at, EventKind::Finish, ok, (Outcome::Denied as u64, 0));
    }
    push(at, EventKind::AcquireReturn, ok, (at - STEP / 4, at + 10_000_000_000));
    push(at, EventKind::Token, ok, (number, 0));
    push(released, EventKind::ReleaseCall, ok, (0, 0));
    push(released + STEP / 8, EventKind::ReleaseReturn, ok, (Released::Removed as u64, 0));
    push(released + STEP / 8, EventKind::Finish, ok, (Outcome::Granted as u64, 0));
}

/// One of `hosts` load hosts, whose clock is probed every second until `end`.
fn host(number: u32, hosts: u32, end: u64) -> RemoteHost {
    let agents: Vec<u32> = (0..FILES).filter(|agent| agent % hosts == number).collect();
    let workers = |agent| (agent * WORKERS_PER_FILE, (agent + 1) * WORKERS_PER_FILE - 1);
    let probe = |sent| Probe { sent, host: sent + 1_000, received: sent + 2_000 };
    RemoteHost {
        name: format!("host-{number}"),
        workers: agents.iter().map(workers).collect(),
        agents,
        probes: (1..end + BEGIN).step_by(1_000_000_000).map(probe).collect(),
        ..RemoteHost::default()
    }
}

fn checks() -> Vec<Check> {
    let handoff =
        Handoff { expiry_ns: 1_000_000_000, rejects_only_if_held: true, fifo_timeout_ns: None };
    vec![
        Check::MutualExclusion,
        Check::NonOwnerRelease,
        Check::GrantBornDead,
        Check::TokenNotMonotonic,
        Check::LostWakeUp { bound_ns: 1_000_000_000 },
        Check::Starvation,
        Check::Leak,
        Check::PhantomHold(handoff),
        Check::FalseRelease(handoff),
        Check::LossUnnoticed,
    ]
}
