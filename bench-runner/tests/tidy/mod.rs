//! Enforces the structure in `ARCHITECTURE.md`. Every failure names a file and a fix.

mod catalogues;
mod crates;
mod debug_log;
mod folders;
mod import_cycles;
mod measurements;
mod messages;
mod pages;
mod products;
mod sources;
mod test_modules;
mod translations;
mod tree;
