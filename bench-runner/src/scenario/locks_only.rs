//! Reads only the locks and servers of a scenario, for a command that brings its own load.

use std::path::Path;

use itertools::Itertools as _;
use serde_json::Value;
use text::escape;

use crate::scenario::asked::{Overrides, canonical};
use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::diagnostic::Source;
use crate::scenario::syntax::yaml::{self, Node, Pair, Shape};
use crate::scenario::versions::merge;
use crate::scenario::{Scenario, normalise};

/// The keys that describe the load. Other keys are kept, so that an unknown one is still an error.
const LOAD_KEYS: [&str; 21] = [
    "workloads",
    "load",
    "callers",
    "guards",
    "faults",
    "variants",
    "sweep",
    "clients",
    "lock",
    "network",
    "warmup",
    "server-warmup",
    "measure",
    "operations",
    "trials",
    "repeat",
    "controls",
    "slo",
    "neighbour",
    "keep",
    "gates",
];

/// The keys among `LOAD_KEYS` that are kept for an application, because they describe its requests
/// and its lease.
const APPLICATION_KEYS: [&str; 2] = ["workloads", "lock"];

/// Whether [`Scenario::of_locks`] reads the top-level `key` of a scenario.
fn is_read(key: &str, is_application: bool) -> bool {
    !LOAD_KEYS.contains(&key) || (is_application && APPLICATION_KEYS.contains(&key))
}

/// The variants and swept settings of the scenario `text` that change what
/// [`Scenario::of_locks`] reads, and that it leaves out.
pub(crate) fn omitted_versions(text: &str) -> Vec<String> {
    let Some(root) = normalised(text) else { return Vec::new() };

    let is_application = names_application(&root);
    let matters = |path: &str| is_read(path.split('.').next().unwrap_or(path), is_application);
    let sweeps = |node: &Node| {
        let paths = entries(node.get("sweep")).iter().map(|pair| pair.key.clone());
        paths.filter(|path| matters(path)).collect_vec()
    };

    let variants = entries(root.get("variants")).iter().filter(|variant| {
        let mut changes = entries(Some(&variant.value)).iter();
        changes.any(|change| matters(&change.key)) || !sweeps(&variant.value).is_empty()
    });
    let variants = variants.map(|variant| format!("variants.{}", variant.key));
    variants.chain(sweeps(&root).iter().map(|path| format!("sweep.{path}"))).collect()
}

/// The names of the variants of the scenario `text`.
pub(crate) fn variant_names(text: &str) -> Vec<String> {
    let Some(root) = normalised(text) else { return Vec::new() };
    entries(root.get("variants")).iter().map(|variant| variant.key.clone()).collect()
}

/// The tree of the scenario `text`, whose errors have been reported elsewhere.
fn normalised(text: &str) -> Option<Node> {
    let mut root = yaml::complete(text)?;
    normalise::scenario(&mut root, &mut Vec::new());
    Some(root)
}

/// The entries of `node`, if it is a mapping.
fn entries(node: Option<&Node>) -> &[Pair] {
    match node {
        Some(Node { shape: Shape::Map(pairs), .. }) => pairs,
        _ => &[],
    }
}

fn names_application(root: &Node) -> bool {
    let Some(Node { shape: Shape::List(strategies), .. }) = root.get("strategies") else {
        return false;
    };
    strategies.iter().any(|it| it.get("app").is_some())
}

