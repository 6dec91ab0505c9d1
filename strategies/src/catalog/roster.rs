//! Every lock of this build by name: those that people choose, and those that are broken on purpose.

use crate::strategy::Entry;
use crate::{catalog, mutants};

/// The entry of that name in either catalogue. What a scenario may name is in [`catalog`] alone.
pub fn find(name: &str) -> Option<&'static Entry> {
    catalog::find(name).or_else(|| mutants::find(name).map(|mutant| &mutant.entry))
}
