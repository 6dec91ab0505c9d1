//! The arrivals of a cell: a [`Load`], or the list of a replay or a crowd.
//!
//! An assignment describes a list by its *outline*: the load with the same number of arrivals in the
//! same time. `Cell::load` has that outline, which serves to count operations but lacks the peak of a
//! replay.

use std::time::Duration;

use history::arrivals::traffic::Traffic;

use crate::{Arrivals, Cell, Load};

/// The arrival pattern of a cell.
#[derive(Debug, Clone, PartialEq)]
pub enum Pattern {
    /// A closed loop, or a rate over time.
    Basic(Load),
    /// A finite list of arrivals.
    Listed(Traffic),
}

impl Pattern {
    /// The peak in operations per second; `None` for a closed-loop load.
    pub fn highest_rate(&self) -> Option<f64> {
        match self {
            Self::Basic(Load::Closed { .. }) => None,
            Self::Basic(Load::Constant { rate, .. }) => Some(*rate),
            Self::Basic(Load::Ramp { from, to, .. }) => Some(from.max(*to)),
            Self::Basic(Load::Spike { base, peak, .. }) => Some(base.max(*peak)),
            Self::Basic(Load::Steps { rates, .. }) => rates.iter().copied().reduce(f64::max),
            Self::Listed(traffic) => Some(traffic.peak_rate()),
        }
    }

    /// This pattern with `factor` times as many arrivals. A closed loop has no rate to multiply.
    #[must_use]
    pub fn times(self, factor: f64) -> Self {
        let mut load = match self {
            Self::Listed(traffic) => {
                return Self::Listed(traffic.at_rate(factor * traffic.mean_rate()));
            }
            Self::Basic(load) => load,
        };

        let rates = match &mut load {
            Load::Closed { .. } => Vec::new(),
            Load::Constant { rate, .. } => vec![rate],
            Load::Ramp { from, to, .. } => vec![from, to],
            Load::Spike { base, peak, .. } => vec![base, peak],
            Load::Steps { rates, .. } => rates.iter_mut().collect(),
        };
        for rate in rates {
            *rate *= factor;
        }
        Self::Basic(load)
    }
}

/// The load that comes closest to `traffic`.
pub fn outline(traffic: &Traffic) -> Load {
    Load::Spike {
        base: 0.0,
        peak: traffic.mean_rate(),
        at: Duration::ZERO,
        lasts: traffic.span(),
        arrivals: Arrivals::Poisson,
    }
}

impl Cell {
    pub fn pattern(&self) -> Pattern {
        self.traffic().map_or_else(|| Pattern::Basic(self.load.clone()), Pattern::Listed)
    }

    /// Changes its load. Its id and the `load` in its options stay as the scenario has them.
    pub fn set_pattern(&mut self, pattern: Pattern) {
        match pattern {
            Pattern::Basic(load) => {
                self.head.options.traffic = None;
                self.load = load;
            }
            Pattern::Listed(traffic) => {
                self.load = outline(&traffic);
                self.head.options.traffic = Some(traffic);
            }
        }
    }

    /// Its replay or its crowd, if it has one.
    pub fn traffic(&self) -> Option<Traffic> {
        self.head.options.traffic.clone()
    }
}
