//! `http-invariant`: its probe, its verdicts under load, and the pairs of its audit.

use serde_json::{Map, Value, json};
use test_servers::{MySqlServer, mysql_database};

use super::audit::{assert_correct, assert_defect, findings};
use super::load::{crowded, open_count};
use super::{assert_has, assert_no_saved_secret, exits, scenario, write};
use crate::support::Bench;

const OVERDRAWN: &str = "SELECT id, stock FROM goods WHERE stock < 0";
const UNBALANCED: &str = "SELECT id FROM goods WHERE id = {{item}} AND stock <> 3 - {{spend.done}}";

/// The `designs` by their own names, for items with three units.
fn mix(designs: &[&str], never: impl Into<Value>) -> Value {
    let request = |design: &&str| {
        let line = format!("POST /{design}?item={{{{item}}}}&user=1");
        let [done, refused, busy] = [0, 40001, 42900].map(|code| json!({ "$.code": code }));
        (
            (*design).to_owned(),
            json!({ "request": line, "done": done, "refused": refused, "busy": busy }),
        )
    };
    json!({
        "each-item": "INSERT INTO goods VALUES ({{item}}, 3)",
        "requests": designs.iter().map(request).collect::<Map<_, _>>(),
        "never": { "wrong token": never.into() },
        "per-item": 5,
        "settle": "300ms",
    })
}

/// A counter in Redis, which must equal the number of requests.
pub(in crate::runs) fn counter(design: &str) -> Value {
    let mut options = mix(
        &[design],
        json!({ "redis": "GET count:{{item}}", "differs-from": format!("{{{{{design}.done}}}}") }),
    );
    options["each-item"] = Value::Null;
    options
}

fn with_mixes(database: Option<&str>, mixes: &[Value]) -> Value {
    let mut all = crowded(scenario(database, &[]));
    all["workloads"] = mixes.iter().map(|options| json!({ "http-invariant": options })).collect();
    all
}

fn audited(database: &str, mixes: &[Value], only: &[&str]) -> (Bench, String) {
    let bench = Bench::new(&with_mixes(Some(database), mixes).to_string());
    let flags = only.iter().flat_map(|property| ["--only", property]);
    let report = exits(&bench, &["audit"].into_iter().chain(flags).collect::<Vec<_>>(), 1);
    (bench, report)
}

fn on_server(server: &MySqlServer, mixes: &[Value]) -> Bench {
    let mut all = with_mixes(Some("mysql"), mixes);
    all["backends"] =
        json!({ "mysql": { "address": super::confined(server), "disposable": true } });
    all["strategies"][0]["app"].as_object_mut().unwrap().remove("schema");
    server.ask("CREATE TABLE IF NOT EXISTS goods (id BIGINT PRIMARY KEY, stock INT, price INT)");
    Bench::new(&all.to_string().replace("goods VALUES", "goods (id, stock) VALUES"))
}

#[test]
fn a_server_error_that_only_a_race_causes_is_a_defect() {
    let (_, report) = audited("mysql", &[counter("count-or-fail")], &["race.interleaved"]);
    assert_has(&report, &["(error-in-race)", "1 defect found: contract", "undeclared reply 500"]);
}

#[test]
fn a_run_counts_the_items_that_an_independent_query_finds_and_judge_needs_no_server() {
    let server = MySqlServer::start(&[]);
    let bench =
        on_server(&server, &[mix(&["overdraw", "spend"], OVERDRAWN), mix(&["spend"], UNBALANCED)]);
    server.ask("INSERT INTO goods VALUES (7, -1, 0)");
    let report = exits(&bench, &["run"], 1);
    let overdrawn = server.ask("SELECT COUNT(*) FROM goods WHERE stock < 0 AND id <> 7");
    drop(server);

    let cells = bench.cells(2);
    assert_eq!(open_count(&cells[0], "broken-invariant").to_string(), overdrawn[0]);
    assert_eq!([&cells[0]["verdict"], &cells[1]["verdict"]], ["violated", "valid"]);
    let rate = |name: &str| cells[0]["per_trial"][name][0].as_f64().unwrap();
    let rates = ["request.overdraw.done", "request.spend.done"].map(rate);
    assert!(!rates.contains(&0.0) && (rates[0] + rates[1] - rate("throughput")).abs() < 1e-6);
    assert_has(&report, &["`wrong token` returns (", "request done/s refused/s", "app overdraw"]);

    let id = cells[0]["id"].as_str().unwrap();
    let trace = bench.command(&["history", "runs/latest", id, "--trial", "1", "--violation", "1"]);
    assert_has(&trace.ends().stdout, &["× overdraw", "overdraw: user"]);
    assert_eq!(bench.command(&["judge", "runs/latest"]).ends().code, Some(1));
    assert_eq!(bench.cells(2)[0]["open_violations"], cells[0]["open_violations"]);
}

