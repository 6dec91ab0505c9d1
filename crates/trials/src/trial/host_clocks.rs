//! Detects events that make the timings of a trial unreliable: a suspended or stalled host, a wall
//! clock step, or a stalled controller.

use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use history::host::HostFacts;
use nix::time::{ClockId, clock_gettime};
use strategies::clock::Moment;
use text::message::{Message, message};

/// A clock that keeps counting while the host is suspended.
#[cfg(target_os = "linux")]
const WITH_SLEEP: ClockId = ClockId::CLOCK_BOOTTIME;
/// Without such a clock, a suspension cannot be detected.
#[cfg(not(target_os = "linux"))]
const WITH_SLEEP: ClockId = ClockId::CLOCK_MONOTONIC;

/// If the wall clock and the monotonic clock diverge by more than this many nanoseconds between two
/// readings, the wall clock was set.
const STEP: i128 = 50_000_000;
/// An apparent suspension of up to this many nanoseconds is ignored, because the clocks are not
/// read simultaneously.
const SLEEP: i128 = 50_000_000;
/// Readings are 250 ms apart. A gap of more than this many nanoseconds cannot be explained by a
/// busy machine alone, so it is reported as a controller stall.
const STALL: i128 = 2_000_000_000;

/// A reading that takes longer than this was interrupted, and is retried.
const READ_WITHIN: i128 = 1_000_000;
/// The maximum number of attempts per reading.
const READINGS: usize = 10;

/// The wake-up interval of the otherwise idle heartbeat thread.
const BEAT: Duration = Duration::from_millis(25);
/// A wake-up this late means that the whole host stalled.
const LATE: Duration = Duration::from_millis(100);

/// Samples the clocks of the host periodically.
#[derive(Debug)]
pub(crate) struct HostClocks {
    last: Reading,
    anomalies: Vec<Anomaly>,
    heartbeat: Option<Heartbeat>,
}

/// An anomaly between two readings, with its description.
#[derive(Debug, PartialEq, Eq)]
enum Anomaly {
    /// Affects the clocks that servers use for lease expiry.
    Clocks(Message),
    /// Affects only the controller: the agents and servers kept running.
    Controller(Message),
}

impl Anomaly {
    fn message(&self) -> &Message {
        match self {
            Self::Clocks(message) | Self::Controller(message) => message,
        }
    }
}

/// All clocks at one moment, in nanoseconds.
#[derive(Debug, Clone, Copy)]
struct Reading {
    monotonic: i128,
    with_sleep: i128,
    wall: i128,
}

impl Reading {
    /// Reads all clocks as close together as possible.
    fn now() -> Self {
        let mut reading = Self::one_by_one();
        for _ in 1..READINGS {
            let again = Self::one_by_one();
            if again.monotonic - reading.monotonic <= READ_WITHIN {
                break;
            }
            reading = again;
        }
        reading
    }

    fn one_by_one() -> Self {
        let read = |clock| {
            let time = clock_gettime(clock).expect("the clocks of the host always exist");
            i128::from(time.tv_sec()) * 1_000_000_000 + i128::from(time.tv_nsec())
        };
        Self {
            monotonic: read(ClockId::CLOCK_MONOTONIC),
            with_sleep: read(WITH_SLEEP),
            wall: read(ClockId::CLOCK_REALTIME),
        }
    }
}

impl HostClocks {
    /// Starts monitoring.
    pub(crate) fn begin() -> Self {
        Self { last: Reading::now(), anomalies: Vec::new(), heartbeat: Heartbeat::begin() }
    }

    /// Takes another reading. Call this a few times per second.
    pub(crate) fn look(&mut self) {
        let now = Reading::now();
        self.anomalies.extend(detect(self.last, now));
        self.last = now;
    }

    /// Takes a reading after the controller was busy with other work, without reporting the gap as
    /// a stall.
    pub(crate) fn resume(&mut self) {
        let known = self.anomalies.len();
        self.look();
        if matches!(self.anomalies.get(known), Some(Anomaly::Controller(_))) {
            self.anomalies.pop();
        }
    }

    /// Returns the anomalies as messages for the user and as facts for the checkers.
    pub(crate) fn end(self) -> (Vec<Message>, HostFacts) {
        let standstills = self.heartbeat.map_or_default(Heartbeat::end);
        let anomaly = self.anomalies.iter().find(|it| matches!(it, Anomaly::Clocks(_)));
        let anomaly = anomaly.map(|it| it.message().to_string());
        let messages = self.anomalies.iter().map(|it| it.message().clone()).collect();
        (messages, HostFacts { anomaly, standstills, ..HostFacts::default() })
    }
}

