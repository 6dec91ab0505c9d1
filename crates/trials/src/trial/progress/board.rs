//! What the lanes of a run are doing, and the lines that show it.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::sync::Arc;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use itertools::Itertools as _;
use results::run::RunResult;
use strategies::clock::Moment;
use system::language::lang;
use system::terminal;
use text::grid::fitted;
use text::lang::Lang;
use text::message::{Message, text};
use tokio::sync::watch;

use crate::trial::status::{SearchStanding, Standing};

/// The minimum interval between lines when there is no terminal.
const BETWEEN_LINES: Duration = Duration::from_secs(5);

/// Indents the further lines on a terminal by the width of the bar.
const BELOW_MESSAGE: &str = "       ";

/// Whether progress is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loudness {
    /// Progress is shown.
    Normal,
    /// Only problems are shown.
    Quiet,
}

/// The state that the lanes of a display share.
#[derive(Debug)]
pub(super) struct Board {
    output: Output,
    pub(super) standing: watch::Sender<Standing>,
    pub(super) so_far: watch::Sender<Option<Arc<RunResult>>>,
    /// When the lines were last replaced.
    last: Option<Moment>,
    pub(super) warned: Vec<Message>,
    /// Whether the estimate includes the warm-ups of JVMs.
    pub(super) has_warmed: bool,
    /// How far the capacity searches are, if the run has any.
    pub(super) search: Option<SearchStanding>,
    /// The lanes that are busy, by their number. The last has the first line.
    activities: BTreeMap<usize, Activity>,
    pub(super) lanes_opened: usize,
    /// The lane whose trial began last. The estimate of the run counts from then.
    pub(super) newest: usize,
}

/// What one lane is doing.
#[derive(Debug, Default)]
pub(super) struct Activity {
    pub(super) label: String,
    /// A label, and the shorter text that is shown for it.
    pub(super) abbreviation: Option<(String, String)>,
    pub(super) granted: u64,
    pub(super) counts_requests: bool,
    pub(super) since: Duration,
    pub(super) fault: Option<String>,
    /// The latency and the failures of its load, in the language of the display.
    pub(super) last_second: Option<String>,
    /// What is shown while it has no load, in that language.
    pub(super) status: Option<String>,
}

#[derive(Debug)]
enum Output {
    Bar(ProgressBar),
    Lines,
    Silence,
}

impl Activity {
    /// The `run` with this as its current trial.
    fn within(&self, run: &Standing) -> Standing {
        let short = self.abbreviation.as_ref().filter(|(label, _)| *label == self.label);
        Standing {
            label: short.map_or(&self.label, |(_, short)| short).clone(),
            granted: self.granted,
            since: self.since,
            fault: self.fault.clone(),
            left: run.remaining() + self.since,
            ..run.clone()
        }
    }

    /// Its line below that of a later lane.
    fn further_line(&self, run: &Standing) -> String {
        let own = self.within(run);
        let what = self.status.clone().unwrap_or_else(|| {
            let rate = text!(lang(), "progress-rate", rate = rate(&own));
            [rate].into_iter().chain(subject(&own)).join(" | ")
        });
        text!(lang(), "progress-other-lane", what)
    }
}

impl Board {
    pub(super) fn new(loudness: Loudness, standing: Standing) -> Self {
        let output = match loudness {
            Loudness::Quiet => Output::Silence,
            Loudness::Normal if io::stderr().is_terminal() => Output::Bar(bar(standing.trials)),
            Loudness::Normal => Output::Lines,
        };
        Self {
            output,
            standing: watch::Sender::new(standing),
            so_far: watch::Sender::new(None),
            last: None,
            warned: Vec::new(),
            has_warmed: false,
            search: None,
            activities: BTreeMap::new(),
            lanes_opened: 0,
            newest: 0,
        }
    }

    pub(super) const fn is_silent(&self) -> bool {
        matches!(self.output, Output::Silence)
    }

    /// Whether nothing was drawn yet.
    pub(super) const fn is_blank(&self) -> bool {
        self.last.is_none()
    }

    /// Changes what `lane` is doing, and the standing of the run with it.
    pub(super) fn change(&mut self, lane: usize, change: impl FnOnce(&mut Activity)) {
        let activity = self.activities.entry(lane).or_default();
        change(activity);

        let activity = &self.activities[&lane];
        self.standing.send_modify(|standing| {
            standing.granted = self.activities.values().map(|it| it.granted).sum();
            standing.fault = self.activities.values().rev().find_map(|it| it.fault.clone());
            if lane == self.newest {
                standing.label.clone_from(&activity.label);
                standing.since = activity.since;
            }
        });
    }

