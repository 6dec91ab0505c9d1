//! Resolves the server that a lock connects to: a fixed address, or the current master of several
//! servers.
//!
//! `redis-replicated://host:port,host:port` lists the servers, and locks use the one that reports
//! the master role. `redis-sentinel://host:port,host:port/name` lists Sentinels, which return the
//! address of the named master. As in client libraries, both are resolved again for each
//! connection. `redis-cluster://host:port,host:port` resolves to any master of a Cluster, because a
//! pub/sub subscriber on any node receives the messages published on all of them.
//!
//! A client that polls for the master by itself gives its routes a [`Master`] instead.

use std::cell::RefCell;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use redis::{Cmd, ErrorKind, RedisConnectionInfo, RedisError, RedisResult, Value};
use tokio::sync::watch;

use crate::redis::client::dial;
use crate::strategy::ServerAddress;

/// The server that a client considers to be the master.
pub(crate) type Master = watch::Receiver<ServerAddress>;

/// Resolves an address to one server.
#[derive(Debug)]
pub(crate) struct Route {
    pub(super) address: ServerAddress,
    /// If set, it replaces the lookup.
    master: Option<RefCell<Master>>,
}

impl Route {
    /// The route to `address` and the credentials for its servers. Does not connect.
    pub(crate) fn of(address: &ServerAddress) -> RedisResult<(Self, RedisConnectionInfo)> {
        // The client library cannot parse an address with several hosts, so use that of the first.
        let first = if address.is_replicated() {
            address.hosts().next().map(|host| address.node(host))
        } else {
            None
        };

        let route = Self { address: address.clone(), master: None };
        Ok((route, dial::settings(first.as_ref().unwrap_or(address))?))
    }

    /// Makes the route lead to `master`, if there is one.
    pub(crate) fn follow(&mut self, master: Option<Master>) {
        self.master = master.map(RefCell::new);
    }

    /// Whether its [`Master`] has changed since the last [`Route::find`].
    pub(crate) fn has_moved(&self) -> bool {
        self.master.as_ref().is_some_and(|it| it.borrow().has_changed().unwrap_or(false))
    }

    /// Waits until [`Route::has_moved`].
    pub(crate) async fn moved(&self) {
        if let Some(mut master) = self.master.as_ref().map(|it| it.borrow().clone())
            && master.changed().await.is_ok()
        {
            return;
        }
        std::future::pending::<()>().await;
    }

    /// Whether the route follows the current master, so that a demoted server must no longer be
    /// used.
    pub(crate) fn follows_master(&self) -> bool {
        self.address.is_replicated()
    }

    /// Resolves the current address of the server. `limit` is the timeout of each step.
    pub(crate) async fn find(&self, limit: Duration) -> RedisResult<ServerAddress> {
        if let Some(master) = &self.master {
            return Ok(master.borrow_mut().borrow_and_update().clone());
        }
        if !self.follows_master() {
            return Ok(self.address.clone());
        }
        if !self.address.is_sentinel() {
            return first_success(self.address.hosts().map(|host| self.master_at(host, limit)))
                .await;
        }

        let master = first_success(
            self.address.sentinels().map(|sentinel| self.ask_sentinel(sentinel, limit)),
        )
        .await?;
        // A Sentinel's view may be stale, so verify the server's role.
        self.master_at(&master, limit).await
    }

    /// The server at `host` if it is a master.
    async fn master_at(&self, host: &str, limit: Duration) -> RedisResult<ServerAddress> {
        let server = self.address.node(host);
        let role =
            redis::cmd("ROLE").query_async(&mut dial::connect(&server, limit).await?).await?;
        if is_master(&role) { Ok(server) } else { Err(no_master("the server is a replica")) }
    }

    /// The master's address according to `sentinel`.
    async fn ask_sentinel(&self, sentinel: ServerAddress, limit: Duration) -> RedisResult<String> {
        let mut connection = dial::connect(&sentinel, limit).await?;
        let master: Option<(String, u16)> =
            master_query(&self.address).query_async(&mut connection).await?;
        master
            .map(|(host, port)| format!("{host}:{port}"))
            .ok_or_else(|| no_master("the sentinels do not monitor a master with that name"))
    }
}

/// The command that asks a Sentinel of `address` for the host and port of the master.
pub(crate) fn master_query(address: &ServerAddress) -> Cmd {
    let mut query = redis::cmd("SENTINEL");
    query.arg("GET-MASTER-ADDR-BY-NAME").arg(address.path());
    query
}

/// Whether this reply to `ROLE` is that of a master.
pub(crate) fn is_master(role: &Value) -> bool {
    let first = role.as_sequence().and_then(<[Value]>::first);
    matches!(first, Some(Value::BulkString(word)) if word == b"master")
}

fn no_master(why: &'static str) -> RedisError {
    RedisError::from((ErrorKind::Io, why))
}

/// Returns the first success among concurrent queries, without waiting for the rest.
async fn first_success<T>(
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

    #[test]
    fn sentinels_and_servers_have_their_own_logins() {
        let address = ServerAddress::new(
            "redis-sentinel://me:a%40b@one,[::1]:2/shop?sentinel-password=c&sslmode=require",
        );
        let (route, login) = Route::of(&address).unwrap();
        assert_eq!(
            (route.follows_master(), login.username(), login.password(), address.path()),
            (true, Some("me"), Some("a@b"), "shop")
        );
        let sentinels: Vec<_> =
            address.sentinels().map(|it| format!("{it} {}", it.credentials().unwrap())).collect();
        assert_eq!(sentinels, ["rediss://one:26379 :c", "rediss://[::1]:2 :c"]);
        assert_eq!(
            ["::1:7", ":7"].map(|it| address.node(it).to_string()),
            ["rediss://[::1]:7", "rediss://one:7"]
        );
    }

    #[test]
    fn only_replicated_addresses_follow_a_master() {
        let leads = |url| Some(Route::of(&ServerAddress::new(url)).ok()?.0.follows_master());
        assert_eq!(
            ["redis://a:1/2", "redis-replicated://a:1,b:2", "nonsense"].map(leads),
            [Some(false), Some(true), None]
        );
    }
}