#[test]
fn requests_that_never_overlap_are_unknown() {
    let mut all = with_mixes(None, &[counter("count")]);
    all["clients"]["workers"] = 1.into();
    let bench = Bench::new(&all.to_string());
    assert_has(&exits(&bench, &["run"], 1), &["never overlapped"]);
    assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
}

#[test]
fn the_probe_rejects_an_invariant_that_fails_without_a_race_or_cannot_fail() {
    let server = mysql_database();
    let of = |query| mix(&["spend"], query);
    let mut rich = of(OVERDRAWN);
    let mut empty = of(OVERDRAWN);
    let mut unmatched = of(OVERDRAWN);
    rich["per-item"] = 2.into();
    empty["each-item"] = "INSERT INTO goods VALUES ({{item}}, 0)".into();
    unmatched["requests"]["spend"]["refused"] = Value::Null;
    for (options, expected) in [
        (of("SELECT stock FROM goods WHERE stock = 0"), "select the item as the first column"),
        (of("SELECT id FROM goods WHERE stock = 3"), "fails for a new item"),
        (of("SELECT id FROM goods WHERE stock = 0"), "a mistake in the query or a plain bug"),
        (of("SELECT id FROM goods WHERE price < 0"), "reads nothing that the requests write"),
        (mix(&["spend"], json!({ "redis": "GET a:{{item}}", "below": 0 })), "reads nothing"),
        (rich, "its limit would not be tested"),
        (empty, "no reply to `spend` matched `done`"),
        (unmatched, "must match exactly one"),
    ] {
        assert_has(&exits(&on_server(&server, &[options]), &["run"], 3), &[expected]);
    }
}

#[test]
fn the_audit_names_endpoints_that_do_not_share_a_lock() {
    let others = ["overdraw", "overdraw-in-other-lock"];
    let mixes = others.map(|other| mix(&["overdraw-in-lock", other], OVERDRAWN));
    let (bench, report) = audited("mysql", &mixes, &["race.interleaved"]);
    assert_defect(&bench, "overdraw", "race.interleaved", ["no-lock-command", "only-one-locks"]);
    assert_defect(&bench, "overdraw-in-lock", "race.interleaved", Some("locks-differ"));
    assert_has(
        &report,
        &["had had 2 × overdraw", "takes lock:other:{{item}}", "take the same lock"],
    );
}

#[test]
fn a_known_cause_in_one_pair_does_not_hide_a_new_one_in_another() {
    let bench = Bench::new("");
    let audit = |designs: &[&str], flags: &[&str]| {
        let scenario = with_mixes(Some("postgres"), &[mix(designs, OVERDRAWN)]);
        write(&bench, "scenario.yaml", scenario.to_string());
        exits(&bench, &[&["audit", "--only", "race.commit"], flags].concat(), 1)
    };

    audit(&["overdraw"], &["--out", "known"]);
    let report = audit(&["overdraw", "overdraw-in-lock"], &["--baseline", "known/latest"]);
    let found = findings(&bench, "overdraw");
    let changes: Vec<_> = found.iter().map(|it| [&it["cause"], &it["change"]]).collect();
    assert_eq!(changes, [["one-side-locks", "new"], ["no-lock", "same"]], "{report}");
}

#[test]
fn a_request_that_changes_nothing_by_itself_can_undo_another() {
    let (bench, _) =
        audited("postgres", &[mix(&["rename", "spend"], UNBALANCED)], &["race.interleaved"]);
    assert_defect(&bench, "rename", "race.interleaved", Some("no-lock-command"));
}

