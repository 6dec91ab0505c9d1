//! The BPF program that the kernel runs for each system call of a filtered process.

use std::io;

use nix::libc::{self, c_long, sock_filter};

/// What happens to the ways of connecting that a listener cannot follow.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Strictness {
    /// Such calls are allowed.
    Partial,
    /// `io_uring`, TCP Fast Open and the calls of other architectures fail, as on a kernel without
    /// them.
    Complete,
}

/// The `AUDIT_ARCH` of this build.
const ARCHITECTURE: Option<u32> = if cfg!(target_arch = "x86_64") {
    Some(0xc000_003e)
} else if cfg!(all(target_arch = "aarch64", target_endian = "little")) {
    Some(0xc000_00b7)
} else {
    None
};

/// The calls of the x32 ABI have the architecture of x86-64, and numbers from this one.
const X32: u32 = 0x4000_0000;

/// Offsets in `seccomp_data`. An argument has eight bytes, the lower half first.
const AT_NUMBER: u32 = 0;
const AT_ARCHITECTURE: u32 = 4;
const AT_ARGUMENTS: u32 = 16;

/// The calls that connect if they have `MSG_FASTOPEN`, with the position of their flags.
const SENDS: [(c_long, u32); 3] =
    [(libc::SYS_sendto, 3), (libc::SYS_sendmsg, 2), (libc::SYS_sendmmsg, 3)];

/// An instruction with the operand `value`. A conditional jump skips `if_true` instructions if its
/// test holds, and `if_false` instructions otherwise.
fn instruction(code: u32, value: u32, [if_true, if_false]: [u8; 2]) -> sock_filter {
    sock_filter {
        code: code.try_into().expect("codes have 16 bits"),
        jt: if_true,
        jf: if_false,
        k: value,
    }
}

fn load(offset: u32) -> sock_filter {
    instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset, [0, 0])
}

fn finish(action: u32) -> sock_filter {
    instruction(libc::BPF_RET, action, [0, 0])
}

const fn failure(error: i32) -> u32 {
    libc::SECCOMP_RET_ERRNO | error.cast_unsigned()
}

/// Runs the next `count` instructions only if the loaded word passes `test` against `value`.
fn when(test: u32, value: u32, count: u8) -> sock_filter {
    instruction(libc::BPF_JMP | test, value, [0, count])
}

fn when_call(number: c_long, count: u8) -> sock_filter {
    when(libc::BPF_JEQ, number.try_into().expect("the numbers of calls are small"), count)
}

pub(super) fn build(strictness: Strictness) -> io::Result<Vec<sock_filter>> {
    let architecture = ARCHITECTURE.ok_or_else(|| io::Error::other(std::env::consts::ARCH))?;
    let is_complete = strictness == Strictness::Complete;
    let unfollowed = if is_complete { failure(libc::ENOSYS) } else { libc::SECCOMP_RET_ALLOW };

    let mut program = vec![
        load(AT_ARCHITECTURE),
        instruction(libc::BPF_JMP | libc::BPF_JEQ, architecture, [1, 0]),
        finish(unfollowed),
        load(AT_NUMBER),
        when(libc::BPF_JGE, X32, 1),
        finish(unfollowed),
        when_call(libc::SYS_io_uring_setup, 1),
        finish(unfollowed),
    ];

    for number in [libc::SYS_connect, libc::SYS_listen] {
        program.extend([when_call(number, 1), finish(libc::SECCOMP_RET_USER_NOTIF)]);
    }
    if is_complete {
        for (number, position) in SENDS {
            program.extend([
                when_call(number, 4),
                load(AT_ARGUMENTS + 8 * position),
                when(libc::BPF_JSET, libc::MSG_FASTOPEN.cast_unsigned(), 1),
                finish(failure(libc::EOPNOTSUPP)),
                finish(libc::SECCOMP_RET_ALLOW),
            ]);
        }
    }

    program.push(finish(libc::SECCOMP_RET_ALLOW));
    Ok(program)
}
