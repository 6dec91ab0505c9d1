//! Pre-faults memory for the large arrays of holds.

use std::ffi::c_void;
use std::ops::Range;
use std::ptr::NonNull;

use nix::sys::mman::{MmapAdvise, madvise};

/// The assumed page size. If pages are larger, the kernel rejects the advice.
const PAGE: usize = 4096;

/// Faults in the pages of `places` with one system call, before they are first written.
///
/// Individual page faults take up to a quarter of the checking time, especially in a virtual
/// machine. If the kernel does not support the advice, pages are faulted in on first use as usual.
#[allow(unsafe_code, reason = "the advice gives memory to what has none yet, and changes no other")]
pub(crate) fn populate<T>(places: Range<*mut T>) {
    let begin = places.start.addr().next_multiple_of(PAGE);
    let bytes = places.end.addr().saturating_sub(begin) / PAGE * PAGE;
    if let Some(begin) = NonNull::new(places.start.cast::<c_void>().with_addr(begin))
        && bytes > 0
    {
        let _ = unsafe { madvise(begin, bytes, MmapAdvise::MADV_POPULATE_WRITE) };
    }
}
