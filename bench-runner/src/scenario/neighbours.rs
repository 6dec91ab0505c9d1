//! Reads `neighbour`: a light extra client that measures the lock server's latency during the load.

use std::time::Duration;

use plan::neighbour::{MOST, Neighbour};

use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, duration, rate};
use crate::scenario::syntax::yaml::Node;

/// The minimum of `quiet`, the baseline measurement before the load. A shorter one has too few
/// samples.
const QUIET_MIN: Duration = Duration::from_millis(100);
/// The maximum of `quiet`. A longer baseline would delay each trial unreasonably.
const QUIET_MAX: Duration = Duration::from_hours(1);

/// Reads the `neighbour` block.
pub(crate) fn read_neighbour(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Neighbour> {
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
        && let Some(quiet) =
            duration("quiet", Bounds { min: QUIET_MIN, max: QUIET_MAX }, node, errors)
    {
        neighbour.quiet = quiet;
    }

    fields.finish(errors);
    Some(neighbour)
}
