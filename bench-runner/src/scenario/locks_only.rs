//! Reads only the locks and servers of a scenario, for a command that brings its own load.

use std::path::Path;

use crate::scenario::asked::Overrides;
use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::diagnostic::Source;
use crate::scenario::syntax::yaml::{self, Node, Shape};
use crate::scenario::{Scenario, normalise};

/// The keys that describe the load. Other keys are kept, so that an unknown one is still an error.
const LOAD_KEYS: [&str; 20] = [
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
    "trials",
    "repeat",
    "controls",
    "slo",
    "neighbour",
    "keep",
    "gates",
];

impl Scenario {
    /// The scenario in `source`, with the YAML mapping `load` in place of its own load. Relative
    /// paths of its drivers start from `directory`, if one is given.
    pub(crate) fn of_locks(
        source: &Source,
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
        if let Shape::Map(pairs) = &mut root.shape {
            pairs.retain(|it| !LOAD_KEYS.contains(&&*it.key));
            pairs.extend(load);
        }
        if let Some(directory) = directory {
            locate(&mut root, directory, false);
        }
        let mut scenario = Self::empty(&source.file, &source.text);
        scenario.read(&root, environment, &mut errors);
        scenario.complaints = errors;
        for strategy in &mut scenario.strategies {
            strategy.overrides = Overrides::default();
        }
        scenario
    }
}

/// Prefixes `directory` to each word of a `command` or `config` that names a file in it.
fn locate(node: &mut Node, directory: &Path, is_path: bool) {
    match &mut node.shape {
        Shape::Map(pairs) => {
            for pair in pairs.iter_mut().filter(|it| !matches!(&*it.key, "options" | "env")) {
                locate(&mut pair.value, directory, matches!(&*pair.key, "command" | "config"));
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
