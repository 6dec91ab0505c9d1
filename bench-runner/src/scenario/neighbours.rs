//! Reads `neighbour`: the probe that runs against the lock server alongside the load.

use std::time::Duration;

use crate::plan::neighbour::{MOST, Neighbour};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, duration, rate};
use crate::scenario::syntax::yaml::Node;

/// A shorter baseline has too few samples.
const SHORTEST: Duration = Duration::from_millis(100);
/// A longer baseline would delay each trial unreasonably.
const LONGEST: Duration = Duration::from_hours(1);

/// The block `neighbour`.
pub fn read_neighbour(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Neighbour> {
    let mut fields = Fields::open(node, "neighbour", errors)?;
    let mut neighbour = Neighbour { rate: 100.0, quiet: Duration::from_secs(1) };
    if let Some(node) = fields.take("rate")
        && let Some(rate) = rate("rate", node, errors)
    {
        if rate > MOST {
            errors.push(
                ValidationError::at(node.place, "the neighbour rate is too high for a probe")
                    .remedy(format!("use at most {MOST}/s")),
            );
        }
        neighbour.rate = rate;
    }
    if let Some(node) = fields.take("quiet")
        && let Some(quiet) = duration("quiet", Bounds { min: SHORTEST, max: LONGEST }, node, errors)
    {
        neighbour.quiet = quiet;
    }
    fields.finish(errors);
    Some(neighbour)
}
