//! The meter: a rate limiter that enforces the configured limit (the ceiling) of an external server
//! or cluster. It keeps the send times of the latest requests in a ring of slots, in memory that
//! all processes of a run on one host share.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd as _;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use memmap2::MmapRaw;
use nix::sys::memfd::{MFdFlags, memfd_create};

use crate::clock::Moment;
use crate::net::address::ServerAddress;
use crate::net::ceiling::allowance::Allowance;

const FILE_NAME: &str = "lockbench-meter";

/// The maximum number of slots in the ring. If the ceiling allows more requests per second than
/// this, the sliding window is shortened to less than a second.
const SLOTS_MAX: f64 = 1_048_576.0;

/// The lowest rate that a meter enforces, in requests per second: one request per hour.
const RATE_MIN: f64 = 1.0 / 3600.0;

// Indices of the header words, which precede the slots.
const SENT: usize = 0;
const DELAYED: usize = 1;
const LONGEST_DELAY: usize = 2;
const FIRST_DELAY: usize = 3;
const HEADER: usize = 4;

/// The meters that this process has created or opened.
static METERS: Mutex<Vec<Arc<Meter>>> = Mutex::new(Vec::new());

/// A sliding-window rate limiter. With a ceiling of n requests per second, a request waits until
/// the nth previous one is a second old.
///
/// It is lock-free, so a paused or killed process cannot block the others.
#[derive(Debug)]
pub struct Meter {
    allowance: Allowance,
    memory: MmapRaw,
    /// The file behind the shared memory, in the process that created it. It must stay open,
    /// because the other processes open it through `/proc`.
    file: Option<File>,
    slots: usize,
    window_ns: u64,
}

/// Statistics of the requests of the measured load that the meter delayed.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Delays {
    /// The number of delayed requests.
    pub requests: u64,
    /// The longest wait.
    pub longest: Duration,
    /// The burst that caused the first delay, as a number of requests and their time span.
    pub burst: (u64, Duration),
}

impl Meter {
    /// Returns `address` with a reference to this process's meter for `allowance`, which is created
    /// on first use.
    pub fn attach(address: &ServerAddress, allowance: Allowance) -> io::Result<ServerAddress> {
        let mut meters = METERS.lock().unwrap_or_else(PoisonError::into_inner);
        let is_same =
            |it: &Self| Allowance { file: allowance.file, ..it.allowance.clone() } == allowance;
        if let Some(known) = meters.iter().find(|it| it.file.is_some() && is_same(it)) {
            return known.allowance.on(address);
        }

        let file = File::from(memfd_create(FILE_NAME, MFdFlags::MFD_CLOEXEC)?);
        file.set_len(((HEADER + window(&allowance).slots) * size_of::<u64>()) as u64)?;
        let place = (std::process::id(), file.as_raw_fd().unsigned_abs());
        let meter = Self::map(Allowance { file: Some(place), ..allowance }, &file)?;
        meters.push_mut(Arc::new(Self { file: Some(file), ..meter })).allowance.on(address)
    }

    /// The meter that `address` names, if it has a ceiling.
    pub fn of(address: &ServerAddress) -> io::Result<Option<Arc<Self>>> {
        let Some(allowance) = Allowance::of(address)? else { return Ok(None) };
        let mut meters = METERS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = meters.iter().find(|it| it.allowance == allowance) {
            return Ok(Some(Arc::clone(known)));
        }

        let (process, descriptor) = allowance.file.unwrap_or_default();
        let path = format!("/proc/{process}/fd/{descriptor}");
        let name = format!("/memfd:{FILE_NAME} (deleted)");
        if !fs::read_link(&path).is_ok_and(|target| target.as_os_str() == &*name) {
            return Err(io::Error::other("the meter of its ceiling is not on this host"));
        }

        let file = File::options().read(true).write(true).open(path)?;
        Ok(Some(Arc::clone(meters.push_mut(Arc::new(Self::map(allowance, &file)?)))))
    }

    fn map(allowance: Allowance, file: &File) -> io::Result<Self> {
        let Window { slots, length_ns: window_ns } = window(&allowance);
        let memory = MmapRaw::map_raw(file)?;
        if memory.len() != (HEADER + slots) * size_of::<u64>() {
            return Err(io::Error::other("the meter belongs to another ceiling"));
        }
        Ok(Self { allowance, memory, file: None, slots, window_ns })
    }

