//! Variants that run on different servers.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use test_servers::RedisServer;

use crate::support::single::scenario;
use crate::support::{Bench, files};

#[test]
fn each_variant_runs_on_its_own_server() {
    let external = RedisServer::start(&["--user", "team", "on", ">hunter2", "~*", "&*", "+@all"]);
    let variants = format!("variants:
  base: {{}}
  binary: {{ backends: {{ redis: {{ managed: {{ binary: ./wrapper, config: team.conf }} }} }} }}
  durable: {{ backends: {{ redis: {{ managed: {{ config: {{ maxclients: 900, appendonly: 'yes' }} }} }} }} }}
  address: {{ backends: {{ redis: {{ address: '{}' }} }} }}", external.url_as("team:hunter2"));
    let bench = Bench::new(&scenario(&[
        &variants,
        "backends: { redis: { managed: { persistence: none } } }",
        "trials: 2",
        "measure: 500ms",
    ]));

    let folder = bench.folder.path();
    fs::write(folder.join("wrapper"), "#!/bin/sh\ntouch \"$0.ran\"\nexec redis-server \"$@\"\n")
        .unwrap();
    fs::set_permissions(folder.join("wrapper"), fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(
        folder.join("team.conf"),
        format!("port {}\ndaemonize yes\nappendonly yes\nappendfsync no\n", external.port()),
    )
    .unwrap();

    let refused = bench.run(&[]).ends();
    assert!(
        refused.code == Some(2)
            && refused.stderr.contains("--allow-exec")
            && !folder.join("wrapper.ran").exists(),
        "{refused:?}"
    );

    let ended = bench.run(&["--allow-exec"]).ends();
    assert!(ended.code == Some(0) && folder.join("wrapper.ran").exists(), "{ended:?}");
    let run = bench.run_json();
    let persistence = |server: &str| run["environment"]["servers"][server]["persistence"].clone();
    assert_eq!(["redis", "binary/redis", "durable/redis"].map(persistence), ["none", "aof", "aof"]);

    // One release for each acquisition of its own variant, and of no other.
    let granted = run["cells"][3]["outcomes"]["granted"].as_u64().unwrap();
    assert!(external.calls_of("del").abs_diff(granted) < 30, "{granted}: {}", external.calls());
    assert_eq!(external.keys(), [] as [String; 0]);

    for file in files(&bench.latest()) {
        assert!(
            !String::from_utf8_lossy(&fs::read(&file).unwrap()).contains("hunter2"),
            "{}",
            file.display()
        );
    }
}
