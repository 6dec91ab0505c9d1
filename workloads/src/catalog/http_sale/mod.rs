//! `http-sale`: a flash sale in a user's application, checked by its replies and its stored rows.

use std::any::Any;
use std::collections::BTreeMap;
use std::time::Duration;

use async_trait::async_trait;
use results::history::event::Outcome;
use results::history::trial::Check;
use results::internal::sale::Anomaly;
use serde_json::Value;
use strategies::internal::application::variables;
use strategies::options;
use strategies::strategy::OptionError;

use crate::op::Op;
use crate::range::{invalid, within};
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::workload::{Entry, Workload};

pub(crate) mod briefing;
mod request;
mod rules;
mod settings;
pub(crate) mod shop;
pub(crate) mod statements;
mod tickets;
pub(crate) mod users;

use briefing::Briefing;
use request::Template;
use rules::Rules;
use settings::Options;
use shop::Shop;
use statements::Statements;
use tickets::Tickets;
use users::USER;

pub(super) static ENTRY: Entry = Entry {
    name: "http-sale",
    summary: "a flash sale in your application, checked by its replies and stored rows",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one HTTP request of a buyer for one unit. Items go on sale one after another, and their buyers \
alternate between the instances. With `per-user`, a fifth of the buyers submit once more, at the same time on the next \
instance. It applies only to an application. See [Testing an application](applications.md).

A reply that matches `sold` is **granted**, one that matches `refused` is **refused**, and one that matches `busy` is \
**denied**. A request that was not sent is an **error**. Anything else is **unknown**.

**Invariant**, per item, after the load ends: neither its orders nor its successful buyers exceed its stock (otherwise \
*oversell*), no buyer has more than `per-user` orders (*duplicate-order*), every successful buyer has an order \
(*lost-order*), and a unit was deducted for every order (*lost-update*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, with `{{item}}`, `{{user}}` and the columns of `users` |
| `headers` | none | headers; a secret is `${NAME}` or a column of `users` |
| `json`, `form` | none | the body |
| `users` | numbers from 1 | a CSV file with a header row and the column `user` |
| `sold` | required | the rule for a reply that promises an order |
| `refused`, `busy` | none | the rules for sold out or already ordered, and for a lock timeout or a rate limit |
| `reset` | none | statements that run before each trial |
| `each-item` | required | statements that create `{{item}}` with `{{stock}}` units |
| `each-user` | none | statements that create `{{user}}`, or its session |
| `remaining` | required | a query for rows of item and stock, or a Redis command for the stock of `{{item}}` |
| `orders` | required | a query for rows of item and user, or a Redis command for the users of `{{item}}` |
| `per-user` | no limit | the most orders of one user for one item |
| `stock` | `5` | units per item |
| `buyers` | `10` | requests per item, without repeated ones |
| `timeout` | `10s` | how long a reply may take |
| `settle` | `2s` | how long the rows must stay unchanged before a missing order or deduction counts |
";

/// The pause of a worker that could not connect, without which a closed loop would spin.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

/// The workload, which the controller also uses to prepare and check a trial.
pub struct HttpSale {
    options: Options,
    template: Template,
    rules: Rules,
    /// What the controller runs.
    pub statements: Statements,
    tickets: Tickets,
    /// In an agent: the trial, and the client of this thread.
    trial: Option<(Briefing, Shop)>,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    within("stock", options.stock.into(), 1..=1_000_000)?;
    within("buyers", options.buyers.into(), 2..=10_000_000)?;
    within("per-user", options.per_user.unwrap_or(1).into(), 1..=options.stock.into())?;
    if options.buyers <= options.stock {
        let message =
            format!("an oversell needs more `buyers` than the stock of {}", options.stock);
        return invalid("stock", message);
    }
    if options.timeout.0.is_zero() {
        return invalid("timeout", "a reply needs some time; write a timeout such as 10s");
    }
    let briefing = options.briefing.take();
    let mut sale = HttpSale {
        template: Template::new(&options)?,
        rules: Rules::new(&options)?,
        statements: Statements::new(&options)?,
        tickets: Tickets::new(&options),
        options,
        trial: None,
    };
    sale.check_variables()?;
    if let Some(briefing) = briefing {
        let shop = sale.shop(&briefing, sale.timeout()).or_else(|why| invalid("request", why))?;
        sale.trial = Some((briefing, shop));
    }
    Ok(Box::new(sale))
}

impl HttpSale {
    fn check_variables(&self) -> Result<(), OptionError> {
        if let Some(name) = self.columns().find(|it| *it != USER && self.users().is_none()) {
            let remedy = "use item and user, or add `users`, a CSV file with that column";
            return invalid("request", format!("`{name}` is not a variable; {remedy}"));
        }
        if !self.template.variables().any(|name| name == "item") {
            return invalid("request", "the request must name the item; put {{item}} in it");
        }
        if self.template.variables().all(|name| name == "item") {
            let remedy = "put {{user}} in it, or a column of `users`";
            return invalid("request", format!("the request must name the buyer; {remedy}"));
        }
        Ok(())
    }

    /// The variables of a user that it uses, with repetitions.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let statements = self.statements.each_user.iter().flat_map(|it| variables(&it.text));
        self.template.variables().filter(|name| *name != "item").chain(statements)
    }

    /// A client for the instances in `briefing`.
    pub fn shop(&self, briefing: &Briefing, timeout: Duration) -> Result<Shop, String> {
        Shop::new(self.template.clone(), self.rules.clone(), briefing, timeout)
    }

    /// The options `block` of this workload for the agents of a trial.
    pub fn briefed(block: &Value, briefing: &Briefing) -> Value {
        let mut block = block.clone();
        block["briefing"] = options::filled(briefing);
        block
    }

    /// The values of its headers, before environment variables are expanded.
    pub fn headers(&self) -> impl Iterator<Item = &String> {
        self.options.headers.values()
    }

    /// The path of its users file.
    pub fn users(&self) -> Option<&str> {
        self.options.users.as_deref()
    }

    /// Whether it has a rule for `refused`.
    pub const fn expects_refusals(&self) -> bool {
        self.options.refused.is_some()
    }

    /// The units of each item.
    pub const fn stock(&self) -> u32 {
        self.options.stock
    }

    /// The requests for each item, without repeated ones.
    pub const fn buyers(&self) -> u32 {
        self.options.buyers
    }

    /// The most orders of one user for one item.
    pub const fn per_user(&self) -> Option<u32> {
        self.options.per_user
    }

    /// The requests that each arrival causes on average.
    pub fn requests_per_arrival(&self) -> f64 {
        let repeated = (0..self.buyers()).filter(|it| self.tickets.repeats((*it).into()));
        1.0 + repeated.count() as f64 / f64::from(self.buyers())
    }

    /// How long a reply may take.
    pub const fn timeout(&self) -> Duration {
        self.options.timeout.0
    }

    /// How long the rows must stay unchanged before what is missing counts.
    pub const fn settle(&self) -> Duration {
        self.options.settle.0
    }
}

#[async_trait(?Send)]
impl Workload for HttpSale {
    fn options(&self) -> Value {
        let mut filled = options::filled(&self.options);
        filled.as_object_mut().into_iter().for_each(|all| all.retain(|_, it| !it.is_null()));
        filled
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
        let Some((briefing, shop)) = &self.trial else { return Outcome::Error };
        let purchase = self.tickets.purchase(op, briefing);
        let item = briefing.first_item + u64::from(purchase.item);
        let request = shop.request(item, |name| briefing.users.value(purchase.buyer, name));
        session.record_request(op, &purchase);
        let answer = shop.send(purchase.instance, request).await;
        if matches!(answer.outcome, Outcome::Error | Outcome::Unknown) {
            let shown = shop.show(&answer).replace(&item.to_string(), "{{item}}");
            session.record_failed_request(answer.reply.as_ref().map(|it| it.status), &shown);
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
        vec![Check::Oversell, Check::LostUpdate]
    }

    fn open_checks(&self) -> BTreeMap<String, Value> {
        let kinds = [Anomaly::LostOrder]
            .into_iter()
            .chain(self.per_user().map(|_| Anomaly::DuplicateOrder));
        kinds.map(|kind| (kind.name().to_owned(), Value::Null)).collect()
    }
}
