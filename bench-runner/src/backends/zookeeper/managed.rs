//! ZooKeeper ensembles of our own: found, configured without anything implicit, started, waited for.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use async_trait::async_trait;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::backends::own_server::OwnServer;
use crate::backends::zookeeper::four_letter_words::role;
use crate::failure::Failure;
use crate::os::port::free_port;
use crate::os::program;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::ServerCommand;

/// How long an ensemble may take until every server of it serves.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// Where Debian keeps the archives of Java packages.
const DEBIAN: &str = "/usr/share/java";

/// Those that a server needs, each with the ending `.jar`.
const ARCHIVES: [&str; 7] = [
    "zookeeper",
    "zookeeper-jute",
    "slf4j-api",
    "slf4j-nop",
    "metrics-core",
    "snappy-java",
    "netty-all",
];

/// What to type where it is not there.
pub const REMEDY: &str = "install it: `apt-get install zookeeper default-jre-headless` (Debian, Ubuntu), or install Java and either run `scripts/fetch-zookeeper` or set ZOOKEEPER_HOME to an unpacked Apache ZooKeeper";

/// What the JVM is told.
const JVM: [&str; 5] = [
    "-Xmx256m",
    "-XX:TieredStopAtLevel=4",
    "-XX:+UseSerialGC",
    "-XX:-UsePerfData",
    "-Djava.net.preferIPv4Stack=true",
];

/// Without a configuration, logback logs every request at DEBUG, which halves throughput.
const LOGBACK: &str = r#"<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d %level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
"#;

/// The unit of its clock: sessions are looked after so often.
const TICK: Duration = Duration::from_millis(100);

/// The shortest session that it grants.
const SHORTEST_SESSION: Duration = Duration::from_millis(400);

/// The longest.
const LONGEST_SESSION: Duration = Duration::from_mins(1);

/// A server of an ensemble.
#[derive(Debug, Clone)]
pub struct ManagedServer {
    /// Its process.
    pub pid: u32,
    /// Where clients connect: `127.0.0.1:40001`.
    pub address: String,
    /// How it was started.
    command: ServerCommand,
}

#[async_trait(?Send)]
impl OwnServer for ManagedServer {
    fn pid(&self) -> u32 {
        self.pid
    }

    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()> {
        self.pid = link.start_server(self.command.clone()).await?;
        Ok(())
    }

    async fn serves(&self) -> bool {
        role(&self.address).await.is_some()
    }
}

/// The ports of one server, all on loopback.
struct Ports {
    clients: u16,
    quorum: u16,
    election: u16,
}

impl Ports {
    fn free() -> Result<Self> {
        Ok(Self { clients: free_port()?, quorum: free_port()?, election: free_port()? })
    }
}

/// Starts an ensemble on free loopback ports and waits until every server of it serves.
pub async fn start(
    link: &mut SupervisorLink,
    servers: usize,
    logs: &Path,
) -> Result<Vec<ManagedServer>, Failure> {
    let java = java()?;
    let started = launch(link, servers, (&java, &class_path()?), logs).await;
    started.map_err(Failure::environment)
}

/// How its servers are set up, for the result.
pub fn settings() -> Vec<String> {
    let fixed = ["forceSync=yes".to_owned(), format!("tickTime={}", TICK.as_millis())];
    fixed.into_iter().chain(JVM.map(str::to_owned)).collect()
}

/// The Java runtime and the archives with which servers are started.
pub fn find() -> Result<(PathBuf, String), Failure> {
    Ok((java()?, class_path()?))
}

fn java() -> Result<PathBuf, Failure> {
    let home = std::env::var_os("JAVA_HOME").map(|home| Path::new(&home).join("bin/java"));
    let java = home.filter(|java| java.is_file()).or_else(|| program::find(&["java"]));
    java.ok_or_else(|| Failure::environment(anyhow!("java is not on PATH; {REMEDY}")))
}

