//! Formats wire traces for comparison and for the snapshots.

use std::collections::BTreeMap;

/// Collapses consecutive identical calls, each including the commands of its script.
pub(crate) fn once(trace: &str) -> String {
    let mut calls: Vec<String> = Vec::new();
    for line in trace.lines() {
        match calls.last_mut() {
            Some(call) if line.starts_with(' ') => call.extend([line, "\n"]),
            _ => calls.push(format!("{line}\n")),
        }
    }
    calls.dedup();
    calls.concat()
}

/// Counts each call, ignoring the commands of its script. Used when the order of waiters is
/// nondeterministic.
pub(crate) fn counted(trace: &str) -> String {
    let mut calls: BTreeMap<&str, u32> = BTreeMap::new();
    for call in trace.lines().filter(|line| !line.starts_with(' ')) {
        *calls.entry(call).or_default() += 1;
    }
    let calls = calls.iter().map(|(call, times)| format!("{times} x {call}\n"));
    calls.collect::<Vec<_>>().concat()
}

/// Formats one step of a snapshot.
pub(crate) fn block(title: &str, [holder, other]: &[String; 2]) -> String {
    let holder = once(holder);
    let other = once(other);
    let other = if other.is_empty() { other } else { format!("\nthe other:\n\n{other}") };
    format!("# {title}\n{holder}{other}")
}

#[test]
fn call_counts_ignore_commands_inside_scripts() {
    let trace = "EVALSHA A\n  GET A\nDEL A\nEVALSHA A\n  GET A\n  SET A\n".to_owned();
    assert_eq!(counted(&trace), "1 x DEL A\n2 x EVALSHA A\n");
    assert_eq!(once(&trace), trace);
    assert_eq!(once("DEL A\nDEL A\n"), "DEL A\n");
}
