//! Counters and slow-log entries from the replies of a Redis server.

pub mod origins;
pub(super) mod slow_log;

use std::collections::BTreeMap;

use crate::backends::backend::Counters;
use crate::backends::server_info::{Info, ROW_LOCK_WAIT_MS, ServerInfo};

pub(crate) fn counters(info: &Info) -> Option<Counters> {
    let bytes = info.count("total_net_input_bytes").zip(info.count("total_net_output_bytes"));

    // A read from a socket is one request, unless several workers share the connection.
    let has_no_replicas = info.count("connected_slaves") == Some(0);
    let requests = if has_no_replicas { info.count("total_reads_processed") } else { None };

    Some(Counters {
        process: u32::try_from(info.count("process_id")?).ok()?,
        commands: info.count("total_commands_processed")?,
        bytes: bytes.map(|(input, output)| input + output),
        cpu_us: process_cpu_us(info),
        requests,
        ..Counters::default()
    })
}

fn process_cpu_us(info: &Info) -> Option<u64> {
    info.micros("used_cpu_sys")?.checked_add(info.micros("used_cpu_user")?)
}

/// The CPU time of the thread that executes commands.
fn main_thread_cpu_us(info: &Info) -> Option<u64> {
    info.micros("used_cpu_sys_main_thread")?.checked_add(info.micros("used_cpu_user_main_thread")?)
}

/// The CPU time of the main thread if the server reports it, or else of its process.
pub(super) fn cpu_us(info: &Info) -> Option<u64> {
    main_thread_cpu_us(info).or_else(|| process_cpu_us(info))
}

/// Whether the server answered `INFO` in the preflight.
pub(super) const fn offers_info(server: &ServerInfo) -> bool {
    server.version.is_some()
}

/// The calls so far, without those of health checks, monitors, replicas and Sentinels.
pub(super) fn working_calls(info: &Info) -> u64 {
    const HOUSEKEEPING: &str = "AUTH CLIENT CLUSTER COMMAND CONFIG ECHO HELLO INFO LATENCY PING \
        PUBLISH QUIT REPLCONF ROLE SELECT SLOWLOG";

    let is_work = |name: &str| {
        let command = name.split('|').next();
        !HOUSEKEEPING.split(' ').any(|it| Some(it) == command)
    };
    let calls = Commands::listed_in(info).0;
    calls.iter().filter(|(name, _)| is_work(name)).map(|(_, calls)| calls).sum()
}

/// Numbers of commands, by their names in upper case.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Commands(pub BTreeMap<String, u64>);

impl Commands {
    /// The calls that `info` lists, including those in scripts.
    fn listed_in(info: &Info) -> Self {
        let calls = info.starting_with("cmdstat_").filter_map(|(name, fields)| {
            let calls = fields.split(',').find_map(|field| field.strip_prefix("calls="))?;
            Some((name.to_uppercase(), calls.parse().ok()?))
        });
        Self(calls.collect())
    }

    /// The commands between two replies, without the `INFO` that asked for the first. `None` if the
    /// server lists none, or if its statistics were reset.
    fn between(before: &Info, after: &Info) -> Option<Self> {
        let mut commands = Self::listed_in(after);
        if commands.0.is_empty() {
            return None;
        }

        for (name, earlier) in Self::listed_in(before).0 {
            if commands.remove(&name, earlier) < earlier {
                return None;
            }
        }
        commands.remove("INFO", 1);
        Some(commands)
    }

    /// Removes at most `count` commands called `name`, and returns their number.
    pub fn remove(&mut self, name: &str, count: u64) -> u64 {
        let Some(calls) = self.0.get_mut(name) else { return 0 };
        let removed = count.min(*calls);
        *calls -= removed;
        if *calls == 0 {
            self.0.remove(name);
        }
        removed
    }

    #[must_use]
    pub fn plus(mut self, more: Self) -> Self {
        for (name, calls) in more.0 {
            let sum = self.0.entry(name).or_default();
            *sum = sum.saturating_add(calls);
        }
        self
    }
}

