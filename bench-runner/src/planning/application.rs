//! Plans the test of an application: finds its backends, checks the load and the statements against
//! what their owners allow, and decides which faults apply.

use applications::commands::is_sql;
use itertools::Itertools as _;
use plan::backend_spec::BackendSpec;
use plan::pattern::Pattern;
use results::gate::rule::Field;
use servers::backends::catalog::provider;
use strategies::application::Application;
use strategies::application::setup::SchemaStep;
use strategies::probe::Point;
use strategies::strategy::{BackendKind, Strategy};
use trials::faults::fault::Target;
use trials::faults::{CLIENT, OF};
use workloads::http::HttpWorkload;
use workloads::http::terms::Terms;
use workloads::workload::Workload;

use crate::planning::fit::{self, Misfit};
use crate::scenario::Scenario;
use crate::scenario::axes::Wanted;
use crate::scenario::faults::WantedFault;
use crate::scenario::options::find;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::left_out;

/// An application with its workload, and where the scenario names them.
pub(super) struct Subject<'a> {
    pub(super) application: &'a Application,
    pub(super) http: &'a HttpWorkload,
    pub(super) strategy: &'a Wanted,
    pub(super) workload: &'a Wanted,
}

/// The position of `option` in the block of `wanted`, or else of its name.
fn place(wanted: &Wanted, option: &str) -> Place {
    let block = wanted.options.as_ref().filter(|it| it.get(option).is_some());
    block.map_or(wanted.place, |it| find(it, option))
}

impl Subject<'_> {
    /// The backends in the variables and statements, with the databases last. Without a variable,
    /// SQL is for the database that `scenario` names.
    pub(super) fn needs(&self, scenario: &Scenario) -> Result<Vec<BackendKind>, ValidationError> {
        let used = self.application.backends().filter_map(|it| BackendKind::named(it).ok());
        let mut kinds = used.chain(self.stores().filter_map(|(backend, _)| backend)).collect_vec();

        let mut stores = self.stores();
        if let Some((_, place)) = stores.find(|(backend, _)| backend.is_none()) {
            if !kinds.iter().any(|it| is_sql(*it)) {
                kinds.extend(scenario.backends.named().filter(|it| is_sql(*it)));
            }
            if kinds.iter().copied().filter(|it| is_sql(*it)).unique().count() != 1 {
                return Err(ValidationError::at(place, "it is not clear which database this is for")
                    .remedy("use the variables of one database, as in \"{{mysql.jdbc}}\", or name one in `backends`"));
            }
        }

        if let Some(name) = kinds.iter().find(|it| provider(**it).is_none()).map(|it| it.name()) {
            return Err(left_out(self.strategy.place, name, name));
        }
        Ok(kinds.into_iter().sorted_by_key(|it| (is_sql(*it), *it)).dedup().collect())
    }

    /// The backend of each statement and of each step of the schema, with its position. `None`
    /// stands for the application's SQL database.
    fn stores(&self) -> impl Iterator<Item = (Option<BackendKind>, Place)> {
        let backends = self.application.schema().iter().flat_map(|step| match step {
            SchemaStep::Path(_) => vec![None],
            SchemaStep::Redis { .. } => vec![Some(BackendKind::Redis)],
            // A program can change every server that it is given.
            SchemaStep::Command { .. } => self
                .application
                .backends()
                .filter_map(|name| BackendKind::named(name).ok())
                .map(Some)
                .collect(),
        });
        let schema = backends.map(|backend| (backend, place(self.strategy, "schema")));

        let statements = self.http.statements.iter();
        statements.map(|it| (it.backend, place(self.workload, it.option))).chain(schema)
    }

    /// Validation errors for statements that may not run on their server, for options that the
    /// servers do not support, and for a load beyond the ceiling.
    pub(super) fn errors(
        &self,
        scenario: &Scenario,
        needs: &[BackendKind],
    ) -> Vec<ValidationError> {
        let backends = scenario.backends.resolve(|kind| needs.contains(&kind));
        let database = needs.iter().copied().find(|it| is_sql(*it));

        let stores = self.stores().filter_map(|(kind, place)| Some((kind.or(database)?, place)));
        let mut errors = stores
            .unique_by(|(kind, _)| *kind)
            .filter_map(|(kind, place)| self.unusable_store(kind, &backends.spec(kind)?, place))
            .collect_vec();

        let is_managed = database
            .and_then(|kind| backends.spec(kind))
            .is_some_and(|spec| spec.external().is_empty());
        if self.application.database.is_some() && !is_managed {
            let problem = "`database` needs a managed MySQL or PostgreSQL";
            let remedy = "name one in `redirect` or in a variable; an external server has these in its address";
            errors.push(
                ValidationError::at(place(self.strategy, "database"), problem).remedy(remedy),
            );
        }

        errors.extend(self.without_proxies());
        errors.extend(self.too_many_connections(scenario));
        errors.extend(self.too_fast(scenario.highest_rate()));
        errors
    }

    /// An error if the statement at `place` may not run on the backend `kind`.
    fn unusable_store(
        &self,
        kind: BackendKind,
        spec: &BackendSpec,
        place: Place,
    ) -> Option<ValidationError> {
        let name = kind.name();
        match spec.external().first() {
            Some(server) if !server.disposable => {
                let problem = format!(
                    "this would run on {name} at {}, which is not disposable",
                    server.address
                );
                let remedy = "set disposable: true next to its address if all its data may be lost";
                Some(ValidationError::at(place, problem).remedy(remedy))
            }
            None if !self.application.is_started() => {
                let problem = format!("an application at `urls` cannot use a managed {name}");
                let remedy =
                    format!("set backends: {{ {name}: {{ address: .., disposable: true }} }}");
                Some(ValidationError::at(place, problem).remedy(remedy))
            }
            _ => None,
        }
    }

    /// An error if the statements of a cache cannot be counted.
    fn without_proxies(&self) -> Option<ValidationError> {
        let has_database =
            self.application.backends().filter_map(|it| BackendKind::named(it).ok()).any(is_sql);
        (matches!(self.http.terms, Terms::Cache { .. }) && !has_database).then(|| {
            ValidationError::at(place(self.workload, "rebuild"), "a cache is observed through a proxy to its SQL database")
                .remedy("start the application with `command`, and give it a database, as in \"{{mysql.jdbc}}\"")
        })
    }

    fn too_many_connections(&self, scenario: &Scenario) -> Option<ValidationError> {
        let limit = self.application.ceiling?.connections;
        let threads = scenario.clients.instances;
        let needed = threads as usize * self.application.instance_urls().count();
        (needed > limit as usize).then(|| {
            let problem = format!("{needed} connections are needed, but the ceiling is {limit}");
            ValidationError::at(place(self.strategy, "ceiling"), problem)
                .remedy("lower clients.instances, or ask the application's owner for more")
        })
    }

    /// An error if the ceiling would delay an open-loop load of up to `rate` arrivals per second.
    fn too_fast(&self, rate: f64) -> Option<ValidationError> {
        let highest = highest_rate(self.application, self.http).filter(|it| rate > *it)?;
        let problem =
            format!("a load of {rate}/s is above the {highest}/s that this ceiling allows");
        let remedy = "lower the rate, `scale` or `retries`; the ceiling applies to the busiest second, and also covers repeated buyers, retries and bursts";
        Some(ValidationError::at(place(self.strategy, "ceiling"), problem).remedy(remedy))
    }
}

