//! Writes Redis commands. The client library formats each length twice, which is a tenth of the
//! work of a lock operation.

use redis::{Arg, Cmd};

/// Appends `command` to `buffer` in RESP.
pub(super) fn encode(command: &Cmd, buffer: &mut Vec<u8>) {
    header(b'*', command.args_iter().len(), buffer);
    for argument in command.args_iter() {
        let bytes = if let Arg::Simple(bytes) = argument { bytes } else { b"0" };
        header(b'$', bytes.len(), buffer);
        buffer.extend_from_slice(bytes);
        buffer.extend_from_slice(b"\r\n");
    }
}

fn header(kind: u8, length: usize, buffer: &mut Vec<u8>) {
    match u8::try_from(length) {
        Ok(short @ 0..10) => buffer.extend([kind, b'0' + short, b'\r', b'\n']),
        Ok(short @ 10..100) => {
            buffer.extend([kind, b'0' + short / 10, b'0' + short % 10, b'\r', b'\n']);
        }
        _ => buffer.extend(format!("{}{length}\r\n", char::from(kind)).bytes()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_the_bytes_that_the_library_sends() {
        for length in [0, 1, 9, 10, 99, 100, 255, 256, 1000] {
            let mut command = redis::cmd("ECHO");
            let mut buffer = Vec::new();
            command.cursor_arg(0).arg(vec!["x".repeat(length); length]);
            encode(&command, &mut buffer);
            assert_eq!(buffer, command.get_packed_command(), "{length}");
        }
    }
}
