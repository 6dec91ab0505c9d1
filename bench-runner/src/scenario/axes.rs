//! Reads the axes of a scenario, such as `strategies` and `workloads`. An axis is a list of names,
//! some with an option block. Every combination of axis values is benchmarked.

use strategies::strategy::BackendKind;
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::scenario::asked::{Overrides, canonical, read_overrides};
use crate::scenario::backends::homes::{self, read_home};
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::{Placed, left_out};
use crate::scenario::syntax::values::scalar;
use crate::scenario::syntax::yaml::{Node, Pair, Shape};

/// A strategy or workload that the scenario selects, with its options.
#[derive(Debug, Clone, PartialEq)]
pub struct Wanted {
    /// Its name, which is known to exist in the catalogue.
    pub name: &'static str,
    /// The position of the name.
    pub place: Place,
    /// Its option block without the lock settings (such as `lease`) and without a strategy's
    /// `backend`; `None` if it has no block.
    pub options: Option<Node>,
    /// The lock settings that it overrides.
    pub overrides: Overrides,
    /// The backend that a strategy selects with `backend`, if any.
    pub home: Option<Placed<BackendKind>>,
    /// The whole block as written.
    pub written: Option<Node>,
}

/// One item of an axis: a name and its option block, if any.
pub(super) struct Item<'n> {
    pub(super) name: &'n str,
    pub(super) place: Place,
    pub(super) block: Option<&'n Node>,
}

/// The strategies or workloads of the list `node`. `what` is the kind of entry, `known` their
/// names.
pub(crate) fn wanted(
    what: &'static str,
    known: &[&'static str],
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Vec<Wanted> {
    let mut entries = Vec::new();
    for item in items(what, node, errors) {
        match known.iter().find(|name| **name == item.name) {
            Some(name) => entries.push(read_entry(what, name, &item, errors)),
            None => errors.push(unknown(what, &item, known)),
        }
    }
    entries
}

/// Splits the block of `item` into its lock settings, its `backend` and the options of the entry
/// `name` itself.
fn read_entry(
    what: &str,
    name: &'static str,
    item: &Item<'_>,
    errors: &mut Vec<ValidationError>,
) -> Wanted {
    let mut overrides = Overrides::default();
    let mut home = None;
    let mut options = item.block.cloned();

    if let Some(Node { shape: Shape::Map(pairs), .. }) = &mut options {
        let is_lock_setting = |pair: &mut Pair| Overrides::KEYS.contains(&canonical(&pair.key));
        let lock_settings: Vec<Pair> = pairs.extract_if(.., is_lock_setting).collect();
        overrides = read_overrides(&lock_settings, errors);
        if what == "strategy" {
            home = read_home(pairs, errors);
            pairs.retain(|pair| pair.key != homes::KEY);
        }
    }

    Wanted { name, place: item.place, options, overrides, home, written: item.block.cloned() }
}

/// Reads the `callers` axis (client behaviour).
pub(crate) fn callers(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Placed<Caller>> {
    named("caller", Caller::ALL.map(|caller| (caller.name(), caller)).as_slice(), node, errors)
}

/// Reads the `guards` axis (resource-side protection).
pub(crate) fn guards(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Placed<Guard>> {
    named("guard", Guard::ALL.map(|guard| (guard.name(), guard)).as_slice(), node, errors)
}

/// Reads an axis whose values are `choices` without options.
pub(super) fn named<T: Copy>(
    what: &'static str,
    choices: &[(&'static str, T)],
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Vec<Placed<T>> {
    let mut values = Vec::new();
    for item in items(what, node, errors) {
        if let Some(block) = item.block {
            errors.push(ValidationError::at(block.place, format!("a {what} has no options")));
            continue;
        }
        let Some((_, value)) = choices.iter().find(|(name, _)| *name == item.name) else {
            let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
            errors.push(unknown(what, &item, &names));
            continue;
        };
        values.push(Placed { value: *value, place: item.place });
    }
    values
}

/// The error for an `item` whose name is not among the `known` ones.
pub(super) fn unknown(what: &str, item: &Item<'_>, known: &[&str]) -> ValidationError {
    if what == "strategy"
        && let Some(feature) = strategies::catalog::feature_of(item.name)
    {
        return left_out(item.place, item.name, feature);
    }
    if what == "strategy" && strategies::mutants::find(item.name).is_some() {
        return ValidationError::at(
            item.place,
            format!("`{}` is deliberately broken and only for `lockbench selftest`", item.name),
        );
    }

    // For a product name such as `etcd`, suggest its usual lock, `etcd-mutex`.
    let usual = ["mutex", "lock", "lua", "advisory-lock", "get-lock"]
        .map(|it| format!("{}-{it}", item.name.to_lowercase()));
    let meant = usual.iter().map(String::as_str).find(|it| known.contains(it)).unwrap_or(item.name);
    ValidationError::at(item.place, format!("unknown {what} `{}`", item.name)).suggest(meant, known)
}

/// The items of an axis: `- name` or `- name: {options}`.
pub(super) fn items<'n>(
    what: &str,
    node: &'n Node,
    errors: &mut Vec<ValidationError>,
) -> Vec<Item<'n>> {
    match &node.shape {
        Shape::List(nodes) if nodes.is_empty() => {
            errors.push(
                ValidationError::at(node.place, format!("the {what} list is empty"))
                    .remedy("add an entry, or remove the key to use the default"),
            );
            Vec::new()
        }
        Shape::List(nodes) => nodes.iter().filter_map(|node| item(what, node, errors)).collect(),
        _ => {
            errors.push(
                ValidationError::at(node.place, format!("expected a list, not {}", node.kind()))
                    .remedy(format!("write one {what} per line, each after a dash")),
            );
            Vec::new()
        }
    }
}

/// One item of an axis.
pub(super) fn item<'n>(
    what: &str,
    node: &'n Node,
    errors: &mut Vec<ValidationError>,
) -> Option<Item<'n>> {
    if let Shape::Map(pairs) = &node.shape {
        if let [pair] = pairs.as_slice() {
            let block = (!pair.value.is_empty()).then_some(&pair.value);
            return Some(Item { name: &pair.key, place: pair.place, block });
        }
        errors.push(
            ValidationError::at(
                node.place,
                format!("a {what} must be a single name followed by its options"),
            )
            .remedy("write - name: { option: value }"),
        );
        return None;
    }

    let name = scalar(what, "a name", node, errors)?;
    Some(Item { name: &name.text, place: node.place, block: None })
}
