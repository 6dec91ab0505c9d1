//! Before anything is measured, each instance answers a few requests whose effect is known.
//! This finds a rule, a query or an address that does not fit the application.

use std::time::Duration;

use anyhow::{Result, bail};
use history::event::Outcome;
use history::http::record::HttpRecord;
use history::timeline::{Kind, Step};
use itertools::Itertools as _;
use strategies::clock::Moment;
use text::message::{Message, text};
use tokio::time::sleep;
use workloads::http::sender::LoginFailure;

use crate::client::{AppClient, Response};
use crate::kinds;
use crate::process::instance::{Instance, NOTICE_AFTER};
use crate::process::routes::{Suspects, name};
use crate::running::Running;
use crate::visit::{USERS, Visit};

/// The most commands that are shown of a request.
const COMMANDS_MAX: usize = 20;

/// The pause before an instance that is still starting is asked again.
const PAUSE: Duration = Duration::from_millis(250);

/// Why an instance did not pass.
struct ProbeFailure {
    description: String,
    /// Whether the instance's log may explain the failure.
    is_error: bool,
    /// Whether the first request got a 5xx status or no reply.
    may_be_starting: bool,
}

/// Probes every instance, and returns warnings. Unless this workload `is_last`, a later one may
/// still need a server that this one leaves unused.
pub async fn probe(
    mut client: AppClient<'_>,
    running: &mut Running,
    is_last: bool,
) -> Result<Vec<Message>> {
    for number in 0..client.briefing.urls.len() {
        probe_instance(&mut client, running, number).await?;
    }

    for instance in &running.instances {
        if let Some(exit) = instance.exit() {
            bail!(instance.with_log(&exit).await);
        }
    }
    check_connections(running, is_last)
}

/// Probes the instance with this `number`, again and again while it may still be starting.
async fn probe_instance(
    client: &mut AppClient<'_>,
    running: &mut Running,
    number: usize,
) -> Result<()> {
    let instance = running.instances.get(number);
    let mut notice = Moment::now() + NOTICE_AFTER;

    while let Some(failure) = visit(client, number).await? {
        // This instance may not know the sessions that the first has created. So try both with
        // shared sessions and with a login at each instance, and count only a failure of both.
        if number > 0 && client.workload.has_login() && !running.has_local_sessions {
            client.has_local_sessions = !client.has_local_sessions;
            if client.has_local_sessions {
                continue;
            }
        }

        let starting = instance.filter(|instance| {
            failure.may_be_starting
                && instance.is_running()
                && Moment::now() < instance.ready_by
                && instance.bypass(Suspects::UsualPorts).is_none()
        });
        let Some(starting) = starting else { bail!(failure.explain(instance).await) };

        if Moment::now() > notice {
            starting.announce_wait(&failure.explain(Some(starting)).await);
            notice = Moment::NEVER;
        }
        sleep(PAUSE).await;
        running.unready_for = running.unready_for.max(Moment::now().since(starting.listens_since));
    }

    running.has_local_sessions = client.has_local_sessions;
    Ok(())
}

/// Returns warnings about backends that are unused or bypassed, and fails if there are both.
fn check_connections(running: &Running, is_last: bool) -> Result<Vec<Message>> {
    // An application that ignores one of its variables may be using a real server instead, which
    // the load must not reach.
    let unused = running.unused_backends().collect_vec();
    let stays_unused = is_last && !unused.is_empty();
    let suspects = if stays_unused { Suspects::Open } else { Suspects::UsualPorts };

    match running.instances.iter().find_map(|instance| instance.bypass(suspects)) {
        Some(bypass) if !unused.is_empty() => bail!(bypass),
        None if stays_unused => Ok(unused.into_iter().map(Message::from).collect()),
        bypass => Ok(Vec::from_iter(bypass.map(Message::from))),
    }
}

/// Resets the data, and probes the instance with this `number` once.
async fn visit(client: &mut AppClient<'_>, number: usize) -> Result<Option<ProbeFailure>> {
    let kind = kinds::of(client.workload);
    let first_user = client.reset((number as u64 + 1) * USERS, kind.needs_new_users()).await?;
    if let Err(error) = client.log_in().await {
        let failure: LoginFailure = error.downcast()?;
        return Ok(Some(ProbeFailure {
            description: failure.to_string(),
            is_error: failure.is_unavailable,
            may_be_starting: failure.is_unavailable,
        }));
    }

    let mut visit = Visit {
        client,
        instance: number.try_into()?,
        first_user: first_user + number as u64 * USERS,
        record: HttpRecord::new(0, client.workload.terms.log()),
        stored: Vec::new(),
        asked: Vec::new(),
    };
    let problem = kind.probe(&mut visit).await?;
    let commands = client.wire.end_recording().steps;

    Ok(problem.map(|why| ProbeFailure {
        description: text!("app-probe-failed", name = name(number), why)
            + &transcript(&visit, &commands),
        is_error: visit.asked.last().is_some_and(|asked| asked.request.outcome == Outcome::Unknown),
        may_be_starting: visit.asked.first().is_some_and(|asked| asked.answer.is_unavailable()),
    }))
}

impl ProbeFailure {
    /// The description, followed by what the log and the connections of `instance` show.
    async fn explain(&self, instance: Option<&Instance>) -> String {
        let mut lines = vec![self.description.clone()];
        if let Some(instance) = instance {
            if let Some(problem) = instance.exit().or(self.is_error.then(|| text!("app-no-match")))
            {
                lines.push(instance.with_log(&problem).await);
            }
            lines.extend(instance.bypass(Suspects::All));
        }
        lines.join("\n")
    }
}

/// The requests, their replies, and the rows or the last `commands`, each indented on a new line.
fn transcript(visit: &Visit<'_>, commands: &[Step]) -> String {
    let exchanges = visit
        .asked
        .iter()
        .flat_map(|Response { call, reply, .. }| [format!("→ {call}"), format!("← {reply}")]);
    let sent = commands.iter().filter(|step| step.kind == Kind::Request);
    let sent =
        sent.map(|step| format!("{}: {}", step.server, step.text)).unique().take(COMMANDS_MAX);
    exchanges.chain(visit.stored.clone()).chain(sent).map(|line| format!("\n  {line}")).join("")
}
