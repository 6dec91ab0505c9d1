//! The progress display on standard error: a bar on a terminal, periodic lines otherwise.

use std::io::{self, IsTerminal};
use std::sync::Arc;
use std::time::Duration;

use history::instruments::responses::Responses;
use indicatif::{ProgressBar, ProgressStyle};
use itertools::Itertools as _;
use results::gate::stop::responses::summary;
use results::run::RunResult;
use results::stats::percentiles::Percentile;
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

/// The line is formatted again at this interval, in milliseconds, if only the time has changed.
const REFRESH_MS: u128 = 250;

/// Indents the second line on a terminal by the width of the bar.
const BELOW_MESSAGE: &str = "       ";

/// Whether progress is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loudness {
    /// Progress is shown.
    Normal,
    /// Only problems are shown.
    Quiet,
}

/// The display of one run.
#[derive(Debug)]
pub struct Display {
    output: Output,
    standing: watch::Sender<Standing>,
    so_far: watch::Sender<Option<Arc<RunResult>>>,
    /// When the line was last replaced.
    last: Option<Moment>,
    warned: Vec<Message>,
    /// Whether the estimate includes the warm-ups of JVMs.
    has_warmed: bool,
    /// How far the capacity searches are, if the run has any.
    search: Option<SearchStanding>,
    /// Whether the current trial is that of an application.
    pub counts_requests: bool,
    /// The percentile of the SLO.
    pub percentile: Percentile,
    /// A label, and the shorter text that is shown for it.
    abbreviation: Option<(String, String)>,
    /// The latency and the failures of the current load, in the language of the display.
    last_second: Option<String>,
}

/// A live view of the progress for other tasks, such as the metrics endpoint.
#[derive(Debug, Clone)]
pub struct Outlook {
    /// The progress of the run.
    pub standing: watch::Receiver<Standing>,
    /// The results so far. `None` until the first trial is checked.
    pub so_far: watch::Receiver<Option<Arc<RunResult>>>,
}

#[derive(Debug)]
enum Output {
    Bar(ProgressBar),
    Lines,
    Silence,
}

impl Display {
    /// Creates a display for `trials` trials with an estimated total duration of `left`.
    pub fn new(loudness: Loudness, trials: usize, left: Duration) -> Self {
        let output = match loudness {
            Loudness::Quiet => Output::Silence,
            Loudness::Normal if io::stderr().is_terminal() => Output::Bar(bar(trials)),
            Loudness::Normal => Output::Lines,
        };
        let standing = Standing { trials, left, ..Standing::default() };
        Self {
            output,
            standing: watch::Sender::new(standing),
            so_far: watch::Sender::new(None),
            last: None,
            warned: Vec::new(),
            has_warmed: false,
            search: None,
            counts_requests: false,
            percentile: Percentile::P99,
            abbreviation: None,
            last_second: None,
        }
    }

    /// Returns a live view of the progress.
    pub fn outlook(&self) -> Outlook {
        Outlook { standing: self.standing.subscribe(), so_far: self.so_far.subscribe() }
    }

    /// Starts the next trial. `took` is the estimated duration of the previous one.
    pub fn begin(&mut self, label: String, took: Duration) {
        self.show_last_second(&Responses::default());
        self.standing.send_modify(|standing| {
            standing.current += 1;
            standing.left = standing.left.saturating_sub(took);
            standing.granted_before += std::mem::take(&mut standing.granted);
            standing.since = Duration::ZERO;
            standing.label = label;
        });
        if let Output::Bar(bar) = &self.output {
            bar.set_position(self.standing.borrow().current as u64 - 1);
            bar.set_message(self.line());
        }
    }

    /// Shows `short` while the trial has this `label`.
    pub fn abbreviate(&mut self, label: String, short: String) {
        self.abbreviation = Some((label, short));
    }

    fn line(&self) -> String {
        let mut standing = self.standing.borrow().clone();
        if let Some((label, short)) = &self.abbreviation
            && *label == standing.label
        {
            standing.label.clone_from(short);
        }
        line(&standing, self.search, self.counts_requests)
    }

    /// Renames the current trial, and returns its previous name.
    pub fn relabel(&mut self, mut label: String) -> String {
        self.standing.send_modify(|it| std::mem::swap(&mut it.label, &mut label));
        label
    }

    /// Adds `trials` more trials, each with an estimated duration of `each`.
    pub fn more(&mut self, trials: usize, each: Duration) {
        let left = each.saturating_mul(u32::try_from(trials).unwrap_or(u32::MAX));
        self.standing.send_modify(|standing| {
            standing.trials += trials;
            standing.left = left;
        });
        if let Output::Bar(bar) = &self.output {
            bar.inc_length(trials as u64);
        }
    }

    /// Begins the warm-up of a JVM, which takes up to `this` time. The first one shows that the run has
    /// JVMs, and adds the time for `all` of them to its estimate.
    pub fn warming(&mut self, all: impl FnOnce() -> Duration, this: Duration) {
        let added =
            if std::mem::replace(&mut self.has_warmed, true) { Duration::ZERO } else { all() };
        self.standing.send_modify(|standing| {
            standing.left = (standing.left + added).saturating_sub(this);
        });
    }

