//! Before anything is measured, each instance sells the last unit of an item and then rejects a
//! buyer. This finds a rule, a query or an address that does not fit the application.

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::sale::{Books, Purchase};
use results::text::message::text;
use traffic::proxy::tap::shortened;

use crate::application::instance::{Instance, name};
use crate::application::storefront::{Bought, Storefront};
use crate::application::stores::Table;

/// How often an instance is asked, if it stores the order and its reply matches no rule.
const ATTEMPTS: u64 = 5;

/// The most rows that are shown of a query.
const ROWS_MAX: usize = 3;

/// Probes every instance, and returns warnings. `started` are those that lockbench has started.
pub(crate) async fn probe(front: &Storefront<'_>, started: &[Instance]) -> Result<Vec<String>> {
    let count = front.briefing.urls.len();
    front.reset(count as u64 * (ATTEMPTS + 1)).await?;
    let mut warnings = Vec::new();
    for (number, index) in (0..count).zip(0..=u8::MAX) {
        let mut visit =
            Visit { front, instance: index, books: Books::default(), bought: Vec::new() };
        let problem = visit.problem().await?;
        let instance = started.get(number);
        let bypass = instance.and_then(|it| bypass(it, problem.is_some(), &mut warnings));
        let Some(why) = bypass.or(problem) else { continue };
        let error =
            text!("app-probe-failed", name = name(number), why) + &visit.transcript().await?;
        let failed = visit.bought.last().is_some_and(|it| it.purchase.outcome == Outcome::Unknown);
        let log = match instance.filter(|_| failed) {
            Some(instance) => format!("\n{}", instance.with_log(&text!("app-no-match")).await),
            None => String::new(),
        };
        return Err(anyhow!(error + &log));
    }
    Ok(warnings)
}

/// Why `instance` seems to have the address of a server in its source. It may also have had no
/// reason to connect, which is only a warning.
fn bypass(instance: &Instance, failed: bool, warnings: &mut Vec<String>) -> Option<String> {
    let name = instance.silent_backends().next()?.backend_name();
    let direct = instance.ports().1;
    if !direct.is_empty() {
        return Some(text!("app-bypasses-proxy", name, ports = direct.iter().join(", ")));
    }
    warnings.extend((!failed).then(|| text!("app-backend-unused", name)));
    None
}

struct Visit<'a> {
    front: &'a Storefront<'a>,
    instance: u8,
    books: Books,
    bought: Vec<Bought>,
}

impl Visit<'_> {
    /// What does not fit, if anything.
    async fn problem(&mut self) -> Result<Option<String>> {
        for attempt in 0..ATTEMPTS {
            (self.books, self.bought) = (self.front.offer(1, 1).await?, Vec::new());
            let before = self.front.rows(&self.books, &[0]).await?.remove(&0).unwrap_or_default();
            if before.remaining != Some(1) {
                return Ok(Some(text!("app-probe-no-stock", count_item = self.books.first_item)));
            }
            if !before.orders.is_empty() {
                return Ok(Some(text!("app-probe-early-order")));
            }
            let (outcome, orders) = self.buy(attempt).await?;
            if outcome == Outcome::Granted {
                return self.problem_after_sale().await;
            }
            if outcome != Outcome::Unknown || orders.is_empty() {
                break;
            }
        }
        Ok(Some(self.mismatch("sold")))
    }

    async fn problem_after_sale(&mut self) -> Result<Option<String>> {
        let rows = self.books.rows.as_ref().and_then(|it| it.get(&0)).cloned().unwrap_or_default();
        match rows.orders[..] {
            [] => return Ok(Some(text!("app-probe-no-order"))),
            [buyer] if buyer == self.bought[0].purchase.buyer => {}
            _ => return Ok(Some(text!("app-probe-other-order"))),
        }
        if rows.remaining != Some(0) {
            return Ok(Some(text!("app-probe-not-deducted")));
        }
        // If this buyer gets an order too, the scenario is right, and the load will show the oversell.
        let (outcome, orders) = self.buy(ATTEMPTS).await?;
        Ok(match outcome {
            _ if orders.len() > 1 => None,
            Outcome::Granted => Some(text!("app-probe-sold-too-wide")),
            Outcome::Refused | Outcome::Denied => None,
            _ => self.front.sale.expects_refusals().then(|| self.mismatch("refused")),
        })
    }

    /// The outcome for a new buyer, and the buyers of all orders afterwards.
    async fn buy(&mut self, attempt: u64) -> Result<(Outcome, Vec<u32>)> {
        let index = u64::from(self.instance) * (ATTEMPTS + 1) + attempt;
        let wanted = Purchase::new(0, self.front.briefing.users.buyer(index), self.instance, 0);
        let bought = self.front.buy(&self.books, wanted).await;
        let outcome = bought.purchase.outcome;
        self.bought.push(bought);
        let purchases = self.bought.iter().map(|it| it.purchase).collect_vec();
        self.books.rows = None;
        self.front.settle(&mut self.books, &purchases).await?;
        let rows = self.books.rows.iter().flat_map(|it| it.values());
        Ok((outcome, rows.flat_map(|it| it.orders.clone()).collect()))
    }

    /// Why the last reply is not one for `option`.
    fn mismatch(&self, option: &str) -> String {
        match self.bought.last().map(|it| &it.answer) {
            Some(answer) if answer.reply.is_err() => text!("app-probe-no-reply"),
            Some(answer) if !answer.matched.is_empty() => {
                text!("app-probe-other-rule", option, names = answer.matched.join(", "))
            }
            _ => text!("app-probe-no-rule", option),
        }
    }

    /// The requests, their replies and the rows, each indented on a new line.
    async fn transcript(&self) -> Result<String> {
        let item = self.books.first_item;
        let mut lines = Vec::new();
        for Bought { purchase, reply, .. } in &self.bought {
            lines.extend([
                format!("→ {}", self.front.show(&self.books, purchase)),
                format!("← {reply}"),
            ]);
        }
        let shown = |option: &str, table: Table| {
            let (own, other): (Table, Table) =
                table.into_iter().partition(|it| it.contains(&item.to_string()));
            let rows = own.iter().chain(other.iter().filter(|_| own.is_empty())).take(ROWS_MAX);
            let rows =
                rows.map(|row| format!("({})", row.iter().map(|it| it.escape_debug()).join(", ")));
            let rows = self.front.stores.mask.apply(&rows.format(", ").to_string());
            format!("{option}: [{}]", shortened(&rows, 200))
        };
        let [orders, remaining] = self.front.tables(&[item]).await?;
        lines.extend([shown("remaining", remaining), shown("orders", orders)]);
        Ok(lines.iter().map(|line| format!("\n  {line}")).join(""))
    }
}
