//! Waits before the load until every agent of a trial is ready, or reports which agents are not.

use std::time::Duration;

use agents::agent::pool::Agents;
use agents::ceilings::guard::Guard;
use anyhow::{Context, anyhow};
use system::exit::Exit;
use system::failure::Failure;
use system::signals::Signals;
use text::message::text;
use tokio::time::sleep;

use crate::testbed::Testbed;

/// How long agents may take to connect and to load their scripts.
const READY_WITHIN: Duration = Duration::from_secs(30);

const CHECK_EVERY: Duration = Duration::from_millis(250);

/// Waits for all `agents` of `trial`, or until the user interrupts.
pub(crate) async fn ready(
    trial: &str,
    agents: &mut Agents,
    (testbed, signals): (&Testbed, &mut Signals),
) -> Result<(), Failure> {
    let exit = tokio::select! {
        ready = agents.ready(READY_WITHIN) => {
            return ready.with_context(|| trial.to_owned()).map_err(|error| {
                let log = testbed.drivers.active.first().map(|it| format!("; see {}", it.log.display()));
                not_ready(&testbed.in_real_names(&format!("{error:#}{}", log.unwrap_or_default())))
            });
        }
        exit = signals.stop() => exit,
    };
    Err(Failure { exit, error: anyhow!(text!("stopped-before-trial", what = trial)) })
}

/// Like `ready`, but also fails as soon as the clients exceed a connection limit of `guard`.
/// `guard` monitors the load limits of external servers. Returns once the commands sent while
/// connecting no longer count against their rate limits.
pub async fn ready_within_ceilings(
    trial: &str,
    agents: &mut Agents,
    (testbed, signals): (&Testbed, &mut Signals),
    guard: &mut Guard,
) -> Result<(), Failure> {
    let exceeded = async {
        loop {
            sleep(CHECK_EVERY).await;
            if guard.check().is_some() {
                break Ok(());
            }
        }
    };
    let outcome = tokio::select! {
        ready = ready(trial, agents, (testbed, signals)) => ready,
        ended = exceeded => ended,
    };

    if let Some(why) = guard.check_now() {
        return Err(Failure { exit: Exit::Partial, error: anyhow!(text!("stopped-because", why)) });
    }
    outcome.map_err(|Failure { exit, error }| {
        let message = testbed.in_real_names(&guard.in_real_names(&format!("{error:#}")));
        Failure { exit, error: anyhow!("{message}") }
    })?;

    guard.start_load().await;
    Ok(())
}

/// Agents report failures as text, so a full disk is detected by the operating system's error
/// message.
fn not_ready(words: &str) -> Failure {
    let full = std::io::Error::from(nix::errno::Errno::ENOSPC).to_string();
    let exit = if words.contains(&full) { Exit::Partial } else { Exit::Environment };
    Failure { exit, error: anyhow!("{words}") }
}
