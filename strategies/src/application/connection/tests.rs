use std::io::Read as _;

use flate2::Compression;
use flate2::read::GzEncoder;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};

use super::*;

const CHUNKED: &str = "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n";
const EMPTY: &str = "HTTP/1.1 204 No Content\r\n\r\n";
const PACKET: usize = 4096;

fn request(line: &str, headers: &[(&str, &str)], body: &str) -> HttpRequest {
    let (method, target) = line.split_once(' ').unwrap();
    let headers =
        headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
    let request = Request {
        method: method.parse().unwrap(),
        target: target.into(),
        headers: headers.collect(),
        body: body.into(),
    };
    addressed(request, &HeaderValue::from_static("shop:80"), "/api").unwrap()
}

fn get() -> HttpRequest {
    request("GET /", &[], "")
}

/// A connection, and the end of its server.
struct Link {
    connection: Connection,
    server: DuplexStream,
}

impl Link {
    /// Its packets have at most this size.
    async fn new(packet: usize) -> Self {
        let (client, server) = duplex(packet);
        Self { connection: Connection::new(Box::new(client)).await.unwrap(), server }
    }

    /// The server sends `reply` once it has the head of the request, and then may close.
    async fn ask(&mut self, request: HttpRequest, reply: &[u8], closes: bool) -> io::Result<Reply> {
        let serve = async {
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(self.server.read_u8().await.unwrap());
            }
            self.server.write_all(reply).await.unwrap();
            if closes {
                self.server.shutdown().await.unwrap();
            }
            std::future::pending::<()>().await;
        };
        tokio::select! {
            reply = self.connection.exchange(request) => reply,
            () = serve => unreachable!(),
        }
    }
}

async fn ask(reply: impl AsRef<[u8]>) -> io::Result<Reply> {
    Link::new(PACKET).await.ask(get(), reply.as_ref(), true).await
}

/// The bytes of `request`.
async fn sent(request: HttpRequest) -> String {
    let Link { mut connection, mut server } = Link::new(PACKET).await;
    assert!(connection.exchange(request).now_or_never().is_none());
    drop(connection);

    let mut text = String::new();
    server.read_to_string(&mut text).await.unwrap();
    text
}

#[tokio::test]
async fn a_request_has_one_host_and_the_length_of_its_body() {
    let cases = [
        ("GET", &[][..], "", "host: shop:80\r\n\r\n"),
        ("GET", &[("Host", "other")], "", "host: other\r\n\r\n"),
        ("POST", &[], "", "host: shop:80\r\ncontent-length: 0\r\n\r\n"),
        ("GET", &[("A", "b")], "手", "a: b\r\nhost: shop:80\r\ncontent-length: 3\r\n\r\n手"),
        ("PUT", &[("Content-Length", "1")], "ab", "host: shop:80\r\ncontent-length: 2\r\n\r\nab"),
        (
            "PUT",
            &[("Transfer-Encoding", "chunked")],
            "0123456789",
            "host: shop:80\r\ntransfer-encoding: chunked\r\n\r\nA\r\n0123456789\r\n0\r\n\r\n",
        ),
    ];
    for (method, headers, body, rest) in cases {
        let text = sent(request(&format!("{method} /a?b"), headers, body)).await;
        assert_eq!(text, format!("{method} /api/a?b HTTP/1.1\r\n{rest}"));
    }
}

#[tokio::test]
async fn a_path_cannot_end_the_request_line() {
    let text = sent(request("GET /a b\r\nc:d?e={\"手\":<1>}", &[], "")).await;
    let line = "GET /api/a%20b%0D%0Ac:d?e={%22%E6%89%8B%22:%3C1%3E} HTTP/1.1\r\n";
    assert!(text.starts_with(line), "{text}");
}

#[tokio::test]
async fn every_framing_gives_the_same_reply_in_packets_of_any_size() {
    let chunks = format!("{CHUNKED}1;a=b\r\ns\r\n3\r\nold\r\n0\r\nSum: 1\r\n\r\n");
    let until_closed = "HTTP/1.1 200 OK\r\n\r\nsold";
    let cases = [
        ("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nsold", true),
        ("HTTP/1.1 200\ncontent-length: 4, 4\n\nsold", true),
        ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 \r\nContent-Length: 4\r\n\r\nsold", true),
        ("HTTP/1.1 200 OK\r\nConnection: a, Close\r\nContent-Length: 4\r\n\r\nsold", false),
        ("HTTP/1.0 200 OK\r\nContent-Length: 4\r\n\r\nsold", false),
        ("HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\nContent-Length: 4\r\n\r\nsold", true),
        (until_closed, false),
        (&chunks, true),
        (&chunks.replace("OK", "OK\r\nContent-Length: 1"), true),
    ];
    for (text, is_reusable) in cases {
        for packet in 1..=text.len() {
            let mut link = Link::new(packet).await;
            let reply = link.ask(get(), text.as_bytes(), text == until_closed).await.unwrap();
            assert_eq!((reply.status, &*reply.body), (200, &b"sold"[..]), "{text}");
            assert_eq!(link.connection.is_ready(), is_reusable, "{text}");
        }
    }
}

#[tokio::test]
async fn a_connection_carries_many_requests_without_a_yield_of_its_own() {
    let mut link = Link::new(PACKET).await;
    for _ in 0..1000 {
        assert_eq!(link.ask(get(), EMPTY.as_bytes(), false).await.unwrap().status, 204);
        assert!(link.connection.is_ready());
    }
}

