//! One connection through a tap: it splits the bytes into requests and replies, records them, and
//! applies the effect of the trap.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use history::timeline::Kind;
use history::timeline::meaning::{Access, Meaning, SignOfNoEffect};

use super::decoding::{Decoder, Decoding};
use super::observer::{Content, Observed};
use super::view::View;
use super::{Effect, Tap, mysql, rejection};
use crate::condition::Direction;
use crate::resp::Frame;

/// The commands that maintain a connection or discover servers. They include all that carry
/// credentials.
const HOUSEKEEPING: [&str; 16] = [
    "ACL", "AUTH", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO", "MIGRATE",
    "PING", "QUIT", "READONLY", "ROLE", "SELECT", "SENTINEL",
];

/// A frame that is longer than this ends the decoding of its connection.
const FRAME_MAX: usize = 1 << 20;

/// The number that the next connection gets, in any tap.
static CONNECTIONS: AtomicU64 = AtomicU64::new(0);

/// A Redis command that waits for its reply.
#[derive(Debug)]
struct Unanswered {
    is_recorded: bool,
    sign_of_no_effect: Option<SignOfNoEffect>,
    view: View,
}

/// The state that a tap keeps for one connection.
#[derive(Debug)]
pub(crate) struct Conversation {
    tap: Arc<Tap>,
    connection: u64,
    /// The Redis database that the client has selected.
    database: u32,
    /// Edits the first bytes that the server sends.
    edit_greeting: Option<fn(&mut [u8])>,
    /// Whether the observer ignored the latest request that is not RESP. Its reply is then ignored
    /// too.
    ignored: bool,
    /// The direction of the latest bytes. A round trip begins when it turns to the server.
    direction: Direction,
    /// The bytes of the incomplete request, which are not forwarded yet.
    request: Vec<u8>,
    /// The bytes of the incomplete reply, which are not forwarded yet.
    reply: Vec<u8>,
    /// Whether the protocol is not RESP, or a peer has broken it.
    opaque: bool,
    decoder: Decoder,
    /// Whether a Redis `MULTI` is open. The decoder tracks SQL transactions.
    in_transaction: bool,
    unanswered: VecDeque<Unanswered>,
    /// What happens to the next reply.
    reply_effect: Option<Effect>,
    /// The request that [`Effect::Strand`] has caught.
    stranded: Option<Vec<u8>>,
}

impl Conversation {
    pub(crate) fn new(tap: Arc<Tap>) -> Self {
        Self {
            opaque: tap.decoding != Decoding::Resp,
            decoder: Decoder::new(tap.decoding, tap.view()),
            database: 0,
            // With an observer, only replies to chosen requests are recorded, and the server's
            // greeting answers no request.
            ignored: tap.observer.get().is_some(),
            edit_greeting: (tap.decoding == Decoding::MySql
                && tap.hides_tls.load(Ordering::Relaxed))
            .then_some(mysql::hide_tls),
            tap,
            connection: CONNECTIONS.fetch_add(1, Ordering::Relaxed),
            direction: Direction::ToClient,
            request: Vec::new(),
            reply: Vec::new(),
            in_transaction: false,
            unanswered: VecDeque::new(),
            reply_effect: None,
            stranded: None,
        }
    }

    /// Whether the trap holds back the bytes of `direction`.
    pub(crate) fn holds(&self, direction: Direction) -> bool {
        match (self.tap.triggered(), direction) {
            (Some(Effect::HoldRequest), Direction::ToServer) => true,
            (effect @ Some(Effect::HoldReply), Direction::ToClient) => self.reply_effect == effect,
            _ => false,
        }
    }

    /// Whether the trap closes the connection in order instead of resetting it.
    pub(crate) fn closes(&self) -> bool {
        self.reply_effect == Some(Effect::CloseBeforeReply)
    }

    pub(crate) const fn has_stranded(&self) -> bool {
        self.stranded.is_some()
    }

    /// The stranded request, once the trap is removed.
    pub(crate) async fn due_request(&mut self) -> Option<Vec<u8>> {
        self.tap.changes().wait_for(|effect| *effect != Some(Effect::Strand)).await.ok()?;
        self.stranded.take()
    }

    /// Takes the next bytes of `direction`, and returns those to forward. `None` ends the
    /// connection.
    pub(crate) fn pass(&mut self, direction: Direction, piece: &[u8]) -> Option<Vec<u8>> {
        let previous = std::mem::replace(&mut self.direction, direction);
        if (previous, direction) == (Direction::ToClient, Direction::ToServer) {
            self.tap.round_trips.fetch_add(1, Ordering::Relaxed);
        }

        match (self.tap.triggered(), direction) {
            (Some(Effect::Crash), _) | (Some(Effect::Outage), Direction::ToServer) => None,
            (_, Direction::ToServer) => self.pass_request(piece),
            (_, Direction::ToClient) => self.pass_reply(piece),
        }
    }

