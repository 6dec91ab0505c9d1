//! Names of runs and cells that are safe as file names.

use itertools::Itertools as _;
use results::run::cell::workload::endpoint;

use crate::scenario::syntax::yaml::{Node, Shape};

/// Longest slug before its hash, in characters.
const SLUG: usize = 60;
/// The longest word in a cell id, in characters.
const WORD: usize = 40;
/// The longest list of differing options in a label. A longer one is replaced by its hash.
const SUFFIX: usize = 48;
/// The characters that a dash and a [`hash`] add to a truncated name.
const HASH_SUFFIX: usize = 9;
/// Longest cell id, in characters.
const CELL: usize = 150;

/// `name` as lower-case ASCII words joined by dashes, at most 69 characters; with a hash of `name`
/// if anything had to change.
pub(crate) fn slug(name: &str) -> String {
    let plain = kebab_case(name, SLUG);
    // Windows reserves the names of its devices, and `latest` is the link to the newest run.
    let reserved = matches!(plain.as_str(), "" | "con" | "prn" | "aux" | "nul" | "latest")
        || (plain.len() == 4 && (plain.starts_with("com") || plain.starts_with("lpt")));
    if plain == name && !reserved {
        return plain;
    }

    let stem = if plain.is_empty() { "scenario" } else { &plain };
    format!("{stem}-{}", hash(name))
}

/// `text` as one path-safe word of at most 40 characters, for a cell id. Longer text is truncated
/// and ends in a hash.
pub(crate) fn word(text: &str) -> String {
    let plain = kebab_case(text, usize::MAX);
    if plain.len() <= WORD {
        plain
    } else {
        format!("{}-{}", kebab_case(text, WORD - HASH_SUFFIX), hash(text))
    }
}

fn kebab_case(text: &str, longest: usize) -> String {
    let mut joined = String::new();
    for char in text.chars() {
        if joined.len() >= longest {
            break;
        }
        if char.is_ascii_alphanumeric() {
            joined.push(char.to_ascii_lowercase());
        } else if !joined.is_empty() && !joined.ends_with('-') {
            joined.push('-');
        }
    }
    joined.trim_end_matches('-').to_owned()
}

/// Eight hexadecimal digits that are the same for the same text everywhere (FNV-1a).
pub(crate) fn hash(text: &str) -> String {
    let hash = text.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    format!("{:08x}", (hash >> 32) ^ (hash & 0xffff_ffff))
}

/// Builds the id of a cell, which is one combination of the benchmark matrix. `labels` names the
/// cell's value on each axis (dimension) of the matrix, such as its strategy and workload.
pub(crate) fn cell_id(labels: &[&str]) -> String {
    let id = labels.join(".");
    if id.len() <= CELL {
        return id;
    }
    let cut = &id[..CELL - HASH_SUFFIX];
    format!("{}-{}", cut.trim_end_matches(['-', '.', '+']), hash(&id))
}

/// One label for each value of an axis: its name, followed by the options that differ if the name
/// appears more than once.
pub(crate) fn labels(values: &[(&str, Option<&Node>)]) -> Vec<String> {
    let options: Vec<Vec<String>> = values.iter().map(|(_, block)| option_words(*block)).collect();
    let mut labels: Vec<String> = Vec::new();
    for ((name, block), own_words) in values.iter().zip(&options) {
        let namesakes = values.iter().zip(&options).filter(|((other, _), _)| other == name);
        let alone = namesakes.clone().count() == 1;
        let differing = own_words
            .iter()
            .filter(|word| !namesakes.clone().all(|(_, words)| words.contains(word)));
        let is_unique = |word: &String| {
            namesakes.clone().filter(|((_, other), _)| http_words(*other).contains(word)).count()
                == 1
        };

        let label = match http_words(*block).into_iter().find(is_unique) {
            _ if alone => (*name).to_owned(),
            Some(endpoint) => format!("{name}+{endpoint}"),
            None => format!("{name}{}", suffix(differing)),
        };
        let label = if labels.contains(&label) {
            format!("{label}-{}", hash(&format!("{block:?}")))
        } else {
            label
        };
        labels.push(label);
    }
    labels
}

