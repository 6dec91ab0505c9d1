//! Allocates free loopback ports.

use std::collections::VecDeque;
use std::io;
use std::iter::StepBy;
use std::net::{TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// The ports to use. They are below the ephemeral range, so that an outgoing connection cannot take
/// a port between the check that it is free and the server's start. So are the bus ports of a
/// Redis Cluster, which are 10,000 above its client ports.
const PORTS: Range<u16> = 12_000..22_000;

/// Spreads consecutive process ids over the blocks (Fibonacci hashing), so that concurrent
/// processes start their search far apart.
const SPREAD: u32 = 0x9E37_79B9;

/// Ports are reserved in blocks of this size.
const BLOCK: u16 = 50;

/// A process that holds this many blocks reuses the oldest.
const BLOCKS_MAX: usize = 20;

/// TCP ports that no other lockbench process allocates, even while their server is starting or
/// restarting.
///
/// A UDP socket bound to the first port of a block reserves it. The kernel releases it when the
/// process ends.
struct Reservations {
    /// The first port and the reserving socket of each block, oldest first.
    blocks: VecDeque<(u16, UdpSocket)>,
    /// The ports of the current block that have not been handed out.
    unused: Range<u16>,
}

impl Reservations {
    const fn new() -> Self {
        Self { blocks: VecDeque::new(), unused: 0..0 }
    }

    fn next_port(&mut self) -> Option<u16> {
        if self.unused.is_empty() {
            let fresh = if self.blocks.len() < BLOCKS_MAX { reserve_block() } else { None };
            let (first, socket) = fresh.or_else(|| self.blocks.pop_front())?;
            self.unused = first..first + BLOCK;
            self.blocks.push_back((first, socket));
        }
        self.unused.next()
    }
}

/// The first port of each block.
fn blocks() -> StepBy<Range<u16>> {
    PORTS.step_by(BLOCK.into())
}

/// Reserves a block that no process holds, and returns its first port and its socket.
fn reserve_block() -> Option<(u16, UdpSocket)> {
    let count = blocks().len();
    let offset = std::process::id().wrapping_mul(SPREAD) as usize % count;
    let reserve = |first| Some((first, UdpSocket::bind(("127.0.0.1", first)).ok()?));
    blocks().cycle().skip(offset).take(count).find_map(reserve)
}

/// Returns a free loopback port, reserved for this process. Fails if none is free.
pub fn free_port() -> io::Result<u16> {
    static RESERVED: Mutex<Reservations> = Mutex::new(Reservations::new());
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    let mut ports = std::iter::from_fn(|| reserved.next_port()).take(PORTS.len());
    let is_free = |port: &u16| TcpListener::bind(("127.0.0.1", *port)).is_ok();
    ports.find(is_free).ok_or_else(exhausted)
}

fn exhausted() -> io::Error {
    let first = PORTS.start;
    let last = PORTS.end - 1;
    io::Error::other(format!(
        "no port from {first} to {last} is free on loopback; stop the programs that use them"
    ))
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn no_port_is_given_twice() {
        let ports: Vec<u16> = (0..50).map(|_| free_port().unwrap()).collect();
        assert_eq!(ports.iter().collect::<HashSet<_>>().len(), 50);
    }

    #[test]
    fn reservations_are_disjoint_and_bounded() {
        let mut owners = [Reservations::new(), Reservations::new()];
        let [first, second] = owners
            .each_mut()
            .map(|owner| (0..5_000).map(|_| owner.next_port().unwrap()).collect::<HashSet<_>>());
        assert!(first.is_disjoint(&second));
        assert_eq!(first.len(), BLOCKS_MAX * usize::from(BLOCK));
    }

    #[test]
    fn error_names_the_ports_that_are_tried() {
        let first = blocks().next().unwrap();
        let last = blocks().next_back().unwrap() + BLOCK - 1;
        let message = exhausted().to_string();
        assert!(message.contains(&format!("from {first} to {last} ")), "{message}");
    }

    #[test]
    fn port_in_use_is_skipped() {
        let first = free_port().unwrap();
        let _taken = TcpListener::bind(("127.0.0.1", first + 1));
        assert_ne!(free_port().unwrap(), first + 1);
    }
}
