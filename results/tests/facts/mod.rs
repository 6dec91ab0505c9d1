//! `TrialFacts` fixtures.

use history::trial::{AgentFacts, TrialFacts};

/// A trial of one agent with the given histories. Its cell is named after the first of them.
pub(crate) fn of(histories: &[&str], workers: u32) -> TrialFacts {
    TrialFacts {
        workers,
        agents: vec![agent(0, histories)],
        ..TrialFacts::new("golden", histories[0].split('.').next().unwrap_or_default())
    }
}

/// An agent that exited normally.
pub(crate) fn agent(agent: u32, histories: &[&str]) -> AgentFacts {
    AgentFacts {
        agent,
        histories: histories.iter().map(|&name| name.to_owned()).collect(),
        ..AgentFacts::default()
    }
}
