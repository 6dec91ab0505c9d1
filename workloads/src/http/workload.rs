//! `HttpWorkload`: its construction from options, and what the controller asks about it.

use std::any::Any;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use history::arrivals::visits::Visits;
use history::event::Outcome;
use history::trial::Check;
use serde::Serialize;
use serde_json::Value;
use strategies::application::template::variables;
use strategies::options;
use strategies::strategy::OptionError;

use super::briefing::Briefing;
use super::call::Call;
use super::load::Load;
use super::request::{ITEM, Template, VERSION};
use super::rules::Rules;
use super::sender::{Requests, Sender};
use super::settings::Common;
use super::statements::Statement;
use super::steps::Step;
use super::terms::Terms;
use super::tickets::Tickets;
use super::users::{USER, UUID};
use crate::op::Op;
use crate::range::invalid;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::retries::RetryPolicy;
use crate::session::Session;
use crate::workload::Workload;

/// The load that an idle application needs for its threads and connections to be in use.
const POOLS_AWAKE: Duration = Duration::from_millis(20);

/// A workload that sends HTTP requests to an application. Agents use it to generate load, and the
/// controller to prepare and check a trial.
pub struct HttpWorkload {
    common: Common,
    /// All options, with defaults filled in.
    effective_options: Value,
    /// What the application promises.
    pub terms: Terms,
    /// The measured requests. There is at least one, and only `http-invariant` has several.
    calls: Vec<Call>,
    login: Vec<Step>,
    /// The statements that the controller runs, in order.
    pub statements: Vec<Statement>,
    tickets: Tickets,
    /// Only `http-sale` has the options that allow retries.
    retries: RetryPolicy,
    /// `None` unless the options had a briefing, which only those of an agent do.
    load: Option<Load>,
}

/// Merges the `common` options and those `specific` to one workload, with defaults filled in.
fn effective_options(common: &Common, specific: &impl Serialize, terms: &Terms) -> Value {
    // A workload with named `requests` does not use the common option `request`.
    let is_unused = |name: &str| name == "request" && terms.mix().is_some();

    let blocks = [options::filled(common), options::filled(specific)];
    blocks
        .iter()
        .filter_map(Value::as_object)
        .flatten()
        .filter(|(name, value)| !value.is_null() && !is_unused(name))
        .map(|(name, value)| (name, value.clone()))
        .collect()
}

impl HttpWorkload {
    /// Builds a workload that measures the `request` in `common`. The caller has derived `terms`,
    /// `rules` and `statements` from the options that are `specific` to its workload.
    pub(crate) fn build(
        common: Common,
        specific: &impl Serialize,
        terms: Terms,
        rules: Rules,
        statements: Vec<Statement>,
    ) -> Result<Box<dyn Workload>, OptionError> {
        let calls = vec![Call::single(&common, rules)?];
        Self::with_calls(common, specific, terms, calls, statements)
    }

    /// Like [`Self::build`], but measures `calls` instead of the common `request`.
    pub(crate) fn with_calls(
        mut common: Common,
        specific: &impl Serialize,
        terms: Terms,
        calls: Vec<Call>,
        statements: Vec<Statement>,
    ) -> Result<Box<dyn Workload>, OptionError> {
        if common.timeout.0.is_zero() {
            return invalid("timeout", "a reply needs some time; write a timeout such as 10s");
        }
        let reset = Statement::list("reset", &common.reset, Some(&[]))?;
        let login = Step::list("login", common.login.as_deref().unwrap_or_default())?;
        let each_user = Statement::list("each-user", &common.each_user, None)?;

        let briefing = common.briefing.take();
        let hot_buyers = briefing.as_ref().and_then(|briefing| briefing.hot_buyers);
        let effective_options = effective_options(&common, specific, &terms);
        let mut workload = Self {
            retries: RetryPolicy::read(&effective_options)?,
            effective_options,
            tickets: Tickets::new(&terms, &calls, hot_buyers),
            statements: [reset, each_user, statements].concat(),
            common,
            terms,
            calls,
            login,
            load: None,
        };
        workload.check_variables_are_defined()?;
        workload.check_variables_suit_terms()?;

        if let Some(briefing) = briefing {
            workload.load = Some(workload.load_for(briefing)?);
        }
        Ok(Box::new(workload))
    }

    fn load_for(&self, briefing: Briefing) -> Result<Load, OptionError> {
        let sender =
            self.sender(&briefing, self.timeout()).or_else(|why| invalid("request", why))?;
        Ok(Load {
            briefing,
            sender,
            admission: Cell::new(None),
            has_steps: self.has_steps(),
            has_named_calls: self.terms.mix().is_some(),
        })
    }

