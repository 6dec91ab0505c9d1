//! From which ports of this host a process talks to others: how a server's list of connections is read.

use std::collections::BTreeSet;
use std::fs;
use std::io;

use crate::os::process::Process;

/// The local ports of all TCP connections (IPv4) that `process` has open to servers at `port`.
///
/// # Errors
///
/// When the system does not tell: the process is gone, or is not ours.
pub fn to(port: u16, process: Process) -> io::Result<BTreeSet<u16>> {
    let folder = format!("/proc/{}", process.pid());
    let mut sockets = BTreeSet::new();
    for open in fs::read_dir(format!("{folder}/fd"))? {
        // A file that was closed meanwhile is no connection.
        let Ok(leads_to) = fs::read_link(open?.path()) else { continue };
        let name = leads_to.to_string_lossy();
        let number = name.strip_prefix("socket:[").and_then(|rest| rest.strip_suffix(']'));
        sockets.extend(number.map(str::to_owned));
    }
    let table = fs::read_to_string(format!("{folder}/net/tcp"))?;
    Ok(ports(&table, &sockets, port))
}

/// The local ports of those connections in the system's `table` that belong to `sockets` and lead to `remote`.
fn ports(table: &str, sockets: &BTreeSet<String>, remote: u16) -> BTreeSet<u16> {
    let port = |address: &str| u16::from_str_radix(address.rsplit_once(':')?.1, 16).ok();
    let local = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let meant = sockets.contains(*fields.get(9)?) && port(fields.get(2)?) == Some(remote);
        meant.then(|| port(fields.get(1)?))?
    };
    table.lines().skip(1).filter_map(local).collect()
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
