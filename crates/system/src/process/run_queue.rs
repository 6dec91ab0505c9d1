//! How long the threads of all descendants of this process wait for a CPU, as `schedstat` tells.

use std::collections::HashMap;
use std::fs;

/// The waits since the first reading, in microseconds.
#[derive(Debug, Clone, Copy, Default)]
pub struct Waited {
    /// Summed over all threads.
    pub total_us: u64,
    /// Summed over the threads that waited longest from each reading to the next.
    pub longest_us: u64,
}

/// Follows the waits. A thread that ends takes its last wait with it.
#[derive(Default)]
pub struct RunQueue {
    /// The wait of each thread at the last reading, in nanoseconds.
    threads: Option<HashMap<u32, u64>>,
    waited: Waited,
}

impl RunQueue {
    /// Takes a reading; `None` if the kernel lists no children, or does not count their waits.
    pub fn read(&mut self) -> Option<Waited> {
        let now = descendant_waits();
        if now.values().all(|wait_ns| *wait_ns == 0) {
            return None;
        }

        if let Some(before) = &self.threads {
            let earlier = |thread| before.get(thread).copied().unwrap_or(0);
            let waits_us =
                now.iter().map(|(id, wait_ns)| wait_ns.saturating_sub(earlier(id)) / 1_000);
            self.waited.total_us += waits_us.clone().sum::<u64>();
            self.waited.longest_us += waits_us.max().unwrap_or(0);
        }
        self.threads = Some(now);
        Some(self.waited)
    }
}

/// The nanoseconds that each thread below this process has waited so far.
fn descendant_waits() -> HashMap<u32, u64> {
    let me = std::process::id();
    let mut waits = HashMap::new();
    let mut processes = vec![me];
    while let Some(process) = processes.pop() {
        for task in fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten() {
            let read = |file| fs::read_to_string(task.path().join(file)).unwrap_or_default();
            processes.extend(read("children").split(' ').filter_map(|it| it.parse::<u32>().ok()));

            let thread = task.file_name().to_str().and_then(|name| name.parse().ok());
            if let Some(thread) = thread
                && process != me
                && let Some(wait_ns) =
                    read("schedstat").split(' ').nth(1).and_then(|it| it.parse().ok())
            {
                waits.insert(thread, wait_ns);
            }
        }
    }
    waits
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "a test waits in a plain thread")]
mod tests {
    use std::os::unix::process::CommandExt as _;
    use std::process::Command;

    use nix::sched::{CpuSet, sched_getcpu, sched_setaffinity};
    use nix::sys::signal::{Signal, killpg};
    use nix::unistd::Pid;
    use test_servers::eventually;

    use super::*;

    #[test]
    fn grandchildren_that_share_a_cpu_wait_for_it() {
        let mut one_cpu = CpuSet::new();
        one_cpu.set(sched_getcpu().unwrap()).unwrap();
        sched_setaffinity(Pid::from_raw(0), &one_cpu).unwrap();
        let script =
            "for n in 1 2 3; do timeout --foreground 60 sh -c 'while :; do :; done' & done; wait";
        let mut shell = Command::new("sh").args(["-c", script]).process_group(0).spawn().unwrap();

        let mut queue = RunQueue::default();
        eventually("all three loops have waited", || {
            queue.read().is_some_and(|it| it.longest_us > 50_000 && it.total_us > it.longest_us)
        });
        killpg(Pid::from_raw(shell.id().cast_signed()), Signal::SIGKILL).unwrap();
        shell.wait().unwrap();
    }
}
