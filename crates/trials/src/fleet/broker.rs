//! The connection to NATS.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use async_nats::{
    Client, ConnectErrorKind, ConnectOptions, Event, ServerAddr, ServerError, jetstream,
};
use itertools::Itertools;
use strategies::clock::Moment;
use strategies::net::address::{ServerAddress, decode};
use strategies::net::tls;
use system::failure::Misuse;
use system::terminal;
use text::message::text;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{oneshot, watch};
use tokio::time::sleep;
use tracing::{debug, info};

const RECONNECT: Duration = Duration::from_millis(200);

/// How to reach the broker of the load hosts.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "NATS")]
pub struct BrokerArgs {
    /// The broker; off loopback, a TLS URL with authentication.
    #[arg(long, value_name = "URL", env = "LOCKBENCH_NATS", hide_env_values = true)]
    #[arg(value_parser = |url: &str| anyhow::Ok(one_url(url)))]
    pub nats: Option<ServerAddress>,
    /// The CA of the broker's certificate, instead of the system's.
    #[arg(long, value_name = "FILE")]
    nats_ca: Option<String>,
    /// A client certificate.
    #[arg(long, value_name = "FILE", requires = "nats_key")]
    nats_cert: Option<String>,
    /// Its private key.
    #[arg(long, value_name = "FILE", requires = "nats_cert")]
    nats_key: Option<String>,
    /// A file with the seed of a user's nkey.
    #[arg(long, value_name = "FILE")]
    nats_nkey: Option<PathBuf>,
    /// Separates sets of hosts that share a broker.
    #[arg(long, value_name = "NAME", default_value = "default", value_parser = name)]
    pub group: String,
    /// How long to wait for the broker, and for the hosts.
    #[arg(long, value_name = "DURATION", default_value = "30s")]
    pub(crate) wait: humantime::Duration,
}

/// Accepts a name that is safe in a subject and in a path.
pub fn name(text: &str) -> Result<String, &'static str> {
    let safe = text.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
    if !safe || !(1..=100).contains(&text.len()) {
        return Err("use 1 to 100 letters, digits, `-` or `_`");
    }
    Ok(text.to_owned())
}

/// Merges a comma-separated list of URLs into one URL with several hosts, if they agree in scheme
/// and credentials. It never returns an error, because clap would then print the value, including
/// any password.
fn one_url(text: &str) -> ServerAddress {
    let whole = ServerAddress::new(text.trim());
    let prefix = format!("{}://", whole.scheme());
    let urls = text.trim().split(&prefix).skip(1);
    let urls = urls.map(|it| it.trim_end().trim_end_matches(','));
    let urls = urls.map(|it| ServerAddress::new(format!("{prefix}{it}"))).collect_vec();

    let [first, rest @ ..] = &urls[..] else { return whole };
    let agrees = |url: &ServerAddress| [None, first.credentials()].contains(&url.credentials());
    if rest.is_empty() || !rest.iter().all(agrees) {
        return whole;
    }
    first.at(whole.scheme(), &urls.iter().map(ServerAddress::servers).join(","))
}

/// The servers in `url`, without credentials. `None` unless it is a valid URL for NATS.
fn parse_servers(url: &ServerAddress) -> Option<Vec<ServerAddr>> {
    if !["nats", "tls"].contains(&url.scheme()) || !url.path().is_empty() {
        return None;
    }

    let server = |host: &str| {
        if host.is_empty() {
            return None;
        }
        format!("{}://{host}", url.scheme()).parse().ok()
    };
    url.hosts().map(server).collect()
}

/// Logs an event of a `connection`, and publishes a permission violation to `denials`.
fn handle_event(connection: &str, event: Event, denials: &watch::Sender<String>) {
    // A client error repeats with every attempt to reconnect.
    if matches!(event, Event::ClientError(_)) {
        debug!(%connection, "NATS: {event}");
    } else {
        info!(%connection, "NATS: {event}");
    }

    // NATS has no code for this error, so match its text.
    if let Event::ServerError(ServerError::Other(text)) = event
        && text.to_lowercase().contains("permissions violation")
    {
        denials.send_replace(text);
    }
}

