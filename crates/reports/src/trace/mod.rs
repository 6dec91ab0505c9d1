//! The trace of one violation: the operations involved, their timeline, and why it is a violation.
//!
//! Each operation is shown as one *lane* of the timeline.
//!
//! [`Trace::read`] builds a trace from the saved histories of a trial. `testimony` loads the
//! operations involved as [`Lane`]s, and [`Breach`] locates the violation among them. `moment`
//! describes their events as a timeline, or `requests` does if they are requests to an application.
//! `explanation` says which property was broken, and `causes` how a fault led to that. `text`
//! prints the result, and `swim_lanes` draws it. `wire` adds the commands and replies around the
//! violation, if they were recorded.

pub(crate) mod breach;
mod causes;
pub(crate) mod explanation;
pub mod fault_window;
pub mod lane;
mod lease_term;
pub(crate) mod moment;
mod requests;
pub mod ruler;
pub mod swim_lanes;
pub mod terminal;
pub mod testimony;
pub mod wire;

use std::path::Path;

use history::HistoryError;
use history::event::Nanos;
use history::http::record::HttpRecord;
use history::injection::Injection;
use history::trial::TrialFacts;
use history::verdict::{Violation, ViolationKind};
use text::escape::{plain, shell};
use text::lang::{Lang, tr};
use text::message::text;
use text::order::Order;

pub use crate::trace::breach::Breach;
use crate::trace::explanation::{explain, overcrowded};
use crate::trace::fault_window::FaultWindow;
use crate::trace::lane::Lane;
pub use crate::trace::lease_term::LeaseTerm;
use crate::trace::moment::moments;
pub use crate::trace::moment::{Moment, Sign};
use crate::trace::ruler::Ruler;
use crate::trace::testimony::Involved;

/// Identifies the violation to trace.
#[derive(Debug, Clone, Copy)]
pub struct Subject<'a> {
    /// Name or directory of the run, as given on the command line.
    pub run: &'a str,
    /// Id of the cell.
    pub cell: &'a str,
    /// Trial number, from 1.
    pub trial: u32,
    /// Start of the measurement window.
    pub window_start: Nanos,
    /// The number of the violation within the trial, from 1.
    pub number: u32,
    /// Whether violations of this kind decide the verdict of the cell.
    pub counted: bool,
    /// The violation.
    pub violation: &'a Violation,
    /// The command that replays the same load and faults; `None` for a control trial, which only
    /// validates the checkers.
    pub replay: Option<&'a str>,
}

/// A violation with everything that explains it.
#[derive(Debug)]
pub struct Trace<'a> {
    /// The violation and its location.
    pub subject: Subject<'a>,
    /// The operations involved, in acquisition order.
    pub lanes: Vec<Lane>,
    /// The faults that affected any lane since the first acquire call. If none began by the time of
    /// the violation, the last earlier fault is added.
    pub faults: Vec<FaultWindow>,
    /// The timeline entries, in time order.
    pub moments: Vec<Moment>,
    /// When the violation occurred; `None` if it has no specific time.
    pub breach: Option<Breach>,
    /// The time range to display.
    pub span: (Nanos, Nanos),
    /// Formats times relative to the first acquisition, and has the language of the trace.
    pub ruler: Ruler,
    /// Why it is a violation of its kind.
    pub why: String,
}

impl<'a> Trace<'a> {
    /// Builds the trace of `subject` from its operations and the `injections` of its trial.
    pub fn of(subject: Subject<'a>, lanes: Vec<Lane>, injections: &[Injection]) -> Self {
        Self::build(subject, lanes, injections, None, LeaseTerm::Unknown, Lang::En)
    }

    /// Builds the trace of `subject` from the histories in `directory`, and fails if they cannot be
    /// read. `term` describes leases whose expiry is not recorded.
    pub fn read(
        subject: Subject<'a>,
        directory: &Path,
        facts: &TrialFacts,
        term: LeaseTerm,
        lang: Lang,
    ) -> Result<Self, HistoryError> {
        let Involved { lanes, omitted } = testimony::involved(directory, facts, subject.violation)?;
        let limit = testimony::resource_limit(facts, subject.violation);
        let mut trace = Self::build(subject, lanes, &facts.injections, limit, term, lang);

        // Times of different hosts are only estimates, so they cannot prove a double grant.
        let Violation { kind, within_lease, .. } = subject.violation;
        if *kind == ViolationKind::MutualExclusion
            && within_lease.is_none()
            && facts.host.remote.is_empty()
            && let Some(overlap) = trace.breach
            && overlap.to > overlap.from
            && causes::is_double_grant(&trace.lanes, overlap.from, term)
        {
            trace.add_sentence(&text!(lang, "trace-double-grant"));
        }

        if let Some(record) = HttpRecord::of_trial(directory) {
            trace.moments = requests::moments(&trace.lanes, &record, lang);
            trace.add_sentence(&text!(lang, "trace-audit-explains"));
        }
        if omitted > 0 {
            trace.add_sentence(&text!(lang, "trace-holders-omitted", count = omitted));
        }
        Ok(trace)
    }

