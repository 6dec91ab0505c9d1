//! Simulates the expiry of another client's session on a managed ZooKeeper server: resumes the
//! session, as its client would after a disconnect, and closes it.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use text::message::text;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::backends::zookeeper::four_letter_words::PATIENCE;

/// The sessions in a `cons` reply whose clients connect from one of `ports`.
pub(crate) fn sessions(answer: &str, ports: &BTreeSet<u16>) -> Vec<i64> {
    let session = |line: &str| {
        let (client, fields) = line.trim().split_once('[')?;
        let port = client.rsplit_once(':')?.1.parse().ok()?;
        let number = fields.split_once("sid=0x")?.1.split(',').next()?;
        // The top bit may be set, because the high bits hold the id of the server that created the
        // session.
        let number = u64::from_str_radix(number, 16).ok()?.cast_signed();
        ports.contains(&port).then_some(number)
    };
    answer.lines().filter_map(session).collect()
}

/// Ends `session`, whose client is connected to the server at `address`. Fails if the server
/// refuses or the session survives.
pub(crate) async fn evict(address: &str, session: i64) -> Result<()> {
    let evicting = async {
        let (mut stream, alive) = take_over(address, session).await?;
        ensure!(
            alive,
            text!("zookeeper-unknown-session", address, session = format_args!("{session:#x}"))
        );

        stream.write_all(&CLOSE).await?;
        frame(&mut stream).await?;

        let (_, alive) = take_over(address, session).await?;
        ensure!(
            !alive,
            text!("zookeeper-session-survived", session = format_args!("{session:#x}"))
        );
        Ok(())
    };
    timeout(PATIENCE, evicting).await?
}

/// A close-session request: xid 1, opcode -11.
const CLOSE: [u8; 12] = [0, 0, 0, 8, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xf5];

/// Connects as the client of `session`, and also returns whether the session is still alive.
async fn take_over(address: &str, session: i64) -> Result<(TcpStream, bool)> {
    let mut stream = TcpStream::connect(address).await?;
    let mut request = vec![0, 0, 0, 44]; // Length of the rest.
    request.extend([0; 12]); // Protocol version and last seen transaction id.
    request.extend(10_000_i32.to_be_bytes()); // Timeout in milliseconds.
    request.extend(session.to_be_bytes());
    request.extend(16_i32.to_be_bytes()); // Length of the password.
    request.extend(password(session));
    stream.write_all(&request).await?;

    let answer = frame(&mut stream).await?;
    // The negotiated timeout follows the version, and is zero for an expired session.
    let alive = answer.get(4..8).is_some_and(|granted| granted != [0; 4]);
    Ok((stream, alive))
}

/// Reads the next frame from the server.
async fn frame(stream: &mut TcpStream) -> Result<Vec<u8>> {
    let length = stream.read_u32().await?;
    ensure!(length < 4096, "not a ZooKeeper response");
    let mut frame = vec![0; length as usize];
    stream.read_exact(&mut frame).await?;
    Ok(frame)
}

/// The session password, which every ZooKeeper server derives from the session id: the first bytes
/// of `java.util.Random`.
fn password(session: i64) -> [u8; 16] {
    const MULTIPLIER: u64 = 0x5_DEEC_E66D;
    const MASK: u64 = (1 << 48) - 1;
    let mut state = (session.cast_unsigned() ^ 0xB341_5C00 ^ MULTIPLIER) & MASK;
    let mut password = [0; 16];
    for word in password.as_chunks_mut::<4>().0 {
        state = (state.wrapping_mul(MULTIPLIER) + 0xB) & MASK;
        let bytes = (state >> 16).to_le_bytes();
        word.copy_from_slice(&bytes[..4]);
    }
    password
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_are_selected_by_client_port() {
        let answer = " /127.0.0.1:40001[1](queued=0,recved=4,sent=4,sid=0x100001a2b3c0000,lop=PING)\n \
                      /127.0.0.1:40002[1](queued=0,recved=4,sent=4,sid=0xf00001a2b3c0001,lop=PING)\n \
                      /127.0.0.1:40003[0](queued=0,recved=1,sent=0)\n\n";
        let of = |ports: &[u16]| sessions(answer, &ports.iter().copied().collect());
        assert_eq!(of(&[40_001, 40_003]), [0x100_001a_2b3c_0000]);
        assert_eq!(of(&[40_003]), [0; 0]);
    }
}
