//! Processes, signals, clocks, the terminal and the debug log.

pub(crate) mod cache;
pub(crate) mod connect_filter;
pub(crate) mod group_guard;
pub(crate) mod language;
pub(crate) mod listeners;
pub mod local_ports;
pub(crate) mod log;
pub mod process;
pub mod signals;
pub mod terminal;
pub mod wall_clock;
