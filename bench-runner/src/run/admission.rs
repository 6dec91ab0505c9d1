//! Decides whether the host has room for one more trial, by the CPU time that such trials have needed.

use std::collections::VecDeque;
use std::time::Duration;

use itertools::Itertools as _;
use plan::Cell;
use strategies::clock::Moment;
use system::machine::Machine;
use trials::trial::host_cpu::HostCpu;
use trials::trial::schedule::restarts_jvm;

use crate::planning::overlap::{self, JVM_START, JVM_START_CORES, Overlap};

/// The environment variable with which tests overlap trials however busy the host is.
const IGNORE_LOAD: &str = "LOCKBENCH_IGNORE_LOAD";

/// The load of the host is its mean over this time, of which at least [`OBSERVED_MIN`] was observed.
const MEMORY: Duration = Duration::from_secs(2);
const OBSERVED_MIN: Duration = Duration::from_millis(400);
/// The load of the host may exceed the share of the trials by this share of its CPUs, which is left to
/// their starts and checks, and to other programs.
const LEEWAY: f64 = 0.1;
/// Trials with faults begin at least this far apart. Their faults are usually due at the same point of their
/// windows, and servers that restart together take longer.
const STAGGER: Duration = Duration::from_millis(400);
/// Each disturbed timed trial lowers the share of later ones by this factor.
const BACK_OFF: f64 = 0.85;

/// What is known about the room on this host.
pub(crate) struct Admission {
    pub(super) machine: Machine,
    /// The most trials at once.
    pub(super) jobs: usize,
    /// The latest measurement of each cell.
    measured: Vec<Measured>,
    readings: VecDeque<Reading>,
    /// The cores that other programs took during the last trial that ran alone.
    foreign: f64,
    /// The factor by which disturbed trials have lowered the share of the CPUs.
    caution: f64,
    ignores_load: bool,
}

/// The counters of the host at one time, and the cores that were claimed from then on.
struct Reading {
    at: Moment,
    cpu: HostCpu,
    claimed: f64,
}

/// The CPU time that a trial took.
struct Measured {
    cell: String,
    kind: Kind,
    rate: f64,
    cores: f64,
}

/// What trials with a similar cost for each operation have in common: their lock, their workload, their
/// load, and whether they restart a JVM.
#[derive(PartialEq)]
struct Kind([String; 3], bool);

impl Kind {
    fn of(cell: &Cell) -> Self {
        let head = &cell.head;
        Self(
            [head.strategy_label(), &head.workload, &head.load].map(str::to_owned),
            restarts_jvm(cell),
        )
    }
}

/// The room that a trial takes.
#[derive(Clone, Copy)]
pub(super) struct Claim {
    pub(super) overlap: Overlap,
    pub(super) cores: f64,
    /// Whether it first starts servers on a JVM.
    pub(super) starts_jvm: bool,
    pub(super) has_fault: bool,
    pub(super) since: Moment,
}

/// The cores that `claims` need together at the time `now`.
fn claimed<'c>(claims: impl IntoIterator<Item = &'c Claim>, now: Moment) -> f64 {
    let cores = |claim: &Claim| {
        let is_starting = claim.starts_jvm && now.since(claim.since) < JVM_START;
        claim.cores + if is_starting { JVM_START_CORES } else { 0.0 }
    };
    claims.into_iter().map(cores).sum()
}

impl Admission {
    pub(crate) fn new(machine: Machine, jobs: usize) -> Self {
        Self {
            machine,
            jobs,
            measured: Vec::new(),
            readings: VecDeque::new(),
            foreign: 0.0,
            caution: 1.0,
            ignores_load: std::env::var_os(IGNORE_LOAD).is_some(),
        }
    }

