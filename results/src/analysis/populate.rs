//! Gets memory from the system for the little that a judge has in millions.

use std::ffi::c_void;
use std::ops::Range;
use std::ptr::NonNull;

use nix::sys::mman::{MmapAdvise, madvise};

/// Bytes of a page; where they are larger, the system refuses the advice.
const PAGE: usize = 4096;

/// Asks for the pages of `places`, which are about to be written for the first time, all at once.
///
/// One by one, as each is touched, they take up to a quarter of the time that judging takes, most of all in a virtual
/// machine. Where the system does not know how, they come one by one as ever.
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