impl Scenario {
    /// The scenario in `source`, with the YAML mapping `load` in place of its own load. Relative
    /// paths of its drivers start from `directory`, if one is given. The changes of `variant` apply,
    /// if it has one of that name.
    pub(crate) fn of_locks(
        source: &Source,
        variant: Option<&str>,
        load: &str,
        directory: Option<&Path>,
        environment: Environment<'_>,
    ) -> Self {
        let mut errors = Vec::new();
        let trees = yaml::read(&source.text, &mut errors).ok().zip(yaml::complete(load));
        let Some((mut root, Node { shape: Shape::Map(load), .. })) = trees else {
            return Self::parse(&source.file, &source.text, environment);
        };
        normalise::scenario(&mut root, &mut errors);
        let changes = variant.and_then(|name| root.get("variants")?.get(name).cloned());
        if let Some(changes @ Node { shape: Shape::Map(_), .. }) = changes {
            merge(&mut root, &changes);
        }

        let is_application = names_application(&root);
        if let Shape::Map(pairs) = &mut root.shape {
            let is_kept = |key: &str| is_read(key, is_application);
            pairs.retain(|it| is_kept(&it.key));
            pairs.extend(load.into_iter().filter(|it| !is_kept(&it.key)));
        }
        if let Some(directory) = directory {
            locate(&mut root, directory, false);
        }

        let mut scenario = Self::empty(&source.file, &source.text);
        scenario.read(&root, environment, &mut errors);
        scenario.errors = errors;
        if !is_application {
            for strategy in &mut scenario.strategies {
                strategy.overrides = Overrides::default();
            }
        }
        scenario
    }
}

/// The keys of the scenario `text` that [`Scenario::of_locks`] reads, as lines of YAML, with only
/// strategy number `index` and without the seed. Variables are not expanded.
pub(crate) fn one_lock(text: &str, index: usize, directory: Option<&Path>) -> Option<String> {
    let mut root = normalised(text)?;
    if let Some(directory) = directory {
        locate(&mut root, directory, false);
    }

    let Shape::Map(mut pairs) = root.shape else { return None };
    pairs.retain(|it| !LOAD_KEYS.contains(&&*it.key) && it.key != "seed");

    let strategies = pairs.iter_mut().find(|it| it.key == "strategies")?;
    let Shape::List(items) = &mut strategies.value.shape else { return None };
    *items = vec![items.get(index)?.clone()];
    if let Shape::Map(named) = &mut items[0].shape
        && let Shape::Map(options) = &mut named.first_mut()?.value.shape
    {
        options.retain(|it| !Overrides::KEYS.contains(&canonical(&it.key)));
    }

    Some(pairs.iter().map(|it| [&it.key, ": ", &flow(&it.value), "\n"].concat()).collect())
}

/// `node` as one line of YAML.
fn flow(node: &Node) -> String {
    // Other plain scalars can only be strings, so quotes do not change their meaning.
    let word = |text: &str, plain: bool| {
        let is_safe = |it: char| it.is_ascii_alphanumeric() || "-_./+".contains(it);
        if plain && text.chars().all(is_safe) && !matches!(text, "" | "-") {
            return text.to_owned();
        }
        escape::json(&Value::from(text).to_string())
    };

    match &node.shape {
        _ if node.is_empty() => "null".to_owned(),
        Shape::Scalar(scalar) => word(&scalar.text, scalar.plain),
        Shape::List(items) => format!("[{}]", items.iter().map(flow).join(", ")),
        Shape::Map(pairs) => {
            let mut entries =
                pairs.iter().map(|it| format!("{}: {}", word(&it.key, true), flow(&it.value)));
            format!("{{ {} }}", entries.join(", "))
        }
    }
}

/// Prefixes `directory` to each word of an option for paths, such as `command`, that names a file
/// in it.
fn locate(node: &mut Node, directory: &Path, is_path: bool) {
    match &mut node.shape {
        Shape::Map(pairs) => {
            for pair in pairs {
                if matches!(&*pair.key, "options" | "env" | "json" | "form") {
                    continue;
                }
                let holds_paths = matches!(
                    &*pair.key,
                    "build" | "command" | "config" | "schema" | "users" | "ca"
                );
                locate(&mut pair.value, directory, holds_paths);
            }
        }
        Shape::List(items) => items.iter_mut().for_each(|it| locate(it, directory, is_path)),
        Shape::Scalar(word) => {
            let path = directory.join(word.text.trim_start_matches("./"));
            if is_path && path.is_file() {
                word.text = path.display().to_string();
            }
        }
    }
}
