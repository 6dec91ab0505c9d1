//! Reads the `/metrics` page of a running benchmark.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};

use test_servers::{PATIENCE, within};

use crate::support::Bench;

/// Waits for the metrics address that lockbench prints on standard error.
pub(crate) fn announced(bench: &Bench) -> SocketAddr {
    let mut address = None;
    within(PATIENCE, "lockbench says where its metrics are", || {
        let printed = fs::read_to_string(bench.folder.path().join("stderr")).unwrap_or_default();
        let place =
            printed.split_once("metrics at http://").and_then(|(_, rest)| rest.split_once('/'));
        address = place.and_then(|(place, _)| place.parse().ok());
        address.is_some()
    });
    address.unwrap()
}

/// The head and body of the HTTP response.
pub(crate) fn get(address: SocketAddr, path: &str) -> (String, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.to_owned(), body.to_owned())
}

/// The value of the metric `name` on the page.
pub(crate) fn value(page: &str, name: &str) -> Option<f64> {
    let line = page.lines().find(|line| line.split([' ', '{']).next() == Some(name))?;
    line.rsplit(' ').next()?.parse().ok()
}
