//! The local TCP ports of a process, used to identify its connections in a server's client list.

use std::collections::BTreeSet;
use std::io;

use procfs::net::TcpNetEntry;
use procfs::process::FDTarget;

use crate::process::Process;

/// The local ports of all TCP connections that `process` has open to servers at `port`. Fails if
/// the process has exited or belongs to another user.
pub fn to(port: u16, process: Process) -> io::Result<BTreeSet<u16>> {
    Ok(select(port, &connections(process)?))
}

/// The local ports of those `connections` that lead to `port`.
pub fn select(port: u16, connections: &BTreeSet<(u16, u16)>) -> BTreeSet<u16> {
    connections.iter().filter(|(remote, _)| *remote == port).map(|(_, local)| *local).collect()
}

/// The remote and the local port of each TCP connection of `process`.
pub fn connections(process: Process) -> io::Result<BTreeSet<(u16, u16)>> {
    let seen_by = procfs::process::Process::new(process.pid()).map_err(io::Error::other)?;
    Ok(SocketTable::seen_by(&seen_by)?.connections(process))
}

/// The TCP sockets of a network namespace. Reading them is slow on a busy machine.
pub struct SocketTable(Vec<TcpNetEntry>);

impl SocketTable {
    /// Reads the sockets of the namespace that this process and its children are in.
    pub fn read() -> io::Result<Self> {
        Self::seen_by(&procfs::process::Process::myself().map_err(io::Error::other)?)
    }

    fn seen_by(process: &procfs::process::Process) -> io::Result<Self> {
        let mut table = process.tcp().map_err(io::Error::other)?;
        // A JVM uses IPv6 sockets for IPv4 too.
        table.extend(process.tcp6().unwrap_or_default());
        Ok(Self(table))
    }

    /// Like [`connections`]; none if `process` has exited.
    pub fn connections(&self, process: Process) -> BTreeSet<(u16, u16)> {
        let members = process.members().into_iter();
        let files = members.filter_map(|pid| procfs::process::Process::new(pid).ok()?.fd().ok());
        // Skip descriptors that were closed in the meantime.
        let sockets: BTreeSet<u64> = files
            .flatten()
            .flatten()
            .filter_map(
                |file| if let FDTarget::Socket(inode) = file.target { Some(inode) } else { None },
            )
            .collect();

        let owned = self.0.iter().filter(|entry| sockets.contains(&entry.inode));
        owned.map(|entry| (entry.remote_address.port(), entry.local_address.port())).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn connections_of_this_process_to_one_server_are_found() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap();
        let stream = TcpStream::connect(server).unwrap();
        let port = stream.local_addr().unwrap().port();
        let me = Process::now(std::process::id()).unwrap();
        assert_eq!(to(server.port(), me).unwrap(), [port].into());
        assert_eq!(to(port, me).unwrap(), [].into(), "that is the way back, and not taken yet");
        drop(stream);
        assert_eq!(to(server.port(), me).unwrap(), [].into(), "it was closed");
    }
}
