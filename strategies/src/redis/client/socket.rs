//! A plain connection to a Redis server without a task of its own.
//!
//! The client library puts commands together and takes answers apart. Its own connection has a task besides, through
//! which every command and every answer has to pass. Here whoever waits for an answer reads the socket, and hands out
//! what is meant for others.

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
use crate::net::ceiling::{self, Pacer};
use crate::redis::client::replies::Answers;

/// A batch of this size is sent at once, so that the server works on it while the next one is prepared.
const BATCH_BYTES: usize = 1024;

/// A connection that callers on one thread may use at the same time.
pub(crate) struct RedisSocket(RefCell<Traffic>);

impl RedisSocket {
    /// Connects to the first host of `server`. An answer that takes longer than `patience` is a time-out.
    pub(crate) async fn connect(
        server: &ServerAddress,
        nodelay: bool,
        patience: Duration,
    ) -> io::Result<Self> {
        let (host, port) = split_host(server.hosts().next().unwrap_or_default());
        let stream =
            TcpStream::connect((host, port.unwrap_or_else(|| server.default_port()))).await?;
        stream.set_nodelay(nodelay)?;
        Ok(Self(RefCell::new(Traffic {
            stream,
            pacer: Pacer::of(server)?,
            outgoing: Vec::new(),
            answers: Answers::new(),
            asked: VecDeque::new(),
            shared: false,
            patience,
            alarm: Box::pin(sleep(patience)),
            broken: None,
        })))
    }

    /// Asks the server to carry out `command`, which is sent when its answer is first waited for.
    ///
    /// # Cancellation
    ///
    /// Dropping the answer does not take back the command.
    pub(crate) fn ask(&self, command: &Cmd) -> Answer<'_> {
        self.0.borrow_mut().notice_others();
        self.put(command)
    }

    fn put(&self, command: &Cmd) -> Answer<'_> {
        let mut traffic = self.0.borrow_mut();
        command.write_packed_command(&mut traffic.outgoing);
        let question = Rc::new(Question {
            due: Instant::now() + traffic.patience,
            answer: Cell::default(),
            waker: Cell::default(),
        });
        traffic.asked.push_back(Rc::clone(&question));
        Answer {
            socket: self,
            question,
            gathers: traffic.shared && traffic.outgoing.len() < BATCH_BYTES,
        }
    }

    /// Sends the commands of `pipeline` together; their answers, with those to `MULTI` and `EXEC` if it is atomic.
    pub(crate) async fn ask_all(&self, pipeline: &Pipeline) -> RedisResult<Vec<Value>> {
        let frame = |name| pipeline.is_transaction().then(|| redis::cmd(name));
        let (multi, exec) = (frame("MULTI"), frame("EXEC"));
        let commands = multi.iter().chain(pipeline.cmd_iter()).chain(&exec);
        self.0.borrow_mut().notice_others();
        let asked: Vec<_> = commands.map(|command| self.put(command)).collect();
        let mut answers = Vec::with_capacity(asked.len());
        for answer in asked {
            answers.push(answer.await?);
        }
        Ok(answers)
    }
}

/// The answer to one command, once it has come.
pub(crate) struct Answer<'a> {
    socket: &'a RedisSocket,
    question: Rc<Question>,
    /// Others who share the connection are let go first, so that their commands travel in the same packet.
    gathers: bool,
}

impl Future for Answer<'_> {
    type Output = RedisResult<Value>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(answer) = self.question.answer.take() {
            return Poll::Ready(answer);
        }
        if mem::take(&mut self.gathers) {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        self.socket.0.borrow_mut().advance(cx);
        if let Some(answer) = self.question.answer.take() {
            return Poll::Ready(answer);
        }
        self.question.waker.set(Some(cx.waker().clone()));
        Poll::Pending
    }
}

