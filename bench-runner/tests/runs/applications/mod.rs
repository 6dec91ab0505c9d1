//! Whole applications over HTTP: the small shop in `shop/`, and the Spring example.

mod accounts;
mod audit;
mod caches;
mod capacity;
mod cases;
mod confinement;
mod copied_requests;
mod corpus;
mod databases;
mod init;
pub(super) mod invariants;
mod isolation;
mod limiters;
mod load;
mod logins;
mod privacy;
mod probe;
mod redirects;
mod safety;
mod schemas;
mod spring;
mod startup;

use std::net::TcpStream;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use test_servers::{MySqlServer, eventually, free_port};

use crate::support::{Bench, Ended, Running, files};

const SHOP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/runs/applications/shop");
pub(super) const PYTHON: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/../python-tools/bin/python");

/// The command of the shop, without its arguments.
fn command() -> [String; 3] {
    assert!(Path::new(PYTHON).exists(), "run `scripts/setup tests`");
    [PYTHON.into(), "-B".into(), format!("{SHOP}/main.py")]
}

/// An `http-sale` workload for the shop's endpoint `design`, with queries for the store in which
/// that design keeps its stock and orders.
pub(super) fn sale(design: &str) -> Value {
    let mut sale = json!({
        "request": format!("POST /{design}?item={{{{item}}}}&user={{{{user}}}}"),
        "sold": { "$.code": 0 },
        "refused": { "$.code": [40001, 40002] },
        "busy": { "$.code": 42900 },
        "each-item": "INSERT INTO goods VALUES ({{item}}, {{stock}})",
        "remaining": "SELECT id, stock FROM goods",
        "orders": "SELECT goods_id, user_id FROM orders",
        "per-user": 1,
    });
    let is_in_redis = matches!(
        design,
        "script" | "hesitant" | "coupon" | "failing" | "warming" | "handed-over" | "slow-hold"
    ) || design == "changed";
    if design == "queued" || is_in_redis {
        sale["each-item"] = json!({ "redis": "SET stock:{{item}} {{stock}}" });
        sale["remaining"] = json!({ "redis": "GET stock:{{item}}" });
    }
    if matches!(design, "stale-copy" | "reserved" | "streamed" | "listed") {
        sale["each-item"] = json!([sale["each-item"], { "redis": "SET stock:{{item}} {{stock}}" }]);
    }
    if is_in_redis {
        sale["orders"] = json!({ "redis": "SMEMBERS buyers:{{item}}" });
    }
    json!({ "http-sale": sale })
}

/// A short scenario with one sale for each of `designs`. The shop gets Redis, and the backend
/// `database` if there is one.
fn scenario(database: Option<&str>, designs: &[&str]) -> Value {
    let [python, flag, main] = command();
    let mut app = json!({
        "command": [python, flag, main, "{{port}}"],
        "env": { "REDIS_URL": "{{redis.url}}" },
    });
    if let Some(name) = database {
        app["env"]["DATABASE_URL"] = format!("{{{{{name}.url}}}}").into();
        app["schema"] = format!("{SHOP}/schema.sql").into();
    }
    json!({
        "name": "shop",
        "strategies": [{ "app": app }],
        "workloads": designs.iter().map(|it| sale(it)).collect::<Vec<_>>(),
        "lock": { "lease": "10s" },
        "load": [{ "constant": { "rate": "60/s", "arrivals": "poisson" } }],
        "warmup": "0s",
        "measure": "2s",
        "trials": 1,
    })
}

/// The address of a new account that can change only the database of `server`, and has its name.
fn confined(server: &MySqlServer) -> String {
    let name = &server.ask("SELECT DATABASE()")[0];
    for host in ["localhost", "127.0.0.1"] {
        let account = format!("{name}@'{host}'");
        server.ask(&format!(
            "CREATE USER IF NOT EXISTS {account}; GRANT ALL ON {name}.* TO {account}"
        ));
    }
    server.url().replace("root@", &format!("{name}@"))
}

/// A shop on the disposable external server `name` at `address`.
fn external(name: &str, address: &str) -> Value {
    let mut scenario = if name == "redis" {
        scenario(None, &["script"])
    } else {
        scenario(Some(name), &["locked"])
    };
    scenario["backends"] = json!({ name: { "address": address, "disposable": true } });
    scenario
}