    #[expect(unsafe_code, reason = "processes can share atomics only through a mapping")]
    fn words(&self) -> &[AtomicU64] {
        // SAFETY: `map` checked the length, the mapping lives as long as `self`, the file is never
        // resized, and every process accesses it only through atomics.
        unsafe { std::slice::from_raw_parts(self.memory.as_ptr().cast(), HEADER + self.slots) }
    }

    /// The slot that holds the send time of request `number - back`. `back` must not exceed the
    /// number of slots.
    #[expect(clippy::cast_possible_truncation, reason = "the remainder is an index")]
    fn slot(&self, number: u64, back: usize) -> &AtomicU64 {
        let index = (number + (self.slots - back) as u64) % self.slots as u64;
        &self.words()[HEADER + index as usize]
    }

    /// The limits that this meter enforces.
    pub const fn allowance(&self) -> &Allowance {
        &self.allowance
    }

    /// Whether this process created the meter. The creator generates no load, so its requests are
    /// set-up or clean-up.
    pub(crate) const fn is_own(&self) -> bool {
        self.file.is_some()
    }

    /// Counts a request of `commands` submitted at `now`, and returns how long it must wait.
    ///
    /// A request of the measured load (`load`) waits only if it would exceed the ceiling. Other
    /// requests, such as clean-up, are also spaced out, so that they do not arrive in one burst.
    pub(crate) fn reserve(&self, now: Moment, load: bool, commands: usize) -> Duration {
        let words = self.words();
        let Moment(now) = now;

        let first = words[SENT].fetch_add(commands as u64, Relaxed);
        let numbers = first..first + commands as u64;
        let due = numbers.clone().fold(now, |due, number| self.schedule(number, due, load));
        // All commands are sent with the last one, so they occupy the window from that time on.
        for number in numbers.rev().take(self.slots).skip(1) {
            self.slot(number, 0).store(due, Relaxed);
        }

        if load && due > now {
            // Record only the first delay, because later ones include queueing behind it.
            let _ = words[FIRST_DELAY].compare_exchange(0, due - now, Relaxed, Relaxed);
            words[LONGEST_DELAY].fetch_max(due - now, Relaxed);
            words[DELAYED].fetch_add(commands as u64, Relaxed);
        }

        Duration::from_nanos(due - now)
    }

    /// Gives the command `number` the earliest send time from `now` on, and returns it.
    fn schedule(&self, number: u64, now: u64, load: bool) -> u64 {
        let due = self.earliest(number, now, load);
        self.slot(number, 0).store(due, Relaxed);
        due
    }

    /// How long a request outside the load would wait if it were submitted at `now`.
    pub fn backlog(&self, now: Moment) -> Duration {
        Moment(self.earliest(self.sent(), now.0, false)).since(now)
    }

    /// The earliest send time of the command `number` from `now` on.
    fn earliest(&self, number: u64, now: u64, load: bool) -> u64 {
        // The moment `time` after the request `back` places earlier. An unused slot holds 0.
        let after = |back, time: u64| match self.slot(number, back).load(Relaxed) {
            0 => now,
            sent => sent.saturating_add(time).max(now),
        };

        let mut due = after(self.slots, self.window_ns);
        if !load {
            // Spread these requests over the window, at about 90 % of the allowed rate.
            let tenth = self.slots.div_ceil(10);
            due = due.max(after(tenth, self.window_ns / self.slots as u64 * tenth as u64 / 9 * 10));
        }
        due
    }

    /// The time at which the requests still in the window will have dropped to 5 % of the limit.
    pub fn idle_at(&self) -> Moment {
        let sent = self.slot(self.sent(), self.slots / 20 + 1).load(Relaxed);
        Moment(sent.saturating_add(self.window_ns))
    }

    /// How many requests it has counted.
    pub fn sent(&self) -> u64 {
        self.words()[SENT].load(Relaxed)
    }

    /// The delays of load requests since [`Meter::reset_delays`], if there were any.
    pub fn delays(&self) -> Option<Delays> {
        let word = |index: usize| self.words()[index].load(Relaxed);
        (word(DELAYED) > 0).then(|| Delays {
            requests: word(DELAYED),
            longest: Duration::from_nanos(word(LONGEST_DELAY)),
            burst: (
                self.slots as u64 + 1,
                Duration::from_nanos(self.window_ns.saturating_sub(word(FIRST_DELAY))),
            ),
        })
    }

    /// Resets the delay statistics.
    pub fn reset_delays(&self) {
        self.words()[DELAYED..HEADER].iter().for_each(|word| word.store(0, Relaxed));
    }
}

