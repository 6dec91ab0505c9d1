//! What figures mean that are both columns of the matrix and metrics of gates: the one source of these words.

use crate::run::metric::Latency;

/// Grants per second.
pub(crate) const THROUGHPUT: &str = "operations per second that were granted the lock, whether or not it lasted until their work was done, median [min..max] of the trials; who was turned away under the lock (sold out, over the limit) is not counted";

/// The share of good operations.
pub(crate) const GOODPUT: &str = "share of all operations that were granted and carried out within the service level of the scenario";

/// The price of a lock.
pub(crate) const COMMANDS: &str = "commands that the lock's servers carried out for each time that the lock was taken; Redis counts those inside a script too (an EVAL with a GET and a DEL is three)";

/// What a latency is, from where to where.
pub(crate) const fn latency(latency: Latency) -> &'static str {
    match latency {
        Latency::Response => {
            "from the moment at which an operation was due until its lock was given back, where it was granted"
        }
        Latency::Wait => "from asking for the lock to having it",
        Latency::Hold => "the work under the lock, from having it to giving it back",
        Latency::Release => "from giving the lock back to the answer that it is free",
        Latency::PacerLag => {
            "how much later than it was due lockbench itself let an operation go; not the server's fault"
        }
        Latency::Queue => "how long an operation that was due waited for a free worker",
        Latency::HandOver => {
            "from the release by one holder to the grant of somebody who was waiting already"
        }
        Latency::Recovery => {
            "from a fault, or from when somebody wanted it, to the next grant of a key that was held then (re-entering a leftover hold does not count; cut: a key never recovered)"
        }
        Latency::LossNotice => {
            "from a fault to the moment at which a holder that it struck was told that its lock is gone"
        }
    }
}
