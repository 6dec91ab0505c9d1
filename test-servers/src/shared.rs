//! Servers that several tests use.

use std::sync::mpsc::channel;

/// Why a server that a test controls has a process.
pub(crate) const PRIVATE: &str = "tests inject faults only into private servers";

/// The server whose port `with-shared-servers` has put into `variable`, or else a new one that ends
/// with this process.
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