    /// Fails if a request or a statement uses a variable that would have no value.
    fn check_variables_are_defined(&self) -> Result<(), OptionError> {
        if self.login.iter().any(|step| step.template.uses(ITEM)) {
            return invalid("login", "a login has no {{item}}; remove it");
        }

        // The controller checks the columns of a users file when it reads the file.
        if self.users().is_some() {
            return Ok(());
        }
        let Some(name) = self.columns().find(|name| *name != USER) else { return Ok(()) };

        let remedy = "use item, user and uuid, capture it in `login`, or add `users`, a CSV file with that column";
        let call = self.calls.iter().find(|call| call.uses(name)).unwrap_or(&self.calls[0]);
        invalid(&call.option_path(), format!("`{name}` is not a variable; {remedy}"))
    }

    /// Fails if the requests do not name the item or the user as the terms require.
    fn check_variables_suit_terms(&self) -> Result<(), OptionError> {
        let names_item = self.names_item();
        let names_user = self.names_user();
        let problem = match &self.terms {
            Terms::Sale { .. }
            | Terms::Invariants(_)
            | Terms::Cache { versioning: Some(_), .. }
                if !names_item =>
            {
                "the request must name the item; put {{item}} in it"
            }
            Terms::Limiter { .. } if names_item => {
                "a rate limiter has no {{item}}; write a constant"
            }
            Terms::Limiter { quota, .. } if !names_user && !quota.is_shared() => {
                "the request names no user; put {{user}} in it, or set `per` to address or everyone"
            }
            Terms::Sale { per_user: Some(_), .. } if !names_user => {
                "the request must name the user; put {{user}} in it, or a column of `users`"
            }
            _ => return Ok(()),
        };

        let call = self.call_without_item().unwrap_or(&self.calls[0]);
        invalid(&call.option_path(), problem)
    }

    fn call_without_item(&self) -> Option<&Call> {
        self.calls.iter().find(|call| !call.uses(ITEM))
    }

    /// Whether any measured request is preceded by steps.
    pub fn has_steps(&self) -> bool {
        self.calls.iter().any(|call| !call.steps.is_empty())
    }

    /// Whether every measured request, or one of its steps, uses `{{item}}`.
    pub fn names_item(&self) -> bool {
        self.call_without_item().is_none()
    }

    /// Whether the requests of different users may differ.
    pub fn names_user(&self) -> bool {
        let depends_on_user = |variable: &str| match variable {
            ITEM => false,
            // A users file may have a column of this name.
            UUID => self.users().is_some(),
            _ => true,
        };
        self.has_login()
            || self.has_steps()
            || self.calls.iter().flat_map(Call::variables).any(depends_on_user)
    }

    /// Whether users log in before a trial.
    pub const fn has_login(&self) -> bool {
        !self.login.is_empty()
    }

    /// The template of the request that updates a cached item, if there is one.
    fn update_template(&self) -> Option<&Template> {
        self.terms.versioning().map(|versioning| &versioning.update.template)
    }

    /// The templates of all requests, in the order of sending.
    fn templates(&self) -> impl Iterator<Item = &Template> {
        let login = self.login.iter().map(|step| &step.template);
        let calls = self.calls.iter().flat_map(Call::templates);
        login.chain(calls).chain(self.update_template())
    }

    /// The statements that are written under `option`, such as `reset`.
    pub fn statements_of(&self, option: &str) -> impl Iterator<Item = &Statement> {
        self.statements.iter().filter(move |statement| statement.option == option)
    }

    /// The variables whose values must come from a users file, with repetitions. Without a file,
    /// only `user` is allowed among them.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let in_calls = self.calls.iter().flat_map(Call::variables);
        let in_update = self
            .update_template()
            .into_iter()
            .flat_map(Template::variables)
            .filter(|name| *name != VERSION);
        let in_requests = Step::uncaptured_variables(&self.login, in_calls.chain(in_update));
        let in_statements =
            self.statements_of("each-user").flat_map(|statement| variables(&statement.text));

