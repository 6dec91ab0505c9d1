//! Proxies one client connection to the server, under the proxy's current `Condition` (its injected
//! delays and faults).

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::watch;

use crate::condition::{Condition, Direction, Door};
use crate::link::Link;
use crate::pump::{Broken, Pipe, Pump};
use crate::recording::Track;
use crate::tap::conversation::Conversation;

/// How often, and at what interval, a refused upstream connection is retried if the proxy's
/// `Adapter` asks for that.
const CONNECT_RETRIES: u32 = 50;
const CONNECT_RETRY_PAUSE: Duration = Duration::from_millis(20);

/// How long to wait for the reply to a stranded request, and how many of its bytes to read.
const LATE_REPLY_TIMEOUT: Duration = Duration::from_secs(1);
const LATE_REPLY_SIZE: usize = 1 << 12;

/// Proxies the connection of `client` until it closes or fails.
pub(crate) async fn proxy_connection(
    link: Rc<Link>,
    client: TcpStream,
    conditions: watch::Receiver<Condition>,
) {
    link.meters.accepted.add(1);

    let server = tokio::select! {
        biased;
        () = reset_requested(&link, conditions.clone()) => {
            link.meters.reset.add(1);
            // Fails only if the connection is already closed.
            let _ = client.set_zero_linger();
            None
        }
        server = connect_upstream(&link, &client, conditions.clone()) => server,
    };

    if let Some(server) = server {
        let ports =
            client.peer_addr().and_then(|from| Ok((from.port(), server.local_addr()?.port()))).ok();
        link.meters.source_ports().extend(ports);

        let tap = link.tap.clone().or_else(|| link.meters.track().as_ref().map(Track::tap));
        let screen = tap.as_ref().and_then(|tap| tap.screen()).map(RefCell::new);
        let tapped = tap.map(|tap| RefCell::new(Conversation::new(tap)));
        let pipe = Pipe { client, server, drop_reply: Cell::new(false), screen, tapped };
        let ended = both_ways(&link, &pipe, &conditions).await;

        // Without a stranded request or a reset, dropping the pipe closes both ends in order.
        if pipe.tapped.as_ref().is_some_and(|tapped| tapped.borrow().has_stranded()) {
            deliver_late(&link, pipe).await;
        } else if let Err(broken) = ended
            && pipe.tapped.as_ref().is_none_or(|tapped| !tapped.borrow().closes())
        {
            reset_both_ends(&link, &pipe, broken, conditions).await;
        }

        if let Some((client, _)) = ports {
            link.meters.source_ports().remove(&client);
        }
    }

    link.meters.ended.add(1);
}

/// Connects to the server, after one simulated round trip for the handshake. Resets the client's
/// connection if that fails.
async fn connect_upstream(
    link: &Link,
    client: &TcpStream,
    mut conditions: watch::Receiver<Condition>,
) -> Option<TcpStream> {
    let open = |now: &Condition| !now.holds(Direction::ToServer) && !now.holds(Direction::ToClient);
    let handshake = {
        let now = conditions.wait_for(open).await.ok()?;
        now.to_server.delay + now.to_client.delay
    };
    link.timer.sleep(handshake).await;

    let Ok(server) = connect(link).await else {
        link.meters.unreachable.add(1);
        // Fails only if the connection is already closed.
        let _ = client.set_zero_linger();
        return None;
    };

    // Nagle's algorithm would add about 40 ms of latency.
    server.set_nodelay(true).ok()?;
    // Fails for a Unix socket, which has no such delay.
    let _ = client.set_nodelay(true);
    Some(server)
}

async fn connect(link: &Link) -> io::Result<TcpStream> {
    let mut retries = if link.adapter.retry { CONNECT_RETRIES } else { 0 };
    loop {
        match TcpStream::connect(&link.server).await {
            Err(_) if retries > 0 => link.timer.sleep(CONNECT_RETRY_PAUSE).await,
            connected => return connected,
        }
        retries -= 1;
    }
}

/// Forwards both directions until both have ended, one breaks, or a reset is requested.
async fn both_ways(
    link: &Link,
    pipe: &Pipe,
    conditions: &watch::Receiver<Condition>,
) -> Result<(), Broken> {
    let requests = Pump::new(link, pipe, Direction::ToServer, conditions.clone());
    let replies = Pump::new(link, pipe, Direction::ToClient, conditions.clone());
    let both = async { tokio::try_join!(requests.run(), replies.run()).map(|_| ()) };
    tokio::select! {
        biased;
        () = reset_requested(link, conditions.clone()) => Err(Broken::Dropped),
        outcome = both => outcome,
    }
}

/// Resets the client's end, and sends its stranded request to the server once the trap is removed.
/// The tap records the reply, which no client receives.
async fn deliver_late(link: &Link, pipe: Pipe) -> Option<()> {
    let Pipe { client, mut server, tapped, .. } = pipe;
    link.meters.reset.add(1);
    // Fails only if the connection is already closed.
    let _ = client.set_zero_linger();
    drop(client);

    let mut conversation = tapped?.into_inner();
    server.write_all(&conversation.due_request().await?).await.ok()?;

    let mut reply = vec![0; LATE_REPLY_SIZE];
    let count = tokio::select! {
        count = server.read(&mut reply) => count.ok().filter(|count| *count > 0)?,
        () = link.timer.sleep(LATE_REPLY_TIMEOUT) => return None,
    };
    conversation.pass(Direction::ToClient, &reply[..count]).map(drop)
}

/// Completes when the condition becomes [`Door::Reset`], however briefly, or the proxy shuts down.
async fn reset_requested(link: &Link, mut conditions: watch::Receiver<Condition>) {
    let ordered = || link.meters.ordered_resets.load(Ordering::Relaxed);
    let earlier = ordered();

    // An error means that the proxy is shutting down.
    let _ = conditions.wait_for(|now| now.door == Door::Reset || ordered() > earlier).await;
}

/// Resets both ends. If one end failed by itself, the reset waits until traffic towards the other
/// end is no longer held back, because a reset cannot cross a partition.
async fn reset_both_ends(
    link: &Link,
    pipe: &Pipe,
    broken: Broken,
    mut conditions: watch::Receiver<Condition>,
) {
    let reset_direction = match broken {
        Broken::Client => Some(Direction::ToServer),
        Broken::Server => Some(Direction::ToClient),
        Broken::Dropped => {
            link.meters.reset.add(1);
            None
        }
    };
    if let Some(direction) = reset_direction {
        let free = |now: &Condition| !now.holds(direction) || now.door == Door::Reset;
        // An error means that the proxy is shutting down.
        let _ = conditions.wait_for(free).await;
    }

    for end in [&pipe.client, &pipe.server] {
        // Fails only if the connection is already closed.
        let _ = end.set_zero_linger();
    }
}
