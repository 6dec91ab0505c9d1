//! How many trials a plan has, and how long they take.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::{Cell, Control, Network, Plan};

impl Plan {
    /// The simulated networks between clients and servers, lowest latency first; empty if clients
    /// connect directly.
    pub fn networks(&self) -> BTreeSet<Network> {
        self.cells.iter().filter_map(|cell| cell.network).collect()
    }

    /// The number of trials of `cell`.
    pub fn trials_of(&self, cell: &Cell) -> u32 {
        if cell.faults.is_empty() {
            self.trials
        } else if cell.choice_test().is_some_and(|test| !test.is_repeated()) {
            1
        } else {
            self.repeat.unwrap_or(self.trials)
        }
    }

    /// The total time for which the run generates load.
    pub fn loaded(&self) -> Duration {
        self.time_of_trials(self.warmup) + self.time_of_controls(Duration::ZERO)
    }

    /// The measured window of `cell`.
    pub fn measure_of(&self, cell: &Cell) -> Duration {
        cell.measure.unwrap_or(self.measure)
    }

    /// The time of all trials, if each takes `extra` besides its measured window.
    pub fn time_of_trials(&self, extra: Duration) -> Duration {
        let cells = self.cells.iter().filter(|cell| cell.head.applicable && !cell.is_on_demand());
        let usual = |cell| self.measure_of(cell).saturating_sub(cell.spare_time());
        cells
            .map(|cell| (usual(cell) + extra).saturating_mul(self.trials_of(cell)))
            .fold(Duration::ZERO, Duration::saturating_add)
    }

    /// The time of all controls, if each takes `extra` besides its load.
    pub fn time_of_controls(&self, extra: Duration) -> Duration {
        self.controls.iter().map(|control| Control::WARMUP + control.measure() + extra).sum()
    }

    /// The time before each trial's load during which the `neighbour` probe measures the idle
    /// server.
    pub fn quiet(&self) -> Duration {
        self.neighbour.map_or(Duration::ZERO, |neighbour| neighbour.quiet)
    }
}