/// Candidates for the label of an HTTP workload, which has too many options to list: its endpoints,
/// the names of its requests, and the names of its invariants.
fn http_words(block: Option<&Node>) -> Vec<String> {
    const OPTION: &str = "request";
    let [requests, never] =
        ["requests", "never"].map(|option| match block.and_then(|block| block.get(option)) {
            Some(Node { shape: Shape::Map(named), .. }) => {
                named.iter().sorted_by_key(|pair| &pair.key).collect()
            }
            _ => Vec::new(),
        });

    let blocks = block.into_iter().chain(requests.iter().map(|pair| &pair.value));
    let endpoints = blocks.filter_map(|block| match &block.get(OPTION)?.shape {
        Shape::Scalar(request) => Some(endpoint(&request.text)),
        _ => None,
    });

    let names = [&requests, &never].map(|named| named.iter().map(|pair| &pair.key).join(" "));
    [endpoints.unique().join(" ")]
        .iter()
        .chain(&names)
        .map(|text| word(text))
        .filter(|word| !word.is_empty())
        .collect()
}

fn suffix<'p>(words: impl Iterator<Item = &'p String>) -> String {
    let whole = words.fold(String::new(), |whole, part| whole + "+" + part);
    if whole.len() <= SUFFIX { whole } else { format!("+{}", hash(&whole)) }
}

/// Returns one kebab-case string per option value in `block`, made of the option's path and the
/// value.
fn option_words(block: Option<&Node>) -> Vec<String> {
    let mut words = Vec::new();
    if let Some(block) = block {
        flatten("", block, &mut words);
    }
    words.iter().map(|part| kebab_case(part, WORD)).collect()
}

fn flatten(path: &str, node: &Node, words: &mut Vec<String>) {
    match &node.shape {
        Shape::Scalar(scalar) => words.push(format!("{path} {}", scalar.text)),
        Shape::List(items) => items.iter().for_each(|item| flatten(path, item, words)),
        Shape::Map(pairs) => {
            for pair in pairs {
                flatten(format!("{path} {}", pair.key).trim(), &pair.value, words);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn unsafe_names_become_safe_slugs() {
        assert_eq!(slug("flash-sale"), "flash-sale");
        let long = "x".repeat(300);
        for hostile in [
            "../../etc/x",
            "/etc/passwd",
            "a\0b",
            &long,
            "CON",
            "con",
            "-rf",
            "",
            "..",
            "日本",
            "latest",
        ] {
            let slug = slug(hostile);
            assert!(harmless(&slug), "{hostile:?} became {slug:?}");
            assert_ne!(slug, hostile);
        }
        assert_ne!(slug("a b"), slug("a  b"));
    }

    #[test]
    fn labels_name_what_differs() {
        let text = "[{ a: 1, b: { x: 2s } }, { a: 1, b: { x: 3s } }, { a: 1 }, {}]";
        let node = crate::scenario::syntax::yaml::read(text, &mut Vec::new()).unwrap();
        let Shape::List(blocks) = &node.shape else { panic!("{node:?}") };
        let blocks: Vec<_> = blocks.iter().collect();
        let named = |names: [&'static str; 3]| {
            let values: Vec<_> = names.into_iter().zip(blocks.iter().copied().map(Some)).collect();
            labels(&values)
        };
        assert_eq!(named(["l", "l", "l"]), ["l+b-x-2s", "l+b-x-3s", "l"]);
        assert_eq!(named(["l", "m", "m"]), ["l", "m+b-x-3s", "m"]);
        assert_eq!(labels(&[("l", Some(blocks[0])), ("l", None)]), ["l+a-1+b-x-2s", "l"]);
    }

    fn harmless(name: &str) -> bool {
        !name.is_empty()
            && name.len() <= CELL
            && name.starts_with(|char: char| char.is_ascii_alphanumeric())
            && name.chars().all(|char| {
                char.is_ascii_lowercase() || char.is_ascii_digit() || "-+.".contains(char)
            })
            && !name.contains("..")
    }

    proptest! {
        #[test]
        fn every_name_has_a_harmless_slug(name in any::<String>()) {
            prop_assert!(harmless(&slug(&name)));
        }

        #[test]
        fn different_names_have_different_slugs(one in ".{0,80}", other in ".{0,80}") {
            prop_assume!(one != other);
            prop_assert_ne!(slug(&one), slug(&other));
        }
    }
}
