//! Preflight checks for Redis: connectivity, permissions and server suitability.
//!
//! Any failure stops the run before load starts, and names the server, the cause and the remedy.

pub(crate) mod headroom;
mod samples;

use redis::aio::MultiplexedConnection;
use redis::{ErrorKind, RedisError, Value};
use strategies::net::address::mask;
use strategies::net::diagnosis;
use strategies::redis::client::dial;
use strategies::strategy::{BackendKind, ServerAddress};
use system::failure::Failure;
use text::message::{message, text};

use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::{Info, ServerInfo};
use crate::network::redis_connection::{PATIENCE, ask};

/// The first Redis version with `SET key value NX PX milliseconds`, which the locks require.
const OLDEST: (u64, u64, u64) = (2, 6, 12);

/// The command that deletes the temporary key on which commands are tried.
const REMOVE: &str = "DEL";

/// The order in which commands are tried. `GET` comes first, because it reveals a replica that has
/// lost its master. [`REMOVE`] comes next, so nothing is written until deletion is known to work.
fn probe_order(command: &str) -> u8 {
    match command {
        "GET" => 0,
        REMOVE => 1,
        _ => 2,
    }
}

/// A server and the run's requirements for it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidate<'a> {
    /// Its name in messages, such as `redis` or `redis-quorum-1`.
    pub name: &'a str,
    /// Its address.
    pub address: &'a ServerAddress,
    /// A unique key on which commands are tried. It is deleted after the check.
    pub probe_key: &'a str,
    /// Commands that the run needs there, in upper case.
    pub commands: &'a [&'static str],
}

/// A server that has passed the preflight.
pub(super) struct Checked {
    pub(super) connection: MultiplexedConnection,
    pub(super) info: ServerInfo,
    /// Whether the run must watch that it does not use up the server's memory.
    pub(super) is_limited_in_memory: bool,
}

/// Connects to the server and makes sure that the run can use it. `room` is the memory that must be free,
/// if the server's data must survive.
pub(super) async fn check(candidate: Candidate<'_>, room: Option<u64>) -> Result<Checked, Failure> {
    let server = candidate.name;
    tracing::debug!(%server, address = %candidate.address, "preflight: connecting");
    let mut connection = candidate.connect().await?;

    tracing::debug!(%server, "preflight: reading INFO and CONFIG");
    let (info, save) = candidate.info(&mut connection).await?;
    if let Some(info) = &info {
        candidate.check_suitability(info)?;
    }

    // This comes before the first write, which a full server would make room for.
    let mut is_limited_in_memory = false;
    if let Some((info, room)) = info.as_ref().zip(room) {
        headroom::check(info, room).map_err(|why| candidate.refuse(why))?;
        is_limited_in_memory = headroom::is_limited(info);
    }

    tracing::debug!(%server, commands = %candidate.commands.join(","), "preflight: trying commands");
    candidate.try_commands(&mut connection).await?;

    let mut server = info.map_or_default(|info| ServerInfo::from_info(&info, save.as_deref()));
    server.warnings = server.precondition_warnings(candidate.name);
    if server.version.is_none() {
        server.warnings.push(message!("redis-info-denied", name = candidate.name));
    } else if save.is_none() {
        server.warnings.push(message!("redis-config-denied", name = candidate.name));
    }
    if server.run_id.is_none() {
        server.warnings.push(message!("redis-no-run-id", name = candidate.name));
    }
    if server.maxmemory_policy.is_none() {
        server.warnings.push(message!("redis-no-policy", name = candidate.name));
    }
    Ok(Checked { connection, info: server, is_limited_in_memory })
}

