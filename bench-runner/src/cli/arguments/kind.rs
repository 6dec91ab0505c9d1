//! The categories of `lockbench list`.

use clap::ValueEnum;

/// Kinds of things that have a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kind {
    /// Lock algorithms, and controls with a known verdict.
    Strategies,
    /// Work performed under the lock.
    Workloads,
    /// Arrival patterns of operations.
    Loads,
    /// Client behaviour under the lock.
    Callers,
    /// Resource-side protection.
    Guards,
    /// Faults that can be injected.
    Faults,
    /// Metrics available to gates.
    Gates,
    /// Columns of the results table.
    Columns,
    /// Report formats.
    Reports,
    /// Built-in scenarios, for `lockbench init --from`.
    Scenarios,
}

impl Kind {
    /// The kinds that `explain` and a plain `list` cover, in order.
    pub(crate) const ALL: [Self; 9] = [
        Self::Strategies,
        Self::Workloads,
        Self::Loads,
        Self::Callers,
        Self::Guards,
        Self::Faults,
        Self::Gates,
        Self::Columns,
        Self::Reports,
    ];

    /// Its name on the command line.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Strategies => "strategies",
            Self::Workloads => "workloads",
            Self::Loads => "loads",
            Self::Callers => "callers",
            Self::Guards => "guards",
            Self::Faults => "faults",
            Self::Gates => "gates",
            Self::Columns => "columns",
            Self::Reports => "reports",
            Self::Scenarios => "scenarios",
        }
    }
}
