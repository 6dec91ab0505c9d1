//! Runs the upstream client in a separate process.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::process::Stdio;
use std::rc::Rc;

use class_path::{REMEDY, class_path};
use test_servers::RedisServer;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{Mutex, oneshot};

use crate::original::class_path;
use crate::support::DEADLINE;

/// A process of the upstream library, killed when dropped.
pub(crate) struct Peer {
    child: Child,
    input: Mutex<ChildStdin>,
    asked: Cell<u64>,
    answers: Rc<RefCell<HashMap<u64, oneshot::Sender<String>>>>,
}

impl Peer {
    /// Starts a peer with one client per server and a watchdog timeout in milliseconds, and waits
    /// until it is connected.
    pub(crate) async fn start(servers: &[&RedisServer], watchdog: u64) -> Self {
        let addresses: Vec<String> = servers.iter().map(|server| server.url()).collect();
        Self::at(&addresses.join(","), watchdog).await
    }

    /// Like `start`, with `addresses` in the peer's own syntax.
    pub(crate) async fn at(addresses: &str, watchdog: u64) -> Self {
        test_servers::reserve_jvm_slot();
        let mut child = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "java", "-Xmx256m", "-XX:TieredStopAtLevel=1"])
            .arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=off")
            .args(["-cp", &class_path("java"), "lockbench.Peer", addresses])
            .arg(watchdog.to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit())
            .kill_on_drop(true)
            .spawn()
            .unwrap_or_else(|error| panic!("java cannot be run ({error}): {REMEDY}"));
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let ready = tokio::time::timeout(DEADLINE, lines.next_line()).await;
        let ready = ready.expect("the peer does not start").unwrap();
        assert_eq!(ready.as_deref(), Some("ready"), "the peer did not start: {REMEDY}");
        let answers = Rc::default();
        tokio::task::spawn_local(read_replies(lines, Rc::clone(&answers)));
        let input = Mutex::new(child.stdin.take().unwrap());
        Self { child, input, asked: Cell::new(0), answers }
    }

    /// Makes `worker` run `verb` on `lock` (its kind and name), and returns the result.
    pub(crate) async fn ask(&self, worker: u32, verb: &str, lock: &str, rest: &str) -> String {
        let number = self.asked.get();
        self.asked.set(number + 1);
        let (answered, answer) = oneshot::channel();
        self.answers.borrow_mut().insert(number, answered);
        let line = format!("{number} {worker} {verb} {lock} {rest}");
        let line = format!("{}\n", line.trim_end());
        self.input.lock().await.write_all(line.as_bytes()).await.unwrap();
        let answer = tokio::time::timeout(DEADLINE, answer).await;
        answer.unwrap_or_else(|_| panic!("no answer to {line}")).unwrap()
    }

    /// Kills its process, as a crash would.
    pub(crate) async fn kill(&mut self) {
        self.child.kill().await.unwrap();
    }
}

async fn read_replies(
    mut lines: Lines<BufReader<ChildStdout>>,
    answers: Rc<RefCell<HashMap<u64, oneshot::Sender<String>>>>,
) {
    while let Ok(Some(line)) = lines.next_line().await {
        let (number, outcome) = line.split_once(' ').expect("an answer begins with its number");
        let asked = answers.borrow_mut().remove(&number.parse().unwrap());
        // The request may have been cancelled.
        let _ = asked.expect("it was asked").send(outcome.to_owned());
    }
}
