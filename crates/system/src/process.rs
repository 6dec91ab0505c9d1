//! Process handles that are safe against the reuse of process ids.

pub mod descendants;
pub mod jvm;
pub mod run_queue;
pub mod tree;

use std::collections::BTreeMap;
use std::io;

use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::sys::time::TimeValLike;
use nix::time::clock_getcpuclockid;
use nix::unistd::Pid;
use procfs::process::{Stat, all_processes};

/// A process, identified by its id and start time because ids are reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    pid: i32,
    started: u64,
    /// The process group that it shares with its driver (a process that runs a real client
    /// library). If set, signals go to the whole group.
    group: Option<i32>,
}

impl Process {
    /// The process that has the id `pid` now; `None` if there is none.
    pub fn now(pid: u32) -> Option<Self> {
        let pid = i32::try_from(pid).ok()?;
        Some(Self { pid, started: stat(pid)?.starttime, group: None })
    }

    /// Makes this handle represent the whole process `group`.
    #[must_use]
    pub const fn with_group(self, group: Option<i32>) -> Self {
        Self { group, ..self }
    }

    /// The ids of the live processes that this handle represents.
    pub fn members(self) -> Vec<i32> {
        let Some(group) = self.group else { return vec![self.pid] };
        let stats =
            all_processes().into_iter().flatten().filter_map(|process| process.ok()?.stat().ok());
        stats.filter(|stat| stat.pgrp == group && stat.state != 'Z').map(|stat| stat.pid).collect()
    }

    /// The CPU time of its group in microseconds, with that of exited children. Other members that
    /// this process started itself, such as agents, are left out.
    pub fn group_cpu_us(self) -> Option<u64> {
        let me = std::process::id().cast_signed();
        let is_guest = |pid: i32| pid != self.pid && stat(pid).is_some_and(|it| it.ppid == me);

        let members = self.members().into_iter().filter(|pid| !is_guest(*pid));
        let times = members
            .map(i32::unsigned_abs)
            .filter_map(|pid| Some(cpu_us(pid)? + cpu_us_of_exited_children(pid)?));
        times.reduce(u64::saturating_add)
    }

    /// The process groups that its descendants lead.
    pub fn groups_below(self) -> Vec<Self> {
        let children = children(self.pid.unsigned_abs()).unwrap_or_default().into_keys();
        let groups = |child: Self| {
            let led_group = stat(child.pid)
                .filter(|stat| stat.pgrp == child.pid)
                .map(|stat| child.with_group(Some(stat.pgrp)));
            led_group.into_iter().chain(child.groups_below())
        };
        children.flat_map(groups).collect()
    }

    /// If the process is paused, pauses the rest of its group too, and returns whether all are now
    /// paused. This is needed because a process that pauses itself for a fault does not pause its
    /// group.
    pub fn complete_stop(self) -> bool {
        self.with_group(None).stands_still()
            && (self.group.is_none() || self.signal(Signal::SIGSTOP).is_ok())
            && self.stands_still()
    }

    /// Its id, which is valid only while it runs.
    pub const fn pid(self) -> i32 {
        self.pid
    }

    /// Sends `signal` to it. Fails if it has exited or belongs to another user.
    pub fn signal(self, signal: Signal) -> io::Result<()> {
        if stat(self.pid).is_none_or(|stat| stat.starttime != self.started) {
            return Err(Errno::ESRCH.into());
        }
        Ok(kill(Pid::from_raw(self.group.map_or(self.pid, |group| -group)), signal)?)
    }

    /// Whether it is paused, as by SIGSTOP.
    pub fn stands_still(self) -> bool {
        stat(self.pid).is_some_and(|stat| stat.state == 'T' && stat.starttime == self.started)
            && (self.group.is_none() || self.members().into_iter().all(every_thread_stopped))
    }
}

/// The total CPU time of all threads of the process `pid`, in microseconds; `None` if there is no
/// such process.
pub fn cpu_us(pid: u32) -> Option<u64> {
    // The CPU clock has nanosecond resolution, while `/proc/PID/stat` has steps of 10 ms.
    let clock = clock_getcpuclockid(Pid::from_raw(i32::try_from(pid).ok()?)).ok()?;
    u64::try_from(clock.now().ok()?.num_microseconds()).ok()
}

/// Tracks the CPU time of a process together with that of its children.
#[derive(Debug, Clone)]
pub struct Family {
    parent: u32,
    /// CPU time of each child when it was last seen, microseconds.
    alive: BTreeMap<Process, u64>,
    /// CPU time of the children that have exited, microseconds.
    exited: u64,
}

