//! A plain TCP connection to a Redis server, without a background task.
//!
//! The client library's own connection passes each command and reply through a separate task.
//! Here, any caller that awaits a reply reads the socket and delivers the replies of the others.
//! Waking a caller costs more than a command, so one caller sends each batch, and one is registered
//! with the socket.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::mem;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use redis::{Cmd, Pipeline, RedisError, RedisResult, Value};
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep};

use crate::net::address::{ServerAddress, split_host};
use crate::net::ceiling::Pacer;
use crate::redis::client::encoding::encode;
use crate::redis::client::replies::ReplyReader;

/// Once this many bytes of commands are queued, they are sent without waiting for other callers, so
/// that the server works on them while the next batch is prepared.
const BATCH_BYTES: usize = 1024;

/// A connection that callers on one thread may use concurrently.
pub(crate) struct RedisSocket(RefCell<SocketState>);

impl RedisSocket {
    /// Connects to the first host of `server`.
    pub(crate) async fn connect(
        server: &ServerAddress,
        nodelay: bool,
        response_timeout: Duration,
    ) -> io::Result<Self> {
        let (host, port) = split_host(server.hosts().next().unwrap_or_default());
        let stream =
            TcpStream::connect((host, port.unwrap_or_else(|| server.default_port()))).await?;
        stream.set_nodelay(nodelay)?;

        Ok(Self(RefCell::new(SocketState {
            stream,
            pacer: Pacer::of(server)?,
            outgoing: Vec::new(),
            answers: ReplyReader::new(),
            unanswered: VecDeque::new(),
            shared: false,
            has_sender: false,
            response_timeout,
            timer: Box::pin(sleep(response_timeout)),
            broken: None,
        })))
    }

    /// Queues `command`, which is sent when the returned future is first polled.
    ///
    /// # Cancellation
    ///
    /// Dropping the future does not cancel the command.
    pub(crate) fn ask(&self, command: &Cmd) -> Answer<'_> {
        self.0.borrow_mut().detect_sharing();
        self.enqueue(command)
    }

    fn enqueue(&self, command: &Cmd) -> Answer<'_> {
        let mut state = self.0.borrow_mut();
        encode(command, &mut state.outgoing);

        let pending = Rc::new(PendingCommand {
            due: Instant::now() + state.response_timeout,
            answer: Cell::default(),
            waker: RefCell::default(),
        });
        state.unanswered.push_back(Rc::clone(&pending));

        let joins_batch = state.shared && state.outgoing.len() < BATCH_BYTES;
        Answer { socket: self, pending, joins_batch, answered: false }
    }

    /// Sends the commands of `pipeline` together. The replies include those to `MULTI` and `EXEC`
    /// if it is atomic.
    pub(crate) async fn ask_all(&self, pipeline: &Pipeline) -> RedisResult<Vec<Value>> {
        let frame = |name| pipeline.is_transaction().then(|| redis::cmd(name));
        let multi = frame("MULTI");
        let exec = frame("EXEC");
        let commands = multi.iter().chain(pipeline.cmd_iter()).chain(&exec);

        self.0.borrow_mut().detect_sharing();
        let asked: Vec<_> = commands.map(|command| self.enqueue(command)).collect();

        let mut answers = Vec::with_capacity(asked.len());
        for answer in asked {
            answers.push(answer.await?);
        }
        Ok(answers)
    }
}

/// A future for the reply to one command.
pub(crate) struct Answer<'a> {
    socket: &'a RedisSocket,
    pending: Rc<PendingCommand>,
    /// Whether the first poll leaves the command queued, so that other callers can add theirs to
    /// the same packet.
    joins_batch: bool,
    answered: bool,
}

impl Future for Answer<'_> {
    type Output = RedisResult<Value>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(answer) = self.take() {
            return Poll::Ready(answer);
        }

        let socket = self.socket;
        let mut state = socket.0.borrow_mut();
        if !mem::take(&mut self.joins_batch) {
            // Remove the waker first, so that delivering this task's reply does not wake it.
            self.pending.waker.take();
            state.advance(cx);
            if let Some(answer) = self.take() {
                state.hand_over();
                return Poll::Ready(answer);
            }
        } else if !mem::replace(&mut state.has_sender, true) {
            // The first caller of a batch sends it when the others have had their turn.
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }

        self.pending.waker.replace(Some(cx.waker().clone()));
        Poll::Pending
    }
}

impl Answer<'_> {
    fn take(&mut self) -> Option<RedisResult<Value>> {
        let answer = self.pending.answer.take();
        self.answered = answer.is_some();
        answer
    }
}

impl Drop for Answer<'_> {
    /// A cancelled caller may be the one that sends or reads for the others, so it wakes one of
    /// them.
    fn drop(&mut self) {
        if !self.answered {
            self.pending.waker.take();
            let mut state = self.socket.0.borrow_mut();
            state.has_sender = false;
            for pending in &state.unanswered {
                if pending.wake() {
                    break;
                }
            }
        }
    }
}

