//! Building blocks of the Redis locks.
//!
//! `client` carries commands to a server, a replicated master or a Cluster. Four families of locks
//! are built on it. `polling` has the retry loop of the locks on one plain key, which send their
//! commands through a `Line`. `redlock` asks several independent servers and counts their votes.
//! `redisson` and `spring` imitate those libraries, with pub/sub wake-ups and renewed leases. A
//! strategy in the catalogue supplies only what differs within its family.

pub mod client;
pub(crate) mod line;
pub(crate) mod polling;
pub(crate) mod redisson;
pub(crate) mod redlock;
pub(crate) mod spring;