impl BrokerArgs {
    /// The options for a connection to `url`. Without `authenticate`, it presents no credentials.
    fn options(&self, url: &ServerAddress, authenticate: bool) -> Result<ConnectOptions> {
        let reconnect_delay = |attempt| if attempt > 1 { RECONNECT } else { Duration::ZERO };
        let mut options = ConnectOptions::new()
            .name("lockbench")
            .max_reconnects(None)
            .ping_interval(Duration::from_secs(5))
            .reconnect_delay_callback(reconnect_delay);

        if url.scheme() == "tls" {
            // An anonymous client uses only the first file, the CA.
            let files = [&self.nats_ca, &self.nats_cert, &self.nats_key]
                .into_iter()
                .zip(tls::FILES)
                .take(if authenticate { 3 } else { 1 });
            let address = files
                .fold(url.clone(), |url, (path, option)| url.with_option(option, path.as_deref()));
            let config = tls::config(&address).map_err(|error| {
                Misuse(format!("{error}; check --nats-ca, --nats-cert and --nats-key"))
            })?;
            options = options.require_tls(true).tls_client_config(config);
        } else {
            // Without TLS, stay on loopback: a cluster may announce servers on other machines.
            options = options.ignore_discovered_servers();
        }

        if !authenticate {
            return Ok(options);
        }

        if let Some(path) = &self.nats_nkey {
            let seed = std::fs::read_to_string(path)
                .map_err(|error| Misuse(format!("could not read --nats-nkey: {error}")))?;
            options = options.nkey(seed.trim().to_owned());
        }
        Ok(match url.login() {
            (Some(user), Some(password)) => {
                options.user_and_password(decode(&user), decode(&password))
            }
            (Some(token), None) => options.token(decode(&token)),
            _ => options,
        })
    }

    /// The validated URL, and its servers without credentials.
    fn servers(&self) -> Result<(&ServerAddress, Vec<ServerAddr>), Misuse> {
        let url = self.nats.as_ref().ok_or_else(|| {
            Misuse("no broker is given; pass --nats URL, or set LOCKBENCH_NATS".into())
        })?;
        if url.reveal().matches("://").count() > 1 {
            return Err(Misuse(
                "the URLs in --nats differ in scheme or credentials; \
                 write nats://A:4222,nats://B:4222 or tls://USER:PASSWORD@A:4222,B:4222"
                    .into(),
            ));
        }
        let servers = parse_servers(url).ok_or_else(|| {
            Misuse(
                "--nats is not a valid URL; \
                 write nats://127.0.0.1:4222 or tls://USER:PASSWORD@HOST:4222"
                    .into(),
            )
        })?;

        let plain = url.scheme() == "nats";
        let problem = if plain && (self.nats_ca.is_some() || self.nats_cert.is_some()) {
            "has TLS files but no TLS; use tls://"
        } else if url.is_local() {
            return Ok((url, servers));
        } else if plain {
            "is not on loopback, and would carry server passwords in clear text; use tls://"
        } else if url.credentials().is_none()
            && self.nats_cert.is_none()
            && self.nats_nkey.is_none()
        {
            "is not on loopback, so it needs authentication; add USER:PASSWORD@, --nats-cert or --nats-nkey"
        } else {
            return Ok((url, servers));
        };
        Err(Misuse(format!("--nats {url} {problem}")))
    }

    /// Opens the connection for control messages, and then the one for transfers.
    async fn connect(self, denials: watch::Sender<String>) -> Result<[Client; 2]> {
        let (url, servers) = self.servers()?;
        info!(%url, group = %self.group, "connecting to NATS");
        let options = |connection: &'static str| {
            let denials = denials.clone();
            anyhow::Ok(self.options(url, true)?.event_callback(move |event| {
                handle_event(connection, event, &denials);
                std::future::ready(())
            }))
        };

