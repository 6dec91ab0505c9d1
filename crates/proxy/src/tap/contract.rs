//! Each disturbance does to a write what its name says, with real clients and servers.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use futures_util::FutureExt as _;
use history::timeline::{Kind, Step};
use mysql_async::prelude::Queryable as _;
use serde_json::json;
use strategies::net::mask::Mask;
use strategies::strategy::ServerAddress;
use test_servers::{PATIENCE, PostgresServer, RedisServer, ZooKeeperEnsemble};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use zookeeper_client::{Acls, CreateMode};

use super::decoding::Decoding;
use super::{Effect, Tap};
use crate::adapter::Adapter;
use crate::address::{host_and_port, with_hosts};
use crate::condition::Condition;
use crate::{Order, Proxy};

/// The ways in which a client sends a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Style {
    Plain,
    /// A pipelined `MULTI` on Redis, and a prepared statement in SQL.
    Other,
}

enum Client {
    Redis(redis::aio::MultiplexedConnection),
    MySql(mysql_async::Conn),
    Postgres {
        client: tokio_postgres::Client,
        _connection: JoinSet<Result<(), tokio_postgres::Error>>,
    },
    ZooKeeper(zookeeper_client::Client),
}

impl Client {
    async fn connect(address: &ServerAddress) -> Result<Self> {
        let url = address.reveal();
        Ok(match Decoding::of(address) {
            Decoding::MySql => {
                let options = mysql_async::Opts::from_url(url)?;
                let options = mysql_async::OptsBuilder::from_opts(options).prefer_socket(false);
                Self::MySql(mysql_async::Conn::new(options).await?)
            }
            Decoding::Postgres => {
                let (client, connection) =
                    tokio_postgres::connect(url, tokio_postgres::NoTls).await?;
                Self::Postgres { client, _connection: JoinSet::from_iter([connection]) }
            }
            Decoding::ZooKeeper => {
                Self::ZooKeeper(zookeeper_client::Client::connect(&host_and_port(address)?).await?)
            }
            _ => {
                let config = redis::AsyncConnectionConfig::new().set_response_timeout(None);
                let client = redis::Client::open(url)?;
                Self::Redis(client.get_multiplexed_async_connection_with_config(&config).await?)
            }
        })
    }

    /// Creates the key, table or node `name`. `arm` is called just before the request that does it.
    async fn write(&mut self, name: &str, style: Style, arm: impl FnOnce()) -> Result<()> {
        let create = format!("CREATE TABLE {name} (a INT)");
        match (self, style) {
            (Self::MySql(connection), Style::Other) => {
                let statement = connection.prep(create).await?;
                arm();
                connection.exec_drop(statement, ()).await?;
            }
            (client, _) => {
                arm();
                client.send(name, &create, style).await?;
            }
        }
        Ok(())
    }

    async fn send(&mut self, name: &str, create: &str, style: Style) -> Result<()> {
        match (self, style) {
            (Self::Redis(redis), Style::Plain) => {
                redis::Cmd::set(name, 1).exec_async(redis).await?;
            }
            (Self::Redis(redis), _) => {
                redis::pipe().atomic().set(name, 1).exec_async(redis).await?;
            }
            (Self::MySql(connection), _) => connection.query_drop(create).await?,
            (Self::Postgres { client, .. }, Style::Plain) => client.batch_execute(create).await?,
            (Self::Postgres { client, .. }, _) => drop(client.query_typed(create, &[]).await?),
            (Self::ZooKeeper(client), _) => {
                let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
                client.create(&format!("/{name}"), &[], &options).await?;
            }
        }
        Ok(())
    }

    async fn has(&mut self, name: &str) -> bool {
        let select = format!("SELECT a FROM {name}");
        match self {
            Self::Redis(redis) => redis::Cmd::exists(name).query_async(redis).await.unwrap(),
            Self::MySql(connection) => connection.query_drop(select).await.is_ok(),
            Self::Postgres { client, .. } => client.batch_execute(&select).await.is_ok(),
            Self::ZooKeeper(client) => {
                client.check_stat(&format!("/{name}")).await.unwrap().is_some()
            }
        }
    }
}

/// A server with a tapped proxy, and a client that bypasses it.
struct Rig {
    through_proxy: ServerAddress,
    tap: Arc<Tap>,
    steps: Arc<Mutex<Vec<Step>>>,
    direct: Client,
    _proxy: Proxy,
}

