//! Measures how the time and the memory of a check grow with the length of a trial:
//! `cargo run --release -p results --example judge_speed [OPERATIONS] [KEYS] [HOSTS] [ROUNDS]
//! [WORKLOAD]`.
//!
//! Writes a trial of a fenced lock in the temporary directory, and another a tenth as long. Each
//! round checks both, each in a new process. The workload is `lock-only`, `seckill` or
//! `serial-number`.

#![allow(clippy::print_stdout, reason = "a measurement is there to be printed")]

use std::error::Error;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use history::aftermath::Aftermath;
use history::books::{Numbered, Pool, Series};
use history::compress::compress;
use history::event::{Event, EventKind, OpId, Outcome, Released, StepOutcome};
use history::hosts::{Probe, RemoteHost};
use history::trial::{AgentFacts, Check, Handoff, TrialFacts};
use history::writer::HistoryWriter;
use history::{Header, Origin};
use results::check::checked_trial::{AFTERMATH_FILE, TRIAL_FILE, check_trial};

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
/// The stock of one round of a sale.
const STOCK: u32 = 100;
/// The histories of longer trials are compressed, because they would fill a small disk.
const UNCOMPRESSED_MAX: u64 = 30_000_000;

/// The size of a trial.
#[derive(Clone, Copy)]
struct Shape {
    operations: u64,
    keys: u32,
    /// The number of load hosts; 0 for a local trial.
    hosts: u32,
}

/// What one check cost.
struct Cost {
    seconds: f64,
    peak_mib: f64,
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, directory] = &arguments[..]
        && command == "check"
    {
        return check(Path::new(directory));
    }

    let number = |at: usize, default| arguments.get(at).map_or(Ok(default), |it| it.parse::<u32>());
    let operations = u64::from(number(0, 30_000_000)?);
    let keys = number(1, 1)?;
    let hosts = number(2, 0)?.min(FILES);
    let rounds = number(3, 3)?;
    let workload = arguments.get(4).map_or("lock-only", String::as_str);

    let trials = [tempfile::tempdir()?, tempfile::tempdir()?];
    for (directory, length) in trials.iter().zip([operations / 10, operations]) {
        let shape = Shape { operations: length, keys, hosts };
        write(directory.path(), shape, workload, operations > UNCOMPRESSED_MAX)?;
    }

    for _ in 0..rounds {
        let short = measure(trials[0].path())?;
        let long = measure(trials[1].path())?;
        println!(
            "time {:.2}x, memory {:.2}x",
            long.seconds / short.seconds,
            long.peak_mib / short.peak_mib
        );
    }
    Ok(())
}

/// Checks a trial in a new process, so that its peak memory is its own.
fn measure(directory: &Path) -> Result<Cost> {
    let output = Command::new(std::env::current_exe()?).arg("check").arg(directory).output()?;
    let line = String::from_utf8(output.stdout)?;
    print!("{line}");

    let mut numbers = line.split(' ').filter_map(|word| word.parse().ok());
    let (seconds, peak_mib) =
        numbers.next().zip(numbers.next()).ok_or(String::from_utf8(output.stderr)?)?;
    Ok(Cost { seconds, peak_mib })
}

/// Checks a trial in this process, and prints the line that `measure` parses.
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

/// Writes the files of a trial in which workers take turns, and each waits for three others.
fn write(directory: &Path, shape: Shape, workload: &str, compressed: bool) -> Result<()> {
    let Shape { operations, keys, hosts } = shape;
    let turns = operations / u64::from(WORKERS);
    let end = BEGIN + (operations + 1) * STEP;
    let mut facts = TrialFacts {
        workers: WORKERS,
        keys,
        window_start: 1,
        window_end: end,
        checks: checks(),
        ..TrialFacts::new("speed", "speed")
    };

    let (aftermath, checks) = resource(workload, turns, keys)?;
    aftermath.save(&directory.join(AFTERMATH_FILE))?;
    let logged = !checks.is_empty();
    facts.checks.extend(checks);
    facts.host.remote = (0..hosts).map(|number| host(number, hosts, end)).collect();

    for agent in 0..FILES {
        let origin =
            Origin { run: "speed", cell: "speed", trial: 1, agent, instance: agent, strategy: "" };
        let name = format!("history-{agent}.lbh");
        let path = directory.join(&name);
        let mut writer = HistoryWriter::create(&path, &Header::of_this_process(&origin)?)?;

        for turn in 0..turns {
            for worker in agent * WORKERS_PER_FILE..(agent + 1) * WORKERS_PER_FILE {
                let op = OpId::new(worker, turn);
                record(&mut writer, op, key(op, keys), logged);
            }
        }
        writer.finish()?;

        if compressed {
            compress(&path)?;
        }
        facts.agents.push(AgentFacts { agent, histories: vec![name], ..AgentFacts::default() });
    }

    Ok(std::fs::write(directory.join(TRIAL_FILE), serde_json::to_vec(&facts)?)?)
}

/// The position of `op` among all operations.
fn number(op: OpId) -> u64 {
    op.sequence() * u64::from(WORKERS) + u64::from(op.worker())
}

fn key(op: OpId, keys: u32) -> u32 {
    u32::try_from(number(op) / 4 * 7_919 % u64::from(keys)).unwrap_or(0)
}

/// The final state of the resource after `turns` operations of each worker, and its checks.
fn resource(workload: &str, turns: u64, keys: u32) -> Result<(Aftermath, Vec<Check>)> {
    if workload == "lock-only" {
        return Ok(Default::default());
    }

    let mut logs = vec![Vec::new(); keys as usize];
    let ops = (0..turns).flat_map(|turn| (0..WORKERS).map(move |worker| OpId::new(worker, turn)));
    for op in ops.filter(|op| !number(*op).is_multiple_of(DENIED_EVERY)) {
        logs[key(op, keys) as usize].push(op);
    }

    let logs = (0..keys).zip(&logs);
    let mut aftermath = Aftermath::default();
    let checks = match workload {
        "seckill" => {
            let rounds =
                logs.flat_map(|(key, log)| log.chunks(STOCK as usize).map(move |it| pool(key, it)));
            aftermath.pools = Some(rounds.collect());
            vec![Check::Oversell, Check::LostUpdate]
        }
        "serial-number" => {
            let series = logs.map(|(key, log)| {
                let drawn: Vec<_> =
                    (1..).zip(log).map(|(number, &op)| Numbered { number, op }).collect();
                Series { name: format!("series {key}"), key, issued: drawn.clone(), drawn }
            });
            aftermath.serials = Some(series.collect());
            vec![Check::SerialNumber]
        }
        other => return Err(format!("unknown workload {other}").into()),
    };
    Ok((aftermath, checks))
}

fn pool(key: u32, takings: &[OpId]) -> Pool {
    let remaining = i64::from(STOCK) - i64::try_from(takings.len()).unwrap_or(0);
    Pool {
        name: format!("item {key}"),
        key,
        initial: STOCK.into(),
        remaining,
        exhausted: remaining == 0,
        takings: takings.to_vec(),
        acknowledged: Vec::new(),
        orders: takings.iter().copied().map(number).collect(),
        sold_out_after: None,
    }
}

/// Records the events of one operation. If `logged`, it also writes to the resource.
fn record(writer: &mut HistoryWriter, op: OpId, key: u32, logged: bool) {
    let number = number(op);
    let at = BEGIN + number * STEP;
    let called = at - 3 * STEP;
    let released = at + STEP / 2;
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
    if logged {
        push(at + STEP / 4, EventKind::Write, ok, (0, number));
    }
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
