//! A TCP proxy that breaks connections or drops traffic on demand.
#![allow(dead_code, reason = "each test file uses a part of it")]

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};

/// The fault that the proxy applies next.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cut {
    /// Forwards everything.
    None = 0,
    /// Drops the next request and closes its connection. Other connections are unaffected.
    Request = 1,
    /// Forwards the next request, drops its reply and closes the connection. Other connections are
    /// unaffected.
    Answer = 2,
    /// Drops all traffic until the fault changes, then closes the affected connections.
    Silent = 3,
    /// Keeps existing connections, and closes new ones immediately.
    Refused = 4,
}

/// A proxy to one server.
pub(crate) struct Cable {
    port: u16,
    next: Arc<AtomicU8>,
    /// The client side of every accepted connection.
    connections: Arc<Mutex<Vec<TcpStream>>>,
}

impl Cable {
    pub(crate) fn to(server: u16) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let next = Arc::new(AtomicU8::new(0));
        let connections = Arc::new(Mutex::new(Vec::new()));
        let fault = Arc::clone(&next);
        let made = Arc::clone(&connections);
        std::thread::spawn(move || {
            for client in listener.incoming().map(Result::unwrap) {
                if fault.load(Ordering::SeqCst) == Cut::Refused as u8 {
                    continue;
                }
                let server = TcpStream::connect(("127.0.0.1", server)).unwrap();
                proxy_connection(&client, &server, &fault);
                made.lock().unwrap().push(client);
            }
        });
        Self { port, next, connections }
    }

    pub(crate) fn cut(&self, what: Cut) {
        self.next.store(what as u8, Ordering::SeqCst);
    }

    /// Breaks all connections now.
    pub(crate) fn break_all(&self) {
        for connection in self.connections.lock().unwrap().drain(..) {
            // It may be closed already.
            let _ = connection.shutdown(Shutdown::Both);
        }
    }

    /// Whether a one-shot fault has fired since it was set.
    pub(crate) fn has_broken(&self) -> bool {
        self.next.load(Ordering::SeqCst) == Cut::None as u8
    }

    pub(crate) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }
}

fn proxy_connection(client: &TcpStream, server: &TcpStream, next: &Arc<AtomicU8>) {
    let ways = [(client, server, Cut::Request), (server, client, Cut::Answer)];
    for (from, to, cut) in ways {
        let from = from.try_clone().unwrap();
        let to = to.try_clone().unwrap();
        let next = Arc::clone(next);
        std::thread::spawn(move || forward(from, to, cut as u8, &next));
    }
}

/// Forwards bytes until either side closes or the fault `cut` fires.
fn forward(mut from: TcpStream, mut to: TcpStream, cut: u8, next: &AtomicU8) {
    let mut bytes = [0; 4096];
    let mut swallowed = false;
    while let Ok(count @ 1..) = from.read(&mut bytes) {
        if next.load(Ordering::SeqCst) == Cut::Silent as u8 {
            swallowed = true;
            continue;
        }
        let is_cut = next.compare_exchange(cut, 0, Ordering::SeqCst, Ordering::SeqCst).is_ok();
        if is_cut || swallowed || to.write_all(&bytes[..count]).is_err() {
            break;
        }
    }
    // While traffic is dropped, a close is not forwarded either.
    if next.load(Ordering::SeqCst) == Cut::Silent as u8 {
        return;
    }
    for stream in [from, to] {
        // The other side may have closed first.
        let _ = stream.shutdown(Shutdown::Both);
    }
}
