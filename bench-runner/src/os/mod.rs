//! Processes, signals, clocks and the terminal.

pub(crate) mod cache;
pub(crate) mod group_guard;
pub mod local_ports;
pub mod process;
pub mod signals;
pub mod terminal;
pub mod wall_clock;
