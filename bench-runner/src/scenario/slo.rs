//! Reads the `slo` block (service level objective).

use std::time::Duration;

use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, choice, duration};
use crate::scenario::syntax::yaml::Node;

/// Returns the response time limit, and the name of the percentile that it applies to.
pub(super) fn read(
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> (Option<Duration>, Option<&'static str>) {
    let Some(mut slo) = Fields::open(node, "slo", errors) else { return (None, None) };
    let response = slo.take("response").and_then(|node| {
        duration("response", Bounds::from(Duration::from_millis(1)), node, errors)
    });

    let names = [
        ("p50", "p50"),
        ("p90", "p90"),
        ("p95", "p95"),
        ("p99", "p99"),
        ("p99.9", "p999"),
        ("p999", "p999"),
    ];
    let percentile =
        slo.take("percentile").and_then(|node| choice("percentile", &names, node, errors));
    slo.finish(errors);
    (response, percentile)
}
