//! What the workloads of an application share: requests from a template, rules for their replies,
//! and statements for the controller.

pub(crate) mod briefing;
pub(crate) mod call;
pub(crate) mod cookies;
mod field;
pub(crate) mod invariant;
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
use results::internal::http::{Anomaly, BROKEN_INVARIANT, LOCK_OUT, STALE_READ};
use serde::Serialize;
use serde_json::Value;
use strategies::clock::Moment;
use strategies::internal::application::{Admission, mask, variables};
use strategies::options;
use strategies::strategy::OptionError;

use crate::op::Op;
use crate::range::invalid;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::workload::Workload;
use briefing::Briefing;
use call::Call;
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
    calls: Vec<Call>,
    login: Vec<Step>,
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
        common: Common,
        own: &impl Serialize,
        terms: Terms,
        rules: Rules,
        statements: Vec<Statement>,
    ) -> Result<Box<dyn Workload>, OptionError> {
        let calls = vec![Call::single(&common, rules)?];
        Self::with_calls(common, own, terms, calls, statements)
    }

    /// Like [`Self::build`], with `calls` in place of the common `request`.
    pub(crate) fn with_calls(
        mut common: Common,
        own: &impl Serialize,
        terms: Terms,
        calls: Vec<Call>,
        statements: Vec<Statement>,
    ) -> Result<Box<dyn Workload>, OptionError> {
        if common.timeout.0.is_zero() {
            return invalid("timeout", "a reply needs some time; write a timeout such as 10s");
        }
        let briefing = common.briefing.take();
        let parts = [options::filled(&common), options::filled(own)];
        let filled = parts.iter().filter_map(Value::as_object).flatten().filter(|(name, value)| {
            !value.is_null() && (*name != "request" || terms.mix().is_none())
        });
        let reset = Statement::list("reset", &common.reset, Some(&[]))?;
        let mut workload = Self {
            filled: filled.map(|(name, value)| (name, value.clone())).collect(),
            login: Step::list("login", common.login.as_deref().unwrap_or_default())?,
            statements: [reset, Statement::list("each-user", &common.each_user, None)?, statements]
                .concat(),
            tickets: Tickets::new(
                &terms,
                &calls,
                briefing.as_ref().and_then(|briefing| briefing.hot_buyers),
            ),
            common,
            terms,
            calls,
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
            let call = self.calls.iter().find(|call| call.variables().any(|own| own == name));
            return invalid(
                &call.unwrap_or(&self.calls[0]).path(),
                format!("`{name}` is not a variable; {remedy}"),
            );
        }
        let problem = match (&self.terms, self.names_item(), self.names_user()) {
            (
                Terms::Sale { .. }
                | Terms::Invariants(_)
                | Terms::Cache { versioning: Some(_), .. },
                false,
                _,
            ) => "the request must name the item; put {{item}} in it",
            (Terms::Limit { .. }, true, _) => "a rate limiter has no {{item}}; write a constant",
            (Terms::Limit { quota, .. }, _, false) if !quota.is_shared() => {
                "the request names no user; put {{user}} in it, or set `per` to address or everyone"
            }
            (Terms::Sale { per_user: Some(_), .. }, _, false) => {
                "the request must name the user; put {{user}} in it, or a column of `users`"
            }
            _ => return Ok(()),
        };
        invalid(&self.call_without_item().unwrap_or(&self.calls[0]).path(), problem)
    }

    fn call_without_item(&self) -> Option<&Call> {
        self.calls.iter().find(|call| call.variables().all(|name| name != "item"))
    }

    /// Whether a request has earlier steps.
    pub fn has_steps(&self) -> bool {
        self.calls.iter().any(|call| !call.steps.is_empty())
    }

    /// Whether its request has the variable `item`.
    pub fn names_item(&self) -> bool {
        self.call_without_item().is_none()
    }

    /// Whether its request differs between users.
    pub fn names_user(&self) -> bool {
        self.has_login()
            || self.has_steps()
            || self
                .calls
                .iter()
                .flat_map(Call::variables)
                .any(|name| name != "item" && (name != UUID || self.users().is_some()))
    }

    /// Whether its users log in.
    pub const fn has_login(&self) -> bool {
        !self.login.is_empty()
    }

    /// Its requests in the order of sending.
    fn templates(&self) -> impl Iterator<Item = &Template> {
        let update = self.terms.versioning().map(|versioning| &versioning.update.template);
        self.login
            .iter()
            .map(|step| &step.template)
            .chain(self.calls.iter().flat_map(Call::templates))
            .chain(update)
    }

    /// The statements of `option`.
    pub fn statements_of(&self, option: &str) -> impl Iterator<Item = &Statement> {
        self.statements.iter().filter(move |it| it.option == option)
    }

    /// The variables of a user that it uses, with repetitions.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let statements = self.statements_of("each-user").flat_map(|it| variables(&it.text));
        let update = self
            .terms
            .versioning()
            .into_iter()
            .flat_map(|versioning| versioning.update.template.variables());
        let later = self
            .calls
            .iter()
            .flat_map(Call::variables)
            .chain(update.filter(|name| *name != VERSION));
        let uncaptured = Step::open_variables(&self.login, later);
        uncaptured.chain(statements).filter(|name| !["item", UUID].contains(name))
    }

    /// A client for the instances in `briefing`.
    pub fn sender(&self, briefing: &Briefing, timeout: Duration) -> Result<Sender, String> {
        let requests = Requests {
            calls: self.calls.clone(),
            login: self.login.clone(),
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

    /// The environment variables in its paths and bodies, which need not be set.
    pub fn environment_names(&self) -> impl Iterator<Item = &str> {
        self.templates().flat_map(Template::environment_names)
    }

    /// The values of the `Cookie` headers of its requests, as they are written.
    pub fn cookie_headers(&self) -> impl Iterator<Item = &str> {
        self.templates().flat_map(Template::cookie_headers)
    }

    /// The path of its users file.
    pub fn users(&self) -> Option<&str> {
        self.common.users.as_deref()
    }

    /// The option whose rules give `outcome`, if it has any.
    pub fn rule_for(&self, outcome: Outcome) -> Option<&'static str> {
        self.calls.iter().find_map(|call| call.rules.option_for(outcome))
    }

    /// The requests that each arrival causes on average.
    pub fn requests_per_arrival(&self) -> f64 {
        let repeated = (0..self.terms.users()).filter(|it| self.tickets.repeats((*it).into()));
        let weights = self.calls.iter().map(|call| f64::from(call.weight));
        let steps = self.calls.iter().map(|call| f64::from(call.weight) * call.steps.len() as f64);
        1.0 + steps.sum::<f64>() / weights.sum::<f64>()
            + repeated.count() as f64 / f64::from(self.terms.users())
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
        // A connection that was reserved for this request could be the one that its steps need.
        let paced = self.admission.take().filter(|_| !self.has_steps());
        let mut purchase = self.tickets.purchase(op, briefing);
        let item = briefing.first_item + u64::from(purchase.item);
        let mut prepared = sender.prepare(item, &briefing.users, &purchase).await;
        let admission = match paced {
            Some(admission) => admission,
            None => sender.admit().await,
        };
        let request = sender.request(item, &briefing.users, &purchase, &prepared);
        purchase.sent = Moment::now().0;
        session.record_request(op, &purchase);
        if self.terms.mix().is_some() {
            purchase.ended_in_steps = prepared.stop.is_some();
            purchase.lead_us =
                (purchase.sent.saturating_sub(op.intended) / 1_000).try_into().unwrap_or(u32::MAX);
            session.record_detail(op, purchase.call_argument());
        }
        let mut answer = match prepared.stop.take() {
            Some((_, answer)) => answer,
            None => sender.send(admission, &purchase, request).await,
        };
        if matches!(answer.outcome, Outcome::Error | Outcome::Unknown) {
            answer.hide(&mask(&[], prepared.tokens()));
            let shown = sender.show(&answer).replace(&item.to_string(), "{{item}}");
            let shown =
                answer.failed_step.iter().fold(shown, |reply, step| format!("{step}: {reply}"));
            session.record_failed_request(answer.reply.as_ref().map(|it| it.status), &shown);
        }
        if let Some(version) = answer.version {
            session.record_detail(op, version.get().into());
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
            Terms::Cache { rebuild: None, .. } | Terms::Invariants(_) => Vec::new(),
            Terms::Cache { .. } => vec![Check::DuplicateRebuild],
        }
    }

    fn open_checks(&self) -> BTreeMap<String, Value> {
        let names = [
            self.terms.stock().map(|_| Anomaly::LostOrder.name()),
            self.terms.per_user().map(|_| Anomaly::DuplicateOrder.name()),
            self.terms.quota().map(|_| LOCK_OUT),
            self.terms.stale_for().map(|_| STALE_READ),
            self.terms.mix().map(|_| BROKEN_INVARIANT),
        ];
        names.into_iter().flatten().map(|name| (name.to_owned(), Value::Null)).collect()
    }
}
