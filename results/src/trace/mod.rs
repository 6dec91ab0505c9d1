//! A violation told from its beginning to its end: who was there, what happened, and why it is one.

pub(crate) mod breach;
mod causes;
pub(crate) mod explanation;
pub mod fault_window;
pub mod lane;
mod lease_term;
pub(crate) mod moment;
pub mod ruler;
pub mod swim_lanes;
pub mod testimony;
pub mod text;

use std::path::Path;

use crate::history::HistoryError;
use crate::history::event::Nanos;
use crate::history::injection::Injection;
use crate::history::trial::TrialFacts;
use crate::history::verdict::Violation;
use crate::text::escape::{plain, shell};
use crate::trace::explanation::{because, overcrowded};
use crate::trace::fault_window::FaultWindow;
use crate::trace::lane::Lane;
use crate::trace::moment::moments;
use crate::trace::ruler::Ruler;

pub use crate::trace::breach::Breach;
pub use crate::trace::lease_term::LeaseTerm;
pub use crate::trace::moment::{Moment, Sign};

/// Which violation.
#[derive(Debug, Clone, Copy)]
pub struct Subject<'a> {
    /// Name or folder of the run, as it is typed.
    pub run: &'a str,
    /// Id of the cell.
    pub cell: &'a str,
    /// Which repetition, from 1.
    pub trial: u32,
    /// Begin of the measured window.
    pub window_start: Nanos,
    /// Its number within the trial, from 1.
    pub number: u32,
    /// Whether violations of its kind decide the verdict of the cell.
    pub counted: bool,
    /// The violation.
    pub violation: &'a Violation,
    /// What to type to meet the same traffic and the same faults again; `None` for a control.
    pub replay: Option<&'a str>,
}

/// A violation with everything that explains it.
#[derive(Debug)]
pub struct Trace<'a> {
    /// Which.
    pub subject: Subject<'a>,
    /// The operations that it is about, in the order of their grants.
    pub lanes: Vec<Lane>,
    /// The faults that hit somebody in it from the first request on, or else the last fault before it.
    pub faults: Vec<FaultWindow>,
    /// What happened, in order of time.
    pub moments: Vec<Moment>,
    /// When it came about; `None` if it is no matter of an instant.
    pub breach: Option<Breach>,
    /// From when to when it is worth looking.
    pub span: (Nanos, Nanos),
    /// Where times count from: the first grant.
    pub ruler: Ruler,
    /// Why it is a violation of its kind.
    pub why: String,
}

impl<'a> Trace<'a> {
    /// The story of `subject`, of which `lanes` are the operations, in a trial with these `injections`.
    pub fn of(subject: Subject<'a>, lanes: Vec<Lane>, injections: &[Injection]) -> Self {
        Self::with(subject, lanes, injections, LeaseTerm::Unknown, None)
    }

    /// The story of `subject`, out of the trial in `directory`. `term` describes leases whose end is not recorded.
    ///
    /// # Errors
    ///
    /// [`HistoryError`] as for reading the events of the trial.
    pub fn read(
        subject: Subject<'a>,
        directory: &Path,
        facts: &TrialFacts,
        term: LeaseTerm,
    ) -> Result<Self, HistoryError> {
        let (lanes, omitted) = testimony::involved(directory, facts, subject.violation)?;
        let limit = testimony::resource_limit(facts, subject.violation);
        let mut trace = Self::with(subject, lanes, &facts.injections, term, limit);
        if omitted > 0 {
            trace.why = format!("{} Holders not shown: {omitted}.", trace.why);
        }
        Ok(trace)
    }

    /// `limit` is that of a resource that too many clients entered.
    fn with(
        subject: Subject<'a>,
        lanes: Vec<Lane>,
        injections: &[Injection],
        term: LeaseTerm,
        limit: Option<u32>,
    ) -> Self {
        let breach = match limit {
            Some(_) => Breach::of_overcrowding(&lanes),
            None => Breach::of(subject.violation, &lanes),
        };
        let span = span(subject.violation, &lanes, breach.as_ref());
        let requests = lanes.iter().filter_map(|lane| lane.asked(lane.events.first()?.key));
        let mut faults =
            FaultWindow::of(injections, &lanes, (requests.fold(span.0, Nanos::min), span.1));
        let zero = lanes.iter().map(Lane::begin).min().unwrap_or(span.0);
        let ruler = Ruler::new(zero, span.1 - span.0);
        let mut moments = moments(&lanes, &ruler, span.1, term);
        if let Some(unmarked) =
            breach.filter(|breach| moments.iter().all(|moment| !breach.is(moment.at, moment.lane)))
        {
            moments.push(Moment::of_breach(&unmarked, subject.violation));
            moments.sort_by_key(|moment| (moment.at, moment.lane));
        }
        let mut why = match limit {
            Some(limit) => overcrowded(limit, &lanes, breach.as_ref()),
            None => because(subject.violation, &lanes, breach.as_ref(), &ruler),
        };
        let at = breach.map_or(if lanes.is_empty() { Nanos::MAX } else { span.1 }, |it| it.to);
        if faults.iter().all(|fault| fault.from > at)
            && let Some(last) = FaultWindow::last(injections, &lanes, at)
        {
            why += &causes::earlier(&last);
            faults.insert(0, last);
        }
        why.extend(causes::late_replies(&mut moments, &lanes, &faults, &ruler, term));
        Self { subject, lanes, faults, moments, breach, span, ruler, why }
    }

    /// Why `lane` is shown although the violation does not name it.
    fn role(&self, lane: &Lane) -> Option<&'static str> {
        let holder = self.subject.violation.kind.is_overlap()
            || self.breach.is_some_and(|it| it.words == breach::OVERCROWDED);
        (!lane.named).then_some(if holder { "also held the lock" } else { "intervened" })
    }

    /// What it is called: `violation 3: leak`.
    pub fn title(&self) -> String {
        let Subject { number, violation, counted, .. } = self.subject;
        let aside = if counted { "" } else { " (observed, but not counted for this lock)" };
        format!("violation {number}: {}{aside}", violation.kind.name())
    }

    /// Where it is: cell, trial, and when in the measured window.
    pub fn place(&self) -> String {
        let Subject { cell, trial, window_start, .. } = self.subject;
        let seconds = |length: Nanos| length as f64 / 1e9;
        let when = match self.ruler.zero() {
            _ if self.lanes.is_empty() => String::new(),
            at if at < window_start => {
                format!(", {:.3} s before the measured window", seconds(window_start - at))
            }
            at => format!(", {:.3} s into the measured window", seconds(at - window_start)),
        };
        format!("{}, trial {trial}{when}", plain(cell))
    }

    /// The command that tells it.
    pub fn command(&self) -> String {
        let Subject { run, cell, trial, number, .. } = self.subject;
        let (run, cell) = (shell(run), shell(cell));
        format!("lockbench history {run} {cell} --trial {trial} --violation {number}")
    }
}

/// From the first grant, or the first evidence, to the last word.
fn span(violation: &Violation, lanes: &[Lane], breach: Option<&Breach>) -> (Nanos, Nanos) {
    let evident = violation.evidence.iter().map(|event| event.at);
    let broken = breach.into_iter().flat_map(|breach| [breach.from, breach.to]);
    let instants: Vec<Nanos> = evident.chain(broken).collect();
    let from = instants.iter().copied().chain(lanes.iter().map(Lane::begin)).min().unwrap_or(0);
    let to = instants.iter().copied().chain(lanes.iter().map(Lane::end)).max().unwrap_or(0);
    (from, to)
}
