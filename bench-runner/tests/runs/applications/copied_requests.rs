//! The request that `init --curl` writes is the one that curl sends.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use history::http::request::HttpRequest;
use itertools::Itertools as _;
use serde_json::Value;
use strategies::net::address::decode;
use workloads::http::briefing::Briefing;
use workloads::http::sender::Prepared;

use crate::support::{Bench, lockbench};

/// The arguments of curl, with the item 7 and the user 1.
const COMMANDS: [&str; 13] = [
    r#"'URL/buy?opt\[size\]=L' -H 'content-type: application/vnd.api+json' --data-raw '{"skuId":"7","couponId":0,"token":{"value":"hush"}}'"#,
    "URL/buy --data-raw 'itemId=7&seat=1&seat=2' --data-urlencode 'version=+1'",
    "-sX POST URL/buy/7",
    "-sXPUT -HX-Mode:1 -H 'X-Mode: 2' -o /dev/null --max-time 60 --url URL/a/../buy/7/",
    "-g 'URL/buy?ids[]=3&flag&goodsId=7&mode=a+b%2Bc'",
    "-G URL/buy?a=1 -d item=7 --data-urlencode 'color=手机 &'",
    "URL/buy -d 'item=7&color=%CA%D6%BB%FA&empty='",
    "URL/buy -d 'userId=1&item=7&z=1&size=%E6%89%8B+1&price=007' -b sid=hush",
    r#"URL/buy --json '{"z":null,"productId":7,"couponId":3,"uid":1,"size":"007","lines":[{"price":1.5},{}]}'"#,
    r#"URL/buy/7 --json '{"mode":"2x lease","type":"it'"'"'s","a":{"token":{"value":"hush"}}}'"#,
    r#"URL/buy --json '{"item":7,"userId":"1","amount":1.10,"size":1e3}'"#,
    r#"URL/buy/7 -d '{"mode":"${PATH}","type":"a\"b"}' -H 'Authorization: Bearer hush'"#,
    "URL/buy/7 -d ''",
];

/// A request, without what its server cannot tell apart.
#[derive(Debug, PartialEq)]
struct Received {
    method: String,
    path: String,
    query: Vec<Vec<String>>,
    headers: BTreeMap<String, String>,
    body: Vec<Vec<String>>,
}

fn fields(text: &str) -> Vec<Vec<String>> {
    let field = |pair: &str| pair.split('=').map(|part| decode(&part.replace('+', " "))).collect();
    text.split('&').map(field).collect()
}

/// The next request to `server`, which `send` sends.
fn received(server: &TcpListener, send: impl FnOnce()) -> Received {
    let serve = || {
        let mut stream = BufReader::new(server.accept().unwrap().0);
        let head = stream
            .by_ref()
            .lines()
            .map(Result::unwrap)
            .take_while(|line| !line.is_empty())
            .collect_vec();

        // A repeated header becomes one comma-separated value.
        let mut headers = BTreeMap::<String, String>::new();
        for (name, value) in head[1..].iter().map(|line| line.split_once(':').unwrap()) {
            let earlier = headers.remove(&name.to_lowercase());
            headers.insert(
                name.to_lowercase(),
                earlier.iter().map(String::as_str).chain([value.trim()]).join(", "),
            );
        }

        let mut body =
            vec![0; headers.remove("content-length").map_or(0, |length| length.parse().unwrap())];
        stream.read_exact(&mut body).unwrap();
        stream.get_mut().write_all(b"HTTP/1.1 204 No Content\r\n\r\n").unwrap();

        // curl sends these by itself.
        headers.retain(|name, value| name != "user-agent" && value != "*/*");
        let (method, target, _) = head[0].split(' ').collect_tuple().unwrap();
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let body = fields(&String::from_utf8(body).unwrap());
        Received {
            method: method.to_owned(),
            path: decode(path),
            query: fields(query),
            headers,
            body,
        }
    };

    std::thread::scope(|scope| {
        let serving = scope.spawn(serve);
        send();
        serving.join().unwrap()
    })
}

/// The options of the workload that `init` writes for `command`, as a run gets them.
fn written(command: &str) -> Value {
    let bench = Bench::new("");
    let init = bench.command(&["init", "app.yaml", "--curl", command]).ends();
    let text = std::fs::read_to_string(bench.folder.path().join("app.yaml")).unwrap();
    assert!(!text.contains("hush") && !init.stderr.contains("hush"), "{text}{init:?}");

    let secrets = ["APP_AUTHORIZATION", "APP_COOKIE"].map(|name| (name, "x"));
    let plan = bench
        .spawn(lockbench().args(["plan", "app.yaml", "--format", "json"]).envs(secrets))
        .ends();
    assert_eq!(plan.code, Some(0), "{text}{plan:?}");
    serde_json::from_str::<Value>(&plan.stdout).unwrap()["cells"][0]["workload"]["options"].take()
}

/// Sends the request of the workload with these `options` to `url`.
fn send(options: &Value, url: &str) {
    let workload = (workloads::catalog::find("http-sale").unwrap().build)(options).unwrap();
    let secrets = [
        ("${APP_TOKEN_VALUE}", "hush"),
        ("${APP_COOKIE}", "sid=hush"),
        ("Bearer ${APP_AUTHORIZATION}", "Bearer hush"),
    ];
    let briefing = Briefing {
        urls: vec![url.to_owned()],
        expanded: secrets.map(|(written, value)| (written.to_owned(), value.to_owned())).into(),
        ..Briefing::default()
    };
    let sender = workload.over_http().unwrap().sender(&briefing, Duration::from_mins(1)).unwrap();

    let wanted = HttpRequest::new(0, 1, 0, 0);
    let request = sender.request(7, &briefing.users, &wanted, &Prepared::default());
    let sending = async { sender.send(sender.admit().await, &wanted, request).await };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    tokio::task::LocalSet::new().block_on(&runtime, sending).reply.unwrap();
}

#[test]
fn an_echo_server_gets_the_same_from_both() {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", server.local_addr().unwrap());
    for arguments in COMMANDS {
        let command = format!("curl --noproxy '*' {}", arguments.replace("URL", &url));
        let options = written(&command);

        let curl = || {
            assert!(Command::new("sh").args(["-c", &command]).output().unwrap().status.success());
        };
        let of_curl = received(&server, curl);
        assert_eq!(received(&server, || send(&options, &url)), of_curl, "{command}\n{options}");
    }
}

#[test]
fn only_values_that_are_known_to_be_harmless_are_saved() {
    let private = ["4111111111111111", "737", "902114", "13800138000", "Main", "jane", "Roe"];
    let body = r#"{"skuId":7,"qty":12,"a":"4111111111111111","cvv":737,"payPin":"902114",
        "to":{"tel":"13800138000","line":"1 Main St"}}"#;
    let command =
        format!("curl http://a.invalid/v2/jane%40b.c/buy -H 'X-Name: Roe' --json '{body}'");

    let bench = Bench::new("");
    let said = bench.command(&["init", "app.yaml", "--curl", &command]).ends().stderr;
    let text = std::fs::read_to_string(bench.folder.path().join("app.yaml")).unwrap();
    assert!(!private.iter().any(|value| text.contains(value) || said.contains(value)), "{text}");
    super::assert_has(&text, &["POST /v2/${APP_URL_PART}/buy", r#""qty":12"#, "${APP_CVV}"]);
    super::assert_has(&said, &["APP_PAYPIN", "the values of these fields: Accept, qty"]);
}
