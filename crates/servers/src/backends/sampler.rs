//! The counters of what a server holds: its connections, memory and objects. Each backend supplies
//! its own, and none of them scans the server's data.

use anyhow::Result;
use async_trait::async_trait;
use futures_util::future::BoxFuture;
use history::instruments::samples::{Detail, Quantity};
use strategies::strategy::ServerAddress;

use crate::network::ping::PingCost;

/// Reads the counters of one server.
#[async_trait(?Send)]
pub trait Sampler: Send {
    /// Takes a sample, which may wait for as long as the server is paused. After an error, the
    /// sampler is not used again.
    async fn sample(&mut self) -> Result<Sample>;
}

pub(crate) type Opening<'a> = BoxFuture<'a, Result<Box<dyn Sampler>>>;

/// Opens a sampler for one server.
pub(crate) type Open = fn(&ServerAddress) -> Opening<'_>;

/// The values of a server or a process at one moment.
#[derive(Debug, Default)]
pub struct Sample {
    pub quantities: Vec<(Quantity, u64)>,
    pub details: Vec<(Detail, u64)>,
    /// Whether every node of the backend holds the same objects.
    pub is_replicated: bool,
    /// What taking it has added to the counters of the server.
    pub cost: PingCost,
}

impl Sample {
    /// A sample of those `quantities` that are known.
    pub fn of(quantities: impl IntoIterator<Item = (Quantity, Option<u64>)>) -> Self {
        let known = quantities.into_iter().filter_map(|(quantity, value)| Some((quantity, value?)));
        Self { quantities: known.collect(), ..Self::default() }
    }
}
