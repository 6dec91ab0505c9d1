//! Processes, signals, clocks, the terminal and the debug log.
//!
//! These modules wrap the operating system, and are mostly independent of each other. Faults act
//! on a `Process`, a handle that stays safe when process ids are reused, and on a `WallClock`.
//! `Signals` turns Ctrl-C into a request to stop, which long operations wait for beside their work.
//! `connect_filter` lets the controller decide each connection of an application, while `listeners`
//! and `local_ports` tell from the kernel's tables which sockets are open.
//!
//! Output for people goes through `terminal`, in the language that `language` holds. The debug log
//! is written there too, so that it does not garble the progress bar.

pub(crate) mod cache;
pub(crate) mod connect_filter;
pub(crate) mod group_guard;
pub(crate) mod language;
pub(crate) mod listeners;
pub(crate) mod local_ports;
pub(crate) mod log;
pub(crate) mod process;
pub mod signals;
pub(crate) mod terminal;
pub(crate) mod wall_clock;
