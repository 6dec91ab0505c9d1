//! Checks that every value of a scenario axis (a strategy, a workload, a fault and so on) is used
//! by some applicable cell. A value that is not is a validation error.
//!
//! A *misfit* is the reason why a cell is inapplicable.

use results::gate::rule::Field;

use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// The one misfit that is never an error: it is a useful result that a lock never reaches the
/// injection point of a fault.
pub(super) const NO_POINT: &str = "its clients never pass this fault point";

/// One value of an axis.
struct Value {
    axis: Field,
    name: String,
    place: Place,
    fits: bool,
    /// The first misfit that is attributed to this axis, or else the first misfit of any cell with this value.
    misfit: Option<Misfit>,
}

impl Value {
    fn note(&mut self, misfit: Option<Misfit>) {
        self.fits |= misfit.is_none_or(|it| it.reason == NO_POINT);
        let own = |misfit: &Misfit| misfit.blamed == self.axis;
        let known = self.misfit.filter(own);
        self.misfit = known.or(misfit.filter(own)).or(self.misfit).or(misfit);
    }
}

/// Why a cell is inapplicable.
#[derive(Debug, Clone, Copy)]
pub struct Misfit {
    /// The reason, as shown to the user.
    pub reason: &'static str,
    /// The axis that the mismatch is attributed to: its value must change if no other cell can use it.
    pub blamed: Field,
}

impl Misfit {
    /// A misfit attributed to the axis `blamed`.
    pub const fn of(blamed: Field, reason: &'static str) -> Self {
        Self { reason, blamed }
    }
}

/// The values of strategies, workloads, loads, callers, guards and faults, in this order.
pub struct Fit([Vec<Value>; 6]);

impl Fit {
    /// Starts with no cell recorded.
    pub fn new(scenario: &Scenario) -> Self {
        fn values<'s>(axis: Field, all: impl Iterator<Item = (&'s str, Place)>) -> Vec<Value> {
            let value = |(name, place): (&str, Place)| Value {
                axis,
                name: name.to_owned(),
                place,
                fits: false,
                misfit: None,
            };
            all.map(value).collect()
        }
        Self([
            values(Field::Strategy, scenario.strategies.iter().map(|it| (it.name, it.place))),
            values(Field::Workload, scenario.workloads.iter().map(|it| (it.name, it.place))),
            values(Field::Load, scenario.loads.iter().map(|it| (it.value.name(), it.place))),
            values(Field::Caller, scenario.callers.iter().map(|it| (it.value.name(), it.place))),
            values(Field::Guard, scenario.guards.iter().map(|it| (it.value.name(), it.place))),
            values(Field::Fault, scenario.faults.iter().map(|it| (&*it.name, it.place))),
        ])
    }

    /// Records the cell at `indices`, with its misfit if it is inapplicable.
    pub fn note(&mut self, indices: [usize; 6], misfit: Option<Misfit>) {
        for (axis, index) in self.0.iter_mut().zip(indices) {
            axis[index].note(misfit);
        }
    }

    /// One validation error for each value that applies to no cell. Default values are never reported. If no cell
    /// applies at all, only the values that caused it are reported.
    pub fn complaints(&self) -> Vec<ValidationError> {
        let nothing_fits = !self.0.iter().flatten().any(|value| value.fits);
        let exempt = |value: &Value, misfit: Misfit| {
            value.place == Place::default() || (nothing_fits && misfit.blamed != value.axis)
        };
        let error = |value: &Value| {
            let misfit = value.misfit.filter(|misfit| !value.fits && !exempt(value, *misfit))?;
            let Value { axis, name, .. } = value;
            let message = format!("{} `{name}` applies to no cell: {}", axis.name(), misfit.reason);
            Some(ValidationError::at(value.place, message).remedy(remedy(*axis, misfit.reason)))
        };
        self.0.iter().flatten().filter_map(error).collect()
    }
}

/// The suggested fix for a value that applies to no cell.
fn remedy(axis: Field, reason: &str) -> &'static str {
    match reason {
        "already covered by control-none" if axis == Field::Strategy => {
            "add the guards cas or atomic, or remove it"
        }
        _ if axis == Field::Strategy && reason.contains("one process") => {
            "set clients: { agents: 1 }, or remove it"
        }
        _ if axis == Field::Strategy && reason.contains("renew") => "give it a fixed lease",
        "an atomic update needs no lock" if axis == Field::Guard => {
            "add no-lock to strategies, or remove it"
        }
        _ if axis == Field::Guard && reason.contains("fencing tokens") => {
            "add a lock that issues them, such as redis-lua-fenced, or remove it"
        }
        "its client does not signal lock loss" if axis == Field::Caller => {
            "add a lock that renews, as in redisson-lock: { lease: { renewed: 30s } }, or remove it"
        }
        "this lock does not support permits" if axis == Field::Workload => {
            "add a lock that has them, such as redisson-permit-semaphore, or remove it"
        }
        "its servers have no replicas" | "its servers have no sentinels" => {
            "use a replicated backend, as in redis-lua: { backend: redis-replicated }, or remove it"
        }
        "it does not run on Redis Cluster" => {
            "use a Cluster backend, as in redis-lua: { backend: redis-cluster }, or remove it"
        }
        "it does not use sessions" | "its backend has no leader election" => {
            "add a compatible lock, such as zookeeper-mutex, or remove it"
        }
        "a single server has no leader election" => {
            "start three, as in backends: { zookeeper: { managed: { nodes: 3 } } }, or remove it"
        }
        "a single server has no minority" => {
            "add a lock on several servers, such as redlock, or remove it"
        }
        "it has no server under test" | "it does not use server-side scripts" => {
            "add a compatible lock, such as redis-lua, or remove it"
        }
        "its workload has no protected resource" => "add a workload that has one, such as seckill",
        _ => "remove it, or add a compatible entry",
    }
}