impl Candidate<'_> {
    pub(super) fn refuse(self, why: impl Into<Refusal>) -> Failure {
        why.into().at(self.name, self.address)
    }

    /// The cause of a client error and its remedy.
    pub(super) fn answer(&self, error: &RedisError) -> Refusal {
        let encrypted = self.address.is_encrypted();
        let expected = Expected { product: "Redis", limit: "maxclients", encrypted };
        if let Some(io) = diagnosis::io_cause(error) {
            return expected.io(io);
        }

        let login = matches!(error.code(), Some("NOAUTH" | "WRONGPASS"))
            || error.kind() == ErrorKind::AuthenticationFailed;
        match error.code() {
            _ if login && self.name.starts_with(BackendKind::RedisReplicated.name()) => {
                Refusal::login(text!("redis-master-login"))
            }
            Some("NOAUTH") => Refusal::login(text!("redis-password-required")),
            Some("WRONGPASS") => Refusal::login(text!("redis-wrong-password")),
            _ if login => Refusal::login(text!("redis-wrong-or-no-password")),
            Some(code) => self.reply(code, error).into(),
            None if error.kind() == ErrorKind::InvalidClientConfig => {
                text!("redis-invalid-address").into()
            }
            None if error.is_connection_dropped() => expected.closed(),
            None => expected.foreign(),
        }
    }

    fn reply(&self, code: &str, error: &RedisError) -> String {
        let details = self.details(error);
        match code {
            "NOPERM" => text!("redis-permission-denied", details),
            "READONLY" => REPLICA.to_owned(),
            "MASTERDOWN" => text!("redis-master-down"),
            "LOADING" => text!("redis-loading"),
            "BUSY" => text!("redis-busy"),
            "CLUSTERDOWN" if self.name.starts_with(BackendKind::RedisCluster.name()) => {
                text!("redis-cluster-down")
            }
            "CLUSTERDOWN" | "MOVED" | "ASK" | "CROSSSLOT" => CLUSTER.to_owned(),
            "DENIED" => text!("redis-protected-mode"),
            "OOM" | "MISCONF" | "NOREPLICAS" => {
                text!("redis-writes-rejected", code, details)
            }
            _ if dial::is_full(error) => text!("redis-full", details),
            _ => {
                let reply = format!("{} {details}", self.without_secrets(code));
                text!("redis-other-reply", reply)
            }
        }
    }

    fn details(&self, error: &RedisError) -> String {
        self.without_secrets(error.detail().unwrap_or("no details"))
    }

    /// Redacts credentials, which a server reply may echo.
    fn without_secrets(&self, text: &str) -> String {
        self.address
            .secrets()
            .into_iter()
            .chain(self.address.login().0)
            .fold(text.to_owned(), |text, secret| mask(&text, &secret, "***"))
    }

    /// Connects, and checks that a Redis server or proxy answers.
    pub(super) async fn connect(&self) -> Result<MultiplexedConnection, Failure> {
        let error = match dial::connect_and_ping(self.address, PATIENCE).await {
            Ok(connection) => return Ok(connection),
            Err(error) => error,
        };

        let answered = error.code().is_some() || error.kind() == ErrorKind::AuthenticationFailed;
        // After a TLS timeout, skip the TLS diagnosis: its handshake would time out too.
        let tls_timed_out = error.is_timeout() && self.address.is_encrypted();
        let tls =
            if answered || tls_timed_out { None } else { diagnosis::probe(self.address).await };
        Err(self.refuse(tls.map_or_else(|| self.answer(&error), Refusal::from)))
    }

    /// Sends a command; `None` if the server does not know it. Some proxies disconnect instead of
    /// saying so.
    async fn try_command<T: redis::FromRedisValue>(
        &self,
        connection: &mut MultiplexedConnection,
        words: &[&str],
    ) -> Result<Option<Result<T, RedisError>>, Failure> {
        Ok(match ask(connection, words).await {
            Err(error) if error.is_connection_dropped() => {
                *connection = self.connect().await?;
                None
            }
            Err(error) if is_unknown(&error) => None,
            reply => Some(reply),
        })
    }

    /// Reads `INFO` and the `save` setting. Each is `None` if the server does not allow it.
    async fn info(
        &self,
        connection: &mut MultiplexedConnection,
    ) -> Result<(Option<Info>, Option<String>), Failure> {
        let info = match self.try_command::<String>(connection, &["INFO"]).await? {
            Some(Err(error)) if !matches!(error.code(), Some("NOPERM" | "ERR")) => {
                return Err(self.refuse(self.answer(&error)));
            }
            reply => reply.and_then(Result::ok).map(|text| Info::parse(&text)),
        };

        // Many servers deny this, which leaves snapshot persistence unknown.
        let save = self
            .try_command::<Vec<String>>(connection, &["CONFIG", "GET", "save"])
            .await?
            .and_then(Result::ok);
        Ok((info, save.and_then(|pair| pair.into_iter().nth(1))))
    }

    fn check_suitability(&self, info: &Info) -> Result<(), Failure> {
        if info.flag("loading") {
            return Err(self.refuse(text!("redis-loading")));
        }
        if info.text("role") == Some("slave") {
            return Err(self.refuse(REPLICA));
        }

        let cluster_expected = self.name.starts_with(BackendKind::RedisCluster.name());
        if info.flag("cluster_enabled") && !cluster_expected {
            let of_quorum = self.name.starts_with(BackendKind::RedisQuorum.name());
            return Err(self.refuse(if of_quorum { ONE_CLUSTER } else { CLUSTER }));
        }
        if info.text("redis_mode").or_else(|| info.text("server_mode")) == Some("sentinel") {
            return Err(self.refuse(text!("redis-is-sentinel")));
        }
        let version = info.text("redis_version").unwrap_or_default();
        if version_of(version).is_some_and(|version| version < OLDEST) {
            return Err(self.refuse(text!("redis-too-old", version)));
        }
        Ok(())
    }

    /// Tries every command once on `probe_key` and reports all that are unavailable.
    async fn try_commands(&self, connection: &mut MultiplexedConnection) -> Result<(), Failure> {
        let mut denied = Vec::new();
        let mut unknown = Vec::new();
        let mut is_key_denied = false;

        let mut commands = self.commands.to_vec();
        commands.sort_by_key(|command| probe_order(command));
        for command in commands {
            // Stop if the test key cannot be deleted or accessed.
            if denied.contains(&REMOVE) || unknown.contains(&REMOVE) || is_key_denied {
                break;
            }

            let words = samples::sample(command, self.probe_key);
            let undo = connection.clone();
            let reply = self.try_command::<Value>(connection, &words);
            let Some(reply) = samples::with_cleanup(command, self.probe_key, undo, reply).await?
            else {
                // A missing `SCRIPT LOAD` is acceptable if the run uses `EVAL`, which also loads
                // scripts. Most proxies have no `INFO`.
                let is_optional = command == "INFO"
                    || command == "SCRIPT|LOAD" && self.commands.contains(&"EVAL");
                if !is_optional {
                    unknown.push(command);
                }
                continue;
            };

            let Err(error) = reply else { continue };
            let details = error.detail().unwrap_or_default();
            match error.code() {
                // `NOPERM` is returned for both denied keys and denied commands.
                Some("NOPERM") if details.contains("to access") => is_key_denied = true,
                Some("NOPERM") => denied.push(command),
                // An unknown script, a wrong type: the command was understood and allowed.
                Some("NOSCRIPT" | "WRONGTYPE") => {}
                Some("ERR") if is_argument_error(details) => {}
                _ => return Err(self.refuse(self.answer(&error))),
            }
        }
        let _ = ask::<Value>(connection, &[REMOVE, self.probe_key]).await;

        if !unknown.is_empty() {
            return Err(self.refuse(text!("redis-commands-unknown", commands = unknown.join(", "))));
        }
        if !denied.is_empty() {
            return Err(self.refuse(text!("redis-commands-denied", commands = denied.join(", "))));
        }
        if is_key_denied {
            return Err(self.refuse(text!("redis-keys-denied", key = self.probe_key)));
        }
        Ok(())
    }
}

