//! Kills a process group when lockbench exits, even by a crash. The parent-death signal is not
//! enough, because it reaches only the group's leader.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// Kills the group when it is dropped, or when this process dies.
#[derive(Debug)]
pub struct GroupGuard {
    group: Pid,
    /// A shell that kills the group when its standard input closes, which happens when this process
    /// dies. `None` on a system without a shell.
    watcher: Option<Child>,
}

impl GroupGuard {
    /// Guards the process group whose leader has the id `leader`.
    pub fn new(leader: u32) -> Self {
        let mut watcher = Command::new("/bin/sh");
        watcher.args(["-c", r#"read -r _; kill -9 "-$0""#, &leader.to_string()]).env_clear();
        // The watcher gets its own process group, so that neither Ctrl-C nor a fault reaches it.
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
