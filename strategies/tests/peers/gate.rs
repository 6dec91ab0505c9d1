//! A TCP proxy (the gate) that can hold back a server's replies.

use std::cell::Cell;
use std::rc::Rc;

use test_servers::RedisServer;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The reply budget of an open gate.
const ALL: u32 = u32::MAX;

/// Holds back replies on connections that have run a script. Pub/sub messages are not affected.
pub(crate) struct Gate {
    port: u16,
    /// How many more replies may pass.
    passes: watch::Sender<u32>,
}

impl Gate {
    /// Starts an open gate in front of `server`.
    pub(crate) async fn before(server: &RedisServer) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let gate =
            Self { port: listener.local_addr().unwrap().port(), passes: watch::Sender::new(ALL) };
        let passes = gate.passes.clone();
        let server = ("127.0.0.1", server.port());
        tokio::task::spawn_local(async move {
            while let Ok((client, _)) = listener.accept().await {
                let server = TcpStream::connect(server).await.unwrap();
                let runs_scripts = Rc::new(Cell::new(false));
                let (from_client, to_client) = client.into_split();
                let (from_server, to_server) = server.into_split();
                let asked = forward_requests(from_client, to_server, Rc::clone(&runs_scripts));
                tokio::task::spawn_local(asked);
                let answered = answers(from_server, to_client, runs_scripts, passes.clone());
                tokio::task::spawn_local(answered);
            }
        });
        gate
    }

    pub(crate) fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    /// Lets `answers` more replies pass, then holds back the rest.
    pub(crate) fn close_after(&self, answers: u32) {
        self.passes.send_replace(answers);
    }

    pub(crate) fn open(&self) {
        self.passes.send_replace(ALL);
    }
}

/// Forwards requests until the client disconnects.
async fn forward_requests(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    runs_scripts: Rc<Cell<bool>>,
) {
    let mut bytes = vec![0; 65_536];
    while let Ok(length @ 1..) = from.read(&mut bytes).await {
        if bytes[..length].windows(7).any(|word| word == b"EVALSHA") {
            runs_scripts.set(true);
        }
        if to.write_all(&bytes[..length]).await.is_err() {
            break;
        }
    }
}

/// Forwards replies while the budget lasts.
async fn answers(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    runs_scripts: Rc<Cell<bool>>,
    passes: watch::Sender<u32>,
) {
    let mut bytes = vec![0; 65_536];
    while let Ok(length @ 1..) = from.read(&mut bytes).await {
        if runs_scripts.get() {
            // Cannot fail, because this task holds a sender.
            let _ = passes.subscribe().wait_for(|left| *left > 0).await;
            passes.send_modify(|left| *left -= 1);
        }
        if to.write_all(&bytes[..length]).await.is_err() {
            break;
        }
    }
}
