//! Keeps the statements of a scenario in the databases that it was given.
//!
//! Before anything starts, `mysql`, `postgres` and `redis` list the databases that the files and
//! statements for an external server select or change. One that is neither in its address nor in
//! `other-databases` is rejected. This guards against accidents: a name that is computed on the
//! server is not seen.
//!
//! Under `isolate`, a `Confinement` applies the same rule to what the application's processes send,
//! and `views` to the views on the server. `rights` warns of what the account could still change.

pub(crate) mod confinement;
pub(crate) mod databases;
mod mysql;
mod postgres;
mod reach;
mod reader;
mod redis;
pub(super) mod rights;
#[cfg(test)]
mod tests;
pub(super) mod views;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use itertools::Itertools as _;
use results::text::message::text;
use strategies::internal::application::{Application, SchemaStep, Syntax, fill};
use strategies::strategy::{BackendKind, ServerAddress};
use workloads::internal::Statement;

use self::databases::{GivenDatabases, has_databases, line_with, own_database};
use self::reach::{Reach, Target};
use crate::application::schema::dump::Dump;
use crate::application::schema::redis_statement;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;

/// Files that include others to this depth are assumed to include each other.
const INCLUDES_MAX: usize = 16;

/// The files that each path in a `schema` stands for, in order. A path that is missing has none.
pub(super) type SchemaFiles = BTreeMap<String, Vec<PathBuf>>;

/// An external server, and the databases on it that a run writes to.
pub(crate) struct WrittenDatabases {
    pub(crate) backend: BackendKind,
    pub(crate) address: ServerAddress,
    pub(crate) databases: BTreeSet<String>,
}

/// The file that a plan was read from.
#[derive(Clone, Copy)]
pub(crate) struct ScenarioFile<'a> {
    pub(crate) path: &'a str,
    pub(crate) text: &'a str,
}

impl ScenarioFile<'_> {
    /// Where the `line` of `statement` is written. YAML may have escaped or folded it, and then
    /// only its option is known.
    fn place(self, statement: &Statement, line: usize) -> String {
        let wanted = statement.text.lines().nth(line - 1).unwrap_or_default().trim();
        let found = self
            .text
            .lines()
            .position(|written| !written.trim_start().starts_with('#') && written.contains(wanted));
        let number = found.map(|index| format!(":{}", index + 1)).unwrap_or_default();
        format!("{}{number} (`{}`)", self.path, statement.option)
    }
}

/// Follows the statements of one application on one external server.
struct Scope<'a> {
    application: &'a Application,
    written: &'a mut WrittenDatabases,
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

/// Returns the databases on external servers that `plan` writes to. Fails if the scenario does not
/// allow one of them.
pub(super) fn check(
    plan: &Plan,
    scenario: ScenarioFile<'_>,
    schema_files: &SchemaFiles,
) -> Result<Vec<WrittenDatabases>> {
    let mut servers: Vec<WrittenDatabases> = Vec::new();
    let mut checked_schemas = Vec::new();
    for cell in plan.resolved() {
        for (backend, address) in external_servers(plan, &cell) {
            let known = servers
                .iter()
                .position(|other| other.backend == backend && other.address == address);
            let index = known.unwrap_or_else(|| {
                let databases = [own_database(&address)].into();
                servers.push(WrittenDatabases { backend, address, databases });
                servers.len() - 1
            });

            let Some((application, workload)) = cell.application() else { continue };
            let mut scope = Scope { application, written: &mut servers[index] };
            // Many cells share a schema, which may be large.
            if !checked_schemas.contains(&(index, application.clone())) {
                scope.schema(scenario, schema_files)?;
                checked_schemas.push((index, application.clone()));
            }
            for statement in &workload.statements {
                scope.statement(statement, scenario)?;
            }
        }
    }
    Ok(servers)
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

impl Scope<'_> {
    fn schema(&mut self, scenario: ScenarioFile<'_>, schema_files: &SchemaFiles) -> Result<()> {
        for step in self.application.schema() {
            match step {
                SchemaStep::Path(path) if self.written.backend != BackendKind::Redis => {
                    for file in schema_files.get(path).into_iter().flatten().unique() {
                        self.file(file, 0)?;
                    }
                }
                SchemaStep::Redis { redis } => self.statement(&redis_statement(redis), scenario)?,
                _ => {}
            }
        }
        Ok(())
    }

    /// Checks the file at `path`, which is included at this `depth`, and the files that it
    /// includes.
    fn file(&mut self, path: &Path, depth: usize) -> Result<()> {
        ensure!(depth < INCLUDES_MAX, text!("app-schema-includes-itself", path = path.display()));
        let dump = Dump::read(path)?;
        for Reach { line, target } in self.reaches(&dump.readable()) {
            match target {
                Target::Database(name) => self.admit(name, || format!("{}:{line}", dump.path))?,
                Target::File { path: included, is_relative } => {
                    // The first file is passed on standard input, so its directory is the current
                    // one.
                    let directory = match path.parent() {
                        Some(parent) if is_relative && depth > 0 => parent,
                        _ => Path::new(""),
                    };
                    self.file(&directory.join(included), depth + 1)?;
                }
            }
        }
        Ok(())
    }

    fn statement(&mut self, statement: &Statement, scenario: ScenarioFile<'_>) -> Result<()> {
        let backend = self.written.backend;
        let runs_on_this_server = match statement.backend {
            Some(named) => named == backend,
            None => backend != BackendKind::Redis,
        };
        if !runs_on_this_server {
            return Ok(());
        }

        let reaches = if backend == BackendKind::Redis {
            redis::reaches(&statement.words)
        } else {
            self.reaches(fill(&statement.text, Syntax::Plain, |_| "N".into()).as_bytes())
        };
        for Reach { line, target } in reaches {
            if let Target::Database(name) = target {
                self.admit(name, || scenario.place(statement, line))?;
            }
        }
        Ok(())
    }

    fn reaches(&self, sql: &[u8]) -> Vec<Reach> {
        if self.written.backend == BackendKind::MYSQL {
            mysql::reaches(sql)
        } else {
            postgres::reaches(sql)
        }
    }

    /// Notes that a statement at `place` reaches the database `name`, or fails if it may not.
    fn admit(&mut self, name: String, place: impl Fn() -> String) -> Result<()> {
        let WrittenDatabases { backend, address, databases } = &mut *self.written;
        let own = own_database(address);
        if name == own || self.application.may_write(&name) {
            databases.insert(name);
            return Ok(());
        }

        let line = line_with(self.application, &name);
        let place = place();
        let backend = backend.backend_name();
        if name == "*" {
            bail!(text!("app-any-database", place, backend, address, own, line));
        }
        bail!(text!("app-other-database", place, name, backend, address, own, line))
    }
}