#[test]
fn one_user_races_in_a_state_that_another_request_must_reach() {
    let twice = "SELECT goods_id FROM orders GROUP BY goods_id, user_id HAVING COUNT(*) > 1";
    let mut options = mix(&["review", "spend"], twice);
    options["requests"]["review"]["request"] = "POST /review?item={{item}}&user={{user}}".into();
    let (bench, report) = audited("postgres", &[options], &["race.same-buyer"]);
    assert_defect(&bench, "review", "race.same-buyer", Some("no-lock-command"));
    assert_has(&report, &["`review` and `review`, for an item that had had 1 × spend"]);
}

#[test]
fn an_unknown_request_may_have_been_done_and_a_mark_is_no_lock() {
    let once =
        "SELECT id FROM goods WHERE id = {{item}} AND stock <> 3 - LEAST(1, {{spend-once.done}})";
    let mixes = [mix(&["spend"], UNBALANCED), mix(&["spend-once"], once)];
    let (bench, report) = audited("postgres", &mixes, &["race.interleaved", "holder.*"]);
    assert_correct(&bench, "spend", &[]);
    assert_defect(&bench, "spend-once", "holder.crash", None);
    assert_eq!(findings(&bench, "spend-once")[0]["result"], "pass", "{report}");
}

/// A [`counter`] whose request follows a step.
fn after_basket(design: &str) -> Value {
    let mut options = counter(design);
    options["requests"][design] = json!({
        "steps": [{ "request": "POST /basket?item={{item}}", "capture": { "token": "$.token" } }],
        "request": format!("POST /{design}?token={{{{token}}}}"),
        "done": { "header.location": "thanks" },
    });
    options
}

#[test]
fn a_double_click_must_count_as_it_does_without_a_race() {
    let designs = ["checkout", "confirm", "confirm-racily"];
    let bench = Bench::new(&with_mixes(None, &designs.map(after_basket)).to_string());
    let report = exits(&bench, &["audit", "--only", "race.same-buyer"], 1);
    let results = designs.map(|design| findings(&bench, design)[0]["result"].clone());
    assert_eq!(results, ["defect", "pass", "defect"], "{report}");
}

#[test]
fn steps_pass_on_their_cookies_and_values_and_those_stay_secret() {
    let mut options = after_basket("checkout");
    let bench = Bench::new(&with_mixes(None, &[options.clone()]).to_string());
    for command in [&["run"][..], &["audit", "--only", "race.interleaved"]] {
        assert_has(&exits(&bench, command, 1), &["× checkout"]);
        assert_no_saved_secret(&bench);
    }
    options["requests"]["checkout"]["steps"][0]["capture"]["token"] = "$.other".into();
    let output = exits(&Bench::new(&with_mixes(None, &[options]).to_string()), &["run"], 3);
    assert!(output.contains("step 1 of `checkout` failed") && !output.contains("hush"), "{output}");
}

mod slow {
    use super::*;

    #[test]
    fn writes_after_the_reply_are_waited_for() {
        let mut options = counter("count-later");
        options["settle"] = "5s".into();
        options["per-item"] = 2.into();
        let bench = Bench::new(&with_mixes(None, &[options]).to_string());
        exits(&bench, &["run"], 0);
        assert_eq!(bench.cells(1)[0]["verdict"], "valid");
    }

    #[test]
    fn a_pause_past_the_lease_breaks_only_what_relies_on_the_lock() {
        let mut mixes = [mix(&["overdraw-in-lock"], OVERDRAWN), mix(&["spend"], UNBALANCED)];
        mixes[0]["timeout"] = "20s".into();
        let mut all = with_mixes(Some("postgres"), &mixes);
        let pause = json!({ "point": "before-write", "for": "1.5x lease", "at": "2s" });
        all["faults"] = json!([{ "pause-client": pause }]);
        all["measure"] = "25s".into();
        all["gates"] = json!([]);
        let bench = Bench::new(&all.to_string());
        let report = exits(&bench, &["run"], 0);
        let verdicts: Vec<_> = bench.cells(2).iter().map(|cell| cell["verdict"].clone()).collect();
        assert_eq!(verdicts, ["violated", "valid"], "{report}");
    }
}
