//! The sockets that listen on this host, from the kernel's tables. Nothing is sent to them.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::path::Path;

/// Normalises `ip`, so that different spellings of an address, and of `localhost`, compare equal.
pub fn canonical(ip: IpAddr) -> IpAddr {
    let ip = ip.to_canonical();
    if ip.is_unspecified() || ip.is_ipv6() && ip.is_loopback() {
        Ipv4Addr::LOCALHOST.into()
    } else {
        ip
    }
}

/// Whether `ip` belongs to this host. Only such an address can be bound.
pub fn is_local(ip: IpAddr) -> bool {
    canonical(ip).is_loopback() || UdpSocket::bind((ip, 0)).is_ok()
}

/// The inodes of the TCP sockets that may accept a connection to `address`, which is on this host.
pub fn at_address(address: SocketAddr) -> Vec<u64> {
    let mut inodes = Vec::new();
    for table in ["/proc/net/tcp", "/proc/net/tcp6"].into_iter().flat_map(File::open) {
        // The listeners come first. The connections after them can be many, and are slow to read.
        let rows = BufReader::new(table).lines().map_while(Result::ok).skip(1);
        for (bound, inode) in rows.map_while(|row| listener(&row)) {
            let is_for_ip =
                bound.ip().is_unspecified() || canonical(bound.ip()) == canonical(address.ip());
            if is_for_ip && bound.port() == address.port() {
                inodes.push(inode);
            }
        }
    }
    inodes
}

/// The address and the inode in a `row` of a TCP table, if the row describes a listener.
fn listener(row: &str) -> Option<(SocketAddr, u64)> {
    const LISTENING: &str = "0A";
    let fields: Vec<_> = row.split_whitespace().collect();
    let [_, local, _, LISTENING, _, _, _, _, _, inode, ..] = fields[..] else { return None };

    // An address is written as 32-bit words, each in the byte order of this machine.
    let (words, port) = local.split_once(':')?;
    let mut octets = Vec::new();
    for start in (0..words.len()).step_by(8) {
        octets.extend(u32::from_str_radix(words.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }
    let ip = match <[u8; 4]>::try_from(&octets[..]) {
        Ok(octets) => IpAddr::from(octets),
        Err(_) => IpAddr::from(<[u8; 16]>::try_from(&octets[..]).ok()?).to_canonical(),
    };
    Some((SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?), inode.parse().ok()?))
}

/// The inodes of the Unix sockets that may accept a connection to `path`. The kernel lists a path
/// as it was bound, so a relative one matches by its file name.
pub fn at_path(path: &Path) -> Vec<u64> {
    let real = path.canonicalize().ok();
    let is_same = |bound: &Path| {
        if bound.is_relative() {
            return bound.file_name() == path.file_name();
        }
        bound == path || real.is_some() && bound.canonicalize().ok() == real
    };

    // An accepted connection has the path of its listener too.
    let sockets = procfs::net::unix().unwrap_or_default().into_iter();
    let listening = sockets.filter(|socket| socket.state == procfs::net::UnixState::UNCONNECTED);
    listening
        .filter(|socket| socket.path.as_deref().is_some_and(is_same))
        .map(|socket| socket.inode)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream};
    use std::os::unix::net::{UnixListener, UnixStream};

    use nix::sys::stat::fstat;

    use super::*;

    #[test]
    fn a_listener_is_found_at_its_address_and_its_connections_are_not() {
        let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = tcp.local_addr().unwrap();
        let _connected = (TcpStream::connect(address).unwrap(), tcp.accept().unwrap());
        let inode = fstat(&tcp).unwrap().st_ino;
        assert_eq!(at_address(address), [inode]);
        assert!(
            !at_address(SocketAddr::new([127, 0, 0, 2].into(), address.port())).contains(&inode)
        );

        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("listeners-test.sock");
        let unix = UnixListener::bind(&path).unwrap();
        let _connected = (UnixStream::connect(&path).unwrap(), unix.accept().unwrap());
        assert_eq!(at_path(&path), [fstat(&unix).unwrap().st_ino]);
    }
}
