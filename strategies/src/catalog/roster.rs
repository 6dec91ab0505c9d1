//! Lookup by name across regular strategies and deliberately broken ones.

use crate::strategy::Entry;
use crate::{catalog, mutants};

/// Looks up a strategy or a mutant (a deliberately broken lock) by name. Scenarios can name only
/// entries of [`catalog`].
pub fn find(name: &str) -> Option<&'static Entry> {
    catalog::find(name).or_else(|| mutants::find(name).map(|mutant| &mutant.entry))
}
