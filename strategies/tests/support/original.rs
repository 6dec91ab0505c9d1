//! Runs an upstream library in a separate process, controlled over its standard input.
#![allow(dead_code, reason = "each program uses a part of it")]

#[path = "class_path.rs"]
pub(crate) mod class_path;

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};

use class_path::class_path;
use test_servers::PATIENCE;

/// JVM flags for fast start-up.
const QUICK_START: &[&str] = &["-Xmx128m", "-XX:TieredStopAtLevel=1"];

/// JVM flags for peak throughput after a warm-up.
const FAST: &[&str] = &["-Xmx512m"];

/// The watchdog timeout in milliseconds, Redisson's default.
const WATCHDOG: &str = "30000";

/// Upstream clients in one process, which is killed when dropped.
pub(crate) struct UpstreamProcess {
    child: Child,
    input: ChildStdin,
    answers: Receiver<String>,
    /// Replies that were read before `answer` asked for them, by request number.
    early: HashMap<u32, String>,
    last_request: u32,
}

impl UpstreamProcess {
    /// One client of the real Curator.
    pub(crate) fn curator(connect_string: &str) -> Self {
        Self::start("java-curator", QUICK_START, &["CuratorPeer", connect_string])
    }

    /// One Curator client with this session timeout in milliseconds.
    pub(crate) fn curator_for_a_session(connect_string: &str, timeout: u64) -> Self {
        let timeout = timeout.to_string();
        Self::start("java-curator", QUICK_START, &["CuratorPeer", connect_string, "1", &timeout])
    }

    /// Several clients of the real Curator that share the workers, at their full speed.
    pub(crate) fn fast_curator(connect_string: &str, clients: usize) -> Self {
        let clients = clients.to_string();
        Self::start("java-curator", FAST, &["CuratorPeer", connect_string, &clients])
    }

    /// Several clients of the real Redisson that share the workers, at their full speed.
    pub(crate) fn fast_redisson(url: &str, clients: usize) -> Self {
        Self::start("java", FAST, &["Peer", &vec![url; clients].join(","), WATCHDOG])
    }

    /// Starts a JVM with `flags`. The first of `arguments` names the driver's class.
    fn start(project: &'static str, flags: &[&str], arguments: &[&str]) -> Self {
        test_servers::reserve_jvm_slot();
        let mut child = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "java"])
            .args(flags)
            .arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=off")
            .args(["-cp", &class_path(project)])
            .arg(format!("lockbench.{}", arguments[0]))
            .args(&arguments[1..])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("setpriv is missing: apt-get install util-linux");
        let input = child.stdin.take().unwrap();
        let output = child.stdout.take().unwrap();
        let (sender, answers) = channel();
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines() {
                if sender.send(line.unwrap()).is_err() {
                    break;
                }
            }
        });
        let original = Self { child, input, answers, early: HashMap::new(), last_request: 0 };
        assert_eq!(original.next_line(), "ready");
        original
    }

    /// Sends `worker` a command such as `try-lock mutex name 500`, and returns its request number.
    pub(crate) fn tell(&mut self, worker: u32, words: &str) -> u32 {
        self.last_request += 1;
        let mut words: Vec<&str> = words.split(' ').collect();
        let number = self.last_request.to_string();
        let worker = worker.to_string();
        words.splice(0..0, [&*number, &*worker]);
        writeln!(self.input, "{}", words.join(" ")).unwrap();
        self.last_request
    }

    /// Waits for the reply to request `number`: `ok`, `denied` or `error WORDS`.
    pub(crate) fn answer(&mut self, number: u32) -> String {
        loop {
            if let Some(answer) = self.early.remove(&number) {
                return answer;
            }
            let line = self.next_line();
            let (number, answer) = line.split_once(' ').unwrap();
            self.early.insert(number.parse().unwrap(), answer.to_owned());
        }
    }

    /// Sends a command and waits for its reply.
    pub(crate) fn ask(&mut self, worker: u32, words: &str) -> String {
        let number = self.tell(worker, words);
        self.answer(number)
    }

    /// Its process id.
    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    fn next_line(&self) -> String {
        self.answers.recv_timeout(PATIENCE).expect("the original answers")
    }
}

impl Drop for UpstreamProcess {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}
