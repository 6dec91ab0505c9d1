//! The connection to NATS, and its object store.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use async_nats::jetstream::object_store::{Config, ObjectMetadata, ObjectStore};
use async_nats::{Client, ConnectErrorKind, ConnectOptions, ServerAddr, jetstream};
use strategies::clock::Moment;
use strategies::net::address::{ServerAddress, decode};
use strategies::net::tls;
use tokio::fs::File;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use crate::failure::Misuse;
use crate::os::terminal;

const RECONNECT: Duration = Duration::from_millis(200);
/// A history that no controller collects is deleted after this time.
const EXPIRY: Duration = Duration::from_hours(1);
/// The longest pause in a download.
const STALL: Duration = Duration::from_secs(30);

#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "NATS")]
pub(crate) struct BrokerArgs {
    /// The broker; off loopback, a TLS URL with authentication.
    #[arg(long, value_name = "URL", env = "LOCKBENCH_NATS", hide_env_values = true, value_parser = |url: &str| anyhow::Ok(ServerAddress::new(url.trim())))]
    pub(crate) nats: Option<ServerAddress>,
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
    pub(crate) group: String,
    /// How long to wait for the broker, and for the hosts.
    #[arg(long, value_name = "DURATION", default_value = "30s")]
    pub(crate) wait: humantime::Duration,
}

/// Accepts a name that is safe in a subject and in a path.
pub(crate) fn name(text: &str) -> Result<String, &'static str> {
    let safe = text.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
    (safe && (1..=100).contains(&text.len()))
        .then(|| text.to_owned())
        .ok_or("use 1 to 100 letters, digits, `-` or `_`")
}

impl BrokerArgs {
    fn options(&self, url: &ServerAddress, authenticate: bool) -> Result<ConnectOptions> {
        let mut options = ConnectOptions::new()
            .name("lockbench")
            .max_reconnects(None)
            .ping_interval(Duration::from_secs(5));
        options =
            options.reconnect_delay_callback(
                |attempt| if attempt > 1 { RECONNECT } else { Duration::ZERO },
            );
        if url.scheme() == "tls" {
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
            // A cluster may announce servers beyond loopback.
            options = options.ignore_discovered_servers();
        }
        if let Some(path) = self.nats_nkey.as_ref().filter(|_| authenticate) {
            let seed = std::fs::read_to_string(path)
                .map_err(|error| Misuse(format!("could not read --nats-nkey: {error}")))?;
            options = options.nkey(seed.trim().to_owned());
        }
        Ok(match url.login() {
            (Some(user), Some(password)) if authenticate => {
                options.user_and_password(decode(&user), decode(&password))
            }
            (Some(token), None) if authenticate => options.token(decode(&token)),
            _ => options,
        })
    }

