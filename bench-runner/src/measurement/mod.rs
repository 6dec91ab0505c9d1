//! The conditions under which trials are measured: warm servers, real disks, spare CPU, and when counters are read.

pub(crate) mod filesystem;
pub(crate) mod host_cpu;
mod jit;
pub(crate) mod sampling;
pub(crate) mod warmup;
mod warmup_load;
