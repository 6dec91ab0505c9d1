//! Reads from a paused process what it is about to do.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use nix::libc::{self, seccomp_notif};

/// The size of `sockaddr_storage`.
const ADDRESS_MAX: usize = 128;

/// What a connection leads to.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Destination {
    Tcp(SocketAddr),
    /// The absolute path of a Unix socket, or `@NAME` for an abstract one.
    Unix(PathBuf),
}

#[derive(Debug)]
pub enum Call {
    Connect(Destination),
    /// The socket with this inode begins to listen.
    Listen(u64),
    /// The call concerns UDP, another kind of socket, or an address that the kernel will reject.
    Other,
    /// The process may not be inspected, as after it has changed its user.
    Unreadable,
}

impl Call {
    pub(super) fn read(notice: &seccomp_notif) -> Self {
        Self::try_read(notice).unwrap_or(Self::Unreadable)
    }

    fn try_read(notice: &seccomp_notif) -> io::Result<Self> {
        let [descriptor, pointer, length, ..] = notice.data.args;
        let process = PathBuf::from(format!("/proc/{}", notice.pid));
        // The upper half of a register is undefined for a 32-bit argument.
        let lower = |argument: u64| usize::try_from(argument & 0xffff_ffff).unwrap_or(usize::MAX);
        let socket = process.join(format!("fd/{}", lower(descriptor)));

        if libc::c_long::from(notice.data.nr) == libc::SYS_listen {
            return Ok(
                fs::metadata(socket).map_or(Self::Other, |socket| Self::Listen(socket.ino()))
            );
        }

        let mut address = vec![0; lower(length).min(ADDRESS_MAX)];
        File::open(process.join("mem"))?.read_exact_at(&mut address, pointer)?;
        Ok(match parse(&address, &process.join("cwd")) {
            // Resolvers connect a UDP socket, also just to sort the addresses of a name.
            Some(Destination::Tcp(_)) if !may_be_tcp(&socket) => Self::Other,
            Some(destination) => Self::Connect(destination),
            None => Self::Other,
        })
    }
}

/// Whether the `socket` in the descriptor table of a process is not known to send datagrams.
fn may_be_tcp(socket: &Path) -> bool {
    let mut protocol = [0; 32];
    let named = rustix::fs::getxattr(socket, "system.sockprotoname", &mut protocol);
    named.is_err()
        || ["UDP", "RAW", "PING"].iter().all(|name| !protocol.starts_with(name.as_bytes()))
}

/// The destination in a `sockaddr`, for a process in this working `directory`.
fn parse(address: &[u8], directory: &Path) -> Option<Destination> {
    let (family, rest) = address.split_first_chunk()?;
    let tcp = |ip: IpAddr| {
        let port = u16::from_be_bytes(*rest.first_chunk()?);
        Some(Destination::Tcp(SocketAddr::new(ip.to_canonical(), port)))
    };

    // The port comes first in both IP families. In IPv6, four bytes of flow information follow it.
    match i32::from(u16::from_ne_bytes(*family)) {
        libc::AF_INET => tcp((*rest.get(2..)?.first_chunk::<4>()?).into()),
        libc::AF_INET6 => tcp((*rest.get(6..)?.first_chunk::<16>()?).into()),
        libc::AF_UNIX => Some(Destination::Unix(unix_path(rest, directory))),
        _ => None,
    }
}

fn unix_path(bytes: &[u8], directory: &Path) -> PathBuf {
    if let [0, name @ ..] = bytes {
        // The kernel's own lists show each zero as `@` too.
        return format!("@{}", String::from_utf8_lossy(name).replace('\0', "@")).into();
    }
    let written = bytes.split(|byte| *byte == 0).next().unwrap_or_default();
    fs::read_link(directory).unwrap_or_default().join(OsStr::from_bytes(written))
}
