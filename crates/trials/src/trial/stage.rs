//! The servers, output directory and settings that a trial runs with.

use std::path::{Path, PathBuf};
use std::time::Duration;

use results::run::scenario::EffectiveScenario;
use system::failure::Failure;
use system::signals::Signals;
use system::terminal;
use text::escape::shell;
use text::message::text;

use crate::store::run_directory::RunDirectory;
use crate::testbed::Testbed;
use crate::trial::monitor::View;
use crate::trial::neighbour::Neighbour;
use crate::trial::progress::Display;

/// Everything that a series of trials on the same servers needs.
#[derive(Debug)]
pub struct Stage<'a> {
    /// Where results go.
    pub directory: &'a RunDirectory,
    /// The servers.
    pub testbed: Testbed,
    /// The binary that generates load.
    pub program: PathBuf,
    /// Interrupt requests from the user.
    pub signals: Signals,
    /// The progress display.
    pub display: Display,
    /// The response time limit of the SLO.
    pub slo_response: Option<Duration>,
    /// The effective scenario.
    pub scenario: EffectiveScenario,
    /// The settings for measuring the latency of unrelated requests to the lock server, if enabled.
    pub neighbour: Option<Neighbour>,
    /// How far the monotonic clock steps back between cores, in nanoseconds; 0 if it could not be
    /// measured.
    pub clock_step_back_ns: u64,
}

/// The fields of a [`Stage`], borrowed for one trial. A run with several testbeds passes the one of
/// the trial's cell.
pub struct TrialContext<'a> {
    pub directory: &'a RunDirectory,
    pub testbed: &'a mut Testbed,
    pub program: &'a Path,
    pub signals: &'a mut Signals,
    pub display: &'a mut Display,
    pub slo_response: Option<Duration>,
    /// The effective scenario.
    pub scenario: &'a EffectiveScenario,
    pub neighbour: Option<Neighbour>,
    pub clock_step_back_ns: u64,
}

impl Stage<'_> {
    pub(super) fn context(&mut self) -> TrialContext<'_> {
        TrialContext {
            directory: self.directory,
            testbed: &mut self.testbed,
            program: &self.program,
            signals: &mut self.signals,
            display: &mut self.display,
            slo_response: self.slo_response,
            scenario: &self.scenario,
            neighbour: self.neighbour,
            clock_step_back_ns: self.clock_step_back_ns,
        }
    }
}

impl TrialContext<'_> {
    pub(super) const fn view(&mut self) -> View<'_> {
        View { testbed: self.testbed, signals: self.signals, display: self.display }
    }

    /// Tells the user that the keys of `what` could not be deleted.
    pub fn warn_of_keys(&self, what: &str, error: &anyhow::Error) {
        let why = format!("{error:#}");
        let path = shell(self.directory.path().display());
        terminal::warn(&text!("run-keys-left", what, why, path));
    }
}

/// The result of `work`, unless the user interrupts first. `before` completes the error message
/// that says at which point the run was stopped.
pub async fn interruptible<T>(
    mut signals: Signals,
    before: &str,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    tokio::select! {
        biased;
        done = Box::pin(work) => done,
        exit = signals.stop() => Err(Failure { exit, error: anyhow::anyhow!(text!("stopped-before", what = before)) }),
    }
}