    fn pass_request(&mut self, piece: &[u8]) -> Option<Vec<u8>> {
        let (mut commands, mut bytes) = split(&mut self.request, piece, &mut self.opaque);
        if let Some(edited) = self.edit(&commands) {
            (commands, bytes) = split(&mut Vec::new(), &edited, &mut self.opaque);
        }
        if let Some(replaced) = self.replace_logins(&commands) {
            bytes = replaced;
        }

        let tap = Arc::clone(&self.tap);
        let _admission = tap.admission();

        // Only a request that is recorded counts towards the trap.
        let begins_message = self.decoder.is_between_messages(Direction::ToServer);
        let effects = self.record_opaque(Direction::ToServer, &bytes);
        let mut is_recorded = !effects.is_empty();
        let was_in_transaction = self.in_transaction;
        for command in &commands {
            is_recorded |= self.record_command(command);
        }
        if !is_recorded {
            return Some(bytes);
        }

        let effect = match self.tap.count() {
            Some(Effect::Reject) if !self.opaque => {
                self.in_transaction = was_in_transaction;
                bytes = rejection::of_commands(&commands, &mut self.in_transaction);
                Effect::Reject
            }
            Some(Effect::Reject) => match self.substitute(&bytes, &effects) {
                Some(substitute) if begins_message => {
                    bytes = substitute;
                    Effect::Reject
                }
                _ => Effect::LoseRequest,
            },
            Some(effect) => effect,
            None => {
                // A reply that an earlier trap held back has been delivered.
                if self.reply_effect.is_some() && self.tap.triggered().is_none() {
                    self.reply_effect = None;
                }
                return Some(bytes);
            }
        };

        self.reply_effect = Some(effect);
        // A lost reply is noted in `pass_reply`, when it is dropped.
        if !effect.loses_reply() {
            self.tap.remark(effect);
        }

        match effect {
            Effect::LoseRequest | Effect::Crash => None,
            Effect::Strand => {
                self.stranded = Some(bytes);
                None
            }
            _ => Some(bytes),
        }
    }

    /// What to send instead of a `request` that is not RESP, so that it gets an error reply.
    /// `effects` are those of its lines.
    fn substitute(&self, request: &[u8], effects: &[Option<Access>]) -> Option<Vec<u8>> {
        // A server that fails a COMMIT rolls back. After a substitute, the transaction would stay
        // open, and a later statement could still commit it.
        let cannot_fail = |effect: &Option<Access>| {
            matches!(effect, Some(Access::Undecoded | Access::EndsTransaction))
        };
        if effects.iter().any(cannot_fail) || !self.decoder.is_between_messages(Direction::ToServer)
        {
            return None;
        }
        rejection::of_messages(self.tap.decoding, request)
    }

    /// The bytes to send instead of `commands`, if the editor of the tap changes one of them.
    fn edit(&self, commands: &[Frame]) -> Option<Vec<u8>> {
        let editor = self.tap.editor.get().filter(|_| !self.opaque)?;
        rewritten(commands, |command| editor(&command.words()))
    }

    /// The bytes to send instead of `commands`, if the tap accepts any password and they contain a
    /// login that a server without a password would reject.
    fn replace_logins(&self, commands: &[Frame]) -> Option<Vec<u8>> {
        if self.opaque || !self.tap.accepts_passwords.load(Ordering::Relaxed) {
            return None;
        }
        let replaced = rewritten(commands, without_login)?;
        self.tap.has_accepted_password.store(true, Ordering::Relaxed);
        Some(replaced)
    }

    /// Tracks the effect of a Redis `command` on the connection, and records it unless it is
    /// housekeeping or the observer ignores it. Returns whether it was recorded.
    fn record_command(&mut self, command: &Frame) -> bool {
        let name = command.name();
        if name == "SELECT"
            && let [_, number] = command.words()[..]
        {
            self.database = String::from_utf8_lossy(number).parse().unwrap_or(self.database);
        }

        let is_recorded =
            !HOUSEKEEPING.contains(&&*name) && self.observe(Content::Command(&command.words()));
        let mut view = self.tap.view();
        if is_recorded {
            view = view.of_command(command);
            let redacted = view.command(command);
            let text = redacted.as_ref().unwrap_or(command).as_command(&|word| self.tap.safe(word));
            let meaning = Meaning::of_request(&name, Access::of_redis(&name));
            self.tap.record(self.connection, Kind::Request, &text, meaning);
        }
        let sign_of_no_effect = command.sign_of_no_effect();
        self.unanswered.push_back(Unanswered { is_recorded, sign_of_no_effect, view });

        match &*name {
            "MULTI" => self.in_transaction = true,
            "EXEC" | "DISCARD" => self.in_transaction = false,
            _ => {}
        }
        is_recorded
    }

