//! A candidate: a load with a schedule of injections, and its text in a scenario.

use std::time::Duration;

use itertools::Itertools as _;
use plan::Chosen;

/// The time of the first injection, in milliseconds.
pub(super) const START: u64 = 100;

/// How long the load continues after the last lease that a fault affected, in milliseconds. The
/// checkers need this time to prove that a key stayed locked.
const TAIL: u64 = 700;

/// The trials of a written scenario, and the runs that measure how often it fails.
pub(super) const RUNS: u32 = 5;

/// A load and the faults to inject into it. Times are in milliseconds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) seed: u32,
    pub(super) lease: u64,
    pub(super) renewed: bool,
    pub(super) timeout: u64,
    pub(super) hold: u64,
    /// In order of time.
    pub(super) injections: Vec<Injection>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Injection {
    pub(super) fault: &'static str,
    pub(super) at: u64,
    /// `None` for an instantaneous fault.
    pub(super) lasts: Option<u64>,
    pub(super) options: Vec<(&'static str, String)>,
}

impl Injection {
    pub(super) fn text(&self) -> String {
        let lasts = self.lasts.map(|it| format!("for: {it}ms"));
        let options = self.options.iter().map(|(name, value)| format!("{name}: {value}"));
        let mut all = [format!("at: {}ms", self.at)].into_iter().chain(lasts).chain(options);
        format!("{}: {{ {} }}", self.fault, all.join(", "))
    }
}

impl Candidate {
    /// A load without faults that every audited lock accepts: it has the lease of the audit's load.
    pub(super) fn plain(lease: Duration) -> Self {
        let lease = u64::try_from(lease.as_millis()).unwrap_or(u64::MAX);
        Self { seed: 1, lease, renewed: false, timeout: 500, hold: 20, injections: Vec::new() }
    }

    /// When the last injection ends.
    pub(super) fn end(&self) -> u64 {
        self.injections.iter().map(|it| it.at + it.lasts.unwrap_or(0)).max().unwrap_or(START)
    }

    /// The same load with these `injections`, moved to the start of the window.
    pub(super) fn with(&self, mut injections: Vec<Injection>) -> Self {
        let idle = injections.first().map_or(0, |it| it.at - START);
        for injection in &mut injections {
            injection.at -= idle;
        }
        Self { injections, ..*self }
    }

    /// The scenario keys of the load. `workload` is that of the audit.
    pub(super) fn load(&self, workload: &Chosen) -> String {
        let Self { seed, lease, renewed, timeout, hold, .. } = *self;
        let options = workload.options.as_object().into_iter().flatten();
        let mut options = options.map(|(name, value)| match &**name {
            "hold" | "work" => format!("{name}: {hold}ms"),
            _ => format!("{name}: {value}"),
        });
        let name = &workload.name;
        let options = options.join(", ");
        let measure = self.end() + lease + TAIL;
        let lease =
            if renewed { format!("{{ renewed: {lease}ms }}") } else { format!("{lease}ms") };
        format!(
            "workloads: [{name}: {{ {options} }}]
load: [closed: {{ think: 2ms, spread: jitter }}]
clients: {{ agents: 3, instances: 3, workers: 2 }}
lock: {{ lease: {lease}, acquire-timeout: {timeout}ms }}
seed: {seed}
warmup: 100ms
server-warmup: 0s
measure: {measure}ms
trials: {RUNS}
controls: false
"
        )
    }

    /// The scenario key that puts all injections into one trial.
    pub(super) fn faults(&self) -> String {
        if self.injections.is_empty() {
            return "faults: [none]\n".to_owned();
        }
        let list = self.injections.iter().map(Injection::text).join("\n    - ");
        format!("faults:\n  - - {list}\n")
    }
}