/// The most arrivals per second that the ceiling of `application` admits, if it has one.
fn highest_rate(application: &Application, http: &HttpWorkload) -> Option<f64> {
    Some((application.ceiling?.steady_rate() / http.requests_per_arrival()).floor())
}

/// Whether the ceiling of `application` admits `load`. A closed loop is slowed down to it.
pub(super) fn allows(application: &Application, http: &HttpWorkload, load: &Pattern) -> bool {
    highest_rate(application, http).zip(load.highest_rate()).is_none_or(|(most, rate)| rate <= most)
}

/// Why `strategy` and `workload` do not go together, if only one is for an application.
pub(super) fn misfit(strategy: &dyn Strategy, workload: &dyn Workload) -> Option<Misfit> {
    match (strategy.application(), workload.over_http()) {
        (Some(_), None) => Some(Misfit::of(Field::Strategy, fit::NEEDS_HTTP)),
        (None, Some(_)) => Some(Misfit::of(Field::Workload, fit::NEEDS_APPLICATION)),
        _ => None,
    }
}

/// Why `fault` cannot be injected into `application`, whatever its servers are.
pub(super) fn unavailable(application: &Application, fault: &WantedFault) -> Option<&'static str> {
    let of_client = fault.word(OF.name) == Some(CLIENT);
    match fault.entry.target {
        Target::Data | Target::Scripts => None,
        _ if !application.is_started() => {
            Some("an application at `urls` has no process or proxy here")
        }
        Target::Session => Some("the sessions of an application are not known"),
        Target::Clock if of_client => Some("the clock of an application cannot be set"),
        _ if fault.point.is_some_and(|it| it != Point::BeforeWrite) => Some(fit::ONLY_BEFORE_WRITE),
        _ => None,
    }
}
