//! Shifts the wall clock of individual processes, without affecting other processes or the host.
//!
//! Start a process with the environment of a [`Clock`]. That preloads a small library, which
//! replaces libc's wall-clock functions and adds the clock's offset. Monotonic clocks are
//! unaffected, and no privileges are needed. Programs that are statically linked or make the system
//! call directly are not affected, so callers must verify that the shift took effect.
//!
//! Each clock read in such a process makes a system call, which adds about 0.1 microseconds.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[cfg(shim)]
const LIBRARY: Option<&[u8]> = Some(include_bytes!(concat!(env!("OUT_DIR"), "/clock_shim.so")));
#[cfg(not(shim))]
const LIBRARY: Option<&[u8]> = None;

/// The library that redirects connections; `interposer/redirect.rs` describes its variables.
#[cfg(shim)]
pub const REDIRECT_LIBRARY: Option<&[u8]> =
    Some(include_bytes!(concat!(env!("OUT_DIR"), "/redirect_shim.so")));
/// This platform has no library that redirects connections.
#[cfg(not(shim))]
pub const REDIRECT_LIBRARY: Option<&[u8]> = None;

/// The environment variable that names the offset file.
const VARIABLE: &str = "LOCKBENCH_CLOCK";

/// Whether the target platform is supported.
pub const fn is_supported() -> bool {
    LIBRARY.is_some()
}

/// The library, ready to be loaded into processes.
#[derive(Debug, Clone)]
pub struct Shim {
    folder: PathBuf,
    library: Arc<File>,
}

impl Shim {
    /// Writes the library to `folder`, which must exist as long as processes are started with its
    /// clocks.
    ///
    /// Fails with `Unsupported` except on Linux for x86-64 and ARM64.
    pub fn unpack(folder: &Path) -> io::Result<Self> {
        let bytes = LIBRARY.ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::Unsupported,
                "the clock of a process can be set on Linux only (x86-64, ARM64)",
            )
        })?;

        let library = folder.join("clock_shim.so");
        fs::write(&library, bytes)?;
        Ok(Self { folder: folder.to_owned(), library: Arc::new(File::open(library)?) })
    }

    /// Creates a clock with an offset of zero. Fails if a clock called `name` exists.
    pub fn clock(&self, name: &str) -> io::Result<Clock> {
        let path = self.folder.join(format!("{name}.clock"));
        let file = File::options().write(true).create_new(true).mode(0o600).open(&path)?;
        let clock = Clock { file, path, library: Arc::clone(&self.library) };
        clock.set(0)?;
        Ok(clock)
    }
}

/// The wall clock of the processes that are started with its environment.
#[derive(Debug)]
pub struct Clock {
    file: File,
    path: PathBuf,
    library: Arc<File>,
}

impl Clock {
    /// The environment variables that make a process use this clock.
    pub fn environment(&self) -> [(&'static str, OsString); 2] {
        [
            // The library's real path may contain spaces or colons, which are separators here.
            (
                "LD_PRELOAD",
                format!("/proc/{}/fd/{}", std::process::id(), self.library.as_raw_fd()).into(),
            ),
            (VARIABLE, self.path.clone().into_os_string()),
        ]
    }

    /// Sets the offset from the real time to `nanos`, which may be negative. Processes see it on
    /// their next clock read.
    pub fn set(&self, nanos: i64) -> io::Result<()> {
        self.file.write_all_at(&nanos.to_ne_bytes(), 0)
    }
}
