//! Safe file access.
//!
//! [`atomic_file`] writes a file so that a crash leaves either the old contents or the new ones.
//! [`regular_file`] reads files from a run directory, which may come from anywhere, and refuses the
//! pipes and devices that could block a reader forever.

pub mod atomic_file;
pub mod regular_file;
