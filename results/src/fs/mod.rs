//! Safe file access.

pub mod atomic_file;
pub mod regular_file;
