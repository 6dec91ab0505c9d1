//! What the values of a scenario look like, as JSON Schema.

use history::arrivals::query::{CountPer, DateOrder, DecimalMark, Denied, TimeAt, WorkUnit};
use history::arrivals::traffic::Copies;
use history::arrivals::visits::VISITS_MAX;
use plan::timers::{self, Timer};
use serde_json::{Value, json};
use servers::backends::service::Entry;
use strategies::strategy::BackendKind;

const UNITS: &str =
    "[0-9.]+ ?(ns|us|µs|ms|s|sec|m|min|h|d)( ?[0-9.]+ ?(ns|us|µs|ms|s|sec|m|min|h|d))*";

/// A mapping that has no keys but those of `properties`, and at least those in `required`.
pub(crate) fn mapping(properties: &Value, required: &[&str]) -> Value {
    let mut schema = json!({ "type": "object", "properties": properties });
    if !required.is_empty() {
        schema["required"] = required.into();
    }
    schema["additionalProperties"] = false.into();
    schema
}

/// A duration with its unit.
pub(crate) fn duration() -> Value {
    json!({ "type": "string", "pattern": format!("^{UNITS}$") })
}

/// A duration, or a multiple of the lease or of the work.
pub(crate) fn length() -> Value {
    json!({ "type": "string", "pattern": format!("^{UNITS}$|^[0-9.]+ ?x ?(lease|work)$") })
}

/// A rate, such as `800/s`.
pub(crate) fn rate() -> Value {
    json!({ "type": "string", "pattern": "^[0-9.]+ ?/ ?(s|m|min|h)$" })
}

fn factor() -> Value {
    json!({ "anyOf": [
        { "type": "string", "pattern": "^[0-9.]+ ?x?$" },
        { "type": "number", "exclusiveMinimum": 0, "maximum": 1_000_000 }
    ] })
}

fn names<T>(choices: &[(&str, T)]) -> Value {
    json!({ "enum": choices.iter().map(|(name, _)| *name).collect::<Vec<_>>() })
}

/// The option blocks of the loads, by name.
pub(crate) fn load_blocks() -> Value {
    let text = json!({ "type": "string" });
    let cell = ["string", "number", "boolean"];
    let moment = json!({ "type": ["string", "number"] });
    json!({
        "closed": mapping(
            &json!({ "think": length(), "spread": { "enum": ["none", "jitter", "exponential"] } }),
            &[],
        ),
        "constant": scheduled(&json!({ "rate": rate() }), &["rate"]),
        "ramp": scheduled(&json!({ "from": rate(), "to": rate() }), &["from", "to"]),
        "spike": scheduled(
            &json!({
                "base": rate(),
                "peak": rate(),
                "times": factor(),
                "at": duration(),
                "for": duration()
            }),
            &["base", "for"],
        ),
        "steps": scheduled(
            &json!({
                "rates": { "type": "array", "items": rate(), "minItems": 1, "maxItems": 100 },
                "each": duration()
            }),
            &["rates", "each"],
        ),
        "replay": mapping(
            &json!({
                "file": { "anyOf": [text, { "type": "array", "items": text, "minItems": 1 }] },
                "log-format": text,
                "time": text,
                "time-at": names(TimeAt::NAMED),
                "duration": text,
                "where": { "type": "object", "additionalProperties": { "type": cell } },
                "key": text,
                "key-in": text,
                "families": { "type": "array", "items": text, "minItems": 1 },
                "denied": names(Denied::NAMED),
                "work": text,
                "count": text,
                "busiest": duration(),
                "hardest": duration(),
                "from": moment,
                "to": moment,
                "dates": names(DateOrder::NAMED),
                "decimal": names(DecimalMark::NAMED),
                "work-unit": names(WorkUnit::NAMED),
                "duration-unit": names(WorkUnit::NAMED),
                "count-per": names(CountPer::NAMED),
                "interval": duration(),
                "scale": factor(),
                "copies": names(Copies::NAMED)
            }),
            &["file"],
        ),
        "crowd": mapping(
            &json!({
                "users": { "type": "integer", "minimum": 1, "maximum": VISITS_MAX },
                "within": duration()
            }),
            &["users", "within"],
        ),
    })
}

