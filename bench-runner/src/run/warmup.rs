//! Warms managed servers before the first trial.
//!
//! A native server needs one short round per strategy. A JVM is warm when its compiler has become idle under load.
//! Throughput alone does not show that: it has plateaus while the compiler is still at work.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result};
use serde::Serialize;
use strategies::catalog::STRATEGIES;
use strategies::clock::Moment;
use strategies::strategy::{BackendKind, Entry, Strategy};
use tokio::task::LocalSet;
use tokio::time::timeout;

use super::{jit, warmup_load};
use crate::backends::backend::Backend;
use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::network::links::Reach;
use crate::plan::{Cell, Clients, Plan};
use crate::testbed::Testbed;
use crate::trial::progress::Display;

const NATIVE_ROUND: Duration = Duration::from_millis(200);
pub(super) const JVM_ROUND: Duration = Duration::from_secs(2);

/// How long a round may take beyond its load, to connect and to close.
const GRACE: Duration = Duration::from_secs(10);

/// The compilers are idle when each JVM spends less than this share of a core on them, on average.
pub(crate) const COMPILER_IDLE: f64 = 0.03;

/// Consecutive rounds in which they must be idle.
pub(super) const IDLE_ROUNDS: usize = 3;

/// The most clients of a round.
const CLIENTS: Clients = Clients { agents: 1, instances: 4, workers: 8 };

/// How one backend was warmed.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Warmup {
    seconds: f64,
    /// Acquisitions per second in each round.
    rounds: Vec<f64>,
    /// Whether it finished within the limit.
    warm: bool,
    error: Option<String>,
}

impl Warmup {
    /// A warning if the backend is measured cold.
    pub(crate) fn warning(&self, kind: BackendKind) -> Option<String> {
        let why = match &self.error {
            Some(error) => format!("its warm-up failed: {error}"),
            None if self.warm || !runs_on_jvm(kind) => return None,
            None if self.rounds.is_empty() => "server-warmup is off".to_owned(),
            None => {
                format!("it was still warming up after {:.0} s; raise server-warmup", self.seconds)
            }
        };
        Some(format!("{} may be slower than in its steady state: {why}", kind.name()))
    }
}

/// Whether servers of this kind are much slower after a start.
pub(crate) fn runs_on_jvm(kind: BackendKind) -> bool {
    supports(kind, Capability::Jvm)
}

/// Warms every backend under test whose servers are all managed.
pub(crate) async fn warm(
    testbed: &mut Testbed,
    plan: &Plan,
    display: &mut Display,
) -> BTreeMap<BackendKind, Warmup> {
    let managed = testbed.backends().filter(|it| it.infos().values().all(|server| server.managed));
    let used = |kind: &BackendKind| {
        plan.cells.iter().any(|cell| cell.head.applicable && cell.needs.contains(kind))
    };
    let kinds: Vec<BackendKind> =
        managed.map(Backend::kind).filter(|kind| kind.under_test() && used(kind)).collect();
    let mut all = BTreeMap::new();
    for kind in kinds {
        let mut warmup = Warmup::default();
        let rounds = Box::pin(rounds(testbed, plan, kind, display, &mut warmup));
        if let Err(error) = LocalSet::new().run_until(rounds).await {
            warmup.error = Some(format!("{error:#}"));
        }
        all.insert(kind, warmup);
    }
    all
}

