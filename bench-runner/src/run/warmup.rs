//! Warms up managed servers before the first trial, with rounds (short periods) of lock traffic.
//!
//! A server that does not run on a JVM needs one round per strategy. A JVM is warm when its JIT
//! compiler has become idle under load. Throughput alone does not show that, because it plateaus
//! while the compiler is still working.

pub(super) mod application;
pub(crate) mod load;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result};
use plan::{Cell, Clients, Plan};
use serde::Serialize;
use servers::backends::backend::Backend;
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use servers::network::links::Reach;
use strategies::catalog::STRATEGIES;
use strategies::clock::Moment;
use strategies::strategy::{BackendKind, Entry, Strategy};
use text::message::{Message, message, text};
use tokio::task::LocalSet;
use tokio::time::timeout;
use trials::testbed::Testbed;
use trials::trial::progress::Display;

use super::jit;

const NATIVE_ROUND: Duration = Duration::from_millis(200);
pub(super) const JVM_ROUND: Duration = Duration::from_secs(2);

/// How long a round may take beyond its load, to connect and to close.
const GRACE: Duration = Duration::from_secs(10);

/// JIT compilation counts as idle when it uses less than this share of a core, averaged over the
/// JVMs.
pub(crate) const COMPILER_IDLE: f64 = 0.03;

/// The number of consecutive rounds in which JIT compilation must be idle.
pub(super) const IDLE_ROUNDS: usize = 3;

/// The maximum numbers of clients in a round.
const CLIENTS: Clients = Clients { agents: 1, instances: 4, workers: 8 };

/// How one backend was warmed.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Warmup {
    seconds: f64,
    /// Acquisitions per second in each round.
    rounds: Vec<f64>,
    /// Whether the warm-up finished within its time limit.
    warm: bool,
    error: Option<String>,
}

impl Warmup {
    /// A warning if the backend is measured without being fully warmed up.
    pub(crate) fn warning(&self, kind: BackendKind) -> Option<Message> {
        let why = match &self.error {
            Some(error) => message!("run-warm-up-failed", why = error),
            None if self.warm || !runs_on_jvm(kind) => return None,
            None if self.rounds.is_empty() => message!("run-warm-up-off"),
            None => {
                message!("run-warm-up-unfinished", count = format_args!("{:.0}", self.seconds))
            }
        };
        Some(message!("run-server-cold", name = kind.name(), why))
    }
}

/// Whether servers of this kind run on a JVM, and so are much slower just after they start.
pub(crate) fn runs_on_jvm(kind: BackendKind) -> bool {
    supports(kind, Capability::Jvm)
}

/// Warms every backend under test whose servers are all managed, each for at most `limit`.
pub(crate) async fn warm(
    testbed: &mut Testbed,
    plan: &Plan,
    limit: Duration,
    display: &mut Display,
) -> BTreeMap<BackendKind, Warmup> {
    let managed = testbed.backends().filter(|it| it.infos().values().all(|server| server.managed));
    let used = |kind: &BackendKind| {
        plan.cells.iter().any(|cell| cell.head.applicable && cell.needs.contains(kind))
    };
    let kinds: Vec<BackendKind> =
        managed.map(Backend::kind).filter(|kind| kind.is_lock_server() && used(kind)).collect();

    let mut warmups = BTreeMap::new();
    for kind in kinds {
        tracing::info!(backend = %kind.name(), ?limit, "warming up");
        let mut warmup = Warmup::default();
        let rounds = Box::pin(rounds(testbed, plan, kind, limit, display, &mut warmup));
        if let Err(error) = LocalSet::new().run_until(rounds).await {
            warmup.error = Some(format!("{error:#}"));
        }

        let Warmup { rounds, warm, error, .. } = &warmup;
        tracing::info!(rounds = rounds.len(), warm, error, "warm-up ended");
        warmups.insert(kind, warmup);
    }
    warmups
}