fn scheduled(keys: &Value, required: &[&str]) -> Value {
    let mut properties = keys.clone();
    properties["arrivals"] = json!({ "enum": ["uniform", "poisson"] });
    mapping(&properties, required)
}

/// One Redis server: managed, or an address.
pub(crate) fn backend() -> Value {
    json!({ "anyOf": [
        { "const": "managed" },
        managed_redis(json!({})),
        url(),
        address()
    ] })
}

/// A Redis master with replicas.
pub(crate) fn replicated() -> Value {
    let mut sentinels = address();
    sentinels["properties"]["address"] = false.into();
    sentinels["properties"]["sentinels"] = json!({ "type": "array", "items": url() });
    sentinels["properties"]["master"] = json!({ "type": "string" });
    sentinels["required"] = json!(["sentinels", "master"]);
    json!({ "anyOf": [
        { "const": "managed" },
            sentinels,
        managed_redis(with_timers(BackendKind::RedisReplicated, json!({
            "replicas": { "type": "integer", "minimum": 1, "maximum": 4 },
            "sentinels": { "enum": [0, 3] }
        })))
    ] })
}

/// A Redis Cluster.
pub(crate) fn cluster() -> Value {
    let seeds = json!({ "anyOf": [url(), { "type": "array", "items": url() }] });
    let mut external = address();
    external["properties"]["address"] = seeds.clone();
    json!({ "anyOf": [
        { "const": "managed" },
            seeds,
            external,
        managed_redis(with_timers(BackendKind::RedisCluster, json!({
            "promotion": { "enum": ["automatic", "operator"] }
        })))
    ] })
}

/// Several Redis servers: managed, or an address for each.
pub(crate) fn quorum() -> Value {
    let nodes = json!({ "type": "integer", "minimum": 3, "maximum": 9 });
    json!({ "anyOf": [
        { "const": "managed" },
        managed_redis(json!({ "nodes": nodes })),
        {
            "type": "array",
            "items": { "anyOf": [url(), address()] },
            "minItems": 3,
            "maxItems": 9
        }
    ] })
}

/// The servers of a backend other than Redis: managed, or an address.
pub(crate) fn service(entry: &Entry) -> Value {
    json!({ "anyOf": [
        { "const": "managed" },
        managed(&with_timers(entry.kind, json!({ "nodes": { "enum": entry.sizes } }))),
        url(),
        address()
    ] })
}

fn with_timers(kind: BackendKind, mut properties: Value) -> Value {
    for Timer { name, range: (least, most), .. } in timers::of(kind) {
        properties[name] = json!({ "type": "integer", "minimum": least, "maximum": most });
    }
    properties
}

/// The `managed` block of a Redis topology: its own `properties`, plus those that every managed
/// Redis takes.
fn managed_redis(mut properties: Value) -> Value {
    properties["persistence"] = json!({ "enum": ["none", "aof-everysec", "aof-always"] });
    properties["binary"] = json!({ "type": "string" });
    properties["config"] = json!({ "type": ["string", "object"] });
    managed(&properties)
}

fn managed(properties: &Value) -> Value {
    mapping(&json!({ "managed": mapping(properties, &[]) }), &["managed"])
}

fn url() -> Value {
    json!({ "type": "string", "pattern": "[:./,$]|^localhost$" })
}

fn address() -> Value {
    let text = json!({ "type": "string" });
    let tls = json!({ "ca": text, "cert": text, "key": text, "server-name": text });
    let ceiling = json!({
        "operations": rate(),
        "connections": { "type": "integer", "minimum": 1, "maximum": 100_000 }
    });
    let properties = json!({
        "address": text,
        "username": text,
        "password": text,
        "tls": mapping(&tls, &[]),
        "disposable": { "type": "boolean" },
        "ceiling": mapping(&ceiling, &["operations", "connections"])
    });
    mapping(&properties, &["address"])
}
