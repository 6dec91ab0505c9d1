//! The way to the server that a lock talks to: the one at its address, or whoever is the master among several now.
//!
//! `redis-replicated://host:port,host:port` names the servers themselves: who says that it is the master is asked for
//! locks. `redis-sentinel://host:port,host:port/name` names sentinels, who know where the master of that name is. Both
//! are asked anew for each connection, as clients do. `redis-cluster://host:port,host:port` leads to any master of a Cluster,
//! each of which passes on the messages of all.

use std::pin::Pin;
use std::task::Poll;

use redis::aio::MultiplexedConnection;
use redis::io::tcp::TcpSettings;
use redis::{
    AsyncConnectionConfig, Client, Cmd, ConnectionAddr, ConnectionInfo, ErrorKind,
    IntoConnectionInfo, ProtocolVersion, RedisConnectionInfo, RedisError, RedisResult, Value,
};

use crate::strategy::{CLUSTER, REPLICATED, SENTINEL, ServerAddress};

/// The way to one server.
#[derive(Debug)]
pub(crate) struct Route {
    /// How a connection is made, to the first server if there are several.
    info: ConnectionInfo,
    guide: Guide,
}

/// Who says where the server is.
#[derive(Debug)]
enum Guide {
    /// The address.
    Address,
    /// The servers, one of which at least is a master.
    Servers(Vec<ConnectionAddr>),
    /// Sentinels, who know the master by its name.
    Sentinels(Vec<ConnectionAddr>, String),
}

impl Route {
    /// The way to `address`; nothing is connected yet.
    ///
    /// # Errors
    ///
    /// When it is no URL.
    pub(crate) fn of(address: &ServerAddress, nodelay: bool) -> RedisResult<Self> {
        let url = address.reveal();
        let servers = [REPLICATED, CLUSTER].iter().find_map(|scheme| url.strip_prefix(scheme));
        let (info, guide) = if let Some(rest) = servers {
            let (info, servers, _) = several(rest)?;
            (info, Guide::Servers(servers))
        } else if let Some(rest) = url.strip_prefix(SENTINEL) {
            let (info, sentinels, master) = several(rest)?;
            (info, Guide::Sentinels(sentinels, master))
        } else {
            (url.into_connection_info()?, Guide::Address)
        };
        let login = info.redis_settings().clone();
        let login = login.set_protocol(ProtocolVersion::RESP2).set_skip_set_lib_name();
        let tcp = TcpSettings::default().set_nodelay(nodelay);
        let info = info.set_redis_settings(login).set_tcp_settings(tcp);
        // What cannot be opened is better known now.
        Client::open(info.clone())?;
        Ok(Self { info, guide })
    }

    /// Who we say we are.
    pub(crate) fn login(&self) -> &RedisConnectionInfo {
        self.info.redis_settings()
    }

    /// Whether it leads to whoever is the master: then one that is not any more is the wrong server.
    pub(crate) const fn leads_to_master(&self) -> bool {
        !matches!(self.guide, Guide::Address)
    }

    /// How the server is reached now.
    ///
    /// # Errors
    ///
    /// When none of several is a master that answers.
    pub(crate) async fn find(&self, config: &AsyncConnectionConfig) -> RedisResult<ConnectionInfo> {
        match &self.guide {
            Guide::Address => Ok(self.info.clone()),
            Guide::Servers(servers) => {
                first(servers.iter().map(|server| self.master_at(server, config))).await
            }
            Guide::Sentinels(sentinels, name) => {
                let told = sentinels.iter().map(|sentinel| self.told_by(sentinel, name, config));
                let master = first(told).await?;
                // A sentinel may be late.
                self.master_at(&master, config).await
            }
        }
    }

    /// The server at `address` if it is a master.
    async fn master_at(
        &self,
        address: &ConnectionAddr,
        config: &AsyncConnectionConfig,
    ) -> RedisResult<ConnectionInfo> {
        let info = self.info.clone().set_addr(address.clone());
        let role = ask(info.clone(), config, &redis::cmd("ROLE")).await?;
        match role {
            Value::Array(words) if words.first().is_some_and(|word| says(word, "master")) => {
                Ok(info)
            }
            _ => Err(no_master("the server is a replica")),
        }
    }