/// What one server did between two replies to `INFO`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    /// The CPU time of its main thread if it reports that, or else of its process.
    pub cpu_us: Option<u64>,
    pub commands: Option<Commands>,
    /// The time that its sessions waited for row locks, if it is a database that counts that.
    pub row_lock_wait_us: Option<u64>,
}

impl Usage {
    /// Nothing is known if the replies are from different processes.
    pub fn between(before: &Info, after: &Info) -> Self {
        if before.text("run_id") != after.text("run_id") {
            return Self::default();
        }

        let increase = |read: fn(&Info) -> Option<u64>| read(after)?.checked_sub(read(before)?);
        Self {
            cpu_us: increase(main_thread_cpu_us).or_else(|| increase(process_cpu_us)),
            commands: Commands::between(before, after),
            row_lock_wait_us: increase(|info| info.count(ROW_LOCK_WAIT_MS)?.checked_mul(1_000)),
        }
    }

    #[must_use]
    pub fn plus(self, more: Self) -> Self {
        Self {
            cpu_us: self.cpu_us.zip(more.cpu_us).map(|(sum, more)| sum.saturating_add(more)),
            commands: self.commands.zip(more.commands).map(|(sum, more)| sum.plus(more)),
            row_lock_wait_us: self
                .row_lock_wait_us
                .zip(more.row_lock_wait_us)
                .map(|(sum, more)| sum.saturating_add(more)),
        }
    }
}

/// Whether a line of CLIENT LIST describes a client other than the connection with the id `me`, a
/// replica, a sentinel, or a monitor whose last command was `INFO`.
pub(super) fn is_other(client: &str, me: u64) -> bool {
    let field = |name: &str| client.split(' ').find_map(|field| field.strip_prefix(name));
    let replica = field("flags=").is_some_and(|flags| flags.contains(['S', 'M']));
    !replica
        && field("cmd=") != Some("info")
        && !field("name=").is_some_and(|name| name.starts_with("sentinel-"))
        && field("id=").and_then(|id| id.parse().ok()) != Some(me)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BEFORE: &str = "run_id:a\nused_cpu_sys:1.0\nused_cpu_user:1.0\n\
        cmdstat_info:calls=4,usec=9\ncmdstat_del:calls=3,usec=1\n";
    const AFTER: &str = "run_id:a\nused_cpu_sys:1.5\nused_cpu_user:2.0\n\
        cmdstat_info:calls=25,usec=9\ncmdstat_del:calls=3,usec=1\ncmdstat_client|id:calls=2\n";

    fn usage(before: &str, after: &str) -> Usage {
        Usage::between(&Info::parse(before), &Info::parse(after))
    }

    #[test]
    fn only_the_info_of_the_reading_is_left_out() {
        let expected = [("CLIENT|ID".to_owned(), 2), ("INFO".to_owned(), 20)];
        assert_eq!(usage(BEFORE, AFTER).commands, Some(Commands(expected.into())));
    }

    #[test]
    fn the_main_thread_is_preferred_to_the_process() {
        let with_thread = |reply: &str, seconds: &str| {
            format!("{reply}used_cpu_sys_main_thread:{seconds}\nused_cpu_user_main_thread:0.1\n")
        };
        let of_thread = usage(&with_thread(BEFORE, "0.5"), &with_thread(AFTER, "0.75"));
        assert_eq!(of_thread.cpu_us, Some(250_000));
        assert_eq!(usage(BEFORE, AFTER).cpu_us, Some(1_500_000));
    }

    #[test]
    fn a_restart_a_reset_or_a_missing_section_gives_no_commands() {
        assert_eq!(usage(BEFORE, &AFTER.replace("run_id:a", "run_id:b")), Usage::default());
        assert_eq!(usage(BEFORE, &AFTER.replace("del:calls=3", "del:calls=1")).commands, None);
        assert_eq!(usage("run_id:a", "run_id:a").commands, None);
    }
}
