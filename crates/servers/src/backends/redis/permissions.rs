//! The minimal permissions a run needs, used by the preflight (the checks before any load starts)
//! and by `lockbench plan --acl`.

mod libraries;

use std::collections::BTreeSet;
use std::fmt;

use itertools::Itertools;
use plan::Plan;
use strategies::redis::client::dial;
use strategies::strategy::{BackendKind, ServerAddress, Strategy};

/// Commands that lockbench itself sends to every server, for liveness checks and cleanup.
const CONTROLLER: &[&str] = &["PING", "DEL"];

/// Additional commands for lock servers, to check for name collisions and leftover locks.
const LOCK_INSPECTION: &[&str] = &["EXISTS", "PTTL"];

/// Optional commands. Without them, the run continues and reports what it could not determine.
pub(crate) const WELCOME: &[&str] =
    &["INFO", "CONFIG|GET", "CLIENT|ID", "CLIENT|LIST", "PUBSUB|CHANNELS", "SLOWLOG|GET", "TIME"];

/// What a run needs on one server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Permissions {
    /// Commands in upper case, each once; `SCRIPT|LOAD` is a command with its subcommand.
    pub commands: Vec<&'static str>,
    /// Patterns of every key.
    keys: Vec<String>,
    /// Patterns of every channel.
    channels: Vec<String>,
    /// Commands that a client library sends only in some setups. The ACL grants them, but the
    /// preflight does not require them.
    unchecked: Vec<&'static str>,
    /// Rules that older servers reject, as pairs of the first Redis version that accepts them and
    /// the rules.
    since: BTreeSet<(&'static str, &'static str)>,
    /// Commands that libraries send to Sentinels.
    sentinel: Vec<&'static str>,
    /// Whether a library sends `CLIENT SETINFO` on every connection.
    sends_setinfo: bool,
    /// Whether a lock runs in a user-supplied driver program, whose commands are unknown, so that
    /// these permissions may not be enough.
    incomplete: bool,
}

impl Permissions {
    /// The permissions `plan` needs on lock servers of this kind.
    pub(crate) fn on_locks(plan: &Plan, kind: BackendKind) -> Self {
        // Faults that send commands of their own apply only to a standalone server.
        let mut fault_commands = Vec::new();
        if kind == BackendKind::Redis {
            for fault in plan.resolved().flat_map(|cell| cell.saved.faults) {
                fault_commands.extend_from_slice(fault.commands);
            }
        }
        let routing: &[&str] = match kind {
            BackendKind::RedisReplicated => &["ROLE", "INFO", "WAIT"],
            BackendKind::RedisCluster => &["ROLE", "INFO", "WAIT", "CLUSTER|SLOTS", "ASKING"],
            _ => &[],
        };
        let commands =
            lock_commands(plan, kind).chain(fault_commands).chain(routing.iter().copied());
        let mut permissions = Self::new(plan, kind, commands);

        let run_keys = format!("{}:*", pattern(&plan.prefix));
        for lock in locks_on(plan, kind) {
            // `run_keys` already covers names under the run's prefix. Add patterns for the names
            // outside it that the lock derives from its key.
            let names = lock.objects(&run_keys).into_iter().chain(lock.passing(&run_keys));
            permissions.keys.extend(names.filter(|name| !name.starts_with(&run_keys)));
            // Redisson also passes a channel in a script's key list, so the server checks it as a
            // key.
            permissions.keys.extend(lock.channels(&run_keys));
            permissions.channels.extend(lock.channels(&run_keys));
            if let Some(driver) = lock.driver() {
                permissions.add_driver(driver, kind, &run_keys);
            }
        }

        permissions.commands = permissions.commands.into_iter().unique().collect();
        for patterns in [&mut permissions.keys, &mut permissions.channels] {
            let mut seen = BTreeSet::new();
            patterns.retain(|pattern| seen.insert(pattern.clone()));
        }
        permissions
    }

    /// The permissions `plan` needs on the server that stores the data that the locks protect.
    pub(crate) fn on_witness(plan: &Plan) -> Self {
        let resource_commands = plan.resolved().flat_map(|cell| cell.register_commands());
        let kind = BackendKind::Witness;
        Self::new(plan, kind, lock_commands(plan, kind).chain(resource_commands))
    }