    /// Shows a request to the tap's observer, and returns whether it is to be recorded.
    fn observe(&self, content: Content<'_>) -> bool {
        let connection = self.connection;
        let in_transaction = self.decoder.in_transaction();
        self.tap.is_recorded(Observed {
            connection,
            in_transaction,
            database: self.database,
            content,
        })
    }

    /// Records `bytes` that are not RESP, and returns the effect of each line that is more than
    /// housekeeping.
    fn record_opaque(&mut self, direction: Direction, bytes: &[u8]) -> Vec<Option<Access>> {
        if !self.opaque {
            return Vec::new();
        }

        let kind = if direction == Direction::ToServer { Kind::Request } else { Kind::Reply };
        let mut lines = self.decoder.lines(direction, bytes);
        if direction == Direction::ToServer && !lines.is_empty() {
            lines.retain(|line| self.observe(line.content()));
            self.ignored = lines.is_empty();
        }
        if self.ignored {
            return Vec::new();
        }

        let mut effects = Vec::new();
        for line in &lines {
            let meaning = line.meaning();
            effects.push(meaning.effect);
            let text = self.tap.safe_line(&line.text(self.decoder.view()));
            self.tap.record(self.connection, kind, &text, meaning);
        }
        effects
    }

    fn pass_reply(&mut self, piece: &[u8]) -> Option<Vec<u8>> {
        let (replies, mut bytes) = split(&mut self.reply, piece, &mut self.opaque);
        if let Some(edit_greeting) = self.edit_greeting.take() {
            edit_greeting(&mut bytes);
        }

        let is_rejected = self.reply_effect == Some(Effect::Reject);
        if is_rejected && self.decoder.is_between_messages(Direction::ToClient) {
            bytes = rejection::as_timeout(self.tap.decoding, &bytes);
        }

        let mut answered = !self.record_opaque(Direction::ToClient, &bytes).is_empty();
        for reply in &replies {
            // A Pub/Sub message answers no command, so it takes no entry from `unanswered`.
            let published = matches!(&*reply.name(), "MESSAGE" | "PMESSAGE" | "SMESSAGE");
            let command = if published { None } else { self.unanswered.pop_front() };
            if command.as_ref().is_none_or(|command| command.is_recorded) {
                let view = command.as_ref().map_or_else(|| self.tap.view(), |it| it.view.clone());
                let redacted = view.reply(reply);
                let text = redacted.as_ref().unwrap_or(reply).as_reply(&|word| self.tap.safe(word));
                let outcome = reply.outcome(command.and_then(|command| command.sign_of_no_effect));
                self.tap.record(self.connection, Kind::Reply, &text, Meaning::of_answer(outcome));
                answered |= !published;
            }
        }

        if answered && let Some(effect) = self.reply_effect.filter(|effect| effect.loses_reply()) {
            self.tap.remark(effect);
            return None;
        }
        Some(bytes)
    }
}

/// The bytes of `commands`, each replaced by its `substitute`; `None` if none has one.
fn rewritten<'a, W: AsRef<[u8]>>(
    commands: &'a [Frame],
    substitute: impl Fn(&'a Frame) -> Option<Vec<W>>,
) -> Option<Vec<u8>> {
    let substitutes: Vec<_> = commands.iter().map(substitute).collect();
    if substitutes.iter().all(Option::is_none) {
        return None;
    }

    let packed = commands.iter().zip(&substitutes).flat_map(|(command, substitute)| {
        let words: Vec<_> = substitute
            .as_ref()
            .map_or_else(|| command.words(), |words| words.iter().map(W::as_ref).collect());
        redis::Cmd::new().arg(words).get_packed_command()
    });
    Some(packed.collect())
}

/// A substitute for a login that a server without a password would reject. The substitute gets the
/// reply that `command` would get for the right password. `None` if `command` needs no substitute.
fn without_login(command: &Frame) -> Option<Vec<&[u8]>> {
    let name = command.name();
    if !matches!(&*name, "AUTH" | "HELLO") {
        return None;
    }

    let mut words = command.words();
    let login = words.iter().position(|word| word.eq_ignore_ascii_case(b"AUTH"))?;
    match words[login + 1..] {
        // Such a server accepts any password for the user `default`.
        [b"default", _, ..] => None,
        // `UNWATCH` replies `OK`, as a successful `AUTH` does.
        _ if name == "AUTH" => Some(vec![b"UNWATCH"]),
        _ => {
            *words.get_mut(login + 1)? = b"default";
            Some(words)
        }
    }
}

