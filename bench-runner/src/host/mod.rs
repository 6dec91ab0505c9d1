//! `lockbench host`: generates load for one remote controller at a time.
//!
//! The `Responder` runs on the NATS thread, so that it answers heartbeats however busy the host is.
//! When a controller claims the host, the responder sends a `Claim` to the main thread. There a
//! `Session` executes the controller's commands one at a time, until the controller releases the
//! host or stops sending heartbeats. The session keeps a `Site` for each set of servers, which
//! prepares and runs the host's share of each trial and uploads its histories. The `Policy` from
//! the command line decides which programs a controller may have the host run.

mod policy;
mod responder;
mod session;
mod site;

use std::fs::read_link;

use anyhow::{Context as _, Result, bail, ensure};
use itertools::Itertools;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use strategies::net::address::decode;
use system::exit::Exit;
use system::failure::Misuse;
use system::signals::Signals;
use system::terminal;
use text::message::text;
use tokio::sync::mpsc::unbounded_channel;
use tokio::task::JoinSet;
use trials::fleet::broker::{Broker, BrokerArgs};
use trials::fleet::protocol::{Identity, VERSION};
use trials::fleet::{broker, protocol};
use trials::trial::progress::{Display, Loudness};
use uuid::Uuid;

use self::policy::Policy;
use self::responder::Responder;
use self::session::Session;
use crate::run::environment::Environment;

/// The command-line arguments of `lockbench host`.
#[derive(Debug, clap::Args)]
pub(crate) struct HostArgs {
    /// Its name in reports; by default the host name with a random suffix.
    #[arg(long, value_parser = broker::name)]
    name: Option<String>,
    /// Exit after one run.
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    policy: Policy,
    #[command(flatten)]
    broker: BrokerArgs,
}

/// Serves controllers until a signal arrives. Child processes (agents, client library drivers and
/// proxies) are started from this thread, and stop when it ends: the kernel sends them a
/// parent-death signal, or their standard input closes.
pub(crate) fn run(args: &HostArgs, quiet: bool) -> Result<Exit> {
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, hard, hard)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let exit = runtime.block_on(async {
        let mut listeners = JoinSet::new();
        let mut signals = Signals::listen(&mut listeners)?;
        tokio::select! {
            exit = Box::pin(serve(args, quiet)) => exit,
            exit = signals.stop() => Ok(exit),
        }
    });
    runtime.shutdown_background();
    exit
}

async fn serve(args: &HostArgs, quiet: bool) -> Result<Exit> {
    let broker = Broker::connect(&args.broker).await?;
    let identity = identity(args)?;
    let name = identity.name.clone();
    ensure_name_is_free(&broker, &name).await?;

    let client = &broker.control;
    let mut denial = broker.denial();
    let requests = futures_util::stream::select(
        client.subscribe(broker.everyone()).await?,
        client.subscribe(broker.subject(&name)).await?,
    );
    client.flush().await?;

    let mut display = Display::new(Loudness::Quiet, 0, std::time::Duration::ZERO);
    let (sender, mut claims) = unbounded_channel();
    let mut tasks = JoinSet::new();
    tasks.spawn_on(
        Responder::new(client.clone(), identity, display.outlook(), sender).serve(requests),
        &broker.thread,
    );

    let login = args.broker.nats.as_ref().and_then(|url| {
        let (user_or_token, password) = url.login();
        password.or(user_or_token)
    });
    let secrets = login.into_iter().flat_map(|it| [decode(&it), it]).collect_vec();

    loop {
        if !quiet {
            terminal::tell(&text!("host-ready", name, group = args.broker.group));
        }

        // Exit if NATS denies this host a subscription or a reply. Otherwise the host would look
        // ready, but no controller could reach it.
        let claim = tokio::select! {
            error = denial => return Err(error),
            claim = claims.recv() => claim.context("the connection to NATS was closed")?,
        };

        let session = Session {
            name: &name,
            broker: &broker,
            policy: &args.policy,
            secrets: &secrets,
            display: &mut display,
            signals: claim.signals,
            relay: claim.relay,
            sites: Vec::new(),
        };
        let exit = session.serve(claim.jobs).await;

        denial = broker.denial();
        if exit != Exit::Pass {
            terminal::warn(&text!("host-controller-lost"));
        }
        if args.once {
            return Ok(exit);
        }
    }
}

/// Fails if a running host already answers to `name`.
async fn ensure_name_is_free(broker: &Broker, name: &str) -> Result<()> {
    let request = async { Ok(broker.control.request(broker.subject(name), "".into()).await?) };
    let Ok(reply) = broker.permitted(request).await else { return Ok(()) };

    if serde_json::from_slice(&reply.payload).is_ok_and(|it: Identity| it.name == name) {
        bail!(Misuse(format!(
            "a host named {name} is already running; stop it, or choose another --name"
        )));
    }
    Ok(())
}

fn identity(args: &HostArgs) -> Result<Identity> {
    ensure!(
        read_link("/proc/self/ns/time").ok() == read_link("/proc/self/ns/time_for_children").ok(),
        "agents would not share the clock of this process; use `unshare --time` with --fork"
    );

    let Environment { cpu_count, cpu_model, kernel, clock_step_back_ns, .. } =
        Environment::observe([].into());
    let hostname = std::fs::read_to_string("/proc/sys/kernel/hostname")?
        .trim()
        .replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    let id = Uuid::new_v4().to_string();

    Ok(Identity {
        name: args.name.clone().unwrap_or_else(|| format!("{hostname}-{}", &id[..6])),
        version: VERSION.to_owned(),
        id,
        busy: false,
        machine: [cpu_count.map(|it| format!("{it} cores")), cpu_model, kernel]
            .iter()
            .flatten()
            .join(", "),
        loopback: protocol::loopback()?,
        clock_step_back_ns: clock_step_back_ns.unwrap_or(0),
    })
}