impl Family {
    /// Tracks the process `parent` and all its past and present children.
    pub const fn of(parent: u32) -> Self {
        Self { parent, alive: BTreeMap::new(), exited: 0 }
    }

    /// Their total CPU time in microseconds, which never decreases; `None` if the parent has
    /// exited.
    ///
    /// The kernel reports the time of exited children in steps of 10 ms, which misses short-lived
    /// ones. The time sampled while they ran is therefore kept as a lower bound.
    pub fn cpu_us(&mut self) -> Option<u64> {
        // Read this before listing the children, so that one that exits in between is not counted
        // twice.
        let reported = cpu_us_of_exited_children(self.parent)?;
        let parent_us = cpu_us(self.parent)?;

        let before = std::mem::replace(&mut self.alive, children(self.parent)?);
        let ended = before.iter().filter(|(child, _)| !self.alive.contains_key(child));
        self.exited = reported.max(self.exited + ended.map(|(_, cpu_us)| cpu_us).sum::<u64>());

        Some(parent_us + self.exited + self.alive.values().sum::<u64>())
    }
}

fn cpu_us_of_exited_children(pid: u32) -> Option<u64> {
    let stat = stat(pid.cast_signed())?;
    Some((stat.cutime + stat.cstime).unsigned_abs() * 1_000_000 / procfs::ticks_per_second())
}

/// The children of a process, and the CPU time of each in microseconds.
fn children(parent: u32) -> Option<BTreeMap<Process, u64>> {
    let children = all_processes().ok()?.filter_map(|process| {
        let stat = process.ok()?.stat().ok().filter(|stat| stat.ppid == parent.cast_signed())?;
        let child = Process { pid: stat.pid, started: stat.starttime, group: None };
        Some((child, cpu_us(stat.pid.unsigned_abs())?))
    });
    Some(children.collect())
}

fn every_thread_stopped(pid: i32) -> bool {
    let threads = procfs::process::Process::new(pid)
        .and_then(|process| process.tasks())
        .into_iter()
        .flatten();
    threads
        .filter_map(|thread| thread.ok()?.stat().ok())
        .all(|stat| matches!(stat.state, 'T' | 'Z' | 'X'))
}

fn stat(pid: i32) -> Option<Stat> {
    procfs::process::Process::new(pid).ok()?.stat().ok()
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "a test waits in a plain thread")]
mod tests {
    use std::io::{BufRead, BufReader};
    use std::process::{Command, Stdio};

    use test_servers::eventually;

    use super::*;

    #[test]
    fn less_than_a_tick_of_work_is_counted() {
        let mut child = Command::new("sleep").arg("100").spawn().expect("sleep is there");
        eventually("it has started", || cpu_us(child.id()) > Some(0));
        child.kill().expect("it runs");
        child.wait().expect("it was ours");
        assert_eq!(cpu_us(child.id()), None);
    }

    #[test]
    fn cpu_time_of_an_exited_child_is_still_counted() {
        let script = "sleep 100 & echo $!; wait; read line";
        let mut parent = Command::new("sh")
            .args(["-c", script])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn();
        let parent = parent.as_mut().expect("there is a shell");
        let mut child = String::new();
        let reported = parent.stdout.take().expect("it is piped");
        BufReader::new(reported).read_line(&mut child).expect("it tells its child");
        let child = Process::now(child.trim().parse().expect("a number")).expect("it runs");

        let mut family = Family::of(parent.id());
        let own = || cpu_us(parent.id()).expect("it runs");
        eventually("the child has started", || family.cpu_us() > Some(own() + 100));
        let before = family.cpu_us();

        child.signal(Signal::SIGKILL).expect("it is ours");
        eventually("it is gone", || Process::now(child.pid().unsigned_abs()).is_none());
        assert!(family.cpu_us() >= before, "{family:?}");

        parent.kill().expect("it runs");
        parent.wait().expect("it was ours");
        assert_eq!(family.cpu_us(), None);
    }

    #[test]
    fn pause_resume_and_exit_are_detected() {
        let mut child = Command::new("sleep").arg("100").spawn().expect("sleep is there");
        let process = Process::now(child.id()).expect("it runs");
        assert!(!process.stands_still());
        process.signal(Signal::SIGSTOP).expect("it is ours");
        eventually("it stands still", || process.stands_still());
        process.signal(Signal::SIGCONT).expect("it is ours");
        eventually("it goes on", || !process.stands_still());
        let other = Process { started: process.started + 1, ..process };
        assert!(other.signal(Signal::SIGKILL).is_err(), "another process had this id");
        child.kill().expect("it runs");
        child.wait().expect("it was ours");
        assert!(process.signal(Signal::SIGCONT).is_err());
        assert_eq!(Process::now(child.id()), None);
    }
}
