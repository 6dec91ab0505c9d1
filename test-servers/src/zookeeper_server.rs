//! One ZooKeeper server as a child process: its files, its Java, its words of four letters.

use std::fmt::Write as _;
use std::io::{Read, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::folder::new_folder;
use crate::free_port;

/// What a server is asked for in plain text must come in this time, or counts as no answer.
const WORD: Duration = Duration::from_secs(20);

/// A starting server may accept a connection and never close it.
const STARTUP_PROBE: Duration = Duration::from_secs(1);

/// Archives that a server needs for TLS alone, and the command line; in an unpacked distribution they are among the others.
const MORE_ARCHIVES: [&str; 4] = ["netty-all", "netty-codec", "netty-handler", "commons-cli"];

/// The words that each server answers.
const WORDS: &str = "mntr,srvr,ruok,cons,wchs";

/// Where Debian keeps the archives of Java packages.
const DEBIAN: &str = "/usr/share/java";

/// Those that a server needs, each with the ending `.jar`.
const ARCHIVES: [&str; 6] =
    ["zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-nop", "metrics-core", "snappy-java"];

/// What to do when there is no ZooKeeper to be found.
const REMEDY: &str = "apt-get install zookeeper default-jre-headless, or set ZOOKEEPER_HOME to an unpacked distribution of Apache";

/// The ports of one server, all on loopback.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ports {
    pub(crate) clients: u16,
    quorum: u16,
    election: u16,
}

impl Ports {
    pub(crate) fn free() -> Self {
        Self { clients: free_port(), quorum: free_port(), election: free_port() }
    }
}

/// How the servers of an ensemble are set up.
#[derive(Debug, Clone, Default)]
pub(crate) struct Setup {
    /// Sessions are looked after so often.
    pub(crate) tick: Duration,
    /// What their Java machines are told besides.
    pub(crate) flags: &'static [&'static str],
    /// More lines for their files.
    pub(crate) lines: String,
    /// How many of them, the last ones, have no vote.
    pub(crate) observers: usize,
}

/// A server of an ensemble; killed when dropped, or when the thread that started it ends.
#[derive(Debug)]
pub struct ZooKeeperServer {
    child: Option<Child>,
    port: u16,
    folder: TempDir,
    /// What its Java machine is told besides.
    flags: &'static [&'static str],
}

impl ZooKeeperServer {
    /// Starts number `number` (from 1) of the servers with these ports. It answers as soon as most of them are up.
    pub(crate) fn start(number: usize, ports: &[Ports], setup: &Setup) -> Self {
        let folder = new_folder();
        let data = folder.path().join("data");
        std::fs::create_dir(&data).unwrap();
        std::fs::write(data.join("myid"), number.to_string()).unwrap();
        let port = ports[number - 1].clients;
        let text = configuration(&data, port, ports, setup);
        std::fs::write(folder.path().join("zoo.cfg"), text).unwrap();
        // Without a configuration, logback logs every request.
        std::fs::write(
            folder.path().join("logback.xml"),
            r#"<configuration><root level="OFF"/></configuration>"#,
        )
        .unwrap();
        let mut server = Self { child: None, port, folder, flags: setup.flags };
        server.launch();
        server
    }

    /// Kills it and starts it again on the same ports, in the same folder.
    pub fn restart(&mut self) {
        self.stop();
        self.launch();
    }

