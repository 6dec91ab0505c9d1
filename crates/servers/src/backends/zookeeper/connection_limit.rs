//! Checks whether an ensemble admits the sessions of a run. By default, servers do not report
//! `maxClientCnxns`, so the check opens that many connections.

use std::io::ErrorKind;

use plan::Plan;
use strategies::net::diagnosis::is_closed;
use strategies::strategy::{BackendKind, ServerAddress};
use text::message::message;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::backends::connection_limit::Demand;
use crate::backends::refusal::Refusal;
use crate::backends::zookeeper::four_letter_words::{PATIENCE, ask};

/// Fails if `servers` together accept fewer connections than the sessions of `plan` need.
pub(super) async fn check<'a>(
    address: &ServerAddress,
    servers: impl Iterator<Item = &'a str>,
    plan: &Plan,
) -> Result<(), Refusal> {
    // Skip the check for remote load hosts, because the limit is per client host, and for TLS,
    // whose port may limit pending handshakes instead. In both cases, the load processes report the
    // problem when they connect.
    if address.is_encrypted() || plan.hosts().is_some() {
        return Ok(());
    }

    let demand = Demand::on(plan, BackendKind::ZooKeeper, |cell| {
        let has_user_driver = cell.strategy.driver().is_some_and(|it| it.command().is_some());
        if has_user_driver { 0 } else { cell.clients.instances.into() }
    });
    let needed = demand.count;

    let mut admitted = 0;
    for server in servers {
        // The timeout is shorter than the 10 s after which a server closes a connection without a
        // session.
        match timeout(PATIENCE, admitted_by(server, needed - admitted)).await {
            Ok(Some(count)) if admitted + count < needed => admitted += count,
            _ => return Ok(()),
        }
    }
    Err(demand.explain(message!("zookeeper-connection-limit", count = needed)).into())
}

/// How many of `wanted` idle connections `server` keeps open; `None` if that is unknown.
async fn admitted_by(server: &str, wanted: u64) -> Option<u64> {
    let mut streams = Vec::new();
    for number in 1..=wanted {
        if number == wanted || number % 10 == 0 {
            // The server counts connections on a separate thread, so a burst can exceed the limit.
            // A round trip gives that thread time to catch up.
            let _ = ask(server, "srvr").await;
        }
        match TcpStream::connect(server).await {
            // The server resets a connection above its limit, sometimes before this task resumes.
            Err(error) if is_closed(&error) => {}
            connected => streams.push(connected.ok()?.into_std().ok()?),
        }
    }

    // The server accepts connections in order. Once it answers or closes this one, it has accepted
    // or closed all earlier ones.
    let _ = ask(server, "srvr").await;

    // A read would block only on a connection that is still open.
    streams
        .retain(|it| it.peek(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock));
    Some(streams.len() as u64)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_reset_while_connecting_counts_as_not_admitted() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap().to_string();
        let mut counting = Box::pin(admitted_by(&server, 2));
        assert_eq!((&mut counting).now_or_never(), None);
        let (first, _) = listener.accept().unwrap();
        first.set_nonblocking(true).unwrap();
        TcpStream::from_std(first).unwrap().set_zero_linger().unwrap();
        std::thread::spawn(move || listener.incoming().for_each(drop));
        assert_eq!(counting.await, Some(0));
    }
}
