//! Rejects new public items that could not grow, or that only a sibling crate needs.

use std::collections::BTreeSet;
use std::io::Write;
use std::process::{Command, Stdio};

use super::{CURRENT, RELEASED, listings};
use crate::tidy::tree::{expect_none, read};

const SHAPES: &str = "bench-runner/tests/released_shapes.rs";

/// The items that the next release offers to users, with everything in them.
const OFFERED: [&str; 0] = [];
/// The traits among them that users implement.
const IMPLEMENTED_BY_USERS: [&str; 0] = [];

/// What to change in the items that `current` adds to `released`.
fn problems(
    [released, current]: [&BTreeSet<String>; 2],
    offered: &[&str],
    implemented: &[&str],
) -> Vec<String> {
    let added: Vec<_> = current.difference(released).filter_map(|it| it.split_once(' ')).collect();
    let is_new_struct =
        |path: &str| added.iter().any(|it| it.0 == path && it.1.starts_with("is struct"));
    let is_required = |path: &str| {
        let owner = path.rsplit_once("::").map_or("", |it| it.0);
        released.contains(&format!("{owner} can be implemented"))
            && !current.contains(&format!("{path} has a default"))
    };
    let problem = |&(path, fact): &(&str, &str)| {
        let says = |beginnings: &[&str]| beginnings.iter().any(|it| fact.starts_with(it));
        let is_item = says(&["is ", "= "])
            && !says(&[
                "is field",
                "is variant",
                "is unit variant",
                "is method",
                "is async method",
            ]);
        let remedy = if says(&["has only"]) {
            "make it #[non_exhaustive]"
        } else if path.split_once('.').is_some_and(|it| is_new_struct(it.0)) {
            "make it private"
        } else if says(&["can be implemented"]) && !implemented.contains(&path) {
            "give it a private supertrait `Sealed`, or list it in IMPLEMENTED_BY_USERS"
        } else if is_required(path) {
            "give it a default"
        } else if is_item && !offered.iter().any(|item| path.starts_with(item)) {
            "make it pub(crate), move it to `internal`, or list it in OFFERED"
        } else {
            return None;
        };
        Some(format!("{path}: {remedy}"))
    };
    added.iter().filter_map(problem).collect()
}

#[test]
fn new_items_can_grow() {
    expect_none(&problems([&RELEASED, &CURRENT], &OFFERED, &IMPLEMENTED_BY_USERS));
}

#[test]
fn only_items_that_cannot_grow_are_found() {
    let [released, current] = listings(
        "#[non_exhaustive] pub enum E {} #[non_exhaustive] pub struct S {} pub trait T {}",
        "#[non_exhaustive] pub enum E { Unit, Open { a: u8 }, #[non_exhaustive] Closed { a: u8 } } \
         #[non_exhaustive] pub struct S { pub more: u8 } pub fn for_a_sibling() {} \
         pub trait T { fn optional() {} fn required(); } \
         pub mod internal { pub struct Shared { pub a: u8 } } pub(crate) enum Own { A } \
         pub mod new { pub enum Open { A } pub struct Half { pub a: u8, b: u8 } pub struct Shut(u8); \
         pub trait Any {} pub trait Ours: Sealed {} pub trait Theirs {} }",
    );
    let found = problems([&released, &current], &["a::new"], &["a::new::Theirs"]);
    let paths: Vec<_> = found.iter().map(|it| &it.split_once(": ").unwrap().0[3..]).collect();
    assert_eq!(
        paths,
        ["E::Open", "T::required", "for_a_sibling", "new::Any", "new::Half.a", "new::Open"]
    );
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
