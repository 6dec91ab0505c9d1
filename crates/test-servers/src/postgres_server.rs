//! A PostgreSQL server for one test, or shared by all tests.

use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use nix::sys::signal::Signal;
use server_setup::postgres;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Error, NoTls, SimpleQueryMessage};

use crate::folder::new_folder;
use crate::free_port;
use crate::process::Process;
use crate::shared::{PRIVATE, attach_or_start};
use crate::wait::eventually;

/// A server with fsync on. It quits when dropped, or when the thread that started it ends. Under
/// root it runs as the user `postgres`, because it refuses to run as root.
#[derive(Debug)]
pub struct PostgresServer {
    /// `None` if another process has started it.
    process: Option<Process>,
    port: u16,
}

impl PostgresServer {
    /// Starts a server that trusts all local connections.
    pub fn start() -> Self {
        Self::with(|folder| run(&mut program("initdb", folder), &postgres::LAYOUT))
    }

    /// Starts a server that requires `password` for the user `lockbench`.
    pub fn start_with_password(password: &str) -> Self {
        Self::with(|folder| {
            let file = folder.join("password");
            std::fs::write(&file, password).unwrap();
            chown_to_server(&file);
            let wanted = ["--auth=scram-sha-256", "--pwfile=password"];
            run(program("initdb", folder).args(postgres::LAYOUT), &wanted);
        })
    }

    /// Starts a server that requires TLS and a client certificate, with the files in
    /// `certificates`.
    pub fn behind_tls(certificates: &Path) -> Self {
        Self::with(|folder| {
            run(&mut program("initdb", folder), &postgres::LAYOUT);
            let data = folder.join("data");
            for name in ["ca.crt", "server.crt", "server.key"] {
                std::fs::copy(certificates.join(name), data.join(name)).unwrap();
                chown_to_server(&data.join(name));
            }
            std::fs::write(data.join("postgresql.auto.conf"), "ssl=on\nssl_ca_file='ca.crt'\n")
                .unwrap();
            std::fs::write(
                data.join("pg_hba.conf"),
                "hostssl all all all trust clientcert=verify-ca\n",
            )
            .unwrap();
        })
    }

    /// Starts a read-only standby of `primary`.
    pub fn standby_of(primary: &Self) -> Self {
        Self::with(|folder| {
            let port = primary.port.to_string();
            let copied = ["-D", "data", "-R", "-X", "stream", "-c", "fast", "-h", "127.0.0.1"];
            let copied: Vec<&str> =
                copied.into_iter().chain(["-p", &port, "-U", "lockbench"]).collect();
            run(&mut program("pg_basebackup", folder), &copied);
        })
    }

    /// The server shared by all tests, which create their own databases and send it no signal.
    pub fn shared() -> &'static Self {
        static SHARED: OnceLock<PostgresServer> = OnceLock::new();
        let attach = |port| Self { process: None, port };
        SHARED.get_or_init(|| attach_or_start("TESTS_POSTGRES_PORT", attach, Self::start))
    }

    fn with(init_data: impl FnOnce(&Path)) -> Self {
        let folder = new_folder();
        chown_to_server(folder.path());
        init_data(folder.path());
        let port = free_port();
        let mut command = program("postgres", folder.path());
        command.args(postgres::arguments(port, &["max_connections=200".to_owned()]));
        let mut server =
            Self { process: Some(Process::start_command(command, Signal::SIGQUIT, folder)), port };
        server.wait();
        server
    }

    fn wait(&mut self) {
        eventually("PostgreSQL answers", || {
            assert!(self.process.as_mut().expect(PRIVATE).is_running());
            match self.try_ask("postgres", "SELECT 1") {
                Ok(_) => true,
                // A server that rejects the login or requires a password is also up.
                Err(error) => error.code().map_or_else(
                    || error.to_string() == "invalid configuration",
                    |code| *code != SqlState::CANNOT_CONNECT_NOW,
                ),
            }
        });
    }

    /// Its port on 127.0.0.1.
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// The address of one of its databases, as scenarios write it.
    pub fn url(&self, database: &str) -> String {
        format!("postgres://lockbench@127.0.0.1:{}/{database}", self.port)
    }

    /// Sends `signal` to the postmaster.
    pub fn signal(&self, signal: Signal) {
        self.process.as_ref().expect(PRIVATE).signal(signal);
    }

    /// Stops the server, so that connections are refused.
    pub fn stop(&mut self) {
        self.process.as_mut().expect(PRIVATE).stop();
    }

    /// Runs `query` in `database` and returns the first column.
    pub fn ask(&self, database: &str, query: &str) -> Vec<String> {
        self.try_ask(database, query).unwrap()
    }

    /// Like `ask`, but returns server and connection errors.
    pub fn try_ask(&self, database: &str, query: &str) -> Result<Vec<String>, Error> {
        let url = self.url(database);
        // Query on a separate thread, since the caller may be in a runtime already.
        std::thread::scope(|scope| scope.spawn(|| first_column(&url, query)).join().unwrap())
    }
}

fn first_column(url: &str, query: &str) -> Result<Vec<String>, Error> {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
        let asking = client.simple_query(query);
        let rows = tokio::select! {
            rows = asking => rows?,
            Err(error) = connection => return Err(error),
        };
        let first = |message: &SimpleQueryMessage| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        };
        Ok(rows.iter().filter_map(first).collect())
    })
}

fn run(command: &mut Command, arguments: &[&str]) {
    let ended = command.args(arguments).status().unwrap();
    assert!(ended.success(), "{command:?}: {ended}");
}

fn chown_to_server(path: &Path) {
    if let Some((user, group)) = postgres::account().unwrap() {
        chown(path, Some(user), Some(group)).unwrap();
    }
}

/// The PostgreSQL program `name`, run in `folder` as an ordinary user.
fn program(name: &str, folder: &Path) -> Command {
    let mut command = Command::new(postgres::find().unwrap().with_file_name(name));
    if let Some((user, group)) = postgres::account().unwrap() {
        command.uid(user).gid(group);
    }
    command
        .current_dir(folder)
        .env("LC_ALL", "C.UTF-8")
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    command
}