#[tokio::test]
async fn some_replies_have_a_length_but_no_body() {
    for (line, status) in [("HEAD /", 200), ("GET /", 204), ("GET /", 304), ("GET /", 101)] {
        let text = format!("HTTP/1.1 {status} X\r\nContent-Length: 4\r\n\r\n");
        let mut link = Link::new(1).await;
        let reply = link.ask(request(line, &[], ""), text.as_bytes(), false).await.unwrap();
        assert_eq!((reply.status, reply.body.len()), (status, 0));
        assert_eq!(link.connection.is_ready(), status != 101);
    }
}

#[tokio::test]
async fn a_repeated_header_keeps_all_its_values() {
    let text = "HTTP/1.1 204 X\r\nSet-Cookie: a=1, 2\r\nX: y\r\nSET-COOKIE:b=3 \r\n\r\n";
    let headers = ask(text).await.unwrap().headers;
    assert_eq!(headers.get_all("set-cookie").iter().collect::<Vec<_>>(), ["a=1, 2", "b=3"]);
}

#[tokio::test]
async fn a_folded_header_is_one_line() {
    let text =
        "HTTP/1.1 200 OK\r\nX-Note: first part\r\n second part\r\nContent-Length: 10\r\n\r\n";
    let reply = ask(format!(r#"{text}{{"code":0}}"#)).await.unwrap();
    assert_eq!(reply.headers["x-note"], "first part second part");
    assert_eq!(reply.body, r#"{"code":0}"#);
}

#[tokio::test]
async fn repeated_content_codings_are_one_list() {
    let once = GzEncoder::new(&br#"{"code":0}"#[..], Compression::fast());
    let mut text =
        format!("HTTP/1.1 200 OK\r\n{}\r\n", "Content-Encoding: gzip\r\n".repeat(2)).into();
    GzEncoder::new(once, Compression::fast()).read_to_end(&mut text).unwrap();
    assert_eq!(ask(text).await.unwrap().body, r#"{"code":0}"#);
}

#[tokio::test]
async fn a_reply_that_is_cut_anywhere_is_an_error() {
    let chunks = format!("{CHUNKED}4\r\nsold\r\n0\r\n\r\n");
    for text in ["HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nsold", &chunks] {
        for end in 0..text.len() {
            let error = ask(&text[..end]).await.unwrap_err().to_string();
            assert!(error.starts_with("connection closed"), "{}: {error}", &text[..end]);
        }
    }
}

#[tokio::test]
async fn a_malformed_reply_is_an_error() {
    for text in [
        "-ERR unknown command\r\n",
        "HTTP/1.1 099 X\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        &format!("{CHUNKED}\r\n\r\n"),
        &format!("{CHUNKED}1\r\nsold\r\n0\r\n\r\n"),
    ] {
        let error = ask(text).await.unwrap_err().to_string();
        assert!(error.starts_with("the reply is not valid HTTP/1.1"), "{text}: {error}");
    }
}

#[tokio::test]
async fn the_size_limit_is_exact_in_every_framing() {
    let replies = |length: usize| {
        let body = "x".repeat(length);
        [
            format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\n{body}"),
            format!("HTTP/1.1 200 OK\r\n\r\n{body}"),
            format!("{CHUNKED}1\r\nx\r\n{:x}\r\n{}\r\n0\r\n\r\n", length - 1, &body[1..]),
        ]
    };
    for text in replies(BODY_MAX) {
        assert_eq!(ask(text).await.unwrap().body.len(), BODY_MAX);
    }
    for text in replies(BODY_MAX + 1) {
        assert_eq!(ask(text).await.unwrap_err().to_string(), too_long());
    }
}

#[tokio::test]
async fn a_reply_may_precede_the_end_of_its_request() {
    let body = "x".repeat(1000);
    let rejected = async |closes| {
        let text = b"HTTP/1.1 413 X\r\nContent-Length: 0\r\n\r\n";
        let mut link = Link::new(64).await;
        let reply = link.ask(request("POST /", &[], &body), text, closes).await.unwrap();
        assert_eq!(reply.status, 413);
        link
    };
    assert!(!rejected(true).await.connection.is_ready());

    // A server that keeps the connection gets the rest of the body before the next request.
    let Link { mut connection, mut server } = rejected(false).await;
    assert!(connection.is_ready());
    let expected = format!("{body}GET /api/ ");
    let mut received = vec![0; expected.len()];
    tokio::select! {
        _ = connection.exchange(get()) => unreachable!(),
        read = server.read_exact(&mut received) => read.unwrap(),
    };
    assert_eq!(String::from_utf8(received).unwrap(), expected);
}

#[tokio::test]
async fn a_connection_is_not_reused_after_surplus_input_or_a_close() {
    let closing = request("GET /", &[("Connection", "close")], "");
    let twice = EMPTY.repeat(2);
    for (request, text, closes) in
        [(closing, EMPTY, false), (get(), &twice, false), (get(), EMPTY, true)]
    {
        let mut link = Link::new(PACKET).await;
        link.ask(request, text.as_bytes(), closes).await.unwrap();
        assert!(!link.connection.is_ready(), "{text}");
    }

    let mut idle = Link::new(PACKET).await;
    assert!(idle.connection.is_ready());
    idle.server.write_all(b"HTTP/1.1 408 Request Timeout\r\n\r\n").await.unwrap();
    assert!(!idle.connection.is_ready());
}