    fn new(plan: &Plan, kind: BackendKind, commands: impl Iterator<Item = &'static str>) -> Self {
        // Only `INFO` shows whether the run would make the server evict the keys of its owner.
        let spec = plan.backends.spec(kind);
        let keeps_data = spec.is_some_and(|it| it.external().iter().any(|it| !it.disposable));
        let commands = commands.chain(CONTROLLER.iter().copied());
        let commands = commands.chain(keeps_data.then_some("INFO")).unique().collect();
        let keys = vec![format!("{}:*", pattern(&plan.prefix))];
        Self { commands, keys, ..Self::default() }
    }

    /// The command that grants `user` exactly these permissions. The operator fills in the
    /// password.
    pub(crate) fn acl(&self, user: &str) -> impl fmt::Display {
        let keys: Vec<String> = self.keys.iter().map(|keys| format!("~{keys}")).collect();
        let channels = self.channels.iter().map(|channels| format!("&{channels}"));
        let channels: Vec<String> =
            std::iter::once("resetchannels".to_owned()).chain(channels).collect();
        format!(
            "ACL SETUSER {user} reset on >PASSWORD {} {} -@all {}",
            keys.join(" "),
            channels.join(" "),
            allow(self.commands.iter().chain(&self.unchecked))
        )
    }

    /// [`Self::acl`] for the server at `address`, and the additions for newer servers. Comments
    /// start with `#`.
    pub(super) fn rules(&self, user: &str, address: Option<&ServerAddress>) -> String {
        let selects = address.is_some_and(|it| dial::settings(it).is_ok_and(|it| it.db() != 0));
        let mut lines =
            vec![format!("{}{}", self.acl(user), if selects { " +select" } else { "" })];

        let identity = self.sends_setinfo.then_some(("7.2", "+client|setinfo"));
        for (version, rules) in self.since.iter().copied().chain(identity) {
            lines.push(format!("# on Redis {version} or later, also\nACL SETUSER {user} {rules}"));
        }
        if self.incomplete {
            lines.push("# add the commands and keys that your own driver uses".to_owned());
        }
        lines.join("\n")
    }

    /// The ACL rules for Sentinels. They are printed as `#` comments, so that the output can be
    /// piped to a master.
    pub(super) fn sentinel_rules(&self, user: &str) -> String {
        let discovery = ["PING", "SENTINEL|GET-MASTER-ADDR-BY-NAME"];
        let rules = format!(
            "# on every sentinel with authentication: ACL SETUSER {user} reset on >PASSWORD -@all {}",
            allow(discovery.iter().chain(&self.sentinel))
        );
        if !self.sends_setinfo {
            return rules;
        }
        format!(
            "{rules}\n# on every sentinel of 7.2 or later, also: ACL SETUSER {user} +client|setinfo"
        )
    }
}

fn allow<'a>(commands: impl Iterator<Item = &'a &'static str>) -> String {
    commands.unique().map(|command| format!("+{}", command.to_lowercase())).join(" ")
}

/// The commands that the locks of `plan` send to this kind of server, and those with which
/// lockbench inspects these locks.
fn lock_commands(plan: &Plan, on: BackendKind) -> impl Iterator<Item = &'static str> {
    let cells = plan.resolved().filter(move |cell| cell.needs.contains(&on));
    cells.flat_map(|cell| [cell.lock_commands(), LOCK_INSPECTION].concat())
}

/// The locks that `plan` runs on this kind of server.
pub(crate) fn locks_on(plan: &Plan, on: BackendKind) -> impl Iterator<Item = Box<dyn Strategy>> {
    plan.resolved().filter(move |cell| cell.needs.contains(&on)).map(|cell| cell.strategy)
}

/// Escapes `text` so that it matches literally in a glob pattern.
pub(crate) fn pattern(text: &str) -> String {
    text.chars().fold(String::new(), |mut escaped, letter| {
        if matches!(letter, '*' | '?' | '[' | ']' | '\\') {
            escaped.push('\\');
        }
        escaped.push(letter);
        escaped
    })
}