/// A command that awaits its reply.
struct PendingCommand {
    due: Instant,
    answer: Cell<Option<RedisResult<Value>>>,
    waker: RefCell<Option<Waker>>,
}

impl PendingCommand {
    fn settle(&self, answer: RedisResult<Value>) {
        self.answer.set(Some(answer));
        self.wake();
    }

    /// The waker of the caller, unless it is running or has been woken.
    fn waker(&self) -> Option<Waker> {
        self.waker.borrow().clone()
    }

    /// Wakes the waiting task and returns whether there was one.
    fn wake(&self) -> bool {
        self.waker.take().map(Waker::wake).is_some()
    }
}

/// The state of a connection.
struct SocketState {
    stream: TcpStream,
    pacer: Option<Pacer>,
    /// Bytes not yet written to the socket.
    outgoing: Vec<u8>,
    answers: ReplyReader,
    /// Unanswered commands, in the order in which the server replies.
    unanswered: VecDeque<Rc<PendingCommand>>,
    /// Whether several callers have ever waited at the same time.
    shared: bool,
    /// Whether a caller is about to send `outgoing`.
    has_sender: bool,
    response_timeout: Duration,
    /// Fires no later than the deadline of the oldest pending command.
    timer: Pin<Box<Sleep>>,
    /// The error that broke the connection.
    broken: Option<RedisError>,
}

impl SocketState {
    /// Marks the connection as shared if another caller is awaiting a reply.
    fn detect_sharing(&mut self) {
        self.shared = self.shared || self.unanswered.iter().any(is_awaited);
    }

    /// Sends and receives what it can. The task of `cx` is woken when there is more to do.
    fn advance(&mut self, cx: &mut Context<'_>) {
        self.has_sender = false;
        let exchanged = match &self.broken {
            Some(error) => Err(error.clone()),
            None => self.send(cx).map_err(RedisError::from).and_then(|()| self.receive(cx)),
        };

        if let Err(error) = exchanged {
            self.unanswered.drain(..).for_each(|pending| pending.settle(Err(error.clone())));
            self.broken = Some(error);
        }

        if !self.unanswered.is_empty() {
            self.expire(cx);
        }
    }

    /// Registers the oldest waiting caller with the socket and the timer, without waking it. They
    /// wake only the task that polled them last, which has its reply now.
    fn hand_over(&mut self) {
        while let Some((next, waker)) =
            self.unanswered.iter().find_map(|next| next.waker().map(|waker| (next.clone(), waker)))
        {
            self.advance(&mut Context::from_waker(&waker));
            if next.waker().is_some() {
                return;
            }
        }
    }

    fn send(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        while !self.outgoing.is_empty() {
            match async_net::poll_write(self.pacer.as_mut(), &mut self.stream, cx, &self.outgoing) {
                Poll::Ready(taken) => drop(self.outgoing.drain(..taken?)),
                Poll::Pending => break,
            }
        }
        Ok(())
    }

    /// Delivers all replies that have arrived.
    fn receive(&mut self, cx: &mut Context<'_>) -> RedisResult<()> {
        if self.stream.poll_read_ready(cx)?.is_pending() {
            return Ok(());
        }

        while let Some(pending) = self.unanswered.front() {
            let Poll::Ready(answer) = self.answers.poll_next(&mut self.stream, cx) else {
                return Ok(());
            };
            pending.settle(Ok(answer?));
            self.unanswered.pop_front();
        }

        self.answers.resume_fast_path();
        Ok(())
    }

    /// Fails the commands whose deadline has passed.
    fn expire(&mut self, cx: &mut Context<'_>) {
        while self.timer.as_mut().poll(cx).is_ready() {
            let now = Instant::now();
            let overdue = self.unanswered.iter().take_while(|pending| pending.due <= now);
            // A waiting caller sees its timeout and reconnects. If an overdue command was
            // cancelled, fail the whole connection, so that the next caller does not have to time
            // out as well.
            let abandoned = overdue.clone().any(|pending| !is_awaited(pending));
            overdue.for_each(|pending| pending.settle(Err(timed_out())));
            if abandoned {
                self.unanswered.drain(..).for_each(|pending| pending.settle(Err(timed_out())));
                self.broken = Some(timed_out());
                break;
            }

            match self.unanswered.iter().find(|pending| pending.due > now) {
                Some(next) => self.timer.as_mut().reset(next.due),
                None => break,
            }
        }
    }
}

/// Whether a caller still awaits the reply.
fn is_awaited(pending: &Rc<PendingCommand>) -> bool {
    Rc::strong_count(pending) > 1
}

fn timed_out() -> RedisError {
    io::Error::from(ErrorKind::TimedOut).into()
}
