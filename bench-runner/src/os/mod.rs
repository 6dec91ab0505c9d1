//! Processes, signals, clocks and the terminal.

pub mod local_ports;
pub mod port;
pub mod process;
pub mod program;
pub mod signals;
pub mod terminal;
pub mod tether;
pub mod wall_clock;
