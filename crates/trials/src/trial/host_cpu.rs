//! Utilisation of the CPUs that this process may use, by all processes of the host.

use std::fs;

use nix::sched::sched_getaffinity;
use nix::unistd::Pid;

/// The minimum number of clock ticks or quota periods between two readings. With fewer, rounding
/// dominates, so no utilisation is computed from them.
const SAMPLES_MIN: u64 = 10;

/// Cumulative counters at one moment.
#[derive(Debug, Clone, Copy, Default)]
pub struct HostCpu {
    ticks: Usage,
    /// Periods of the container's CPU quota, and those in which it was used up.
    quota: Usage,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Usage {
    busy: u64,
    total: u64,
}

impl HostCpu {
    pub fn now() -> Self {
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        let allowed = sched_getaffinity(Pid::from_raw(0));
        let allowed = |cpu| allowed.and_then(|set| set.is_set(cpu)).unwrap_or(true);

        let cgroup = read("/sys/fs/cgroup/cpu.stat");
        let field = |name: &str| {
            cgroup.lines().find_map(|line| line.strip_prefix(name)?.parse().ok()).unwrap_or(0)
        };
        Self {
            ticks: ticks(&read("/proc/stat"), allowed),
            quota: Usage { busy: field("nr_throttled "), total: field("nr_periods ") },
        }
    }

    /// Adds what the host has counted since `before`.
    pub(crate) fn add_since(&mut self, before: Self) {
        let now = Self::now();
        for (sum, now, before) in
            [(&mut self.ticks, now.ticks, before.ticks), (&mut self.quota, now.quota, before.quota)]
        {
            sum.busy += now.busy.saturating_sub(before.busy);
            sum.total += now.total.saturating_sub(before.total);
        }
    }

    /// Utilisation since `before`, in percent.
    pub fn percent_since(self, before: Self) -> Option<u64> {
        let percent = |now: Usage, before: Usage| {
            let total =
                now.total.checked_sub(before.total).filter(|total| *total >= SAMPLES_MIN)?;
            Some((100 * now.busy.saturating_sub(before.busy) / total).min(100))
        };
        percent(self.ticks, before.ticks).max(percent(self.quota, before.quota))
    }
}

/// Sums the ticks of the `allowed` CPUs in `stat`, the content of `/proc/stat`.
fn ticks(stat: &str, allowed: impl Fn(usize) -> bool) -> Usage {
    let mut usage = Usage::default();
    for (cpu, fields) in stat.lines().filter_map(|line| line.strip_prefix("cpu")?.split_once(' ')) {
        let fields: Vec<u64> = fields.split(' ').filter_map(|field| field.parse().ok()).collect();
        if cpu.parse().is_ok_and(&allowed)
            && let [user, nice, system, idle, iowait, irq, softirq, steal, ..] = fields[..]
        {
            let busy = user + nice + system + irq + softirq + steal;
            usage.busy += busy;
            usage.total += busy + idle + iowait;
        }
    }
    usage
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_allowed_cpus_count_and_an_exhausted_quota_is_saturation() {
        let stat = "cpu  9 9 9 9 9 9 9 9\ncpu0 0 0 0 100 0 0 0 0\ncpu1 30 0 10 40 10 0 5 5 7 0\n";
        let zero = HostCpu { ticks: Usage::default(), quota: Usage::default() };
        let half = HostCpu { ticks: ticks(stat, |cpu| cpu == 1), ..zero };
        assert_eq!(half.percent_since(zero), Some(50));
        let throttled = HostCpu { quota: Usage { busy: 19, total: 20 }, ..half };
        assert_eq!(throttled.percent_since(zero), Some(95));
        assert_eq!(zero.percent_since(zero), None);
    }
}
