//! The supervisor on its own: nothing that it started outlives it or its controller.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use proxy::adapter::Adapter;
use proxy::condition::{Condition, Door};
use servers::supervisor::protocol::{
    LinkOrder, LinkSetting, Manners, Reply, Request, ServerCommand,
};
use test_servers::{eventually, free_port, within};

use crate::support::{alive, lockbench, soon};

struct Supervisor {
    child: Child,
    input: Option<ChildStdin>,
    output: BufReader<ChildStdout>,
    folder: PathBuf,
}

impl Supervisor {
    fn start() -> Self {
        let mut child = lockbench()
            .arg("supervisor")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let input = child.stdin.take();
        let output = BufReader::new(child.stdout.take().unwrap());
        let mut supervisor = Self { child, input, output, folder: PathBuf::new() };
        let Reply::Hello(folder) = supervisor.reply() else { panic!("no greeting") };
        supervisor.folder = folder;
        supervisor
    }

    fn reply(&mut self) -> Reply {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        serde_json::from_str(&line).unwrap()
    }

    fn ask(&mut self, request: &Request) -> Reply {
        let line = format!("{}\n", serde_json::to_string(request).unwrap());
        self.input.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
        self.reply()
    }

    fn redis(&mut self) -> u32 {
        let command = ServerCommand {
            folder: "redis".into(),
            program: "redis-server".into(),
            arguments: ["--port", &free_port().to_string(), "--save", ""]
                .iter()
                .map(|word| (*word).to_owned())
                .collect(),
            environment: BTreeMap::new(),
            log: self.folder.join("redis.log"),
        };
        let Reply::Started(pid) = self.ask(&Request::Start(command, Manners::default())) else {
            panic!("redis-server is missing: apt-get install redis-server");
        };
        assert!(alive(pid));
        pid
    }

    fn pid(&self) -> u32 {
        self.child.id()
    }
}

fn send(pid: u32, signal: Signal) {
    kill(Pid::from_raw(pid.try_into().unwrap()), signal).unwrap();
}

#[test]
fn stops_servers_and_exits_when_the_controller_is_gone() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    assert!(supervisor.folder.exists());
    supervisor.input = None;
    within(soon(), "redis is gone", || !alive(redis));
    within(soon(), "the supervisor is gone", || supervisor.child.try_wait().unwrap().is_some());
    assert!(!supervisor.folder.exists());
}

#[test]
fn ignores_signals_and_cleans_up_when_the_controller_is_gone() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    for signal in [Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP] {
        send(supervisor.pid(), signal);
    }
    assert_eq!(supervisor.ask(&Request::Status(redis)), Reply::Status(None), "it is there");
    supervisor.input = None;
    within(soon(), "the supervisor is gone", || supervisor.child.try_wait().unwrap().is_some());
    assert!(!alive(redis) && !supervisor.folder.exists());
}

#[test]
fn supervised_servers_still_receive_signals() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    eventually("redis ends when it is asked to", || {
        // `kill` fails only once the server has exited.
        let _ = kill(Pid::from_raw(redis.try_into().unwrap()), Signal::SIGTERM);
        supervisor.ask(&Request::Status(redis)) != Reply::Status(None)
    });
}

#[test]
fn stops_everything_on_request() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    assert_eq!(supervisor.ask(&Request::End), Reply::Done);
    assert!(!alive(redis));
    assert!(!supervisor.folder.exists());
    within(soon(), "the supervisor is gone", || supervisor.child.try_wait().unwrap().is_some());
}

#[test]
fn servers_die_when_the_supervisor_is_killed() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    send(supervisor.pid(), Signal::SIGKILL);
    within(soon(), "redis is gone", || !alive(redis));
    supervisor.child.wait().unwrap();
    std::fs::remove_dir_all(&supervisor.folder).unwrap();
}

#[test]
fn runs_in_its_own_session() {
    let supervisor = Supervisor::start();
    let session = nix::unistd::getsid(Some(Pid::from_raw(supervisor.pid().try_into().unwrap())));
    assert_eq!(u32::try_from(session.unwrap().as_raw()).unwrap(), supervisor.pid());
    drop(supervisor);
}

#[test]
fn reports_the_exit_status_of_a_server() {
    let mut supervisor = Supervisor::start();
    let redis = supervisor.redis();
    assert_eq!(supervisor.ask(&Request::Status(redis)), Reply::Status(None));
    send(redis, Signal::SIGKILL);
    eventually("the end is noticed", || {
        supervisor.ask(&Request::Status(redis))
            == Reply::Status(Some("was killed by SIGKILL".into()))
    });
}

#[test]
fn resumes_stopped_processes_when_the_controller_is_gone() {
    let mut victim = std::process::Command::new("sleep").arg("60").spawn().unwrap();
    let mut supervisor = Supervisor::start();
    assert_eq!(supervisor.ask(&Request::Stopped(victim.id())), Reply::Done);
    send(victim.id(), Signal::SIGSTOP);
    let state = |pid: u32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
        stat.rsplit_once(") ").unwrap().1.chars().next().unwrap()
    };
    eventually("the victim is stopped", || state(victim.id()) == 'T');
    supervisor.input = None;
    within(soon(), "the victim goes on", || state(victim.id()) != 'T');
    victim.kill().unwrap();
    victim.wait().unwrap();
    supervisor.child.wait().unwrap();
}

#[test]
fn opens_proxies_counts_their_traffic_and_closes_them() {
    let server = test_servers::RedisServer::start(&[]);
    let mut supervisor = Supervisor::start();
    let order = LinkOrder {
        name: "redis".into(),
        server: format!("127.0.0.1:{}", server.port()),
        seed: 1,
        condition: Condition::default(),
    };
    let Reply::Opened(port) = supervisor.ask(&Request::Open(order, Adapter::default())) else {
        panic!("no link")
    };
    let url = format!("redis://127.0.0.1:{port}");
    assert_eq!(test_servers::ask::<String>(&url, &["PING"]), "PONG");
    let Reply::Counts(counts) = supervisor.ask(&Request::Counts("redis".into())) else {
        panic!("no counts");
    };
    assert_eq!(counts.connections.accepted, 1);
    assert!(counts.to_client.forwarded >= 7, "{counts:?}");
    let condition = Condition { door: Door::Refuse, ..Condition::default() };
    let setting = LinkSetting { name: "redis".into(), condition };
    assert_eq!(supervisor.ask(&Request::Set(setting)), Reply::Done);
    let refused = || std::net::TcpStream::connect(("127.0.0.1", port)).is_err();
    eventually("connections are refused", refused);
    assert!(matches!(supervisor.ask(&Request::Counts("other".into())), Reply::Failed(_)));
    assert_eq!(supervisor.ask(&Request::End), Reply::Done);
    assert!(refused());
}

#[test]
fn invalid_requests_get_an_error_reply() {
    let mut supervisor = Supervisor::start();
    supervisor.input.as_mut().unwrap().write_all(b"what?\n").unwrap();
    assert!(matches!(supervisor.reply(), Reply::Failed(_)));
    assert!(matches!(supervisor.ask(&Request::Status(1)), Reply::Failed(_)));
    assert_eq!(supervisor.ask(&Request::End), Reply::Done);
}
