//! The `callers` axis: the released client behaviours, and the mistakes.
//!
//! `Scenario::callers` is released and cannot hold a mistake. An axis with one is therefore also
//! kept as written.

use crate::scenario::Scenario;
use crate::scenario::axes::named;
use crate::scenario::behaviour::Behaviour;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::yaml::{Node, Pair};

fn read(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Placed<Behaviour>> {
    let choices: Vec<_> = Behaviour::all().map(|it| (it.name(), it)).collect();
    named("caller", &choices, node, errors)
}

impl Scenario {
    pub(super) fn fill_callers(&mut self, axis: &Pair, errors: &mut Vec<ValidationError>) {
        let all = read(&axis.value, errors);
        self.callers =
            all.iter().map(|it| Placed { value: it.value.caller, place: it.place }).collect();
        if all.iter().any(|it| it.value.mistake.is_some()) {
            self.keep_as_written(axis);
        }
    }

    /// The values of the `callers` axis.
    pub(crate) fn behaviours(&self) -> Vec<Placed<Behaviour>> {
        if let Some(axis) = self.kept("callers") {
            return read(&axis.value, &mut Vec::new());
        }
        self.callers
            .iter()
            .map(|it| Placed { value: Behaviour::of(it.value), place: it.place })
            .collect()
    }
}
