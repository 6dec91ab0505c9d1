//! A ZooKeeper ensemble for one test, or shared by all tests.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use server_setup::zookeeper::Config;
use zookeeper_client::{Acls, Client, CreateMode, Error};

use crate::free_port;
use crate::shared::attach_or_start;
use crate::wait::eventually;
use crate::zookeeper_server::ZooKeeperServer;

/// The default `tickTime`.
const DEFAULT_TICK: Duration = Duration::from_secs(2);

/// The timeout of the tests' own sessions, long enough to survive stalls on a busy machine.
const SESSION_TIMEOUT: Duration = Duration::from_secs(40);

/// A set of `zookeeper` servers with synced logs, available while a majority is up. Killed on drop.
#[derive(Debug)]
pub struct ZooKeeperEnsemble {
    servers: Vec<ZooKeeperServer>,
}

impl ZooKeeperEnsemble {
    /// One server with the default tick. It does not delete empty container nodes, so only the test
    /// lists or deletes nodes.
    pub fn single() -> Self {
        let flags = &["-Dznode.container.checkIntervalMs=2000000000"];
        Self::with(1, &Config { tick: DEFAULT_TICK, flags, ..Config::default() })
    }

    /// One server that deletes empty container nodes every 100 ms instead of once a minute.
    pub fn tidy() -> Self {
        let flags = &["-Dznode.container.checkIntervalMs=100"];
        Self::with(1, &Config { tick: DEFAULT_TICK, flags, ..Config::default() })
    }

    /// One server with this `maxClientCnxns`.
    pub fn with_connection_limit(limit: u32) -> Self {
        let lines = format!("maxClientCnxns={limit}\n");
        Self::with(1, &Config { tick: DEFAULT_TICK, lines, ..Config::default() })
    }

    /// Starts `servers` servers. Sessions are checked once per `tick`, and the minimum session
    /// timeout is two ticks.
    pub fn start(servers: usize, tick: Duration) -> Self {
        Self::with(servers, &Config { tick, ..Config::default() })
    }

    /// Two voting servers, both required for a quorum, and two observers.
    pub fn with_observers(tick: Duration) -> Self {
        Self::with(4, &Config { tick, observers: 2, ..Config::default() })
    }

