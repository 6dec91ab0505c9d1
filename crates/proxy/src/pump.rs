//! One direction of one connection: reads bytes, delays them, and forwards them.

use std::cell::{Cell, RefCell};
use std::io;
use std::os::fd::AsRawFd;

use futures_util::future::OptionFuture;
use nix::sys::socket::{MsgFlags, Shutdown, send, shutdown};
use strategies::clock::Moment;
use tokio::net::TcpStream;
use tokio::sync::watch;

use crate::condition::{Condition, Direction, Flow};
use crate::delays::Delays;
use crate::link::Link;
use crate::meters::TrafficMeters;
use crate::queue::Queue;
use crate::rewrite::Rewriter;
use crate::tap::Effect;
use crate::tap::conversation::Conversation;
use crate::tap::screen::{Screen, Screened};

/// Identifies a Redis Pub/Sub message, in both RESP2 and RESP3.
const MESSAGE: &str = "\r\n$7\r\nmessage\r\n";

/// Why a connection cannot continue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Broken {
    /// The client's side of it failed.
    Client,
    /// The server's side of it failed.
    Server,
    /// Bytes were dropped, so the rest of the stream would be corrupt.
    Dropped,
}

/// Both sockets of a connection, and the state shared by its two directions.
#[derive(Debug)]
pub(crate) struct Pipe {
    pub(crate) client: TcpStream,
    pub(crate) server: TcpStream,
    /// Whether the reply to the command in flight is to be dropped.
    pub(crate) drop_reply: Cell<bool>,
    /// Keeps the client within its databases, if the tap asks for that.
    pub(crate) screen: Option<RefCell<Screen>>,
    /// The state of the tap for this connection, if the proxy has a tap.
    pub(crate) tapped: Option<RefCell<Conversation>>,
}

/// One direction of a connection.
#[derive(Debug)]
pub(crate) struct Pump<'a> {
    link: &'a Link,
    pipe: &'a Pipe,
    direction: Direction,
    conditions: watch::Receiver<Condition>,
    condition: Condition,
    /// Wakes the pump when the tap's trap triggers or is removed, if the proxy has a tap.
    trap: Option<watch::Receiver<Option<Effect>>>,
    delays: Delays,
    queue: Queue,
    rewriter: Option<Rewriter<'a>>,
    /// Whether the source has reached end of stream.
    ended: bool,
    /// Whether the sink's send buffer is full.
    congested: bool,
}

impl<'a> Pump<'a> {
    /// Creates the pump for one `direction` of `pipe`. `conditions` delivers the proxy's current
    /// settings: whether to delay, hold or drop data.
    pub(crate) fn new(
        link: &'a Link,
        pipe: &'a Pipe,
        direction: Direction,
        conditions: watch::Receiver<Condition>,
    ) -> Self {
        let condition = conditions.borrow().clone();
        Self {
            link,
            pipe,
            direction,
            conditions,
            condition,
            trap: link.tap.as_ref().map(|tap| tap.changes()),
            delays: Delays::new(link.seed()),
            queue: Queue::default(),
            rewriter: link.adapter.rewrite.as_ref().and_then(|rule| Rewriter::new(rule, direction)),
            ended: false,
            congested: false,
        }
    }

    /// Forwards data until the end of the stream has been passed to the sink, or the connection
    /// breaks.
    pub(crate) async fn run(mut self) -> Result<(), Broken> {
        loop {
            self.forward()?;
            if self.ended && self.queue.is_empty() {
                // Fails only if the connection is already closed.
                let _ = shutdown(self.sink().as_raw_fd(), Shutdown::Write);
                return Ok(());
            }
            self.step().await?;
        }
    }

    /// Waits for the next event, and reads any data that has arrived.
    async fn step(&mut self) -> Result<(), Broken> {
        let source = self.source();
        let sink = self.sink();
        let reads = !self.ended && !self.queue.is_full();
        let holds = self.holds();
        let due = if holds || self.congested { None } else { self.queue.next_due() };
        let trap_changed = OptionFuture::from(self.trap.as_mut().map(watch::Receiver::changed));

        tokio::select! {
            biased;
            changed = self.conditions.changed() => match changed {
                Ok(()) => self.update_condition(),
                // The proxy is shutting down.
                Err(_) => return Err(Broken::Dropped),
            },
            Some(Ok(())) = trap_changed => {}
            _ = source.readable(), if reads => self.receive()?,
            _ = sink.writable(), if self.congested && !holds => self.congested = false,
            () = self.link.timer.sleep_until(due.unwrap_or(Moment(0))), if due.is_some() => {}
        }
        Ok(())
    }

    /// Whether the condition or the tap holds back the bytes of this direction.
    fn holds(&self) -> bool {
        self.condition.holds(self.direction)
            || self.pipe.tapped.as_ref().is_some_and(|tapped| tapped.borrow().holds(self.direction))
    }

    fn update_condition(&mut self) {
        self.condition = self.conditions.borrow_and_update().clone();
        if self.direction == Direction::ToServer {
            self.pipe.drop_reply.set(false);
        }
    }

