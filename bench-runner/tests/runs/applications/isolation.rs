//! An application does not reach the real servers of its machine. Each test has a network of its own, with
//! only loopback, and starts those servers there.

use std::net::TcpListener;
use std::os::unix::net::UnixListener;
use std::process::Command;

use serde_json::{Value, json};
use test_servers::{MySqlServer, RedisServer};

use super::{
    PYTHON, SHOP, app, assert_has, exits, fails_to_migrate, options, prepend, scenario, sells,
    write,
};
use crate::support::{Bench, lockbench};

/// Set once a test runs in its network.
const INSIDE: &str = "LOCKBENCH_TEST_IN_OWN_NETWORK";

/// Runs the current test again in a new network namespace, and `body` there.
fn in_own_network(body: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        return body();
    }
    let mut command = Command::new("unshare");
    if !nix::unistd::geteuid().is_root() {
        command.args(["--map-current-user", "--keep-caps"]);
    }
    command.args(["--net", "sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]);
    command
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", std::thread::current().name().unwrap()]);

    let output = command.env(INSIDE, "1").output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && printed.contains(" 1 passed"), "{printed}");
}

/// A shop that says nothing of `isolate`.
fn isolated(database: Option<&str>, design: &str) -> Value {
    scenario(database, &[design])
}

/// A folder with `scenario`, and the Go program `seed`, which writes to the Redis at `port` and ignores errors.
fn with_seed(scenario: &Value, port: u16) -> Bench {
    let bench = Bench::new(&scenario.to_string());
    let source = r#"package main
import "net"
func main() {
    if link, err := net.Dial("tcp", "127.0.0.1:PORT"); err == nil {
        link.Write([]byte("SET seeded 1\r\n"))
        link.Read(make([]byte, 5))
    }
}"#;
    write(&bench, "seed.go", source.replace("PORT", &port.to_string()));
    write(&bench, "seed.sh", "./seed");
    let built =
        Command::new("go").args(["build", "seed.go"]).current_dir(bench.folder.path()).status();
    assert!(built.unwrap().success());
    bench
}

#[test]
fn a_go_program_is_denied_wherever_it_starts_until_it_is_allowed() {
    in_own_network(|| {
        let real = RedisServer::start(&[]);
        let address = format!("localhost:{}", real.port());
        let mut scenarios = [(); 3].map(|()| isolated(None, "script"));
        app(&mut scenarios[0])["schema"] = json!({ "command": ["sh", "seed.sh"] });
        app(&mut scenarios[1])["processes"] =
            json!({ "seeder": ["sh", "-c", "./seed; touch tried; sleep 600"] });
        // The probe must not end before the companion has tried.
        prepend(&mut scenarios[1], "until [ -e tried ]; do sleep 0.1; done");
        prepend(&mut scenarios[2], "env -i ./seed");

        for scenario in &scenarios {
            let output = exits(&with_seed(scenario, real.port()), &["run"], 3);
            assert_has(
                &output,
                &[&format!("seed → {address}"), &format!("allow: [\"{address}\"]")],
            );
        }
        assert_eq!(real.keys(), [""; 0]);

        app(&mut scenarios[0])["allow"] = json!([address]);
        sells(&with_seed(&scenarios[0], real.port()));
        assert_eq!(real.keys(), ["seeded"]);
    });
}

#[test]
fn by_default_a_migration_cannot_empty_a_server_of_its_own_settings() {
    let real = RedisServer::start(&[]);
    real.ask::<()>(&["SET", "kept", "1"]);
    let mut scenario = scenario(None, &["script"]);
    let flush = format!("redis-cli -p {} FLUSHALL; exit 42", real.port());

    let allow = format!("allow: [\"localhost:{}\"]", real.port());
    assert_has(&fails_to_migrate(&scenario, &flush), &[&allow]);
    assert!(real.exists("kept"));

    app(&mut scenario)["isolate"] = false.into();
    assert_has(&fails_to_migrate(&scenario, &flush), &["code 42"]);
    assert!(!real.exists("kept"));
}

#[test]
fn only_a_build_may_download_and_it_reaches_no_server() {
    in_own_network(|| {
        let _mirror = TcpListener::bind("127.0.0.1:443").unwrap();
        let real = RedisServer::start(&[]);
        let download =
            format!("{PYTHON} -c \"import socket; socket.create_connection(('127.0.0.1', 443))\"");
        let mut scenario = scenario(None, &["script"]);
        assert_has(&fails_to_migrate(&scenario, &download), &["move that step to `build`"]);

        let test = format!("redis-cli -p {} SET tested 1", real.port());
        app(&mut scenario)["build"] = json!(["sh", "-c", test]);
        assert_has(
            &exits(&Bench::new(&scenario.to_string()), &["run"], 3),
            &[
                "the `build` command `sh` exited",
                &format!("allow: [\"localhost:{}\"]", real.port()),
            ],
        );
        assert_eq!(real.keys(), [""; 0]);

        app(&mut scenario)["build"] = json!(["sh", "-c", format!("{download} && touch built")]);
        assert_has(&fails_to_migrate(&scenario, "test -e built && exit 42"), &["code 42"]);
    });
}

