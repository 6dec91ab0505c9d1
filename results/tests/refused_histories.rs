//! Histories that a trial lists but that must be rejected.

use std::path::Path;

use history::aftermath::Aftermath;
use history::trial::TrialFacts;
use history::writer::HistoryWriter;
use history::{Header, HistoryError};
use results::analysis::assemble::{assemble, events};

use crate::facts;
use crate::header::header;

/// The histories of a trial without events, one per boot.
fn save(directory: &Path, boots: &[&str]) -> TrialFacts {
    let mut names = Vec::new();
    for (instance, boot_id) in (0..).zip(boots) {
        let header = Header { boot_id: (*boot_id).to_owned(), ..header(instance) };
        let name = format!("history-{instance}.lbh");
        HistoryWriter::create(&directory.join(&name), &header).unwrap().finish().unwrap();
        names.push(name);
    }
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    facts::of(&names, 1)
}

fn refused(directory: &Path, facts: &TrialFacts) -> HistoryError {
    assert!(events(directory, facts).is_err());
    assemble(directory, facts, Aftermath::default(), &mut |_| {}).unwrap_err()
}

#[test]
fn histories_of_another_boot_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let facts = save(directory.path(), &["one", "two"]);
    let error = refused(directory.path(), &facts);
    assert!(matches!(error, HistoryError::ClocksDiffer { .. }), "{error}");
}

#[test]
fn the_history_of_another_trial_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let facts = save(directory.path(), &["one"]);
    let others = [
        TrialFacts { run: "silver".to_owned(), ..facts.clone() },
        TrialFacts { cell: "redis-lua".to_owned(), ..facts.clone() },
        TrialFacts { trial: 2, ..facts },
    ];
    for facts in others {
        let error = refused(directory.path(), &facts);
        assert!(matches!(error, HistoryError::OtherTrial { .. }), "{error}");
    }
}

#[test]
fn paths_outside_the_trial_directory_are_rejected() {
    let directory = tempfile::tempdir().unwrap();
    for name in ["../h.lbh", "/etc/passwd", "./h.lbh"] {
        let error = refused(directory.path(), &facts::of(&[name], 1));
        assert!(matches!(error, HistoryError::Outside { .. }), "{name}");
    }
}
