//! What a process uses together with its descendants, such as the workers that it forks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::PathBuf;

use history::instruments::samples::Runtime;

use super::jvm::{Heap, counters_file};
use super::{cpu_us, cpu_us_of_exited_children, stat};

/// The name of the ELF note that the Go linker writes, and how far into a program it is sought.
const GO_NOTE: &[u8] = b"\x04\0\0\0Go\0\0";
const GO_NOTE_WITHIN: u64 = 8_192;

/// What the live processes of one tree use.
#[derive(Debug, Default)]
pub struct TreeUsage {
    /// Bytes of resident and swapped memory, without mapped files and shared memory.
    pub memory: u64,
    pub threads: u64,
    /// `None` if a process does not show them.
    pub descriptors: Option<u64>,
    /// The CPU time in microseconds, with that of exited children.
    pub cpu_us: u64,
    pub runtime: Option<Runtime>,
    /// `None` unless the tree has JVMs, and all of them publish their counters.
    pub heap: Option<Heap>,
}

/// A process that belongs to a tree.
struct Member {
    root: i32,
    runtime: Option<Runtime>,
    counters: Option<PathBuf>,
}

/// Follows the trees below some processes. A tree has the descendants of its root, and the process
/// group that the root leads, except for the agents that this process has put there.
pub struct Trees {
    roots: Vec<i32>,
    /// Every process of the host, so that each is examined only once.
    known: BTreeMap<i32, Option<Member>>,
}

impl Trees {
    pub const fn below(roots: Vec<i32>) -> Self {
        Self { roots, known: BTreeMap::new() }
    }

    /// Finds the processes that have started or ended since the last call.
    pub fn refresh(&mut self) {
        if self.roots.is_empty() {
            return;
        }

        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let mut earlier = std::mem::take(&mut self.known);
        for pid in pids {
            let member = earlier.remove(&pid).unwrap_or_else(|| self.examine(pid));
            self.known.insert(pid, member);
        }
    }

    fn examine(&self, pid: i32) -> Option<Member> {
        let root = self.root_of(pid)?;
        let runtime = runtime(pid);
        let counters = if runtime == Some(Runtime::Jvm) { counters_file(pid) } else { None };
        Some(Member { root, runtime, counters })
    }

    fn root_of(&self, mut pid: i32) -> Option<i32> {
        let me = std::process::id().cast_signed();
        while !self.roots.contains(&pid) {
            let stat = stat(pid).filter(|stat| stat.ppid != me)?;
            pid = if self.roots.contains(&stat.pgrp) { stat.pgrp } else { stat.ppid };
        }
        Some(pid)
    }

    /// The usage of the tree of `root`; `None` if all its processes have exited.
    pub fn usage(&self, root: i32) -> Option<TreeUsage> {
        let members = self.known.iter().filter_map(|(pid, it)| Some((*pid, it.as_ref()?)));
        let mut total = TreeUsage { descriptors: Some(0), ..TreeUsage::default() };
        let mut heap = Some(Heap::default());

        for (pid, member) in members.filter(|(_, member)| member.root == root) {
            let Some(own) = own_usage(pid) else { continue };
            total.memory += own.memory;
            total.threads += own.threads;
            total.descriptors = total.descriptors.zip(own.descriptors).map(|(sum, it)| sum + it);
            total.cpu_us += own.cpu_us;
            total.runtime = total.runtime.max(member.runtime);
            if member.runtime == Some(Runtime::Jvm) {
                heap = heap.and_then(|heap| heap.plus(member.counters.as_ref()?));
            }
        }

        if total.runtime == Some(Runtime::Jvm) {
            total.heap = heap;
        }
        (total.threads > 0).then_some(total)
    }
}

/// The usage of the process `pid` alone; `None` if it has exited.
fn own_usage(pid: i32) -> Option<TreeUsage> {
    let process = procfs::process::Process::new(pid).ok()?;
    let status = process.status().ok()?;
    let kibibytes = status.rssanon.or(status.vmrss)? + status.vmswap.unwrap_or(0);
    let id = pid.unsigned_abs();
    Some(TreeUsage {
        memory: kibibytes * 1_024,
        threads: status.threads,
        descriptors: process.fd_count().ok().map(|count| count as u64),
        cpu_us: cpu_us(id)? + cpu_us_of_exited_children(id)?,
        ..TreeUsage::default()
    })
}

fn runtime(pid: i32) -> Option<Runtime> {
    let maps = fs::read_to_string(format!("/proc/{pid}/maps")).ok()?;
    let has = |file: &str| maps.lines().any(|line| line.ends_with(file));
    if has("/libjvm.so") {
        return Some(Runtime::Jvm);
    }
    if has("/node") || has("/nodejs") {
        return Some(Runtime::Node);
    }

    let mut start = Vec::new();
    let program = File::open(format!("/proc/{pid}/exe")).ok()?;
    program.take(GO_NOTE_WITHIN).read_to_end(&mut start).ok()?;
    start.windows(GO_NOTE.len()).any(|bytes| bytes == GO_NOTE).then_some(Runtime::Go)
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "a test waits in a plain thread")]
mod tests {
    use std::os::unix::process::CommandExt as _;
    use std::process::{Command, Stdio};

    use test_servers::eventually;

    use super::*;

    #[test]
    fn a_tree_has_the_workers_of_a_wrapper_but_not_an_agent_in_its_group() {
        let start = |script: &str, group: i32| {
            let mut shell = Command::new("sh");
            shell.args(["-c", script]).stdin(Stdio::piped()).process_group(group).spawn().unwrap()
        };
        // All of them end when their input is closed.
        let mut wrapper = start("cat | setsid cat; true", 0);
        let root = wrapper.id().cast_signed();
        let mut agent = start("read line", root);

        let threads = || {
            let mut trees = Trees::below(vec![root]);
            trees.refresh();
            trees.usage(root).map(|usage| usage.threads)
        };
        eventually("both workers have started", || threads() == Some(3));

        wrapper.wait().unwrap();
        assert_eq!(threads(), None);
        agent.wait().unwrap();
    }
}