impl Rig {
    async fn new(url: &str) -> Self {
        let address = ServerAddress::new(url);
        let steps = Arc::<Mutex<Vec<Step>>>::default();
        let list = Arc::clone(&steps);
        let sink = Arc::new(move |step| list.lock().unwrap().push(step));
        let tap = Tap::new(Decoding::of(&address), "A", "", sink, Arc::new(Mask::new(&[])));

        let server = host_and_port(&address).unwrap();
        let order = Order { server, seed: 0, condition: Condition::default() };
        let proxy = Proxy::start(order, Adapter::default(), Some(Arc::clone(&tap))).unwrap();
        let through_proxy = with_hosts(&address, &format!("127.0.0.1:{}", proxy.port()));
        let direct = Client::connect(&address).await.unwrap();
        Self { through_proxy, tap, steps, direct, _proxy: proxy }
    }

    /// Writes a new name with `effect`, and says what the client and the server have seen. For a
    /// delay, `held` is whether the write had taken effect while the client still waited.
    async fn disturb(&mut self, client: &mut Client, effect: Effect, style: Style) -> Seen {
        let name = format!("contract_{}", rand::random::<u64>());
        let arm = || {
            self.steps.lock().unwrap().clear();
            self.tap.arm(effect, 1);
        };
        let mut writing = pin!(client.write(&name, style, arm));

        let mut held = None;
        if matches!(effect, Effect::HoldRequest | Effect::HoldReply) {
            let has_replied = || self.steps.lock().unwrap().iter().any(|it| it.kind == Kind::Reply);
            while self.tap.triggered().is_none() || effect == Effect::HoldReply && !has_replied() {
                assert!((&mut writing).now_or_never().is_none(), "{effect:?} did not hold");
                sleep(Duration::from_millis(5)).await;
            }
            held = Some(self.direct.has(&name).await);
            assert!((&mut writing).now_or_never().is_none(), "{effect:?} did not hold");
            self.tap.disarm();
        }

        let error = writing.await.err().map(|error| format!("{error:?}"));
        self.tap.disarm();
        Seen { error, held, is_applied: self.direct.has(&name).await }
    }
}

struct Seen {
    error: Option<String>,
    held: Option<bool>,
    is_applied: bool,
}

/// Tests every disturbance on the server at `url`. `errors` are parts of the error replies that
/// each style must get.
async fn assert_table(url: &str, errors: &[(Style, &str)]) {
    let mut rig = Rig::new(url).await;
    for &(style, expected_error) in errors {
        for (effect, fails, held, is_applied) in [
            (Effect::LoseRequest, true, None, false),
            (Effect::LoseReply, true, None, true),
            (Effect::HoldRequest, false, Some(false), true),
            (Effect::HoldReply, false, Some(true), true),
        ] {
            let mut client = Client::connect(&rig.through_proxy).await.unwrap();
            let seen = rig.disturb(&mut client, effect, style).await;
            let found = (seen.error.is_some(), seen.held, seen.is_applied);
            assert_eq!(found, (fails, held, is_applied), "{effect:?} {style:?}: {:?}", seen.error);
        }

        let mut client = Client::connect(&rig.through_proxy).await.unwrap();
        let seen = rig.disturb(&mut client, Effect::Reject, style).await;
        let error = seen.error.unwrap_or_default();
        assert!(error.contains(expected_error) && !seen.is_applied, "{style:?}: {error}");

        let steps = json!(*rig.steps.lock().unwrap());
        let has = |key, value| steps.as_array().unwrap().iter().any(|step| step[key] == value);
        assert!(
            has("outcome", "error") && (has("effect", "write") || has("effect", "opaque")),
            "{steps}"
        );

        // An error reply leaves its connection usable.
        assert_eq!(rig.disturb(&mut client, Effect::HoldRequest, style).await.error, None);
    }
}

fn run(url: &str, errors: &[(Style, &str)]) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime
        .block_on(async { timeout(PATIENCE, Box::pin(assert_table(url, errors))).await.unwrap() });
}

#[test]
fn redis_has_every_disturbance() {
    let server = RedisServer::start(&[]);
    run(&server.url(), &[(Style::Plain, "BUSY"), (Style::Other, "wrong number of arguments")]);
}

#[test]
fn mysql_has_every_disturbance() {
    let server = test_servers::mysql_database();
    run(&server.url(), &[(Style::Plain, "was interrupted"), (Style::Other, "was interrupted")]);
}

#[test]
fn postgres_has_every_disturbance() {
    let server = PostgresServer::start();
    let errors = [(Style::Plain, "statement timeout"), (Style::Other, "statement timeout")];
    run(&server.url("postgres"), &errors);
}

#[test]
fn zookeeper_has_every_disturbance() {
    let url = format!("zookeeper://{}", ZooKeeperEnsemble::shared().connect_string());
    run(&url, &[(Style::Plain, "-7")]);
}
