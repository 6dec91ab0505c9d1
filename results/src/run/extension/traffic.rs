//! The replay or the crowd of a cell, which its options carry beside the `load` as written.

use crate::arrivals::traffic::{Crowd, Traffic};
use crate::run::cell::CellHead;
use crate::run::extension::keyed::Extension;

impl Extension for Traffic {
    const KEY: &str = "traffic";
    type Data = Self;
}

impl CellHead {
    /// Its crowd, if that is its load.
    pub(crate) fn crowd(&self) -> Option<Crowd> {
        match Traffic::of(&self.options)? {
            Traffic::Crowd(crowd) => Some(crowd),
            Traffic::Replay(_) => None,
        }
    }
}