        in_requests.chain(in_statements).filter(|name| ![ITEM, UUID].contains(name))
    }

    /// Creates a client that sends this workload's requests to the instances in `briefing`.
    pub fn sender(&self, briefing: &Briefing, timeout: Duration) -> Result<Sender, String> {
        let requests = Requests {
            calls: self.calls.clone(),
            login: self.login.clone(),
            versioning: self.terms.versioning().cloned(),
        };
        Sender::new(requests, briefing, timeout)
    }

    /// Adds `briefing` to the options in `block`. Agents build their workload from the result.
    pub fn briefed(block: &Value, briefing: &Briefing) -> Value {
        let mut block = block.clone();
        block["briefing"] = options::filled(briefing);
        block
    }

    /// The texts in the requests in which the controller expands environment variables.
    pub fn expandable(&self) -> impl Iterator<Item = String> {
        self.templates().flat_map(Template::expandable)
    }

    /// The names of the environment variables in paths and bodies. These need not be set.
    pub fn environment_names(&self) -> impl Iterator<Item = &str> {
        self.templates().flat_map(Template::environment_names)
    }

    /// The values of the `Cookie` headers of all requests, as they are written.
    pub fn cookie_headers(&self) -> impl Iterator<Item = &str> {
        self.templates().flat_map(Template::cookie_headers)
    }

    /// The path of the users file, if there is one.
    pub fn users(&self) -> Option<&str> {
        self.common.users.as_deref()
    }

    /// The option whose rules give `outcome`, such as `sold`; `None` if no rule gives it.
    pub fn rule_for(&self, outcome: Outcome) -> Option<&'static str> {
        self.calls.iter().find_map(|call| call.rules.option_for(outcome))
    }

    /// The mean number of HTTP requests for each arrival, including steps, double submissions, and
    /// all the retries that a busy application can cause.
    pub fn requests_per_arrival(&self) -> f64 {
        let total_weight: f64 = self.calls.iter().map(|call| f64::from(call.weight)).sum();
        let weighted_steps: f64 =
            self.calls.iter().map(|call| f64::from(call.weight) * call.steps.len() as f64).sum();

        let tickets = self.terms.users();
        let doubled = (0..tickets).filter(|&ticket| self.tickets.is_doubled(ticket.into())).count();

        let attempts = 1.0 + f64::from(self.retries.most());
        attempts * (1.0 + weighted_steps / total_weight) + doubled as f64 / f64::from(tickets)
    }

    /// Lets the keys of `visits`, the listed arrivals of an agent's trial, choose the items.
    pub fn follow(&self, visits: &Arc<Visits>) {
        if let Some(load) = &self.load {
            self.tickets.follow(Arc::clone(visits), load.briefing.items);
        }
    }

    /// Whether a ceiling can delay the requests of this trial.
    pub fn has_ceiling(&self) -> bool {
        self.load.as_ref().is_some_and(|load| load.briefing.ceiling.is_some())
    }

    /// Waits until the ceiling admits a request. Call it before an operation starts, so that the
    /// wait does not count as latency.
    pub async fn pace(&self) {
        if let Some(load) = &self.load {
            load.pace().await;
        }
    }

    /// How long a reply may take.
    pub const fn timeout(&self) -> Duration {
        self.common.timeout.0
    }
}

#[async_trait(?Send)]
impl Workload for HttpWorkload {
    fn options(&self) -> Value {
        self.effective_options.clone()
    }

    fn exposed(&self) -> Value {
        self.options()
    }

    fn as_any(&self) -> Option<&dyn Any> {
        Some(self)
    }

    fn keys(&self, _: u32) -> u32 {
        1
    }

    fn work(&self) -> Duration {
        Duration::ZERO
    }

    fn settling_time(&self) -> Option<Duration> {
        match self.terms {
            // The controller expires the entry by the clock, and would do so during a pause.
            Terms::Cache { .. } => None,
            _ => Some(self.terms.period().unwrap_or_default().max(POOLS_AWAKE)),
        }
    }

    fn register(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        if guard == Guard::None { Ok(()) } else { Err("an application has its own guards") }
    }

    async fn prepare(&self, _: &RegisterSetup) -> Result<(), RegisterError> {
        Ok(())
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        match &self.load {
            Some(load) => load.operate(&self.tickets, op, session).await,
            None => Outcome::Error,
        }
    }

    fn doubles(&self, arrival: u64, _: u64) -> bool {
        // Under closed-loop load, `Tickets` hands out the second submission itself.
        let is_open_loop = self.load.as_ref().is_some_and(|load| load.briefing.closed.is_none());
        is_open_loop && self.tickets.is_doubled(arrival)
    }

    fn again(&self, op: &Op, outcome: Outcome) -> Option<Duration> {
        self.retries.pause_after(op, outcome)
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        let checks = match self.terms {
            Terms::Sale { .. } => vec![Check::Oversell, Check::LostUpdate],
            Terms::Limiter { .. } => vec![Check::OverAdmission, Check::LockOut],
            Terms::Cache { rebuild: None, .. } | Terms::Invariants(_) => Vec::new(),
            Terms::Cache { .. } => vec![Check::DuplicateRebuild],
        };
        let optional = [
            self.terms.per_user().map(|_| Check::DuplicateOrder),
            self.terms.stock().map(|_| Check::LostOrder),
            self.terms.stale_for().map(|_| Check::StaleRead),
            self.terms.mix().map(|_| Check::BrokenInvariant),
        ];
        checks.into_iter().chain(optional.into_iter().flatten()).collect()
    }
}

impl dyn Workload + '_ {
    /// This workload, if it is one for an application.
    pub fn over_http(&self) -> Option<&HttpWorkload> {
        self.as_any()?.downcast_ref()
    }
}
