//! `slow-client`: starves one agent (a load process) of CPU by pausing it repeatedly.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use nix::sys::signal::Signal;
use strategies::clock::Moment;
use system::process::Process;
use text::message::text;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, Scene, Takes, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "slow-client",
    summary: "starves one agent of CPU by pausing it repeatedly",
    page: PAGE,
    target: Target::Client,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[STILL, RUNS],
    commands: &[],
    build: |fault| Box::new(SlowClient::of(fault)),
};

const STILL: FaultOption = FaultOption {
    name: "still",
    takes: Takes::Length,
    default: "18ms",
    goes_with: None,
    meaning: "duration of each pause",
};

const RUNS: FaultOption = FaultOption {
    name: "runs",
    takes: Takes::Length,
    default: "2ms",
    goes_with: None,
    meaning: "running time between pauses",
};

const PAGE: &str = "\
Repeatedly pauses one random agent (SIGSTOP) for `still` and resumes it (SIGCONT) for `runs`, until `for`
has passed. This simulates a host under CPU contention.

**Proof.** The OS reports the process as stopped three times. By the end, it must have been paused for
at least a quarter of the intended time.

**What to expect.** Everything in the agent slows down, including renewals. A lock must stay correct while each pause is
shorter than the lease, but a holder that computes for most of its lease will overrun it.
";

/// The fault counts as effective once the OS has confirmed this many pauses.
const PAUSES_FOR_PROOF: u64 = 3;

struct SlowClient {
    still: Duration,
    runs: Duration,
    victim: Option<Victim>,
}

struct Victim {
    number: usize,
    process: Process,
    since: Moment,
    pauses: Arc<Pauses>,
    throttler: JoinSet<()>,
}

/// The count and total duration of the pauses that the OS confirmed.
#[derive(Default)]
struct Pauses {
    count: AtomicU64,
    micros: AtomicU64,
}

impl SlowClient {
    fn of(fault: &plan::Fault) -> Self {
        let time = |option: FaultOption| fault.time(option.name).unwrap_or_default();
        Self { still: time(STILL), runs: time(RUNS), victim: None }
    }
}

#[async_trait(?Send)]
impl Fault for SlowClient {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let (number, process) = scene.agents.one_of_them(scene.random)?;
        let pauses = Arc::new(Pauses::default());
        let mut throttler = JoinSet::new();
        throttler.spawn(throttle(process, (self.still, self.runs), Arc::clone(&pauses)));
        self.victim = Some(Victim { number, process, since: Moment::now(), pauses, throttler });
        Ok(Hit::agent(scene.agents, number))
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some(victim) = &self.victim else { return Ok(None) };
        let enough = victim.pauses.count.load(Ordering::Relaxed) >= PAUSES_FOR_PROOF;
        Ok(enough.then(|| {
            format!("agent {} was paused {PAUSES_FOR_PROOF} times", scene.agents.id(victim.number))
        }))
    }

    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let Some(victim) = &self.victim else { return Ok(None) };
        let paused = Duration::from_micros(victim.pauses.micros.load(Ordering::Relaxed));
        let all = Moment::now().since(victim.since);
        let intended =
            all.mul_f64(self.still.as_secs_f64() / (self.still + self.runs).as_secs_f64());

        if paused < intended / 4 {
            bail!(text!(
                "fault-paused-too-little",
                paused = format_args!("{paused:?}"),
                all = format_args!("{all:?}")
            ));
        }
        Ok(Some(format!("paused for {paused:?} of {all:?}")))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        let Some(mut victim) = self.victim.take() else { return Ok(()) };
        // Stop the throttling task first, so that it cannot pause the agent again.
        victim.throttler.shutdown().await;
        // The agent may have exited in the meantime.
        let _ = victim.process.signal(Signal::SIGCONT);
        Ok(())
    }
}

/// Pauses and resumes `process` repeatedly until it exits.
async fn throttle(process: Process, (still, runs): (Duration, Duration), pauses: Arc<Pauses>) {
    while process.signal(Signal::SIGSTOP).is_ok() {
        let since = Moment::now();
        sleep(still).await;
        if process.stands_still() {
            pauses.count.fetch_add(1, Ordering::Relaxed);
            let micros = u64::try_from(Moment::now().since(since).as_micros()).unwrap_or(u64::MAX);
            pauses.micros.fetch_add(micros, Ordering::Relaxed);
        }
        if process.signal(Signal::SIGCONT).is_err() {
            return;
        }
        sleep(runs).await;
    }
}