    fn launch(&mut self) {
        crate::reserve_jvm_slot();
        let child = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "java", "-Xmx256m", "-XX:TieredStopAtLevel=1"])
            .args(["-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.net.preferIPv4Stack=true"])
            .arg(format!("-Dzookeeper.4lw.commands.whitelist={WORDS}"))
            .args(["-Dzookeeper.forceSync=yes", "-Dzookeeper.preAllocSize=4096"])
            .arg(format!(
                "-Dlogback.configurationFile={}/logback.xml",
                self.folder.path().display()
            ))
            .args(self.flags)
            .args(["-Dzookeeper.admin.enableServer=false", "-cp", &class_path()])
            .arg("org.apache.zookeeper.server.quorum.QuorumPeerMain")
            .arg(self.folder.path().join("zoo.cfg"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("setpriv is missing: apt-get install util-linux");
        self.child = Some(child);
    }

    /// Whether it serves clients, alone or as a part of its ensemble.
    ///
    /// # Panics
    ///
    /// If its process has ended.
    pub(crate) fn serves(&mut self) -> bool {
        let ended = self.child.as_mut().expect("it was stopped").try_wait().unwrap();
        assert!(ended.is_none(), "the ZooKeeper server ended at once; is it missing? {REMEDY}");
        self.try_ask("srvr", STARTUP_PROBE).is_some_and(|answer| answer.contains("Mode: "))
    }

    /// `leader`, `follower`, `observer` or `standalone`; `None` while it serves nobody.
    pub fn mode(&self) -> Option<String> {
        let answer = self.try_ask("srvr", WORD)?;
        answer.lines().find_map(|line| Some(line.strip_prefix("Mode: ")?.to_owned()))
    }

    /// The answer to a word of four letters.
    pub fn ask(&self, word: &str) -> String {
        self.try_ask(word, WORD).expect("the ZooKeeper server answers")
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

    /// What the command line that comes with ZooKeeper answers to these lines.
    pub fn type_in(&self, lines: &str) -> String {
        let mut child = Command::new("java")
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", &class_path()])
            .args(["org.apache.zookeeper.ZooKeeperMain", "-server"])
            .arg(format!("127.0.0.1:{}", self.port))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("java is missing");
        // It ends where they end.
        child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
        let answer = child.wait_with_output().unwrap();
        [answer.stdout, answer.stderr]
            .map(|text| String::from_utf8_lossy(&text).into_owned())
            .concat()
    }

    /// A figure of `mntr`, such as `packets_received`.
    pub fn figure(&self, name: &str) -> u64 {
        let answer = self.ask("mntr");
        let value = answer.lines().find_map(|line| {
            let (key, value) = line.strip_prefix("zk_")?.split_once('\t')?;
            (key == name).then_some(value)
        });
        let value = value.unwrap_or_else(|| panic!("mntr has no {name}: {answer}"));
        value.parse().unwrap_or_else(|_| panic!("{name} is {value}"))
    }

    /// Kills it. Whoever connects from now on is refused.
    pub fn stop(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Sends `signal` to its process.
    pub fn signal(&self, signal: Signal) {
        kill(Pid::from_raw(i32::try_from(self.pid()).unwrap()), signal).unwrap();
    }

    /// Its process.
    pub fn pid(&self) -> u32 {
        self.child.as_ref().expect("it was stopped").id()
    }

    /// Where it listens on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }
}

impl Drop for ZooKeeperServer {
    fn drop(&mut self) {
        self.stop();
    }
}

/// What stands in the file of a server: sessions as a stock server grants them, with the tick asked for.
fn configuration(data: &Path, port: u16, ports: &[Ports], setup: &Setup) -> String {
    let mut text = format!(
        "{}tickTime={}\nmaxSessionTimeout=40000\ninitLimit=100\nsyncLimit=50\ndataDir={}\nclientPort={port}\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\n",
        setup.lines,
        setup.tick.as_millis(),
        data.display(),
    );
    if ports.len() > 1 {
        for (place, Ports { quorum, election, .. }) in ports.iter().enumerate() {
            let number = place + 1;
            let role =
                if number + setup.observers > ports.len() { "observer" } else { "participant" };
            writeln!(text, "server.{number}=127.0.0.1:{quorum}:{election}:{role}").unwrap();
        }
    }
    text
}

fn class_path() -> String {
    if let Some(home) = std::env::var_os("ZOOKEEPER_HOME") {
        return format!("{}/lib/*", home.display());
    }
    let archives = ARCHIVES.map(|name| format!("{DEBIAN}/{name}.jar"));
    let missing = archives.iter().find(|archive| !Path::new(archive).exists());
    if let Some(missing) = missing {
        return fetched().unwrap_or_else(|| panic!("{missing} is missing: {REMEDY}"));
    }
    let more = MORE_ARCHIVES.map(|name| format!("{DEBIAN}/{name}.jar"));
    [archives.join(":"), more.join(":")].join(":")
}

/// The class path of the jars that `scripts/fetch-zookeeper` downloaded.
fn fetched() -> Option<String> {
    let data = std::env::var_os("XDG_DATA_HOME").filter(|it| !it.is_empty()).map(PathBuf::from);
    let data = data.or_else(|| Some(std::env::home_dir()?.join(".local/share")))?;
    let jars = data.join("lockbench/zookeeper/lib");
    jars.is_dir().then(|| format!("{}/*", jars.display()))
}
