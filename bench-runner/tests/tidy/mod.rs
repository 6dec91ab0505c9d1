//! Keeps the house as `ARCHITECTURE.md` draws it. Every complaint names a file and what to do about it.

mod catalogues;
mod crates;
mod folders;
mod loops;
mod open_types;
mod pages;
mod sources;
mod test_modules;
mod tree;
