//! `TrialFacts` fixtures.

use std::collections::BTreeMap;

use results::history::host::HostFacts;
use results::history::trial::{AgentFacts, TrialFacts};

/// A trial of one agent with the given histories. Its cell is named after the first of them.
pub(crate) fn of(histories: &[&str], workers: u32) -> TrialFacts {
    TrialFacts {
        format: 1,
        run: "golden".to_owned(),
        cell: histories[0].split('.').next().unwrap_or_default().to_owned(),
        trial: 1,
        window_start: 0,
        window_end: u64::MAX,
        workers,
        keys: 1,
        open_load: false,
        scheduled: None,
        slo_response_ns: None,
        checks: Vec::new(),
        counted: Vec::new(),
        agents: vec![agent(0, histories)],
        servers: BTreeMap::new(),
        renewed_lease_ns: None,
        driver: None,
        driver_cpu_us: None,
        servers_seen: None,
        partial: None,
        injections: Vec::new(),
        host: HostFacts::default(),
    }
}

/// An agent that exited normally.
pub(crate) fn agent(agent: u32, histories: &[&str]) -> AgentFacts {
    AgentFacts {
        agent,
        histories: histories.iter().map(|&name| name.to_owned()).collect(),
        lost: None,
        obituary: None,
        cpu_us: None,
        finished: None,
        errors: BTreeMap::new(),
        scripts_reloaded: 0,
        requests: None,
        ..AgentFacts::default()
    }
}
