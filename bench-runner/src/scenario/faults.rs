//! Reads the `faults` axis of a scenario: a list whose items are each benchmarked separately.

use std::time::Duration;

use strategies::probe::Point;
use trials::faults;
use trials::faults::FAULTS;
pub(crate) use trials::faults::fault::REST;
use trials::faults::fault::{AUTO, Entry, FaultOption, Takes};
use trials::faults::network::link_fault::{REGISTER, RESOURCE};

use crate::scenario::axes::{Item, item, items, unknown};
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, Length, choice, length, parse_length, scalar};
use crate::scenario::syntax::yaml::{Node, Shape};

/// The name of the axis value that injects no fault.
pub(crate) const NONE: &str = results::run::cell::NO_FAULT;

/// The default time of the first injection.
const DEFAULT_AT: Length = Length::Fixed(Duration::from_secs(1));

/// The bounds of durations that must not be zero.
const NON_ZERO: Bounds = Bounds::from(Duration::from_millis(1));

/// One value of the axis: the faults that are injected in the same trial.
#[derive(Debug, Clone)]
pub struct FaultAt {
    /// The name used in scenarios and results.
    pub name: String,
    /// The faults; empty for `none`.
    pub wanted: Vec<WantedFault>,
    /// The position of its name.
    pub place: Place,
    /// Its block as written, or the whole list if it combines several faults.
    pub written: Option<Node>,
}

/// One fault and its schedule. Relative durations, such as `2x lease`, are not yet resolved.
#[derive(Debug, Clone)]
pub struct WantedFault {
    /// Its catalogue entry.
    pub entry: &'static Entry,
    /// The first injection, as an offset into the measured window.
    pub at: Length,
    /// How long an injection lasts; `None` for an instantaneous fault.
    pub lasts: Option<Lasting>,
    /// The interval between injections, if it repeats.
    pub every: Option<Length>,
    /// The injection point: the named step of an operation that a client must reach before the
    /// fault is injected.
    pub point: Option<Point>,
    /// The values of its other options, in the order of its catalogue entry.
    pub settings: Vec<(&'static str, WantedSetting)>,
}

/// How long an injection lasts.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Lasting {
    /// For this duration.
    For(Length),
    /// Until the measured window ends.
    Rest,
    /// Long enough for an election and the expiry of a lease.
    Auto,
}

/// The value of a fault option, from the scenario or the default.
#[derive(Debug, Clone, PartialEq)]
pub enum WantedSetting {
    /// A keyword or other text.
    Word(String),
    /// A duration, or a multiple of the lease or of the work.
    Length(Length),
}

impl WantedFault {
    /// The value of the text option `name`, if it has such an option.
    pub fn word(&self, name: &str) -> Option<&str> {
        self.settings.iter().find_map(|(option, setting)| match setting {
            WantedSetting::Word(word) if *option == name => Some(word.as_str()),
            _ => None,
        })
    }
}

impl FaultAt {
    /// The value `none`, located at `place`.
    pub fn none(place: Place) -> Self {
        Self { name: NONE.to_owned(), wanted: Vec::new(), place, written: None }
    }

    /// A key for detecting duplicate values; it ignores position and spelling.
    pub fn essence(&self) -> impl PartialEq + use<> {
        let all = |it: &WantedFault| {
            (it.entry.name, it.at, it.lasts, it.every, it.point, it.settings.clone())
        };
        self.wanted.iter().map(all).collect::<Vec<_>>()
    }
}

/// The name of a combination of faults: their names joined by `+`, or `none` if there are none.
pub(crate) fn name_of<'n>(names: impl Iterator<Item = &'n str>) -> String {
    let names: Vec<&str> = names.collect();
    if names.is_empty() { NONE.to_owned() } else { names.join("+") }
}