/// A heartbeat thread that records its late wake-ups. It stops when its owner is dropped.
#[derive(Debug)]
struct Heartbeat {
    stop: Sender<()>,
    thread: JoinHandle<Vec<(u64, u64)>>,
}

impl Heartbeat {
    /// Returns `None` if the thread cannot be spawned.
    fn begin() -> Option<Self> {
        let (stop, stopped) = channel();
        let thread = Builder::new().name("pulse".into()).spawn(move || standstills(&stopped));
        Some(Self { stop, thread: thread.ok()? })
    }

    fn end(self) -> Vec<(u64, u64)> {
        drop(self.stop);
        self.thread.join().unwrap_or_default()
    }
}

/// Collects the intervals in which this thread was overdue to wake, until it is `stopped`.
fn standstills(stopped: &Receiver<()>) -> Vec<(u64, u64)> {
    let mut found = Vec::new();
    let mut due = Moment::now() + BEAT;
    while stopped.recv_timeout(BEAT) == Err(RecvTimeoutError::Timeout) {
        let now = Moment::now();
        if now.since(due) >= LATE {
            found.push((due.0, now.0));
        }
        due = now + BEAT;
    }
    found
}

/// Detects a change between two readings that the normal passage of time does not explain.
fn detect(before: Reading, now: Reading) -> Option<Anomaly> {
    let passed = now.monotonic - before.monotonic;
    let slept = now.with_sleep - before.with_sleep - passed;
    let set = now.wall - before.wall - passed - slept;

    if slept > SLEEP {
        return Some(Anomaly::Clocks(message!("run-host-suspended", time = seconds(slept))));
    }
    if set.abs() > STEP {
        let time = seconds(set.abs());
        return Some(Anomaly::Clocks(if set > 0 {
            message!("run-clock-set-forward", time)
        } else {
            message!("run-clock-set-back", time)
        }));
    }
    (passed > STALL)
        .then(|| Anomaly::Controller(message!("run-controller-stalled", time = seconds(passed))))
}

fn seconds(nanos: i128) -> String {
    let nanos = u64::try_from(nanos).unwrap_or(u64::MAX);
    format!("{:.2} s", Duration::from_nanos(nanos).as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: i128 = 1_000_000;

    fn seen(monotonic: i128, with_sleep: i128, wall: i128) -> Option<Anomaly> {
        let before = Reading { monotonic: 0, with_sleep: 7 * MILLISECOND, wall: -5 * MILLISECOND };
        let now = Reading {
            monotonic: monotonic * MILLISECOND,
            with_sleep: before.with_sleep + with_sleep * MILLISECOND,
            wall: before.wall + wall * MILLISECOND,
        };
        detect(before, now)
    }

    #[test]
    fn normal_passage_of_time_is_no_anomaly() {
        assert_eq!(seen(250, 250, 250), None);
        assert_eq!(seen(1_900, 1_900, 1_901), None);
    }

    #[test]
    fn each_anomaly_is_described() {
        let clocks = |(monotonic, with_sleep, wall)| match seen(monotonic, with_sleep, wall) {
            Some(Anomaly::Clocks(message)) => message,
            other => panic!("{other:?}"),
        };
        assert!(clocks((250, 60_250, 60_250)).starts_with("the host was suspended for 60.00 s"));
        assert!(clocks((250, 250, 3_250)).contains("was set forward by 3.00 s"));
        assert!(clocks((250, 250, -750)).contains("was set back by 1.00 s"));
        let late = seen(3_000, 3_000, 3_000).unwrap();
        assert!(matches!(late, Anomaly::Controller(_)), "the clocks are as they were: {late:?}");
        assert!(late.message().starts_with("the controller stalled for 3.00 s"));
    }

    #[test]
    fn only_clock_anomalies_reach_the_checkers() {
        let anomalies = [Anomaly::Controller("late".into()), Anomaly::Clocks("set".into())].into();
        let (messages, facts) = HostClocks { anomalies, ..HostClocks::begin() }.end();
        assert_eq!(
            (messages, facts.anomaly),
            (vec!["late".into(), "set".into()], Some("set".into()))
        );
    }
}
