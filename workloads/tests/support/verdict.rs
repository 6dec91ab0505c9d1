//! Runs the checkers on a test trial's events and the final state of its resource.

use std::collections::BTreeMap;

use results::analysis::assemble::assemble;
use results::analysis::checker::History;
use results::checkers::all_findings;
use results::history::aftermath::Aftermath;
use results::history::host::HostFacts;
use results::history::trial::{AgentFacts, Check, TrialFacts};
use results::history::verdict::Finding;
use results::history::writer::HistoryWriter;
use results::history::{Header, Origin};

use super::{Outcomes, runtime};

/// The final state of the protected resource.
pub(crate) fn aftermath(outcomes: &Outcomes) -> Aftermath {
    let aftermath = outcomes.workload.aftermath(&outcomes.setup);
    runtime().block_on(aftermath).expect("the witness answers")
}

/// Writes the events to a history file, and assembles the history from it.
pub(crate) fn history(outcomes: &Outcomes) -> History {
    let folder = tempfile::tempdir().expect("a folder");
    let origin =
        Origin { run: "run", cell: "cell", trial: 1, agent: 0, instance: 0, strategy: "any" };
    let header = Header::of_this_process(&origin).expect("the clock tells");
    let path = folder.path().join("history-0.lbh");
    let mut writer = HistoryWriter::create(&path, &header).expect("a file");
    outcomes.events.iter().for_each(|event| writer.push(*event));
    writer.finish().expect("written");
    assemble(folder.path(), &facts(outcomes), aftermath(outcomes), &mut |_| {}).expect("readable")
}

/// What each of the workload's own checkers finds.
pub(crate) fn findings(outcomes: &Outcomes) -> Vec<Finding> {
    findings_of(outcomes, &outcomes.workload.checks())
}

/// What each of `checks` finds.
pub(crate) fn findings_of(outcomes: &Outcomes, checks: &[Check]) -> Vec<Finding> {
    all_findings(checks, &history(outcomes))
}

fn facts(outcomes: &Outcomes) -> TrialFacts {
    TrialFacts {
        format: 1,
        run: "run".into(),
        cell: "cell".into(),
        trial: 1,
        window_start: 1,
        window_end: u64::MAX,
        workers: 8,
        keys: outcomes.workload.keys(8),
        open_load: false,
        scheduled: None,
        slo_response_ns: None,
        checks: outcomes.workload.checks(),
        counted: Vec::new(),
        agents: vec![AgentFacts {
            agent: 0,
            histories: vec!["history-0.lbh".into()],
            lost: None,
            obituary: None,
            cpu_us: None,
            finished: Some(outcomes.tally.finished()),
            errors: BTreeMap::new(),
            scripts_reloaded: 0,
            requests: None,
            ..AgentFacts::default()
        }],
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
