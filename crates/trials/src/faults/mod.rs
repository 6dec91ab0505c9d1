//! The faults, one file each, and the nemesis that injects them.
//!
//! A fault is an `Entry` in the catalogue below and an implementation of the `Fault` trait. The
//! entry declares its target and its options, which determine the capabilities that a backend must
//! have; the planner compares those with what the backend's provider declares. The other
//! properties of a fault are in one table in `history`, because the checkers read them too.
//!
//! The controller computes one `FaultSchedule` for each trial, saves it, and gives it to every
//! `Nemesis`, of which a distributed trial has one in each process that injects faults. The nemesis
//! runs an `Injector` for each fault. An injector takes each injection through the same steps:
//! inject it, poll for proof of its effect, check that the effect lasted, heal it, and wait for
//! recovery. A `Breakpoint` delays an injection until a client reaches a chosen step of an
//! operation, and `rounds` has extra clients try the locks that an injection may have freed.

pub(crate) mod breakpoint;
pub(crate) mod client;
mod clock_jump;
pub mod fault;
pub(crate) mod injector;
mod leadership;
pub(crate) mod nemesis;
pub mod network;
pub mod redis;
mod rounds;
pub mod schedule;
pub mod server;

pub use clock_jump::{CLIENT, OF};

use crate::faults::fault::Entry;

/// Every fault, in display order.
pub const FAULTS: &[&Entry] = &[
    &client::pause_client::ENTRY,
    &client::slow_client::ENTRY,
    &client::kill_client::ENTRY,
    &server::pause_server::ENTRY,
    &server::restart_server::ENTRY,
    &server::kill_server::ENTRY,
    &redis::flush_all::ENTRY,
    &redis::flush_scripts::ENTRY,
    &network::drop_subscriptions::ENTRY,
    &redis::evict::ENTRY,
    &redis::out_of_memory::ENTRY,
    &network::partition::ENTRY,
    &network::delay::ENTRY,
    &network::lost_reply::ENTRY,
    &clock_jump::ENTRY,
    &server::kill_leader::ENTRY,
    &network::isolate_leader::ENTRY,
    &server::lose_quorum::ENTRY,
    &client::expire_session::ENTRY,
    &redis::failover::ENTRY,
    &redis::split_brain::ENTRY,
    &redis::partition_servers::ENTRY,
    &redis::migrate_slot::ENTRY,
];

/// The entry with this name.
pub fn find(name: &str) -> Option<&'static Entry> {
    FAULTS.iter().copied().find(|entry| entry.name == name)
}

#[cfg(test)]
mod tests {
    use history::injection::property::{Property, declared_faults};
    use itertools::assert_equal;

    use super::*;

    #[test]
    fn every_fault_declares_its_properties() {
        assert_equal(declared_faults(), FAULTS.iter().map(|entry| entry.name));
        for Entry { name, points, lasts, .. } in FAULTS {
            assert_eq!(Property::AcceptsPoint.holds_for(name), *points, "{name}");
            let until_end = *lasts == Some(fault::REST);
            assert_eq!(Property::LastsUntilEnd.holds_for(name), until_end, "{name}");
        }
    }
}
