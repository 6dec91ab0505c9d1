use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use strategies::net::mask::Mask;
use test_servers::time_limit;

use super::adapter::Adapter;
use super::condition::{Condition, Door, Flow, Way};
use super::tap::{Effect, Tap};
use super::{Order, Proxy};
use crate::tap::decoding::Decoding;

const TIMEOUT: Duration = Duration::from_secs(10);

/// Starts an echo server that runs until the test ends.
fn echo() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for client in listener.incoming() {
            let mut client = client.unwrap();
            client.set_nodelay(true).unwrap();
            std::thread::spawn(move || {
                let mut buffer = vec![0; 1 << 16];
                while let Ok(count @ 1..) = client.read(&mut buffer) {
                    if client.write_all(&buffer[..count]).is_err() {
                        return;
                    }
                }
            });
        }
    });
    address
}

fn proxy(condition: Condition) -> Proxy {
    Proxy::start(Order { server: echo(), seed: 1, condition }, Adapter::default(), None).unwrap()
}

fn client(proxy: &Proxy) -> TcpStream {
    let client = TcpStream::connect(("127.0.0.1", proxy.port())).unwrap();
    client.set_nodelay(true).unwrap();
    client.set_read_timeout(Some(TIMEOUT)).unwrap();
    client
}

fn round_trip(client: &mut TcpStream, payload: &[u8]) -> Vec<u8> {
    client.write_all(payload).unwrap();
    let mut answer = vec![0; payload.len()];
    client.read_exact(&mut answer).unwrap();
    answer
}

fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let give_up = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < give_up, "timed out waiting until {what}");
        std::thread::yield_now();
    }
}

fn broken(client: &mut TcpStream) -> bool {
    // An orderly close would be `Ok(0)`.
    matches!(client.read(&mut [0; 8]), Err(error) if error.kind() == std::io::ErrorKind::ConnectionReset)
}

#[test]
fn bytes_come_through_unchanged_and_are_counted() {
    let proxy = proxy(Condition::default());
    let mut client = client(&proxy);
    let payload: Vec<u8> = (0..=u8::MAX).cycle().take(100_000).collect();
    assert_eq!(round_trip(&mut client, &payload), payload);
    client.shutdown(Shutdown::Write).unwrap();
    assert_eq!(client.read(&mut [0; 8]).unwrap(), 0, "the end comes through in both directions");
    until("the connection has ended", || proxy.counts().connections.ended == 1);
    let counts = proxy.counts();
    assert!(counts.listening);
    assert_eq!(counts.connections.accepted, 1);
    assert_eq!((counts.to_server.received, counts.to_server.forwarded), (100_000, 100_000));
    assert_eq!((counts.to_client.received, counts.to_client.forwarded), (100_000, 100_000));
    assert_eq!((counts.to_client.held, counts.to_client.dropped), (0, 0));
}

#[test]
fn round_trip_takes_the_configured_delay() {
    let rtt = Duration::from_millis(20);
    let proxy = proxy(Condition::of_round_trip(rtt, Duration::ZERO));
    let mut client = client(&proxy);
    round_trip(&mut client, b"first");
    let mut took: Vec<Duration> = (0..21)
        .map(|_| {
            let before = Instant::now();
            round_trip(&mut client, b"ping");
            before.elapsed()
        })
        .collect();
    took.sort_unstable();
    // The fastest sample is the one least affected by a busy machine.
    assert!((rtt..time_limit(rtt * 2)).contains(&took[0]), "{took:?}");
}

#[test]
fn delay_does_not_limit_throughput() {
    let proxy = proxy(Condition::of_round_trip(Duration::from_millis(100), Duration::ZERO));
    let mut client = client(&proxy);
    let before = Instant::now();
    let mut reader = client.try_clone().unwrap();
    let reading = std::thread::spawn(move || {
        let mut answer = vec![0; 1_000 * 1_000];
        reader.read_exact(&mut answer).unwrap();
    });
    for _ in 0..1_000 {
        client.write_all(&[7; 1_000]).unwrap();
    }
    reading.join().unwrap();
    // If the delays added up, the writes would take 100 s.
    assert!(before.elapsed() < time_limit(Duration::from_secs(5)), "{:?}", before.elapsed());
}

#[test]
fn a_black_hole_holds_everything_until_it_heals() {
    let proxy = proxy(Condition::default());
    let mut client = client(&proxy);
    round_trip(&mut client, b"before");
    let hole = Way { flow: Flow::BlackHole, ..Way::default() };
    proxy.set(Condition { to_client: hole.clone(), ..Condition::default() });
    client.write_all(b"lost?").unwrap();
    until("the answer is held", || proxy.counts().to_client.held == 5);
    assert_eq!(proxy.counts().to_server.forwarded, 11);
    assert_eq!(proxy.counts().to_client.forwarded, 6);
    proxy.set(Condition { to_server: hole, ..Condition::default() });
    let mut answer = [0; 5];
    client.read_exact(&mut answer).unwrap();
    assert_eq!(&answer, b"lost?");
    client.write_all(b"again").unwrap();
    until("the request is held", || proxy.counts().to_server.held == 5);
    assert_eq!(proxy.counts().to_server.forwarded, 11);
    proxy.set(Condition::default());
    client.read_exact(&mut answer).unwrap();
    assert_eq!(&answer, b"again");
}

