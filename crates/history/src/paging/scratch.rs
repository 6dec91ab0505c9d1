//! The scratch files of one check, and the limit on how much of them is resident.

use std::cell::RefCell;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};
use std::time::Duration;
use std::{io, thread};

use memmap2::{MmapRaw, UncheckedAdvice};
use nix::fcntl::posix_fallocate;

/// The size up to which an array stays in memory, and by which its file grows.
const BATCH_BYTES: usize = 16 << 20;
/// How much of the files may become resident before all of it is returned to the kernel.
const RESIDENT_KIB: u64 = 128 << 10;
/// How often the resident size is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

thread_local! {
    static CURRENT: RefCell<Option<Arc<Scratch>>> = const { RefCell::new(None) };
}

/// A place for scratch files. They have no name, so they vanish however the process ends.
pub struct Scratch {
    directory: PathBuf,
    pub(super) batch_bytes: usize,
    /// The maps to evict. The references are weak, so that a dropped array frees its file.
    maps: Mutex<Vec<Weak<MmapRaw>>>,
    /// Starts the eviction thread when the first file is mapped.
    evicting: Once,
}

impl Scratch {
    pub fn new(directory: &Path) -> Arc<Self> {
        Self::with_batch(directory, BATCH_BYTES)
    }

    pub fn with_batch(directory: &Path, batch_bytes: usize) -> Arc<Self> {
        let directory = directory.to_owned();
        Arc::new(Self { directory, batch_bytes, maps: Mutex::default(), evicting: Once::new() })
    }

    /// Where the arrays of this thread go; `None` if they stay in memory.
    pub(super) fn current() -> Option<Arc<Self>> {
        CURRENT.with_borrow(Clone::clone)
    }

    /// Runs `work` with `scratch` as the place for the arrays of this thread.
    pub fn enter<T>(scratch: Option<Arc<Self>>, work: impl FnOnce() -> T) -> T {
        let outer = CURRENT.replace(scratch);
        let result = work();
        CURRENT.set(outer);
        result
    }

    /// Creates an empty file. A run on a read-only file system uses the temporary directory.
    pub(super) fn file(&self) -> io::Result<File> {
        tempfile::tempfile_in(&self.directory).or_else(|_| tempfile::tempfile())
    }

    /// Grows `file` from `from` to `to` bytes and maps it. The space is reserved, because a write
    /// to the map of a full disk would kill the process.
    pub(super) fn map(
        self: &Arc<Self>,
        file: &File,
        (from, to): (usize, usize),
    ) -> io::Result<Arc<MmapRaw>> {
        let offset = |bytes: usize| bytes.try_into().map_err(io::Error::other);
        posix_fallocate(file, offset(from)?, offset(to - from)?)?;
        let map = Arc::new(MmapRaw::map_raw(file)?);

        let mut maps = self.maps.lock().unwrap_or_else(PoisonError::into_inner);
        maps.retain(|map| map.strong_count() > 0);
        maps.push(Arc::downgrade(&map));

        let scratch = Arc::downgrade(self);
        self.evicting.call_once(|| drop(thread::spawn(move || evict_while_in_use(&scratch))));
        Ok(map)
    }

    /// Removes all pages of the files from this process. The kernel keeps them in its cache while
    /// it has memory to spare.
    #[allow(unsafe_code, reason = "a shared map of a file has the same contents after the advice")]
    fn evict(&self) {
        let maps = self.maps.lock().unwrap_or_else(PoisonError::into_inner).clone();
        for map in maps.iter().filter_map(Weak::upgrade) {
            let _ = unsafe { map.unchecked_advise(UncheckedAdvice::DontNeed) };
        }
    }
}

/// Until `scratch` is dropped, evicts its pages whenever the resident file memory of the process is
/// more than [`RESIDENT_KIB`] above its lowest value. Checkers read arrays in order, so they seldom
/// return to an evicted page.
fn evict_while_in_use(scratch: &Weak<Scratch>) {
    let mut lowest = u64::MAX;
    while let Some((scratch, resident)) = scratch.upgrade().zip(resident_file_kib()) {
        lowest = lowest.min(resident);
        if resident - lowest > RESIDENT_KIB {
            scratch.evict();
        }
        thread::park_timeout(POLL_INTERVAL);
    }
}

/// The resident size of all file mappings of this process.
fn resident_file_kib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    status.split_once("RssFile:")?.1.split_whitespace().next()?.parse().ok()
}
