//! Finds the Redisson settings in a `redisson.yml`, or in a Spring `application.yml` or
//! `application.properties`, and checks all that does not depend on the version of Redisson.
//!
//! No message quotes a value of the settings, because it may be a secret.

mod placeholders;
mod properties;
mod spring;

use strategies::strategy::BackendKind;

use self::placeholders::resolve;
pub(crate) use self::properties::is_properties;
use self::properties::{Property, flatten};
use crate::plan::ReplicatedBackend;
use crate::scenario::backends::addresses::Environment;
use crate::scenario::backends::{WantedBackends, replicated};
use crate::scenario::syntax::yaml::{self, Node, Shape};

const SINGLE: &str = "singleServerConfig";
const SENTINEL: &str = "sentinelServersConfig";
const REPLICATED: &str = "replicatedServersConfig";
const CLUSTER: &str = "clusterServersConfig";
const MASTER_SLAVE: &str = "masterSlaveServersConfig";

/// The server sections, each with what a scenario needs for it.
const SECTIONS: [(&str, &str); 5] = [
    (SINGLE, "`backend: redis`"),
    (SENTINEL, "`backend: redis-replicated`, with Sentinels"),
    (
        REPLICATED,
        "`backend: redis-replicated`, and \
         `backends: { redis-replicated: { managed: { sentinels: 0 } } }`",
    ),
    (CLUSTER, "`backend: redis-cluster`"),
    (MASTER_SLAVE, "`backend: redis-replicated`"),
];

const OTHER_FILE: &str = "set `config` to the file that has your Redisson settings, or omit it to use Redisson's defaults";

/// Why a file cannot be used.
#[derive(Debug)]
pub(super) struct Problem {
    line: Option<usize>,
    message: String,
    pub(super) remedy: String,
}

impl Problem {
    pub(super) fn of_file(message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { line: None, message: message.into(), remedy: remedy.into() }
    }

    fn at(line: usize, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { line: Some(line), ..Self::of_file(message, remedy) }
    }

    /// The message, after its place in the file at `path`.
    pub(super) fn located(&self, path: &str) -> String {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        format!("{path}{line}: {}", self.message)
    }
}

/// The Redisson settings of a file.
pub(super) struct Settings {
    /// Redisson's own YAML, with its placeholders resolved. Each key is on the same line as in the
    /// file, so that the driver can name it.
    pub(super) text: String,
    section: Option<Section>,
}

struct Section {
    name: &'static str,
    needs: &'static str,
    line: usize,
}

impl Settings {
    /// Reads `text`, the contents of the file at `path`.
    pub(super) fn read(
        path: &str,
        text: &str,
        environment: Environment<'_>,
    ) -> Result<Self, Problem> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        // Redisson resolves placeholders before it parses a file, and Spring afterwards.
        let text = match spring::documents(path, &text)? {
            Some(documents) => spring::block(&documents, environment)?,
            None => resolve(&text, environment, None),
        };
        let section = match &parse(&text)?[..] {
            [] => return Err(Problem::of_file("no Redisson settings", OTHER_FILE)),
            [root] => section(root, &text)?,
            [_, second, ..] => {
                let line = line_at(&text, second.place.start);
                let remedy = "keep one Redisson configuration in the file";
                return Err(Problem::at(line, "a second YAML document", remedy));
            }
        };
        Ok(Self { text, section })
    }

    /// Checks that the server section is that of the backend `kind` of `backends`.
    pub(super) fn fit(&self, kind: BackendKind, backends: &WantedBackends) -> Result<(), Problem> {
        let Some(Section { name, needs, line }) = self.section else { return Ok(()) };
        let ReplicatedBackend::Managed { sentinels, .. } =
            backends.redis_replicated.as_ref().map_or(replicated::MANAGED, |given| given.value);
        let served: &[&str] = match kind {
            BackendKind::RedisCluster => &[CLUSTER],
            BackendKind::RedisReplicated if sentinels == 0 => &[REPLICATED, MASTER_SLAVE],
            BackendKind::RedisReplicated => &[SENTINEL, MASTER_SLAVE],
            _ => &[SINGLE],
        };
        if served.contains(&name) {
            return Ok(());
        }
        Err(Problem::at(
            line,
            format!("`{name}` does not match the backend"),
            format!("set {needs}"),
        ))
    }
}

