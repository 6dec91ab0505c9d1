//! What the workloads of an application share: requests from a template, rules for their replies,
//! and statements for the controller.

pub(crate) mod briefing;
mod field;
mod request;
pub(crate) mod rules;
pub(crate) mod sender;
pub(crate) mod settings;
pub(crate) mod statements;
mod steps;
pub(crate) mod terms;
mod tickets;
pub(crate) mod users;
pub(crate) mod versioning;

use std::any::Any;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use async_trait::async_trait;
use results::history::event::Outcome;
use results::history::trial::Check;
use results::internal::http::{Anomaly, LOCK_OUT, STALE_READ};
use serde::Serialize;
use serde_json::Value;
use strategies::internal::application::{Admission, variables};
use strategies::options;
use strategies::strategy::OptionError;

use crate::op::Op;
use crate::range::invalid;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::workload::Workload;
use briefing::Briefing;
use request::Template;
use rules::Rules;
use sender::{Requests, Sender};
use settings::Common;
use statements::Statement;
use steps::Step;
pub(crate) use terms::Terms;
use tickets::Tickets;
use users::{USER, UUID};
use versioning::VERSION;

/// The pause of a worker that could not connect, without which a closed loop would spin.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

/// A workload over HTTP, which the controller also uses to prepare and check a trial.
pub struct HttpWorkload {
    common: Common,
    /// All options, with their defaults.
    filled: Value,
    /// What the application promises.
    pub terms: Terms,
    template: Template,
    login: Vec<Step>,
    rules: Rules,
    /// What the controller runs, in order.
    pub statements: Vec<Statement>,
    tickets: Tickets,
    /// In an agent: the trial, and the client of this thread.
    trial: Option<(Briefing, Sender)>,
    /// That of the operation which is about to start.
    admission: Cell<Option<Admission>>,
}

impl HttpWorkload {
    /// The workload with the `common` options and its `own`, which have the other parts.
    pub(crate) fn build(
        mut common: Common,
        own: &impl Serialize,
        terms: Terms,
        rules: Rules,
        statements: Vec<Statement>,
    ) -> Result<Box<dyn Workload>, OptionError> {
        if common.timeout.0.is_zero() {
            return invalid("timeout", "a reply needs some time; write a timeout such as 10s");
        }
        let (briefing, parts) =
            (common.briefing.take(), [options::filled(&common), options::filled(own)]);
        let filled =
            parts.iter().filter_map(Value::as_object).flatten().filter(|it| !it.1.is_null());
        let reset = Statement::list("reset", &common.reset, Some(&[]))?;
        let mut workload = Self {
            filled: filled.map(|(name, value)| (name, value.clone())).collect(),
            template: Template::new(&common.main_step())?,
            login: Step::list("login", common.login.as_deref().unwrap_or_default())?,
            statements: [reset, Statement::list("each-user", &common.each_user, None)?, statements]
                .concat(),
            tickets: Tickets::new(
                &terms,
                briefing.as_ref().and_then(|briefing| briefing.hot_buyers),
            ),
            common,
            terms,
            rules,
            trial: None,
            admission: Cell::new(None),
        };
        workload.check_variables()?;
        if let Some(briefing) = briefing {
            let sender = workload.sender(&briefing, workload.timeout());
            workload.trial = Some((briefing, sender.or_else(|why| invalid("request", why))?));
        }
        Ok(Box::new(workload))
    }

    fn check_variables(&self) -> Result<(), OptionError> {
        if self.login.iter().any(|step| step.template.variables().any(|name| name == "item")) {
            return invalid("login", "a login has no {{item}}; remove it");
        }
        if let Some(name) = self.columns().find(|it| *it != USER && self.users().is_none()) {
            let remedy = "use item, user and uuid, capture it in `login`, or add `users`, a CSV file with that column";
            return invalid("request", format!("`{name}` is not a variable; {remedy}"));
        }
        let problem = match (&self.terms, self.names_item(), self.names_user()) {
            (Terms::Sale { .. } | Terms::Cache { versioning: Some(_), .. }, false, _) => {
                "the request must name the item; put {{item}} in it"
            }
            (Terms::Limit { .. }, true, _) => "a rate limiter has no {{item}}; write a constant",
            (Terms::Limit { quota, .. }, _, false) if !quota.is_shared() => {
                "the request names no user; put {{user}} in it, or set `per` to address or everyone"
            }
            (Terms::Sale { per_user: Some(_), .. }, _, false) => {
                "the request must name the user; put {{user}} in it, or a column of `users`"
            }
            _ => return Ok(()),
        };
        invalid("request", problem)
    }

    /// Whether its request has the variable `item`.
    pub fn names_item(&self) -> bool {
        self.template.variables().any(|name| name == "item")
    }

    /// Whether its request differs between users.
    pub fn names_user(&self) -> bool {
        self.has_login()
            || self
                .template
                .variables()
                .any(|name| name != "item" && (name != UUID || self.users().is_some()))
    }