impl Drop for Answer<'_> {
    /// The socket wakes only who looked at it last. That was perhaps this one, so another has to look.
    fn drop(&mut self) {
        self.question.waker.take();
        let traffic = self.socket.0.borrow();
        traffic.asked.iter().any(|question| question.wake());
    }
}

/// A command in the eyes of who waits for its answer.
struct Question {
    due: Instant,
    answer: Cell<Option<RedisResult<Value>>>,
    waker: Cell<Option<Waker>>,
}

impl Question {
    fn settle(&self, answer: RedisResult<Value>) {
        self.answer.set(Some(answer));
        self.wake();
    }

    /// Wakes who waits, if anybody does.
    fn wake(&self) -> bool {
        self.waker.take().map(Waker::wake).is_some()
    }
}

/// What goes over the socket.
struct Traffic {
    stream: TcpStream,
    pacer: Option<Pacer>,
    /// What the kernel has not taken yet.
    outgoing: Vec<u8>,
    answers: Answers,
    /// What the server has not answered yet. It answers in the order in which it was asked.
    asked: VecDeque<Rc<Question>>,
    /// Whether several callers have ever waited at the same time.
    shared: bool,
    patience: Duration,
    /// Rings when the first of them is overdue, or earlier.
    alarm: Pin<Box<Sleep>>,
    /// Why nothing will come any more.
    broken: Option<RedisError>,
}

impl Traffic {
    /// Notes whether somebody else waits for an answer.
    fn notice_others(&mut self) {
        self.shared = self.shared || self.asked.iter().any(is_awaited);
    }

    /// Sends and receives what it can. The task of `cx` is woken when there is more to do.
    fn advance(&mut self, cx: &mut Context<'_>) {
        let exchanged = match &self.broken {
            Some(error) => Err(error.clone()),
            None => self.send(cx).map_err(RedisError::from).and_then(|()| self.receive(cx)),
        };
        if let Err(error) = exchanged {
            self.asked.drain(..).for_each(|question| question.settle(Err(error.clone())));
            self.broken = Some(error);
        }
        if !self.asked.is_empty() {
            self.expire(cx);
        }
    }

    fn send(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        while !self.outgoing.is_empty() {
            match ceiling::poll_write(self.pacer.as_mut(), &mut self.stream, cx, &self.outgoing) {
                Poll::Ready(taken) => drop(self.outgoing.drain(..taken?)),
                Poll::Pending => break,
            }
        }
        Ok(())
    }

    /// Hands out all answers that are here.
    fn receive(&mut self, cx: &mut Context<'_>) -> RedisResult<()> {
        if self.stream.poll_read_ready(cx)?.is_pending() {
            return Ok(());
        }
        while let Some(question) = self.asked.front() {
            let Poll::Ready(answer) = self.answers.poll_next(&mut self.stream, cx) else {
                return Ok(());
            };
            question.settle(Ok(answer?));
            self.asked.pop_front();
        }
        self.answers.begin_anew();
        Ok(())
    }

    /// Tells who has waited too long.
    fn expire(&mut self, cx: &mut Context<'_>) {
        while self.alarm.as_mut().poll(cx).is_ready() {
            let now = Instant::now();
            let overdue = self.asked.iter().take_while(|question| question.due <= now);
            // Who waits hears of it and connects anew. Where nobody does, the next one must not wait in vain.
            let unheard = overdue.clone().any(|question| !is_awaited(question));
            overdue.for_each(|question| question.settle(Err(timed_out())));
            if unheard {
                self.asked.drain(..).for_each(|question| question.settle(Err(timed_out())));
                self.broken = Some(timed_out());
                break;
            }
            match self.asked.iter().find(|question| question.due > now) {
                Some(next) => self.alarm.as_mut().reset(next.due),
                None => break,
            }
        }
    }
}

/// Whether anybody still wants the answer.
fn is_awaited(question: &Rc<Question>) -> bool {
    Rc::strong_count(question) > 1
}

fn timed_out() -> RedisError {
    io::Error::from(ErrorKind::TimedOut).into()
}