const REPLICA: &str =
    "the server is a read-only replica (READONLY, role slave); use the address of its master";

const CLUSTER: &str = "the server runs in cluster mode (cluster-enabled yes), where a lock must \
    keep all its keys in one slot, using a hash tag such as {order-7}, and locate that slot's \
    master. Move the address to backends.redis-cluster and set `backend: redis-cluster` on the \
    strategy, or use a standalone server";

const ONE_CLUSTER: &str = "the server is a Redis Cluster node, where each key belongs to one \
    master: a quorum lock needs independent servers";

/// Whether a command was renamed, disabled, or is not forwarded by a proxy.
fn is_unknown(error: &RedisError) -> bool {
    let text = error.to_string().to_lowercase();
    error.code() == Some("ERR")
        && ["unknown command", "unsupported", "not support", "not allowed", "disabled"]
            .iter()
            .any(|it| text.contains(it))
}

/// Whether a command was permitted, but failed because of its arguments.
fn is_argument_error(details: &str) -> bool {
    ["not an integer", "syntax error", "only support SYNC|ASYNC", "wrong number of arguments"]
        .iter()
        .any(|words| details.contains(words))
}

fn version_of(text: &str) -> Option<(u64, u64, u64)> {
    let mut parts = text.split('.').map(str::parse);
    Some((parts.next()?.ok()?, parts.next()?.ok()?, parts.next()?.ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_compare_numerically() {
        assert!(version_of("2.6.9") < Some(OLDEST));
        assert!(version_of("10.0.0") > Some(OLDEST));
        assert_eq!(version_of("next"), None);
    }

    #[test]
    fn credentials_in_server_replies_are_redacted() {
        let address = ServerAddress::new("redis://alice:canary@127.0.0.1:1");
        let candidate =
            Candidate { name: "redis", address: &address, probe_key: "k", commands: &[] };
        assert_eq!(candidate.without_secrets("no user alice with canary"), "no user *** with ***");
        assert!(!candidate.refuse("gone").to_string().contains("canary"));
    }
}
