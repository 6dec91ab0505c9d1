//! A scenario that a command changes before it is read. What the user wrote keeps its position, so
//! that a validation error still points to it.

use serde_json::Value;

use crate::scenario::asked::canonical;
use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::diagnostic::{Place, Source, ValidationError};
use crate::scenario::syntax::yaml::{self, Node, Pair, Scalar, Shape};
use crate::scenario::{Scenario, normalise, versions};

/// The YAML tree of a scenario, in its canonical spelling.
#[derive(Clone)]
pub(crate) struct Editable<'s> {
    source: &'s Source,
    root: Node,
    /// The errors of its syntax and spelling.
    errors: Vec<ValidationError>,
}

impl<'s> Editable<'s> {
    /// The tree of `source`; `None` unless that is a YAML mapping.
    pub(crate) fn of(source: &'s Source) -> Option<Self> {
        let mut errors = Vec::new();
        let mut root = yaml::read(&source.text, &mut errors).ok()?;
        normalise::scenario(&mut root, &mut errors);
        matches!(root.shape, Shape::Map(_)).then_some(Self { source, root, errors })
    }

    /// The value of the top-level `key`.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        self.root.get(key)
    }

    /// Merges the JSON object `changes` into it, as a variant would.
    pub(crate) fn set(&mut self, changes: &Value) {
        versions::merge(&mut self.root, &node(changes));
    }

    /// The names in the list of the top-level `key`, with or without options.
    pub(crate) fn names(&self, key: &str) -> Vec<&str> {
        let Some(Shape::List(items)) = self.get(key).map(|it| &it.shape) else { return Vec::new() };
        let names = items.iter().filter_map(|item| match &item.shape {
            Shape::Scalar(name) => Some(name.text.as_str()),
            Shape::Map(named) => Some(named.first()?.key.as_str()),
            Shape::List(_) => None,
        });
        names.collect()
    }

    /// Adds `name` to the list of the top-level `key`, unless that has it.
    pub(crate) fn include(&mut self, key: &str, name: &str) {
        if self.names(key).contains(&name) {
            return;
        }
        let Shape::Map(pairs) = &mut self.root.shape else { return };
        match pairs.iter_mut().find(|pair| pair.key == key).map(|pair| &mut pair.value.shape) {
            Some(Shape::List(items)) => items.push(node(&name.into())),
            Some(_) => {}
            None => self.set(&serde_json::json!({ key: [name] })),
        }
    }

    /// Moves the items of the top-level list `from` to the end of the list `to`.
    pub(crate) fn append(&mut self, from: &str, to: &str) {
        let Some(Shape::List(more)) = self.get(from).map(|it| it.shape.clone()) else { return };
        if let Some(items) = self.list(to) {
            items.extend(more);
            self.root.remove(from);
        }
    }

    /// Gives the first strategy the option `key` with this `value`, unless it has one.
    pub(crate) fn add_to_first_strategy(&mut self, key: &str, value: &Node) {
        let Some(name) = self.names("strategies").first().map(|name| (*name).to_owned()) else {
            return;
        };
        let Some(first) = self.list("strategies").and_then(|items| items.first_mut()) else {
            return;
        };
        if first.get(&name).is_some_and(|options| options.get(key).is_some()) {
            return;
        }

        let place = first.place;
        let map = |key, value| Node { shape: Shape::Map(vec![Pair { key, place, value }]), place };
        versions::merge(first, &map(name, map(key.to_owned(), value.clone())));
    }

    /// Removes the value of `key` from the top-level `block`, and returns it.
    pub(crate) fn take(&mut self, block: &str, key: &str) -> Option<Node> {
        let Shape::Map(pairs) = &mut self.root.shape else { return None };
        Some(pairs.iter_mut().find(|pair| pair.key == block)?.value.remove(key)?.value)
    }

    fn list(&mut self, key: &str) -> Option<&mut Vec<Node>> {
        let Shape::Map(pairs) = &mut self.root.shape else { return None };
        let Shape::List(items) = &mut pairs.iter_mut().find(|pair| pair.key == key)?.value.shape
        else {
            return None;
        };
        Some(items)
    }

    /// Keeps only the strategy at `index`, without the `options` of these names.
    pub(crate) fn keep_strategy(&mut self, index: usize, options: &[&str]) {
        let Some(mut strategies) = self.root.remove("strategies") else { return };
        if let Shape::List(items) = &mut strategies.value.shape {
            *items = items.get(index).cloned().into_iter().collect();
            if let Some(Node { shape: Shape::Map(named), .. }) = items.first_mut()
                && let Some(Pair { value: Node { shape: Shape::Map(block), .. }, .. }) =
                    named.first_mut()
            {
                block.retain(|pair| !options.contains(&canonical(&pair.key)));
            }
        }

        if let Shape::Map(pairs) = &mut self.root.shape {
            pairs.push(strategies);
        }
    }

    pub(crate) fn read(&self, environment: Environment<'_>) -> Scenario {
        let mut errors = self.errors.clone();
        let mut scenario = Scenario::empty(&self.source.file, &self.source.text);
        scenario.read(&self.root, environment, &mut errors);
        scenario.errors = errors;
        scenario
    }
}

/// `value` as YAML that has no position in the file, like a default.
pub(crate) fn node(value: &Value) -> Node {
    let place = Place::default();
    let pair =
        |(key, value): (&String, &Value)| Pair { key: key.clone(), place, value: node(value) };
    let shape = match value {
        Value::Object(fields) => Shape::Map(fields.iter().map(pair).collect()),
        Value::Array(items) => Shape::List(items.iter().map(node).collect()),
        Value::String(text) => Shape::Scalar(Scalar { text: text.clone(), plain: false }),
        other => Shape::Scalar(Scalar { text: other.to_string(), plain: true }),
    };
    Node { shape, place }
}
