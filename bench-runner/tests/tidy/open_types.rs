//! Forbids new open types: public types that other crates can construct or match exhaustively.
//! Adding a field or variant to one would be a breaking change.

use std::collections::HashMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use regex::Regex;

use super::tree::{CRATES, code, expect_none, read, sources};

const SHAPES: &str = "bench-runner/tests/released_shapes.rs";

/// The public structs of `source` whose fields are all public, and its public enums, unless they are non-exhaustive.
fn open_types(source: &str) -> Vec<String> {
    static ITEM: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?m)^(#\[non_exhaustive\]\n(?:#.*\n)*)?pub (struct|enum) (\w+)[^{(;]*(\{\}|\{(?s:.*?)\n\}|\((?s:.*?)\);|;)").unwrap()
    });
    static PRIVATE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)^    \w+:|pub\(|\A\(\s*[^p\s]").unwrap());
    let source = code(source);
    let open = ITEM
        .captures_iter(&source)
        .filter(|it| it.get(1).is_none() && (&it[2] == "enum" || !PRIVATE.is_match(&it[4])));
    open.map(|it| it[3].to_owned()).collect()
}

/// Maps each renamed type of `package` to its released name, which a hidden re-export keeps.
fn released_names(package: &str) -> HashMap<String, String> {
    let alias = Regex::new(r"#\[doc\(hidden\)\]\npub use [\w:]+::(\w+) as (\w+);").unwrap();
    let text: String = sources(package).into_iter().map(|file| file.text).collect();
    alias.captures_iter(&text).map(|it| (it[1].to_owned(), it[2].to_owned())).collect()
}

#[test]
fn no_open_type_is_added() {
    let released = read(SHAPES);
    let mut errors = Vec::new();
    let packages = CRATES.into_iter().filter(|it| *it != "traffic");
    for package in packages.chain(["server-setup", "test-servers", "clock-shim"]) {
        let prefix = format!("shape!({}::", package.replace('-', "_"));
        let paths = released.lines().filter_map(|line| Some(line.split_once(&prefix)?.1));
        let mut names: Vec<_> =
            paths.filter_map(|it| it.split([' ', '<']).next()?.rsplit("::").next()).collect();
        let renamed = released_names(package);
        // The released types of `traffic` have paths in `bench-runner`.
        let moved = (package == "bench-runner").then(|| sources("traffic"));
        for file in sources(package).into_iter().chain(moved.into_iter().flatten()) {
            for name in open_types(&file.text) {
                let name = renamed.get(&name).cloned().unwrap_or(name);
                match names.iter().position(|it| *it == name) {
                    Some(index) => drop(names.swap_remove(index)),
                    None => errors.push(format!(
                        "{}: make `{name}` pub(crate) or #[non_exhaustive]",
                        file.path
                    )),
                }
            }
        }
    }
    expect_none(&errors);
}

#[test]
fn only_open_types_are_found() {
    let source = "pub struct A {\n    pub a: u8,\n}\npub struct B {\n    pub a: u8,\n    b: u8,\n}\n\
        #[non_exhaustive]\npub enum C {\n    A,\n}\npub enum D {\n    A,\n}\npub struct E(u8);\n\
        pub struct F(pub u8);\npub(crate) enum G {\n    A,\n}\n";
    assert_eq!(open_types(source), ["A", "D", "F"]);
}

/// Compiles the checks of `Saturation` and `Verdict` in `released_shapes.rs` against these
/// definitions.
fn compile(definitions: &str) -> Result<(), String> {
    let shapes = read(SHAPES);
    let wanted = ["::run::Saturation ", "::verdict::Verdict "];
    let (rules, lines) = shapes.split_once("\n}\n").unwrap();
    let lines = lines.lines().filter(|line| wanted.iter().any(|it| line.contains(it)));
    let source = format!(
        "{rules}\n}}\n{}\npub mod results {{ pub mod history {{ pub use crate::types as verdict; }} \
         pub use crate::types as run; }}\n\
         pub mod types {{ {definitions} }}",
        lines.collect::<Vec<_>>().join("\n")
    );
    let mut rustc = Command::new("rustc")
        .args(["--edition=2024", "--crate-type=lib", "--emit=metadata=-", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    rustc.stdin.take().unwrap().write_all(source.as_bytes()).unwrap();
    let output = rustc.wait_with_output().unwrap();
    if output.status.success() { Ok(()) } else { Err(String::from_utf8(output.stderr).unwrap()) }
}

#[test]
fn a_new_field_or_variant_fails_the_shape_test() {
    let with = |field: &str, variant: &str| {
        compile(&format!(
            "pub struct Saturation {{ pub generator: (), pub witness: (), {field} }} \
             pub enum Verdict {{ Valid, Unknown, Violated, {variant} }}"
        ))
    };
    assert_eq!(with("", ""), Ok(()));
    assert!(with("pub server: ()", "").unwrap_err().contains("server"));
    assert!(with("", "Skipped").unwrap_err().contains("Skipped"));
}
