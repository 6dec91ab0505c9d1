use tokio::io::{AsyncWriteExt as _, duplex};

use super::*;
use crate::application::message::Request;

const CHUNKED: &str = "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n";
const EMPTY: &str = "HTTP/1.1 204 No Content\r\n\r\n";

fn encode(line: &str, headers: &[(&str, &str)], body: &str) -> io::Result<EncodedRequest> {
    let (method, target) = line.split_once(' ').unwrap();
    let headers =
        headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
    let request = Request {
        method: method.parse().unwrap(),
        target: target.into(),
        headers: headers.collect(),
        body: body.into(),
    };
    EncodedRequest::new(&request, "shop:80", "/api")
}

fn get() -> EncodedRequest {
    encode("GET /", &[], "").unwrap()
}

/// Asks a server that reads the request, sends `reply` in packets of this size, and closes.
async fn ask(request: EncodedRequest, reply: &str, packet: usize) -> io::Result<Exchange> {
    let (client, mut server) = duplex(packet);
    let expected = request.bytes.clone();
    let serve = async move {
        let mut received = vec![0; expected.len()];
        server.read_exact(&mut received).await.unwrap();
        assert_eq!(received, expected);
        // The client hangs up on a bad reply.
        let _ = server.write_all(reply.as_bytes()).await;
    };
    tokio::join!(Connection::new(Box::new(client)).exchange(request), serve).0
}

async fn error(reply: &str) -> String {
    ask(get(), reply, READ_SIZE).await.err().expect(reply).to_string()
}

#[test]
fn a_request_has_one_host_and_the_length_of_its_body() {
    let cases = [
        ("GET", &[][..], "", "host: shop:80\r\n\r\n"),
        ("GET", &[("Host", "other")], "", "host: other\r\n\r\n"),
        ("POST", &[], "", "host: shop:80\r\ncontent-length: 0\r\n\r\n"),
        ("GET", &[("A", "b")], "手", "host: shop:80\r\na: b\r\ncontent-length: 3\r\n\r\n手"),
        ("PUT", &[("Content-Length", "1")], "ab", "host: shop:80\r\ncontent-length: 2\r\n\r\nab"),
        (
            "PUT",
            &[("Transfer-Encoding", "chunked")],
            "0123456789",
            "host: shop:80\r\ntransfer-encoding: chunked\r\n\r\nA\r\n0123456789\r\n0\r\n\r\n",
        ),
    ];
    for (method, headers, body, rest) in cases {
        let bytes = encode(&format!("{method} /a?b"), headers, body).unwrap().bytes;
        assert_eq!(String::from_utf8(bytes), Ok(format!("{method} /api/a?b HTTP/1.1\r\n{rest}")));
    }
}

#[test]
fn a_path_cannot_end_the_request_line() {
    assert!(encode("GET /a b", &[], "").is_err());
    assert!(encode("GET /a\r\nb:c", &[], "").is_err());
}

#[tokio::test]
async fn every_framing_gives_the_same_reply_in_packets_of_any_size() {
    let chunks = format!("{CHUNKED}1;a=b\r\ns\r\n3\r\nold\r\n0\r\nSum: 1\r\n\r\n");
    let cases = [
        ("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nsold", true),
        ("HTTP/1.1 200\ncontent-length: 4, 4\n\nsold", true),
        ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 \r\nContent-Length: 4\r\n\r\nsold", true),
        ("HTTP/1.1 200 OK\r\nConnection: a, Close\r\nContent-Length: 4\r\n\r\nsold", false),
        ("HTTP/1.0 200 OK\r\nContent-Length: 4\r\n\r\nsold", false),
        ("HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\nContent-Length: 4\r\n\r\nsold", true),
        ("HTTP/1.1 200 OK\r\n\r\nsold", false),
        (&chunks, true),
        (&chunks.replace("OK", "OK\r\nContent-Length: 1"), true),
    ];
    for (text, is_reusable) in cases {
        for packet in 1..=text.len() {
            let Exchange { reply, reusable } = ask(get(), text, packet).await.unwrap();
            assert_eq!((reply.status, &*reply.body), (200, &b"sold"[..]), "{text}");
            assert_eq!(reusable.is_some(), is_reusable, "{text}");
        }
    }
}

