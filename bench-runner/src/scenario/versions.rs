//! Expands `variants` and `sweep` into *versions*: copies of the scenario with one variant and one
//! combination of swept values applied.
//!
//! Each override is applied to the YAML tree, which is then read like any other. Every value keeps
//! its position, so a validation error points to where it was written.

use crate::scenario::asked::canonical;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::values::{alike, flag, scalar};
use crate::scenario::syntax::yaml::{Node, Pair, Scalar, Shape};

/// The keys that a variant or a sweep may change. A variant may also change `backends`. All other
/// keys apply to the whole run.
const VARIABLE_KEYS: [&str; 11] = [
    "strategies",
    "workloads",
    "load",
    "callers",
    "guards",
    "faults",
    "clients",
    "lock",
    "network",
    "measure",
    "operations",
];
/// The scenario lists whose items a sweep path selects by name, as in `strategies.redis-lua.lease`.
const NAMED: [&str; 3] = ["strategies", "workloads", "load"];
/// The limit on the versions of one scenario.
const MAX_VERSIONS: usize = 500;
const MAX_NAME_LEN: usize = 40;

/// The value of one swept path in a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Swept {
    /// Dotted path from the top.
    pub path: String,
    /// The value as written.
    pub value: String,
}

impl Swept {
    /// The list and the item that this value applies to, such as `strategies` and `redis-lua`;
    /// `None` if it is not specific to one strategy, workload or load.
    pub fn entry(&self) -> Option<(&str, &str)> {
        let (list, rest) = self.path.split_once('.')?;
        let name = rest.split('.').next()?;
        NAMED.contains(&list).then_some((list, name))
    }
}

/// The YAML tree of one version.
#[derive(Debug, Clone)]
pub(crate) struct Tree {
    /// Name of its variant.
    pub variant: Option<String>,
    /// The swept values, in file order.
    pub swept: Vec<Swept>,
    /// The scenario, without `variants` and `sweep`.
    pub root: Node,
}

/// One of the values listed for a swept path.
#[derive(Clone)]
struct Choice {
    text: String,
    node: Node,
}

/// A swept path and the values that it takes.
struct Dimension {
    path: String,
    place: Place,
    choices: Vec<Choice>,
}

/// All versions of the scenario `root`; none if it has neither variants nor a sweep.
pub(crate) fn versions(root: &Node, errors: &mut Vec<ValidationError>) -> Vec<Tree> {
    let Shape::Map(pairs) = &root.shape else { return Vec::new() };
    let find = |key: &str| pairs.iter().find(|pair| pair.key == key).map(|pair| &pair.value);
    let variants = find("variants");
    let sweep = find("sweep");
    if variants.is_none() && sweep.is_none() {
        return Vec::new();
    }

    let other_keys = pairs.iter().filter(|pair| !matches!(pair.key.as_str(), "variants" | "sweep"));
    let base = Node { shape: Shape::Map(other_keys.cloned().collect()), place: root.place };
    let mut trees = match variants {
        Some(node) => named(&base, node, errors),
        None => vec![Tree { variant: None, swept: Vec::new(), root: base }],
    };

    let unswept = variants.map_or_else(Vec::new, |node| unswept_variants(node, errors));
    let is_swept = |tree: &Tree| tree.variant.as_ref().is_none_or(|name| !unswept.contains(name));
    if let Some(sweep) = sweep
        && !unswept.is_empty()
        && !trees.iter().any(is_swept)
    {
        errors.push(
            ValidationError::at(sweep.place, "every variant has `sweep: false`")
                .remedy("remove it from a variant, or remove the sweep"),
        );
    }

    for dimension in sweep.map_or_else(Vec::new, |node| dimensions(node, errors)) {
        if trees.len().saturating_mul(dimension.choices.len()) > MAX_VERSIONS {
            errors.push(
                ValidationError::at(
                    dimension.place,
                    format!("more than {MAX_VERSIONS} versions of the scenario"),
                )
                .remedy("sweep fewer values, or split the scenario"),
            );
            break;
        }
        let expand = |tree: Tree| {
            if is_swept(&tree) { swept(&tree, &dimension, errors) } else { vec![tree] }
        };
        trees = trees.into_iter().flat_map(expand).collect();
    }
    trees
}

/// The names of the `variants` with `sweep: false`, which run once with their own values.
fn unswept_variants(variants: &Node, errors: &mut Vec<ValidationError>) -> Vec<String> {
    let Shape::Map(variants) = &variants.shape else { return Vec::new() };
    let unswept = variants.iter().filter(|variant| {
        let Shape::Map(changes) = &variant.value.shape else { return false };
        let sweep = changes.iter().find(|change| change.key == "sweep");
        sweep.and_then(|pair| flag("sweep", &pair.value, errors)) == Some(false)
    });
    unswept.map(|variant| variant.key.clone()).collect()
}

