//! Reads `gates`, the pass/fail rules of a run: thresholds, one per line, and blocks that compare
//! the results with a base (another variant or a saved run).

use itertools::Itertools as _;
use results::comparison::column::comparable;

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::{Fields, Placed};
use crate::scenario::syntax::values::scalar;
use crate::scenario::syntax::yaml::{Node, Shape};

/// The rules of each item of the list `node`.
pub(super) fn read_items(
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Vec<Vec<Placed<String>>> {
    let Shape::List(items) = &node.shape else {
        errors.push(
            ValidationError::at(node.place, format!("gates must be a list, not {}", node.kind()))
                .remedy("write one rule per line, each after a dash; [] for none"),
        );
        return Vec::new();
    };

    let mut rules = Vec::new();
    for item in items {
        if let Shape::Map(_) = item.shape {
            rules.extend(block(item, errors));
        } else if let Some(rule) = scalar("a gate", "one rule", item, errors) {
            rules.push(vec![Placed { value: rule.text.clone(), place: item.place }]);
        }
    }
    rules
}

/// The rules for violations that only accompany the metrics of a block.
pub(super) fn implied_gates(items: &[Vec<Placed<String>>]) -> Vec<String> {
    let is_stated = |rule: &String| {
        items.iter().any(|rules| matches!(&rules[..], [only] if only.value == *rule))
    };
    let firsts = items.iter().map(|rules| rules[0].value.clone());
    firsts.filter(|rule| !is_stated(rule)).sorted().dedup().collect()
}

/// Expands a block such as `{ versus: { variant: NAME }, throughput: -5%, where: CONDITIONS }` into
/// rules.
fn block(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Vec<Placed<String>>> {
    let mut fields = Fields::open(node, "a gate", errors)?;
    let base = fields.take_pair("versus").map(|pair| (pair.place, base(&pair.value, errors)));
    let condition = fields.take("where").and_then(|node| {
        Some(format!(" where {}", scalar("where", "conditions", node, errors)?.text))
    });
    let condition = condition.unwrap_or_default();

    let mut limits = vec![("violations".to_owned(), node.place)];
    for metric in comparable() {
        let Some(node) = fields.take(metric.name) else { continue };
        let Some(limit) = scalar(metric.name, "a percentage such as -5%", node, errors) else {
            continue;
        };
        limits.push((format!("{} {}", metric.name, limit.text), node.place));
    }
    fields.finish(errors);

    let Some((place, base)) = base else {
        errors.push(
            ValidationError::at(node.place, "this gate block has no `versus`")
                .remedy("write versus: { variant: NAME } or versus: { baseline: RUN } in it"),
        );
        return None;
    };
    let base = base?;

    let rule = |(limit, at): (String, Place)| Placed {
        value: format!("{limit} versus {base}{condition}"),
        place: if limit == "violations" { place } else { at },
    };
    Some(limits.into_iter().map(rule).collect())
}

/// Reads the value of `versus`, and returns it as a rule writes it, such as `variant NAME`.
fn base(node: &Node, errors: &mut Vec<ValidationError>) -> Option<String> {
    let mut fields = Fields::open(node, "versus", errors)?;
    let mut read_base = |key: &'static str| {
        let node = fields.take(key)?;
        let name = &scalar(key, "a name", node, errors)?.text;
        if name.is_empty() || name.contains(|c: char| c.is_whitespace() || "<>=!".contains(c)) {
            errors.push(
                ValidationError::at(node.place, format!("`{name}` is not a valid name in a rule"))
                    .remedy("a name without spaces and without < > = !"),
            );
            return None;
        }
        Some(format!("{key} {name}"))
    };
    let bases = [read_base("variant"), read_base("baseline")];
    fields.finish(errors);

    match bases {
        [Some(base), None] | [None, Some(base)] => Some(base),
        [Some(_), Some(_)] => {
            errors.push(
                ValidationError::at(node.place, "`versus` has both a variant and a baseline")
                    .remedy("write one block for each"),
            );
            None
        }
        [None, None] => {
            errors.push(
                ValidationError::at(node.place, "`versus` needs a variant or a baseline")
                    .remedy("write versus: { variant: NAME } or versus: { baseline: RUN }"),
            );
            None
        }
    }
}
