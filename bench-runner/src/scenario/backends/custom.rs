//! Reads the `binary` and `config` keys of managed Redis servers.

use std::collections::BTreeMap;
use std::path::PathBuf;

use strategies::strategy::BackendKind;

use crate::backends::catalog;
use crate::plan::CustomServer;
use crate::scenario::backends::addresses::{Environment, expand};
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::values::scalar;
use crate::scenario::syntax::yaml::{Node, Shape};

/// Removes both keys from every managed Redis topology in `backends`, and returns their values.
pub(super) fn extract(
    backends: &mut Node,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> BTreeMap<BackendKind, CustomServer> {
    let mut all: BTreeMap<_, CustomServer> = BTreeMap::new();
    for kind in catalog::under_test()
        .filter(|kind| catalog::find(*kind).is_none())
        .chain([BackendKind::Witness])
    {
        let Some(Node { shape: Shape::Map(pairs), .. }) =
            child(backends, kind.backend_name()).and_then(|it| child(it, "managed"))
        else {
            continue;
        };
        for pair in pairs.extract_if(.., |pair| ["binary", "config"].contains(&&*pair.key)) {
            let custom = all.entry(kind).or_default();
            if pair.key == "config"
                && let Shape::Map(directives) = &pair.value.shape
            {
                for it in directives {
                    if ["pass", "auth", "user"]
                        .iter()
                        .any(|word| it.key.to_lowercase().ends_with(word))
                    {
                        errors.push(
                            ValidationError::at(it.place, "a managed server has no authentication")
                                .remedy("remove this directive"),
                        );
                    }
                    custom.config.extend(
                        scalar("a directive", "one value", &it.value, errors)
                            .map(|value| (it.key.clone(), value.text.clone())),
                    );
                }
                continue;
            }
            let path = scalar(&pair.key, "a path", &pair.value, errors)
                .and_then(|it| expand(&it.text, pair.value.place, environment, errors));
            if pair.key == "binary" {
                custom.binary = path.map(PathBuf::from);
            } else {
                custom.config.extend(path.map(|path| ("include".to_owned(), path)));
            }
        }
    }
    all
}

fn child<'n>(node: &'n mut Node, key: &str) -> Option<&'n mut Node> {
    let Shape::Map(pairs) = &mut node.shape else { return None };
    Some(&mut pairs.iter_mut().find(|pair| pair.key == key)?.value)
}
