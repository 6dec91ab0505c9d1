//! The only module that reads YAML. It parses text into a tree that records the position of every
//! key and value.
//!
//! Scalars keep their source text, so nothing is coerced before the expected type is known.

use std::collections::HashMap;

use serde_saphyr::granit_parser::{self, Event, Parser, Span, StrInput};
use text::escape;

use crate::scenario::syntax::validation_error::{Place, ValidationError};

/// Longest text that is parsed, in bytes.
pub(crate) const MAX_BYTES: usize = 1 << 20;

/// The start of the message of every syntax error.
pub(super) const INVALID: &str = "invalid YAML";
/// The maximum number of nodes in a tree, including those repeated by aliases.
const MAX_NODES: usize = 20_000;
/// After this many errors, further mapping keys are dropped unchecked.
const MAX_ERRORS: usize = 200;
/// Deepest nesting.
const MAX_DEPTH: usize = 32;

/// A value and its source position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The content.
    pub shape: Shape,
    /// The source position.
    pub place: Place,
}

/// The content of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Shape {
    /// A word, number or string.
    Scalar(Scalar),
    /// A list.
    List(Vec<Node>),
    /// Key-value pairs in file order, with unique keys.
    Map(Vec<Pair>),
}

/// A scalar as written in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scalar {
    /// Its text; escapes are resolved.
    pub text: String,
    /// Whether it is unquoted.
    pub plain: bool,
}

/// A key and its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pair {
    /// The key.
    pub key: String,
    /// The source position of the key.
    pub place: Place,
    /// The value.
    pub value: Node,
}

impl Node {
    /// Whether the value is null: omitted, `~` or `null`.
    pub fn is_empty(&self) -> bool {
        matches!(&self.shape, Shape::Scalar(scalar)
            if scalar.plain && matches!(scalar.text.as_str(), "" | "~" | "null" | "Null" | "NULL"))
    }

    /// The value of `key`, if this is a mapping with it.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        let Shape::Map(pairs) = &self.shape else { return None };
        Some(&pairs.iter().find(|pair| pair.key == key)?.value)
    }

    pub(crate) fn remove(&mut self, key: &str) -> Option<Pair> {
        let Shape::Map(pairs) = &mut self.shape else { return None };
        Some(pairs.remove(pairs.iter().position(|pair| pair.key == key)?))
    }

    /// A human-readable name for its type.
    pub fn kind(&self) -> &'static str {
        match &self.shape {
            _ if self.is_empty() => "nothing",
            Shape::Scalar(_) => "a single value",
            Shape::List(_) => "a list",
            Shape::Map(_) => "a mapping",
        }
    }
}

/// Parses the single document in `text`. Recoverable errors (duplicate keys) are added to `errors`.
pub(crate) fn read(text: &str, errors: &mut Vec<ValidationError>) -> Result<Node, ValidationError> {
    Builder::new(text, errors, Dialect::Scenario)?.document()
}

/// Parses `text`; `None` on any error, because the tree might then lack some values. Collections
/// may have tags, as in a Redisson configuration.
pub(crate) fn complete(text: &str) -> Option<Node> {
    let mut errors = Vec::new();
    let root = Builder::new(text, &mut errors, Dialect::Tagged).ok()?.document().ok();
    if errors.is_empty() { root } else { None }
}

/// Parses all documents of another program's file, and returns those that are not empty. Tags are
/// ignored, repeated keys are kept, and keys that are not words are dropped.
pub(crate) fn documents(text: &str) -> Result<Vec<Node>, ValidationError> {
    let mut errors = Vec::new();
    let mut documents = Vec::new();
    let mut builder = Builder::new(text, &mut errors, Dialect::Foreign)?;
    loop {
        match builder.next()? {
            (Event::StreamEnd { .. }, _) => return Ok(documents),
            (
                Event::StreamStart { .. } | Event::DocumentStart { .. } | Event::DocumentEnd { .. },
                _,
            ) => {}
            (event, span) => {
                let document = builder.node(event, span, 0)?;
                if !document.is_empty() {
                    documents.push(document);
                }
            }
        }
    }
}

/// What a file may contain.
#[derive(Clone, Copy, PartialEq)]
enum Dialect {
    Scenario,
    /// Lists and mappings may have tags.
    Tagged,
    /// Any YAML.
    Foreign,
}

/// Builds a tree from the events of the parser, within the limits on its size and depth.
struct Builder<'t, 'c> {
    text: &'t str,
    parser: Parser<'t, StrInput<'t>>,
    /// The node of each anchor, with the number of nodes in it, which every alias counts again.
    anchors: HashMap<usize, (Node, usize)>,
    /// The number of nodes so far.
    nodes: usize,
    dialect: Dialect,
    errors: &'c mut Vec<ValidationError>,
}

