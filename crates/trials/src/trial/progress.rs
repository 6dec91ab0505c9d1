//! The progress display on standard error: a bar on a terminal, periodic lines otherwise.

mod board;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use history::instruments::responses::Responses;
use results::gate::stop::responses::summary;
use results::run::RunResult;
use results::stats::percentiles::Percentile;
use system::language::lang;
use system::terminal;
use text::message::{Message, text};
use tokio::sync::watch;

pub use self::board::Loudness;
use self::board::{Activity, Board};
use crate::trial::status::{SearchStanding, Standing};

/// The line is formatted again at this interval, in milliseconds, if only the time has changed.
const REFRESH_MS: u128 = 250;

/// The display of one run, as one of its lanes sees it. A lane runs one trial at a time.
#[derive(Debug)]
pub struct Display {
    board: Rc<RefCell<Board>>,
    lane: usize,
    /// Whether the current trial is that of an application.
    pub counts_requests: bool,
    /// The percentile of the SLO.
    pub percentile: Percentile,
}

/// A live view of the progress for other tasks, such as the metrics endpoint.
#[derive(Debug, Clone)]
pub struct Outlook {
    /// The progress of the run.
    pub standing: watch::Receiver<Standing>,
    /// The results so far. `None` until the first trial is checked.
    pub so_far: watch::Receiver<Option<Arc<RunResult>>>,
}

impl Display {
    /// Creates a display for `trials` trials with an estimated total duration of `left`.
    pub fn new(loudness: Loudness, trials: usize, left: Duration) -> Self {
        let board = Board::new(loudness, Standing { trials, left, ..Standing::default() });
        let board = Rc::new(RefCell::new(board));
        Self { board, lane: 0, counts_requests: false, percentile: Percentile::P99 }
    }

    /// The display of a further lane, which has a line of its own until it is dropped. This one is idle
    /// meanwhile.
    #[must_use]
    pub fn lane(&self) -> Self {
        let mut board = self.board.borrow_mut();
        board.vacate(self.lane);
        board.lanes_opened += 1;
        Self { board: Rc::clone(&self.board), lane: board.lanes_opened, ..*self }
    }

    /// Returns a live view of the progress.
    pub fn outlook(&self) -> Outlook {
        let board = self.board.borrow();
        Outlook { standing: board.standing.subscribe(), so_far: board.so_far.subscribe() }
    }

    /// Starts the next trial. `took` is what the previous one has taken off the estimated time.
    pub fn begin(&mut self, label: String, took: Duration) {
        let mut board = self.board.borrow_mut();
        board.vacate(self.lane);
        board.standing.send_modify(|standing| {
            standing.current += 1;
            standing.left = standing.left.saturating_sub(took);
            standing.since = Duration::ZERO;
        });
        board.newest = self.lane;
        board.change(self.lane, |activity| activity.label = label);
        board.redraw_bar();
    }

    /// Shows `short` while the trial has this `label`.
    pub fn abbreviate(&mut self, label: String, short: String) {
        self.change(|activity| activity.abbreviation = Some((label, short)));
    }

    /// Renames the current trial, and returns its previous name.
    pub fn relabel(&mut self, mut label: String) -> String {
        self.change(|activity| std::mem::swap(&mut activity.label, &mut label));
        label
    }

    /// Adds `trials` more trials, each with an estimated duration of `each`.
    pub fn more(&mut self, trials: usize, each: Duration) {
        let left = each.saturating_mul(u32::try_from(trials).unwrap_or(u32::MAX));
        self.modify(|standing| {
            standing.trials += trials;
            standing.left = left;
        });
    }

    /// Adds a repetition of a trial, which takes this `time`.
    pub fn repeating(&mut self, time: Duration) {
        self.modify(|standing| {
            standing.trials += 1;
            standing.left += time;
        });
    }

