//! Reads the blocks of the loads with a finite list of arrivals: `replay` and `crowd`.

use std::collections::BTreeMap;
use std::time::Duration;

use history::arrivals::query::{
    CountPer, DateOrder, DecimalMark, Denied, Files, Query, TimeAt, WorkUnit,
};
use history::arrivals::traffic::{Copies, Crowd, Replay, Rules, Traffic};
use history::arrivals::visits::VISITS_MAX;
use plan::recordings;
use serde_json::{Value, json};

use crate::scenario::axes::Item;
use crate::scenario::loads::examples::required;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{Bounds, choice, count, duration, factor, scalar, show};
use crate::scenario::syntax::yaml::{Node, Pair, Shape};

/// A replay or a crowd.
#[derive(Debug, Clone, PartialEq)]
pub struct Listed {
    pub(crate) traffic: Traffic,
    /// Its block in scenario syntax, with all defaults filled in.
    pub(crate) block: Value,
}

/// The block of one load.
struct Block<'n> {
    fields: Fields<'n>,
}

impl<'n> Block<'n> {
    fn open(
        item: &Item<'n>,
        name: &'static str,
        errors: &mut Vec<ValidationError>,
    ) -> Option<Self> {
        let fields = match item.block {
            Some(block) => Fields::open(block, name, errors)?,
            None => Fields::nothing(name),
        };
        Some(Self { fields })
    }

    fn text(&mut self, key: &'static str, errors: &mut Vec<ValidationError>) -> Option<String> {
        text(key, self.fields.take(key)?, errors)
    }

    fn files(&mut self, errors: &mut Vec<ValidationError>) -> Option<Files> {
        let node = self.fields.take("file")?;
        Some(match &node.shape {
            Shape::List(items) if !items.is_empty() => {
                Files::Several(items.iter().filter_map(|it| text("file", it, errors)).collect())
            }
            _ => Files::One(text("file", node, errors)?),
        })
    }

    fn families(&mut self, errors: &mut Vec<ValidationError>) -> Option<Vec<String>> {
        let node = self.fields.take("families")?;
        let names = match &node.shape {
            Shape::List(items) if !items.is_empty() => items,
            _ => std::slice::from_ref(node),
        };
        Some(names.iter().filter_map(|it| text("families", it, errors)).collect())
    }

    fn filter(&mut self, errors: &mut Vec<ValidationError>) -> Option<BTreeMap<String, String>> {
        let node = self.fields.take("where")?;
        let Shape::Map(pairs) = &node.shape else {
            let error = ValidationError::at(node.place, "`where` has columns with their values");
            errors.push(error.remedy("write it like `where: { status: 200 }`"));
            return None;
        };
        let condition = |it: &Pair| Some((it.key.clone(), text("where", &it.value, errors)?));
        Some(pairs.iter().filter_map(condition).collect())
    }

    fn choice<T: Copy>(
        &mut self,
        key: &'static str,
        choices: &[(&str, T)],
        errors: &mut Vec<ValidationError>,
    ) -> Option<T> {
        choice(key, choices, self.fields.take(key)?, errors)
    }

    fn seconds(&mut self, key: &'static str, errors: &mut Vec<ValidationError>) -> Option<u64> {
        whole_seconds(key, self.fields.take(key)?, errors)
    }
}

fn text(key: &str, node: &Node, errors: &mut Vec<ValidationError>) -> Option<String> {
    Some(scalar(key, "a string", node, errors)?.text.clone())
}

