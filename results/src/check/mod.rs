//! Checks and measures one saved trial.
//!
//! [`check_trial`](checked_trial::check_trial) needs only the trial's directory, so it can run
//! again offline. It reads the histories once, and passes each operation to the [`collector`] and
//! the other tallies while the holds and waits are assembled. The checkers then run on that history
//! or, for an application, on its requests and its `HttpRecord`.
//!
//! A checker sees only the history, so later steps adjust its finding. They withhold the verdict
//! `valid` if no fault tested the lock (`faulted`), if the window served no request (`unserved`),
//! or if the clocks were unreliable. Others add what a new client found after the trial
//! ([`fresh_client`]), or give an `unknown` verdict a better reason. The outcome is a
//! [`TrialResult`](trial_result::TrialResult), which is saved with its histograms ([`hdr_log`]).

mod account;
pub mod advice;
mod attribution;
pub mod check_errors;
pub mod checked_trial;
pub mod collector;
mod consistency;
pub(crate) mod failures;
mod fairness;
mod faulted;
pub mod fresh_client;
pub(crate) mod handoff;
pub mod hdr_log;
mod hosts;
mod impact;
pub mod neighbour;
mod opportunity;
pub mod over_time;
mod periods;
pub(crate) mod recovery;
pub(crate) mod series;
pub mod trial_result;
mod unserved;
