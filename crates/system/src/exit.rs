//! The exit status of `lockbench`. Only `main.rs` turns it into a process exit.

use std::process::ExitCode;

/// The exit codes of the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// The run completed, and every gate (pass/fail rule) passed.
    Pass,
    /// The run completed, but a gate failed or had no data.
    Gate,
    /// Invalid arguments or scenario. Nothing was sent to any server.
    Usage,
    /// The environment prevented measuring, or a control (a lock with a known verdict) got an
    /// unexpected verdict.
    Environment,
    /// Only part of the run was measured. The results so far were saved.
    Partial,
    /// A bug in lockbench.
    Internal,
    /// Interrupted (Ctrl-C). The results so far were saved.
    Interrupted,
    /// Terminated (SIGTERM). The results so far were saved.
    Terminated,
}

impl Exit {
    /// The numeric exit code.
    pub const fn code(self) -> u8 {
        match self {
            Self::Pass => 0,
            Self::Gate => 1,
            Self::Usage => 2,
            Self::Environment => 3,
            Self::Partial => 4,
            Self::Internal => 70,
            Self::Interrupted => 130,
            Self::Terminated => 143,
        }
    }

    /// Returns the more severe exit. In descending order: internal error, signal, usage,
    /// environment, gate, partial.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        if self.rank() >= other.rank() { self } else { other }
    }

    const fn rank(self) -> u8 {
        match self {
            Self::Pass => 0,
            Self::Partial => 1,
            Self::Gate => 2,
            Self::Environment => 3,
            Self::Usage => 4,
            Self::Terminated => 5,
            Self::Interrupted => 6,
            Self::Internal => 7,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}
