//! A violation told from its beginning to its end: who was there, what happened, and why it is one.

pub(crate) mod breach;
pub(crate) mod explanation;
pub mod fault_window;
pub mod lane;
pub(crate) mod moment;
pub mod ruler;
pub mod swim_lanes;
pub mod testimony;
pub mod text;

use crate::history::event::Nanos;
use crate::history::injection::Injection;
use crate::history::verdict::Violation;
use crate::text::escape::{plain, shell};
use crate::trace::explanation::because;
use crate::trace::fault_window::FaultWindow;
use crate::trace::lane::Lane;
use crate::trace::moment::moments;
use crate::trace::ruler::Ruler;

pub use crate::trace::breach::Breach;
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
    /// The faults that were at work meanwhile and hit somebody in it, in the order in which they were due.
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
        let breach = Breach::of(subject.violation, &lanes);
        let span = span(subject.violation, &lanes, breach.as_ref());
        let faults = FaultWindow::of(injections, &lanes, span);
        let zero = lanes.iter().map(Lane::begin).min().unwrap_or(span.0);
        let ruler = Ruler::new(zero, span.1 - span.0);
        let mut moments = moments(&lanes, &ruler, span.1);
        if let Some(unmarked) =
            breach.filter(|breach| moments.iter().all(|moment| !breach.is(moment.at, moment.lane)))
        {
            moments.push(Moment::of_breach(&unmarked, subject.violation));
            moments.sort_by_key(|moment| (moment.at, moment.lane));
        }
        let why = because(subject.violation, &lanes, breach.as_ref(), &ruler);
        Self { subject, lanes, faults, moments, breach, span, ruler, why }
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
