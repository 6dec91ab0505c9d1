//! The generated cases. Each is one combination of a few dimensions, and all are judged by one
//! model of what a lock promises.
//!
//! A `Case` has a value for each dimension, such as the state of the key, the call that client `A`
//! makes, and the disturbance of that call. `selection.rs` lists the combinations that are possible
//! for a lock. A `Play` runs one case with its disturbance at one request of the call: `play.rs`
//! sets up the state and makes the call, `trap.rs` or `moving_on.rs` disturbs it, and
//! `afterwards.rs` checks what it has left behind.
//!
//! Throughout, `watching.rs` has the `Model` judge the calls so far. When a `Promise` is broken,
//! `blame.rs` names the property that the defect is reported under.

mod afterwards;
mod blame;
pub(super) mod case;
mod description;
mod model;
mod moving_on;
pub(super) mod play;
pub(super) mod selection;
mod trap;
mod watching;