    /// Removes the line of `lane`. Its acquisitions still count for the run.
    pub(super) fn vacate(&mut self, lane: usize) {
        let Some(Activity { granted, .. }) = self.activities.remove(&lane) else { return };
        self.standing.send_modify(|standing| {
            standing.granted -= granted;
            standing.granted_before += granted;
            standing.fault = self.activities.values().rev().find_map(|it| it.fault.clone());
        });
    }

    /// The first line and those below it; `None` if no lane is busy.
    fn lines(&self) -> Option<(String, Vec<String>)> {
        let run = self.standing.borrow();
        let mut activities = self.activities.values().rev();
        let top = activities.next()?;

        let measured = || line(&top.within(&run), self.search, top.counts_requests);
        let further = activities.map(|activity| activity.further_line(&run));
        let below = top.last_second.clone().into_iter().chain(further).collect();
        Some((top.status.clone().unwrap_or_else(measured), below))
    }

    /// Shows the current lines. Without a terminal, they are printed only periodically.
    pub(super) fn draw(&mut self) {
        let now = Moment::now();
        let is_lines = matches!(self.output, Output::Lines);
        if is_lines && self.last.is_some_and(|last| now.since(last) < BETWEEN_LINES) {
            return;
        }

        self.last = Some(now);
        self.redraw_bar();
        if is_lines && let Some((top, below)) = self.lines() {
            let below = below.iter().map(|it| fitted(&format!("  {it}")) + "\n").join("");
            terminal::note(&format!("{}\n{below}", fitted(&top)));
        }
    }

    pub(super) fn redraw_bar(&self) {
        let Output::Bar(bar) = &self.output else { return };
        let Some((top, below)) = self.lines() else { return };

        let Standing { trials, current, .. } = *self.standing.borrow();
        bar.set_length(trials as u64);
        bar.set_position(current.saturating_sub(self.activities.len()) as u64);
        bar.set_prefix(below.iter().map(|line| format!("{BELOW_MESSAGE}{line}")).join("\n"));
        bar.set_message(top);
    }

    pub(super) fn clear(&self) {
        if let Output::Bar(bar) = &self.output {
            bar.finish_and_clear();
        }
    }
}

/// Formats the progress line. A terminal truncates it, so what matters most comes first.
fn line(standing: &Standing, search: Option<SearchStanding>, counts_requests: bool) -> String {
    let count = standing.current;
    let count_all = match search {
        Some(search) => search.trials(),
        None => standing.trials.to_string(),
    };
    let seconds = Duration::from_secs(standing.remaining().as_secs());
    let time = match search {
        Some(search) => search.time_left(standing.since),
        None => humantime::format_duration(seconds).to_string(),
    };

    let violations = standing.violations;
    let rate = rate(standing);
    let metrics = if counts_requests {
        text!(lang(), "progress-requests", count, count_all, time, rate, violations)
    } else {
        text!(lang(), "progress", count, count_all, time, rate, violations)
    };

    let bounds = search.and_then(|search| search.rate()).map(|it| lang().show(&it));
    bounds.into_iter().chain([metrics]).chain(subject(standing)).join(" | ")
}

/// The acquisitions per second of the current trial.
fn rate(standing: &Standing) -> String {
    format!("{:.0}", standing.granted as f64 / standing.since.as_secs_f64().max(0.001))
}

/// The name of the current trial, and its active faults.
fn subject(standing: &Standing) -> impl Iterator<Item = String> {
    let faults = standing.fault.as_deref().map(|it| injections(it, lang()));
    [lang().show(&standing.label)].into_iter().chain(faults)
}

/// Translates the targets in `english`, a list of faults that are each followed by their target.
fn injections(english: &str, lang: Lang) -> String {
    // An item without a space is a further server of the previous target.
    let items = english.split(", ").map(str::to_owned).coalesce(|first, next| {
        if next.contains(' ') { Err((first, next)) } else { Ok(format!("{first}, {next}")) }
    });
    let translate = |item: String| match item.split_once(' ') {
        Some((fault, target)) => format!("{fault} {}", lang.show(target)),
        None => item,
    };
    items.map(translate).join(", ")
}

fn bar(trials: usize) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:6} {wide_msg}\n{prefix}")
        .unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = ProgressBar::new(trials as u64).with_style(style);
    terminal::write_above(&bar);
    bar
}

#[cfg(test)]
mod tests {
    use indicatif::{ProgressDrawTarget, TermLike};

    use history::instruments::responses::Responses;

    use super::*;
    use crate::trial::progress::Display;

    /// A terminal of 80 columns that remembers what was written to it.
    #[derive(Debug, Clone, Default)]
    struct Terminal(Arc<std::sync::Mutex<String>>);

