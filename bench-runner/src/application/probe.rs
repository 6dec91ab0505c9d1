//! Before anything is measured, each instance answers a few requests whose effect is known.
//! This finds a rule, a query or an address that does not fit the application.

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use results::audit::timeline::{Kind, Step};
use results::history::event::Outcome;
use results::internal::http::HttpRecord;
use results::text::message::text;

use crate::application::client::{AppClient, Asked};
use crate::application::instance::{Instance, name};
use crate::application::kinds;
use crate::application::visit::{USERS, Visit};

/// The most commands that are shown of a request.
const COMMANDS_MAX: usize = 20;

/// Probes every instance, and returns warnings. `started` are those that lockbench has started.
pub(crate) async fn probe(client: &AppClient<'_>, started: &[Instance]) -> Result<Vec<String>> {
    let count = client.briefing.urls.len();
    let kind = kinds::of(client.workload);
    let first_user = client.reset(count as u64 * USERS, kind.needs_new_users()).await?;
    for (number, index) in (0..count).zip(0..=u8::MAX) {
        let first_user = first_user + u64::from(index) * USERS;
        let mut visit = Visit {
            client,
            instance: index,
            first_user,
            record: HttpRecord::new(0, client.workload.terms.log()),
            stored: Vec::new(),
            asked: Vec::new(),
        };
        let problem = kind.probe(&mut visit).await?;
        let instance = started.get(number);
        let bypass = instance.and_then(bypass);
        let statements = client.wire.end_recording().steps;
        let Some(why) = bypass.or(problem) else { continue };
        let error =
            text!("app-probe-failed", name = name(number), why) + &transcript(&visit, &statements);
        let failed =
            visit.asked.last().is_some_and(|asked| asked.request.outcome == Outcome::Unknown);
        let log = match instance.filter(|_| failed) {
            Some(instance) => format!("\n{}", instance.with_log(&text!("app-no-match")).await),
            None => String::new(),
        };
        return Err(anyhow!(error + &log));
    }
    // One instance may have had no reason to connect, because another stored its queued order.
    let silent = || started.iter().flat_map(Instance::silent_backends);
    let unused =
        silent().unique().filter(|kind| silent().filter(|other| other == kind).count() == count);
    Ok(unused.map(|kind| text!("app-backend-unused", name = kind.backend_name())).collect())
}

/// Why `instance` seems to have the address of a server in its source.
fn bypass(instance: &Instance) -> Option<String> {
    let name = instance.silent_backends().next()?.backend_name();
    let direct = instance.ports().1;
    (!direct.is_empty())
        .then(|| text!("app-bypasses-proxy", name, ports = direct.iter().join(", ")))
}

/// The requests, their replies, and the rows or the last `commands`, each indented on a new line.
fn transcript(visit: &Visit<'_>, commands: &[Step]) -> String {
    let exchanges = visit.asked.iter().flat_map(|Asked { request, reply, .. }| {
        [format!("→ {}", visit.client.show(&visit.record, request)), format!("← {reply}")]
    });
    let sent = commands.iter().filter(|step| step.kind == Kind::Request);
    let sent =
        sent.map(|step| format!("{}: {}", step.server, step.text)).unique().take(COMMANDS_MAX);
    exchanges.chain(visit.stored.clone()).chain(sent).map(|line| format!("\n  {line}")).join("")
}
