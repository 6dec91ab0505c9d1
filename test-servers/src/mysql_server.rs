//! A MySQL or MariaDB server for one test. It is queried with the product's own client program, so
//! that tests do not rely on lockbench's.

use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::sys::signal::Signal;
use server_setup::{mysql, program};

use crate::folder::new_folder;
use crate::free_port;
use crate::process::Process;
use crate::wait::eventually;

/// A server with the database `shop`, whose user `root` has no password. It quits when dropped, or
/// when the thread that started it ends.
#[derive(Debug)]
pub struct MySqlServer {
    process: Process,
    port: u16,
}

impl MySqlServer {
    /// Starts a server with these further `name=value` settings.
    pub fn start(settings: &[&str]) -> Self {
        Self::with(settings, |_| ())
    }

    /// Starts a server that offers TLS, with the files in `certificates`.
    pub fn with_tls(certificates: &Path) -> Self {
        let settings = ["ssl_ca=ca.crt", "ssl_cert=server.crt", "ssl_key=server.key"];
        Self::with(&settings, |data| {
            for name in ["ca.crt", "server.crt", "server.key"] {
                std::fs::copy(certificates.join(name), data.join(name)).unwrap();
                chown_to_server(&data.join(name));
            }
        })
    }

    fn with(settings: &[&str], add_files: impl FnOnce(&Path)) -> Self {
        let folder = new_folder();
        let port = free_port();
        let server = mysql::find().unwrap();
        chown_to_server(folder.path());
        let mut initializer = as_server(mysql::initializer(&server).unwrap(), folder.path());
        let output = initializer.output().unwrap();
        assert!(output.status.success(), "{initializer:?}: {output:?}");
        add_files(&folder.path().join("data"));
        let mut all = mysql::settings(200);
        all.extend(settings.iter().map(ToString::to_string));
        let command = as_server((server, mysql::arguments(port, &all)), folder.path());
        let mut server =
            Self { process: Process::start_command(command, Signal::SIGKILL, folder), port };
        // A read-only MySQL cannot create the database.
        let first =
            if settings.contains(&"innodb_read_only=ON") { "DO 0" } else { "CREATE DATABASE shop" };
        eventually("MySQL answers", || {
            server.process.is_running() && server.run(&["-e", first]).is_ok()
        });
        server
    }

    /// Its port on 127.0.0.1.
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// The address of its database, as scenarios write it.
    pub fn url(&self) -> String {
        format!("mysql://root@127.0.0.1:{}/shop", self.port)
    }

    /// Runs `statements`, and returns their rows with tabs between the columns.
    pub fn ask(&self, statements: &str) -> Vec<String> {
        self.try_ask(statements).unwrap()
    }

    /// Like `ask`, but returns the client's error message.
    pub fn try_ask(&self, statements: &str) -> Result<Vec<String>, String> {
        self.run(&["shop", "-e", statements])
    }

    /// The names of the locks that are held with `GET_LOCK`.
    pub fn named_locks(&self) -> Vec<String> {
        let of_mysql = "SELECT object_name FROM performance_schema.metadata_locks \
            WHERE object_type = 'USER LEVEL LOCK' AND lock_status = 'GRANTED'";
        let of_mariadb = "INSTALL PLUGIN IF NOT EXISTS metadata_lock_info SONAME 'metadata_lock_info'; \
            SELECT table_schema FROM information_schema.metadata_lock_info WHERE lock_type = 'User lock'";
        self.try_ask(of_mariadb).unwrap_or_else(|_| self.ask(of_mysql))
    }

    fn run(&self, arguments: &[&str]) -> Result<Vec<String>, String> {
        let client = program::find(&["mariadb", "mysql"]);
        let output = Command::new(client.expect("no MySQL client: apt-get install mariadb-client"))
            .args(["--no-defaults", "--batch", "--skip-column-names", "-h127.0.0.1", "-uroot"])
            .arg(format!("-P{}", self.port))
            .args(arguments)
            .output()
            .unwrap();
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into_owned());
        }
        Ok(String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect())
    }
}

fn chown_to_server(path: &Path) {
    if let Some((user, group)) = mysql::account().unwrap() {
        chown(path, Some(user), Some(group)).unwrap();
    }
}

/// A command that runs in `folder` as an ordinary user.
fn as_server((program, arguments): (PathBuf, Vec<String>), folder: &Path) -> Command {
    let mut command = Command::new(program);
    if let Some((user, group)) = mysql::account().unwrap() {
        command.uid(user).gid(group);
    }
    command.args(arguments).current_dir(folder).stdin(Stdio::null());
    command
}
