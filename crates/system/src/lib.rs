//! Processes, signals, clocks, the terminal and exit codes.
//!
//! These modules wrap the operating system, and are mostly independent of each other. Faults act
//! on a `Process`, a handle that stays safe when process ids are reused, and on a `WallClock`.
//! `Signals` turns Ctrl-C into a request to stop, which long operations wait for beside their work.
//! `connect_filter` lets the controller decide each connection of an application, while `listeners`
//! and `local_ports` tell from the kernel's tables which sockets are open.
//!
//! Output for people goes through `terminal`, in the language that `language` holds. The debug log
//! of the binary is written there too, so that it does not garble the progress bar.

pub mod cache;
pub mod connect_filter;
pub mod exit;
pub mod failure;
pub mod group_guard;
pub mod json_file;
pub mod language;
pub mod listeners;
pub mod local_ports;
pub mod machine;
pub mod process;
pub mod signals;
pub mod terminal;
pub mod wall_clock;