/// The versions that `variants` names.
fn named(base: &Node, node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Tree> {
    let Shape::Map(pairs) = &node.shape else {
        errors.push(not_a_mapping(node, "variants"));
        return Vec::new();
    };
    if pairs.is_empty() {
        errors.push(
            ValidationError::at(node.place, "`variants` is empty")
                .remedy("define two variants, or remove the key"),
        );
    }

    let mut trees = Vec::new();
    for pair in pairs {
        errors.extend(bad_name(pair));
        let mut root = base.clone();
        // An empty variant is valid: it serves as the base for comparisons.
        if !pair.value.is_empty() {
            let Shape::Map(changes) = &pair.value.shape else {
                errors.push(not_a_mapping(&pair.value, "a variant"));
                continue;
            };
            let changes: Vec<Pair> =
                changes.iter().filter(|change| change.key != "sweep").cloned().collect();
            errors.extend(
                changes
                    .iter()
                    .filter(|change| change.key != "backends")
                    .filter_map(|change| reject_run_wide_key(&change.key, change.place)),
            );
            merge(&mut root, &Node { shape: Shape::Map(changes), place: pair.value.place });
        }
        trees.push(Tree { variant: Some(pair.key.clone()), swept: Vec::new(), root });
    }
    trees
}

fn not_a_mapping(node: &Node, what: &str) -> ValidationError {
    ValidationError::at(node.place, format!("{what} must be a mapping, not {}", node.kind()))
        .remedy("see `variants` and `sweep` in docs/scenario.md")
}

fn bad_name(pair: &Pair) -> Option<ValidationError> {
    let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let name = pair.key.as_str();
    let good = !name.is_empty()
        && name.len() <= MAX_NAME_LEN
        && name.bytes().all(plain)
        && !name.starts_with('-')
        && !name.ends_with('-');
    (!good).then(|| {
        ValidationError::at(pair.place, format!("`{name}` is not a valid variant name"))
            .remedy(format!("up to {MAX_NAME_LEN} lowercase letters, digits and dashes"))
    })
}

/// Returns a validation error if `key` applies to the whole run. Unknown keys are reported when the
/// version is read.
fn reject_run_wide_key(key: &str, place: Place) -> Option<ValidationError> {
    if key == "backends" {
        return Some(
            ValidationError::at(place, "`backends` cannot be swept")
                .remedy("write one variant for each server"),
        );
    }
    let known = crate::scenario::syntax::reference::keys().any(|known| known.path == key);
    (known && !VARIABLE_KEYS.contains(&key)).then(|| {
        let why = "cells measured differently are not comparable";
        ValidationError::at(place, format!("`{key}` applies to the whole run: {why}")).remedy(
            format!(
                "use separate scenarios; only these keys may vary within one: {}",
                VARIABLE_KEYS.join(", ")
            ),
        )
    })
}

/// Merges `changes` into `node`: mappings key by key, while any other value is replaced.
pub(super) fn merge(node: &mut Node, changes: &Node) {
    let (Shape::Map(pairs), Shape::Map(over)) = (&mut node.shape, &changes.shape) else {
        *node = changes.clone();
        return;
    };

    // When the override names another server, drop the old settings: `disposable`, for example,
    // must not carry over.
    let has = |pairs: &[Pair], key| pairs.iter().any(|pair| pair.key == key);
    let external = |pairs: &[Pair]| {
        has(pairs, "address")
            || has(pairs, "master")
            || pairs
                .iter()
                .any(|it| it.key == "sentinels" && matches!(it.value.shape, Shape::List(_)))
    };
    if external(over) || (has(over, "managed") && external(pairs)) {
        pairs.clear();
    }

    for change in over {
        match pairs.iter_mut().find(|pair| canonical(&pair.key) == canonical(&change.key)) {
            Some(pair) => merge(&mut pair.value, &change.value),
            None => pairs.push(change.clone()),
        }
    }
}

/// The paths of `sweep` with their values.
fn dimensions(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Dimension> {
    let Shape::Map(pairs) = &node.shape else {
        errors.push(not_a_mapping(node, "sweep"));
        return Vec::new();
    };
    pairs.iter().filter_map(|pair| dimension(pair, errors)).collect()
}

fn dimension(pair: &Pair, errors: &mut Vec<ValidationError>) -> Option<Dimension> {
    let top_key = pair.key.split('.').next().unwrap_or_default();
    if let Some(error) = reject_run_wide_key(top_key, pair.place) {
        errors.push(error);
        return None;
    }

    let Shape::List(items) = &pair.value.shape else {
        errors.push(
            ValidationError::at(
                pair.value.place,
                format!("a sweep takes a list of values, not {}", pair.value.kind()),
            )
            .remedy("write sweep: { clients.workers: [1, 4, 16] }"),
        );
        return None;
    };
    if items.is_empty() {
        errors.push(ValidationError::at(pair.value.place, "there is no value to sweep over"));
    }

    let choices = distinct_choices(&pair.key, items, errors);
    Some(Dimension { path: pair.key.clone(), place: pair.place, choices })
}

/// The values in `items`, which are swept at `path`. One that repeats an earlier value is an error.
fn distinct_choices(path: &str, items: &[Node], errors: &mut Vec<ValidationError>) -> Vec<Choice> {
    // Compare the values under `options` (of an external lock) and `version` as text, because 3.2
    // and 3.20 may be different versions.
    let verbatim = path.split('.').any(|step| matches!(step, "options" | "version"));

    let mut choices: Vec<Choice> = Vec::new();
    for item in items {
        let Some(Scalar { text, .. }) = scalar("a swept value", "a single value", item, errors)
        else {
            continue;
        };
        let same = |it: &&Choice| if verbatim { it.text == *text } else { alike(&it.node, item) };
        let Some(earlier) = choices.iter().find(same) else {
            choices.push(Choice { text: text.clone(), node: item.clone() });
            continue;
        };

        let written = if earlier.text == *text {
            String::new()
        } else {
            format!(", written `{}`", earlier.text)
        };
        errors.push(
            ValidationError::at(item.place, format!("`{text}` is already listed{written}"))
                .remedy("remove the duplicate value"),
        );
    }
    choices
}

/// One copy of `tree` for each value of `dimension`.
fn swept(tree: &Tree, dimension: &Dimension, errors: &mut Vec<ValidationError>) -> Vec<Tree> {
    let with_choice = |choice: &Choice| {
        let mut tree = tree.clone();
        let steps: Vec<&str> = dimension.path.split('.').collect();
        put(&mut tree.root, &steps, &choice.node, dimension.place)?;
        tree.swept.push(Swept { path: dimension.path.clone(), value: choice.text.clone() });
        Ok(tree)
    };

    let trees: Result<Vec<Tree>, ValidationError> =
        dimension.choices.iter().map(with_choice).collect();
    trees.unwrap_or_else(|error| {
        errors.push(error);
        Vec::new()
    })
}

/// Sets `value` at the path `steps` below `node`, creating missing blocks.
fn put(node: &mut Node, steps: &[&str], value: &Node, place: Place) -> Result<(), ValidationError> {
    let Some((step, rest)) = steps.split_first() else {
        return match node.shape {
            Shape::Scalar(_) => {
                *node = value.clone();
                Ok(())
            }
            _ => Err(ValidationError::at(
                place,
                format!("this is {}, not a single value", node.kind()),
            )
            .remedy("use the path of a value inside it, such as clients.workers")),
        };
    };

    if node.is_empty() {
        node.shape = Shape::Map(Vec::new());
        node.place = place;
    }
    match &mut node.shape {
        Shape::Map(pairs) => {
            if let Some(pair) =
                pairs.iter_mut().find(|pair| canonical(&pair.key) == canonical(step))
            {
                return put(&mut pair.value, rest, value, place);
            }

            let mut child = empty_node(place);
            put(&mut child, rest, value, place)?;
            pairs.push(Pair { key: (*step).to_owned(), place, value: child });
            Ok(())
        }
        Shape::List(items) => put_in_list(items, step, rest, value, place),
        Shape::Scalar(_) => Err(ValidationError::at(place, format!("`{step}` has no nested keys"))
            .remedy("use the path of a single value in the scenario")),
    }
}

/// Sets `value` in every list item named `step`.
fn put_in_list(
    items: &mut [Node],
    step: &str,
    rest: &[&str],
    value: &Node,
    place: Place,
) -> Result<(), ValidationError> {
    let mut names = Vec::new();
    let mut found = false;
    for item in items {
        let Some(name) = name_of(item) else { continue };
        if name == step {
            put_in_item(item, rest, value, place)?;
            found = true;
        }
        names.push(name);
    }
    if found {
        return Ok(());
    }

    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    Err(ValidationError::at(place, format!("the list has no item named `{step}`"))
        .suggest(step, &names))
}

/// What an item of a list is called: `- name` or `- name: {options}`.
fn name_of(item: &Node) -> Option<String> {
    match &item.shape {
        Shape::Scalar(scalar) => Some(scalar.text.clone()),
        Shape::Map(pairs) => match pairs.as_slice() {
            [pair] => Some(pair.key.clone()),
            _ => None,
        },
        Shape::List(_) => None,
    }
}

/// Puts `value` into the option block of an item, which is made if it has none.
fn put_in_item(
    item: &mut Node,
    rest: &[&str],
    value: &Node,
    place: Place,
) -> Result<(), ValidationError> {
    if let Shape::Scalar(Scalar { text, .. }) = &item.shape {
        let key = text.clone();
        item.shape = Shape::Map(vec![Pair { key, place: item.place, value: empty_node(place) }]);
    }
    match &mut item.shape {
        Shape::Map(pairs) if !pairs.is_empty() => put(&mut pairs[0].value, rest, value, place),
        _ => Ok(()),
    }
}

fn empty_node(place: Place) -> Node {
    Node { shape: Shape::Scalar(Scalar { text: String::new(), plain: true }), place }
}