    /// Whether its users log in.
    pub const fn has_login(&self) -> bool {
        !self.login.is_empty()
    }

    /// Its requests in the order of sending.
    fn templates(&self) -> impl Iterator<Item = &Template> {
        let update = self.terms.versioning().map(|versioning| &versioning.update.template);
        self.login.iter().map(|step| &step.template).chain([&self.template]).chain(update)
    }

    /// The statements of `option`.
    pub fn statements_of(&self, option: &str) -> impl Iterator<Item = &Statement> {
        self.statements.iter().filter(move |it| it.option == option)
    }

    /// The variables of a user that it uses, with repetitions.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let statements = self.statements_of("each-user").flat_map(|it| variables(&it.text));
        let uncaptured = self.templates().enumerate().flat_map(move |(index, template)| {
            template
                .variables()
                .filter(move |name| index <= self.login.len() || *name != VERSION)
                .filter(move |name| !self.login.iter().take(index).any(|step| step.captures(name)))
        });
        uncaptured.chain(statements).filter(|name| !["item", UUID].contains(name))
    }

    /// A client for the instances in `briefing`.
    pub fn sender(&self, briefing: &Briefing, timeout: Duration) -> Result<Sender, String> {
        let requests = Requests {
            template: self.template.clone(),
            login: self.login.clone(),
            rules: self.rules.clone(),
            versioning: self.terms.versioning().cloned(),
        };
        Sender::new(requests, briefing, timeout)
    }

    /// The options `block` of this workload for the agents of a trial.
    pub fn briefed(block: &Value, briefing: &Briefing) -> Value {
        let mut block = block.clone();
        block["briefing"] = options::filled(briefing);
        block
    }

    /// The texts in its requests that may have environment variables.
    pub fn expandable(&self) -> impl Iterator<Item = String> {
        self.templates().flat_map(Template::expandable)
    }

    /// The path of its users file.
    pub fn users(&self) -> Option<&str> {
        self.common.users.as_deref()
    }

    /// The option whose rules give `outcome`, if it has any.
    pub fn rule_for(&self, outcome: Outcome) -> Option<&'static str> {
        self.rules.option_for(outcome)
    }

    /// The requests that each arrival causes on average.
    pub fn requests_per_arrival(&self) -> f64 {
        let repeated = (0..self.terms.users()).filter(|it| self.tickets.repeats((*it).into()));
        1.0 + repeated.count() as f64 / f64::from(self.terms.users())
    }

    /// Whether a ceiling can delay its requests.
    pub fn has_ceiling(&self) -> bool {
        self.trial.as_ref().is_some_and(|(briefing, _)| briefing.ceiling.is_some())
    }

    /// Waits at the ceiling before an operation starts, so that the wait is no part of its latency.
    pub async fn pace(&self) {
        if let Some((_, sender)) = &self.trial {
            self.admission.set(Some(sender.admit().await));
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
        self.filled.clone()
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
        let Some((briefing, sender)) = &self.trial else { return Outcome::Error };
        let admission = match self.admission.take() {
            Some(admission) => admission,
            None => sender.admit().await,
        };
        let purchase = self.tickets.purchase(op, briefing);
        let item = briefing.first_item + u64::from(purchase.item);
        let request = sender.request(item, &briefing.users, &purchase);
        session.record_request(op, &purchase);
        let answer = sender.send(admission, purchase.instance, request).await;
        if matches!(answer.outcome, Outcome::Error | Outcome::Unknown) {
            let shown = sender.show(&answer).replace(&item.to_string(), "{{item}}");
            session.record_failed_request(answer.reply.as_ref().map(|it| it.status), &shown);
        }
        if let Some(version) = answer.version {
            session.record_version(op, version);
        }
        match answer.outcome {
            Outcome::Granted => session.count_successful_request(),
            Outcome::Error => session.work(RECONNECT_DELAY).await,
            _ => {}
        }
        answer.outcome
    }

    fn doubles(&self, arrival: u64, _: u64) -> bool {
        self.trial.as_ref().is_some_and(|it| it.0.closed.is_none()) && self.tickets.repeats(arrival)
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        match self.terms {
            Terms::Sale { .. } => vec![Check::Oversell, Check::LostUpdate],
            Terms::Limit { .. } => vec![Check::OverAdmission],
            Terms::Cache { rebuild: None, .. } => Vec::new(),
            Terms::Cache { .. } => vec![Check::DuplicateRebuild],
        }
    }

    fn open_checks(&self) -> BTreeMap<String, Value> {
        let names = [
            self.terms.stock().map(|_| Anomaly::LostOrder.name()),
            self.terms.per_user().map(|_| Anomaly::DuplicateOrder.name()),
            self.terms.quota().map(|_| LOCK_OUT),
            self.terms.stale_for().map(|_| STALE_READ),
        ];
        names.into_iter().flatten().map(|name| (name.to_owned(), Value::Null)).collect()
    }
}
