//! Settings that all backends share: managed (started by lockbench) or external, and the limits of
//! an external server. This module also expands `${NAME}` environment variables.
//!
//! A *ceiling* is the most load that the owner of an external server allows.

use plan::Ceiling;

use crate::scenario::options::find;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::secrets::is_variable_name;
use crate::scenario::syntax::values::{count, flag, rate};
use crate::scenario::syntax::yaml::{self, Node};

/// Looks up an environment variable.
pub(crate) type Environment<'e> = &'e dyn Fn(&str) -> Option<String>;

/// What the owner of an external server permits.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Terms {
    /// Whether faults may destroy its data.
    pub disposable: bool,
    /// The load that its owner allows.
    pub ceiling: Option<Ceiling>,
}

impl Terms {
    /// The default: the data is not disposable and there is no ceiling. Valid only on loopback.
    pub(crate) const UNSAID: Self = Self { disposable: false, ceiling: None };

    /// Returns a validation error if a server that is not on loopback has no ceiling.
    pub(crate) fn error(
        &self,
        shown: &str,
        loopback: bool,
        place: Place,
    ) -> Option<ValidationError> {
        (!loopback && self.ceiling.is_none()).then(|| {
            ValidationError::at(place, format!("{shown} is not on this host and has no ceiling"))
                .remedy(
                    "set the limits that its owner allows: { address: .., ceiling: { operations: \
                     20000/s, connections: 200 } }",
                )
        })
    }
}

/// A backend as it is written in a block.
pub(crate) enum Written<'n> {
    /// `managed: ..`
    Managed(&'n Node),
    /// `address: ..`, with what the server's owner permits.
    Address(Terms),
}

/// Reads the block of a backend: either `managed`, or `address` with `disposable` and `ceiling`.
/// `form` is the syntax hint for errors.
pub(crate) fn written<'n>(
    node: &'n Node,
    form: &str,
    errors: &mut Vec<ValidationError>,
) -> Option<Written<'n>> {
    let mut fields = Fields::open(node, "a backend", errors)?;
    let address = fields.take("address");
    let managed = fields.take("managed");
    let access = ["username", "password", "tls"].map(|key| fields.take(key));
    let disposable = fields.take("disposable").map(|node| (node, flag("disposable", node, errors)));
    let ceiling = fields.take("ceiling").map(|node| (node, ceiling(node, errors)));

    let either = || {
        ValidationError::at(node.place, "a backend is either managed or has an address")
            .remedy(form)
    };
    if address.is_none() && managed.is_none() {
        fields.miss(&["address", "managed"], either());
    }
    fields.finish(errors);

    match (address, managed) {
        (Some(_), None) => {
            // A key that is present but invalid has been reported already.
            let disposable = match disposable {
                Some((_, value)) => value?,
                None => false,
            };
            let ceiling = match ceiling {
                Some((_, value)) => Some(value?),
                None => None,
            };
            Some(Written::Address(Terms { disposable, ceiling }))
        }
        (None, Some(node)) => {
            let only_by_address =
                disposable.map(|(node, _)| node).or(ceiling.map(|(node, _)| node));
            for node in access.into_iter().flatten().chain(only_by_address) {
                errors.push(ValidationError::at(
                    node.place,
                    "this key does not apply to a managed server",
                ));
            }
            Some(Written::Managed(node))
        }
        (None, None) => None,
        (Some(_), Some(_)) => {
            errors.push(either());
            None
        }
    }
}

fn ceiling(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Ceiling> {
    let mut fields = Fields::open(node, "ceiling", errors)?;
    let operations = fields.take("operations").map(|node| rate("operations", node, errors));
    let connections =
        fields.take("connections").map(|node| count("connections", (1, 100_000), node, errors));
    fields.finish(errors);

    let (Some(operations), Some(connections)) = (operations, connections) else {
        errors.push(
            ValidationError::at(node.place, "a ceiling needs both `operations` and `connections`")
                .remedy("write ceiling: { operations: 20000/s, connections: 200 }"),
        );
        return None;
    };
    Some(Ceiling { operations: operations?, connections: u32::try_from(connections?).ok()? })
}

/// The position of the ceiling of the backend `kind` in the scenario `text`.
pub(crate) fn place_of_terms(text: &str, kind: &str) -> Option<Place> {
    let scenario = yaml::read(text, &mut Vec::new()).ok()?;
    Some(find(&scenario, &format!("backends.{kind}.ceiling")))
}

/// `text` with every `${NAME}` and `${NAME:-default}` expanded. Errors name the variable, never its
/// value.
pub(crate) fn expand(
    text: &str,
    place: Place,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<String> {
    let mut expanded = String::new();
    let mut rest = text;
    let mut is_complete = true;
    while let Some((before, after)) = rest.split_once("${") {
        expanded.push_str(before);
        let Some((name, after)) = after.split_once('}') else {
            errors.push(
                ValidationError::at(place, "a `${` has no `}`").remedy("write ${NAME_OF_VARIABLE}"),
            );
            return None;
        };
        match substitute(name, place, environment) {
            Ok(value) => expanded.push_str(&value),
            Err(error) => {
                errors.push(error);
                is_complete = false;
            }
        }
        rest = after;
    }

    expanded.push_str(rest);
    is_complete.then_some(expanded)
}

/// The value of `NAME` or `NAME:-default`. As in a shell, the default also replaces an empty value.
fn substitute(
    reference: &str,
    place: Place,
    environment: Environment<'_>,
) -> Result<String, ValidationError> {
    let malformed = || {
        ValidationError::at(place, "unsupported syntax in a variable reference")
            .remedy("write ${NAME} or ${NAME:-default}, without nesting")
    };

    match reference.split_once(":-") {
        Some((name, default)) if is_variable_name(name) && !default.contains("${") => {
            Ok(environment(name)
                .filter(|value| !value.is_empty())
                .unwrap_or_else(|| default.to_owned()))
        }
        None if is_variable_name(reference) => environment(reference).ok_or_else(|| {
            ValidationError::at(place, format!("the environment variable `{reference}` is not set"))
                .remedy(format!("export {reference}=..."))
        }),
        // Any other reference may contain a password, so the error does not quote it.
        _ => environment(reference).ok_or_else(malformed),
    }
}