#[test]
fn the_reply_to_one_command_is_lost_after_the_server_saw_it() {
    let proxy = proxy(Condition::default());
    let mut client = client(&proxy);
    let drop = Way { flow: Flow::Drop(Some("evalsha".into())), ..Way::default() };
    proxy.set(Condition { to_client: drop, ..Condition::default() });
    let mut other = self::client(&proxy);
    assert_eq!(round_trip(&mut client, b"SET"), b"SET");
    client.write_all(b"EVALSHA").unwrap();
    assert!(broken(&mut client));
    assert_eq!(round_trip(&mut other, b"GET"), b"GET");
    let counts = proxy.counts();
    assert_eq!((counts.to_server.forwarded, counts.to_client.dropped), (13, 7));
    assert_eq!(counts.connections.reset, 1);
}

#[test]
fn pubsub_messages_are_dropped_but_other_replies_are_not() {
    let proxy = proxy(Condition::default());
    let [mut listener, mut other] = [client(&proxy), client(&proxy)];
    let drop = Way { flow: Flow::DropMessages, ..Way::default() };
    proxy.set(Condition { to_client: drop, ..Condition::default() });
    let reply = b"*3\r\n$9\r\nsubscribe\r\n$7\r\nchannel\r\n:1\r\n";
    assert_eq!(round_trip(&mut other, reply), reply);
    listener.write_all(b">3\r\n$7\r\nmessage\r\n$7\r\nchannel\r\n$1\r\n0\r\n").unwrap();
    assert!(broken(&mut listener));
    assert_eq!(
        round_trip(&mut other, b"$7\r\nmessage\r\n"),
        b"$7\r\nmessage\r\n",
        "a value, not a message"
    );
    assert_eq!(proxy.counts().connections.reset, 1);
}

#[test]
fn a_request_can_be_lost_before_the_server_sees_it() {
    let proxy = proxy(Condition::default());
    let mut client = client(&proxy);
    let drop = Way { flow: Flow::Drop(None), ..Way::default() };
    proxy.set(Condition { to_server: drop, ..Condition::default() });
    client.write_all(b"DEL").unwrap();
    assert!(broken(&mut client));
    assert_eq!((proxy.counts().to_server.dropped, proxy.counts().to_server.forwarded), (3, 0));
}

#[test]
fn refusing_proxy_keeps_its_port_and_open_connections() {
    let proxy = proxy(Condition::default());
    let mut old = client(&proxy);
    round_trip(&mut old, b"old");
    proxy.set(Condition { door: Door::Refuse, ..Condition::default() });
    until("nobody listens", || !proxy.counts().listening);
    let refused = TcpStream::connect(("127.0.0.1", proxy.port())).unwrap_err();
    assert_eq!(refused.kind(), std::io::ErrorKind::ConnectionRefused);
    round_trip(&mut old, b"still");
    proxy.set(Condition::default());
    until("somebody listens", || proxy.counts().listening);
    round_trip(&mut client(&proxy), b"new");
}

#[test]
fn reset_breaks_existing_and_new_connections() {
    let proxy = proxy(Condition::default());
    let mut old = client(&proxy);
    round_trip(&mut old, b"old");
    proxy.set(Condition { door: Door::Reset, ..Condition::default() });
    assert!(broken(&mut old));
    assert!(broken(&mut client(&proxy)));
    until("both are counted", || proxy.counts().connections.reset == 2);
    proxy.set(Condition::default());
    round_trip(&mut client(&proxy), b"new");
}

#[test]
fn a_reset_that_is_lifted_at_once_still_ends_open_connections() {
    let proxy = proxy(Condition::default());
    for _ in 0..20 {
        let mut open = client(&proxy);
        round_trip(&mut open, b"open");
        proxy.set(Condition { door: Door::Reset, ..Condition::default() });
        proxy.set(Condition::default());
        assert!(broken(&mut open));
    }
}

#[test]
fn unreachable_server_resets_the_connection() {
    let closed_port = format!("127.0.0.1:{}", test_servers::free_port());
    let order = Order { server: closed_port, seed: 1, condition: Condition::default() };
    let proxy = Proxy::start(order, Adapter::default(), None).unwrap();
    assert!(broken(&mut client(&proxy)));
    until("it is counted", || proxy.counts().connections.unreachable == 1);
}

#[test]
fn drop_closes_connections_and_the_port() {
    let proxy = proxy(Condition::default());
    let mut client = client(&proxy);
    round_trip(&mut client, b"hello");
    let port = proxy.port();
    drop(proxy);
    assert!(matches!(client.read(&mut [0; 8]), Ok(0) | Err(_)));
    assert!(TcpStream::connect(("127.0.0.1", port)).is_err());
}

#[test]
fn a_stranded_request_arrives_only_after_later_ones() {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let order = Order {
        server: server.local_addr().unwrap().to_string(),
        seed: 1,
        condition: Condition::default(),
    };
    let tap = Tap::new(Decoding::Resp, "A", "", Arc::new(drop), Arc::new(Mask::new(&[])));
    let proxy = Proxy::start(order, Adapter::default(), Some(Arc::clone(&tap))).unwrap();

    let send = |request: &[u8]| {
        let mut client = client(&proxy);
        client.write_all(request).unwrap();
        (client, server.accept().unwrap().0)
    };
    let receive = |mut server: &TcpStream, request: &[u8]| {
        let mut received = vec![0; request.len()];
        server.set_read_timeout(Some(TIMEOUT)).unwrap();
        server.read_exact(&mut received).unwrap();
        assert_eq!(received, request);
    };

    let [old, new] = [b"*1\r\n$3\r\nOLD\r\n", b"*1\r\n$3\r\nNEW\r\n"];
    tap.arm(Effect::Strand, 1);
    let (mut first, stranded) = send(old);
    assert!(broken(&mut first));

    let (_second, current) = send(new);
    receive(&current, new);
    stranded.set_nonblocking(true).unwrap();
    assert_eq!(stranded.peek(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    stranded.set_nonblocking(false).unwrap();

    tap.disarm();
    receive(&stranded, old);
}
