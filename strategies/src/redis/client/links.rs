//! The connections of one instance, and how its workers share them.

use std::cell::{Cell, RefCell};
use std::num::NonZeroU32;
use std::ops::Deref;
use std::rc::Rc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::connecting::together;
use crate::lock::LockError;
use crate::probe::{Probe, wait_for_pool};
use crate::redis::client::link::{RedisLink, Transport};
use crate::redis::client::route::Master;
use crate::redis::client::script::Script;
use crate::strategy::ServerAddress;

/// How the workers of an instance share connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Connections {
    /// One connection per worker.
    #[default]
    PerWorker,
    /// Workers are multiplexed over this many connections.
    Shared(NonZeroU32),
    /// A pool of this size, each connection used by one worker at a time. Pool wait is reported separately.
    Pool(NonZeroU32),
}

/// How an instance connects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LinkOptions {
    /// The number of connections, and how workers share them.
    pub connections: Connections,
    /// The settings of each connection.
    pub transport: Transport,
}

/// The connections of one instance.
#[derive(Debug)]
pub struct Links {
    address: ServerAddress,
    master: Option<Master>,
    options: LinkOptions,
    scripts: Vec<Script>,
    shared: Vec<Rc<RedisLink>>,
    pool: Option<Rc<Pool>>,
    handed_out: Cell<usize>,
}

impl Links {
    /// Opens the shared or pooled connections, and loads `scripts` on the server.
    pub async fn open(
        address: &ServerAddress,
        options: LinkOptions,
        scripts: Vec<Script>,
    ) -> Result<Self, LockError> {
        Self::following(address, options, scripts, None).await
    }

    /// Like [`Links::open`], but all connections lead to `master` if there is one.
    pub(crate) async fn following(
        address: &ServerAddress,
        options: LinkOptions,
        scripts: Vec<Script>,
        master: Option<Master>,
    ) -> Result<Self, LockError> {
        let (shared, pooled) = match options.connections {
            Connections::PerWorker => (0, 0),
            Connections::Shared(count) => (count.get(), 0),
            Connections::Pool(count) => (0, count.get()),
        };
        let mut links = Self {
            address: address.clone(),
            master,
            options,
            scripts,
            shared: Vec::new(),
            pool: None,
            handed_out: Cell::new(0),
        };

        links.shared = together(0..shared, |_| links.connect()).await?;
        if pooled > 0 {
            let idle = together(0..pooled, |_| links.connect()).await?;
            links.pool = Some(Rc::new(Pool {
                permits: Semaphore::new(idle.len()),
                idle: RefCell::new(idle),
            }));
        }
        Ok(links)
    }

    /// Returns the link for a new worker.
    pub async fn worker(&self) -> Result<WorkerLink, LockError> {
        if let Some(pool) = &self.pool {
            return Ok(WorkerLink::Pooled(Rc::clone(pool)));
        }
        if self.shared.is_empty() {
            return Ok(WorkerLink::Fixed(self.connect().await?));
        }

        let before = self.handed_out.replace(self.handed_out.get() + 1);
        Ok(WorkerLink::Fixed(Rc::clone(&self.shared[before % self.shared.len()])))
    }

    async fn connect(&self) -> Result<Rc<RedisLink>, LockError> {
        let link = RedisLink::following(&self.address, self.options.transport, self.master.clone())
            .await?;

        for script in &self.scripts {
            match link.load(script).await {
                // A proxy without SCRIPT LOAD disconnects or rejects it. The first EVAL loads the
                // script instead.
                Err(LockError::Lost { .. }) => link.ensure_connected().await?,
                Err(LockError::Refused { reason, .. })
                    if reason.starts_with("ERR unknown command") => {}
                loaded => loaded?,
            }
        }

        Ok(Rc::new(link.counted()))
    }
}

/// A worker's access to a connection.
#[derive(Debug, Clone)]
pub enum WorkerLink {
    /// Always the same connection.
    Fixed(Rc<RedisLink>),
    /// Any idle connection of the pool.
    Pooled(Rc<Pool>),
}

impl WorkerLink {
    /// Borrows a connection, and reports any pool wait to `probe`.
    pub async fn borrow(&self, probe: &dyn Probe) -> Borrowed<'_> {
        match self {
            Self::Fixed(link) => Borrowed { link: Rc::clone(link), pool: None },
            Self::Pooled(pool) => pool.borrow(probe).await,
        }
    }
}

/// A pool that lends each connection to one worker at a time, in FIFO order.
#[derive(Debug)]
pub struct Pool {
    permits: Semaphore,
    idle: RefCell<Vec<Rc<RedisLink>>>,
}

impl Pool {
    async fn borrow(&self, probe: &dyn Probe) -> Borrowed<'_> {
        let permit = if let Ok(permit) = self.permits.try_acquire() {
            permit
        } else {
            let acquired = wait_for_pool(probe, self.permits.acquire()).await;
            acquired.expect("the semaphore is never closed")
        };
        let link = self.idle.borrow_mut().pop().expect("there are as many permits as links");
        Borrowed { link, pool: Some((self, permit)) }
    }
}

/// A borrowed connection, which returns to its pool when dropped.
#[derive(Debug)]
pub struct Borrowed<'a> {
    link: Rc<RedisLink>,
    pool: Option<(&'a Pool, SemaphorePermit<'a>)>,
}

impl Deref for Borrowed<'_> {
    type Target = RedisLink;

    fn deref(&self) -> &RedisLink {
        &self.link
    }
}

impl Drop for Borrowed<'_> {
    fn drop(&mut self) {
        // Return the link first. The permit is dropped after this body.
        if let Some((pool, _)) = &self.pool {
            pool.idle.borrow_mut().push(Rc::clone(&self.link));
        }
    }
}
