//! Before anything is measured, each instance answers a few requests whose effect is known.
//! This finds a rule, a query or an address that does not fit the application.

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use results::audit::timeline::{Kind, Step};
use results::history::event::Outcome;
use results::internal::http::{Books, HttpRequest, Quota};
use results::text::message::text;
use traffic::proxy::tap::shortened;
use workloads::internal::Terms;

use crate::application::instance::{Instance, name};
use crate::application::storefront::{Asked, Storefront};
use crate::application::stores::Table;

/// How often an instance is asked, if it stores the order and its reply matches no rule.
const ATTEMPTS: u64 = 5;

/// The most rows that are shown of a query.
const ROWS_MAX: usize = 3;

/// The most commands that are shown of a request.
const COMMANDS_MAX: usize = 20;

/// The most requests that are sent to see the reply of a rate limiter.
const LIMITED_WITHIN: u32 = 500;

/// Probes every instance, and returns warnings. `started` are those that lockbench has started.
pub(crate) async fn probe(front: &Storefront<'_>, started: &[Instance]) -> Result<Vec<String>> {
    let count = front.briefing.urls.len();
    let first_user = front.reset(count as u64 * (ATTEMPTS + 1)).await?;
    let mut warnings = Vec::new();
    for (number, index) in (0..count).zip(0..=u8::MAX) {
        let first_user = first_user + u64::from(index) * (ATTEMPTS + 1);
        let mut visit = Visit {
            front,
            instance: index,
            first_user,
            books: Books::default(),
            asked: Vec::new(),
        };
        let problem = match front.workload.terms {
            Terms::Sale { .. } => visit.problem().await?,
            Terms::Limit { quota, .. } => visit.problem_of_limiter(quota).await,
            Terms::Cache { .. } => visit.problem_of_cache().await?,
        };
        let instance = started.get(number);
        let bypass = instance.and_then(|it| bypass(it, problem.is_some(), &mut warnings));
        let statements = front.wire.end_recording().steps;
        let Some(why) = bypass.or(problem) else { continue };
        let error = text!("app-probe-failed", name = name(number), why)
            + &visit.transcript(&statements).await?;
        let failed = visit.asked.last().is_some_and(|it| it.request.outcome == Outcome::Unknown);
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
    first_user: u64,
    books: Books,
    asked: Vec<Asked>,
}

impl Visit<'_> {
    /// What does not fit, if anything.
    async fn problem(&mut self) -> Result<Option<String>> {
        for attempt in 0..ATTEMPTS {
            (self.books, self.asked) = (self.front.offer(1, 1).await?, Vec::new());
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
        Ok(self.mismatch(Outcome::Granted))
    }

    async fn problem_after_sale(&mut self) -> Result<Option<String>> {
        let rows = self.books.rows.as_ref().and_then(|it| it.get(&0)).cloned().unwrap_or_default();
        match rows.orders[..] {
            [] => return Ok(Some(text!("app-probe-no-order"))),
            [buyer] if buyer == self.asked[0].request.buyer => {}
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
            _ => self.mismatch(Outcome::Refused),
        })
    }

    async fn problem_of_limiter(&mut self, quota: Quota) -> Option<String> {
        if self.send(0).await != Outcome::Granted {
            return self.mismatch(Outcome::Granted);
        }
        // A limiter that admits all of these is left to the load.
        for _ in 0..(2 * quota.burst).min(LIMITED_WITHIN) {
            self.asked.truncate(1);
            match self.send(0).await {
                Outcome::Granted => {}
                Outcome::Refused => break,
                _ => return self.mismatch(Outcome::Refused),
            }
        }
        None
    }

    /// The first request fills the cache, the second follows an expiry, and the third is a hit.
    async fn problem_of_cache(&mut self) -> Result<Option<String>> {
        self.books = self.front.offer(1, 0).await?;
        for expired in [None, Some(true), Some(false)] {
            if expired == Some(true) {
                self.front.expire(&self.books).await?;
            }
            self.front.wire.start_recording();
            if self.send(0).await != Outcome::Granted {
                return Ok(self.mismatch(Outcome::Granted));
            }
            match (expired, self.front.rebuilds(expired == Some(true)).await.len()) {
                (Some(true), 0) => return Ok(Some(text!("app-probe-no-rebuild"))),
                (Some(false), 1..) => return Ok(Some(text!("app-probe-not-cached"))),
                _ => {}
            }
        }
        Ok(None)
    }

    /// The outcome of a request of the user with this `index`.
    async fn send(&mut self, index: u64) -> Outcome {
        let user = self.front.briefing.users.buyer(self.first_user + index);
        let asked = self.front.ask(&self.books, HttpRequest::new(0, user, self.instance, 0)).await;
        let outcome = asked.request.outcome;
        self.asked.push(asked);
        outcome
    }

    /// The outcome for a new buyer, and the buyers of all orders afterwards.
    async fn buy(&mut self, attempt: u64) -> Result<(Outcome, Vec<u32>)> {
        let outcome = self.send(attempt).await;
        let requests = self.asked.iter().map(|it| it.request).collect_vec();
        self.books.rows = None;
        self.front.settle(&mut self.books, &requests).await?;
        let rows = self.books.rows.iter().flat_map(|it| it.values());
        Ok((outcome, rows.flat_map(|it| it.orders.clone()).collect()))
    }

    /// Why the last reply does not have the `expected` outcome; `None` if there is no rule for that.
    fn mismatch(&self, expected: Outcome) -> Option<String> {
        let option = self.front.workload.rule_for(expected)?;
        Some(match self.asked.last().map(|it| &it.answer) {
            Some(answer) if answer.reply.is_err() => text!("app-probe-no-reply"),
            Some(answer) if !answer.matched.is_empty() => {
                text!("app-probe-other-rule", option, names = answer.matched.join(", "))
            }
            _ => text!("app-probe-no-rule", option),
        })
    }

    /// The requests, their replies, and the rows or the last `commands`, each indented on a new line.
    async fn transcript(&self, commands: &[Step]) -> Result<String> {
        let item = self.books.first_item;
        let mut lines = Vec::new();
        for Asked { request, reply, .. } in &self.asked {
            lines.extend([
                format!("→ {}", self.front.show(&self.books, request)),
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
        if let Terms::Sale { .. } = self.front.workload.terms {
            let [orders, remaining] = self.front.tables(&[item]).await?;
            lines.extend([shown("remaining", remaining), shown("orders", orders)]);
        }
        let sent = commands.iter().filter(|it| it.kind == Kind::Request);
        lines.extend(
            sent.map(|it| format!("{}: {}", it.server, it.text)).unique().take(COMMANDS_MAX),
        );
        Ok(lines.iter().map(|line| format!("\n  {line}")).join(""))
    }
}
