//! A scenario with `alternatives`, whose first strategy is the lock that the user has now.

use serde_json::json;
use strategies::strategy::BackendKind;

use crate::scenario::backends::homes;
use crate::scenario::editable::{Editable, node};
use crate::scenario::syntax::yaml::Shape;

const ALTERNATIVES: &str = "alternatives";

/// Makes the alternatives of `file` its further strategies, and returns whether it has any.
pub(super) fn add_alternatives(file: &mut Editable<'_>) -> bool {
    if file.get(ALTERNATIVES).is_none() {
        return false;
    }
    file.append(ALTERNATIVES, "strategies");

    // A lock in production has replicas, unless the scenario describes its server.
    let first = file.names("strategies").first().and_then(|name| strategies::catalog::find(name));
    let has_server =
        file.get("backends").is_some_and(|it| it.get(BackendKind::Redis.name()).is_some());
    if first.is_some_and(|entry| entry.needs == [BackendKind::Redis]) && !has_server {
        file.add_to_first_strategy(homes::KEY, &node(&BackendKind::RedisReplicated.name().into()));
    }

    // The others may have no watchdog, and get the leases of their libraries.
    let lease = file.get("lock").and_then(|lock| lock.get("lease"));
    if lease.is_some_and(|lease| lease.get("renewed").is_some())
        && let Some(lease) = file.take("lock", "lease")
    {
        file.add_to_first_strategy("lease", &lease);
    }

    // One instance fails in the tests, so there must be another.
    let instances = file.get("clients").and_then(|clients| clients.get("instances"));
    if instances.is_some_and(|it| matches!(&it.shape, Shape::Scalar(count) if count.text == "1")) {
        file.set(&json!({ "clients": { "instances": 2 } }));
    }
    true
}
