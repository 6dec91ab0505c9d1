//! An `LD_PRELOAD` library that sends TCP connections for some addresses to ports on 127.0.0.1, and
//! lists the others. It reads these variables:
//!
//! - `LOCKBENCH_REDIRECTS`: words of the form `HOST,PORT,TARGET-PORT`. A client may resolve a name
//!   by itself, so a name matches its port on every host.
//! - `LOCKBENCH_REDIRECTED_SOCKETS`: lines of the form `TARGET-PORT,ENDING`, for the Unix sockets
//!   whose paths have that ending.
//! - `LOCKBENCH_HOSTS_FILE`: replaces `/etc/hosts` for clients that read it themselves, as Netty
//!   does.
//! - `LOCKBENCH_DIALLED`: a file that gets the first other address for each port, and unknown
//!   names.
//!
//! It also repeats a `connect` or a `listen` that a signal has aborted while it waited for the
//! connection filter. Programs expect no such failure.
#![no_std]

use core::ffi::{CStr, c_char, c_int, c_long, c_void};
use core::mem::transmute;
use core::net::{IpAddr, Ipv4Addr};
use core::ptr::null_mut;
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicPtr};

const OPENAT: c_long = if cfg!(target_arch = "x86_64") { 257 } else { 56 };
const AT_FDCWD: c_long = -100;
/// `O_WRONLY | O_APPEND | O_CLOEXEC`
const APPEND: c_int = 0o2_002_001;
const RTLD_NEXT: isize = -1;
const AF_UNIX: u16 = 1;
const AF_INET: u16 = 2;
const AF_INET6: u16 = 10;
const SOL_SOCKET: c_int = 1;
const SO_TYPE: c_int = 3;
const SOCK_STREAM: c_int = 1;
const IPPROTO_IPV6: c_int = 41;
const IPV6_V6ONLY: c_int = 26;
const IPPROTO_TCP: c_int = 6;
const TCP_NODELAY: c_int = 1;
const TCP_INFO: c_int = 11;
const TCP_CLOSE: u8 = 7;
const EINTR: c_int = 4;
const SOCK_CLOEXEC: c_int = 0o2_000_000;
const F_GETFD: c_int = 1;
const F_GETFL: c_int = 3;
const F_SETFL: c_int = 4;
const AI_NUMERICHOST: c_int = 4;

/// What redirected names resolve to. The kernel rejects a TCP connection to a multicast address, so
/// their other ports lead nowhere.
const STAND_IN: &CStr = c"239.255.76.66";

#[link(name = "c")]
#[link(name = "dl")]
unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
    fn dlsym(handle: isize, name: *const c_char) -> *mut c_void;
    fn __errno_location() -> *mut c_int;
    fn getenv(name: *const c_char) -> *const c_char;
    fn strdup(text: *const c_char) -> *mut c_char;
    fn dprintf(file: c_int, format: *const c_char, ...) -> c_int;
    fn close(file: c_int) -> c_int;
    #[link_name = "socket"]
    fn open_socket(family: c_int, kind: c_int, protocol: c_int) -> c_int;
    fn fcntl(file: c_int, command: c_int, ...) -> c_int;
    fn dup3(from: c_int, to: c_int, flags: c_int) -> c_int;
    fn inet_ntop(family: c_int, address: *const u8, text: *mut c_char, size: u32) -> *const c_char;
    fn getsockopt(
        socket: c_int,
        level: c_int,
        name: c_int,
        value: &mut c_int,
        size: &mut u32,
    ) -> c_int;
    fn setsockopt(socket: c_int, level: c_int, name: c_int, value: &c_int, size: u32) -> c_int;
}

static REDIRECTS: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
static SOCKETS: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
static HOSTS_FILE: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
static DIALLED: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
/// The ports that were listed. Port 0 stands for a name.
static LISTED: [AtomicBool; 1 << 16] = [const { AtomicBool::new(false) }; 1 << 16];

#[used]
#[unsafe(link_section = ".init_array")]
static AT_START: extern "C" fn() = copy_variables;

/// Copies the variables at start-up, because a server may overwrite its environment with its
/// process title.
extern "C" fn copy_variables() {
    for (name, copy) in [
        (c"LOCKBENCH_REDIRECTS", &REDIRECTS),
        (c"LOCKBENCH_REDIRECTED_SOCKETS", &SOCKETS),
        (c"LOCKBENCH_HOSTS_FILE", &HOSTS_FILE),
        (c"LOCKBENCH_DIALLED", &DIALLED),
    ] {
        // SAFETY: the name is a C string, and so is a value that is not null.
        unsafe {
            let value = getenv(name.as_ptr());
            if !value.is_null() {
                copy.store(strdup(value), Relaxed);
            }
        }
    }
}

