//! The session of an instance, replaced when it ends.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::sync::Mutex;

use crate::lock::LockError;
use crate::probe::Probe;
use crate::strategy::ServerAddress;
use crate::zookeeper::errors::diagnose;
use crate::zookeeper::options::SessionOptions;
use crate::zookeeper::session::ZooKeeperSession;

/// One session at a time, shared by all workers of an instance.
pub(crate) struct ZooKeeperSessions {
    address: ServerAddress,
    options: SessionOptions,
    seed: u64,
    probe: Rc<dyn Probe>,
    current: RefCell<Rc<ZooKeeperSession>>,
    opening: Mutex<()>,
}

impl ZooKeeperSessions {
    /// Opens the first session.
    pub(crate) async fn open(
        address: &ServerAddress,
        options: SessionOptions,
        seed: u64,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let first = match ZooKeeperSession::open(address, options, seed, Rc::clone(&probe)).await {
            Ok(session) => session,
            Err(error) => return Err(Box::pin(diagnose(address, error)).await),
        };
        Ok(Self {
            address: address.clone(),
            options,
            seed,
            probe,
            current: RefCell::new(Rc::new(first)),
            opening: Mutex::new(()),
        })
    }

    /// The live session. Opens a new one if the previous session has ended.
    pub(crate) async fn current(&self) -> Result<Rc<ZooKeeperSession>, LockError> {
        if let Some(session) = self.live() {
            return Ok(session);
        }

        // Only one worker opens the next session. The others find it when they get the mutex.
        let _opening = self.opening.lock().await;
        if let Some(session) = self.live() {
            return Ok(session);
        }

        let next =
            ZooKeeperSession::open(&self.address, self.options, self.seed, Rc::clone(&self.probe))
                .await?;
        let next = Rc::new(next);
        self.current.replace(Rc::clone(&next));
        Ok(next)
    }

    fn live(&self) -> Option<Rc<ZooKeeperSession>> {
        let current = self.current.borrow();
        (!current.is_over()).then(|| Rc::clone(&current))
    }

    /// The most recent session, even if it has ended.
    pub(crate) fn last(&self) -> Rc<ZooKeeperSession> {
        Rc::clone(&self.current.borrow())
    }

    /// Closes the session once it is no longer in use.
    pub(crate) async fn close(self) {
        if let Some(session) = Rc::into_inner(self.current.into_inner()) {
            session.close().await;
        }
    }
}