    /// Where a sentinel says that the master is.
    async fn told_by(
        &self,
        sentinel: &ConnectionAddr,
        name: &str,
        config: &AsyncConnectionConfig,
    ) -> RedisResult<ConnectionAddr> {
        let bare = RedisConnectionInfo::default()
            .set_protocol(ProtocolVersion::RESP2)
            .set_skip_set_lib_name();
        let info = self.info.clone().set_addr(sentinel.clone()).set_redis_settings(bare);
        let mut question = redis::cmd("SENTINEL");
        question.arg("GET-MASTER-ADDR-BY-NAME").arg(name);
        let told: Option<(String, u16)> =
            redis::from_redis_value(ask(info, config, &question).await?)?;
        told.map(|(host, port)| ConnectionAddr::Tcp(host, port))
            .ok_or_else(|| no_master("the sentinels do not monitor a master with that name"))
    }
}

/// How the first of several servers is connected to, where all are, and what stands behind them.
fn several(rest: &str) -> RedisResult<(ConnectionInfo, Vec<ConnectionAddr>, String)> {
    let (who, hosts) = rest.rsplit_once('@').unwrap_or(("", rest));
    let (hosts, name) = hosts.split_once('/').unwrap_or((hosts, ""));
    let at = if who.is_empty() { "" } else { "@" };
    let info = |host| format!("redis://{who}{at}{host}").into_connection_info();
    let all = hosts.split(',').map(info).collect::<RedisResult<Vec<_>>>()?;
    let servers = all.iter().map(|info| info.addr().clone()).collect();
    // Splitting yields one part at least.
    Ok((all[0].clone(), servers, name.to_owned()))
}

/// The answer to one command over a connection of its own.
async fn ask(
    info: ConnectionInfo,
    config: &AsyncConnectionConfig,
    command: &Cmd,
) -> RedisResult<Value> {
    let client = Client::open(info)?;
    let connecting = Box::pin(client.get_multiplexed_async_connection_with_config(config));
    let mut connection: MultiplexedConnection = connecting.await?;
    command.query_async(&mut connection).await
}

fn says(word: &Value, expected: &str) -> bool {
    matches!(word, Value::BulkString(bytes) if bytes == expected.as_bytes())
}

fn no_master(why: &'static str) -> RedisError {
    RedisError::from((ErrorKind::Io, why))
}

/// The first good answer of several that are asked at once; the others are not waited for.
async fn first<T>(
    asked: impl Iterator<Item = impl Future<Output = RedisResult<T>>>,
) -> RedisResult<T> {
    let mut asked: Vec<Pin<Box<_>>> = asked.map(Box::pin).collect();
    let mut error = no_master("no servers to query");
    std::future::poll_fn(|context| {
        let mut next = 0;
        while next < asked.len() {
            match asked[next].as_mut().poll(context) {
                Poll::Ready(Ok(answer)) => return Poll::Ready(Ok(answer)),
                Poll::Ready(Err(why)) => {
                    error = why;
                    drop(asked.swap_remove(next));
                }
                Poll::Pending => next += 1,
            }
        }
        if asked.is_empty() { Poll::Ready(Err(error.clone())) } else { Poll::Pending }
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route(url: &str) -> Route {
        Route::of(&ServerAddress::new(url), true).unwrap()
    }

    #[test]
    fn several_servers_share_one_login() {
        let route = route("redis-replicated://me:pw@h:1,h:2");
        assert_eq!(route.login().password(), Some("pw"));
        let Guide::Servers(servers) = &route.guide else { panic!("{route:?}") };
        assert_eq!(servers.iter().map(ToString::to_string).collect::<Vec<_>>(), ["h:1", "h:2"]);
    }

    #[test]
    fn sentinels_are_asked_for_a_name() {
        let route = route("redis-sentinel://h:1,h:2,h:3/mymaster");
        assert!(route.leads_to_master());
        let Guide::Sentinels(sentinels, name) = &route.guide else { panic!("{route:?}") };
        assert_eq!((sentinels.len(), name.as_str()), (3, "mymaster"));
    }

    #[test]
    fn one_server_needs_no_guide() {
        assert!(!route("redis://h:1").leads_to_master());
        assert!(Route::of(&ServerAddress::new("nonsense"), true).is_err());
    }
}
