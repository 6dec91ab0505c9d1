//! The CPU time of the agent process.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use anyhow::Result;
use nix::sys::resource::{UsageWho, getrusage};
use strategies::clock::Moment;
use tokio::time::{Instant, sleep_until};

/// The CPU time of this process in each second of the measured window.
#[derive(Debug, Default)]
pub(super) struct CpuWindow {
    /// The remaining sample times. Each comes with the second of the window to which the CPU time
    /// since the previous sample belongs, or with `None` if that time is outside the window.
    left: VecDeque<(Moment, Option<u64>)>,
    /// The total length of the parts that have been added to the window.
    length: Duration,
    last_sample: u64,
    seconds: BTreeMap<u64, u64>,
}

impl CpuWindow {
    /// Adds `begin..end` to the window.
    pub(super) fn extend(&mut self, mut begin: Moment, end: Moment) {
        self.left.push_back((begin, None));

        // Take a sample whenever the length of the window reaches a whole second, and at `end`.
        while begin < end {
            let second = self.length.as_secs();
            let rest_of_second = Duration::from_secs(second + 1).saturating_sub(self.length);
            let part = rest_of_second.min(end.since(begin));
            begin = begin + part;
            self.length += part;
            self.left.push_back((begin, Some(second)));
        }
    }

    /// Waits until the next sample is due, or forever if none is left.
    pub(super) async fn due(&self) {
        match self.left.front() {
            Some((moment, _)) => sleep_until(Instant::now() + moment.since(Moment::now())).await,
            None => std::future::pending().await,
        }
    }

    pub(super) fn sample(&mut self) -> Result<()> {
        let before = std::mem::replace(&mut self.last_sample, cpu_us()?);
        if let Some((_, Some(second))) = self.left.pop_front() {
            *self.seconds.entry(second).or_default() += self.last_sample.saturating_sub(before);
        }
        Ok(())
    }

    /// Takes a final sample if the window was cut short, and no more after it.
    pub(super) fn finish(&mut self) -> Result<()> {
        self.sample()?;
        self.left.clear();
        Ok(())
    }

    /// The CPU time in each second, in microseconds.
    pub(super) fn per_second(&self) -> Vec<u64> {
        self.seconds.values().copied().collect()
    }
}

/// CPU time of this process so far, in microseconds.
pub(super) fn cpu_us() -> Result<u64> {
    let usage = getrusage(UsageWho::RUSAGE_SELF)?;
    let time = usage.user_time() + usage.system_time();
    let seconds = time.tv_sec().unsigned_abs();
    let micros = time.tv_usec().unsigned_abs();
    Ok(seconds * 1_000_000 + micros)
}
