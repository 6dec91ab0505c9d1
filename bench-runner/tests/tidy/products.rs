//! Only the protocol descriptors and a product's own folders compare its name or its schemes.

use std::sync::LazyLock;

use itertools::Itertools as _;
use regex::Regex;
use strategies::net::protocol::PROTOCOLS;

use super::tree::{OFFLINE, all_sources, code, expect_none};

const DESCRIPTORS: &str = "strategies/src/net/protocol.rs";

/// Matches code that compares something with a scheme, or tests the prefix of a scheme. Every product
/// is named after a scheme.
static COMPARISON: LazyLock<Regex> = LazyLock::new(|| {
    let aliases = PROTOCOLS.iter().flat_map(|it| it.aliases).map(|alias| &alias.0);
    let schemes = PROTOCOLS.iter().flat_map(|it| it.schemes).chain(aliases);
    let name = format!(r#""({})(://)?""#, schemes.map(|it| regex::escape(it)).join("|"));
    let patterns = [
        format!(r"([=!]=|(_with|_prefix|contains|\.eq)\() ?(&|Some\()?{name}"),
        format!(r"{name}.*([=!]=|=>|\]\.(iter|into_iter|contains)\()"),
        format!(r"matches!\(.*{name}"),
        r"scheme\(\)\.starts_with".to_owned(),
    ];
    Regex::new(&patterns.join("|")).unwrap()
});

/// The numbers of the lines with a comparison.
fn comparisons(source: &str) -> Vec<usize> {
    let code = code(source);
    (1..).zip(code.lines()).filter(|(_, line)| COMPARISON.is_match(line)).map(|it| it.0).collect()
}

#[test]
fn product_names_are_compared_only_in_their_own_folders() {
    let is_own =
        |path: &str| PROTOCOLS.iter().any(|it| path.contains(&format!("/{}/", it.product)));
    let mut found = Vec::new();
    // The offline crates read the names in saved runs, and cannot depend on the descriptors.
    for file in all_sources().iter().filter(|it| !OFFLINE.contains(&it.package())) {
        if !is_own(&file.path) && file.path != DESCRIPTORS {
            found.extend(comparisons(&file.text).into_iter().map(|line| {
                format!("{}:{line}: ask the `Protocol` or the `Provider` instead", file.path)
            }));
        }
    }
    expect_none(&found);
}

#[test]
fn comparisons_are_found_and_other_uses_are_not() {
    for (line, expected) in [
        (r#"if product == "postgres" {"#, true),
        (r#"if url.starts_with("rediss://") {"#, true),
        (r#"("etcd", _) | ("zk", "a") => true,"#, true),
        (r#"["redis", "other"].iter().any(is_it)"#, true),
        (r#"matches!(product, Some("zookeeper"))"#, true),
        ("address.scheme().starts_with(name)", true),
        (r#"Self::Etcd => "etcd","#, false),
        (r#"#[cfg(feature = "etcd")]"#, false),
        (r#"if name == "redis-lua" {"#, false),
    ] {
        assert_eq!(!comparisons(line).is_empty(), expected, "{line}");
    }
}