#[tokio::test]
async fn some_replies_have_a_length_but_no_body() {
    for (line, status) in [("HEAD /", 200), ("GET /", 204), ("GET /", 304), ("GET /", 101)] {
        let text = format!("HTTP/1.1 {status} X\r\nContent-Length: 4\r\n\r\n");
        let exchange = ask(encode(line, &[], "").unwrap(), &text, 1).await.unwrap();
        assert_eq!((exchange.reply.status, exchange.reply.body.len()), (status, 0));
        assert_eq!(exchange.reusable.is_some(), status != 101);
    }
}

#[tokio::test]
async fn a_repeated_header_keeps_all_its_values() {
    let text = "HTTP/1.1 204 X\r\nSet-Cookie: a=1, 2\r\nX: y\r\nSET-COOKIE:b=3 \r\n\r\n";
    let headers = ask(get(), text, 1).await.unwrap().reply.headers;
    assert_eq!(headers.get_all("set-cookie").collect::<Vec<_>>(), [&b"a=1, 2"[..], b"b=3"]);
}

#[tokio::test]
async fn a_reply_that_is_cut_anywhere_is_an_error() {
    let chunks = format!("{CHUNKED}4\r\nsold\r\n0\r\n\r\n");
    for text in ["HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nsold", &chunks] {
        for end in 0..text.len() {
            assert!(error(&text[..end]).await.starts_with("connection closed"));
        }
    }
}

#[tokio::test]
async fn a_malformed_reply_is_an_error() {
    let cases = [
        "-ERR unknown command\r\n",
        "HTTP/1.1 099 X\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        &format!("{CHUNKED}\r\n\r\n"),
        &format!("{CHUNKED}1\r\nsold\r\n0\r\n\r\n"),
    ];
    for text in cases {
        assert!(error(text).await.starts_with("the reply is not valid HTTP/1.1"), "{text}");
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
        assert_eq!(ask(get(), &text, READ_SIZE).await.unwrap().reply.body.len(), BODY_MAX);
    }
    for text in replies(BODY_MAX + 1) {
        assert_eq!(error(&text).await, too_long());
    }
}

#[tokio::test]
async fn a_reply_may_precede_the_end_of_its_request() {
    for closes in [false, true] {
        let (client, mut server) = duplex(64);
        server.write_all(b"HTTP/1.1 413 X\r\nContent-Length: 0\r\n\r\n").await.unwrap();
        if closes {
            drop(server);
        }

        let request = encode("POST /", &[], &"x".repeat(1000)).unwrap();
        let exchange = Connection::new(Box::new(client)).exchange(request).await.unwrap();
        assert_eq!(exchange.reply.status, 413);
        assert!(exchange.reusable.is_none());
    }
}

#[tokio::test]
async fn a_connection_is_not_reused_after_surplus_input_or_a_close() {
    let closing = encode("GET /", &[("Connection", "close")], "").unwrap();
    assert!(ask(closing, EMPTY, READ_SIZE).await.unwrap().reusable.is_none());
    assert!(ask(get(), &EMPTY.repeat(2), READ_SIZE).await.unwrap().reusable.is_none());
    assert!(!ask(get(), EMPTY, READ_SIZE).await.unwrap().reusable.unwrap().is_open());

    let (client, mut server) = duplex(64);
    let mut idle = Connection::new(Box::new(client));
    assert!(idle.is_open());
    server.write_all(b"HTTP/1.1 408 Request Timeout\r\n\r\n").await.unwrap();
    assert!(!idle.is_open());
}