/// # Safety
///
/// `pointer` must be null or a C string that outlives the result.
unsafe fn text<'a>(pointer: *const c_char) -> &'a str {
    // SAFETY: as the caller guarantees.
    if pointer.is_null() { "" } else { unsafe { CStr::from_ptr(pointer) }.to_str().unwrap_or("") }
}

/// One word of `LOCKBENCH_REDIRECTS`.
struct Rule {
    host: &'static str,
    /// `None` if `host` is a name.
    ip: Option<IpAddr>,
    port: u16,
    target: u16,
}

fn rules() -> impl Iterator<Item = Rule> {
    // SAFETY: the copy is never freed.
    unsafe { text(REDIRECTS.load(Relaxed)) }.split(' ').filter_map(|word| {
        let mut parts = word.split(',');
        let host = parts.next()?;
        let port = parts.next()?.parse().ok()?;
        let target = parts.next()?.parse().ok()?;
        Some(Rule { host, ip: host.parse().ok().map(canonical), port, target })
    })
}

/// Maps all spellings of an address to one value. `::1` and the unspecified addresses become
/// 127.0.0.1.
fn canonical(ip: IpAddr) -> IpAddr {
    let ip = ip.to_canonical();
    if ip.is_unspecified() || ip.is_ipv6() && ip.is_loopback() {
        Ipv4Addr::LOCALHOST.into()
    } else {
        ip
    }
}

/// Appends `host` and `port` to the file `LOCKBENCH_DIALLED`, once for each port.
///
/// # Safety
///
/// `host` must be a C string.
unsafe fn list(host: *const c_char, port: u16) {
    if LISTED[usize::from(port)].swap(true, Relaxed) {
        return;
    }
    // SAFETY: the kernel rejects a null path, and the arguments fit the format.
    unsafe {
        let file = open64(DIALLED.load(Relaxed), APPEND, 0);
        if file >= 0 {
            dprintf(file, c"%s %d\n".as_ptr(), host, c_int::from(port));
            close(file);
        }
    }
}

type Connect = unsafe extern "C" fn(c_int, *const u8, u32) -> c_int;

/// Whether a call that has just returned `result` was interrupted by a signal.
fn is_interrupted(result: c_int) -> bool {
    // SAFETY: each thread has a valid `errno`.
    result < 0 && unsafe { *__errno_location() } == EINTR
}

/// Whether `socket` has begun a TCP handshake.
fn has_begun(socket: c_int) -> bool {
    let mut info = 0;
    // SAFETY: the kernel writes at most four bytes, of which the first is the state.
    let is_tcp = unsafe { getsockopt(socket, IPPROTO_TCP, TCP_INFO, &mut info, &mut 4) } == 0;
    is_tcp && info.to_ne_bytes()[0] != TCP_CLOSE
}

