//! An open connection to a Redis server, over any transport.

use std::fmt;
use std::rc::Rc;

use redis::aio::{ConnectionLike, MultiplexedConnection};
use redis::{Cmd, FromRedisValue, Pipeline, RedisFuture, RedisResult, Value, from_redis_value};

use crate::redis::client::socket::RedisSocket;

/// A connection; clones share it.
#[derive(Clone)]
pub(crate) enum Connection {
    /// Plain TCP.
    Plain(Rc<RedisSocket>),
    /// TLS or a Unix socket, through the client library.
    Library(MultiplexedConnection),
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Plain(_) => "Plain",
            Self::Library(_) => "Library",
        })
    }
}

impl Connection {
    /// Sends a command and converts its answer.
    pub(crate) async fn query<T: FromRedisValue>(&self, command: &Cmd) -> RedisResult<T> {
        match self {
            Self::Plain(socket) => {
                Ok(from_redis_value(socket.ask(command).await?.extract_error()?)?)
            }
            Self::Library(connection) => {
                let mut connection = connection.clone();
                Box::pin(command.query_async(&mut connection)).await
            }
        }
    }

    /// Sends the commands of a pipeline together and converts their answers.
    pub(crate) async fn pipeline<T: FromRedisValue>(&self, pipeline: &Pipeline) -> RedisResult<T> {
        match self {
            Self::Plain(socket) => {
                let mut answers = Answers(socket.ask_all(pipeline).await?);
                pipeline.query_async(&mut answers).await
            }
            Self::Library(connection) => pipeline.query_async(&mut connection.clone()).await,
        }
    }
}

/// Replays received replies as a connection, because `Pipeline` can decode replies only from one.
struct Answers(Vec<Value>);

impl ConnectionLike for Answers {
    fn req_packed_command<'a>(&'a mut self, _: &'a Cmd) -> RedisFuture<'a, Value> {
        Box::pin(async { Ok(self.0.remove(0)) })
    }

    fn req_packed_commands<'a>(
        &'a mut self,
        _: &'a Pipeline,
        offset: usize,
        count: usize,
    ) -> RedisFuture<'a, Vec<Value>> {
        Box::pin(async move { Ok(self.0.drain(offset..offset + count).collect()) })
    }

    fn get_db(&self) -> i64 {
        0
    }
}
