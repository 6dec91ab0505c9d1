//! Makes the kernel ask for permission before a process connects, whatever its language or its
//! libraries.
//!
//! A seccomp filter is inherited by all children, and none can remove it. The kernel pauses each
//! `connect` and `listen` until a thread here has answered. That thread reads the `Call` from the
//! memory of the paused process, and lets a `Judge` decide it. See
//! `docs/decisions/0026-isolation.md`.

mod call;
mod kernel;
mod program;

use std::fs::File;
use std::os::fd::{AsFd as _, OwnedFd};
use std::process::{Command, Stdio};
use std::sync::{Arc, mpsc};
use std::{io, thread};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

pub use self::call::{Call, Destination};
pub use self::program::Strictness;

/// Decides the calls of filtered processes.
pub trait Judge: Send + Sync + 'static {
    /// Whether `call` may proceed. If not, it fails with `EACCES`.
    fn permits(&self, pid: u32, call: Call) -> bool;
}

type Job = Box<dyn FnOnce() + Send>;

/// A thread that has the filter, and passes it on to the processes that it starts. The thread ends
/// when this handle is dropped.
pub struct ConnectFilter {
    jobs: mpsc::Sender<Job>,
}

struct PermitAll;

impl Judge for PermitAll {
    fn permits(&self, _: u32, _: Call) -> bool {
        true
    }
}

impl ConnectFilter {
    pub fn start(strictness: Strictness, judge: Arc<dyn Judge>) -> io::Result<Self> {
        let (jobs, queue) = mpsc::channel::<Job>();
        thread::Builder::new().spawn(move || queue.into_iter().for_each(|job| job()))?;
        let filter = Self { jobs };

        let listener = filter.run(move || kernel::install(&program::build(strictness)?))?;
        thread::Builder::new().spawn(move || answer_calls(&listener, &*judge))?;
        Ok(filter)
    }

    /// Runs `job` on the thread with the filter, and waits for it.
    ///
    /// # Panics
    ///
    /// If this or an earlier job has panicked.
    pub fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> T {
        let (sender, result) = mpsc::channel();
        // If the thread has ended, `recv` fails below.
        let _ = self.jobs.send(Box::new(move || drop(sender.send(job()))));
        result.recv().expect("the thread ends only with the filter, or after a panic")
    }

    /// Fails if this kernel, or the container around this process, does not allow a filter.
    pub fn check_support() -> io::Result<()> {
        let version = procfs::KernelVersion::current().map_err(io::Error::other)?;
        if version < procfs::KernelVersion::new(5, 8, 0) {
            return Err(io::Error::other(format!("Linux {}.{}", version.major, version.minor)));
        }

        // The address of a call is in the memory of its process, which Yama may protect.
        let filter = Self::start(Strictness::Complete, Arc::new(PermitAll))?;
        let mut child = filter.run(|| {
            Command::new("/bin/sh").args(["-c", "read -r _"]).stdin(Stdio::piped()).spawn()
        })?;
        let memory = File::open(format!("/proc/{}/mem", child.id()));
        child.wait()?;
        memory.map(drop)
    }
}

/// Answers calls until no process has the filter any more. If this function fails earlier, the
/// calls of the filtered processes fail too.
fn answer_calls(listener: &OwnedFd, judge: &dyn Judge) {
    loop {
        let mut waiting = [PollFd::new(listener.as_fd(), PollFlags::POLLIN)];
        match poll(&mut waiting, PollTimeout::NONE) {
            Err(Errno::EINTR) => continue,
            Ok(_)
                if waiting[0]
                    .revents()
                    .is_some_and(|events| events.contains(PollFlags::POLLIN)) => {}
            _ => return,
        }

        // A signal may abort a call at any time, which invalidates what was read from its process.
        let Ok(notice) = kernel::receive(listener) else { continue };
        let call = Call::read(&notice);
        if kernel::is_waiting(listener, &notice) {
            kernel::answer(listener, &notice, judge.permits(notice.pid, call));
        }
    }
}
