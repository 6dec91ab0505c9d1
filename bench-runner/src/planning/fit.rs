//! Checks that every value of a scenario axis (a strategy, a workload, a fault and so on) is used
//! by some applicable cell. A value that is not is a validation error.
//!
//! A *misfit* is the reason why a cell is inapplicable.

use results::gate::rule::Field;

use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// The only misfit that is never an error. That a lock never reaches a fault's injection point (the
/// step of an operation that triggers the fault) is a useful result.
pub(super) const NO_POINT: &str = "its clients never pass this fault point";

// Misfits that have a specific remedy.
pub(super) const COVERED_BY_CONTROL: &str = "already covered by control-none";
pub(super) const NO_DATA: &str = "its workload has no data to protect";
pub(super) const ONE_PROCESS: &str =
    "it works within one process only, and there are several agents";
pub(super) const NO_RENEWAL: &str = "its client does not renew leases";
pub(super) const NO_LOSS_SIGNAL: &str = "its client does not signal lock loss";
pub(super) const NEEDS_NO_LOCK: &str = "an atomic update needs no lock";
pub(super) const NO_TOKENS: &str = "this lock has no fencing tokens";
pub(super) const NO_TOKEN_ISSUER: &str = "there is no lock to issue fencing tokens";
pub(super) const NEEDS_HTTP: &str = "an application needs an HTTP workload";
pub(super) const NEEDS_APPLICATION: &str = "an HTTP workload needs an application";
pub(super) const ONLY_BEFORE_WRITE: &str = "the only fault point of an application is before-write";
pub(super) const NO_SNAPSHOTS: &str = "its workload has no SQL store, and so no snapshots";

/// One value of an axis.
struct Value {
    axis: Field,
    name: String,
    place: Place,
    /// Whether some cell with this value is applicable, or lacks only a fault's injection point.
    fits: bool,
    /// The first misfit that is attributed to this axis, or else the first misfit of any cell with
    /// this value.
    misfit: Option<Misfit>,
}

impl Value {
    fn note(&mut self, misfit: Option<Misfit>) {
        self.fits |= misfit.is_none_or(|it| it.reason == NO_POINT);

        let blames_this_axis = |misfit: &Misfit| misfit.blamed == self.axis;
        let known = self.misfit.filter(blames_this_axis);
        self.misfit = known.or(misfit.filter(blames_this_axis)).or(self.misfit).or(misfit);
    }
}

/// Why a cell is inapplicable.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Misfit {
    /// The reason, as shown to the user.
    pub reason: &'static str,
    /// The axis that the mismatch is attributed to: if no cell applies at all, only the values of
    /// this axis are reported as errors.
    pub blamed: Field,
}

impl Misfit {
    /// A misfit attributed to the axis `blamed`.
    pub(crate) const fn of(blamed: Field, reason: &'static str) -> Self {
        Self { reason, blamed }
    }
}

/// The values of strategies, workloads, loads, callers, guards and faults, in this order.
pub(crate) struct Fit([Vec<Value>; 6]);

impl Fit {
    /// Starts with no cell recorded.
    pub(crate) fn new(scenario: &Scenario) -> Self {
        fn values<'s>(axis: Field, names: impl Iterator<Item = (&'s str, Place)>) -> Vec<Value> {
            let value = |(name, place): (&str, Place)| Value {
                axis,
                name: name.to_owned(),
                place,
                fits: false,
                misfit: None,
            };
            names.map(value).collect()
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
    pub(crate) fn note(&mut self, indices: [usize; 6], misfit: Option<Misfit>) {
        for (axis, index) in self.0.iter_mut().zip(indices) {
            axis[index].note(misfit);
        }
    }

    /// One validation error for each value that applies to no cell. Default values are never
    /// reported. If no cell applies at all, only the values that caused it are reported.
    pub(crate) fn errors(&self) -> Vec<ValidationError> {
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
        COVERED_BY_CONTROL if axis == Field::Strategy => {
            "add the guards cas or atomic, or use control-none to run without any protection"
        }
        NO_DATA if axis == Field::Strategy => {
            "write `workloads: [seckill: { stock: 1000000 }]` and `guards: [none, atomic]`, or remove it"
        }
        ONE_PROCESS if axis == Field::Strategy => "set clients: { agents: 1 }, or remove it",
        NO_RENEWAL if axis == Field::Strategy => "give it a fixed lease",
        NEEDS_NO_LOCK if axis == Field::Guard => "add no-lock to strategies, or remove it",
        NO_TOKENS | NO_TOKEN_ISSUER if axis == Field::Guard => {
            "add a lock that issues them, such as redis-lua-fenced, or remove it"
        }
        NO_LOSS_SIGNAL if axis == Field::Caller => {
            "add a lock that renews, as in redisson-lock: { lease: { renewed: 30s } }, or remove it"
        }
        NEEDS_HTTP => "add the workload http-sale; `lockbench init --from app` writes an example",
        NEEDS_APPLICATION => "add the strategy app; `lockbench init --from app` writes an example",
        ONLY_BEFORE_WRITE => "set point: before-write",
        NO_SNAPSHOTS => {
            "add a workload that has one, as in seckill: { store: mysql }, or remove it"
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
