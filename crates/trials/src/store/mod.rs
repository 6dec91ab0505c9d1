//! Run directories and other saved state.
//!
//! A run writes its files through a `RunDirectory`, which locks the folder against other lockbench
//! processes and replaces each file atomically. The offline commands read the folder as a
//! `SavedRun`, and `traces.rs` rebuilds the trace of a violation from its histories. The score of
//! the selftest belongs to a build, so it is kept in the user's cache instead.
//!
//! The files of a trial, in `cells/<cell>/<trial>/`:
//!
//! - `history-<instance>.lbh`: the history, compressed once its trial is checked; `keep:
//!   violations` deletes those of clean trials
//! - `trial.json`: window, workers, keys, checks, agents, faults, server cost and host events;
//!   first written when load starts, so a killed trial can be checked as truncated
//! - `schedule.json`: the planned injections, if the cell has faults: `fault`, its `index` in the
//!   combination, `at_ns` from the start of the measured window, `for_ns` and `point`
//! - `aftermath.json`: the final state of the protected resource, and leftover lock objects
//! - `check-errors.json`: the errors of reading that state, if there were any
//! - `open-checks.json`: further checks and their parameters, if the workload has any that
//!   `trial.json` cannot name
//! - `application.json`: for an application, its promise, and the rows that its queries returned or
//!   the rebuilds of its cache
//! - `driver-digests.json`: for a driver, the digests of the code that it loaded
//! - `fresh-client.json`: for a driver, the attempts of a new client after the trial
//! - `neighbour.json`: probe latencies, if the scenario has a `neighbour`
//! - `result.json`, `latency.hlog`: verdicts and metrics; an `HdrHistogram` V2 interval log
//! - `wire.jsonl`: the commands and replies, with `--trace-wire`; deleted with the histories
//! - `agent-<number>.log`: the agent's standard error
//! - `stop.json`: the rule of `stop-on` that ended the load, if one did
//! - `replaced`: marks a trial that ended early with a violation or a stop, once the run is resumed
//! - `uncleaned` or `cleaned`: whether its keys may still be on the servers, for `clean`

pub mod audits;
pub mod experiments;
pub mod run_directory;
pub mod saved_run;
pub mod selftest_score;
mod traces;
