//! Ends a process group when lockbench ends, however that happens. The parent-death signal reaches only its first process.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// Kills the group when it is dropped, or when this process dies.
#[derive(Debug)]
pub(crate) struct GroupGuard {
    group: Pid,
    /// Waits for the end of its standard input. `None` on a system without a shell.
    watcher: Option<Child>,
}

impl GroupGuard {
    /// For the group that process `leader` leads.
    pub(crate) fn new(leader: u32) -> Self {
        let mut watcher = Command::new("/bin/sh");
        watcher.args(["-c", r#"read -r _; kill -9 "-$0""#, &leader.to_string()]).env_clear();
        // In a group of its own, which neither Ctrl-C nor a fault reaches.
        watcher.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        Self { group: Pid::from_raw(leader.cast_signed()), watcher: watcher.spawn().ok() }
    }
}

impl Drop for GroupGuard {
    fn drop(&mut self) {
        // These fail only for processes that are already gone.
        let _ = killpg(self.group, Signal::SIGKILL);
        if let Some(watcher) = &mut self.watcher {
            let _ = watcher.kill();
            let _ = watcher.wait();
        }
    }
}
