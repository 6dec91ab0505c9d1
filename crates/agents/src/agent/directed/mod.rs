//! A directed agent: it generates no load, but acquires and releases when the controller says so.
//!
//! The controller holds a `DirectedAgent`, which starts `lockbench agent` and sends `GREETING` in
//! place of an assignment. Each `Call` then travels as a numbered line to `server`, which runs it
//! in a task of its own and reports the `Answer` under the same number.

pub mod handle;
pub mod protocol;
pub(super) mod server;
