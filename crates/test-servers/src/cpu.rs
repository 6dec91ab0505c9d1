//! CPU usage of processes.

/// The CPU time of a process in microseconds, with a resolution of 10 ms.
pub fn cpu_us(pid: u32) -> f64 {
    let line = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    // The fields `utime` and `stime`. The process name before them may contain spaces.
    let fields = line.rsplit_once(") ").unwrap().1.split(' ').skip(11).take(2);
    fields.map(|ticks| ticks.parse::<f64>().unwrap() * 1e4).sum()
}
