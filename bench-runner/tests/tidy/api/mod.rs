//! The released Rust API stays, and new items leave room to grow.

mod listing;
mod modules;
mod open_types;

use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::{env, fs};

use itertools::Itertools as _;
use regex::Regex;

use super::tree::{CRATES, expect_none, read, root, sources};
use listing::listing;

fn packages() -> impl Iterator<Item = &'static str> {
    CRATES.into_iter().chain(["server-setup", "test-servers", "clock-shim"])
}

fn listing_file(package: &str) -> String {
    format!("bench-runner/tests/tidy/api/released/{package}.txt")
}

/// The text of the module at `path`.
fn source(path: &str) -> String {
    let (package, module) = path.split_once("::").unwrap_or((path, "lib"));
    let stem = format!("{}/src/{}", package.replace('_', "-"), module.replace("::", "/"));
    let in_folder = format!("{stem}/mod.rs");
    let text =
        read(&if root().join(&in_folder).exists() { in_folder } else { format!("{stem}.rs") });
    if path == CODES { expand_codes(&text) } else { text }
}

/// The only module in which a macro writes a public item.
const CODES: &str = "results::audit::codes";

/// Appends the enum that `codes!` writes to the `text` of its module.
fn expand_codes(text: &str) -> String {
    let template = Regex::new(r"(?s)#\[derive.*?pub enum Code \{").unwrap();
    let variant = Regex::new(r"(?m)^    ([A-Z]\w*):").unwrap();

    let variants = variant.captures_iter(text).map(|found| found[1].to_owned()).join(", ");
    format!("{text}{}{variants}}}", template.find(text).unwrap().as_str())
}

#[test]
fn every_sentence_of_the_audit_is_listed() {
    let sentence = Regex::new(r#"(?m)^    ([A-Z]\w*):\s+""#).unwrap();
    let files = sources("results");
    let lists = files.iter().filter(|file| file.text.contains("codes! {"));
    let codes = lists.flat_map(|file| sentence.captures_iter(&file.text)).collect_vec();
    assert!(codes.iter().any(|found| &found[1] == "KeyDeleted"));

    let lines = codes
        .iter()
        .map(|found| format!("results::audit::message::Code::{} is unit variant", &found[1]));
    expect_none(&lines.filter(|line| !CURRENT.contains(line)).collect_vec());
}

fn workspace_listing(source: &dyn Fn(&str) -> String) -> BTreeSet<String> {
    listing(&packages().map(|name| name.replace('-', "_")).collect_vec(), source, &RELEASED)
}

static RELEASED: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    let text: String = packages().map(|package| read(&listing_file(package))).collect();
    text.lines().map(str::to_owned).collect()
});

static CURRENT: LazyLock<BTreeSet<String>> = LazyLock::new(|| workspace_listing(&source));

/// With `RELEASE=1`, also adds the current API to the released one.
#[test]
fn no_released_line_disappears() {
    let lost = |line| format!("restore this released fact: {line}");
    expect_none(&RELEASED.difference(&CURRENT).map(lost).collect_vec());
    if env::var_os("RELEASE").is_some_and(|value| value == "1") {
        for package in packages() {
            let prefix = format!("{}::", package.replace('-', "_"));
            let lines = CURRENT.iter().filter(|line| line.starts_with(&prefix)).join("\n");
            fs::write(root().join(listing_file(package)), lines + "\n").unwrap();
        }
    }
}

#[test]
fn a_lost_derive_and_a_renamed_code_are_found() {
    let changed = workspace_listing(&|path| match path {
        "results::history::hold" => source(path).replace(", FromZeros)]", ")]"),
        CODES => source(path).replace("RequestHeld", "Renamed"),
        _ => source(path),
    });
    let lost = RELEASED.difference(&changed).collect_vec();
    assert_eq!(
        lost,
        [
            "results::audit::message::Code::RequestHeld is unit variant",
            "results::history::hold::Hold implements FromZeros"
        ]
    );
}

/// The listings of a crate `a` before and after a change.
fn listings(before: &str, after: &str) -> [BTreeSet<String>; 2] {
    let list = |text: &str, released| listing(&["a".to_owned()], &|_| text.to_owned(), released);
    let none = BTreeSet::new();
    let released = list(before, &none);
    let current = list(after, &released);
    [released, current]
}

#[test]
fn breaking_changes_lose_a_line() {
    let before = "pub struct S { pub x: u8 } pub enum E { A } #[non_exhaustive] pub enum N { V(u8) } \
        pub trait T { fn m(&self); fn d() {} } impl T for S { fn m(&self) {} } impl From<S> for u8 {} \
        impl S { pub const fn f(&self, y: u8) -> E {} } pub use S as Alias; pub const C: [u8; 2] = X;";
    for (old, new, lost) in [
        ("x: u8", "x: u16", "a::S.x is field u8"),
        ("x: u8", "x: u8, y: u8", "a::S has only { x }"),
        ("{ A }", "{ A, B }", "a::E has only { A }"),
        ("V(u8)", "V(u8, u8)", "a::N::V has only { 0 }"),
        ("fn d() {}", "fn d();", "a::T::d has a default"),
        ("m(&self);", "m(&mut self);", "a::T::m is method(&self)"),
        ("impl T for S { fn m(&self) {} }", "", "a::S implements T"),
        ("impl From<S> for u8 {}", "", "a::S: u8 implements From<S>"),
        ("y: u8", "y: &u8", "a::S::f is fn(&self, u8) -> E"),
        ("const fn", "fn", "a::S::f runs in constants"),
        ("pub use", "use", "a::Alias = a::S"),
        ("; 2]", "; 3]", "a::C is const [u8; 2]"),
    ] {
        let [released, current] = listings(before, &before.replace(old, new));
        assert_eq!(released.difference(&current).collect_vec(), [lost]);
    }
}

#[test]
fn moving_and_renaming_behind_an_alias_loses_no_line() {
    let [released, current] = listings(
        "#[derive(Debug)] pub struct Old { pub t: std::time::Duration, p: u8 } pub fn f(a: Old) {}",
        "pub mod m { use std::time::Duration; pub struct New { pub t: Duration, p: u8, q: u8 } \
         impl std::fmt::Debug for New {} pub const fn f(b: New) {} } pub use m::{New as Old, f};",
    );
    assert_eq!(released.len(), 4);
    assert!(released.is_subset(&current), "{current:#?}");
}
