//! What figures mean that are both columns of the matrix and metrics of gates: the one source of these words.

use crate::run::metric::Latency;

/// Grants per second.
pub(crate) const THROUGHPUT: &str = "Acquisitions per second, median of the trials. Excludes requests rejected after acquiring the lock (sold out, rate limited).";

/// The share of good operations.
pub(crate) const GOODPUT: &str = "Share of all operations that succeeded within the SLO. Requests that the workload rejected count against it.";

/// The price of a lock.
pub(crate) const COMMANDS: &str = "Commands that the lock's servers executed per acquisition. Redis also counts those inside a script.";

/// What a latency is, from where to where.
pub(crate) const fn latency(latency: Latency) -> &'static str {
    match latency {
        Latency::Response => "From the scheduled start of a successful operation to its release.",
        Latency::Wait => "From calling acquire to holding the lock.",
        Latency::Hold => "From acquisition to sending the release.",
        Latency::Release => "From sending the release to its reply.",
        Latency::PacerLag => "How late the load generator started an operation.",
        Latency::Queue => "How long a scheduled operation waited for a free worker.",
        Latency::HandOver => "From one holder's release to the acquisition by a waiting client.",
        Latency::Recovery => {
            "From a fault, or the first request after it, to the next acquisition of a key that was held. Re-entering a leftover hold does not count."
        }
        Latency::LossNotice => {
            "From a fault until an affected holder learned that it had lost the lock."
        }
    }
}
