//! The CPU time of the agent process.

use std::time::Duration;

use anyhow::Result;
use nix::sys::resource::{UsageWho, getrusage};
use strategies::clock::Moment;
use tokio::time::{Instant, sleep_until};

/// Samples the CPU time of this process at the start of each second of the measured window, and at
/// the end of the window.
#[derive(Debug, Default)]
pub(super) struct CpuWindow {
    /// The remaining sample times, latest first.
    left: Vec<Moment>,
    samples: Vec<u64>,
}

impl CpuWindow {
    pub(super) fn of(begin: Moment, end: Moment) -> Self {
        let seconds = (0..).map(|second| begin + Duration::from_secs(second));
        let mut left: Vec<Moment> = seconds.take_while(|moment| *moment < end).collect();
        left.push(end);
        left.reverse();
        Self { left, samples: Vec::new() }
    }

    /// Waits until the next sample is due, or forever if none is left.
    pub(super) async fn due(&self) {
        match self.left.last() {
            Some(moment) => sleep_until(Instant::now() + moment.since(Moment::now())).await,
            None => std::future::pending().await,
        }
    }

    pub(super) fn sample(&mut self) -> Result<()> {
        self.left.pop();
        self.samples.push(cpu_us()?);
        Ok(())
    }

    /// Takes a final sample if the window was cut short, and no more after it.
    pub(super) fn finish(&mut self) -> Result<()> {
        if !self.samples.is_empty() && !self.left.is_empty() {
            self.sample()?;
        }
        self.left.clear();
        Ok(())
    }

    /// The CPU time between consecutive samples, in microseconds.
    pub(super) fn per_second(&self) -> Vec<u64> {
        self.samples.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).collect()
    }
}

/// CPU time of this process so far, in microseconds.
pub(super) fn cpu_us() -> Result<u64> {
    let usage = getrusage(UsageWho::RUSAGE_SELF)?;
    let time = usage.user_time() + usage.system_time();
    let (seconds, micros) = (time.tv_sec().unsigned_abs(), time.tv_usec().unsigned_abs());
    Ok(seconds * 1_000_000 + micros)
}
