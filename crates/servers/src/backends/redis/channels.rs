//! Detects subscriptions to lock release channels that remain after all clients have exited.

use std::time::Duration;

use history::aftermath::Leftover;
use redis::aio::MultiplexedConnection;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::backends::redis::permissions::pattern;
use crate::network::redis_connection::ask;

/// How long a server may take to notice that a connection was closed.
const DISCONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The polling interval during that wait.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The channels containing `prefix` that still have subscribers. Empty if the server does not list
/// channels.
pub(crate) async fn channels_left(
    connection: &mut MultiplexedConnection,
    prefix: &str,
) -> Vec<Leftover> {
    let deadline = Moment::now() + DISCONNECT_TIMEOUT;
    let pattern = format!("*{}*", pattern(prefix));
    let key_prefix = format!("{prefix}:");

    loop {
        let asked = ask(connection, &["PUBSUB", "CHANNELS", &pattern]).await;
        let open: Vec<String> = asked.unwrap_or_default();
        if open.is_empty() || Moment::now() >= deadline {
            return open
                .iter()
                .map(|name| Leftover::channel(&name.replace(&key_prefix, "")))
                .collect();
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Whether this connection may list the server's channels.
pub(crate) async fn tells_channels(connection: &mut MultiplexedConnection) -> bool {
    ask::<Vec<String>>(connection, &["PUBSUB", "CHANNELS", ""]).await.is_ok()
}

#[cfg(test)]
mod tests {
    use redis::Client;
    use strategies::strategy::ServerAddress;
    use test_servers::RedisServer;

    use super::*;
    use crate::network::redis_connection::connect;

    #[tokio::test]
    async fn channel_is_a_leftover_while_it_has_a_subscriber() {
        let server = RedisServer::start(&[]);
        let mut controller = connect(&ServerAddress::new(server.url())).await.unwrap();
        let mut connection = Client::open(server.url()).unwrap().get_connection().unwrap();
        let mut listener = connection.as_pubsub();
        for channel in ["redisson_lock__channel:{run:lock:0}", "somebody:else"] {
            listener.subscribe(channel).unwrap();
        }
        let expected = [Leftover::channel("redisson_lock__channel:{0}")];
        assert_eq!(channels_left(&mut controller, "run:lock").await, expected);
        drop(listener);
        drop(connection);
        assert_eq!(channels_left(&mut controller, "run:lock").await, []);
        assert!(tells_channels(&mut controller).await);
    }

    #[tokio::test]
    async fn no_channels_are_reported_without_pubsub_permission() {
        let server = RedisServer::start(&[]);
        let rights = ["ACL", "SETUSER", "poor", "on", ">word", "~*", "+@all", "-pubsub"];
        server.ask::<()>(&rights);
        let address = ServerAddress::new(server.url_as("poor:word"));
        let mut controller = connect(&address).await.unwrap();
        assert_eq!(channels_left(&mut controller, "run:lock").await, []);
        assert!(!tells_channels(&mut controller).await);
    }
}