#[test]
fn redirect_alone_warns_of_the_real_server_and_names_the_program_that_it_misses() {
    in_own_network(|| {
        let real = RedisServer::start(&[]);
        let address = format!("localhost:{}", real.port());
        let mut scenario = scenario(None, &["script"]);
        app(&mut scenario)["isolate"] = false.into();
        app(&mut scenario)["redirect"] = json!({ &address: "redis" });
        app(&mut scenario)["schema"] = json!({ "command": ["sh", "seed.sh"] });

        let output = exits(&with_seed(&scenario, real.port()), &["run"], 3);
        assert_has(
            &output,
            &[&format!("a real server listens at {address}"), "`redirect` cannot reach seed"],
        );
        assert_eq!(real.keys(), [""; 0]);
    });
}

#[test]
fn a_usual_port_is_denied_until_it_is_redirected() {
    in_own_network(|| {
        let real = RedisServer::start_at(6379);
        let mut scenario = isolated(None, "script");
        app(&mut scenario)["env"] = json!({ "REDIS_URL": "redis://localhost" });
        let output = exits(&Bench::new(&scenario.to_string()), &["audit"], 3);
        assert_eq!(
            output.matches(r#"redirect: { "localhost:6379": redis }"#).count(),
            1,
            "{output}"
        );

        app(&mut scenario)["redirect"] = json!({ "localhost:6379": "redis" });
        let _second = RedisServer::start_at(6380);
        app(&mut scenario)["allow"] = json!(["localhost:6380"]);
        prepend(&mut scenario, "redis-cli -p 6380 PING");
        let output = sells(&Bench::new(&scenario.to_string()));
        assert!(!output.contains("real server") && !output.contains("bypasses"), "{output}");
        assert_eq!(real.keys(), [""; 0]);
    });
}

#[test]
fn the_socket_of_mysql_is_denied_or_redirected() {
    in_own_network(|| {
        let real = MySqlServer::start(&[]);
        real.ask("CREATE TABLE wallets AS SELECT 1 AS id");
        let [data] = &real.ask("SELECT @@datadir")[..] else { panic!() };

        // The C client takes this socket for `localhost`. Its name is not a usual one.
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("socket");
        std::os::unix::fs::symlink(format!("{data}/mysql.sock"), &socket).unwrap();
        let migrate =
            "mysql --no-defaults -hlocalhost -uroot shop -e 'DROP TABLE IF EXISTS wallets'";
        let mut scenario = isolated(Some("mysql"), "locked");
        app(&mut scenario)["env"]["MYSQL_UNIX_PORT"] = json!(socket);
        app(&mut scenario)["database"] = json!({ "name": "shop" });
        app(&mut scenario)["schema"] =
            json!([{ "command": ["sh", "-c", migrate] }, format!("{SHOP}/schema.sql")]);

        let output = exits(&Bench::new(&scenario.to_string()), &["run"], 3);
        assert_has(&output, &[r#"redirect: { "localhost:3306": mysql }"#]);

        app(&mut scenario)["isolate"] = false.into();
        app(&mut scenario)["redirect"] = json!({ "localhost:3306": "mysql" });
        sells(&Bench::new(&scenario.to_string()));
        assert_eq!(real.ask("SELECT id FROM wallets"), ["1"]);
    });
}

#[test]
fn the_usual_sockets_of_postgres_and_redis_are_redirected() {
    in_own_network(|| {
        let mut scenario = isolated(Some("postgres"), "locked");
        app(&mut scenario)["redirect"] =
            json!({ "localhost:5432": "postgres", "localhost:6379": "redis" });
        prepend(
            &mut scenario,
            "psql -h $PWD -U lockbench postgres -c 'TABLE goods'; redis-cli -s $PWD/redis.sock PING",
        );
        let bench = Bench::new(&scenario.to_string());
        let real = [".s.PGSQL.5432", "redis.sock"]
            .map(|name| UnixListener::bind(bench.folder.path().join(name)).unwrap());

        sells(&bench);
        for socket in real {
            socket.set_nonblocking(true).unwrap();
            assert!(socket.accept().is_err());
        }
    });
}

#[test]
fn an_application_reaches_its_own_listeners_and_cannot_avoid_the_filter() {
    const SCRIPT: &str = r#"
import ctypes, errno, os, socket, sys
early = socket.socket()
early.bind(("127.0.0.1", 0))
# Nothing listens there yet, as when a script waits for a process that it has started.
assert socket.socket().connect_ex(early.getsockname()) != 0
early.listen()
for server in [early, socket.create_server(f"own-{os.getpid()}", family=socket.AF_UNIX)]:
    socket.socket(server.family).connect(server.getsockname())
real = ("127.0.0.1", int(sys.argv[1]))
socket.socket(type=socket.SOCK_DGRAM).connect(real)
try:
    socket.socket().sendto(b"x", socket.MSG_FASTOPEN, real)
    sys.exit("TCP Fast Open has connected")
except OSError as error:
    assert error.errno == errno.EOPNOTSUPP
IO_URING_SETUP = 425
assert ctypes.CDLL(None, use_errno=True).syscall(IO_URING_SETUP, 1, 0) == -1 and ctypes.get_errno() == errno.ENOSYS
"#;

    in_own_network(|| {
        let real = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut scenario = isolated(None, "script");
        prepend(&mut scenario, &format!("{PYTHON} own.py {}", real.local_addr().unwrap().port()));
        let bench = Bench::new(&scenario.to_string());
        write(&bench, "own.py", SCRIPT);

        sells(&bench);
        real.set_nonblocking(true).unwrap();
        assert!(real.accept().is_err());
    });
}

#[test]
fn a_signal_does_not_break_a_permitted_connection() {
    const SCRIPT: &str = r#"
import signal, socket, sys
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
for family, address in [(socket.AF_INET, ("127.0.0.1", 0)), (socket.AF_UNIX, "own")]:
    server = socket.create_server(address, family=family)
    for timeout in [None, 600] * 500:
        server.listen()
        with socket.socket(family) as link:
            link.settimeout(timeout)
            link.connect(server.getsockname())
            link.send(b"x")
            server.accept()[0].close()
signal.setitimer(signal.ITIMER_REAL, 0)
sys.exit(42)
"#;

    in_own_network(|| {
        let mut scenario = isolated(None, "script");
        app(&mut scenario)["schema"] = json!({ "command": [PYTHON, "signals.py"] });
        let bench = Bench::new(&scenario.to_string());
        write(&bench, "signals.py", SCRIPT);
        assert_has(&exits(&bench, &["run"], 3), &["code 42"]);
    });
}

#[test]
fn a_denial_under_load_stops_the_run() {
    in_own_network(|| {
        let real = RedisServer::start(&[]);
        let mut scenario = isolated(None, "script");
        // The probe sells fewer items.
        let late = "until [ $(redis-cli -u $REDIS_URL KEYS 'buyers:*' | wc -l) -ge 5 ]; do sleep 0.05; done";
        let companion = format!("{late}; redis-cli -p {} SET late 1; sleep 600", real.port());
        app(&mut scenario)["processes"] = json!({ "job": ["sh", "-c", companion] });
        scenario["trials"] = 100.into();
        options(&mut scenario)["settle"] = "100ms".into();

        let bench = Bench::new(&scenario.to_string());
        let ended = bench.run(&["--allow-exec"]).ends();
        assert!(matches!(ended.code, Some(3 | 4)), "{ended:?}");
        assert_has(&ended.stderr, &[&format!("allow: [\"localhost:{}\"]", real.port())]);
        assert_eq!(real.keys(), [""; 0]);
    });
}

#[test]
fn a_kernel_without_the_filter_is_reported_before_anything_starts() {
    // A process can have only one filter with a listener, so lockbench cannot isolate within its own boundary.
    in_own_network(|| {
        let mut outer = isolated(None, "script");
        let inner = "cd inner; $0 run scenario.yaml --allow-exec 2>errors; echo $? >code; exit 1";
        app(&mut outer)["schema"] =
            json!({ "command": ["sh", "-c", inner, lockbench().get_program().to_str()] });
        let bench = Bench::new(&outer.to_string());
        write(&bench, "inner/scenario.yaml", isolated(None, "script").to_string());
        exits(&bench, &["run"], 3);

        let inner = bench.folder.path().join("inner");
        let read = |name| std::fs::read_to_string(inner.join(name)).unwrap();
        assert_eq!(read("code"), "3\n");
        assert_has(
            &read("errors"),
            &["`isolate` does not work on this machine", "set `isolate: false`"],
        );
        assert!(!inner.join("runs").exists());
    });
}
