//! The state shared by all connections of a proxy, on its single thread.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::sync::Arc;

use workloads::timer::Timer;

use crate::adapter::Adapter;
use crate::meters::Meters;
use crate::tap::Tap;

/// The size of the read buffer.
const READ_SIZE: usize = 64 << 10;

/// The shared state of the proxy for one server.
#[derive(Debug)]
pub(crate) struct Link {
    /// Host and port of the server.
    pub(crate) server: String,
    pub(crate) adapter: Adapter,
    pub(crate) tap: Option<Arc<Tap>>,
    /// The traffic counters.
    pub(crate) meters: Arc<Meters>,
    /// Wakes connections when delayed bytes are due.
    pub(crate) timer: Rc<Timer>,
    /// The read buffer, shared by all connections.
    pub(crate) scratch: RefCell<Vec<u8>>,
    next_seed: Cell<u64>,
}

impl Link {
    /// A link to `server`. Must be called within a tokio runtime.
    pub(crate) fn new(
        server: String,
        adapter: Adapter,
        tap: Option<Arc<Tap>>,
        seed: u64,
        meters: Arc<Meters>,
    ) -> io::Result<Rc<Self>> {
        Ok(Rc::new(Self {
            server,
            adapter,
            tap,
            meters,
            timer: Timer::new()?,
            scratch: RefCell::new(vec![0; READ_SIZE]),
            next_seed: Cell::new(seed),
        }))
    }

    /// A new seed, unique to one direction of one connection.
    pub(crate) fn seed(&self) -> u64 {
        let seed = self.next_seed.get();
        self.next_seed.set(seed.wrapping_add(1));
        seed
    }
}
