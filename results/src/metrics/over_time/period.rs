//! A part of the window of a trial.

use history::event::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::window::Window;

/// A part of the window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Period {
    pub from_us: u64,
    pub to_us: u64,
}

impl Period {
    /// The part of `window` that lies within `from..to`.
    pub(crate) fn of(window: Window<'_>, from: Nanos, to: Nanos) -> Self {
        Self { from_us: window.offset(from) / 1_000, to_us: window.offset(to) / 1_000 }
    }

    pub const fn length_us(self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }
}
