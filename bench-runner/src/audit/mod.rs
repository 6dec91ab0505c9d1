//! The checks of `lockbench audit`: generated cases and short scripts that direct a few real
//! clients, and the proxies in front of them.

pub(crate) mod application;
mod attempts;
mod cases;
mod checks;
pub(crate) mod keys;
pub(crate) mod plan;
mod rig;
pub(crate) mod runner;
mod selection;
mod tally;
mod work;
