//! A MySQL or MariaDB server for one test, or a test's database on the server that all tests share.
//! It is queried with the `mariadb` or `mysql` program, so that tests do not rely on lockbench's
//! own client.

use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use nix::sys::signal::Signal;
use server_setup::{mysql, program};

use crate::folder::new_folder;
use crate::free_port;
use crate::process::Process;
use crate::shared::{attach_or_start, unique_name};
use crate::wait::eventually;

/// The database of a private server.
const DATABASE: &str = "shop";

/// A server with the database `shop`, whose user `root` has no password. It quits when dropped, or
/// when the thread that started it ends.
#[derive(Debug)]
pub struct MySqlServer {
    /// `None` for a database on the shared server.
    process: Option<Process>,
    port: u16,
    database: String,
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

    /// Creates an empty database on the server that all tests share.
    pub(crate) fn on_shared_server() -> Self {
        static SHARED: OnceLock<MySqlServer> = OnceLock::new();
        let attach = |port| Self { process: None, port, database: DATABASE.to_owned() };
        let start = || Self::start(&[]);
        let shared = SHARED.get_or_init(|| attach_or_start("TESTS_MYSQL_PORT", attach, start));

        let database = unique_name(DATABASE);
        shared.ask(&format!("CREATE DATABASE {database}"));
        Self { process: None, port: shared.port, database }
    }

    fn with(settings: &[&str], add_files: impl FnOnce(&Path)) -> Self {
        let folder = new_folder();
        let program = mysql::find().unwrap();
        chown_to_server(folder.path());
        let mut initializer = as_server(mysql::initializer(&program).unwrap(), folder.path());
        let output = initializer.output().unwrap();
        assert!(output.status.success(), "{initializer:?}: {output:?}");
        add_files(&folder.path().join("data"));

        let port = free_port();
        let mut all_settings = mysql::settings(200);
        all_settings.extend(settings.iter().map(ToString::to_string));
        let command = as_server((program, mysql::arguments(port, &all_settings)), folder.path());
        let process = Process::start_command(command, Signal::SIGKILL, folder);
        let mut server = Self { process: Some(process), port, database: DATABASE.to_owned() };

        // A read-only MySQL cannot create the database.
        let first_statement = if settings.contains(&"innodb_read_only=ON") {
            "DO 0".to_owned()
        } else {
            format!("CREATE DATABASE {DATABASE}")
        };
        eventually("MySQL answers", || {
            server.process.as_mut().is_some_and(Process::is_running)
                && server.run(&["-e", &first_statement]).is_ok()
        });
        server
    }

    /// Its port on 127.0.0.1.
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// The address of its database, as scenarios write it.
    pub fn url(&self) -> String {
        format!("mysql://root@127.0.0.1:{}/{}", self.port, self.database)
    }

    /// Runs `statements`, and returns their rows with tabs between the columns.
    pub fn ask(&self, statements: &str) -> Vec<String> {
        self.try_ask(statements).unwrap()
    }

    /// Like `ask`, but returns the client's error message.
    pub fn try_ask(&self, statements: &str) -> Result<Vec<String>, String> {
        self.run(&[&self.database, "-e", statements])
    }

    /// The names of the locks that clients hold with `GET_LOCK`. On the shared server, only the
    /// clients of its database count.
    pub fn named_locks(&self) -> Vec<String> {
        let mut of_mysql = "SELECT object_name FROM performance_schema.metadata_locks \
            JOIN performance_schema.threads ON thread_id = owner_thread_id \
            WHERE object_type = 'USER LEVEL LOCK' AND lock_status = 'GRANTED'"
            .to_owned();
        let mut of_mariadb = "INSTALL PLUGIN IF NOT EXISTS metadata_lock_info \
            SONAME 'metadata_lock_info'; \
            SELECT table_schema FROM information_schema.metadata_lock_info \
            JOIN information_schema.processlist ON id = thread_id \
            WHERE lock_type = 'User lock'"
            .to_owned();

        let is_shared = self.process.is_none();
        if is_shared {
            of_mysql.push_str(" AND processlist_db = DATABASE()");
            of_mariadb.push_str(" AND db = DATABASE()");
        }
        self.try_ask(&of_mariadb).unwrap_or_else(|_| self.ask(&of_mysql))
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

/// A new, empty database on the MySQL server that all tests share.
///
/// Users, global settings, counters and the names of `GET_LOCK` belong to the whole server. A test
/// must use lock names of its own, and start a private server if it depends on users, global
/// settings or counters. The other tests are clients of this server, so a scenario that names it
/// needs a `ceiling` or `disposable`.
pub fn mysql_database() -> MySqlServer {
    MySqlServer::on_shared_server()
}