/// Reads the list `node`. Each item is a name with its block, or a nested list of faults to inject
/// in the same trial.
pub(crate) fn faults(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<FaultAt> {
    let values = match &node.shape {
        Shape::List(values) if !values.is_empty() => values.as_slice(),
        // `items` reports the error for any other shape.
        _ => {
            return items("fault", node, errors)
                .iter()
                .map(|item| FaultAt::none(item.place))
                .collect();
        }
    };
    values.iter().filter_map(|value| fault_at(value, errors)).collect()
}

/// Reads one value of the axis.
fn fault_at(node: &Node, errors: &mut Vec<ValidationError>) -> Option<FaultAt> {
    if matches!(node.shape, Shape::List(_)) {
        let items = items("fault", node, errors);
        let wanted: Vec<_> = items.iter().filter_map(|it| wanted(it, errors)).collect();
        let name = name_of(wanted.iter().map(|it| it.entry.name));
        // `wanted` has already reported the error of any fault that it dropped.
        let is_complete = wanted.len() == items.len() && !wanted.is_empty();
        return is_complete.then(|| FaultAt {
            name,
            wanted,
            place: node.place,
            written: Some(node.clone()),
        });
    }

    let item = item("fault", node, errors)?;
    if item.name == NONE && item.block.is_none() {
        return Some(FaultAt::none(item.place));
    }

    let name = item.name.to_owned();
    let place = item.place;
    let written = item.block.cloned();
    let wanted = wanted(&item, errors)?;
    Some(FaultAt { name, wanted: vec![wanted], place, written })
}

/// The default duration of an injection of `entry`.
fn default_duration(entry: &Entry) -> Option<Lasting> {
    match entry.lasts? {
        REST => Some(Lasting::Rest),
        AUTO => Some(Lasting::Auto),
        length => parse_length(length).ok().map(Lasting::For),
    }
}

fn lasting(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Lasting> {
    match &node.shape {
        Shape::Scalar(scalar) if scalar.text == REST => return Some(Lasting::Rest),
        Shape::Scalar(scalar) if scalar.text == AUTO => return Some(Lasting::Auto),
        _ => {}
    }
    length("for", NON_ZERO, node, errors).map(Lasting::For)
}

/// Reads one fault.
fn wanted(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedFault> {
    if item.name == NONE {
        errors.push(match item.block {
            Some(block) => ValidationError::at(block.place, "none has no options"),
            None => ValidationError::at(item.place, "`none` cannot be combined with other faults"),
        });
        return None;
    }
    let Some(entry) = faults::find(item.name) else {
        let known: Vec<&str> =
            std::iter::once(NONE).chain(FAULTS.iter().map(|entry| entry.name)).collect();
        errors.push(unknown("fault", item, &known));
        return None;
    };

    let settings = entry.options.iter().map(|option| (option.name, default_setting(option)));
    let defaults = WantedFault {
        entry,
        at: DEFAULT_AT,
        lasts: default_duration(entry),
        every: None,
        point: None,
        settings: settings.collect(),
    };
    match item.block {
        Some(block) => read_block(defaults, block, errors),
        None => Some(defaults),
    }
}

/// `wanted` with its defaults replaced by the values in `block`; `None` if one of them is invalid.
fn read_block(
    mut wanted: WantedFault,
    block: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<WantedFault> {
    let entry = wanted.entry;
    let mut fields = Fields::open(block, entry.name, errors)?;
    let known_errors = errors.len();

    let at =
        fields.take("at").and_then(|it| length("at", Bounds::from(Duration::ZERO), it, errors));
    wanted.at = at.unwrap_or(wanted.at);
    wanted.every = fields.take("every").and_then(|it| length("every", NON_ZERO, it, errors));
    if entry.lasts.is_some()
        && let Some(node) = fields.take("for")
    {
        wanted.lasts = lasting(node, errors);
    }
    if entry.points
        && let Some(node) = fields.take("point")
    {
        let points = Point::ALL.map(|point| (point.name(), point));
        wanted.point = choice("point", &points, node, errors);
    }

    let mut explicit = Vec::new();
    for (option, (name, setting)) in entry.options.iter().zip(&mut wanted.settings) {
        let Some(node) = fields.take(name) else { continue };
        if let Some(value) = read_setting(option, node, errors) {
            *setting = value;
            explicit.push((option, node.place));
        }
    }

    let has_bad_value = errors.len() > known_errors;
    fields.finish(errors);
    if has_bad_value {
        return None;
    }

    for (option, place) in explicit {
        errors.extend(unmet_requirement(&wanted, option, place));
    }
    Some(wanted)
}

fn default_setting(option: &FaultOption) -> WantedSetting {
    match option.takes {
        Takes::Word(_) | Takes::Text => WantedSetting::Word(option.default.to_owned()),
        Takes::Length => {
            let length = parse_length(option.default);
            WantedSetting::Length(length.expect("the default of a catalogue is a length"))
        }
    }
}

fn read_setting(
    option: &FaultOption,
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<WantedSetting> {
    match option.takes {
        Takes::Word(words) => {
            let canonical = |word| if word == RESOURCE { REGISTER } else { word };
            let words: Vec<_> = words.iter().map(|word| (*word, canonical(*word))).collect();
            let word = choice(option.name, &words, node, errors);
            word.map(|word| WantedSetting::Word(word.to_owned()))
        }
        Takes::Length => length(option.name, NON_ZERO, node, errors).map(WantedSetting::Length),
        Takes::Text => {
            let word = scalar(option.name, "a word", node, errors);
            word.map(|word| WantedSetting::Word(word.text.clone()))
        }
    }
}

/// Returns a validation error if `option` requires another option to have a value that it does not
/// have.
fn unmet_requirement(
    wanted: &WantedFault,
    option: &FaultOption,
    place: Place,
) -> Option<ValidationError> {
    let (other, words) = option.goes_with?;
    let word = words.join(" | ");
    wanted.word(other).is_none_or(|given| !words.contains(&given)).then(|| {
        ValidationError::at(place, format!("{} requires {other}: {word}", option.name))
            .remedy(format!("remove it, or set {other}: {word}"))
    })
}
