//! Decides which cells are measured together, because they are compared with each other.
//!
//! Their trials with the same number form a *block*. They take turns in slices where they can, and
//! otherwise run one after another.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use itertools::Itertools as _;
use results::stats::RANKED_TRIALS_MIN;
use strategies::application::Application;

use crate::{Cell, Load, Plan};

/// The unmeasured load that every slice needs at least, for its threads to wake and spread.
const SETTLING_MIN: Duration = Duration::from_millis(5);
/// A slice is at least this many times as long as its load takes to settle.
pub const SLICE_PER_SETTLING: u32 = 5;
/// The most agents in a block that takes turns.
const AGENTS_MAX: u32 = 32;
/// The most connections of such a block to one backend.
const CONNECTIONS_MAX: u64 = 1_000;
/// The most connections in a block with external servers. By default, ZooKeeper admits 60 from one
/// host.
const EXTERNAL_CONNECTIONS_MAX: u64 = 50;

/// Cells that differ only in their strategy or their variant.
pub struct Peers<'p> {
    pub cells: Vec<&'p Cell>,
    /// Whether their trials take turns in slices, instead of running one after another.
    pub is_sliced: bool,
}

impl Peers<'_> {
    pub fn position(&self, cell: &Cell) -> Option<usize> {
        self.cells.iter().position(|peer| peer.head.id == cell.head.id)
    }

    /// The connections of all these cells together, to the backend that gets the most.
    pub fn connections(&self) -> u64 {
        let mut sums = BTreeMap::<_, u64>::new();
        for cell in self.cells.iter().flat_map(|cell| cell.resolve()) {
            for kind in cell.needs.iter().copied().chain([cell.store()]).dedup() {
                *sums.entry(kind).or_default() +=
                    cell.connections_to(kind).max(cell.clients.total().into());
            }
        }
        sums.into_values().max().unwrap_or(0)
    }
}

/// The sets of at least two cells of `plan` that are compared. A cell with faults belongs to no
/// set.
pub fn peers(plan: &Plan) -> Vec<Peers<'_>> {
    let has_own_order = plan.effective.capacity.is_some() || plan.is_choice();
    if (plan.trials as usize) < RANKED_TRIALS_MIN || has_own_order {
        return Vec::new();
    }

    let mut occurrences = HashMap::<_, usize>::new();
    let cells = plan.cells.iter().filter(|cell| cell.head.applicable && cell.faults.is_empty());
    let keyed = cells.map(|cell| {
        let head = &cell.head;
        let names = (&head.workload, &head.load, &head.caller, &head.guard, &head.swept);
        // Variants are paired by order if they have several workloads or loads of one name.
        let ordinal = occurrences.entry((names, &head.variant, head.strategy_label())).or_default();
        *ordinal += 1;
        ((names, *ordinal), cell)
    });

    let sets = keyed.into_group_map().into_values().flat_map(|cells| {
        let whole = as_peers(plan, cells);
        let by_strategy = whole.cells.iter().copied().into_group_map_by(|cell| &cell.head.strategy);
        let parts = by_strategy.into_values().map(|cells| as_peers(plan, cells)).collect_vec();
        // The variants of one lock may fit together where all locks do not.
        if !whole.is_sliced && parts.iter().any(|part| part.is_sliced) {
            parts
        } else {
            vec![whole]
        }
    });
    sets.filter(|peers| peers.cells.len() > 1).collect()
}

/// Groups `cells`, and decides whether they can take turns in slices.
fn as_peers<'p>(plan: &Plan, cells: Vec<&'p Cell>) -> Peers<'p> {
    let peers = Peers { cells, is_sliced: false };
    let cells = || peers.cells.iter();

    let specs = cells().flat_map(|cell| plan.backends_of(cell).specs());
    let external = specs.flat_map(|(_, spec)| spec.external().to_vec()).collect_vec();
    let connections_max =
        if external.is_empty() { CONNECTIONS_MAX } else { EXTERNAL_CONNECTIONS_MAX };
    let has_two_slices = |cell: &&Cell| {
        settling_time(cell)
            .is_some_and(|time| 2 * SLICE_PER_SETTLING * time <= plan.measure_of(cell))
    };

    // A testbed runs one application, and only a variant on managed servers has its own.
    let has_applications = cells().any(|cell| cell.head.is_application());
    let have_own_servers = external.is_empty() && cells().map(|it| &it.head.variant).all_unique();

    let settings = &plan.effective;
    let is_sliced = cells().len() > 1
        && settings.slices != Some(false)
        && settings.hosts.is_none()
        && plan.neighbour.is_none()
        && !plan.limits_growth()
        && !settings.trace_wire
        && settings.stop_on.is_empty()
        && external.iter().all(|server| server.ceiling.is_none())
        && cells().map(|cell| (plan.measure_of(cell), cell.network)).all_equal()
        && cells().map(|cell| cell.clients.agents).sum::<u32>() <= AGENTS_MAX
        && cells().all(has_two_slices)
        && (!has_applications || have_own_servers)
        && peers.connections() <= connections_max;
    Peers { is_sliced, ..peers }
}

/// The least time for which `cell` needs load after a pause; `None` if it must not pause.
pub fn settling_time(cell: &Cell) -> Option<Duration> {
    let Load::Closed { think, .. } = cell.load else { return None };
    let cell = cell.resolve().ok()?;
    let is_shared = |it: &Application| !it.is_started() || it.ceiling.is_some();
    if cell.application().is_some_and(|(it, _)| is_shared(it))
        || cell.head.options.operations.is_some()
    {
        return None;
    }

    let workload_time = cell.workload.settling_time()?;
    Some(workload_time.max(think + cell.workload.work()).max(SETTLING_MIN))
}
