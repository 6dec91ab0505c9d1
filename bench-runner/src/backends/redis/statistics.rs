//! Counters and slow-log entries from the replies of a Redis server.

use redis::{FromRedisValue, Value};
use results::history::trial::SlowCommand;

use crate::backends::backend::Counters;
use crate::backends::server_info::Info;

/// Characters of a slow command that are kept.
const SLOW_COMMAND_CHARS: usize = 120;

pub(crate) fn counters(info: &Info) -> Option<Counters> {
    let cpu = info.micros("used_cpu_sys").zip(info.micros("used_cpu_user"));
    let bytes = info.count("total_net_input_bytes").zip(info.count("total_net_output_bytes"));

    let has_no_replicas = info.count("connected_slaves") == Some(0);
    let requests = if has_no_replicas { info.count("total_reads_processed") } else { None };

    Some(Counters {
        process: u32::try_from(info.count("process_id")?).ok()?,
        commands: info.count("total_commands_processed")?,
        bytes: bytes.map(|(input, output)| input + output),
        cpu_us: cpu.map(|(system, user)| system + user),
        requests,
        ..Counters::default()
    })
}

pub(crate) fn slow_command(entry: Vec<Value>) -> Option<SlowCommand> {
    // An entry starts with its id and its timestamp.
    let mut fields = entry.into_iter().skip(2);
    let micros = u64::from_redis_value(fields.next()?).ok()?;
    let words = Vec::<String>::from_redis_value(fields.next()?).ok()?;
    let command = words.join(" ").chars().take(SLOW_COMMAND_CHARS).collect();
    Some(SlowCommand { micros, command })
}

/// Whether a line of CLIENT LIST describes a client other than the connection with the id `me`, a
/// replica or a sentinel.
pub(super) fn is_other(client: &str, me: u64) -> bool {
    let field = |name: &str| client.split(' ').find_map(|field| field.strip_prefix(name));
    let replica = field("flags=").is_some_and(|flags| flags.contains(['S', 'M']));
    !replica
        && !field("name=").is_some_and(|name| name.starts_with("sentinel-"))
        && field("id=").and_then(|id| id.parse().ok()) != Some(me)
}
