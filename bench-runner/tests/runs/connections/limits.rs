//! Limits on replies, injections and open files, and a damaged result.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::process::Command;

use strategies::redis::client::link::{RedisLink, Transport};
use strategies::strategy::ServerAddress;

use super::{bench, exits, works};
use crate::support::{Bench, Ended, files};

fn limited(bench: &Bench, ulimit: &str) -> Ended {
    bench
        .start(
            Command::new("sh").args([
                "-c",
                &format!("ulimit {ulimit}; exec \"$0\" \"$@\""),
                env!("CARGO_BIN_EXE_lockbench"),
            ]),
            &[],
        )
        .ends()
}

/// A server that answers with `header` and a gibibyte.
fn flood(header: &'static [u8]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let chunk = vec![b'x'; 1 << 20];
            let _ = client
                .read(&mut [0; 4096])
                .and_then(|_| client.write_all(header))
                .and_then(|()| (0..1024).try_for_each(|_| client.write_all(&chunk)));
        }
    });
    address
}

#[test]
fn a_huge_reply_is_rejected_within_a_memory_cap() {
    for (strategy, kind, header) in [
        ("redis-lua", "redis", &b"$1073741824\r\n"[..]),
        ("zookeeper-mutex", "zookeeper", b""),
        ("postgres-advisory-lock", "postgres", b"E\x40\0\0\0"),
    ] {
        let ended =
            limited(&bench(strategy, &format!("{kind}: '{}'", flood(header)), &[]), "-d 300000");
        assert!(ended.code == Some(3) && ended.stderr.contains("limit of 16 MiB"), "{ended:?}");
    }
}

#[tokio::test]
async fn lock_connection_rejects_a_huge_reply() {
    let address = ServerAddress::new(format!("redis://{}", flood(b"$1073741824\r\n")));
    let long = std::time::Duration::from_secs(30);
    let error = RedisLink::open(
        &address,
        Transport { nodelay: true, response_timeout: long, connect_timeout: long },
    )
    .await
    .unwrap_err();
    assert!(error.to_string().contains("limit of 16 MiB"), "{error}");
}

#[test]
fn too_many_injections_are_rejected_within_a_memory_cap() {
    let ended = limited(
        &bench(
            "redis-lua",
            "",
            &["measure: 24h", "faults: [flush-scripts: { at: 0s, every: 1ms }]"],
        ),
        "-d 300000",
    );
    assert!(
        ended.code == Some(2) && ended.stderr.contains("limit of 100000 injections"),
        "{ended:?}"
    );
}

#[test]
fn the_open_file_limit_covers_every_node_and_proxy() {
    let lines = [
        "clients: { instances: 2, workers: 20 }",
        "network: { rtt: 1ms }",
        "load: [constant: { rate: 20/s }]",
        "gates: [error-share == 0%]",
    ];
    let ended = limited(&bench("redlock: { node-timeout: 1s }", "", &lines), "-Sn 256");
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

#[test]
fn resume_rebuilds_a_damaged_result() {
    let bench = bench("redis-lua", "", &[]);
    let before = works(&bench);
    for name in ["result.json", "latency.hlog"] {
        std::fs::write(
            files(&bench.latest()).iter().find(|it| it.ends_with(name)).unwrap(),
            "{ \"form",
        )
        .unwrap();
        assert!(exits(&bench, 0, "run scenario.yaml --resume runs/latest").contains("rebuilding"));
        assert_eq!(bench.run_json()["cells"], before["cells"]);
    }
    for file in files(&bench.latest()) {
        if file.ends_with("result.json") {
            std::fs::write(file, "").unwrap();
        } else if file.extension().is_some_and(|it| it == "lbh") {
            std::fs::remove_file(file).unwrap();
        }
    }
    assert!(
        exits(&bench, 0, "run scenario.yaml --resume runs/latest").contains("repeating the trial")
    );
}
