//! The system calls of a seccomp filter with a listener. See `seccomp_unotify(2)`.
#![allow(
    unsafe_code,
    reason = "nix does not wrap seccomp, and libseccomp would need its C library"
)]

use std::io;
use std::os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd};

use nix::errno::Errno;
use nix::libc::{self, seccomp_notif, seccomp_notif_resp, sock_filter, sock_fprog};
use nix::sys::prctl::set_no_new_privs;

/// Gives the current thread the filter `program`, and returns its listener.
pub(super) fn install(program: &[sock_filter]) -> io::Result<OwnedFd> {
    set_no_new_privs()?;
    let program = sock_fprog {
        len: program.len().try_into().map_err(io::Error::other)?,
        filter: program.as_ptr().cast_mut(),
    };
    let install = |flags: libc::c_ulong| {
        // SAFETY: the kernel only reads the program, which outlives the call.
        Errno::result(unsafe {
            libc::syscall(
                libc::SYS_seccomp,
                libc::SECCOMP_SET_MODE_FILTER,
                flags,
                &raw const program,
            )
        })
    };

    // Without `SPEC_ALLOW`, older kernels slow a filtered process down with mitigations.
    let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // From Linux 5.19, a signal need not interrupt a call that is being decided.
    let listener = match install(flags | libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV) {
        Err(Errno::EINVAL) => install(flags)?,
        installed => installed?,
    };
    let listener = listener.try_into().map_err(io::Error::other)?;
    // SAFETY: the kernel has just opened this descriptor, and nothing else owns it.
    Ok(unsafe { OwnedFd::from_raw_fd(listener) })
}

/// The next call that waits for an answer.
pub(super) fn receive(listener: &OwnedFd) -> io::Result<seccomp_notif> {
    // SAFETY: the struct has only integers, and the request writes exactly this type.
    unsafe {
        let mut notice: seccomp_notif = std::mem::zeroed();
        Errno::result(libc::ioctl(
            listener.as_raw_fd(),
            libc::SECCOMP_IOCTL_NOTIF_RECV,
            &raw mut notice,
        ))?;
        Ok(notice)
    }
}

pub(super) fn is_waiting(listener: &OwnedFd, notice: &seccomp_notif) -> bool {
    // SAFETY: the request reads one `u64`.
    unsafe {
        libc::ioctl(listener.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_ID_VALID, &raw const notice.id)
            == 0
    }
}

/// Lets the call of `notice` proceed, or fails it. Errors are ignored, because a process that has
/// ended needs no answer.
pub(super) fn answer(listener: &OwnedFd, notice: &seccomp_notif, is_permitted: bool) {
    /// `SECCOMP_USER_NOTIF_FLAG_CONTINUE`, in the type of its field.
    const CONTINUE: u32 = 1;

    let mut response = seccomp_notif_resp { id: notice.id, val: 0, error: 0, flags: 0 };
    if is_permitted {
        response.flags = CONTINUE;
    } else {
        response.error = -libc::EACCES;
    }
    // SAFETY: the request reads exactly this type.
    unsafe { libc::ioctl(listener.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_SEND, &raw mut response) };
}