    /// Starts an ensemble with additional JVM flags, for measurements.
    pub fn start_with(flags: &'static [&'static str], servers: usize, tick: Duration) -> Self {
        Self::with(servers, &Config { tick, flags, ..Config::default() })
    }

    /// One server that also accepts TLS on the returned address, using `server.crt` and
    /// `server.key` in `certificates`.
    pub fn behind_tls(certificates: &Path) -> (Self, String) {
        Self::with_tls(certificates, "none")
    }

    /// Like `behind_tls`, with `ssl.clientAuth` set to `client_auth`.
    pub fn with_tls(certificates: &Path, client_auth: &str) -> (Self, String) {
        let [certificate, key] =
            ["server.crt", "server.key"].map(|name| fs::read(certificates.join(name)).unwrap());
        // ZooKeeper expects the key and the certificate in one file.
        let both = certificates.join("server.pem");
        fs::write(&both, [key, certificate].concat()).unwrap();
        let port = free_port();
        let file = both.display();
        let lines = format!(
            "secureClientPort={port}\nsecureClientPortAddress=127.0.0.1\n\
             serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n\
             ssl.keyStore.location={file}\nssl.keyStore.type=PEM\nssl.clientAuth={client_auth}\n\
             ssl.trustStore.location={}/ca.crt\nssl.trustStore.type=PEM\nssl.hostnameVerification=false\n",
            certificates.display()
        );
        let started = Self::with(1, &Config { tick: DEFAULT_TICK, lines, ..Config::default() });
        let address = format!("127.0.0.1:{port}");
        // The first handshake loads the TLS code of the JVM. On a busy machine that takes longer
        // than lockbench waits for a session.
        eventually("ZooKeeper presents its certificate", || {
            let client = Command::new("openssl").args(["s_client", "-connect", &address]).output();
            let output = client.expect("openssl is missing: apt-get install openssl").stdout;
            String::from_utf8_lossy(&output).contains("BEGIN CERTIFICATE")
        });
        (started, address)
    }

    fn with(servers: usize, setup: &Config) -> Self {
        let mut ensemble = Self { servers: ZooKeeperServer::start(servers, setup) };
        ensemble.wait_for_all();
        ensemble
    }

    /// One server shared by all tests, which must use distinct node names and send it no signal.
    pub fn shared() -> &'static Self {
        static SHARED: OnceLock<ZooKeeperEnsemble> = OnceLock::new();
        let attach = |port| Self { servers: vec![ZooKeeperServer::attach(port)] };
        SHARED.get_or_init(|| attach_or_start("TESTS_ZOOKEEPER_PORT", attach, Self::single))
    }

    /// Waits until every server serves clients. Panics if one of them is stopped.
    pub fn wait_for_all(&mut self) {
        eventually("all ZooKeeper servers serve", || {
            self.servers.iter_mut().all(ZooKeeperServer::serves)
        });
    }

    /// Its servers.
    pub fn servers(&mut self) -> &mut [ZooKeeperServer] {
        &mut self.servers
    }

    /// The first server.
    pub fn first(&self) -> &ZooKeeperServer {
        &self.servers[0]
    }

    /// The addresses of all servers, such as `127.0.0.1:2181,127.0.0.1:2182`.
    pub fn connect_string(&self) -> String {
        let addresses = self.servers.iter().map(|server| format!("127.0.0.1:{}", server.port()));
        addresses.collect::<Vec<_>>().join(",")
    }

    /// Creates a plain node.
    pub fn create(&self, path: &str) {
        let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
        self.with_client(async |client| client.create(path, b"", &options).await.map(|_| ()))
            .unwrap();
    }

    /// Whether there is such a node.
    pub fn exists(&self, path: &str) -> bool {
        self.with_client(async |client| client.check_stat(path).await).unwrap().is_some()
    }

    /// The names of the children of `path`; empty if it does not exist.
    pub fn children(&self, path: &str) -> Vec<String> {
        match self.with_client(async |client| client.list_children(path).await) {
            Err(Error::NoNode) => Vec::new(),
            listed => listed.unwrap(),
        }
    }

    /// The paths of all nodes below `path`, each after its parent.
    pub fn tree(&self, path: &str) -> Vec<String> {
        let found = self.with_client(async |client| {
            let mut found = vec![path.to_owned()];
            let mut seen = 0;
            while seen < found.len() {
                let parent = found[seen].clone();
                let children = client.list_children(&parent).await?;
                found.extend(children.iter().map(|child| format!("{parent}/{child}")));
                seen += 1;
            }
            Ok(found)
        });
        found.unwrap().split_off(1)
    }

    /// Deletes a node without children.
    pub fn delete(&self, path: &str) {
        self.with_client(async |client| client.delete(path, None).await).unwrap();
    }

    /// Runs `work` with a new session on a separate thread, because the caller may already be in a
    /// runtime.
    fn with_client<T: Send>(
        &self,
        work: impl AsyncFnOnce(&Client) -> Result<T, Error> + Send,
    ) -> Result<T, Error> {
        let at = self.connect_string();
        std::thread::scope(|scope| {
            let asked = scope.spawn(|| {
                let mut builder = tokio::runtime::Builder::new_current_thread();
                builder.enable_all().build().unwrap().block_on(async {
                    let client = Client::connector()
                        .with_session_timeout(SESSION_TIMEOUT)
                        .connect(&at)
                        .await?;
                    let answer = work(&client).await;
                    let mut watcher = client.state_watcher();
                    drop(client);
                    while !watcher.state().is_terminated() {
                        watcher.changed().await;
                    }
                    answer
                })
            });
            asked.join().unwrap()
        })
    }
}
