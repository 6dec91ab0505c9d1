//! Arrays that move to scratch files when they grow, and threads that share them. With these, the
//! memory of a check does not depend on the length of its trial.
//!
//! A check enters a `Scratch`, which says where its thread creates scratch files. From then on, a
//! `Paged` array that outgrows one batch moves to a memory-mapped file there, and a background
//! thread limits how much of those files is resident. The threads that `parallel` starts inherit
//! the `Scratch`. An `Index` replaces a map that would have an entry per operation, and a `Cursor`
//! speeds up searches whose results are close together.

pub mod array;
pub mod cursor;
pub mod index;
pub mod parallel;
pub mod scratch;
