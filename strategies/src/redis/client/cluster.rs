//! A Redis Cluster client, which routes commands to masters by hash slot.
//!
//! A command goes to the master that owns its key according to the cached slot map. Any other
//! master redirects it without executing it, and the command is resent to the target. `MOVED` is
//! permanent and triggers a refresh of the slot map; `ASK` applies to one command while the slot is
//! migrating. Other error replies are returned unchanged, such as `CLUSTERDOWN`, or `TRYAGAIN` when
//! the keys of a command are temporarily on different nodes.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::rc::Rc;

use redis::{Arg, Cmd, FromRedisValue, Pipeline, Value};

use crate::lock::LockError;
use crate::redis::client::errors::ErrorContext;
use crate::redis::client::script::Script;
use crate::redis::client::server_link::{ServerLink, Transport};
use crate::redis::client::slot::{read_slots, slot_of};
use crate::strategy::ServerAddress;

/// Maximum redirects per command, after which the last reply is returned unchanged.
const MAX_REDIRECTS: u32 = 16;

/// The connections to all masters.
#[derive(Debug)]
pub(crate) struct RedisCluster {
    address: ServerAddress,
    transport: Transport,
    errors: ErrorContext,
    /// A link to each known server, by host and port. It connects on first use.
    servers: RefCell<BTreeMap<String, Rc<ServerLink>>>,
    /// The cached slot map.
    slot_map: RefCell<Vec<SlotRange>>,
    /// Whether the slot map may be stale because a master was unreachable.
    stale: Cell<bool>,
    /// The number of redirects so far.
    redirects: Cell<u64>,
}

/// A slot range and its master.
#[derive(Debug)]
struct SlotRange {
    slots: RangeInclusive<u16>,
    master: Rc<ServerLink>,
}

impl RedisCluster {
    /// Connects and loads the slot map.
    pub(crate) async fn open(
        address: &ServerAddress,
        transport: Transport,
    ) -> Result<Self, LockError> {
        let cluster = Self::unopened(address, transport)?;
        cluster.refresh_slots().await?;
        Ok(cluster)
    }

    /// Creates a client that loads the slot map on its first command.
    pub(crate) fn unopened(
        address: &ServerAddress,
        transport: Transport,
    ) -> Result<Self, LockError> {
        let cluster = Self {
            address: address.clone(),
            transport,
            errors: ErrorContext { server: address.to_string(), secrets: Vec::new() },
            servers: RefCell::default(),
            slot_map: RefCell::default(),
            stale: Cell::new(true),
            redirects: Cell::new(0),
        };
        for at in address.hosts() {
            cluster.server(at)?;
        }
        Ok(cluster)
    }

    /// The cluster's address for messages, without user and password.
    pub(crate) fn name(&self) -> &str {
        &self.errors.server
    }

    /// A counter that changes whenever a connection breaks or a command is redirected.
    pub(crate) fn generation(&self) -> u64 {
        let servers = self.servers.borrow();
        self.redirects.get() + servers.values().map(|link| link.generation()).sum::<u64>()
    }

    /// Sends one command to the master that has its key.
    pub(crate) async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, LockError> {
        self.at(slot_of_command(command), async |link| link.query(command).await).await
    }

    /// Sends all commands to the master that has the key of the first.
    pub(crate) async fn pipeline<T: FromRedisValue>(
        &self,
        pipeline: &Pipeline,
    ) -> Result<T, LockError> {
        let slot = pipeline.cmd_iter().next().and_then(slot_of_command);
        self.at(slot, async |link| link.pipeline(pipeline).await).await
    }

    /// Runs a script by its hash on the master of its first key. Returns `None` if the script is
    /// not cached there.
    pub(crate) async fn run_known<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<Option<T>, LockError> {
        let slot = keys.first().map(|key| slot_of(key));
        self.at(slot, async |link| link.run_known(script, keys, arguments).await).await
    }

