//! Sets the wall clock of single processes: of one server, or of one client, while all others and the host keep theirs.
//!
//! A process is started with the environment of a [`Clock`]. A small library is then loaded into it first, which answers in place
//! of the C library when the process asks for the time of day, and adds what the clock was set to. Monotonic clocks stay true. It needs no
//! rights, and reaches whatever asks the C library; a program that is linked statically, or makes the system call itself, does
//! not notice it, so whoever sets a clock must look whether it was.
//!
//! Asking for the time costs such a process a system call, about a tenth of a microsecond more than usual.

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

/// Where the interposed library finds the offset.
const VARIABLE: &str = "LOCKBENCH_CLOCK";

/// Whether clocks can be set on the system that this was built for.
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
    /// Puts the library into `folder`, which must be there as long as processes are started with its clocks.
    ///
    /// # Errors
    ///
    /// `Unsupported` on other systems than Linux on x86-64 and ARM64; else what the file system says.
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

    /// A new clock called `name`, which shows the true time.
    ///
    /// # Errors
    ///
    /// What the file system says; there is no clock of that name yet.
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
    /// What a process is to have in its environment, so that this is its clock.
    pub fn environment(&self) -> [(&'static str, OsString); 2] {
        [
            // Its own path may contain spaces or colons, which separate names here.
            (
                "LD_PRELOAD",
                format!("/proc/{}/fd/{}", std::process::id(), self.library.as_raw_fd()).into(),
            ),
            (VARIABLE, self.path.clone().into_os_string()),
        ]
    }

    /// From now on it shows the true time and `nanos` more (less, if negative). Processes see it with their next look.
    ///
    /// # Errors
    ///
    /// What the file system says.
    pub fn set(&self, nanos: i64) -> io::Result<()> {
        self.file.write_all_at(&nanos.to_ne_bytes(), 0)
    }
}