/// Runs rounds on the servers of `kind` until they are warm or the time limit is reached, and
/// records them in `warmup`.
async fn rounds(
    testbed: &mut Testbed,
    plan: &Plan,
    kind: BackendKind,
    limit: Duration,
    display: &mut Display,
    warmup: &mut Warmup,
) -> Result<()> {
    // The rounds cycle through one cell for each strategy.
    let mut strategies = BTreeSet::new();
    let cells = plan.cells.iter().filter(|cell| cell.head.applicable && cell.needs.contains(&kind));
    let cells: Vec<&Cell> = cells.filter(|cell| strategies.insert(&cell.strategy.name)).collect();

    let began = Moment::now();
    let mut idle = 0;
    for cell in cells.iter().cycle() {
        let left = limit.saturating_sub(Moment::now().since(began));
        if left.is_zero() || warmup.warm {
            break;
        }

        let (length, clients) = round_settings(kind, cell);
        let length = length.min(left);
        let compiled = compile_seconds(testbed, kind);
        let endpoints = testbed.endpoints(&[kind], Reach::Direct);
        let strategy = builtin_strategy(cell, kind)?;
        let round = load::round(&*strategy, "warmup", endpoints, clients, length);
        let acquisitions = timeout(length + GRACE, round)
            .await
            .with_context(|| text!("run-warm-up-timed-out"))??;

        // Also warm up the server code for the requests that the controller sends between trials.
        testbed.snapshot().await;
        testbed.refresh(cell.network).await.map_err(|failure| failure.error)?;

        let compiling = compile_seconds(testbed, kind)
            .zip(compiled)
            .map(|(now, before)| (now - before) / length.as_secs_f64());
        // `compiling` is the share of a core that the JIT compiler used in this round. It is
        // negative if a compiler thread exited, because that thread's CPU time is no longer summed.
        // Such a round does not count as idle.
        idle = if compiling.is_some_and(|share| (0.0..COMPILER_IDLE).contains(&share)) {
            idle + 1
        } else {
            0
        };

        let rate = (acquisitions as f64 / length.as_secs_f64()).round();
        tracing::debug!(strategy = %cell.strategy.name, per_second = rate, "warm-up round ended");
        warmup.rounds.push(rate);
        warmup.seconds = Moment::now().since(began).as_secs_f64();
        warmup.warm =
            warmup.rounds.len() >= cells.len() && (!runs_on_jvm(kind) || idle >= IDLE_ROUNDS);

        if runs_on_jvm(kind) {
            display.status(text!(
                "progress-warming",
                name = kind.name(),
                count = format_args!("{:.0}", warmup.seconds),
                count_most = limit.as_secs(),
                rate
            ));
        }
    }
    Ok(())
}

/// The strategy of `cell` with its default options. If `cell` uses a driver (a client library
/// process), returns a built-in strategy for the same backend instead.
fn builtin_strategy(cell: &Cell, kind: BackendKind) -> Result<Box<dyn Strategy>> {
    let find = |fits: &dyn Fn(&Entry) -> bool| STRATEGIES.iter().find(|entry| fits(entry));
    let entry = find(&|it| it.name == cell.strategy.name)
        .or_else(|| find(&|it| it.needs == [kind]))
        .unwrap_or(&STRATEGIES[0]);
    Ok((entry.build)(&serde_json::Value::Null)?)
}

/// The duration and the clients of a round. Servers without a JVM accept only as many connections
/// as the plan needs, so their rounds use no more clients than `cell`.
fn round_settings(kind: BackendKind, cell: &Cell) -> (Duration, Clients) {
    if runs_on_jvm(kind) {
        return (JVM_ROUND, CLIENTS);
    }
    let instances = cell.clients.instances.min(CLIENTS.instances);
    (
        NATIVE_ROUND,
        Clients { instances, workers: cell.clients.workers.min(CLIENTS.workers), ..CLIENTS },
    )
}

/// The CPU time that the JIT compiler has used so far, averaged over the servers of `kind`; `None`
/// if none is a JVM.
fn compile_seconds(testbed: &Testbed, kind: BackendKind) -> Option<f64> {
    let servers = testbed.pids().iter().filter(|(name, _)| name.starts_with(kind.name()));
    let times: Vec<Duration> = servers.filter_map(|(_, pid)| jit::compile_time(*pid)).collect();
    (!times.is_empty()).then(|| times.iter().sum::<Duration>().as_secs_f64() / times.len() as f64)
}

/// A warning if a JVM server of `cell` has restarted since its warm-up. `warmed` has the process
/// ids from that time.
pub(crate) fn restart_warning(
    testbed: &Testbed,
    warmed: &BTreeMap<String, u32>,
    cell: &Cell,
) -> Option<Message> {
    let kind = cell.needs.iter().find(|kind| runs_on_jvm(**kind))?.name();
    let restarted = testbed
        .pids()
        .iter()
        .any(|(name, pid)| name.starts_with(kind) && warmed.get(name) != Some(pid));
    restarted.then(|| message!("run-server-cold-again", kind, cell = cell.head.id))
}