    /// The cores that a trial of `cell` at `rate` needs: those of its last trial, or else of the most
    /// similar one, and more if its rate is higher.
    pub(super) fn need(&self, cell: &Cell, rate: f64) -> f64 {
        let kind = Kind::of(cell);
        let distance = |it: &Measured| (it.rate / rate).ln().abs();
        let own = self.measured.iter().find(|it| it.cell == cell.head.id);
        let alike = self.measured.iter().filter(|it| it.kind == kind);
        match own.or_else(|| alike.min_by(|one, other| distance(one).total_cmp(&distance(other)))) {
            // The rate of a closed loop is only an upper limit.
            Some(known) if cell.pattern().highest_rate().is_none() => known.cores,
            Some(known) => known.cores * (rate / known.rate).max(1.0),
            None => overlap::assumed_cores(cell, rate),
        }
    }

    /// How many trials of `cell` at `rate` with this `overlap` fit beside the other programs of the host.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "1 to `jobs`")]
    pub(super) fn lanes(&self, cell: &Cell, rate: f64, overlap: Overlap) -> usize {
        if self.ignores_load && overlap != Overlap::Never {
            return self.jobs;
        }
        let (own, whole) = self.limits(overlap);
        ((own.min(whole - self.foreign) / self.need(cell, rate)) as usize).clamp(1, self.jobs)
    }

    /// The cores that trials with this `overlap` may claim together, and those that the whole host may use.
    fn limits(&self, overlap: Overlap) -> (f64, f64) {
        let caution = if overlap == Overlap::Timed { self.caution } else { 1.0 };
        let cores = caution * self.machine.cores as f64;
        (overlap.cpu_share() * cores, (overlap.cpu_share() + LEEWAY) * cores)
    }

    /// Notes that the host was this many `percent` busy while a single trial took these `cores`.
    pub(super) fn learn_host(&mut self, percent: u64, cores: f64) {
        self.foreign = (percent as f64 / 100.0 * self.machine.cores as f64 - cores).max(0.0);
    }

    /// Notes that a trial of `cell` at `rate` took these `cores`.
    pub(super) fn learn(&mut self, cell: &Cell, rate: f64, cores: f64) {
        self.measured.retain(|it| it.cell != cell.head.id);
        self.measured.push(Measured {
            cell: cell.head.id.clone(),
            kind: Kind::of(cell),
            rate,
            cores,
        });
    }

    /// Notes that other trials have disturbed a timed one.
    pub(super) fn back_off(&mut self) {
        self.caution *= BACK_OFF;
    }

    /// Reads the load of the host beside the `running` trials. Returns the cores that it recently used
    /// beyond all claims; `None` if that is not known yet.
    pub(super) fn read_host(&mut self, running: &[Claim]) -> Option<f64> {
        let at = Moment::now();
        self.readings.retain(|it| at.since(it.at) <= MEMORY);
        self.readings.push_back(Reading { at, cpu: HostCpu::now(), claimed: claimed(running, at) });

        let first = self.readings.front().filter(|it| at.since(it.at) >= OBSERVED_MIN)?;
        let percent = self.readings.back()?.cpu.percent_since(first.cpu)?;
        let share = |(one, next): (&Reading, &Reading)| {
            one.claimed * next.at.since(one.at).div_duration_f64(at.since(first.at))
        };
        let explained: f64 = self.readings.iter().tuple_windows().map(share).sum();
        Some((percent as f64 / 100.0 * self.machine.cores as f64 - explained).max(0.0))
    }

