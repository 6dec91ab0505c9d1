//! Building blocks of the ZooKeeper locks.
//!
//! The workers of an instance share one `ZooKeeperSession`, which `ZooKeeperSessions` replaces when
//! it ends. Each lock is a `Recipe`: through an `AcquireContext`, it creates a node, lists the
//! `Queue` under the lock's path, and watches a node until its turn comes. The node is a `Claim`
//! until then, which deletes it in the background if the acquire fails or is cancelled. `locks`
//! adds what all recipes share: re-entry, starting over in a new session, and the release.

pub mod connection;
pub(crate) mod context;
pub(crate) mod errors;
pub(crate) mod locks;
pub(crate) mod node;
pub(crate) mod options;
pub(crate) mod queue;
pub(crate) mod session;
pub(crate) mod sessions;
