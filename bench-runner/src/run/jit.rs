//! The work of a JVM's just-in-time compiler.

use std::fs;
use std::time::Duration;

/// One clock tick of `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// CPU time of the compiler threads of process `pid`; `None` if it has none.
pub(crate) fn compile_time(pid: u32) -> Option<Duration> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).ok()?.flatten();
    let times = threads.filter_map(|thread| {
        let stat = fs::read_to_string(thread.path().join("stat")).ok()?;
        // `C2 CompilerThre` in HotSpot, `JIT Compilation` in OpenJ9.
        let (_, fields) = stat.rsplit_once(") ").filter(|(name, _)| name.contains("Compil"))?;
        let user_and_system = fields.split(' ').skip(11).take(2);
        Some(TICK * user_and_system.map(|ticks| ticks.parse::<u32>().ok()).sum::<Option<u32>>()?)
    });
    times.reduce(|sum, time| sum + time)
}