    /// Whether a trial with this `claim` may begin beside the `running` ones, on a host with this `other`
    /// load.
    pub(super) fn admits(&self, claim: Claim, running: &[Claim], other: Option<f64>) -> bool {
        let Some(strictest) = running.iter().map(|it| it.overlap.min(claim.overlap)).min() else {
            return true;
        };
        if running.len() >= self.jobs || strictest == Overlap::Never {
            return false;
        }

        let claimed = claimed(running.iter().chain([&claim]), claim.since);
        let (own, whole) = self.limits(strictest);
        let fits = claimed <= own && other.is_some_and(|other| other + claimed <= whole);
        let is_in_step = |it: &Claim| it.has_fault && claim.since.since(it.since) < STAGGER;
        self.ignores_load || fits && !(claim.has_fault && running.iter().any(is_in_step))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::scenario::Scenario;

    fn on_two_cores(jobs: usize) -> Admission {
        Admission::new(Machine { cores: 2, free_bytes: 0 }, jobs)
    }

    fn claim(overlap: Overlap, cores: f64) -> Claim {
        Claim { overlap, cores, starts_jvm: false, has_fault: false, since: Moment::now() }
    }

    /// How many trials of a quarter of a core begin at once beside this `load`.
    fn admitted(admission: &Admission, overlap: Overlap, load: Option<f64>) -> usize {
        let claim = claim(overlap, 0.25);
        let mut running = Vec::new();
        while admission.admits(claim, &running, load) {
            running.push(claim);
        }
        running.len()
    }

    #[test]
    fn the_cpus_that_are_free_limit_the_lanes_and_one_trial_always_runs() {
        let mut admission = on_two_cores(16);
        let lanes = |overlap| {
            [Some(0.0), Some(0.8), Some(2.0), None].map(|load| admitted(&admission, overlap, load))
        };
        assert_eq!(lanes(Overlap::Timed), [4, 2, 1, 1]);
        assert_eq!(lanes(Overlap::Verdict), [6, 4, 1, 1]);
        assert_eq!(lanes(Overlap::Never), [1; 4]);
        assert_eq!(admitted(&on_two_cores(3), Overlap::Verdict, Some(0.0)), 3);

        admission.back_off();
        admission.back_off();
        assert_eq!(
            [Overlap::Timed, Overlap::Verdict].map(|it| admitted(&admission, it, Some(0.0))),
            [3, 6]
        );
    }

    #[test]
    fn the_trial_that_tolerates_least_decides() {
        let claim = |overlap| claim(overlap, 0.7);
        let beside =
            |running| on_two_cores(6).admits(claim(Overlap::Verdict), &[claim(running)], Some(0.0));
        assert_eq!(
            [Overlap::Verdict, Overlap::Timed, Overlap::Never].map(beside),
            [true, false, false]
        );
    }

    #[test]
    fn jvms_need_more_room_only_while_they_start() {
        let first = Claim { starts_jvm: true, ..claim(Overlap::Verdict, 0.7) };
        let is_admitted = |later| {
            let second = Claim { starts_jvm: false, since: first.since + later, ..first };
            on_two_cores(6).admits(second, &[first], Some(0.0))
        };
        assert_eq!([JVM_START / 2, JVM_START].map(is_admitted), [false, true]);
    }

    #[test]
    fn faults_of_two_lanes_do_not_coincide() {
        let first = Claim { has_fault: true, ..claim(Overlap::Timed, 0.1) };
        let is_admitted = |later| {
            on_two_cores(6).admits(
                Claim { since: first.since + later, ..first },
                &[first],
                Some(0.0),
            )
        };
        assert_eq!([STAGGER / 2, STAGGER].map(is_admitted), [false, true]);
    }

    #[test]
    fn a_measurement_replaces_the_assumption_for_cells_of_the_same_lock() {
        let text = "name: a\nstrategies: [redis-lua, redlock]\nworkloads: [seckill]\n\
                    load: [constant: { rate: 100/s }]\nfaults: [none, kill-client]";
        let plan = planning::plan(&Scenario::parse("s.yaml", text, &|_| None)).unwrap();
        let mut admission = on_two_cores(6);
        admission.learn(&plan.cells[0], 100.0, 0.5);

        let need = |cell: usize, rate| format!("{:.2}", admission.need(&plan.cells[cell], rate));
        assert_eq!([need(0, 200.0), need(0, 50.0), need(1, 100.0)], ["1.00", "0.50", "0.50"]);
        let lanes = |it: &Admission| it.lanes(&plan.cells[0], 100.0, Overlap::Verdict);
        assert_eq!(need(2, 100.0), format!("{:.2}", overlap::assumed_cores(&plan.cells[2], 100.0)));

        assert_eq!(lanes(&admission), 3);
        admission.learn_host(75, 0.5);
        assert_eq!(lanes(&admission), 1, "another program takes a core");
    }
}
