//! Error bounds for comparing the times of two operations.
//!
//! In a distributed trial, checkers see each time as an estimate on the controller's clock. Times
//! of one host keep their order. Times of two hosts are ordered only if they are further apart than
//! the sum of both hosts' errors, called the margin. In a local trial, every margin is 0.

use std::collections::BTreeMap;

use history::event::{Nanos, OpId};
use history::hold::Hold;
use history::hosts::{RemoteHost, UNBOUNDED};
use history::verdict::Proof;
use text::message::{Message, message};

/// The clock error bounds and sequence numbers that order operations of different hosts. The
/// resource store gives a sequence number to each access to the protected resource.
#[derive(Debug, Clone, Default)]
pub struct Clocks {
    /// Maps the first worker number of each range of workers to the index of their host.
    hosts: BTreeMap<u32, usize>,
    /// The largest error of each host's times.
    pub(crate) errors: Vec<Nanos>,
    /// The largest margin between two hosts.
    pub(crate) widest: Nanos,
    /// Whether any hold has the sequence number of its last resource access.
    pub(crate) sequenced: bool,
    /// Whether the estimated times show contention that the error bounds cannot prove.
    pub(crate) hides_contention: bool,
}

impl Clocks {
    /// Computes the largest clock error of each of `hosts` for events in `from..=to`.
    pub(crate) fn bound(&mut self, hosts: &[RemoteHost], (from, to): (Nanos, Nanos)) {
        let mut known_errors = Vec::new();
        for (index, host) in hosts.iter().enumerate() {
            self.hosts.extend(host.workers.iter().map(|&(first_worker, _)| (first_worker, index)));
            self.errors.push(host.clock().error(from, to));
            if host.lost.is_none() {
                known_errors.push(self.errors[index]);
            }
        }

        // The widest margin is between the two hosts with the largest errors.
        known_errors.sort_unstable();
        self.widest = known_errors.last_chunk().map_or(0, |[one, other]| one + other);
    }

    pub(crate) const fn is_distributed(&self) -> bool {
        !self.errors.is_empty()
    }

    /// The index of the host that ran `op`; `None` in a local trial.
    pub(crate) fn host(&self, op: OpId) -> Option<usize> {
        let (_, host) = self.hosts.range(..=op.worker()).next_back()?;
        Some(*host)
    }

    /// The largest error of the times of `op`.
    pub(crate) fn error(&self, op: OpId) -> Nanos {
        self.host(op).map_or(0, |host| self.errors[host])
    }

    /// The largest error of a difference between times of two operations.
    #[inline]
    pub(crate) fn margin(&self, one: OpId, other: OpId) -> Nanos {
        if self.widest == 0 || self.host(one) == self.host(other) {
            0
        } else {
            self.error(one) + self.error(other)
        }
    }

    /// The kind of proof that results from comparing the times of these two operations.
    pub(crate) fn proof(&self, one: OpId, other: OpId) -> Proof {
        if self.margin(one, other) == 0 { Proof::SameClock } else { Proof::ClockBounds }
    }

    /// Whether an overlap of `hold` with a hold on another host could be proved: `hold` is longer
    /// than `epsilon` plus the largest margin, or it spans several sequence numbers.
    #[inline]
    pub(crate) fn resolves(&self, hold: &Hold, epsilon: Nanos) -> bool {
        hold.end() - hold.start > epsilon.saturating_add(self.widest)
            || hold.sequence_range().is_some_and(|(first, last)| first < last)
    }

    /// The reason to report when the clock errors are too large for any violation to be proved.
    pub(crate) fn unresolved(&self) -> Message {
        if self.widest >= UNBOUNDED {
            return message!("clocks-incomparable");
        }
        message!("clocks-too-coarse", count = format_args!("{:.3}", self.widest as f64 / 1e6))
    }
}