/// Appends `piece` to `buffer`, and removes its complete frames with their bytes. Sets `opaque` if
/// the bytes are not RESP, after which all are returned undecoded.
fn split(buffer: &mut Vec<u8>, piece: &[u8], opaque: &mut bool) -> (Vec<Frame>, Vec<u8>) {
    buffer.extend(piece);

    let mut frames = Vec::new();
    let mut rest = &buffer[..];
    while !*opaque {
        match Frame::parse(&mut rest) {
            Ok(Some(frame)) => frames.push(frame),
            Ok(None) if rest.len() <= FRAME_MAX => break,
            _ => *opaque = true,
        }
    }

    let complete = if *opaque { buffer.len() } else { buffer.len() - rest.len() };
    (frames, buffer.drain(..complete).collect())
}

#[cfg(test)]
mod tests {
    use std::sync::{Mutex, mpsc};
    use std::time::Duration;

    use strategies::net::address::ServerAddress;
    use strategies::net::mask::Mask;

    use super::*;
    use crate::tap::observer::Attention;

    fn command(words: &str) -> Vec<u8> {
        let words: Vec<_> = words.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).get_packed_command()
    }

    fn conversation() -> (Conversation, Arc<Mutex<Vec<String>>>) {
        let seen = Arc::<Mutex<Vec<String>>>::default();
        let list = Arc::clone(&seen);
        let mask = Arc::new(Mask::new(&["hunter22".to_owned()]));
        let tap = Tap::new(
            Decoding::Resp,
            "A",
            "",
            Arc::new(move |it| list.lock().unwrap().push(it.text)),
            mask,
        );
        (Conversation::new(tap), seen)
    }

    #[test]
    fn logins_are_not_recorded_and_secrets_are_masked_however_the_bytes_arrive() {
        let sent = ["HELLO 3 AUTH me other", "auth other", "SET k hunter22"].map(command).concat();
        for size in 1..=sent.len() {
            let (mut talk, seen) = conversation();
            let pass = |piece| talk.pass(Direction::ToServer, piece).unwrap();
            assert_eq!(sent.chunks(size).flat_map(pass).collect::<Vec<_>>(), sent);
            talk.pass(Direction::ToClient, b"%0\r\n-ERR other\r\n+OK\r\n").unwrap();
            assert_eq!(*seen.lock().unwrap(), ["SET k ***", "OK"]);
        }
    }

    #[test]
    fn other_protocols_pass_at_once_whatever_their_first_byte() {
        for url in ["mysql://a", "postgres://a", "zookeeper://a", "etcd://a"] {
            let decoding = Decoding::of(&ServerAddress::new(url));
            for first in 0..=u8::MAX {
                for direction in [Direction::ToServer, Direction::ToClient] {
                    let mask = Arc::new(Mask::new(&[]));
                    let tap = Tap::new(decoding, "A", "", Arc::new(drop), mask);
                    let bytes = vec![first, 0, 0, 0, 10];
                    let passed = Conversation::new(tap).pass(direction, &bytes);
                    assert_eq!(passed, Some(bytes), "{url}");
                }
            }
        }
        assert_eq!(Decoding::of(&ServerAddress::new("redis-cluster://a")), Decoding::Resp);
    }

    #[test]
    fn a_release_as_soon_as_the_observer_has_caught_a_request_delivers_it() {
        let (mut talk, _) = conversation();
        let (catch, caught) = mpsc::channel();
        let (release, released) = mpsc::channel();
        let released = Mutex::new(released);
        let observer = move |_: Observed<'_>| {
            catch.send(()).unwrap();
            // This lets the release go first, unless the tap makes it wait.
            let _ = released.lock().unwrap().recv_timeout(Duration::from_millis(100));
            Attention::Trap(Effect::HoldRequest)
        };
        assert!(talk.tap.observer.set(Box::new(observer)).is_ok());

        let tap = Arc::clone(&talk.tap);
        let releasing = std::thread::spawn(move || {
            caught.recv().unwrap();
            let effect = tap.disarm();
            release.send(()).unwrap();
            effect
        });
        talk.pass(Direction::ToServer, &command("DEL k")).unwrap();

        assert_eq!(releasing.join().unwrap(), Some(Effect::HoldRequest));
        assert!(!talk.holds(Direction::ToServer));
    }

    #[test]
    fn trap_takes_the_nth_request_and_skips_housekeeping() {
        let (mut talk, _) = conversation();
        talk.tap.arm(Effect::Reject, 2);
        let mut send = |words| talk.pass(Direction::ToServer, &command(words)).unwrap();
        assert_eq!([send("GET k"), send("PING")], [command("GET k"), command("PING")]);
        let rejected = send("DEL k");
        assert_eq!(Frame::parse(&mut &rejected[..]).unwrap().unwrap().name(), "EVAL");
        assert_eq!(send("DEL k"), command("DEL k"));
    }
}