/// The documents of `text` that are not empty. Each is a mapping.
fn parse(text: &str) -> Result<Vec<Node>, Problem> {
    // The parser's message may quote the file, so only its line is kept.
    let documents = yaml::documents(text).map_err(|error| Problem {
        line: error.place.map(|place| line_at(text, place.start)),
        ..Problem::of_file(
            "invalid YAML",
            "check the indentation, and quote a value that starts with a symbol",
        )
    })?;
    match documents.iter().find(|document| !matches!(document.shape, Shape::Map(_))) {
        Some(other) => Err(Problem::at(
            line_at(text, other.place.start),
            format!("expected YAML keys, such as `{SINGLE}`"),
            OTHER_FILE,
        )),
        None => Ok(documents),
    }
}

/// Checks the top-level keys of the settings, and returns their server section.
fn section(root: &Node, text: &str) -> Result<Option<Section>, Problem> {
    reject_misplaced(&flatten(root, text), true)?;
    let Shape::Map(pairs) = &root.shape else { return Ok(None) };
    let mut found = None;
    for pair in pairs.iter().filter(|pair| !pair.value.is_empty()) {
        let (key, line) = (&pair.key, line_at(text, pair.place.start));
        let has_keys = matches!(pair.value.shape, Shape::Map(_));
        let Some((name, needs)) = SECTIONS.into_iter().find(|(name, _)| name == key) else {
            // Redisson names its other objects in camel case.
            let is_word = key.chars().all(|sign| sign.is_ascii_lowercase() || "-_.".contains(sign));
            if has_keys && is_word && !["codec", "executor"].contains(&&**key) {
                return Err(Problem::at(
                    line,
                    format!("`{key}` is not a Redisson setting"),
                    OTHER_FILE,
                ));
            }
            continue;
        };
        if !has_keys {
            return Err(Problem::at(
                line,
                format!("`{name}` must contain keys"),
                "indent them below it",
            ));
        }
        if found.replace(Section { name, needs, line }).is_some() {
            return Err(Problem::at(
                line,
                format!("`{name}` is a second server section"),
                "keep one",
            ));
        }
    }
    Ok(found)
}

/// Rejects a server section that Redisson itself would not read: below other keys, in another
/// spelling, or in a file that `is_native` says is not Redisson's own YAML.
fn reject_misplaced(properties: &[Property], is_native: bool) -> Result<(), Problem> {
    for Property { name, line, .. } in properties {
        let keys: Vec<&str> = name.split('.').collect();
        let found = keys.iter().enumerate().find_map(|(depth, key)| {
            let key = key.replace(['-', '_'], "");
            Some((depth, SECTIONS.iter().find(|(name, _)| name.eq_ignore_ascii_case(&key))?.0))
        });
        let message = match found {
            None => continue,
            Some((0, section)) if is_native && keys[0] == section => continue,
            Some((0, _)) => "Redisson does not read its settings in this form".to_owned(),
            Some((depth, _)) => format!(
                "the Redisson settings are under `{}`, where only an application's own code reads them",
                keys[..depth].join(".")
            ),
        };
        let section = found.map_or(SINGLE, |(_, section)| section);
        let remedy = format!(
            "save them as a YAML file with `{section}` at the top level and keys in camel case, and \
             set `config` to that file"
        );
        return Err(Problem::at(*line, message, remedy));
    }
    Ok(())
}

/// The number of the line that contains the byte at `offset`.
fn line_at(text: &str, offset: usize) -> usize {
    text.get(..offset).unwrap_or(text).matches('\n').count() + 1
}

#[cfg(test)]
mod tests;
