//! Parses Redis replies.
//!
//! Locks mostly receive the same few short replies, which a fast path matches by their bytes. All
//! others go to the client library's complete but slower parser.

use std::io::{self, ErrorKind, Read};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use redis::{Parser, RedisResult, Value};
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf};
use tokio::net::TcpStream;

/// The initial buffer size. Most replies are much shorter.
const BUFFER_SIZE: usize = 4096;

/// Reads the replies of one server in order.
pub(crate) struct ReplyReader {
    /// Bytes received but not parsed yet.
    buffered: Vec<u8>,
    parser: Parser,
    /// Whether the library's parser may still have buffered bytes.
    parsing: bool,
    /// Bytes that the parser has read for the current reply.
    size: usize,
}

impl ReplyReader {
    pub(crate) fn new() -> Self {
        Self {
            buffered: Vec::with_capacity(BUFFER_SIZE),
            parser: Parser::new(),
            parsing: false,
            size: 0,
        }
    }

    /// Polls for the next complete reply.
    pub(crate) fn poll_next(
        &mut self,
        stream: &mut TcpStream,
        cx: &mut Context<'_>,
    ) -> Poll<RedisResult<Value>> {
        if !self.parsing {
            if self.buffered.is_empty() {
                ready!(self.poll_read(stream, cx))?;
            }
            if let Some((answer, length)) = parse_short(&self.buffered) {
                self.buffered.drain(..length);
                return Poll::Ready(Ok(answer));
            }
            self.parsing = true;
        }

        let mut incoming = Incoming {
            buffered: &mut self.buffered,
            stream,
            cx,
            would_block: false,
            size: &mut self.size,
        };
        match self.parser.parse_value(&mut incoming) {
            // The reply is incomplete.
            Err(_) if incoming.would_block => Poll::Pending,
            answer => {
                self.size = 0;
                Poll::Ready(answer)
            }
        }
    }

    fn poll_read(&mut self, stream: &mut TcpStream, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match ready!(pin!(stream.read_buf(&mut self.buffered)).poll(cx))? {
            0 => Poll::Ready(Err(ErrorKind::UnexpectedEof.into())),
            _ => Poll::Ready(Ok(())),
        }
    }

    /// Returns to the fast path. Call it only when all requests are answered, so that the parser's
    /// buffer is empty.
    pub(crate) fn resume_fast_path(&mut self) {
        self.parsing = false;
    }
}

/// Parses the first reply if it is a common short one, and returns it with its length.
fn parse_short(bytes: &[u8]) -> Option<(Value, usize)> {
    match bytes {
        [b'+', b'O', b'K', b'\r', b'\n', ..] => Some((Value::Okay, 5)),
        [b'$', b'-', b'1', b'\r', b'\n', ..] => Some((Value::Nil, 5)),
        [b':', digit @ b'0'..=b'9', b'\r', b'\n', ..] => {
            Some((Value::Int((digit - b'0').into()), 4))
        }
        _ => None,
    }
}

/// Adapts the buffer and the socket to the parser's blocking `Read`.
struct Incoming<'a, 'b> {
    buffered: &'a mut Vec<u8>,
    stream: &'a mut TcpStream,
    cx: &'a mut Context<'b>,
    /// Whether a read would have blocked.
    would_block: bool,
    size: &'a mut usize,
}

impl Read for Incoming<'_, '_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !self.buffered.is_empty() {
            let length = Read::read(&mut &self.buffered[..], buffer)?;
            self.buffered.drain(..length);
            return Ok(length);
        }

        let mut buffer = ReadBuf::new(buffer);
        match Pin::new(&mut *self.stream).poll_read(self.cx, &mut buffer) {
            Poll::Ready(read) => {
                *self.size += buffer.filled().len();
                read.and_then(|()| crate::net::stream::check_reply_size(*self.size))
                    .map(|()| buffer.filled().len())
            }
            Poll::Pending => {
                self.would_block = true;
                Err(ErrorKind::WouldBlock.into())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpListener;
    use tokio::task::yield_now;

    use super::*;

    const SENT: &[u8] =
        b"+OK\r\n:1\r\n$-1\r\n+PONG\r\n:0\r\n*2\r\n:7\r\n$2\r\n\r\n\r\n:12\r\n+OK\r\n";

    fn expected() -> Vec<Value> {
        let array = Value::Array(vec![Value::Int(7), Value::BulkString(b"\r\n".to_vec())]);
        let pong = Value::SimpleString("PONG".to_owned());
        let one = Value::Int(1);
        let none = Value::Int(0);
        let twelve = Value::Int(12);
        vec![Value::Okay, one, Value::Nil, pong, none, array, twelve, Value::Okay]
    }

    proptest::proptest! {
        #[test]
        fn the_fast_path_agrees_with_the_library_on_every_prefix(
            reply in r"(\+OK[A-Z]?|\$-1|:-?[0-9]{1,2}|\$1\r\n[a-z]|-ERR x)\r\n",
            rest in r"[+:$OK0-9\r\n-]{0,6}",
        ) {
            let bytes = format!("{reply}{rest}").into_bytes();
            for end in 0..=bytes.len() {
                if let Some(parsed) = parse_short(&bytes[..end]) {
                    let expected = redis::parse_redis_value(&bytes[..end]).unwrap();
                    proptest::prop_assert_eq!(parsed, (expected, reply.len()));
                }
            }
        }
    }

    #[tokio::test]
    async fn replies_parse_the_same_at_every_split() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (mut server, _) = listener.accept().await.unwrap();
        server.set_nodelay(true).unwrap();
        let mut answers = ReplyReader::new();

        for cut in 0..SENT.len() {
            let send = async {
                for piece in [&SENT[..cut], &SENT[cut..]] {
                    server.write_all(piece).await.unwrap();
                    // Best effort to let the reader run between the pieces.
                    yield_now().await;
                    yield_now().await;
                }
            };
            let read = async {
                let mut seen = Vec::new();
                while seen.len() < expected().len() {
                    seen.push(poll_fn(|cx| answers.poll_next(&mut stream, cx)).await.unwrap());
                }
                seen
            };
            let ((), seen) = tokio::join!(send, read);
            assert_eq!(seen, expected(), "cut after {cut} bytes");
            answers.resume_fast_path();
        }

        drop(server);
        assert!(poll_fn(|cx| answers.poll_next(&mut stream, cx)).await.is_err());
    }
}
