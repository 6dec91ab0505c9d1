//! Ties a child process to the life of its parent.

use std::process::Command;

use nix::sys::signal::Signal;

/// Has the kernel send `signal` to the child of `command` as soon as the *thread* that spawns it ends, in whatever way.
///
/// The spawning thread must therefore live as long as the child is wanted. Elsewhere than on Linux this does nothing.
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
            // Whoever started us may have had it ignored, which the child would inherit. Nobody can ignore SIGKILL.
            if signal != Signal::SIGKILL {
                handle(signal, SigHandler::SigDfl)?;
            }
            set_pdeathsig(signal)?;
            if getppid() == parent {
                return Ok(());
            }
            // The parent died before the tie was made: its signal will never come.
            Err(nix::errno::Errno::ESRCH.into())
        });
    }
}

/// Ties nothing: only Linux can.
#[cfg(not(target_os = "linux"))]
pub fn tie(_command: &mut Command, _signal: Signal) {}
