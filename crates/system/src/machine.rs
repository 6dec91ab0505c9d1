//! The CPUs and the memory that this process may use.

use std::fs;
use std::num::NonZero;
use std::thread::available_parallelism;

use procfs::{Current as _, Meminfo};

/// The resources of this host, within the limits of its container.
#[derive(Debug, Clone, Copy)]
pub struct Machine {
    pub cores: usize,
    /// The memory that further processes can get; 0 if that is unknown.
    pub free_bytes: u64,
}

impl Machine {
    pub fn this() -> Self {
        let available = Meminfo::current().ok().and_then(|memory| memory.mem_available);
        let limit = fs::read_to_string("/sys/fs/cgroup/memory.max").unwrap_or_default();
        Self {
            cores: available_parallelism().map_or(1, NonZero::get),
            free_bytes: available.unwrap_or(0).min(limit.trim().parse().unwrap_or(u64::MAX)),
        }
    }
}
