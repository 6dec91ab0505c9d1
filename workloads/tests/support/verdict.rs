//! Runs the checkers on a test trial's events and the final state of its resource.

use history::aftermath::Aftermath;
use history::trial::{AgentFacts, Check, TrialFacts};
use history::verdict::{Finding, Verdict};
use history::writer::HistoryWriter;
use history::{Header, Origin};
use results::analysis::assemble::assemble;
use results::analysis::checker::History;
use results::checkers::all_findings;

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

/// The verdict of the workload's first checker.
pub(crate) fn verdict(outcomes: &Outcomes) -> Verdict {
    findings(outcomes)[0].verdict
}

/// What each of `checks` finds.
pub(crate) fn findings_of(outcomes: &Outcomes, checks: &[Check]) -> Vec<Finding> {
    all_findings(checks, &history(outcomes))
}

fn facts(outcomes: &Outcomes) -> TrialFacts {
    TrialFacts {
        window_start: 1,
        workers: 8,
        keys: outcomes.workload.keys(8),
        checks: outcomes.workload.checks(),
        agents: vec![AgentFacts {
            histories: vec!["history-0.lbh".into()],
            finished: Some(outcomes.tally.finished()),
            ..AgentFacts::default()
        }],
        ..TrialFacts::new("run", "cell")
    }
}
