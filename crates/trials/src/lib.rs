//! Runs and saves trials.
//!
//! A [`trial`] starts agents, here or on the hosts of a [`fleet`], and injects [`faults`] into the
//! servers of the [`testbed`]. It saves what happened in the run directory of the [`store`].

pub mod faults;
pub mod fleet;
pub mod store;
pub mod testbed;
pub mod trial;
