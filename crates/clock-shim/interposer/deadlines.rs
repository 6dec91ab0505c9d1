//! Replaces libc's waits that end at a wall-clock time. A process computes such a deadline from its
//! shifted clock, but the kernel compares it with the real one. Without the correction, a step of an
//! hour would make every later wait an hour longer, or end it at once.

use core::ffi::{CStr, c_char, c_int, c_void};
use core::mem::transmute;
use core::ptr::{from_ref, null_mut};
use core::sync::atomic::{AtomicPtr, Ordering::Relaxed};

use crate::{Timespec, offset};

const RTLD_NEXT: isize = -1;

/// Later deadlines are wall-clock times, and earlier ones count from the boot. A condition variable
/// does not tell which clock it uses.
const UPTIME_MAX_SECONDS: i64 = 500_000_000;

#[link(name = "dl")]
unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> *mut c_void;
    fn dlvsym(handle: isize, name: *const c_char, version: *const c_char) -> *mut c_void;
}

/// The function `name` of libc, which `cache` keeps.
fn original(name: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
    let mut function = cache.load(Relaxed);
    if function.is_null() {
        // SAFETY: the arguments are C strings.
        unsafe {
            // Before glibc 2.36, `dlsym` finds the functions of an obsolete condition variable.
            function = dlvsym(RTLD_NEXT, name.as_ptr(), c"GLIBC_2.3.2".as_ptr());
            if function.is_null() {
                function = dlsym(RTLD_NEXT, name.as_ptr());
            }
        }
        cache.store(function, Relaxed);
    }
    function
}

/// `deadline` by the clock of the kernel. `None` if it needs no correction.
fn unshifted(deadline: &Timespec) -> Option<Timespec> {
    let offset = offset();
    (offset != 0 && deadline.seconds > UPTIME_MAX_SECONDS).then(|| deadline.plus(-offset))
}

/// Defines each function, whose arguments are those before its deadline, and after `;` the others.
macro_rules! waits {
    ($($name:ident($($before:ident: $first:ty),* $(; $after:ident: $last:ty)?))*) => {$(
        /// # Safety
        ///
        /// As for the libc function.
        #[unsafe(no_mangle)]
        pub unsafe extern "C" fn $name(
            $($before: $first,)* deadline: *const Timespec $(, $after: $last)?
        ) -> c_int {
            type Wait = unsafe extern "C" fn($($first,)* *const Timespec $(, $last)?) -> c_int;
            static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(null_mut());
            const NAME: &[u8] = concat!(stringify!($name), "\0").as_bytes();

            // SAFETY: the name ends with its only NUL, libc's function has this signature, and the
            // deadline is null or valid.
            unsafe {
                let name = CStr::from_bytes_with_nul_unchecked(NAME);
                let wait = transmute::<*mut c_void, Wait>(original(name, &ORIGINAL));
                let corrected = deadline.as_ref().and_then(unshifted);
                wait($($before,)* corrected.as_ref().map_or(deadline, from_ref) $(, $after)?)
            }
        }
    )*};
}

type Object = *mut c_void;

waits! {
    sem_timedwait(semaphore: Object)
    sem_clockwait(semaphore: Object, clock: c_int)
    pthread_cond_timedwait(condition: Object, mutex: Object)
    pthread_cond_clockwait(condition: Object, mutex: Object, clock: c_int)
    pthread_mutex_timedlock(mutex: Object)
    pthread_mutex_clocklock(mutex: Object, clock: c_int)
    pthread_rwlock_timedrdlock(lock: Object)
    pthread_rwlock_timedwrlock(lock: Object)
    pthread_rwlock_clockrdlock(lock: Object, clock: c_int)
    pthread_rwlock_clockwrlock(lock: Object, clock: c_int)
    clock_nanosleep(clock: c_int, flags: c_int; remaining: *mut Timespec)
}
