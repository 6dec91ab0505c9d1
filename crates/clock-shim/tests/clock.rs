//! Tests the shim with real processes.
#![allow(clippy::unwrap_used, reason = "a test program")]
#![allow(clippy::disallowed_methods, reason = "the wall clock is what is tested")]

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{SystemTime, UNIX_EPOCH};

use clock_shim::{Clock, Shim};

const DAY: i64 = 86_400;
const SECOND: i64 = 1_000_000_000;

fn now() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs().try_into().unwrap()
}

/// A process that prints its time on request.
struct TimeReporter {
    child: Child,
    output: BufReader<ChildStdout>,
}

impl TimeReporter {
    fn start(clock: &Clock) -> Self {
        // `printf` is a bash builtin, so the running process reads the clock, not a new one.
        let script = "while read -r _; do printf '%(%s)T\\n' -1; done";
        let mut child = Command::new("bash")
            .args(["-c", script])
            .envs(clock.environment())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        Self { child, output }
    }

    /// The offset of its clock from the host's, in seconds.
    fn ahead(&mut self) -> i64 {
        writeln!(self.child.stdin.as_mut().unwrap()).unwrap();
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        line.trim().parse::<i64>().unwrap() - now()
    }
}

impl Drop for TimeReporter {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        self.child.wait().unwrap();
    }
}

#[test]
fn clock_shift_affects_only_its_own_process() {
    let folder = tempfile::tempdir().unwrap();
    let shim = Shim::unpack(folder.path()).unwrap();
    let clock = shim.clock("one").unwrap();
    let other = shim.clock("other").unwrap();
    let mut shifted = TimeReporter::start(&clock);
    let mut unshifted = TimeReporter::start(&other);
    assert!(shifted.ahead().abs() <= 60);
    for days in [1, -3, 0] {
        clock.set(days * DAY * SECOND).unwrap();
        assert!((shifted.ahead() - days * DAY).abs() <= 60);
        assert!(unshifted.ahead().abs() <= 60);
    }
}

#[test]
fn monotonic_clock_is_unaffected() {
    let folder = tempfile::tempdir().unwrap();
    let clock = Shim::unpack(folder.path()).unwrap().clock("one").unwrap();
    clock.set(DAY * SECOND).unwrap();
    let read = "import time; print(time.clock_gettime(time.CLOCK_MONOTONIC), \
        time.clock_gettime(time.CLOCK_REALTIME), time.time())";
    let times = Command::new("python3").args(["-c", read]).envs(clock.environment()).output();
    let times = String::from_utf8(times.unwrap().stdout).unwrap();
    let times: Vec<f64> = times.split_whitespace().map(|word| word.parse().unwrap()).collect();
    let uptime = std::fs::read_to_string("/proc/uptime").unwrap();
    let uptime: f64 = uptime.split(' ').next().unwrap().parse().unwrap();
    // `uptime` includes suspend, so it may be larger.
    assert!(times[0] <= uptime + 1.0 && times[0] > 0.0, "{times:?}, uptime {uptime}");
    for wall in &times[1..] {
        assert!((wall - (now() + DAY) as f64).abs() < 5.0, "{times:?}");
    }
}

#[test]
fn a_wait_until_a_wall_clock_time_keeps_its_length() {
    let folder = tempfile::tempdir().unwrap();
    let clock = Shim::unpack(folder.path()).unwrap().clock("one").unwrap();
    for offset in [DAY * SECOND, -DAY * SECOND] {
        clock.set(offset).unwrap();
        let mut command = Command::new("python3");
        command.args(["-c", include_str!("waits.py")]).envs(clock.environment());
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");

        let lengths = String::from_utf8(output.stdout).unwrap();
        assert_eq!(lengths.lines().count(), 7, "{lengths}");
        assert!(lengths.lines().all(|it| it.parse::<f64>().unwrap() >= 0.04), "{lengths}");
    }
}

#[test]
fn duplicate_clock_name_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let shim = Shim::unpack(folder.path()).unwrap();
    let _first = shim.clock("one").unwrap();
    assert!(shim.clock("one").is_err());
}
