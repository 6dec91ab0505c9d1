//! The server section of Redisson's settings, such as `singleServerConfig`.

use plan::ReplicatedBackend;
use strategies::strategy::BackendKind;

use super::document::{OTHER_FILE, Problem, line_at};
use super::properties::{Property, flatten};
use crate::scenario::backends::{WantedBackends, replicated};
use crate::scenario::syntax::yaml::{Node, Shape};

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

pub(super) struct Section {
    name: &'static str,
    needs: &'static str,
    line: usize,
}

impl Section {
    pub(super) fn fit(&self, kind: BackendKind, backends: &WantedBackends) -> Result<(), Problem> {
        let Self { name, needs, line } = *self;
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

/// Checks the top-level keys of the settings, and returns their server section.
pub(super) fn section(root: &Node, text: &str) -> Result<Option<Section>, Problem> {
    reject_misplaced(&flatten(root, text), true)?;
    let Shape::Map(pairs) = &root.shape else { return Ok(None) };

    let mut found = None;
    for pair in pairs.iter().filter(|pair| !pair.value.is_empty()) {
        let key = &pair.key;
        let line = line_at(text, pair.place.start);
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
pub(super) fn reject_misplaced(properties: &[Property], is_native: bool) -> Result<(), Problem> {
    for Property { name, line, .. } in properties {
        let keys: Vec<&str> = name.split('.').collect();
        let found = keys.iter().enumerate().find_map(|(depth, key)| {
            let key = key.replace(['-', '_'], "");
            Some((depth, SECTIONS.iter().find(|(name, _)| name.eq_ignore_ascii_case(&key))?.0))
        });
        let Some((depth, section)) = found else { continue };
        if depth == 0 && is_native && keys[0] == section {
            continue;
        }

        let message = if depth == 0 {
            "Redisson does not read its settings in this form".to_owned()
        } else {
            format!(
                "the Redisson settings are under `{}`, where only an application's own code reads them",
                keys[..depth].join(".")
            )
        };
        let remedy = format!(
            "save them as a YAML file with `{section}` at the top level and keys in camel case, and \
             set `config` to that file"
        );
        return Err(Problem::at(*line, message, remedy));
    }
    Ok(())
}
