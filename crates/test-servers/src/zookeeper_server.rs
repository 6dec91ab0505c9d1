//! One ZooKeeper server as a child process, with its four-letter commands.

use std::io::{Read, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::Signal;
use server_setup::zookeeper::{Config, JVM, class_path, java};

use crate::folder::new_folder;
use crate::process::Process;
use crate::shared::PRIVATE;

/// The response timeout of a four-letter command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(20);

/// The timeout of a readiness check. It is short, because a starting server may accept a connection
/// and never close it.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(1);

/// A server of an ensemble; killed when dropped, or when the thread that started it ends.
#[derive(Debug)]
pub struct ZooKeeperServer {
    /// `None` if another process has started it.
    process: Option<Process>,
    port: u16,
}

impl ZooKeeperServer {
    /// Starts the servers of an ensemble, without waiting for them.
    pub(crate) fn start(count: usize, config: &Config) -> Vec<Self> {
        crate::reserve_jvm_slot();
        // Keep the default maximum session timeout of 40 s, which would otherwise scale with the
        // tick.
        let config = Config {
            lines: format!("maxSessionTimeout=40000\n{}", config.lines),
            ..config.clone()
        };
        let mut arguments = config.arguments().unwrap();
        // Tests are too short to profit from the optimising compiler.
        arguments.insert(JVM.len(), "-XX:TieredStopAtLevel=1".to_owned());
        let folders: Vec<_> = (0..count).map(|_| new_folder()).collect();
        let start = |(port, folder)| Self {
            process: Some(Process::start(java().unwrap(), arguments.clone(), folder)),
            port,
        };
        config.write(&folders).unwrap().into_iter().zip(folders).map(start).collect()
    }

    /// Attaches to a server that another process has started.
    pub(crate) const fn attach(port: u16) -> Self {
        Self { process: None, port }
    }

    /// Kills it and starts it again on the same ports, in the same folder.
    pub fn restart(&mut self) {
        self.process.as_mut().expect(PRIVATE).restart();
    }

    /// Whether it serves clients, alone or as a part of its ensemble.
    ///
    /// # Panics
    ///
    /// If its process has ended.
    pub(crate) fn serves(&mut self) -> bool {
        assert!(self.process.as_mut().expect(PRIVATE).is_running(), "it was stopped");
        self.try_ask("srvr", STARTUP_TIMEOUT).is_some_and(|answer| answer.contains("Mode: "))
    }

    /// `leader`, `follower`, `observer` or `standalone`, or `None` while it is not serving.
    pub fn mode(&self) -> Option<String> {
        let answer = self.try_ask("srvr", COMMAND_TIMEOUT)?;
        answer.lines().find_map(|line| Some(line.strip_prefix("Mode: ")?.to_owned()))
    }

    /// Sends a four-letter command and returns the response.
    pub fn ask(&self, word: &str) -> String {
        self.try_ask(word, COMMAND_TIMEOUT).expect("the ZooKeeper server answers")
    }

    fn try_ask(&self, word: &str, timeout: Duration) -> Option<String> {
        let address = SocketAddr::from(([127, 0, 0, 1], self.port));
        let mut stream = TcpStream::connect_timeout(&address, timeout).ok()?;
        stream.set_read_timeout(Some(timeout)).ok()?;
        stream.write_all(word.as_bytes()).ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).ok()?;
        Some(answer)
    }

    /// Feeds `lines` to ZooKeeper's command-line client and returns its output.
    pub fn type_in(&self, lines: &str) -> String {
        let mut child = Command::new(java().unwrap())
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", &class_path().unwrap()])
            .args(["org.apache.zookeeper.ZooKeeperMain", "-server"])
            .arg(format!("127.0.0.1:{}", self.port))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("java is missing");
        // The client exits at the end of its input.
        child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
        let answer = child.wait_with_output().unwrap();
        [answer.stdout, answer.stderr]
            .map(|text| String::from_utf8_lossy(&text).into_owned())
            .concat()
    }

    /// A metric from `mntr`, such as `packets_received`.
    pub fn figure(&self, name: &str) -> u64 {
        let answer = self.ask("mntr");
        let value = answer.lines().find_map(|line| {
            let (key, value) = line.strip_prefix("zk_")?.split_once('\t')?;
            (key == name).then_some(value)
        });
        let value = value.unwrap_or_else(|| panic!("mntr has no {name}: {answer}"));
        value.parse().unwrap_or_else(|_| panic!("{name} is {value}"))
    }

    /// Kills the server, so that connections are refused.
    pub fn stop(&mut self) {
        self.process.as_mut().expect(PRIVATE).stop();
    }

    /// Sends `signal` to its process.
    pub fn signal(&self, signal: Signal) {
        self.process.as_ref().expect(PRIVATE).signal(signal);
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.process.as_ref().expect(PRIVATE).pid()
    }

    /// Its port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }
}