    /// Loads `script` on every reachable master; the others load it on demand. If none is
    /// reachable, returns the last error.
    pub(crate) async fn load(&self, script: &Script) -> Result<(), LockError> {
        self.master_of(None).await?;
        let mut loaded = Err(self.no_slot_map());
        for master in self.masters() {
            let answer = master.load(script).await;
            if loaded.is_err() {
                loaded = answer;
            }
        }
        loaded
    }

    /// Runs `work` on the master of `slot`, or on any master for `None`, and follows redirects.
    pub(crate) async fn at<T>(
        &self,
        slot: Option<u16>,
        work: impl AsyncFn(&ServerLink) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let mut server = self.master_of(slot).await?;
        let mut answer = work(&server).await;

        for _ in 0..MAX_REDIRECTS {
            let Some(redirect) = answer.as_ref().err().and_then(Redirect::parse) else { break };
            self.redirects.set(self.redirects.get() + 1);
            server = self.server(&server.resolve(&redirect.to))?;
            match redirect.kind {
                // If this server cannot provide the slot map, the next command refreshes it from
                // another.
                RedirectKind::Moved => {
                    self.stale.set(self.refresh_slots_from(&server).await.is_err());
                }
                RedirectKind::Ask => {
                    let asking = server.query::<()>(&redis::cmd("ASKING")).await;
                    asking.map_err(not_sent)?;
                }
            }

            answer = work(&server).await;
        }

        // The master may have been replaced, so the next command reloads the slot map.
        if let Err(LockError::Lost { .. } | LockError::Unreachable { .. }) = answer {
            self.stale.set(true);
        }
        answer
    }

    /// The error for a reply that the caller's protocol does not expect.
    pub(crate) fn unexpected(&self, answer: &Value) -> LockError {
        self.errors.unexpected(answer)
    }

    /// The link to the server at this host and port. All links use the same settings.
    fn server(&self, at: &str) -> Result<Rc<ServerLink>, LockError> {
        if let Some(known) = self.servers.borrow().get(at) {
            return Ok(Rc::clone(known));
        }

        let link = Rc::new(ServerLink::unopened(&self.address.node(at), self.transport)?);
        self.servers.borrow_mut().insert(at.to_owned(), Rc::clone(&link));
        Ok(link)
    }

    /// The master that has `slot`, or any.
    async fn master_of(&self, slot: Option<u16>) -> Result<Rc<ServerLink>, LockError> {
        if self.stale.get() {
            self.refresh_slots().await?;
        }

        let slot_map = self.slot_map.borrow();
        let has = |range: &&SlotRange| slot.is_none_or(|slot| range.slots.contains(&slot));
        // For an unassigned slot, use any master, which will reply with an error.
        let range = slot_map.iter().find(has).or_else(|| slot_map.first());
        range.map(|range| Rc::clone(&range.master)).ok_or_else(|| self.no_slot_map())
    }

    /// The distinct masters.
    fn masters(&self) -> Vec<Rc<ServerLink>> {
        let mut masters: Vec<Rc<ServerLink>> = Vec::new();
        for SlotRange { master, .. } in self.slot_map.borrow().iter() {
            if masters.iter().all(|known| !Rc::ptr_eq(known, master)) {
                masters.push(Rc::clone(master));
            }
        }
        masters
    }

    /// Queries the servers in turn until one returns the slot map. Recently unreachable servers are
    /// tried last.
    async fn refresh_slots(&self) -> Result<(), LockError> {
        let mut servers: Vec<_> = self.servers.borrow().values().cloned().collect();
        servers.sort_by_key(|server| server.resting().is_some());

        let mut refreshed = Err(self.no_slot_map());
        for server in servers {
            refreshed = self.refresh_slots_from(&server).await;
            if refreshed.is_ok() {
                self.stale.set(false);
                break;
            }
        }
        refreshed.map_err(not_sent)
    }