/// The output of a run of `scenario` that ends at its schema, which is the shell command `line`.
#[track_caller]
fn fails_to_migrate(scenario: &Value, line: &str) -> String {
    let mut scenario = scenario.clone();
    app(&mut scenario)["schema"] = json!({ "command": ["sh", "-c", line] });
    exits(&Bench::new(&scenario.to_string()), &["run"], 3)
}

/// The options of the first workload of `scenario`.
fn options(scenario: &mut Value) -> &mut Value {
    &mut scenario["workloads"][0]["http-sale"]
}

/// The options of the application of `scenario`.
fn app(scenario: &mut Value) -> &mut Value {
    &mut scenario["strategies"][0]["app"]
}

/// Makes each instance of `scenario` run the shell commands `before` ahead of the application.
fn prepend(scenario: &mut Value, before: &str) {
    let words = ["sh", "-ec", &format!("{before}; exec \"$@\""), "sh"].map(Value::from);
    app(scenario)["command"].as_array_mut().unwrap().splice(..0, words);
}

/// Asserts that the application of `bench` sells to concurrent buyers without a violation, and
/// returns all output.
#[track_caller]
fn sells(bench: &Bench) -> String {
    let output = exits(bench, &["audit", "--only", "race.contention"], 0);
    assert_eq!(bench.run_json()["audit"][0]["result"], "pass", "{output}");
    output
}

/// A scenario of a shop with a separate consumer process, which takes `seconds` to store each
/// order.
fn with_consumer(seconds: &str) -> Value {
    let mut scenario = scenario(None, &["handed-over"]);
    app(&mut scenario)["processes"] =
        json!({ "consumer": [PYTHON, "-B", format!("{SHOP}/startup.py"), seconds] });
    app(&mut scenario)["schema"] = json!({ "redis": "XGROUP CREATE sales writers $ MKSTREAM" });
    options(&mut scenario)["orders"] = json!({ "redis": "SMEMBERS orders:{{item}}" });
    options(&mut scenario)["settle"] = "20s".into();
    scenario
}

/// Writes a file below the folder of `bench`.
fn write(bench: &Bench, path: &str, contents: impl AsRef<[u8]>) {
    let path = bench.folder.path().join(path);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, contents).unwrap();
}

/// Asserts that no file of the latest run contains `hush`, the prefix of the secrets in these
/// tests.
#[track_caller]
fn assert_no_saved_secret(bench: &Bench) {
    for file in files(&bench.latest()) {
        assert!(
            !String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("hush"),
            "{}",
            file.display()
        );
    }
}

/// Runs `subcommand` on the scenario of `bench`, and asserts its exit code. Returns all its output.
#[track_caller]
fn exits(bench: &Bench, subcommand: &[&str], code: i32) -> String {
    let arguments = [subcommand, &["scenario.yaml", "--allow-exec"]].concat();
    let Ended { code: actual, stdout, stderr } = bench.command(&arguments).ends();
    assert_eq!(actual, Some(code), "{stdout}{stderr}");
    stdout + &stderr
}

/// Joins the lines of `output`, with one space between words.
fn unwrapped(output: &str) -> String {
    output.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts that `output` has each of `parts`, wherever its lines are wrapped.
#[track_caller]
fn assert_has(output: &str, parts: &[&str]) {
    let unwrapped = unwrapped(output);
    for part in parts {
        assert!(unwrapped.contains(part), "`{part}` is missing:\n{output}");
    }
}

/// An instance of the shop that lockbench has not started.
pub(super) struct Instance {
    pub(super) url: String,
    home: Bench,
    _running: Running,
}

impl Instance {
    /// Starts the shop and waits until it listens. It serves HTTPS if a folder of `certificates` is
    /// given.
    pub(super) fn start(redis: &str, certificates: Option<&Path>) -> Self {
        let [python, arguments @ ..] = command();
        let port = free_port();
        let home = Bench::new("");
        let files = certificates
            .into_iter()
            .flat_map(|it| ["server.crt", "server.key"].map(|name| it.join(name)));
        let mut command = Command::new(python);
        command.args(arguments).arg(port.to_string()).args(files).env("REDIS_URL", redis);
        let running = home.spawn(&mut command);
        eventually("the shop listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
        let scheme = if certificates.is_some() { "https" } else { "http" };
        Self { url: format!("{scheme}://127.0.0.1:{port}"), home, _running: running }
    }
}
