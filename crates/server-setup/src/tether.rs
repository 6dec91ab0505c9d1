//! Ties a child process to the life of its parent.

use std::process::Command;

use nix::sys::signal::Signal;

/// Makes the kernel send `signal` to the child of `command` when the *thread* that spawned it ends,
/// for any reason.
///
/// That thread must therefore live as long as the child is needed. Only Linux supports this.
#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "there is no safe way to run a system call between fork and exec")]
pub fn tie(command: &mut Command, signal: Signal) {
    use std::os::unix::process::CommandExt;

    use nix::sys::prctl::set_pdeathsig;
    use nix::sys::signal::{SigHandler, signal as handle};
    use nix::unistd::{getpid, getppid};

    let parent = getpid();
    // SAFETY: between fork and exec only three system calls are made and nothing is allocated.
    unsafe {
        command.pre_exec(move || {
            // Reset the handler, because an ignored signal is inherited. SIGKILL cannot be ignored.
            if signal != Signal::SIGKILL {
                handle(signal, SigHandler::SigDfl)?;
            }
            set_pdeathsig(signal)?;
            if getppid() == parent {
                return Ok(());
            }
            // The parent died before `set_pdeathsig`, so the signal will never arrive.
            Err(nix::errno::Errno::ESRCH.into())
        });
    }
}

/// Does nothing, because only Linux has a parent-death signal.
#[cfg(not(target_os = "linux"))]
pub fn tie(_command: &mut Command, _signal: Signal) {}