    /// The validated URL, and its servers without credentials.
    fn servers(&self) -> Result<(&ServerAddress, Vec<ServerAddr>), Misuse> {
        let url = self.nats.as_ref().ok_or_else(|| {
            Misuse("no broker is given; pass --nats URL, or set LOCKBENCH_NATS".into())
        })?;
        let server = |host: &str| {
            format!("{}://{host}", url.scheme()).parse().ok().filter(|_| !host.is_empty())
        };
        let servers: Option<Vec<_>> = url.hosts().map(server).collect();
        let servers =
            servers.filter(|_| ["nats", "tls"].contains(&url.scheme()) && url.path().is_empty());
        let servers = servers.ok_or_else(|| Misuse("--nats is not a valid URL; write nats://127.0.0.1:4222 or tls://USER:PASSWORD@HOST:4222".into()))?;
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

    async fn connect(self) -> Result<[Client; 2]> {
        use ConnectErrorKind::{Authentication, AuthorizationViolation, Dns, Io, TimedOut};
        let (url, servers) = self.servers()?;
        let (began, mut noted) = (Moment::now(), false);
        let control = loop {
            let error = match Box::pin(self.options(url, true)?.connect(&servers)).await {
                Ok(client) => break client,
                Err(error) => error,
            };
            let remedy = match error.kind() {
                Dns | Io | TimedOut if Moment::now().since(began) < *self.wait => {
                    if !std::mem::replace(&mut noted, true) {
                        terminal::note(&format!(
                            "waiting up to {} for NATS at {url}: {error}\n",
                            self.wait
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
        };
        // A broker without users accepts any credentials.
        if !url.is_local() {
            match Box::pin(self.options(url, false)?.connect(&servers)).await {
                Ok(_) => bail!(
                    "NATS at {url} accepts anonymous clients, which could read server passwords and command the hosts; configure its authorization"
                ),
                Err(error) if matches!(error.kind(), Dns | TimedOut) => bail!(
                    "could not verify that NATS at {url} rejects anonymous clients: {error}; try again"
                ),
                Err(_) => {}
            }
        }
        Ok([control, Box::pin(self.options(url, true)?.connect(&servers)).await?])
    }
}

/// The connections run on a thread of their own, so that other work does not delay clock probes.
pub(crate) struct Broker {
    pub(crate) control: Client,
    /// On a second connection, where a transfer cannot hold up heartbeats.
    jetstream: jetstream::Context,
    pub(crate) thread: Handle,
    group: String,
    _stop: oneshot::Sender<()>,
}

impl Broker {
    pub(crate) async fn connect(args: &BrokerArgs) -> Result<Self> {
        strategies::cryptography::choose();
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let (thread, (stop, stopped)) = (runtime.handle().clone(), oneshot::channel());
        std::thread::Builder::new().name("nats".into()).spawn(move || runtime.block_on(stopped))?;
        let [control, bulk] = thread.spawn(args.clone().connect()).await??;
        Ok(Self {
            control,
            jetstream: jetstream::new(bulk),
            thread,
            group: args.group.clone(),
            _stop: stop,
        })
    }

    /// The subject on which all hosts listen.
    pub(crate) fn everyone(&self) -> String {
        format!("lockbench.{}.all", self.group)
    }

    pub(crate) fn subject(&self, host: &str) -> String {
        format!("lockbench.{}.host.{host}", self.group)
    }

    /// Fails without an object store, or if a stream would save the orders to hosts.
    pub(super) async fn check_jetstream(&self) -> Result<()> {
        self.store().await?;
        let subject = self.subject("*");
        match self.jetstream.stream_by_subject(&subject).await {
            Ok(stream) => bail!(
                "the JetStream stream {stream} captures {subject}, and would store server passwords; change its subjects"
            ),
            Err(error)
                if error.kind() == jetstream::context::GetStreamByNameErrorKind::NotFound =>
            {
                Ok(())
            }
            Err(error) => bail!("could not check that no stream captures {subject}: {error}"),
        }
    }

    async fn store(&self) -> Result<ObjectStore> {
        let bucket = format!("lockbench-{}", self.group);
        if let Ok(store) = self.jetstream.get_object_store(&bucket).await {
            return Ok(store);
        }
        let created = self
            .jetstream
            .create_object_store(Config { bucket, max_age: EXPIRY, ..Config::default() })
            .await;
        created.map_err(|error| {
            anyhow!("NATS has no usable object store: {error}; start nats-server with --jetstream")
        })
    }

    pub(crate) async fn upload(&self, path: &Path, object: &str) -> Result<()> {
        let chunk_size = Some(self.control.server_info().max_payload.min(1 << 17));
        let object =
            ObjectMetadata { name: object.to_owned(), chunk_size, ..ObjectMetadata::default() };
        let stored = Box::pin(self.store().await?.put(object, &mut File::open(path).await?)).await;
        stored.map(drop).map_err(|error| {
            anyhow!("could not upload a history: {error}; check the storage limits of JetStream")
        })
    }

    /// Moves `object` to `path`. The client library verifies its digest.
    pub(crate) async fn download(&self, object: &str, path: &Path) -> Result<()> {
        let store = self.store().await?;
        let mut source = BufReader::with_capacity(1 << 17, store.get(object).await?);
        let mut file = File::create(path).await?;
        while let chunk @ [_, ..] =
            timeout(STALL, source.fill_buf()).await.context("the download stalled")??
        {
            let written = file.write(chunk).await?;
            source.consume(written);
        }
        file.flush().await?;
        // It expires anyway.
        let _ = store.delete(object).await;
        Ok(())
    }
}