impl<'t, 'c> Builder<'t, 'c> {
    fn new(
        text: &'t str,
        errors: &'c mut Vec<ValidationError>,
        dialect: Dialect,
    ) -> Result<Self, ValidationError> {
        if text.len() > MAX_BYTES {
            let message = format!("the file is longer than {} KiB", MAX_BYTES / 1024);
            return Err(
                ValidationError::of_file(message).remedy("check that this is a scenario file")
            );
        }

        let options = granit_parser::options! {
            flow_nesting_limit: MAX_DEPTH,
            block_nesting_limit: MAX_DEPTH,
            disallow_directives: dialect != Dialect::Foreign,
        };
        let parser = Parser::new_from_str_with_options(text, options);
        Ok(Self { text, parser, anchors: HashMap::new(), nodes: 0, dialect, errors })
    }

    fn document(mut self) -> Result<Node, ValidationError> {
        // The first document is the scenario.
        let root = loop {
            let (event, span) = self.next()?;
            match event {
                Event::StreamStart { .. } | Event::DocumentStart { .. } => {}
                Event::StreamEnd { .. } | Event::DocumentEnd { .. } => {
                    return Err(ValidationError::of_file("the file contains no scenario")
                        .remedy("`lockbench init` creates a starter scenario"));
                }
                event => break self.node(event, span, 0)?,
            }
        };

        // Further documents are allowed only if they are empty, as after a final `---`.
        loop {
            let (event, span) = self.next()?;
            match event {
                Event::StreamEnd { .. } => return Ok(root),
                Event::DocumentStart { .. } => {
                    let (event, first) = self.next()?;
                    if self.node(event, first, 0)?.is_empty() {
                        continue;
                    }
                    return Err(ValidationError::at(
                        place(self.text, span),
                        "unexpected second document",
                    )
                    .remedy("use one file per scenario"));
                }
                _ => {}
            }
        }
    }

    fn next(&mut self) -> Result<(Event<'t>, Span), ValidationError> {
        match self.parser.next_event() {
            Some(Ok(event)) => Ok(event),
            Some(Err(error)) => Err(syntax_error(self.text, &error)),
            None => Ok((Event::stream_end(), Span::default())),
        }
    }

    fn node(
        &mut self,
        event: Event<'t>,
        span: Span,
        depth: usize,
    ) -> Result<Node, ValidationError> {
        let place = place(self.text, span);
        self.count(1, place)?;
        if depth > MAX_DEPTH {
            return Err(ValidationError::at(
                place,
                format!("nested deeper than {MAX_DEPTH} levels"),
            ));
        }

        let before = self.nodes;
        let (shape, end, anchor) = match event {
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                if let Some(tag) = tag {
                    self.errors.push(unsupported_tag(place, &tag.original()));
                }
                let plain = style.is_plain();
                (Shape::Scalar(Scalar { text: value.into_owned(), plain }), place.end, anchor_id)
            }
            Event::SequenceStart { tag: Some(tag), .. }
            | Event::MappingStart { tag: Some(tag), .. }
                if self.dialect == Dialect::Scenario =>
            {
                return Err(unsupported_tag(place, &tag.original()));
            }
            Event::SequenceStart { anchor_id, .. } => {
                let (items, end) = self.list(depth)?;
                (Shape::List(items), end, anchor_id)
            }
            Event::MappingStart { anchor_id, .. } => {
                let (pairs, end) = self.map(depth)?;
                (Shape::Map(pairs), end, anchor_id)
            }
            Event::Alias { anchor_id, .. } => return self.alias(anchor_id, place),
            _ => return Err(ValidationError::at(place, "a value is missing here")),
        };

