//! Reads the block `network`, which adds latency.

use std::time::Duration;

use plan::Network;

use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, duration, show};
use crate::scenario::syntax::yaml::Node;

/// The bounds of `rtt`. Below the minimum, the proxy's own overhead dominates; above the maximum,
/// connecting alone takes seconds.
const RTT: Bounds = Bounds { min: Duration::from_micros(100), max: Duration::from_millis(250) };

/// The bounds of `peer-rtt`. More would come close to the election timeouts of managed servers.
const PEER_RTT: Bounds = Bounds { min: Duration::ZERO, max: Duration::from_millis(100) };

/// Reads the `network` block.
pub(crate) fn read_network(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Network> {
    let mut fields = Fields::open(node, "network", errors)?;
    let peer_rtt = fields
        .take("peer-rtt")
        .map(|node| duration("peer-rtt", PEER_RTT, node, errors).unwrap_or_default());

    // With `peer-rtt`, `rtt` is optional.
    let rtt_node = if peer_rtt.is_some() {
        fields.take("rtt")
    } else {
        fields.need("rtt", || {
            ValidationError::at(node.place, "network has no `rtt`")
                .remedy("write network: { rtt: 1ms }, or omit `network`")
        })
    };
    let rtt = match rtt_node {
        Some(node) => duration("rtt", RTT, node, errors),
        None if peer_rtt.is_some() => Some(Duration::ZERO),
        None => None,
    };

    let bounds = Bounds { min: Duration::ZERO, max: RTT.max };
    let jitter_node = fields.take("jitter");
    let jitter =
        jitter_node.map_or(Some(Duration::ZERO), |node| duration("jitter", bounds, node, errors));
    fields.finish(errors);

    let network = Network { rtt: rtt?, jitter: jitter?, apart: false, peer_rtt };
    if let Some(node) = jitter_node
        && network.jitter > network.rtt
    {
        errors.push(
            ValidationError::at(
                node.place,
                format!(
                    "a jitter of {} is more than the round trip of {}",
                    show(network.jitter),
                    show(network.rtt)
                ),
            )
            .remedy("jitter must not exceed rtt: a round trip takes rtt plus or minus jitter"),
        );
        return None;
    }
    Some(network)
}