    async fn refresh_slots_from(&self, server: &ServerLink) -> Result<(), LockError> {
        let answer: Value = server.query(redis::cmd("CLUSTER").arg("SLOTS")).await?;
        let mut slot_map = Vec::new();
        for (slots, at) in read_slots(&answer).ok_or_else(|| server.unexpected(&answer))? {
            slot_map.push(SlotRange { slots, master: self.server(&server.resolve(&at))? });
        }

        if slot_map.is_empty() {
            return Err(self.no_slot_map());
        }
        self.slot_map.replace(slot_map);
        Ok(())
    }

    fn no_slot_map(&self) -> LockError {
        let reason = "no cluster node returned a slot map".to_owned();
        LockError::Unreachable { server: self.name().to_owned(), reason }
    }
}

/// A redirect.
#[derive(Debug, PartialEq, Eq)]
struct Redirect {
    to: String,
    kind: RedirectKind,
}

#[derive(Debug, PartialEq, Eq)]
enum RedirectKind {
    Moved,
    Ask,
}

impl Redirect {
    /// Parses a redirect such as `MOVED 3999 127.0.0.1:7002`.
    fn parse(error: &LockError) -> Option<Self> {
        let LockError::Refused { reason, .. } = error else { return None };
        let mut words = reason.split(' ');
        let kind = match words.next()? {
            "MOVED" => RedirectKind::Moved,
            "ASK" => RedirectKind::Ask,
            _ => return None,
        };
        Some(Self { to: words.nth(1)?.to_owned(), kind })
    }
}

/// Converts the error of an internal query. Whatever its outcome, the caller's command has not been
/// sent.
fn not_sent(error: LockError) -> LockError {
    match error {
        LockError::Lost { server, reason } => LockError::Unreachable { server, reason },
        error => error,
    }
}

/// The slot of a command's key; `None` for a command without keys.
fn slot_of_command(command: &Cmd) -> Option<u16> {
    let mut words = command.args_iter().map(|word| match word {
        Arg::Simple(word) => std::str::from_utf8(word).unwrap_or_default(),
        _ => "",
    });
    let key = match words.next()? {
        // The script and the key count precede the keys.
        "EVAL" | "EVALSHA" => words.nth(2),
        "COMMAND" | "INFO" | "PING" | "SCRIPT" | "TIME" => None,
        _ => words.next(),
    };
    key.map(slot_of)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(reason: &str) -> LockError {
        LockError::Refused { server: "redis://h:1".to_owned(), reason: reason.to_owned() }
    }

    #[test]
    fn redirects_are_parsed() {
        let redirect = |to: &str, kind| Some(Redirect { to: to.to_owned(), kind });
        assert_eq!(
            Redirect::parse(&refused("MOVED 3999 h:2")),
            redirect("h:2", RedirectKind::Moved)
        );
        assert_eq!(Redirect::parse(&refused("ASK 3999 h:3")), redirect("h:3", RedirectKind::Ask));
        for other in ["CLUSTERDOWN The cluster is down", "TRYAGAIN Multiple keys", "MOVED"] {
            assert_eq!(Redirect::parse(&refused(other)), None, "{other}");
        }
    }

    #[test]
    fn command_is_routed_by_the_slot_of_its_key() {
        let script = Script::new("return 1");
        let slot = Some(slot_of("key"));
        assert_eq!(slot_of_command(redis::cmd("SET").arg("key").arg("owner")), slot);
        assert_eq!(slot_of_command(&script.by_hash(&["key"], &["owner"])), slot);
        assert_eq!(slot_of_command(&script.load()), None);
    }

    #[test]
    fn slots_are_read_with_their_masters() {
        let bulk = |text: &str| Value::BulkString(text.as_bytes().to_vec());
        let server = |port| Value::Array(vec![bulk("h"), Value::Int(port), bulk("id")]);
        let range = Value::Array(vec![Value::Int(0), Value::Int(99), server(1), server(2)]);
        let read = read_slots(&Value::Array(vec![range])).unwrap();
        assert_eq!(read, [(0..=99, "h:1".to_owned())]);
        assert_eq!(read_slots(&Value::Okay), None);
    }
}
