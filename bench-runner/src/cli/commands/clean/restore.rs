//! Rebuilds from `plan.json` as much of a plan as clean-up needs, for a run whose saved scenario is
//! unusable.

use anyhow::{Context as _, Result};
use itertools::Itertools;
use plan::{Backends, Ceiling, Cell, Control, Keep, Plan, RedisBackend, ServiceBackend};
use serde::Deserialize;
use serde_json::Value;
use strategies::catalog::roster;
use strategies::strategy::{BackendKind, ServerAddress};
use trials::fleet::protocol::FaultOrder;

use crate::run::cleanup::external_servers;
use crate::scenario::Scenario;
use crate::scenario::backends::WantedBackends;

/// Rebuilds the plan from the `saved` JSON, with only its external servers. Saved addresses have no
/// credentials, so the credentials are taken from the `backends` block of the `damaged` scenario
/// text, as far as that block parses.
pub(super) fn plan(saved: &Value, damaged: &str) -> Result<Plan> {
    let known = addresses(damaged);
    let list = |name: &str| saved[name].as_array().into_iter().flatten();
    let control = |it: &Value| {
        anyhow::Ok(Control { cell: cell(&it["cell"], &known)?, guilty: it["guilty"] == true })
    };

    Ok(Plan {
        name: field(saved, "name")?,
        slug: field(saved, "slug")?,
        seed: field(saved, "seed")?,
        prefix: field(saved, "prefix")?,
        own_clocks: false,
        warmup: field(saved, "warmup")?,
        server_warmup: field(saved, "server_warmup").unwrap_or_default(),
        measure: field(saved, "measure")?,
        trials: field(saved, "trials")?,
        repeat: field(saved, "repeat")?,
        keep: Keep::All,
        slo_response: field(saved, "slo_response")?,
        neighbour: None,
        cells: list("cells").map(|it| cell(it, &known)).try_collect()?,
        controls: list("controls").map(control).try_collect()?,
        backends: backends(&saved["backends"], &known)?,
        gates: field(saved, "gates")?,
        default_gates: saved["default_gates"] == true,
        left_out: None,
        warnings: Vec::new(),
        effective: field(saved, "effective")?,
    })
}

fn field<'a, T: Deserialize<'a>>(saved: &'a Value, name: &str) -> Result<T> {
    T::deserialize(&saved[name]).with_context(|| format!("invalid `{name}`"))
}

/// The addresses, with their credentials, in the `backends` block of the `damaged` scenario text.
fn addresses(damaged: &str) -> Vec<ServerAddress> {
    let is_inner = |line: &&str| line.is_empty() || line.starts_with([' ', '#']);
    let mut lines = damaged.lines().skip_while(|it| !it.starts_with("backends:"));
    let block = lines.next().into_iter().chain(lines.take_while(is_inner)).join("\n");

    let scenario = Scenario::parse("", &block, &|name| std::env::var(name).ok());
    let backends = scenario.backends.resolve(|_| true);
    backends.specs().flat_map(|(_, spec)| spec.external().to_vec()).map(|it| it.address).collect()
}

fn cell(saved: &Value, known: &[ServerAddress]) -> Result<Cell> {
    let mut cell = Cell::deserialize(saved).context("invalid cell")?;

    // `Cell` does not deserialise the fields below.
    let faults: Vec<FaultOrder> = field(saved, "faults")?;
    cell.faults = faults.into_iter().map(FaultOrder::resolve).try_collect()?;
    cell.needs = match field(&cell.head.options.strategy, "backend")? {
        Some(home) => vec![BackendKind::named(home)?],
        None => roster::find(&cell.strategy.name).map_or_default(|it| it.needs.to_vec()),
    };
    cell.backends = saved.get("backends").map(|it| backends(it, known)).transpose()?;
    Ok(cell)
}

fn backends(saved: &Value, known: &[ServerAddress]) -> Result<Backends> {
    let mut backends = WantedBackends::default().resolve(|_| false);
    for (name, server) in external_servers(saved) {
        let shown: String = field(server, "address")?;
        let address = known.iter().find(|address| address.to_string() == shown).cloned();
        let address = address.unwrap_or_else(|| ServerAddress::new(shown));

        let ceiling = match &server["ceiling"] {
            Value::Null => None,
            ceiling => Some(Ceiling {
                operations: field(ceiling, "operations")?,
                connections: field(ceiling, "connections")?,
            }),
        };
        let disposable = server["disposable"] == true;

        let redis = RedisBackend::Address { address: address.clone(), disposable, ceiling };
        match BackendKind::named(name)? {
            BackendKind::Redis => backends.redis = Some(redis),
            BackendKind::RedisQuorum => backends.redis_quorum.push(redis),
            BackendKind::Witness => backends.witness = redis,
            kind => {
                let service = ServiceBackend::Address { address, disposable, ceiling };
                backends.services.insert(kind, service);
            }
        }
    }
    Ok(backends)
}
