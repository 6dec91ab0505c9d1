//! Loads whose arrivals are a finite list: the replay of a log, and a crowd.
//!
//! A `Query` says what to read from a log. The result is a `Recording`: the rows of one window, as
//! times, numbered keys and durations. A run saves it, and its cells refer to it by its digest.
//!
//! `Traffic` is what a cell says about such a load. For each trial, it gives the `Visits` that the
//! agents send: the rows of the recording as `scaling` multiplies them, or the users of a crowd. The
//! arrivals of a captured `service` have steps, which acquire and release their locks.
//!
//! `Work` is how long an arrival works under its lock, under any load.

pub mod earlier;
pub mod profile;
pub mod query;
pub mod recording;
pub mod scaling;
pub mod service;
pub mod traffic;
pub mod visits;
pub mod work;
