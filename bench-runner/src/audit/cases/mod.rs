//! The generated cases. Each is one combination of a few dimensions, and all are judged by one model
//! of what a lock promises.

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
