//! The keys of extensions are read and written only through `RunSettings` and the `Extension` types.

use itertools::Itertools as _;
use regex::Regex;
use results::run::extension::scenario::RunSettings;

use super::tree::{code, expect_none, read, sources};

fn keys() -> Vec<String> {
    let declaration = Regex::new(r#"const KEY: &str = "(.+)";"#).unwrap();
    let declared =
        |text: &str| declaration.captures_iter(text).map(|it| it[1].to_owned()).collect_vec();
    let files = sources("results");
    let of_extensions = files.iter().flat_map(|file| declared(&code(&file.text)));
    let of_settings = RunSettings::default().keys().into_iter().map(|(key, _)| key);
    of_extensions.chain(of_settings).unique().collect()
}

/// Matches code that indexes a JSON value with one of `keys`, or with its constant.
fn access(keys: &[String]) -> Regex {
    let name = keys.iter().map(|key| regex::escape(key)).join("|");
    let key = format!(r#"("({name})"|AUDIT|INVOCATION|TRACE_WIRE|[A-Z][a-zA-Z]+::KEY)"#);
    let pattern = format!(
        r#"(?-u:[\w)\]?])\[{key}\]|(get|get_mut|remove)\({key}\)|pointer(_mut)?\(".*/({name})["/]"#
    );
    Regex::new(&pattern).unwrap()
}

#[test]
fn extensions_are_accessed_only_by_their_types() {
    let access = access(&keys());
    let mut found = Vec::new();
    let files = ["results", "bench-runner"].into_iter().flat_map(sources);
    for file in files.filter(|file| file.path != "results/src/run/extension/keyed.rs") {
        found.extend(code(&file.text).lines().positions(|line| access.is_match(line)).map(
            |index| {
                format!("{}:{}: use its type in results/src/run/extension", file.path, index + 1)
            },
        ));
    }
    expect_none(&found);
}

#[test]
fn every_extension_is_in_the_table() {
    let path = "results/src/run/extension/README.md";
    let page = read(path);
    let keys = keys();
    assert!(keys.len() >= 11, "{keys:?}");
    let missing = keys.iter().filter(|key| !page.contains(&format!("`{key}`")));
    expect_none(&missing.map(|key| format!("{path}: add `{key}`")).collect_vec());
}

#[test]
fn accesses_are_found_and_other_uses_are_not() {
    for (line, expected) in [
        (r#"run.scenario["hosts"].as_u64()"#, true),
        (r#"plan()["effective"][AUDIT]"#, true),
        (r#"scenario.get("hosts")"#, true),
        (r#"plan.pointer("/effective/hosts")"#, true),
        ("scenario[HostMachines::KEY]", true),
        (r#"let names = ["hosts"];"#, false),
        (r#"Arg::new("hosts")"#, false),
    ] {
        assert_eq!(access(&["hosts".to_owned()]).is_match(line), expected, "{line}");
    }
}