    /// Builds the trace. `limit` is the resource's concurrency limit if the violation is that too
    /// many clients entered it, and `None` otherwise.
    fn build(
        subject: Subject<'a>,
        lanes: Vec<Lane>,
        injections: &[Injection],
        limit: Option<u32>,
        term: LeaseTerm,
        lang: Lang,
    ) -> Self {
        let breach = match limit {
            Some(_) => Breach::of_overcrowding(&lanes),
            None => Breach::of(subject.violation, &lanes),
        };
        let span = span(subject.violation, &lanes, breach.as_ref());

        // A fault during the wait for the lock matters too, although it may precede the span.
        let requests = lanes.iter().filter_map(|lane| lane.asked(lane.events.first()?.key));
        let mut faults =
            FaultWindow::of(injections, &lanes, (requests.fold(span.0, Nanos::min), span.1));

        let zero = lanes.iter().map(Lane::begin).min().unwrap_or(span.0);
        let ruler = Ruler::new(zero, span.1 - span.0).with_lang(lang);
        let mut moments = moments(&lanes, &ruler, span.1, term);
        if let Some(breach) = breach
            && moments.iter().all(|moment| !breach.is(moment.at, moment.lane))
        {
            moments.push(Moment::of_violation(&breach, subject.violation, lang));
            moments.order_by_key(|moment| (moment.at, moment.lane));
        }

        let why = match limit {
            Some(limit) => overcrowded(limit, &lanes, breach.as_ref(), lang),
            None => explain(subject.violation, &lanes, breach.as_ref(), &ruler),
        };
        let mut sentences = vec![why];

        // If no fault in the span had begun by the violation, an earlier one may still explain it.
        let at = match breach {
            Some(breach) => breach.to,
            None if lanes.is_empty() => Nanos::MAX,
            None => span.1,
        };
        if faults.iter().all(|fault| fault.from > at)
            && let Some(last) = FaultWindow::last(injections, &lanes, at)
        {
            sentences.push(causes::earlier(&last, lang));
            faults.insert(0, last);
        }

        sentences.extend(causes::late_replies(&mut moments, &lanes, &faults, &ruler, term));
        let why = sentences.join(lang.pick(" ", ""));
        Self { subject, lanes, faults, moments, breach, span, ruler, why }
    }

    const fn lang(&self) -> Lang {
        self.ruler.lang()
    }

    fn add_sentence(&mut self, sentence: &str) {
        self.why.extend([self.lang().pick(" ", ""), sentence]);
    }

    /// Why `lane` is shown although the violation does not name it.
    fn role(&self, lane: &Lane) -> Option<&'static str> {
        let holder = self.subject.violation.kind.is_overlap()
            || self.breach.is_some_and(|it| it.words == breach::OVERCROWDED);
        let (english, chinese) = if holder {
            ("also held the lock", "也持有该锁")
        } else {
            ("intervened", "在其间写入")
        };
        (!lane.named).then_some(self.lang().pick(english, chinese))
    }

    /// The title, such as `violation 3: leak`.
    pub fn title(&self) -> String {
        let Subject { number, counted, .. } = self.subject;
        let lang = self.lang();
        let kind = self.subject.violation.kind.name();
        if counted {
            text!(lang, "trace-title", count = number, kind)
        } else {
            text!(lang, "trace-title-not-counted", count = number, kind)
        }
    }

    /// The location: cell, trial, and time relative to the measurement window.
    pub fn place(&self) -> String {
        let Subject { cell, trial, window_start, .. } = self.subject;
        let lang = self.lang();
        let cell = plain(cell);
        let at = self.ruler.zero();
        let seconds = format!("{:.3}", at.abs_diff(window_start) as f64 / 1e9);
        if self.lanes.is_empty() {
            tr!(lang, "{cell}, trial {trial}", "{cell}，第 {trial} 轮")
        } else if at < window_start {
            text!(lang, "trace-before-window", cell, count = trial, seconds)
        } else {
            text!(lang, "trace-in-window", cell, count = trial, seconds)
        }
    }

    /// The command that prints this trace.
    pub fn command(&self) -> String {
        let Subject { run, cell, trial, number, .. } = self.subject;
        let run = shell(run);
        let cell = shell(cell);
        format!("lockbench history {run} {cell} --trial {trial} --violation {number}")
    }
}

/// The time range to display: from the first acquisition or evidence event to the last event.
fn span(violation: &Violation, lanes: &[Lane], breach: Option<&Breach>) -> (Nanos, Nanos) {
    let of_evidence = violation.evidence.iter().map(|event| event.at);
    let of_breach = breach.into_iter().flat_map(|breach| [breach.from, breach.to]);
    let instants: Vec<Nanos> = of_evidence.chain(of_breach).collect();
    let from = instants.iter().copied().chain(lanes.iter().map(Lane::begin)).min().unwrap_or(0);
    let to = instants.iter().copied().chain(lanes.iter().map(Lane::end)).max().unwrap_or(0);
    (from, to)
}