        let node = Node { shape, place: Place { start: place.start, end: end.max(place.start) } };
        // The parser numbers anchors from 1.
        if anchor != 0 {
            self.anchors.insert(anchor, (node.clone(), self.nodes - before + 1));
        }
        Ok(node)
    }

    fn alias(&mut self, anchor: usize, place: Place) -> Result<Node, ValidationError> {
        let Some((node, size)) = self.anchors.get(&anchor) else {
            return Err(ValidationError::at(place, "recursive alias"));
        };
        let size = *size;
        let node = node.clone();
        self.count(size, place)?;
        Ok(node)
    }

    fn count(&mut self, more: usize, place: Place) -> Result<(), ValidationError> {
        self.nodes += more;
        if self.nodes > MAX_NODES {
            return Err(ValidationError::at(place, format!("more than {MAX_NODES} values"))
                .remedy("nested aliases multiply the number of values"));
        }
        Ok(())
    }

    fn list(&mut self, depth: usize) -> Result<(Vec<Node>, usize), ValidationError> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd { .. }, span) => {
                    return Ok((items, place(self.text, span).end));
                }
                (event, span) => items.push(self.node(event, span, depth + 1)?),
            }
        }
    }

    fn map(&mut self, depth: usize) -> Result<(Vec<Pair>, usize), ValidationError> {
        let mut pairs: Vec<Pair> = Vec::new();
        let mut merged: Vec<Pair> = Vec::new();
        loop {
            let (event, span) = self.next()?;
            if matches!(event, Event::MappingEnd { .. }) {
                let end = place(self.text, span).end;
                add_missing(&mut pairs, merged);
                return Ok((pairs, end));
            }

            let key = self.node(event, span, depth + 1)?;
            let (event, span) = self.next()?;
            let value = self.node(event, span, depth + 1)?;
            match key.shape {
                Shape::Scalar(Scalar { text, plain: true }) if text == "<<" => {
                    merged.extend(merge(value)?);
                }
                Shape::Scalar(Scalar { text, .. }) => {
                    self.add(&mut pairs, Pair { key: text, place: key.place, value });
                }
                _ if self.dialect == Dialect::Foreign => {}
                // YAML reads `{{port}}` as a mapping whose key is a mapping.
                _ => {
                    return Err(ValidationError::at(key.place, "a key must be a single word")
                        .remedy("if this is a variable, put the whole value in quotes"));
                }
            }
        }
    }

    fn add(&mut self, pairs: &mut Vec<Pair>, pair: Pair) {
        if self.dialect == Dialect::Foreign {
            return pairs.push(pair);
        }
        if self.errors.len() >= MAX_ERRORS {
            return;
        }

        let Some(first) = pairs.iter().find(|first| first.key == pair.key) else {
            pairs.push(pair);
            return;
        };
        let line = self.text[..first.place.start].matches('\n').count() + 1;
        self.errors.push(
            ValidationError::at(pair.place, format!("duplicate key `{}`", pair.key))
                .remedy(format!("already defined on line {line}; remove one of them")),
        );
    }
}

/// The pairs that `<<: value` merges into a mapping.
fn merge(value: Node) -> Result<Vec<Pair>, ValidationError> {
    match value.shape {
        Shape::Map(pairs) => Ok(pairs),
        Shape::List(items) => {
            let mut pairs = Vec::new();
            for item in items {
                add_missing(&mut pairs, merge(item)?);
            }
            Ok(pairs)
        }
        Shape::Scalar(_) => Err(ValidationError::at(value.place, "`<<` can only merge mappings")),
    }
}

/// Adds those of `merged` whose keys `pairs` lacks: in YAML, a merged key never overrides another.
fn add_missing(pairs: &mut Vec<Pair>, merged: Vec<Pair>) {
    for pair in merged {
        if !pairs.iter().any(|existing| existing.key == pair.key) {
            pairs.push(pair);
        }
    }
}

fn unsupported_tag(place: Place, tag: &str) -> ValidationError {
    ValidationError::at(place, format!("tags such as `{tag}` are not supported"))
        .remedy("write the value without its tag")
}

fn place(text: &str, span: Span) -> Place {
    let range = span.byte_range().unwrap_or(text.len()..text.len());
    Place { start: range.start.min(text.len()), end: range.end.min(text.len()) }
}

fn syntax_error(text: &str, error: &granit_parser::ScanError) -> ValidationError {
    let start = error.marker().byte_offset().unwrap_or_else(|| {
        text.char_indices().nth(error.marker().index()).map_or(text.len(), |(at, _)| at)
    });
    let info = error.info();
    if info.contains("recursion limit") {
        return ValidationError::at(
            Place { start, end: start + 1 },
            format!("nested deeper than {MAX_DEPTH} levels"),
        );
    }

    let error = ValidationError::at(Place { start, end: start + 1 }, format!("{INVALID}: {info}"));
    let line_start = text[..start.min(text.len())].rfind('\n').map_or(0, |at| at + 1);
    let line = text.get(line_start..).and_then(|rest| rest.lines().next()).unwrap_or_default();
    if line.chars().take_while(|char| char.is_whitespace()).any(|char| char == '\t') {
        return error.remedy("indent with spaces, not with tabs");
    }
    error
}

#[cfg(test)]
mod tests;

/// `value` as a YAML document.
pub(crate) fn write(value: &serde_json::Value) -> anyhow::Result<String> {
    let yaml = serde_saphyr::to_string(value)?;
    // Control and invisible characters, such as Unicode bidirectional overrides, must be escaped so
    // that they cannot disguise text on a terminal. A YAML block scalar has no escapes, so write
    // such a document as JSON, which is also valid YAML.
    Ok(if escape::for_terminal(&yaml) == yaml {
        yaml
    } else {
        escape::json(&format!("{value:#}\n"))
    })
}