/// Calls the `connect` of the C library. `EINTR` promises that the connection is still being made,
/// so a call that was interrupted before it began is repeated.
///
/// # Safety
///
/// `address` must have `length` bytes.
unsafe fn dial(socket: c_int, address: *const u8, length: u32) -> c_int {
    // SAFETY: the next `connect` has this signature.
    unsafe {
        let next: Connect = transmute(dlsym(RTLD_NEXT, c"connect".as_ptr()));
        loop {
            let result = next(socket, address, length);
            if !is_interrupted(result) || has_begun(socket) {
                return result;
            }
        }
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn listen(socket: c_int, backlog: c_int) -> c_int {
    // SAFETY: the next `listen` has this signature.
    let next: extern "C" fn(c_int, c_int) -> c_int =
        unsafe { transmute(dlsym(RTLD_NEXT, c"listen".as_ptr())) };
    loop {
        let result = next(socket, backlog);
        if !is_interrupted(result) {
            return result;
        }
    }
}

/// The port that takes the place of the Unix socket in this `sockaddr_un`.
fn target_of_socket(address: &[u8]) -> Option<u16> {
    let path = address.get(2..)?.split(|byte| *byte == 0).next()?;
    // SAFETY: the copy is never freed.
    let mut entries = unsafe { text(SOCKETS.load(Relaxed)) }.split('\n');
    entries.find_map(|entry| {
        let (target, ending) = entry.split_once(',')?;
        if path.ends_with(ending.as_bytes()) { target.parse().ok() } else { None }
    })
}

/// Puts a TCP connection to `port` on 127.0.0.1 in the place of the Unix socket `unix`.
fn replace_socket(unix: c_int, port: u16) -> c_int {
    let mut address = [0_u8; 16];
    address[..2].copy_from_slice(&AF_INET.to_ne_bytes());
    address[2..4].copy_from_slice(&port.to_be_bytes());
    address[4..8].copy_from_slice(&Ipv4Addr::LOCALHOST.octets());

    // SAFETY: the address has the given length, and the other calls take only descriptors and
    // flags.
    unsafe {
        let tcp = open_socket(AF_INET.into(), SOCK_STREAM | SOCK_CLOEXEC, 0);
        if tcp < 0 {
            return -1;
        }
        // The new socket is still blocking, so it is connected on return, as a Unix socket would
        // be.
        let mut result = dial(tcp, address.as_ptr(), 16);
        if result == 0 {
            setsockopt(tcp, IPPROTO_TCP, TCP_NODELAY, &1, 4);
            fcntl(tcp, F_SETFL, fcntl(unix, F_GETFL));
            let flags = if fcntl(unix, F_GETFD) == 0 { 0 } else { SOCK_CLOEXEC };
            result = dup3(tcp, unix, flags).min(0);
        }
        close(tcp);
        result
    }
}

/// # Safety
///
/// As for the libc function.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn connect(socket: c_int, address: *const u8, length: u32) -> c_int {
    // SAFETY: `address` has `length` bytes.
    unsafe {
        // For anything but a stream socket, the copy stays zero and matches no family below.
        let mut copy = [0_u8; 28];
        let mut kind = 0;
        getsockopt(socket, SOL_SOCKET, SO_TYPE, &mut kind, &mut 4);
        if kind == SOCK_STREAM && !address.is_null() {
            address.copy_to(copy.as_mut_ptr(), copy.len().min(length as usize));
        }
        let family = u16::from_ne_bytes([copy[0], copy[1]]);
        let port = u16::from_be_bytes([copy[2], copy[3]]);

        if family == AF_UNIX
            && let Some(target) =
                target_of_socket(core::slice::from_raw_parts(address, length as usize))
        {
            return replace_socket(socket, target);
        }

        // Read the address in its IPv6 form, of which an IPv4 address is the last four bytes.
        let (place, skipped) = match family {
            AF_INET => (4..8, 12),
            AF_INET6 => (8..24, 0),
            _ => return dial(socket, address, length),
        };
        let loopback = Ipv4Addr::LOCALHOST.to_ipv6_mapped().octets();
        let mut octets = loopback;
        octets[skipped..].copy_from_slice(&copy[place.clone()]);
        let ip = canonical(octets.into());

        let Some(rule) =
            rules().find(|rule| rule.port == port && rule.ip.is_none_or(|own| own == ip))
        else {
            let mut shown = [0; 46];
            list(inet_ntop(AF_INET6.into(), octets.as_ptr(), shown.as_mut_ptr(), 46), port);
            return dial(socket, address, length);
        };

        // An IPv6 socket reaches 127.0.0.1 as a mapped address, which `IPV6_V6ONLY` would forbid.
        copy[2..4].copy_from_slice(&rule.target.to_be_bytes());
        copy[place].copy_from_slice(&loopback[skipped..]);
        setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &0, 4);
        dial(socket, copy.as_ptr(), length.min(28))
    }
}

/// # Safety
///
/// As for the libc function. The first field of `hints` has its flags.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getaddrinfo(
    name: *const c_char,
    service: *const c_char,
    hints: *const c_int,
    found: *mut c_void,
) -> c_int {
    // SAFETY: the pointers are null or valid, and the next `getaddrinfo` has this signature.
    unsafe {
        let next: unsafe extern "C" fn(
            *const c_char,
            *const c_char,
            *const c_int,
            *mut c_void,
        ) -> c_int = transmute(dlsym(RTLD_NEXT, c"getaddrinfo".as_ptr()));

        let is_lookup =
            !name.is_null() && hints.as_ref().is_none_or(|flags| flags & AI_NUMERICHOST == 0);
        if is_lookup
            && rules().any(|rule| rule.ip.is_none() && rule.host.eq_ignore_ascii_case(text(name)))
        {
            return next(STAND_IN.as_ptr(), service, hints, found);
        }

        let error = next(name, service, hints, found);
        if is_lookup && error != 0 {
            list(name, text(service).parse().unwrap_or(0));
        }
        error
    }
}

/// Allocators open files before symbols can be looked up, so this makes the system call itself.
///
/// # Safety
///
/// As for the libc function, whose optional argument is passed like a fixed one on both platforms.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn open64(path: *const c_char, flags: c_int, mode: u32) -> c_int {
    let hosts = HOSTS_FILE.load(Relaxed).cast_const();
    // SAFETY: `path` is null or a C string.
    unsafe {
        let path = if !hosts.is_null() && text(path) == "/etc/hosts" { hosts } else { path };
        syscall(OPENAT, AT_FDCWD, path, c_long::from(flags), c_long::from(mode)) as c_int
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {}
}