    /// Reads once from the source, and queues the bytes for delivery after their delay.
    fn receive(&mut self) -> Result<(), Broken> {
        let link = self.link;
        let mut scratch = link.scratch.borrow_mut();
        let count = match self.source().try_read(&mut scratch) {
            Ok(count) => count,
            Err(error) if is_transient(&error) => return Ok(()),
            Err(_) => return Err(self.source_broke()),
        };
        let now = Moment::now();

        let mut piece = &scratch[..count];
        self.ended = piece.is_empty();
        self.count_and_filter(piece)?;

        // Each of the next stages may keep incomplete data for the next read. It then returns
        // nothing, which must not be queued: an empty piece marks the end of the stream.
        let screened;
        if let Some(screen) = &self.pipe.screen
            && !self.ended
        {
            screened = self.pass_screen(&mut screen.borrow_mut(), piece)?;
            if screened.is_empty() {
                return Ok(());
            }
            piece = &screened;
        }

        let passed;
        if let Some(tapped) = &self.pipe.tapped
            && !self.ended
        {
            passed = tapped.borrow_mut().pass(self.direction, piece).ok_or(Broken::Dropped)?;
            if passed.is_empty() {
                return Ok(());
            }
            piece = &passed;
        }

        let delay = self.delays.next(self.condition.way(self.direction));
        match &mut self.rewriter {
            Some(rewriter) if !self.ended => {
                let ready = rewriter.push(piece);
                if !ready.is_empty() {
                    self.queue.push(now + delay, &ready);
                }
            }
            _ => self.queue.push(now + delay, piece),
        }
        Ok(())
    }

    /// The bytes that `screen` lets through after `piece`. Fails if it denies a request.
    fn pass_screen(&self, screen: &mut Screen, piece: &[u8]) -> Result<Vec<u8>, Broken> {
        if self.direction == Direction::ToClient {
            let mut reply = piece.to_vec();
            screen.reply(&mut reply);
            return Ok(reply);
        }

        let Screened { to_server, to_client } = screen.request(piece).ok_or(Broken::Dropped)?;
        if !to_client.is_empty() {
            // A screen answers only before the server has sent anything, so the buffer has room.
            send(self.pipe.client.as_raw_fd(), &to_client, MsgFlags::MSG_NOSIGNAL)
                .map_err(|_| Broken::Client)?;
        }
        Ok(to_server)
    }

    /// Counts the received bytes, and applies the proxy's drop rules. Fails if the bytes are
    /// dropped, which ends the connection.
    fn count_and_filter(&self, piece: &[u8]) -> Result<(), Broken> {
        let meters = self.meters();
        let count = piece.len() as u64;
        meters.received.add(count);

        // A rule that drops replies names a word of the command, so it is matched on the way there.
        if self.direction == Direction::ToServer
            && let Flow::Drop(Some(word)) = &self.condition.to_client.flow
            && contains(piece, word)
        {
            self.pipe.drop_reply.set(true);
        }

        let lost = match (&self.condition.way(self.direction).flow, self.direction) {
            (Flow::Pass, _) => false,
            (Flow::BlackHole, _) => {
                meters.held.add(count);
                false
            }
            (Flow::Drop(None), _) => true,
            (Flow::Drop(Some(word)), Direction::ToServer) => contains(piece, word),
            (Flow::Drop(Some(_)), Direction::ToClient) => self.pipe.drop_reply.get(),
            (Flow::DropMessages, _) => contains(piece, MESSAGE),
        };
        if lost && count > 0 {
            meters.dropped.add(count);
            return Err(Broken::Dropped);
        }
        Ok(())
    }

    /// Writes the bytes that are due, until the sink would block.
    fn forward(&mut self) -> Result<(), Broken> {
        if self.congested || self.holds() {
            return Ok(());
        }

        while let Some(due) = self.queue.next_due() {
            let now = Moment::now();
            if due > now {
                break;
            }

            let piece = self.queue.due(now);
            let count = match piece {
                [] => 0,
                piece => match self.sink().try_write(piece) {
                    Ok(count) => count,
                    Err(error) if is_transient(&error) => {
                        self.congested = true;
                        break;
                    }
                    Err(_) => return Err(self.sink_broke()),
                },
            };
            self.meters().forwarded.add(count as u64);
            self.queue.advance(now, count);
        }
        Ok(())
    }

    fn meters(&self) -> &'a TrafficMeters {
        self.link.meters.of(self.direction)
    }

    const fn source(&self) -> &'a TcpStream {
        match self.direction {
            Direction::ToServer => &self.pipe.client,
            Direction::ToClient => &self.pipe.server,
        }
    }

    const fn sink(&self) -> &'a TcpStream {
        match self.direction {
            Direction::ToServer => &self.pipe.server,
            Direction::ToClient => &self.pipe.client,
        }
    }

    const fn source_broke(&self) -> Broken {
        match self.direction {
            Direction::ToServer => Broken::Client,
            Direction::ToClient => Broken::Server,
        }
    }

    const fn sink_broke(&self) -> Broken {
        match self.direction {
            Direction::ToServer => Broken::Server,
            Direction::ToClient => Broken::Client,
        }
    }
}

/// Whether the I/O call should simply be retried later.
fn is_transient(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted)
}

/// Whether `piece` contains `word`, ignoring ASCII case.
fn contains(piece: &[u8], word: &str) -> bool {
    let word = word.as_bytes();
    !word.is_empty() && piece.windows(word.len()).any(|part| part.eq_ignore_ascii_case(word))
}
