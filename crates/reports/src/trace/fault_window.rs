//! The faults relevant to a violation: when each was active, and which lanes it affected.
//!
//! A lane holds the events of one operation.

use history::event::Nanos;
use history::injection::Injection;

use crate::trace::lane::Lane;

/// A fault injection whose effect was confirmed, as shown in a trace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultWindow {
    /// Name of the fault.
    pub fault: String,
    /// A description of its target.
    pub target: String,
    /// When its effect was observed.
    pub from: Nanos,
    /// When it was healed; `None` if it never was.
    pub to: Option<Nanos>,
    /// The lanes that it affected; `None` for a server fault, which affects all of them.
    pub lanes: Option<Vec<usize>>,
}

impl FaultWindow {
    /// The `injections` that were active within `span` and affected a server or one of `lanes`.
    pub(crate) fn of(injections: &[Injection], lanes: &[Lane], span: (Nanos, Nanos)) -> Vec<Self> {
        let (start, end) = span;
        let active = |it: &&Injection| {
            it.active_interval().is_some_and(|(from, over)| from <= end && start <= over)
        };
        let windows =
            injections.iter().filter(active).filter_map(|it| Self::of_injection(it, lanes));
        windows.filter(Self::concerns_a_lane).collect()
    }

    /// The last of `injections` that began by `at`, preferring one that affected a server or one of
    /// `lanes`. Even a fault that has ended can explain a violation, because its effect may remain:
    /// a lost key, a shifted clock, an extra permit.
    pub(crate) fn last(injections: &[Injection], lanes: &[Lane], at: Nanos) -> Option<Self> {
        let windows = injections.iter().filter_map(|it| Self::of_injection(it, lanes));
        windows.filter(|it| it.from <= at).max_by_key(|it| (it.concerns_a_lane(), it.from))
    }

    fn of_injection(injection: &Injection, lanes: &[Lane]) -> Option<Self> {
        let hit = |place: &usize| injection.concerns(lanes[*place].op.worker());
        Some(Self {
            fault: injection.fault.clone(),
            target: injection.target.clone(),
            from: injection.effective_at()?,
            // After a partition, `ended` is when the servers had recovered.
            to: injection.cut.as_ref().map(|cut| cut.healed).or(injection.ended),
            lanes: injection.workers.as_ref().map(|_| (0..lanes.len()).filter(hit).collect()),
        })
    }

    fn concerns_a_lane(&self) -> bool {
        self.lanes.as_ref().is_none_or(|lanes| !lanes.is_empty())
    }

    /// Whether it affected `lane` at any time between `from` and `to`.
    pub(super) fn affected(&self, lane: usize, from: Nanos, to: Nanos) -> bool {
        self.lanes.as_ref().is_none_or(|lanes| lanes.contains(&lane))
            && self.from < to
            && self.to.is_some_and(|end| end > from.max(self.from))
    }

    /// Whether the fault was instantaneous.
    pub fn is_instant(&self) -> bool {
        self.to == Some(self.from)
    }
}

#[cfg(test)]
mod tests {
    use history::event::{Event, EventKind, OpId, StepOutcome};

    use super::*;

    fn injection(workers: Option<Vec<(u32, u32)>>, from: Nanos, to: Option<Nanos>) -> Injection {
        Injection {
            fault: "a-fault".into(),
            target: "somebody".into(),
            planned: from,
            begun: Some(from),
            ended: to,
            workers,
            proof: Some("seen".into()),
            unproved: None,
            at_point: false,
            missed: None,
            away: false,
            back: None,
            degraded: None,
            cut: None,
        }
    }

    #[test]
    fn a_partition_ends_when_it_is_healed() {
        let cut = Some(history::injection::Cut { minority: Vec::new(), healed: 150 });
        let isolation = Injection { cut, ..injection(None, 100, Some(900)) };
        assert_eq!(FaultWindow::last(&[isolation], &[], 200).unwrap().to, Some(150));
    }

    #[test]
    fn fault_is_shown_only_if_it_affected_a_lane() {
        let lane = |worker| {
            let event = Event {
                at: 10,
                op: OpId::new(worker, 1),
                key: 0,
                kind: EventKind::AcquireCall,
                outcome: StepOutcome::Ok,
                flags: 0,
                arg: 0,
                seq: 0,
            };
            Lane::of((0, 0), true, vec![event]).expect("it did something")
        };
        let lanes = [lane(3), lane(9)];

        let windows = |injection: Injection| FaultWindow::of(&[injection], &lanes, (100, 200));
        let hit = |injection| windows(injection).remove(0).lanes;
        assert_eq!(hit(injection(Some(vec![(8, 9)]), 50, Some(150))), Some(vec![1]));
        assert_eq!(hit(injection(None, 120, Some(120))), None);
        assert_eq!(hit(injection(Some(vec![(3, 3)]), 50, None)), Some(vec![0]), "it stays dead");

        let elsewhere = [
            injection(Some(vec![(4, 5)]), 120, Some(150)),
            injection(None, 10, Some(90)),
            injection(None, 10, None),
            injection(None, 210, None),
            Injection { proof: None, ..injection(None, 120, Some(150)) },
        ];
        for injection in elsewhere {
            assert_eq!(windows(injection), []);
        }

        let earlier = [injection(None, 10, Some(20)), injection(Some(vec![(4, 5)]), 30, Some(40))];
        let last = |injections| FaultWindow::last(injections, &lanes, 100).map(|it| it.from);
        assert_eq!([last(&earlier), last(&earlier[1..]), last(&[])], [Some(10), Some(30), None]);
    }
}