pub(super) fn crowd(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<Listed> {
    let mut block = Block::open(item, "crowd", errors)?;
    let users = required(&mut block.fields, item, "users");
    let within = required(&mut block.fields, item, "within");
    block.fields.finish(errors);

    let users = users.and_then(|node| count("users", (1, VISITS_MAX as u64), node, errors));
    let within = duration("within", Bounds::from(Duration::ZERO), within?, errors)?;
    let crowd = Crowd { users: users?, within_ms: within.as_millis().try_into().ok()? };

    let block = json!({ "users": crowd.users, "within": show(within) });
    Some(Listed { traffic: Traffic::Crowd(crowd), block })
}

pub(super) fn replay(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<Listed> {
    let errors_before = errors.len();
    let mut block = Block::open(item, "replay", errors)?;
    required(&mut block.fields, item, "file");
    let query = query(&mut block, errors);
    let scale = block.fields.take("scale").map_or(Some(1.0), |it| factor("scale", it, errors));
    let copies = block.choice("copies", Copies::NAMED, errors);
    block.fields.finish(errors);
    if errors.len() != errors_before {
        return None;
    }

    let reading = match recordings::read(&query) {
        Ok(reading) => reading,
        Err(error) => {
            errors.push(error_at(item, error.key, error.problem).remedy(error.remedy));
            return None;
        }
    };
    let scale = scale?;
    let defaults = Rules::of(&reading.recording);
    let rules = Rules { copies: copies.unwrap_or(defaults.copies), ..defaults };
    let recording = reading.recording.summary.clone();
    let traffic = Traffic::Replay(Replay { recording, scale, rules });
    if let Some(error) = out_of_range(item, &traffic) {
        errors.push(error);
        return None;
    }

    let mut block = json!(query);
    let Query { busiest, hardest, interval, .. } = query;
    for (key, seconds) in [("busiest", busiest), ("hardest", hardest), ("interval", interval)] {
        if let Some(seconds) = seconds {
            block[key] = show(Duration::from_secs(seconds)).into();
        }
    }
    block["scale"] = format!("{scale}x").into();
    if let Some(copies) = copies {
        block["copies"] = json!(copies);
    }
    Some(Listed { traffic, block })
}

fn query(block: &mut Block<'_>, errors: &mut Vec<ValidationError>) -> Query {
    Query {
        file: block.files(errors).unwrap_or_default(),
        log_format: block.text("log-format", errors).map(|it| it.trim().to_owned()),
        time: block.text("time", errors),
        time_at: block.choice("time-at", TimeAt::NAMED, errors),
        duration: block.text("duration", errors),
        filter: block.filter(errors).unwrap_or_default(),
        key: block.text("key", errors),
        key_in: block.text("key-in", errors),
        families: block.families(errors).unwrap_or_default(),
        denied: block.choice("denied", Denied::NAMED, errors),
        work: block.text("work", errors),
        count: block.text("count", errors),
        busiest: block.seconds("busiest", errors),
        hardest: block.seconds("hardest", errors),
        from: block.text("from", errors),
        to: block.text("to", errors),
        dates: block.choice("dates", DateOrder::NAMED, errors),
        decimal: block.choice("decimal", DecimalMark::NAMED, errors),
        work_unit: block.choice("work-unit", WorkUnit::NAMED, errors),
        duration_unit: block.choice("duration-unit", WorkUnit::NAMED, errors),
        count_per: block.choice("count-per", CountPer::NAMED, errors),
        interval: block.seconds("interval", errors),
    }
}

fn whole_seconds(key: &str, node: &Node, errors: &mut Vec<ValidationError>) -> Option<u64> {
    let length = duration(key, Bounds::from(Duration::from_secs(1)), node, errors)?;
    if length.subsec_nanos() == 0 {
        return Some(length.as_secs());
    }
    errors.push(
        ValidationError::at(node.place, format!("{key} is {}", show(length)))
            .remedy("write a whole number of seconds, such as 60s"),
    );
    None
}

/// An error if `scale` leaves a replay with no arrival, or with more than a trial can have.
fn out_of_range(item: &Item<'_>, traffic: &Traffic) -> Option<ValidationError> {
    let arrivals = traffic.arrivals().floor();
    let remedy = if arrivals < 1.0 {
        "raise `scale`".to_owned()
    } else if arrivals > VISITS_MAX as f64 {
        format!("a trial can have at most {VISITS_MAX}; lower `scale`, or select a shorter window")
    } else {
        return None;
    };
    Some(error_at(item, "scale", format!("the replay has {arrivals} arrivals")).remedy(remedy))
}

/// An error at the value of `key` in the block of `item`, or at its name if it has no such key.
fn error_at(item: &Item<'_>, key: &str, problem: String) -> ValidationError {
    let pair = match item.block.map(|block| &block.shape) {
        Some(Shape::Map(pairs)) => pairs.iter().find(|pair| pair.key == key),
        _ => None,
    };
    ValidationError::at(pair.map_or(item.place, |pair| pair.value.place), problem)
}
