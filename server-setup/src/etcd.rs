//! etcd.

use std::io;
use std::path::PathBuf;

use crate::program::{self, flatten, missing};

use crate::port::free_port;

/// What to type where it is not there.
pub const REMEDY: &str = "install it: `apt-get install etcd-server` (Debian, Ubuntu), or unpack a release of etcd and put its `etcd` on PATH";

/// What every member is told besides its name and its ports. A lease is never shorter than one and a half elections: so
/// that sessions can be as short as etcd counts, one second, a leader is thought dead a little earlier than usual.
const SETTINGS: [(&str, &str); 4] = [
    ("--heartbeat-interval", "50"),
    ("--election-timeout", "600"),
    ("--logger", "zap"),
    ("--log-outputs", "stderr"),
];

/// How its members are set up, for the result. None of them can be told not to sync its log.
pub fn settings() -> Vec<String> {
    let told = SETTINGS[..2].iter().map(|(name, value)| format!("{name}={value}"));
    std::iter::once("wal fsync=always".to_owned()).chain(told).collect()
}

/// The server program.
pub fn find() -> io::Result<PathBuf> {
    program::find(&["etcd"]).ok_or_else(|| missing("etcd is not on PATH", REMEDY))
}

/// The client port and the arguments of each member of a new cluster.
pub fn cluster(size: usize) -> io::Result<Vec<(u16, Vec<String>)>> {
    let url = |port: u16| format!("http://127.0.0.1:{port}");
    let member = |number: usize| Ok((number.to_string(), free_port()?, url(free_port()?)));
    let members: Vec<_> = (1..=size).map(member).collect::<io::Result<_>>()?;
    let all: Vec<_> = members.iter().map(|(name, _, peers)| format!("{name}={peers}")).collect();
    let all = all.join(",");
    let members = members.iter().map(|(name, port, peers)| {
        let clients = url(*port);
        let options = [
            ("--name", name.as_str()),
            ("--data-dir", "data"),
            ("--listen-client-urls", &clients),
            ("--advertise-client-urls", &clients),
            ("--listen-peer-urls", peers),
            ("--initial-advertise-peer-urls", peers),
            ("--initial-cluster", &all),
        ];
        (*port, flatten(options.into_iter().chain(SETTINGS)))
    });
    Ok(members.collect())
}