async fn rounds(
    testbed: &mut Testbed,
    plan: &Plan,
    kind: BackendKind,
    display: &mut Display,
    warmup: &mut Warmup,
) -> Result<()> {
    let mut strategies = BTreeSet::new();
    let cells = plan.cells.iter().filter(|cell| cell.head.applicable && cell.needs.contains(&kind));
    let cells: Vec<&Cell> = cells.filter(|cell| strategies.insert(&cell.strategy.name)).collect();
    let (began, mut idle) = (Moment::now(), 0);
    for cell in cells.iter().cycle() {
        let left = plan.server_warmup.saturating_sub(Moment::now().since(began));
        if left.is_zero() || warmup.warm {
            break;
        }
        let (length, clients) = shape(kind, cell);
        let (length, compiled) = (length.min(left), compile_seconds(testbed, kind));
        let endpoints = testbed.endpoints(&[kind], Reach::Direct);
        let strategy = native(cell, kind)?;
        let round = warmup_load::round(&*strategy, "warmup", endpoints, clients, length);
        let acquisitions = timeout(length + GRACE, round).await.context("timed out")??;
        // What the controller does between trials must be compiled too.
        testbed.snapshot().await;
        testbed.refresh(cell.network).await.map_err(|failure| failure.error)?;

        let compiling = compile_seconds(testbed, kind)
            .zip(compiled)
            .map(|(now, before)| (now - before) / length.as_secs_f64());
        // The total falls when a compiler thread exits.
        idle = if compiling.is_some_and(|share| (0.0..COMPILER_IDLE).contains(&share)) {
            idle + 1
        } else {
            0
        };
        let rate = (acquisitions as f64 / length.as_secs_f64()).round();
        warmup.rounds.push(rate);
        warmup.seconds = Moment::now().since(began).as_secs_f64();
        warmup.warm =
            warmup.rounds.len() >= cells.len() && (!runs_on_jvm(kind) || idle >= IDLE_ROUNDS);
        if runs_on_jvm(kind) {
            display.status(format!(
                "warming up {} | {:.0}s of at most {}s | {rate} acquisitions/s",
                kind.name(),
                warmup.seconds,
                plan.server_warmup.as_secs()
            ));
        }
    }
    Ok(())
}

/// The strategy of `cell` with its default options, or a native one on the same backend in place of a driver.
fn native(cell: &Cell, kind: BackendKind) -> Result<Box<dyn Strategy>> {
    let find = |fits: &dyn Fn(&Entry) -> bool| STRATEGIES.iter().find(|entry| fits(entry));
    let entry = find(&|it| it.name == cell.strategy.name)
        .or_else(|| find(&|it| it.needs == [kind]))
        .unwrap_or(&STRATEGIES[0]);
    Ok((entry.build)(&serde_json::Value::Null)?)
}

/// The length and the clients of a round. Native servers accept only as many connections as the plan needs.
fn shape(kind: BackendKind, cell: &Cell) -> (Duration, Clients) {
    if runs_on_jvm(kind) {
        return (JVM_ROUND, CLIENTS);
    }
    let instances = cell.clients.instances.min(CLIENTS.instances);
    (
        NATIVE_ROUND,
        Clients { instances, workers: cell.clients.workers.min(CLIENTS.workers), ..CLIENTS },
    )
}

/// The mean compile time of the servers of `kind` so far.
fn compile_seconds(testbed: &Testbed, kind: BackendKind) -> Option<f64> {
    let servers = testbed.pids().iter().filter(|(name, _)| name.starts_with(kind.name()));
    let times: Vec<Duration> = servers.filter_map(|(_, pid)| jit::compile_time(*pid)).collect();
    (!times.is_empty()).then(|| times.iter().sum::<Duration>().as_secs_f64() / times.len() as f64)
}

/// A warning if a server of `cell` runs on another JVM than the one in `warmed`.
pub(crate) fn cold_again(
    testbed: &Testbed,
    warmed: &BTreeMap<String, u32>,
    cell: &Cell,
) -> Option<String> {
    let kind = cell.needs.iter().find(|kind| runs_on_jvm(**kind))?.name();
    let restarted = testbed
        .pids()
        .iter()
        .any(|(name, pid)| name.starts_with(kind) && warmed.get(name) != Some(pid));
    restarted.then(|| format!("a {kind} server was cold again after a restart by a fault, which lowers the throughput of {}", cell.head.id))
}
