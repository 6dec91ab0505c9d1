//! Keeps a scenario and its application in the databases that they were given on external servers.
//!
//! A SQL server decides that itself: `rights` refuses an account that could change another
//! database. Redis has no such accounts, so `check` rejects a statement that names another one.
//!
//! Under `isolate`, a `Confinement` extends both to the application's processes. They log in to a
//! SQL server only with the account that was checked, and name no other database of Redis.

pub(crate) mod confinement;
pub(crate) mod databases;
pub(super) mod rights;

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use proxy::tap::screen::redis::databases_named;
use strategies::application::setup::SchemaStep;
use strategies::strategy::{BackendKind, ServerAddress};
use text::message::text;
use workloads::http::statements::Statement;

use self::databases::{ANY, GivenDatabases, has_databases, line_with, own_database};
use crate::schema::redis_statement;

/// An external server, and the databases on it that a run may write to.
pub struct WrittenDatabases {
    pub backend: BackendKind,
    pub address: ServerAddress,
    /// Names, and the patterns of `other-databases`.
    pub databases: BTreeSet<String>,
}

/// The file that a plan was read from.
#[derive(Clone, Copy)]
pub struct ScenarioFile<'a> {
    pub path: &'a str,
    pub text: &'a str,
}

impl ScenarioFile<'_> {
    /// Where `statement` is written. YAML may have escaped or folded it, and then only its option
    /// is known.
    fn place(self, statement: &Statement) -> String {
        let wanted = statement.text.lines().next().unwrap_or_default().trim();
        let found = self
            .text
            .lines()
            .position(|written| !written.trim_start().starts_with('#') && written.contains(wanted));
        let number = found.map_or_default(|index| format!(":{}", index + 1));
        format!("{}{number} (`{}`)", self.path, statement.option)
    }
}

/// What each application of `plan` is given on each of its external servers.
pub(super) fn given_databases(plan: &Plan) -> Vec<GivenDatabases> {
    let mut all = Vec::new();
    for cell in plan.resolved() {
        let Some((application, _)) = cell.application() else { continue };
        for (backend, address) in external_servers(plan, &cell) {
            let given = GivenDatabases { application: application.clone(), backend, address };
            if !all.contains(&given) {
                all.push(given);
            }
        }
    }
    all
}

/// Returns the databases on external servers that `plan` may write to. Fails if a Redis statement
/// names another, or if an isolated application could not be kept in them.
pub(super) fn check(plan: &Plan, scenario: ScenarioFile<'_>) -> Result<Vec<WrittenDatabases>> {
    let mut written = Vec::new();
    for cell in plan.resolved() {
        for (backend, address) in external_servers(plan, &cell) {
            let mut databases = BTreeSet::from([own_database(&address)]);
            if let Some((application, workload)) = cell.application() {
                let application = application.clone();
                let given = GivenDatabases { application, backend, address: address.clone() };
                check_redis(&given, &workload.statements, scenario)?;
                check_unseen(&given)?;
                databases.extend(given.others().cloned());
            }
            written.push(WrittenDatabases { backend, address, databases });
        }
    }
    Ok(written)
}

/// The external servers on which `cell` writes to a database: those of an application, and those
/// with its tables.
fn external_servers(plan: &Plan, cell: &ResolvedCell) -> Vec<(BackendKind, ServerAddress)> {
    let mut servers = Vec::new();
    for (kind, spec) in plan.backends_of(cell).specs() {
        let Some(server) = spec.external().first() else { continue };
        let is_of_application = cell.application().is_some() && cell.uses(kind);
        if has_databases(kind, &server.address) && (is_of_application || cell.has_tables_on(kind)) {
            servers.push((kind, server.address.clone()));
        }
    }
    servers
}

/// Fails if a Redis command in the schema or in `statements` names a database that is not `given`.
fn check_redis(
    given: &GivenDatabases,
    statements: &[Statement],
    scenario: ScenarioFile<'_>,
) -> Result<()> {
    let GivenDatabases { application, backend, address } = given;
    let of_schema = application.schema().iter().filter_map(|step| match step {
        SchemaStep::Redis { redis } => Some(redis_statement(redis)),
        _ => None,
    });
    let of_schema = of_schema.collect_vec();

    for statement in of_schema.iter().chain(statements).filter(|it| it.backend == Some(*backend)) {
        let words = statement.words.iter().map(String::as_bytes).collect_vec();
        let mut names = databases_named(&words).into_iter().map(String::from_utf8_lossy);
        let Some(name) = names.find(|name| !given.contains(name)) else { continue };

        let line = line_with(application, [&*name]);
        let place = scenario.place(statement);
        let backend = backend.name();
        let own = given.own();
        if name == ANY {
            bail!(text!("app-any-database", place, backend, address, own, line));
        }
        bail!(text!("app-other-database", place, name, backend, address, own, line));
    }
    Ok(())
}

/// Fails if no proxy can keep an isolated application in the `given` databases, and nothing else
/// does.
fn check_unseen(given: &GivenDatabases) -> Result<()> {
    let GivenDatabases { application, backend, address } = given;
    let name = backend.name();
    if !given.are_isolated() || given.are_visible() || !application.backends().contains(name) {
        return Ok(());
    }
    if *backend == BackendKind::Redis {
        bail!(text!("app-isolate-unseen", address, line = line_with(application, [ANY])));
    }

    // An application that is told the checked account is taken to use it.
    let with_user = ["user", "url"].map(|part| format!("{name}.{part}"));
    if application.variables().any(|variable| with_user.iter().any(|it| it == variable)) {
        return Ok(());
    }
    bail!(text!("app-isolate-unseen-login", address, variable = format!("{{{{{name}.user}}}}")))
}
