//! The process of a test server.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use server_setup::tether::tie;
use tempfile::TempDir;

/// A child process that is stopped when this is dropped, or when the thread that started it ends.
#[derive(Debug)]
pub(crate) struct Process {
    command: Command,
    child: Option<Child>,
    stop_signal: Signal,
    folder: TempDir,
}

impl Process {
    pub(crate) fn start(program: PathBuf, arguments: Vec<String>, folder: TempDir) -> Self {
        let mut command = Command::new(program);
        command.args(arguments);
        Self::start_command(command, Signal::SIGKILL, folder)
    }

    pub(crate) fn start_command(
        mut command: Command,
        stop_signal: Signal,
        folder: TempDir,
    ) -> Self {
        command
            .current_dir(&folder)
            .env("LC_ALL", "C.UTF-8")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        tie(&mut command, stop_signal);
        let mut process = Self { command, child: None, stop_signal, folder };
        process.restart();
        process
    }

    pub(crate) fn restart(&mut self) {
        self.stop();
        self.child = Some(self.command.spawn().unwrap());
    }

    pub(crate) fn stop(&mut self) {
        if self.child.is_some() {
            self.signal(self.stop_signal);
            self.child.take().unwrap().wait().unwrap();
        }
    }

    /// Whether the process is running, which is `false` after [`Process::stop`]. Fails the test if
    /// the server exited by itself.
    pub(crate) fn is_running(&mut self) -> bool {
        let ended = self.child.take_if(|child| child.try_wait().unwrap().is_some());
        assert!(ended.is_none(), "the server exited: {:?}", self.command);
        self.child.is_some()
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill(Pid::from_raw(self.pid().cast_signed()), signal).unwrap();
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.as_ref().expect("it was stopped").id()
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.stop();
    }
}