    impl TermLike for Terminal {
        fn width(&self) -> u16 {
            80
        }
        fn move_cursor_up(&self, _: usize) -> io::Result<()> {
            Ok(())
        }
        fn move_cursor_down(&self, _: usize) -> io::Result<()> {
            Ok(())
        }
        fn move_cursor_right(&self, _: usize) -> io::Result<()> {
            Ok(())
        }
        fn move_cursor_left(&self, _: usize) -> io::Result<()> {
            Ok(())
        }
        fn write_line(&self, text: &str) -> io::Result<()> {
            self.write_str(text)
        }
        fn write_str(&self, text: &str) -> io::Result<()> {
            self.0.lock().unwrap().push_str(text);
            Ok(())
        }
        fn clear_line(&self) -> io::Result<()> {
            self.0.lock().unwrap().clear();
            Ok(())
        }
        fn flush(&self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn the_target_of_each_fault_is_translated() {
        let english = "delay all links to a, b, pause-client agent 1, kill-server a";
        assert_eq!(injections(english, Lang::En), english);
        let chinese = "delay 到 a, b 的所有链路, pause-client 1 号 agent, kill-server a";
        assert_eq!(injections(english, Lang::Zh), chinese);
    }

    #[test]
    fn a_search_shows_its_bounds_and_what_is_left_of_all_its_probes() {
        let mut search = SearchStanding { done: 6, ..SearchStanding::default() };
        search.bounds.passed = Some(120.0);
        search.bounds.failed = Some(160.0);
        search.left.probes_min = 12;
        search.left.probes_max = 30;
        search.left.time_min = Duration::from_secs(47);
        search.left.time_max = Duration::from_secs(200);
        let after = |seconds| {
            let since = Duration::from_secs(seconds);
            let standing = Standing { current: 7, since, ..Standing::default() };
            line(&standing, Some(search), false)
        };

        let early = after(2);
        assert!(early.starts_with("capacity 120–160/s | trial 7/18–36 | 40s–4m left |"), "{early}");
        let overdue = after(500);
        assert!(overdue.contains("| 1s–10s left |"), "{overdue}");
    }

    #[test]
    fn a_terminal_shows_the_last_second_until_the_next_trial() {
        let terminal = Terminal::default();
        let bar = bar(2);
        bar.set_draw_target(ProgressDrawTarget::term_like(Box::new(terminal.clone())));
        let mut display = Display::new(Loudness::Quiet, 2, Duration::ZERO);
        display.board.borrow_mut().output = Output::Bar(bar);
        let shown = || terminal.0.lock().unwrap().clone();

        let ended_us = [(502_000, 4)].into();
        display.show_last_second(&Responses { timeouts: 1, ended_us, ..Responses::default() });
        assert!(shown().contains("p99 502"), "{}", shown());

        display.begin("next".to_owned(), Duration::ZERO);
        assert!(!shown().contains("p99"), "{}", shown());
    }

    #[test]
    fn each_lane_has_a_line_until_it_ends_and_all_count_together() {
        let display = Display::new(Loudness::Quiet, 2, Duration::ZERO);
        let [first, second] = [("one", 100), ("two", 30)].map(|(label, granted)| {
            let mut lane = display.lane();
            lane.begin(label.to_owned(), Duration::ZERO);
            lane.show(granted, Duration::from_secs(2), None);
            lane
        });
        let shown = || display.board.borrow().lines();
        let granted = || {
            let standing = display.outlook().standing.borrow().clone();
            standing.granted_before + standing.granted
        };

        let (top, below) = shown().unwrap();
        assert!(
            top.contains("trial 2/2") && top.ends_with("15 acq/s | 0 violations | two"),
            "{top}"
        );
        assert_eq!((below, granted()), (vec!["also: 50 acq/s | one".to_owned()], 130));

        drop(second);
        let (top, below) = shown().unwrap();
        assert!(top.ends_with("| one") && below.is_empty(), "{top}, {below:?}");
        drop(first);
        assert_eq!((shown(), granted()), (None, 130));
    }

    #[test]
    fn all_metrics_fit_in_eighty_columns() {
        let standing = Standing {
            trials: 120,
            current: 100,
            label: "redis-lua.seckill.closed.naive.none.pause-client trial 3".to_owned(),
            granted: 123_456,
            since: Duration::from_secs(10),
            violations: 1234,
            left: Duration::from_hours(1),
            ..Standing::default()
        };
        let terminal = Terminal::default();
        let bar = bar(120);
        bar.set_draw_target(ProgressDrawTarget::term_like(Box::new(terminal.clone())));
        bar.set_message(line(&standing, None, false));
        bar.tick();
        let shown = terminal.0.lock().unwrap().clone();
        for metric in ["trial 100/120", "59m 50s left", "12346 acq/s", "1234 violations"] {
            assert!(shown.contains(metric), "{metric}: {shown}");
        }
    }
}
