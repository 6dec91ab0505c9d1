//! How long the threads of some processes and their descendants wait for a CPU, as `schedstat` tells.

use std::collections::HashMap;

use crate::process::descendants;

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
    threads: Option<HashMap<i32, u64>>,
    waited: Waited,
}

impl RunQueue {
    /// Takes a reading of `roots` and their descendants; `None` if the kernel does not count waits.
    pub fn read(&mut self, roots: &[u32]) -> Option<Waited> {
        let now = waits(roots);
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

/// The nanoseconds that each thread of `roots` and their descendants has waited so far.
fn waits(roots: &[u32]) -> HashMap<i32, u64> {
    let mut waits = HashMap::new();
    descendants::visit(roots, |_, threads| {
        waits
            .extend(threads.iter().filter_map(|it| Some((it.tid, it.schedstat().ok()?.run_delay))));
    });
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
            queue
                .read(&[shell.id()])
                .is_some_and(|it| it.longest_us > 50_000 && it.total_us > it.longest_us)
        });
        eventually("their CPU time counts", || !descendants::cpu_time(&[shell.id()]).is_zero());
        killpg(Pid::from_raw(shell.id().cast_signed()), Signal::SIGKILL).unwrap();
        shell.wait().unwrap();
    }
}