/// The sliding window of a meter.
struct Window {
    /// The number of requests that it admits.
    slots: usize,
    length_ns: u64,
}

/// The window that enforces this host's share of `allowance`.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "both saturate")]
fn window(allowance: &Allowance) -> Window {
    let (per_second, _) = allowance.share;
    let rate = per_second.max(RATE_MIN);
    let slots = rate.floor().clamp(1.0, SLOTS_MAX);
    Window {
        slots: slots as usize,
        length_ns: (slots.max(rate.min(SLOTS_MAX)) / rate * 1e9) as u64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Moment = Moment(5_000_000_000);

    fn meter(place: &str, rate: f64) -> (ServerAddress, Arc<Meter>) {
        let allowance = Allowance::new(place.to_owned(), rate, 1);
        let address = Meter::attach(&ServerAddress::new("redis://a:1"), allowance).unwrap();
        let meter = Meter::of(&address).unwrap().unwrap();
        (address, meter)
    }

    #[test]
    fn a_load_waits_only_above_the_ceiling() {
        let (_, meter) = meter("load", 100.0);
        let offer = |ms| meter.reserve(START + Duration::from_millis(ms), true, 1).as_millis();
        assert_eq!((0..100).map(|it| offer(4 * it)).max(), Some(0));
        assert_eq!(meter.delays(), None);
        assert_eq!([offer(400), offer(1004)], [600, 0]);
        let delays = meter.delays().unwrap();
        assert_eq!((delays.requests, delays.burst), (1, (101, Duration::from_millis(400))));
    }

    #[test]
    fn no_second_has_more_requests_than_the_ceiling() {
        for (rate, load) in [(50.0, true), (50.0, false), (7.5, false), (7.5, true), (0.5, true)] {
            let (_, meter) = meter(&format!("second-{load}"), rate);
            let mut now = START;
            let mut offer = |_| {
                now = now + meter.reserve(now, load, 1);
                now
            };
            let sent: Vec<_> = (0..200).map(&mut offer).collect();
            for (index, first) in sent.iter().enumerate() {
                let within =
                    |time| sent[index..].iter().filter(|it| it.since(*first) < time).count() as f64;
                assert!(within(Duration::from_secs(1)) <= rate.max(1.0), "{rate}, {load}");
                assert!(load || within(Duration::from_millis(100)) <= (rate / 10.0).ceil());
            }
            let reached = 200.0 / sent[199].since(START).as_secs_f64();
            assert!(reached > 0.8 * rate, "{reached} of {rate}");
        }
    }

    #[test]
    fn commands_that_are_sent_together_count_from_when_they_leave() {
        let (_, meter) = meter("together", 4.0);
        let offer = |ms, commands| {
            meter.reserve(START + Duration::from_millis(ms), true, commands).as_millis()
        };
        assert_eq!([offer(0, 2), offer(500, 1), offer(600, 2)], [0, 0, 400]);
        assert_eq!([offer(1500, 2), offer(1500, 1)], [0, 500]);
        assert_eq!((meter.sent(), meter.delays().unwrap().requests), (8, 3));
        assert_eq!(offer(9000, 9), 2000, "a request above the ceiling waits for its excess");
    }

    #[test]
    fn the_backlog_predicts_a_wait_and_reserves_nothing() {
        let (_, meter) = meter("backlog", 100.0);
        assert_eq!(meter.backlog(START), Duration::ZERO);

        meter.reserve(START, true, 10);
        let backlog = meter.backlog(START);
        assert_eq!((backlog.as_millis(), meter.sent()), (111, 10));
        assert_eq!(meter.reserve(START, false, 1), backlog);
    }

    #[test]
    fn one_deployment_has_one_meter_for_all_its_nodes() {
        let (address, first) = meter("nodes", 10.0);
        let (_, again) = meter("nodes", 10.0);
        let node = Meter::of(&address.node("b:2")).unwrap().unwrap();
        assert!(Arc::ptr_eq(&first, &again) && Arc::ptr_eq(&first, &node));
    }

    #[test]
    fn an_address_cannot_name_another_file() {
        let file = tempfile::tempfile().unwrap();
        let place = (std::process::id(), file.as_raw_fd().unsigned_abs());
        let forged = Allowance { file: Some(place), ..Allowance::new(String::new(), 1.0, 1) };
        file.set_len(40).unwrap();
        assert!(Meter::of(&forged.on(&ServerAddress::new("redis://a:1")).unwrap()).is_err());
    }
}