    /// Shows how far the capacity searches are, from the next trial on. The first call also prints
    /// their estimate.
    pub fn searching(&mut self, search: SearchStanding) {
        let is_first = self.search.replace(search).is_none();
        if is_first && !matches!(self.output, Output::Silence) {
            self.note(&search.estimate());
        }

        let trials = search.controls + search.left.probes_min.midpoint(search.left.probes_max);
        self.expect(trials, search.left.time_max);
    }

    /// Sets the number of `trials` that have not begun, and the `time` that they will take.
    pub fn expect(&mut self, trials: usize, time: Duration) {
        self.standing.send_modify(|standing| {
            standing.trials = standing.current + trials;
            standing.left = time;
        });
        if let Output::Bar(bar) = &self.output {
            bar.set_length(self.standing.borrow().trials as u64);
        }
    }

    /// Records the violations of a checked trial.
    pub fn judged(&mut self, violations: u64) {
        self.standing.send_modify(|standing| standing.violations += violations);
    }

    /// Publishes the results so far.
    pub fn measured(&mut self, run: RunResult) {
        self.so_far.send_replace(Some(Arc::new(run)));
    }

    /// Updates the current trial's acquisition count, elapsed time and active fault.
    pub fn show(&mut self, granted: u64, since: Duration, fault: Option<String>) {
        // This is called every few milliseconds under load, where formatting would compete for the
        // CPU.
        let mut is_new = false;
        self.standing.send_modify(|standing| {
            is_new = standing.granted != granted
                || standing.fault != fault
                || standing.since.as_millis() / REFRESH_MS != since.as_millis() / REFRESH_MS;
            standing.granted = granted;
            standing.since = since;
            standing.fault = fault;
        });
        if is_new || self.last.is_none() {
            self.replace_line(self.line());
        }
    }

    /// Shows the latency and the failures of `responses`. They have a line of their own,
    /// because they would not fit beside the rest.
    pub fn show_last_second(&mut self, responses: &Responses) {
        let summary = summary(responses, self.percentile, lang());
        self.last_second = summary.map(|values| text!(lang(), "progress-last-second", values));
        if let Output::Bar(bar) = &self.output {
            let indented = self.last_second.as_ref().map(|text| format!("{BELOW_MESSAGE}{text}"));
            bar.set_prefix(indented.unwrap_or_default());
        }
    }

    /// Replaces the progress line with the message `english`.
    pub fn status(&mut self, english: impl AsRef<str>) {
        self.show_last_second(&Responses::default());
        self.replace_line(lang().show(english.as_ref()));
    }

    /// Shows `text` as the progress line. Without a terminal, it is printed only periodically.
    fn replace_line(&mut self, text: String) {
        let now = Moment::now();
        if let (Output::Lines, Some(last)) = (&self.output, self.last)
            && now.since(last) < BETWEEN_LINES
        {
            return;
        }

        self.last = Some(now);
        match &self.output {
            Output::Bar(bar) => bar.set_message(text),
            Output::Lines => {
                let second = self.last_second.iter().map(|it| format!("  {it}\n")).join("");
                terminal::note(&format!("{}\n{second}", fitted(&text)));
            }
            Output::Silence => {}
        }
    }

    /// Shows a message immediately.
    pub fn note(&self, text: &str) {
        terminal::tell(text);
    }

    /// Shows those of `warnings` that have not been shown yet.
    pub fn warn_once(&mut self, warnings: Vec<Message>) {
        for warning in warnings {
            if !self.warned.contains(&warning) {
                terminal::warn(&warning);
                self.warned.push(warning);
            }
        }
    }

    /// Removes the display.
    pub fn end(&self) {
        if let Output::Bar(bar) = &self.output {
            bar.finish_and_clear();
        }
    }
}

/// Formats the progress line. A terminal truncates it, so what matters most comes first.
fn line(standing: &Standing, search: Option<SearchStanding>, counts_requests: bool) -> String {
    let rate = standing.granted as f64 / standing.since.as_secs_f64().max(0.001);
    let count = standing.current;
    let count_all = match search {
        Some(search) => search.trials(count.saturating_sub(1)),
        None => standing.trials.to_string(),
    };
    let seconds = Duration::from_secs(standing.remaining().as_secs());
    let time = match search {
        Some(search) => search.time_left(standing.since),
        None => humantime::format_duration(seconds).to_string(),
    };

    let violations = standing.violations;
    let rate = format!("{rate:.0}");
    let metrics = if counts_requests {
        text!(lang(), "progress-requests", count, count_all, time, rate, violations)
    } else {
        text!(lang(), "progress", count, count_all, time, rate, violations)
    };

    let faults = standing.fault.as_deref().map(|it| injections(it, lang()));
    let bounds = search.and_then(|search| search.rate()).map(|it| lang().show(&it));
    let label = lang().show(&standing.label);
    [bounds, Some(metrics), Some(label), faults].into_iter().flatten().join(" | ")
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

    use super::*;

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
        let mut search = SearchStanding::default();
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
        display.output = Output::Bar(bar);
        let shown = || terminal.0.lock().unwrap().clone();

        let ended_us = [(502_000, 4)].into();
        display.show_last_second(&Responses { timeouts: 1, ended_us, ..Responses::default() });
        assert!(shown().contains("p99 502"), "{}", shown());

        display.begin("next".to_owned(), Duration::ZERO);
        assert!(!shown().contains("p99"), "{}", shown());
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
