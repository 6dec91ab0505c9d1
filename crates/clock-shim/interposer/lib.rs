//! An `LD_PRELOAD` library that replaces libc's wall-clock functions and adds an offset, which
//! another process can change at any time. Monotonic clocks are unaffected.
//!
//! Reading the time does not allocate, look up symbols or take locks, because allocators do it
//! before libc is initialized. Until then it returns the real time.
#![no_std]

mod deadlines;

use core::ffi::{c_char, c_int, c_long, c_void};
use core::ptr::null_mut;
use core::sync::atomic::{AtomicI64, AtomicPtr, Ordering};

#[cfg(target_arch = "x86_64")]
const CLOCK_GETTIME: c_long = 228;
#[cfg(target_arch = "aarch64")]
const CLOCK_GETTIME: c_long = 113;

const CLOCK_REALTIME: c_int = 0;
const CLOCK_REALTIME_COARSE: c_int = 5;
const SECOND: i64 = 1_000_000_000;

const O_RDONLY: c_int = 0;
const O_CLOEXEC: c_int = 0o2_000_000;
const PROT_READ: c_int = 1;
const MAP_SHARED: c_int = 1;
const MAP_FAILED: *mut c_void = !0_usize as *mut c_void;

#[repr(C)]
pub struct Timespec {
    seconds: i64,
    nanos: c_long,
}

impl Timespec {
    /// The time that is `offset` nanoseconds later. An endless deadline stays endless.
    fn plus(&self, offset: i64) -> Self {
        let nanos = self.nanos + offset % SECOND;
        Self {
            seconds: self.seconds.saturating_add(offset / SECOND + nanos.div_euclid(SECOND)),
            nanos: nanos.rem_euclid(SECOND),
        }
    }
}

#[repr(C)]
pub struct Timeval {
    seconds: i64,
    micros: c_long,
}

#[link(name = "c")]
unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
    fn getenv(name: *const c_char) -> *const c_char;
    fn open(path: *const c_char, flags: c_int, ...) -> c_int;
    fn mmap(
        at: *mut c_void,
        length: usize,
        protection: c_int,
        flags: c_int,
        file: c_int,
        offset: i64,
    ) -> *mut c_void;
    fn close(file: c_int) -> c_int;
}

/// The offset in nanoseconds, in a memory-mapped file that the controller writes. Null if there is
/// none.
static OFFSET: AtomicPtr<AtomicI64> = AtomicPtr::new(null_mut());

#[used]
#[unsafe(link_section = ".init_array")]
static AT_START: extern "C" fn() = map;

/// Maps the file named by `LOCKBENCH_CLOCK`.
extern "C" fn map() {
    // SAFETY: the names are C strings; the file is at least eight bytes long, and stays mapped as
    // long as the process lives.
    unsafe {
        let path = getenv(c"LOCKBENCH_CLOCK".as_ptr());
        if path.is_null() {
            return;
        }

        let file = open(path, O_RDONLY | O_CLOEXEC);
        if file < 0 {
            return;
        }

        let mapped = mmap(null_mut(), 8, PROT_READ, MAP_SHARED, file, 0);
        close(file);
        if mapped != MAP_FAILED {
            OFFSET.store(mapped.cast(), Ordering::Release);
        }
    }
}

fn offset() -> i64 {
    // SAFETY: the pointer is null, or page-aligned and never unmapped.
    unsafe { OFFSET.load(Ordering::Acquire).as_ref() }
        .map_or(0, |offset| offset.load(Ordering::Relaxed))
}

/// The shifted wall-clock time, or -1 if the system call fails.
fn time_of_day() -> Result<Timespec, c_int> {
    let mut time = Timespec { seconds: 0, nanos: 0 };
    // SAFETY: it writes one timespec.
    let answer = unsafe { syscall(CLOCK_GETTIME, c_long::from(CLOCK_REALTIME), &raw mut time) };
    if answer != 0 {
        return Err(-1);
    }
    Ok(time.plus(offset()))
}

/// # Safety
///
/// `time` must point to a timespec, as for the libc function.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut Timespec) -> c_int {
    // SAFETY: the caller guarantees what the system call requires.
    let answer = unsafe { syscall(CLOCK_GETTIME, c_long::from(clock), time) };
    if answer == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) {
        // SAFETY: the kernel has just written to `time`, so it is valid.
        unsafe { *time = (*time).plus(offset()) };
    }
    answer as c_int
}

/// # Safety
///
/// `time` must be null or point to a timeval, as for the libc function.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn gettimeofday(time: *mut Timeval, _zone: *mut c_void) -> c_int {
    match time_of_day() {
        Ok(now) => {
            if !time.is_null() {
                // SAFETY: the caller guarantees that a non-null pointer is valid.
                unsafe { time.write(Timeval { seconds: now.seconds, micros: now.nanos / 1_000 }) };
            }
            0
        }
        Err(error) => error,
    }
}

/// # Safety
///
/// `seconds` must be null or point to a `time_t`, as for the libc function.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn time(seconds: *mut i64) -> i64 {
    let now = time_of_day().map_or(-1, |now| now.seconds);
    if !seconds.is_null() {
        // SAFETY: the caller guarantees that a non-null pointer is valid.
        unsafe { seconds.write(now) };
    }
    now
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {}
}
