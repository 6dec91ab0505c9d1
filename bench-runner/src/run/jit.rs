//! Measures the CPU time of a JVM's just-in-time compiler.

use std::time::Duration;

/// CPU time of the compiler threads of process `pid`; `None` if it has none.
pub(crate) fn compile_time(pid: u32) -> Option<Duration> {
    let threads = procfs::process::Process::new(pid.cast_signed()).ok()?.tasks().ok()?.flatten();
    let times = threads.filter_map(|thread| {
        // `C2 CompilerThre` in HotSpot, `JIT Compilation` in OpenJ9.
        let stat = thread.stat().ok().filter(|stat| stat.comm.contains("Compil"))?;
        Some(Duration::from_millis((stat.utime + stat.stime) * 1000 / procfs::ticks_per_second()))
    });
    times.reduce(|sum, time| sum + time)
}
