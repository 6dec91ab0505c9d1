//! Which crate may depend on what, and what a library must not do.

use super::tree::{
    LOAD, OFFLINE, all_sources, code, crates, expect_none, lines_with_word, read, sources_of,
};

/// Crates of asynchronous or network code; a name that begins with one of them and a dash counts too.
const ASYNC_OR_NETWORK: [&str; 20] = [
    "async-io",
    "async-std",
    "async-trait",
    "etcd-client",
    "futures",
    "h2",
    "hyper",
    "mio",
    "nats",
    "quinn",
    "redis",
    "reqwest",
    "rustls",
    "smol",
    "socket2",
    "tokio",
    "tonic",
    "tower",
    "ureq",
    "zookeeper",
];

/// The crates outside the table of ARCHITECTURE.md. They depend on none in it.
const HELPERS: [&str; 3] = ["crates/clock-shim", "crates/server-setup", "crates/test-servers"];

/// The crate names under `[dependencies]` in a manifest. Includes platform-specific dependencies,
/// but not development or build dependencies.
fn dependencies(manifest: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut inside = false;
    for line in manifest.lines().map(str::trim) {
        if let Some(section) = line.strip_prefix('[') {
            let section = section.trim_matches(['[', ']']);
            let parts: Vec<&str> = section.split('.').collect();
            inside = parts.last() == Some(&"dependencies");
            if let [.., "dependencies", name] = parts[..] {
                names.push(name.to_owned());
            }
        } else if inside && !line.starts_with('#') {
            let name = line.split(['.', '=', ' ']).next().unwrap_or_default();
            names.extend((!name.is_empty()).then(|| name.trim_matches('"').to_owned()));
        }
    }
    names
}

fn is_async_or_network(name: &str) -> bool {
    ASYNC_OR_NETWORK.iter().any(|known| {
        name.strip_prefix(known).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    })
}

#[test]
fn crate_dependencies_follow_the_architecture() {
    let crates = crates();
    let names: Vec<_> = crates.iter().map(super::tree::Crate::name).collect();
    let mut rules: Vec<_> = HELPERS.iter().map(|path| (*path, names.clone())).collect();
    for (row, package) in crates.iter().enumerate() {
        let mut forbidden = [&names[..row], &["test-servers"]].concat();
        if LOAD.contains(&&*package.path) {
            forbidden.push("clock-shim");
        }
        if package.path == "strategies" {
            forbidden.extend(&names);
        }
        rules.push((&package.path, forbidden));
    }

    let mut all = Vec::new();
    for (package, forbidden) in rules {
        let names = dependencies(&read(&format!("{package}/Cargo.toml")));
        all.extend(names.iter().filter(|name| forbidden.contains(&name.as_str())).map(|name| {
            format!(
                "{package}/Cargo.toml: depends on `{name}` against the table in \
                 ARCHITECTURE.md: move what is shared down, or the code up"
            )
        }));
    }
    expect_none(&all);
}

#[test]
fn the_table_has_every_crate() {
    let listed = crates();
    let manifest = read("Cargo.toml");
    let paths = manifest.lines().filter_map(|line| line.split_once(" = { path = \""));
    let unlisted = paths.filter_map(|(_, rest)| rest.split('"').next()).filter(|path| {
        !(listed.iter().any(|it| it.path == *path)
            || HELPERS.contains(path)
            || path.contains("/patches/"))
    });
    expect_none(&unlisted.map(|path| format!("add {path} to ARCHITECTURE.md")).collect::<Vec<_>>());
}

#[test]
fn offline_crates_have_no_async_and_no_network() {
    let mut all = Vec::new();
    for package in OFFLINE {
        let names = dependencies(&read(&format!("{package}/Cargo.toml")));
        let is_online = |name: &&String| {
            is_async_or_network(name)
                || LOAD.iter().any(|it| it.trim_start_matches("crates/") == *name)
        };
        all.extend(names.iter().filter(is_online).map(|name| {
            format!(
                "{package}/Cargo.toml: depends on `{name}`: a judge needs no network and no runtime"
            )
        }));
    }
    for file in sources_of(&OFFLINE) {
        let code = code(&file.text);
        for word in ["async", "await", "std::net"] {
            all.extend(lines_with_word(&code, word).into_iter().map(|line| {
                format!("{}:{line}: `{word}`: this crate works on saved files only", file.path)
            }));
        }
    }
    expect_none(&all);
}

#[test]
fn libraries_print_nothing() {
    let mut all = Vec::new();
    for file in
        all_sources().iter().filter(|it| !["bench-runner", "crates/system"].contains(&it.package()))
    {
        let code = code(&file.text);
        for word in ["println!", "eprintln!", "print!", "eprint!"] {
            all.extend(lines_with_word(&code, word).into_iter().map(|line| {
                format!(
                    "{}:{line}: `{word}` in a library: return a value, bench-runner prints it",
                    file.path
                )
            }));
        }
    }
    expect_none(&all);
}

#[test]
fn only_main_ends_the_process() {
    let mut all = Vec::new();
    for file in all_sources() {
        if file.path == "bench-runner/src/main.rs" {
            continue;
        }
        all.extend(lines_with_word(&code(&file.text), "process::exit").into_iter().map(|line| {
            format!(
                "{}:{line}: `process::exit`: return an `Exit`; only main.rs ends the process",
                file.path
            )
        }));
    }
    expect_none(&all);
}

#[test]
fn yaml_is_read_in_one_module() {
    let mut readers: Vec<String> = all_sources()
        .into_iter()
        .filter(|file| !lines_with_word(&code(&file.text), "serde_saphyr").is_empty())
        .map(|file| file.path)
        .collect();
    if readers.len() > 1 {
        let first = readers.remove(0);
        for reader in &mut readers {
            *reader = format!(
                "{reader}: uses serde_saphyr, and so does {first}: read YAML in one module only and pass its values on"
            );
        }
        expect_none(&readers);
    }
}

#[test]
fn manifests_are_read_by_section() {
    let manifest = "[package]\nname = \"x\"\n[dependencies]\nserde.workspace = true\n# no\ntokio-util = \"1\"\n\
        [dependencies.redis]\nversion = \"1\"\n[dev-dependencies]\nproptest = \"1\"\n\
        [target.'cfg(unix)'.dependencies]\nnix = \"1\"\n";
    let names = dependencies(manifest);
    assert_eq!(names, ["serde", "tokio-util", "redis", "nix"]);
    let suspects: Vec<_> = names.iter().filter(|name| is_async_or_network(name)).collect();
    assert_eq!(suspects, ["tokio-util", "redis"]);
}
