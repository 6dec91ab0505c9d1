//! Validates the `backend` option of a strategy, and determines which backends the strategy needs.

use strategies::redis::client::slot::slot_of;
use strategies::strategy::{BackendKind, Entry, Strategy};

use crate::scenario::axes::Wanted;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::yaml::{Node, Shape};

/// The backends that the lock of `wanted` uses: those of its catalogue entry, or the one that
/// `backend` selects. Fails if the lock cannot run on that one.
pub(crate) fn needs(entry: &Entry, wanted: &Wanted) -> Result<Vec<BackendKind>, ValidationError> {
    let kind = wanted.options.as_ref().and_then(|it| it.get("kind"));
    if let Some(Node { shape: Shape::Scalar(kind), place }) = kind
        && entry.quorum_kind() == Some(&*kind.text)
    {
        let quorum = wanted.home.as_ref().filter(|it| it.value == BackendKind::RedisQuorum);
        return quorum.map(|it| vec![it.value]).ok_or_else(|| {
            ValidationError::at(*place, format!("kind {} needs independent servers", kind.text))
                .remedy("set `backend: redis-quorum`")
        });
    }

    let Some(home) = &wanted.home else { return Ok(entry.needs.to_vec()) };
    if entry.runs_on(home.value) {
        return Ok(vec![home.value]);
    }
    Err(unsupported_backend(entry, home))
}

/// The error for a lock that cannot run on the backend `home`.
fn unsupported_backend(entry: &Entry, home: &Placed<BackendKind>) -> ValidationError {
    let name = entry.name;
    let needs_quorum = entry.needs.contains(&BackendKind::RedisQuorum);
    let takes_one_server = needs_quorum && entry.runs_on(BackendKind::Redis);
    if needs_quorum && !takes_one_server {
        let problem = if home.value == BackendKind::RedisCluster {
            format!(
                "in a Cluster each key belongs to one master, so all votes of {name} would come from one server"
            )
        } else {
            format!(
                "{name} on {} would get all its votes from one master, a single point of failure",
                home.value.name()
            )
        };
        return ValidationError::at(home.place, problem)
            .remedy("it needs independent servers: remove `backend`");
    }

    let kinds = entry.needs.iter().chain(takes_one_server.then_some(&BackendKind::Redis));
    let needed: Vec<&str> = kinds.map(|kind| kind.name()).collect();
    let needed = needed.join(", ");
    let problem = if needed.is_empty() {
        format!("{name} does not use a server")
    } else {
        format!("{name} runs only on {needed}")
    };
    ValidationError::at(home.place, problem).remedy("remove `backend`")
}

/// Returns a validation error if `wanted` selects a Cluster and the keys of one lock hash to
/// different slots. A script or transaction can access only one slot, so such a lock cannot work
/// there.
pub(crate) fn scattered(wanted: &Wanted, strategy: &dyn Strategy) -> Option<ValidationError> {
    let home = wanted.home.as_ref().filter(|home| home.value == BackendKind::RedisCluster)?;
    let objects = strategy.objects("LOCK");
    let lock = objects.first()?;
    let apart = objects.iter().find(|object| slot_of(object) != slot_of(lock))?;

    let name = wanted.name;
    let problem = format!(
        "{name} uses {apart} as well as its lock key {lock}, and in a Cluster they may be on different servers"
    );
    Some(
        ValidationError::at(home.place, problem).remedy("remove `backend`, or choose another lock"),
    )
}
