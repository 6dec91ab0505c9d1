//! Runs a server that has no fixture of its own, such as a proxy or a Sentinel.

use std::net::TcpStream;
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::sys::signal::Signal;

use crate::folder::new_folder;
use crate::process::Process;
use crate::wait::eventually;

/// A server process that is killed when dropped.
#[derive(Debug)]
pub struct Daemon {
    _process: Process,
    /// Its loopback port.
    pub port: u16,
}

impl Daemon {
    /// Runs `command` in a directory with a file named `config`, and waits until it listens. The
    /// file contains `config`. `PORT` is replaced with a free port in both `command` and `config`.
    pub fn start(command: &str, config: &str) -> Self {
        let folder = new_folder();
        let port = server_setup::port::free_port().unwrap();
        let [command, config] = [command, config].map(|it| it.replace("PORT", &port.to_string()));
        std::fs::write(folder.path().join("config"), config).unwrap();

        let (name, arguments) = command.split_once(' ').unwrap();
        let program = server_setup::program::find(&[name, &format!("/usr/sbin/{name}")]);
        let mut command = Command::new(
            program.unwrap_or_else(|| panic!("{name} is missing: apt-get install {name}")),
        );
        command.args(arguments.split(' '));
        // PgBouncer refuses to run as root.
        if let Some((user, group)) = server_setup::postgres::account().unwrap()
            && name == "pgbouncer"
        {
            std::os::unix::fs::chown(&folder, Some(user), Some(group)).unwrap();
            command.uid(user).gid(group);
        }

        let mut process = Process::start_command(command, Signal::SIGKILL, folder);
        eventually("the server listens", || {
            process.is_running() && TcpStream::connect(("127.0.0.1", port)).is_ok()
        });
        Self { _process: process, port }
    }
}
