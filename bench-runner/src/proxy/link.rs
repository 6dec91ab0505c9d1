//! What all connections of a proxy share, on its one thread.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::sync::Arc;

use workloads::timer::Timer;

use crate::proxy::adapter::Adapter;
use crate::proxy::meters::Meters;

/// Bytes read at once.
const PIECE: usize = 64 << 10;

/// The way to one server.
#[derive(Debug)]
pub(crate) struct Link {
    /// Host and port of the server.
    pub(crate) server: String,
    pub(crate) adapter: Adapter,
    /// What has come through.
    pub(crate) meters: Arc<Meters>,
    /// When delayed bytes are due.
    pub(crate) timer: Rc<Timer>,
    /// Where bytes are read into, by one after the other.
    pub(crate) scratch: RefCell<Vec<u8>>,
    seeds: Cell<u64>,
}

impl Link {
    /// A link to `server`. Must be called within a tokio runtime.
    pub(crate) fn new(
        server: String,
        adapter: Adapter,
        seed: u64,
        meters: Arc<Meters>,
    ) -> io::Result<Rc<Self>> {
        Ok(Rc::new(Self {
            server,
            adapter,
            meters,
            timer: Timer::new()?,
            scratch: RefCell::new(vec![0; PIECE]),
            seeds: Cell::new(seed),
        }))
    }

    /// A seed that no other direction of a connection has.
    pub(crate) fn seed(&self) -> u64 {
        let seed = self.seeds.get();
        self.seeds.set(seed.wrapping_add(1));
        seed
    }
}
