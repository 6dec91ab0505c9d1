//! Reads the `load` axis of a scenario: the list of arrival patterns to benchmark.
//! `listed` reads the blocks of a replay and a crowd.

mod examples;
pub(crate) mod listed;

use std::time::Duration;

use history::arrivals::traffic::Traffic;
use plan::load::{Arrivals, Load, Spread};
use plan::pattern::Pattern;

use crate::scenario::axes::{Item, items, unknown};
use crate::scenario::loads::examples::{LOADS, example, missing, required};
use crate::scenario::loads::listed::Listed;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{
    Bounds, Length, choice, duration, factor, length, rate, rate_or_zero,
};
use crate::scenario::syntax::yaml::{Node, Shape};

/// A load as the scenario wrote it. A relative think time, such as `2x work`, is not yet resolved.
#[derive(Debug, Clone, PartialEq)]
pub enum WantedLoad {
    /// Closed-loop load: a worker starts its next operation after the previous one ends.
    Closed {
        /// Think time between two operations of a worker.
        think: Length,
        /// The distribution of think times.
        spread: Spread,
    },
    /// Open-loop load. Its durations are absolute, so it needs no resolving.
    Scheduled(Load),
    /// A replay or a crowd.
    Listed(Listed),
}

impl WantedLoad {
    /// The name used in scenarios and results.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Closed { .. } => "closed",
            Self::Scheduled(load) => load.name(),
            Self::Listed(listed) => listed.traffic.name(),
        }
    }

    /// Its replay or its crowd, if it is one.
    pub(crate) const fn traffic(&self) -> Option<&Traffic> {
        if let Self::Listed(listed) = self { Some(&listed.traffic) } else { None }
    }

    /// The peak in operations per second; `None` for a closed-loop load.
    pub(crate) fn highest_rate(&self) -> Option<f64> {
        match self {
            Self::Closed { .. } => None,
            Self::Scheduled(load) => Pattern::Basic(load.clone()).highest_rate(),
            Self::Listed(listed) => Some(listed.traffic.peak_rate()),
        }
    }
}

/// A load and the block it was read from.
#[derive(Debug, Clone, PartialEq)]
pub struct LoadAt {
    /// The load.
    pub value: WantedLoad,
    /// The position of its name.
    pub place: Place,
    /// Its block as written.
    pub written: Option<Node>,
}

impl LoadAt {
    /// A closed-loop load without think time, located at `place`.
    pub const fn closed(place: Place) -> Self {
        let think = Length::Fixed(Duration::ZERO);
        Self { value: WantedLoad::Closed { think, spread: Spread::None }, place, written: None }
    }
}

/// The bounds on the duration of a spike or a step.
const PHASE_BOUNDS: Bounds = Bounds::from(Duration::from_millis(1));

const MAX_STEPS: usize = 100;