fn class_path() -> Result<String, Failure> {
    if let Some(home) = std::env::var_os("ZOOKEEPER_HOME") {
        // Servers run in directories of their own.
        let archives = std::path::absolute(Path::new(&home).join("lib"))?;
        if archives.is_dir() {
            return Ok(format!("{}/*", archives.display()));
        }
        return Err(Failure::environment(anyhow!(
            "ZOOKEEPER_HOME is {}, and there is no folder lib in it; {REMEDY}",
            Path::new(&home).display()
        )));
    }
    let archives = ARCHIVES.map(|name| format!("{DEBIAN}/{name}.jar"));
    match archives.iter().find(|archive| !Path::new(archive).exists()) {
        Some(missing) => {
            fetched().ok_or_else(|| Failure::environment(anyhow!("{missing} is missing; {REMEDY}")))
        }
        None => Ok(archives.join(":")),
    }
}

/// The class path of the jars that `scripts/fetch-zookeeper` downloaded.
fn fetched() -> Option<String> {
    let data = std::env::var_os("XDG_DATA_HOME").filter(|it| !it.is_empty()).map(PathBuf::from);
    let data = data.or_else(|| Some(std::env::home_dir()?.join(".local/share")))?;
    let jars = data.join("lockbench/zookeeper/lib");
    jars.is_dir().then(|| format!("{}/*", jars.display()))
}

async fn launch(
    link: &mut SupervisorLink,
    servers: usize,
    (java, class_path): (&Path, &str),
    logs: &Path,
) -> Result<Vec<ManagedServer>> {
    let ports: Vec<Ports> = (0..servers).map(|_| Ports::free()).collect::<Result<_>>()?;
    let mut started = Vec::new();
    for (number, own) in (1..).zip(&ports) {
        let folder = format!("zookeeper-{number}");
        lay_out(&link.folder().join(&folder), number, &ports)?;
        let command = ServerCommand {
            environment: BTreeMap::new(),
            folder,
            program: java.to_owned(),
            arguments: arguments(class_path),
            log: logs.join(format!("zookeeper-{number}.log")),
        };
        let pid = link.start_server(command.clone()).await?;
        let address = format!("127.0.0.1:{}", own.clients);
        started.push(ManagedServer { pid, address, command });
    }
    let give_up = Moment::now() + READY_WITHIN;
    for server in &started {
        wait_until_ready(link, server, give_up).await?;
    }
    Ok(started)
}

/// Writes the files of server `number` into its folder.
fn lay_out(folder: &Path, number: usize, ports: &[Ports]) -> Result<()> {
    let data = folder.join("data");
    fs::create_dir_all(&data).with_context(|| format!("could not create {}", data.display()))?;
    fs::write(folder.join("logback.xml"), LOGBACK)?;
    fs::write(data.join("myid"), number.to_string())?;
    fs::write(folder.join("zoo.cfg"), configuration(ports[number - 1].clients, ports))?;
    Ok(())
}

fn configuration(clients: u16, ports: &[Ports]) -> String {
    let mut text = format!(
        "tickTime={}\nminSessionTimeout={}\nmaxSessionTimeout={}\ninitLimit=100\nsyncLimit=50\ndataDir=data\n\
         clientPort={clients}\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\n\
         4lw.commands.whitelist=mntr,srvr,ruok,cons,wchs\n",
        TICK.as_millis(),
        SHORTEST_SESSION.as_millis(),
        LONGEST_SESSION.as_millis(),
    );
    if ports.len() > 1 {
        for (number, Ports { quorum, election, .. }) in (1..).zip(ports) {
            let _ = writeln!(text, "server.{number}=127.0.0.1:{quorum}:{election}"); // A string takes everything.
        }
    }
    text
}

fn arguments(class_path: &str) -> Vec<String> {
    let fixed = [
        "-Dzookeeper.forceSync=yes",
        "-Dzookeeper.preAllocSize=4096",
        "-Dlogback.configurationFile=logback.xml",
        "-cp",
        class_path,
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        "zoo.cfg",
    ];
    JVM.iter().chain(&fixed).map(|&word| word.to_owned()).collect()
}

async fn wait_until_ready(
    link: &mut SupervisorLink,
    server: &ManagedServer,
    give_up: Moment,
) -> Result<()> {
    loop {
        if let Some(how) = link.status(server.pid).await? {
            bail!("the ZooKeeper server at {} {how} before it served anybody", server.address);
        }
        if server.serves().await {
            return Ok(());
        }
        if Moment::now() > give_up {
            let seconds = READY_WITHIN.as_secs();
            bail!("the ZooKeeper server at {} serves nobody within {seconds} s", server.address);
        }
        sleep(Duration::from_millis(50)).await;
    }
}
