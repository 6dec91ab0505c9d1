//! Servers that several tests use.

use std::hash::{BuildHasher, RandomState};
use std::sync::mpsc::channel;

/// The panic message for a test that tries to control a server that another process started.
pub(crate) const PRIVATE: &str = "tests inject faults only into private servers";

/// Attaches to the server whose port `with-shared-servers` has put into the environment variable
/// `variable`. If that is unset, starts a server that ends with this process.
pub(crate) fn attach_or_start<T: Send + 'static>(
    variable: &str,
    attach: fn(u16) -> T,
    start: fn() -> T,
) -> T {
    if let Ok(port) = std::env::var(variable) {
        return attach(port.parse().unwrap());
    }
    let (sender, receiver) = channel();
    // A server dies with the thread that started it, so start it on a thread that outlives the tests.
    std::thread::spawn(move || {
        sender.send(start()).unwrap();
        loop {
            std::thread::park();
        }
    });
    receiver.recv().expect("the shared server starts")
}

/// A name that starts with `prefix`, and that no other test uses on a shared server.
pub fn unique_name(prefix: &str) -> String {
    format!("{prefix}_{:x}", RandomState::new().hash_one(std::process::id()))
}
