//! The TCP connections of this run's processes, as the kernel lists them. Those of other programs
//! do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use procfs::net::{TcpState, tcp, tcp6};
use procfs::process::{FDTarget, Process, all_processes};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// This process, or one that it started, such as an agent.
    Lockbench,
    Driver,
}

#[derive(Debug, Default)]
pub(super) struct Sockets {
    /// The process groups of the drivers (the processes of real client libraries).
    drivers: Vec<i32>,
    /// The owner of each socket, cached by inode, because finding an owner means reading the file
    /// descriptors of every process of the run.
    owners: BTreeMap<u64, Option<Owner>>,
}

impl Sockets {
    pub(super) fn new(drivers: &[i32]) -> Self {
        Self { drivers: drivers.to_vec(), owners: BTreeMap::new() }
    }

    /// The server and the owner of each connection of the run to one of `servers`.
    pub(super) fn to(&mut self, servers: &BTreeSet<SocketAddr>) -> Vec<(SocketAddr, Owner)> {
        // A JVM uses IPv6 sockets for IPv4 too.
        let table = [tcp(), tcp6()].into_iter().flatten().flatten();
        let open: BTreeMap<u64, SocketAddr> = table
            .filter(|it| it.state == TcpState::Established)
            .map(|it| (it.inode, canonical(it.remote_address)))
            .filter(|(_, server)| servers.contains(server))
            .collect();

        if open.keys().any(|inode| !self.owners.contains_key(inode)) {
            let owned = self.owned();
            self.owners = open.keys().map(|inode| (*inode, owned.get(inode).copied())).collect();
        }
        open.iter().filter_map(|(inode, server)| Some((*server, self.owners[inode]?))).collect()
    }

    /// The owner of each socket of the run, by inode. A process has the owner of its nearest
    /// ancestor, itself included, that is a driver or this process.
    fn owned(&self) -> BTreeMap<u64, Owner> {
        let stats = all_processes().into_iter().flatten().filter_map(|it| it.ok()?.stat().ok());
        let parents: BTreeMap<i32, i32> = stats.map(|stat| (stat.pid, stat.ppid)).collect();
        let owner = |pid: i32| {
            let ancestors = std::iter::successors(Some(pid), |pid| parents.get(pid).copied());
            ancestors.take(parents.len()).find_map(|pid| {
                if self.drivers.contains(&pid) {
                    Some(Owner::Driver)
                } else if pid.unsigned_abs() == std::process::id() {
                    Some(Owner::Lockbench)
                } else {
                    None
                }
            })
        };

        let mut sockets = BTreeMap::new();
        for (pid, owner) in parents.keys().filter_map(|pid| Some((*pid, owner(*pid)?))) {
            // A process that has ended meanwhile has no connections.
            for file in Process::new(pid).and_then(|it| it.fd()).into_iter().flatten().flatten() {
                if let FDTarget::Socket(inode) = file.target {
                    sockets.insert(inode, owner);
                }
            }
        }
        sockets
    }
}

pub(super) const fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}
