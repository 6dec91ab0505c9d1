//! Tests that callers on a shared Redis connection get their own replies, whatever happens to the
//! others.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use nix::sys::signal::Signal;
use redis::{Cmd, Value};
use strategies::redis::client::link::{RedisLink, Transport};
use test_servers::RedisServer;
use tokio::task::{JoinSet, LocalSet, yield_now};
use tokio::time::timeout;

use crate::support::{DEADLINE, address};

fn echo(text: &str) -> Cmd {
    let mut command = redis::cmd("ECHO");
    command.arg(text);
    command
}

/// A command that blocks until an element is pushed to `list`.
fn pop(list: &str) -> Cmd {
    let mut command = redis::cmd("BLPOP");
    command.arg(list).arg(0);
    command
}

async fn open(server: &RedisServer) -> RedisLink {
    let transport = Transport { response_timeout: DEADLINE, ..Transport::default() };
    RedisLink::open(&address(server), transport).await.unwrap()
}

#[tokio::test]
async fn each_caller_gets_its_own_replies() {
    let server = RedisServer::start(&[]);
    let link = Rc::new(open(&server).await);
    let caller = |number: u32| {
        let link = Rc::clone(&link);
        async move {
            for round in 0..200 {
                let text = format!("{number}, {round}");
                assert_eq!(link.query::<String>(&echo(&text)).await.unwrap(), text);
                if (number + round).is_multiple_of(7) {
                    yield_now().await;
                }
            }
        }
    };
    let local = LocalSet::new();
    let tasks: Vec<_> = (0..16).map(|number| local.spawn_local(caller(number))).collect();
    let all = local.run_until(async {
        for task in tasks {
            task.await.unwrap();
        }
    });
    timeout(DEADLINE, all).await.expect("somebody waits for ever");
}

#[tokio::test]
async fn reply_to_a_cancelled_command_is_discarded() {
    let server = RedisServer::start(&[]);
    let link = open(&server).await;
    let given_up = timeout(Duration::from_millis(20), link.query::<Value>(&pop("list"))).await;
    assert!(given_up.is_err());
    let command = echo("mine");
    let (answer, ()) = tokio::join!(link.query::<String>(&command), async {
        server.ask::<()>(&["RPUSH", "list", "not mine"]);
    });
    assert_eq!(answer.unwrap(), "mine");
    assert!(!server.exists("list"), "what was sent is carried out");
}

#[tokio::test]
async fn cancelling_the_reading_task_does_not_stall_others() {
    let server = RedisServer::start(&[]);
    let link = Rc::new(open(&server).await);
    let local = LocalSet::new();
    let first = Rc::clone(&link);
    let second = Rc::clone(&link);
    let waits = local.spawn_local(async move { first.query::<Value>(&pop("list")).await.unwrap() });
    // The socket wakes the task that polled it last.
    let leaves = local.spawn_local(async move { second.query::<Value>(&echo("")).await });
    let end = local.run_until(async {
        yield_now().await;
        yield_now().await;
        leaves.abort();
        assert!(leaves.await.unwrap_err().is_cancelled());
        server.ask::<()>(&["RPUSH", "list", "x"]);
        waits.await.unwrap()
    });
    timeout(DEADLINE, end).await.expect("nobody reads");
}

#[tokio::test]
async fn large_commands_and_replies_span_several_writes() {
    let server = RedisServer::start(&[]);
    let link = open(&server).await;
    let text = "x".repeat(15_000_000);
    let mut pipeline = redis::pipe();
    pipeline.cmd("ECHO").arg(&text).cmd("ECHO").arg("small").cmd("ECHO").arg(&text);
    let command = echo("beside");
    let (answers, beside) = tokio::join!(
        link.pipeline::<(String, String, String)>(&pipeline),
        link.query::<String>(&command)
    );
    assert_eq!(answers.unwrap(), (text.clone(), "small".to_owned(), text));
    assert_eq!(beside.unwrap(), "beside");
}

#[tokio::test]
async fn an_atomic_pipeline_is_atomic() {
    let server = RedisServer::start(&[]);
    let link = open(&server).await;
    let mut pipeline = redis::pipe();
    pipeline.atomic().cmd("INCR").arg("a").cmd("INCR").arg("a").ignore().cmd("INCR").arg("a");
    assert_eq!(link.pipeline::<(i64, i64)>(&pipeline).await.unwrap(), (1, 3));
    assert!(server.ask::<String>(&["INFO", "commandstats"]).contains("cmdstat_exec:calls=1"));
}

#[tokio::test]
async fn each_command_has_its_own_timeout() {
    let server = RedisServer::start(&[]);
    let patience = Duration::from_secs(3);
    let transport = Transport { response_timeout: patience, ..Transport::default() };
    let link = RedisLink::open(&address(&server), transport).await.unwrap();
    server.signal(Signal::SIGSTOP);
    let one = echo("one");
    let other = echo("other");
    let (one, (other, took)) = tokio::join!(link.query::<String>(&one), async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let asked = tokio::time::Instant::now();
        (link.query::<String>(&other).await, asked.elapsed())
    });
    assert_eq!(one.unwrap_err().class(), "lost");
    assert_eq!(other.unwrap_err().class(), "lost");
    assert!(took >= patience, "{took:?}");
    server.signal(Signal::SIGCONT);
    let again = async { while link.query::<String>(&echo("again")).await.is_err() {} };
    timeout(DEADLINE, again).await.expect("it never recovered");
}

#[tokio::test]
async fn callers_get_their_replies_while_others_cancel_at_any_poll() {
    let server = RedisServer::start(&[]);
    let link = Rc::new(open(&server).await);

    let local = LocalSet::new();
    let mut callers = JoinSet::new();
    for caller in 0..8_usize {
        let link = Rc::clone(&link);
        let calls = async move {
            // Callers end at different times, so that the last ones depend on a hand-over.
            for round in 0..100 + 40 * caller {
                let text = format!("{caller} {round}").repeat(1 + round % 7 * caller * 10);
                let command = echo(&text);
                let mut asking = pin!(link.query::<String>(&command));
                // Odd callers cancel the request after a few polls. Even ones wait for the reply.
                let mut polls = if caller % 2 == 0 { usize::MAX } else { round % 4 };
                let reply = poll_fn(|cx| match (asking.as_mut().poll(cx), polls) {
                    (Poll::Pending, 1..) => {
                        polls -= 1;
                        Poll::Pending
                    }
                    (reply, _) => Poll::Ready(reply),
                });
                if let Poll::Ready(reply) = reply.await {
                    assert_eq!(reply.unwrap(), text);
                }
            }
        };
        callers.spawn_local_on(calls, &local);
    }

    let all = timeout(DEADLINE, local.run_until(callers.join_all())).await;
    assert_eq!(all.expect("no caller is left asleep").len(), 8);
}