/// The loads of the list `node`.
pub(super) fn loads(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<LoadAt> {
    items("load", node, errors).iter().filter_map(|item| load(item, errors)).collect()
}

fn load(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<LoadAt> {
    let value = match item.name {
        "replay" => WantedLoad::Listed(listed::replay(item, errors)?),
        "crowd" => WantedLoad::Listed(listed::crowd(item, errors)?),
        _ => basic(item, errors)?,
    };
    Some(LoadAt { value, place: item.place, written: item.block.cloned() })
}

fn basic(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let wanted = match item.name {
        "closed" => closed(item, errors),
        "constant" => constant(item, errors),
        "ramp" => ramp(item, errors),
        "spike" => spike(item, errors),
        "steps" => steps(item, errors),
        _ => {
            errors.push(unknown_load(item));
            None
        }
    }?;

    if wanted.highest_rate() == Some(0.0) {
        let problem = format!("every rate of {} is 0/s, so nothing would arrive", item.name);
        let remedy = format!("write {}", example(item.name));
        errors.push(ValidationError::at(item.place, problem).remedy(remedy));
        return None;
    }
    Some(wanted)
}

fn unknown_load(item: &Item<'_>) -> ValidationError {
    if item.name == "poisson" {
        return ValidationError::at(item.place, "poisson is an arrival distribution, not a load")
            .remedy("write constant: { rate: 800/s, arrivals: poisson }");
    }
    unknown("load", item, &LOADS.map(|(name, _)| name))
}

fn closed(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let mut think = Some(Length::Fixed(Duration::ZERO));
    let mut spread = Some(Spread::None);

    if let Some(block) = item.block {
        let mut fields = Fields::open(block, "closed", errors)?;
        let think_node = fields.take("think");
        if let Some(node) = think_node {
            think = length("think", Bounds::from(Duration::ZERO), node, errors);
        }
        if let Some(node) = fields.take("spread") {
            let choices =
                [Spread::None, Spread::Jitter, Spread::Exponential].map(|it| (it.name(), it));
            spread = choice("spread", &choices, node, errors);
            if think_node.is_none() {
                errors.push(
                    ValidationError::at(node.place, "`spread` requires a think time")
                        .remedy("write closed: { think: 5ms, spread: exponential }"),
                );
            }
        }
        fields.finish(errors);
    }
    Some(WantedLoad::Closed { think: think?, spread: spread? })
}

fn constant(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let (mut fields, arrivals) = open_block(item, "constant", errors)?;
    let asked = required(&mut fields, item, "rate");
    fields.finish(errors);
    let rate = rate("rate", asked?, errors)?;
    Some(WantedLoad::Scheduled(Load::Constant { rate, arrivals: arrivals? }))
}

fn ramp(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let (mut fields, arrivals) = open_block(item, "ramp", errors)?;
    let from = required(&mut fields, item, "from");
    let to = required(&mut fields, item, "to");
    fields.finish(errors);

    let from = from.and_then(|node| rate_or_zero("from", node, errors));
    let to = to.and_then(|node| rate_or_zero("to", node, errors));
    Some(WantedLoad::Scheduled(Load::Ramp { from: from?, to: to?, arrivals: arrivals? }))
}

fn spike(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let (mut fields, arrivals) = open_block(item, "spike", errors)?;
    let base =
        required(&mut fields, item, "base").and_then(|node| rate_or_zero("base", node, errors));
    let peak = peak(&mut fields, item, base, errors);
    let at = fields.take("at").map_or(Some(Duration::ZERO), |node| {
        duration("at", Bounds::from(Duration::ZERO), node, errors)
    });
    let lasts = required(&mut fields, item, "for")
        .and_then(|node| duration("for", PHASE_BOUNDS, node, errors));
    fields.finish(errors);

    Some(WantedLoad::Scheduled(Load::Spike {
        base: base?,
        peak: peak?,
        at: at?,
        lasts: lasts?,
        arrivals: arrivals?,
    }))
}

/// The peak rate of a spike, given directly or as a multiple of `base`.
fn peak(
    fields: &mut Fields<'_>,
    item: &Item<'_>,
    base: Option<f64>,
    errors: &mut Vec<ValidationError>,
) -> Option<f64> {
    match (fields.take("peak"), fields.take("times")) {
        (Some(peak), None) => rate_or_zero("peak", peak, errors),
        (None, Some(times)) => {
            let peak = factor("times", times, errors)? * base?;
            if peak > crate::scenario::syntax::values::MOST_PER_SECOND {
                errors.push(
                    ValidationError::at(times.place, format!("the peak is {peak}/s"))
                        .remedy("it must be at most 10000000/s"),
                );
                return None;
            }
            Some(peak)
        }
        (Some(_), Some(times)) => {
            errors.push(
                ValidationError::at(times.place, "the spike has both `peak` and `times`")
                    .remedy("keep either peak or times"),
            );
            None
        }
        (None, None) => {
            fields.miss(&["peak", "times"], missing(item, "peak"));
            None
        }
    }
}

fn steps(item: &Item<'_>, errors: &mut Vec<ValidationError>) -> Option<WantedLoad> {
    let (mut fields, arrivals) = open_block(item, "steps", errors)?;
    let asked = required(&mut fields, item, "rates");
    let each = required(&mut fields, item, "each")
        .and_then(|node| duration("each", PHASE_BOUNDS, node, errors));
    fields.finish(errors);

    let rates = rates(asked?, errors)?;
    Some(WantedLoad::Scheduled(Load::Steps { rates, each: each?, arrivals: arrivals? }))
}

fn rates(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Vec<f64>> {
    let Shape::List(nodes) = &node.shape else {
        errors.push(
            ValidationError::at(node.place, format!("rates must be a list, not {}", node.kind()))
                .remedy("write rates: [500/s, 1000/s, 2000/s]"),
        );
        return None;
    };
    if !(1..=MAX_STEPS).contains(&nodes.len()) {
        errors.push(
            ValidationError::at(node.place, format!("{} steps", nodes.len()))
                .remedy(format!("it must be from 1 to {MAX_STEPS}")),
        );
        return None;
    }
    nodes.iter().map(|node| rate_or_zero("a rate", node, errors)).collect()
}

/// Opens the block of an open-loop load, and reads its arrival distribution.
fn open_block<'n>(
    item: &Item<'n>,
    what: &'static str,
    errors: &mut Vec<ValidationError>,
) -> Option<(Fields<'n>, Option<Arrivals>)> {
    let Some(block) = item.block else {
        errors.push(
            ValidationError::at(item.place, format!("{what} has no rate"))
                .remedy(format!("write {}", example(what))),
        );
        return None;
    };

    let mut fields = Fields::open(block, what, errors)?;
    let arrivals = fields.take("arrivals").map_or(Some(Arrivals::Uniform), |node| {
        let choices = [Arrivals::Uniform, Arrivals::Poisson].map(|it| (it.name(), it));
        choice("arrivals", &choices, node, errors)
    });
    Some((fields, arrivals))
}
