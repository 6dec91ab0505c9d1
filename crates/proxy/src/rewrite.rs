//! Replaces the ports that servers announce in a byte stream, even if a port is split across reads.

use crate::adapter::Rewrite;
use crate::condition::Direction;

/// The length of every port that is rewritten.
const DIGITS: usize = 5;
/// The size of the version and the server id at the start of a ZooKeeper election greeting (the
/// first message of a connection). The length of the sender's address follows them.
const GREETING_HEAD: usize = 16;
/// The most bytes of the sender's address that are awaited.
const GREETING_MAX: usize = 256;

/// The byte sequences that precede a port in `MOVED`, `ASK`, `CLUSTER NODES`, `SLOTS` and `SHARDS`,
/// `ROLE`, `INFO`, and Sentinel's replies and events.
const BEFORE_PORT: [&[u8]; 8] = [
    b"127.0.0.1:",
    b"127.0.0.1 ",
    b"127.0.0.1\r\n:",
    b"127.0.0.1\r\n$5\r\n",
    b"\nport\r\n:",
    b"port\r\n$5\r\n",
    b",port=",
    b"\nmaster_port:",
];
/// How many forwarded bytes are kept for matching: at least the length of the longest entry of
/// [`BEFORE_PORT`].
const CONTEXT: usize = 16;

/// Applies a rule to one direction of one connection.
#[derive(Debug)]
pub(super) struct Rewriter<'a> {
    rule: &'a Rewrite,
    /// The last `sent` bytes that were forwarded, then those that are held back.
    buffer: Vec<u8>,
    sent: usize,
}

impl<'a> Rewriter<'a> {
    /// Creates a rewriter for `direction`; `None` if `rule` applies only to the other direction.
    pub(super) fn new(rule: &'a Rewrite, direction: Direction) -> Option<Self> {
        let applies = matches!(rule, Rewrite::Greeting(..)) == (direction == Direction::ToServer);
        applies.then_some(Self { rule, buffer: Vec::new(), sent: 0 })
    }

    /// Appends `piece`, and returns the rewritten bytes that can now be forwarded.
    pub(super) fn push(&mut self, piece: &[u8]) -> Vec<u8> {
        let buffer = &mut self.buffer;
        buffer.extend(piece);

        let mut end = buffer.len();
        match self.rule {
            Rewrite::Redirects(ports) => {
                // Hold back trailing digits: a reply never ends in a digit, so the rest of the
                // number is still to come.
                end -= buffer[self.sent..]
                    .iter()
                    .rev()
                    .take(DIGITS + 1)
                    .take_while(|byte| byte.is_ascii_digit())
                    .count();
                replace(buffer, self.sent..end, ports);
            }
            Rewrite::Greeting(real, proxy) if self.sent == 0 => match greeting_length(buffer) {
                Some(length) => replace(&mut buffer[..length], 0..length, &[(*real, *proxy)]),
                None => return Vec::new(),
            },
            // The greeting has been forwarded already.
            Rewrite::Greeting(..) => {}
        }

        let ready = buffer[self.sent..end].to_vec();
        self.sent = end.min(CONTEXT);
        buffer.drain(..end - self.sent);
        ready
    }
}

/// The length of the greeting at the start of `bytes`; `None` until all of it has arrived.
fn greeting_length(bytes: &[u8]) -> Option<usize> {
    let address_length = u32::from_be_bytes(*bytes.get(GREETING_HEAD..)?.first_chunk()?) as usize;
    let length = GREETING_HEAD + size_of::<u32>() + address_length.min(GREETING_MAX);
    (length <= bytes.len()).then_some(length)
}

/// Replaces each announced port that begins at an offset in `starts`. `ports` has pairs of a real
/// port and its proxy's.
fn replace(bytes: &mut [u8], starts: std::ops::Range<usize>, ports: &[(u16, u16)]) {
    for start in starts {
        let (before, rest) = bytes.split_at_mut(start);
        if rest.iter().take(DIGITS + 1).take_while(|byte| byte.is_ascii_digit()).count() == DIGITS
            && BEFORE_PORT.iter().any(|prefix| before.ends_with(prefix))
            && let Some((_, proxy)) =
                ports.iter().find(|(real, _)| real.to_string().as_bytes() == &rest[..DIGITS])
        {
            rest[..DIGITS].copy_from_slice(format!("{proxy:05}").as_bytes());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that `PORT` in `template` is rewritten and nothing else is, for every read size.
    fn check(rule: &Rewrite, direction: Direction, template: &str) {
        let input = template.replace("PORT", "12001");
        for size in 1..=input.len() {
            let mut rewriter = Rewriter::new(rule, direction).unwrap();
            let output =
                input.as_bytes().chunks(size).flat_map(|piece| rewriter.push(piece)).collect();
            assert_eq!(
                String::from_utf8(output).unwrap(),
                template.replace("PORT", "13002"),
                "reads of {size}"
            );
        }
    }

    #[test]
    fn redirects_are_rewritten_and_other_numbers_are_not() {
        for reply in [
            "-MOVED 12001 127.0.0.1:PORT\r\n-ASK 1 127.0.0.1:PORT\r\n",
            "*2\r\n$9\r\n127.0.0.1\r\n$5\r\nPORT\r\n",
            "*3\r\n:0\r\n:12001\r\n*2\r\n$9\r\n127.0.0.1\r\n:PORT\r\n",
            "lockbench 127.0.0.1 12002 127.0.0.1 PORT\r\n",
            "$4\r\nport\r\n$5\r\nPORT\r\n$5\r\n12001\r\n",
            "slave0:ip=127.0.0.1,port=PORT,offset=12001\r\n127.0.0.1:120010000\r\n",
        ] {
            check(&Rewrite::Redirects(vec![(12001, 13002)]), Direction::ToClient, reply);
        }
    }

    #[test]
    fn only_the_greeting_of_an_election_connection_is_rewritten() {
        let stream = format!("{}\x0f127.0.0.1:PORT7 127.0.0.1:12001", "\0".repeat(19));
        check(&Rewrite::Greeting(12001, 13002), Direction::ToServer, &stream);
    }
}