    /// Begins the warm-up of a JVM, which takes up to `this` time. The first one shows that the run has
    /// JVMs, and adds the time for `all` of them to its estimate.
    pub fn warming(&mut self, all: impl FnOnce() -> Duration, this: Duration) {
        let has_warmed = std::mem::replace(&mut self.board.borrow_mut().has_warmed, true);
        let added = if has_warmed { Duration::ZERO } else { all() };
        self.modify(|standing| standing.left = (standing.left + added).saturating_sub(this));
    }

    /// Shows how far the capacity searches are, from the next trial on. The first call also prints
    /// their estimate.
    pub fn searching(&mut self, search: SearchStanding) {
        let done = self.board.borrow().standing.borrow().current;
        let is_first =
            self.board.borrow_mut().search.replace(SearchStanding { done, ..search }).is_none();
        if is_first && !self.board.borrow().is_silent() {
            self.note(&search.estimate());
        }

        let trials = search.controls + search.left.probes_min.midpoint(search.left.probes_max);
        self.expect(trials, search.left.time_max);
    }

    /// Sets the number of `trials` that have not begun, and the `time` that they will take.
    pub fn expect(&mut self, trials: usize, time: Duration) {
        self.modify(|standing| {
            standing.trials = standing.current + trials;
            standing.left = time;
        });
    }

    /// Shows the `violations` of all checked trials.
    pub fn judged(&mut self, violations: u64) {
        self.modify(|standing| standing.violations = violations);
    }

    /// Publishes the results so far.
    pub fn measured(&mut self, run: RunResult) {
        self.board.borrow().so_far.send_replace(Some(Arc::new(run)));
    }

    /// Updates the current trial's acquisition count, elapsed time and active fault.
    pub fn show(&mut self, granted: u64, since: Duration, fault: Option<String>) {
        // This is called every few milliseconds under load, where formatting would compete for the
        // CPU.
        let counts_requests = self.counts_requests;
        let mut is_new = false;
        self.change(|activity| {
            is_new = activity.status.take().is_some()
                || activity.granted != granted
                || activity.fault != fault
                || activity.since.as_millis() / REFRESH_MS != since.as_millis() / REFRESH_MS;
            activity.granted = granted;
            activity.since = since;
            activity.fault = fault;
            activity.counts_requests = counts_requests;
        });

        let mut board = self.board.borrow_mut();
        if is_new || board.is_blank() {
            board.draw();
        }
    }

    /// Shows the latency and the failures of `responses`. They have a line of their own,
    /// because they would not fit beside the rest.
    pub fn show_last_second(&mut self, responses: &Responses) {
        let summary = summary(responses, self.percentile, lang());
        let line = summary.map(|values| text!(lang(), "progress-last-second", values));
        self.change(|activity| activity.last_second = line);
        self.board.borrow().redraw_bar();
    }

    /// Replaces the progress line with the message `english`.
    pub fn status(&mut self, english: impl AsRef<str>) {
        self.change(|activity| {
            activity.last_second = None;
            activity.status = Some(lang().show(english.as_ref()));
        });
        self.board.borrow_mut().draw();
    }

    /// Shows a message immediately.
    pub fn note(&self, text: &str) {
        terminal::tell(text);
    }

    /// Shows those of `warnings` that have not been shown yet.
    pub fn warn_once(&mut self, warnings: Vec<Message>) {
        let warned = &mut self.board.borrow_mut().warned;
        for warning in warnings {
            if !warned.contains(&warning) {
                terminal::warn(&warning);
                warned.push(warning);
            }
        }
    }

    /// Removes the display.
    pub fn end(&self) {
        self.board.borrow().clear();
    }

    fn change(&self, change: impl FnOnce(&mut Activity)) {
        self.board.borrow_mut().change(self.lane, change);
    }

    fn modify(&self, modify: impl FnOnce(&mut Standing)) {
        self.board.borrow().standing.send_modify(modify);
    }
}

impl Drop for Display {
    fn drop(&mut self) {
        self.board.borrow_mut().vacate(self.lane);
    }
}
