//! The processes below some others, found through the children that each thread lists.

use std::time::Duration;

use procfs::process::{Process, Task};

/// Calls `visit` with each of `roots` that still runs, and with each of their descendants, and with its
/// threads.
pub(super) fn visit(roots: &[u32], mut visit: impl FnMut(&Process, &[Task])) {
    let mut pids = roots.to_vec();
    while let Some(pid) = pids.pop() {
        let Ok(process) = Process::new(pid.cast_signed()) else { continue };
        let threads: Vec<Task> = process.tasks().into_iter().flatten().flatten().collect();
        pids.extend(threads.iter().flat_map(Task::children).flatten());
        visit(&process, &threads);
    }
}

/// The ids of the descendants of `root`.
pub fn below(root: u32) -> Vec<u32> {
    let mut pids = Vec::new();
    visit(&[root], |process, _| pids.push(process.pid.unsigned_abs()));
    pids.retain(|pid| *pid != root);
    pids
}

/// The CPU time of `roots` and their descendants so far, with that of the children that they have reaped.
pub fn cpu_time(roots: &[u32]) -> Duration {
    let mut ticks = 0;
    visit(roots, |process, _| {
        ticks += process.stat().map_or(0, |it| {
            it.utime + it.stime + it.cutime.unsigned_abs() + it.cstime.unsigned_abs()
        });
    });
    Duration::from_secs_f64(ticks as f64 / procfs::ticks_per_second() as f64)
}
