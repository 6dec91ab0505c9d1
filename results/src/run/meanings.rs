//! Descriptions of the metrics that are both report columns and gate metrics, so that the two
//! agree.

use crate::run::latency::Latency;

pub const SERVED: &str = "Requests answered per second, median of the trials. \
    Includes business rejections (sold out, rate limited) and cache hits; \
    excludes timeouts and errors.";

pub const SLO_ATTAINMENT: &str = "Share of all offered requests that were served within \
    the SLO. A timely business rejection counts as served.";

pub const THROUGHPUT: &str = "Requests per second that acquired the lock and were not \
    rejected, median of the trials. Excludes cache hits, except over HTTP, and cannot exceed \
    a rate limit.";

pub(crate) const GOODPUT: &str = "Share of all requests that succeeded within the SLO. \
    Business rejections count against it, so it falls when a faster lock rejects more.";

pub const TIMEOUT_SHARE: &str =
    "Share of attempts that timed out in acquire, or that an application rejected as busy.";

pub const STALL: &str =
    "The longest time that a key was free while clients waited; 0 if under 100ms.";

pub const COMMANDS: &str = "Commands that the lock's servers executed per acquisition. \
    Redis also counts those inside a script.";

/// Describes the start and end points of `latency`.
pub const fn latency(latency: Latency) -> &'static str {
    match latency {
        Latency::Response => "From the scheduled start of a successful operation to its release.",
        Latency::Wait => "From calling acquire to holding the lock.",
        Latency::Hold => "From acquisition to sending the release.",
        Latency::Release => "From sending the release to its reply.",
        Latency::PacerLag => "How late the load generator started an operation.",
        Latency::Queue => "How long a scheduled operation waited for a free worker.",
        Latency::HandOver => "From one holder's release to the acquisition by a waiting client.",
        Latency::Recovery => {
            "From a fault, or the first request after it, to the next acquisition of a key that was held, or to the end of a stall that follows closely. If no request for the key reached the servers after their outage, it is an estimate: the time until the key could have been acquired. Re-entering a leftover hold does not count."
        }
        Latency::LossNotice => {
            "From a fault until an affected holder learned that it had lost the lock."
        }
    }
}