        let control = self.connect_with_retries(url, &servers, || options("control")).await?;
        if !url.is_local() {
            self.ensure_rejects_anonymous(url, &servers).await?;
        }
        let transfers = Box::pin(options("transfers")?.connect(&servers)).await?;
        Ok([control, transfers])
    }

    /// Connects to `servers`. Retries for the time of `--wait` while they are unreachable.
    async fn connect_with_retries(
        &self,
        url: &ServerAddress,
        servers: &[ServerAddr],
        options: impl Fn() -> Result<ConnectOptions>,
    ) -> Result<Client> {
        use ConnectErrorKind::{Authentication, AuthorizationViolation, Dns, Io, TimedOut};

        let began = Moment::now();
        let mut noted = false;
        loop {
            let error = match Box::pin(options()?.connect(servers)).await {
                Ok(client) => return Ok(client),
                Err(error) => error,
            };
            debug!("could not connect to NATS: {error}");

            let remedy = match error.kind() {
                Dns | Io | TimedOut if Moment::now().since(began) < *self.wait => {
                    if !noted {
                        noted = true;
                        terminal::tell(&text!(
                            "host-waiting-for-nats",
                            time = self.wait,
                            url,
                            error
                        ));
                    }
                    sleep(RECONNECT).await;
                    continue;
                }
                Authentication | AuthorizationViolation => "check the credentials",
                _ if url.scheme() == "tls" => "check the address, --nats-ca and --nats-cert",
                _ => "check the address, or start one with `nats-server --jetstream`",
            };
            bail!("could not connect to NATS at {url}: {error}; {remedy}");
        }
    }

    /// Fails unless the broker rejects an anonymous client. A successful login does not prove that,
    /// because a broker without configured users accepts any credentials.
    async fn ensure_rejects_anonymous(
        &self,
        url: &ServerAddress,
        servers: &[ServerAddr],
    ) -> Result<()> {
        use ConnectErrorKind::{Dns, TimedOut};

        match Box::pin(self.options(url, false)?.connect(servers)).await {
            Ok(_) => bail!(
                "NATS at {url} accepts anonymous clients, which could read server passwords and command the hosts; configure its authorization"
            ),
            Err(error) if matches!(error.kind(), Dns | TimedOut) => bail!(
                "could not verify that NATS at {url} rejects anonymous clients: {error}; try again"
            ),
            Err(_) => Ok(()),
        }
    }
}

/// The two connections to NATS. They run on their own thread, so that other work does not delay the
/// requests that measure clock offsets.
pub struct Broker {
    pub control: Client,
    /// Uses the second connection, so that a large transfer cannot delay heartbeats.
    pub(super) jetstream: jetstream::Context,
    pub thread: Handle,
    pub(super) group: String,
    /// The latest permission violation on either connection.
    denials: watch::Receiver<String>,
    _stop: oneshot::Sender<()>,
}

impl Broker {
    pub async fn connect(args: &BrokerArgs) -> Result<Self> {
        strategies::cryptography::choose();

        let runtime = Builder::new_current_thread().enable_all().build()?;
        let thread = runtime.handle().clone();
        let (stop, stopped) = oneshot::channel();
        std::thread::Builder::new().name("nats".into()).spawn(move || runtime.block_on(stopped))?;

        let (sender, denials) = watch::channel(String::new());
        let [control, bulk] = thread.spawn(args.clone().connect(sender)).await??;
        Ok(Self {
            control,
            jetstream: jetstream::new(bulk),
            thread,
            group: args.group.clone(),
            denials,
            _stop: stop,
        })
    }

    /// The subject on which all hosts listen.
    pub fn everyone(&self) -> String {
        format!("lockbench.{}.all", self.group)
    }

    pub fn subject(&self, host: &str) -> String {
        format!("lockbench.{}.host.{host}", self.group)
    }

    /// Completes at the next permission violation. NATS drops a forbidden message, so without this
    /// the sender would see only a timeout.
    pub fn denial(&self) -> impl Future<Output = anyhow::Error> + use<> {
        let mut denials = self.denials.clone();
        denials.mark_unchanged();
        async move {
            if denials.changed().await.is_err() {
                return anyhow!(text!("host-connection-closed"));
            }
            anyhow!(text!("host-request-denied", error = *denials.borrow()))
        }
    }

    /// Runs `work`, but fails as soon as NATS reports a permission violation.
    pub async fn permitted<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        tokio::select! {
            biased;
            error = self.denial() => Err(error),
            result = Box::pin(work) => result,
        }
    }
}
