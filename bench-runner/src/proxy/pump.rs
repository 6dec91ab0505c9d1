//! One direction of one connection: reads, holds back until due, passes on.

use std::cell::Cell;
use std::io;
use std::os::fd::AsRawFd;

use nix::sys::socket::{Shutdown, shutdown};
use strategies::clock::Moment;
use tokio::net::TcpStream;
use tokio::sync::watch;

use crate::proxy::condition::{Condition, Direction, Flow};
use crate::proxy::delays::Delays;
use crate::proxy::link::Link;
use crate::proxy::meters::TrafficMeters;
use crate::proxy::queue::Queue;
use crate::proxy::rewrite::Rewriter;

/// The first word of a message of a channel, as Redis sends it to whoever listens, in both versions of its protocol.
const MESSAGE: &str = "\r\n$7\r\nmessage\r\n";

/// Why a connection cannot go on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Broken {
    /// The client's side of it failed.
    Client,
    /// The server's side of it failed.
    Server,
    /// Bytes were thrown away, so that what comes later makes no sense.
    Dropped,
}

/// Two ends of a connection and what both directions of it know.
#[derive(Debug)]
pub(crate) struct Pipe {
    pub(crate) client: TcpStream,
    pub(crate) server: TcpStream,
    /// Whether a command is under way whose reply is to be thrown away.
    pub(crate) marked: Cell<bool>,
}

/// One direction of a connection.
#[derive(Debug)]
pub(crate) struct Pump<'a> {
    link: &'a Link,
    pipe: &'a Pipe,
    direction: Direction,
    conditions: watch::Receiver<Condition>,
    condition: Condition,
    delays: Delays,
    queue: Queue,
    rewriter: Option<Rewriter<'a>>,
    /// Whether the source has said everything.
    ended: bool,
    /// Whether the sink takes nothing more at the moment.
    congested: bool,
}

impl<'a> Pump<'a> {
    /// The pump of `direction`, which follows `conditions`.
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
            delays: Delays::new(link.seed()),
            queue: Queue::default(),
            rewriter: link.adapter.rewrite.as_ref().and_then(|rule| Rewriter::new(rule, direction)),
            ended: false,
            congested: false,
        }
    }

    /// Carries everything until the source has ended and the sink was told, or the connection breaks.
    pub(crate) async fn run(mut self) -> Result<(), Broken> {
        loop {
            self.pass_on()?;
            if self.ended && self.queue.is_empty() {
                // Fails only for a connection that is gone already.
                let _ = shutdown(self.sink().as_raw_fd(), Shutdown::Write);
                return Ok(());
            }
            self.step().await?;
        }
    }

    /// Waits for whatever comes first, and takes in what has arrived.
    async fn step(&mut self) -> Result<(), Broken> {
        let (source, sink) = (self.source(), self.sink());
        let reads = !self.ended && !self.queue.is_full();
        let holds = self.condition.holds(self.direction);
        let due = self.queue.next_due().filter(|_| !holds && !self.congested);
        tokio::select! {
            biased;
            changed = self.conditions.changed() => match changed {
                Ok(()) => self.follow(),
                // The proxy ends, and this connection with it.
                Err(_) => return Err(Broken::Dropped),
            },
            _ = source.readable(), if reads => self.take_in()?,
            _ = sink.writable(), if self.congested && !holds => self.congested = false,
            () = self.link.timer.sleep_until(due.unwrap_or(Moment(0))), if due.is_some() => {}
        }
        Ok(())
    }

    fn follow(&mut self) {
        self.condition = self.conditions.borrow_and_update().clone();
        if self.direction == Direction::ToServer {
            self.pipe.marked.set(false);
        }
    }

    fn take_in(&mut self) -> Result<(), Broken> {
        let link = self.link;
        let mut scratch = link.scratch.borrow_mut();
        let count = match self.source().try_read(&mut scratch) {
            Ok(count) => count,
            Err(error) if passing(&error) => return Ok(()),
            Err(_) => return Err(self.source_broke()),
        };
        let now = Moment::now();
        let piece = &scratch[..count];
        self.ended = piece.is_empty();
        self.meter(piece)?;
        let delay = self.delays.next(self.condition.way(self.direction));
        match self.rewriter.as_mut().filter(|_| !self.ended).map(|it| it.push(piece)) {
            Some(ready) if ready.is_empty() => {}
            ready => self.queue.push(now + delay, ready.as_deref().unwrap_or(piece)),
        }
        Ok(())
    }

    /// Counts what has arrived and decides whether it goes on.
    fn meter(&self, piece: &[u8]) -> Result<(), Broken> {
        let meters = self.meters();
        let count = piece.len() as u64;
        meters.received.add(count);
        if self.direction == Direction::ToServer
            && let Flow::Drop(Some(word)) = &self.condition.to_client.flow
            && contains(piece, word)
        {
            self.pipe.marked.set(true);
        }
        let lost = match (&self.condition.way(self.direction).flow, self.direction) {
            (Flow::Pass, _) => false,
            (Flow::BlackHole, _) => {
                meters.held.add(count);
                false
            }
            (Flow::Drop(None), _) => true,
            (Flow::Drop(Some(word)), Direction::ToServer) => contains(piece, word),
            (Flow::Drop(Some(_)), Direction::ToClient) => self.pipe.marked.get(),
            (Flow::DropMessages, _) => contains(piece, MESSAGE),
        };
        if lost && count > 0 {
            meters.dropped.add(count);
            return Err(Broken::Dropped);
        }
        Ok(())
    }

    /// Writes whatever is due and finds room.
    fn pass_on(&mut self) -> Result<(), Broken> {
        if self.congested || self.condition.holds(self.direction) {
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
                    Err(error) if passing(&error) => {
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

/// Nothing there yet, or no room yet.
fn passing(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted)
}

/// Whether `word` stands in `piece`, in whatever case.
fn contains(piece: &[u8], word: &str) -> bool {
    let word = word.as_bytes();
    !word.is_empty() && piece.windows(word.len()).any(|part| part.eq_ignore_ascii_case(word))
}
