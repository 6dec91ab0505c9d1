//! Sends the addresses in an application's source to its proxies, with a preloaded library. The
//! library also lists the other addresses that a process connects to. See
//! `docs/decisions/0025-unchanged-applications.md`.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use agents::drivers::process::short_path;
use anyhow::{Result, bail, ensure};
use clock_shim::REDIRECT_LIBRARY;
use history::fs::regular_file;
use itertools::Itertools as _;
use nix::sys::memfd::{MFdFlags, memfd_create};
use server_setup::program;
use strategies::application::Application;
use text::message::text;

use crate::isolation::sockets;
use crate::redirect_address::RedirectAddress;

/// The name of the library among the mappings of a process.
const LIBRARY: &str = "lockbench-redirect";

/// What the library resolves redirected names to.
const STAND_IN: &str = "239.255.76.66";

/// The files of the library. They are in memory, because a temporary directory may forbid
/// execution.
pub(super) struct Interposer {
    library: File,
    hosts: File,
    dialled: File,
}

/// An address that a process has tried to reach.
pub(super) struct Dialled {
    pub(super) host: String,
    /// `None` for a name that was looked up without one.
    pub(super) port: Option<u16>,
    /// Whether `host` is a name that could not be resolved, so that no connection was tried.
    pub(super) is_unresolved: bool,
}

fn in_memory(name: &str, contents: &[u8]) -> Result<File> {
    let mut file = File::from(memfd_create(name, MFdFlags::MFD_CLOEXEC)?);
    file.write_all(contents)?;
    Ok(file)
}

impl Interposer {
    /// `None` on a platform without the library.
    pub(super) fn new(redirect: &BTreeMap<String, String>) -> Result<Option<Self>> {
        let Some(library) = REDIRECT_LIBRARY else {
            ensure!(redirect.is_empty(), text!("app-redirect-platform"));
            return Ok(None);
        };

        let names = redirect
            .keys()
            .map(|address| RedirectAddress::parse(address))
            .filter(|address| address.ip().is_none())
            .map(|address| address.host);
        let hosts = names.map(|name| format!("{STAND_IN} {name}\n")).join("")
            + &fs::read_to_string("/etc/hosts").unwrap_or_default();
        Ok(Some(Self {
            library: in_memory(LIBRARY, library)?,
            hosts: in_memory("hosts", hosts.as_bytes())?,
            dialled: in_memory("dialled", &[])?,
        }))
    }

    /// The environment variables that send each address in `targets`, and the Unix sockets that
    /// stand for it, to its port on 127.0.0.1. Libraries that are already `preloaded` are kept.
    pub(super) fn environment(
        &self,
        application: &Application,
        targets: &BTreeMap<&str, u16>,
        preloaded: Option<OsString>,
    ) -> [(&'static str, OsString); 5] {
        let mut rules = targets.iter().map(|(address, target)| {
            let RedirectAddress { host, port } = RedirectAddress::parse(address);
            format!("{host},{},{target}", port.unwrap_or(0))
        });

        let sockets = sockets::redirected(application);
        let mut socket_rules = sockets
            .iter()
            .map(|(address, socket)| format!("{},{}", targets[address], socket.ending));

        let mut libraries = preloaded.unwrap_or_default();
        libraries.extend([" ".as_ref(), short_path(&self.library).as_os_str()]);
        [
            ("LD_PRELOAD", libraries),
            ("LOCKBENCH_REDIRECTS", rules.join(" ").into()),
            ("LOCKBENCH_REDIRECTED_SOCKETS", socket_rules.join("\n").into()),
            ("LOCKBENCH_HOSTS_FILE", short_path(&self.hosts).into()),
            ("LOCKBENCH_DIALLED", short_path(&self.dialled).into()),
        ]
    }

    /// The addresses that were not redirected.
    pub(super) fn dialled(&self) -> Vec<Dialled> {
        let lines = fs::read_to_string(short_path(&self.dialled)).unwrap_or_default();
        let entries = lines.lines().filter_map(|line| line.split_once(' '));
        entries
            .map(|(host, port)| Dialled {
                host: match host.trim_start_matches("::ffff:") {
                    "::1" | "127.0.0.1" => "localhost".to_owned(),
                    ip if ip.contains(':') => format!("[{ip}]"),
                    other => other.to_owned(),
                },
                port: port.parse().ok().filter(|port| *port > 0),
                // The library lists every IP address in the form of IPv6.
                is_unresolved: !host.contains(':'),
            })
            .collect()
    }
}

/// Whether `program` connects without the system's C library, because it has no loader or is
/// written in Go.
fn avoids_libc(program: &Path) -> bool {
    const PT_INTERP: usize = 3;
    const PT_NOTE: usize = 4;

    let start = regular_file::read(program, 1 << 16).unwrap_or_default();
    if !start.starts_with(b"\x7fELF") {
        return false;
    }

    let bytes =
        |offset: usize, length| start.iter().skip(offset).take(length).copied().collect_vec();
    let number = |offset, length| {
        bytes(offset, length).iter().rfold(0, |high, low| high << 8 | usize::from(*low))
    };

    // These are the offsets of ELF64. The file header has the position of the table of segments at
    // 32, and their number at 56. Each entry takes 56 bytes, and has its type at 0, the position of
    // the segment at 8, and its size at 32.
    let segments = |kind| {
        (0..number(56, 2))
            .map(move |index| number(32, 4) + 56 * index)
            .filter(move |header| number(*header, 4) == kind)
    };
    let is_of_go = |header| {
        bytes(number(header + 8, 4), number(header + 32, 4)).chunks(4).any(|word| word == b"Go\0\0")
    };

    segments(PT_INTERP).next().is_none() || segments(PT_NOTE).any(is_of_go)
}

/// Fails if `command` names a program that would connect to the real addresses.
pub(super) fn check_command(command: &[String]) -> Result<()> {
    // An argument may be a shell script, or a path with spaces, so try both its words and the
    // whole.
    let words = command
        .iter()
        .flat_map(|argument| argument.split([' ', '\n', ';', '&', '"', '\'']).chain([&**argument]));
    for word in words {
        let drops_library = ["sudo", "ssh", "docker", "podman"].contains(&word);
        if drops_library || program::find(&[word]).is_some_and(|path| avoids_libc(&path)) {
            bail!(text!("app-redirect-unreached", name = word));
        }
    }
    Ok(())
}

/// Fails if the library has no effect on a running process, which a script may have started.
pub(super) fn check_process(pid: i32) -> Result<()> {
    let folder = PathBuf::from(format!("/proc/{pid}"));
    let (Ok(maps), Ok(program)) =
        (fs::read_to_string(folder.join("maps")), fs::read_link(folder.join("exe")))
    else {
        return Ok(());
    };
    ensure!(
        maps.contains(LIBRARY) && !avoids_libc(&program),
        text!("app-redirect-unreached", name = program.display())
    );
    Ok(())
}
