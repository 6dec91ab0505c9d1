//! Before anything is measured, each instance answers a few requests whose effect is known.
//! This finds a rule, a query or an address that does not fit the application.

use std::time::Duration;

use anyhow::{Result, bail};
use itertools::Itertools as _;
use results::audit::timeline::{Kind, Step};
use results::history::event::Outcome;
use results::internal::http::HttpRecord;
use results::text::message::text;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::LoginFailure;

use crate::application::client::{AppClient, Asked};
use crate::application::kinds;
use crate::application::process::instance::{Instance, NOTICE_AFTER};
use crate::application::process::routes::{Suspects, name};
use crate::application::running::Running;
use crate::application::visit::{USERS, Visit};

/// The most commands that are shown of a request.
const COMMANDS_MAX: usize = 20;

/// The pause before an instance that is still starting is asked again.
const PAUSE: Duration = Duration::from_millis(250);

/// Why an instance did not pass.
struct Misfit {
    description: String,
    /// Whether its log may explain it.
    is_error: bool,
    /// Whether its first request got a 5xx or no reply.
    may_be_starting: bool,
}

/// Probes every instance, and returns warnings. Unless this workload `is_last`, another may need a
/// server that it leaves unused.
pub(crate) async fn probe(
    mut client: AppClient<'_>,
    running: &mut Running,
    is_last: bool,
) -> Result<Vec<String>> {
    for number in 0..client.briefing.urls.len() {
        let instance = running.instances.get(number);
        let mut notice = Moment::now() + NOTICE_AFTER;
        while let Some(misfit) = visit(&mut client, number).await? {
            // An instance may not know a session that the first has created. Only a failure both ways counts.
            if number > 0 && client.workload.has_login() && !running.has_local_sessions {
                client.has_local_sessions ^= true;
                if client.has_local_sessions {
                    continue;
                }
            }
            let starting = instance.filter(|instance| {
                misfit.may_be_starting
                    && instance.is_running()
                    && Moment::now() < instance.ready_by
                    && instance.bypass(Suspects::UsualPorts).is_none()
            });
            if let Some(instance) = starting {
                if Moment::now() > notice {
                    instance.announce_wait(&misfit.explain(Some(instance)).await);
                    notice = Moment::NEVER;
                }
                sleep(PAUSE).await;
                running.unready_for =
                    running.unready_for.max(Moment::now().since(instance.listens_since));
                continue;
            }
            bail!(misfit.explain(instance).await);
        }
        running.has_local_sessions = client.has_local_sessions;
    }
    for instance in &running.instances {
        if let Some(exit) = instance.exit() {
            bail!(instance.with_log(&exit).await);
        }
    }
    // Load must not reach a server that has taken the place of one in the variables.
    let unused = running.unused_backends().collect_vec();
    let is_settled = is_last && !unused.is_empty();
    let suspects = if is_settled { Suspects::Open } else { Suspects::UsualPorts };
    match running.instances.iter().find_map(|instance| instance.bypass(suspects)) {
        Some(bypass) if !unused.is_empty() => bail!(bypass),
        None if is_settled => Ok(unused),
        bypass => Ok(Vec::from_iter(bypass)),
    }
}

async fn visit(client: &mut AppClient<'_>, number: usize) -> Result<Option<Misfit>> {
    let kind = kinds::of(client.workload);
    let first_user = client.reset((number as u64 + 1) * USERS, kind.needs_new_users()).await?;
    if let Err(error) = client.log_in().await {
        let failure: LoginFailure = error.downcast()?;
        return Ok(Some(Misfit {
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
    let statements = client.wire.end_recording().steps;
    Ok(problem.map(|why| Misfit {
        description: text!("app-probe-failed", name = name(number), why)
            + &transcript(&visit, &statements),
        is_error: visit.asked.last().is_some_and(|asked| asked.request.outcome == Outcome::Unknown),
        may_be_starting: visit.asked.first().is_some_and(|asked| asked.answer.is_unavailable()),
    }))
}

impl Misfit {
    /// Its description, with what the processes of `instance` show.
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
        .flat_map(|Asked { call, reply, .. }| [format!("→ {call}"), format!("← {reply}")]);
    let sent = commands.iter().filter(|step| step.kind == Kind::Request);
    let sent =
        sent.map(|step| format!("{}: {}", step.server, step.text)).unique().take(COMMANDS_MAX);
    exchanges.chain(visit.stored.clone()).chain(sent).map(|line| format!("\n  {line}")).join("")
}
