//! Follows the responses of a running load: shows its last second, and stops it when a rule of
//! `stop-on` has held for long enough, or when it is a probe that has certainly failed.

use agents::agent::pool::Agents;
use history::instruments::responses::Recent;
use results::gate::stop::rule::StopRule;
use results::gate::stop::streak::Streak;
use results::run::stops::LoadStop;
use strategies::clock::Moment;

use crate::trial::monitor::overload::Overload;
use crate::trial::monitor::timetable::{TICK, Timetable, WINDOW_MIN};
use crate::trial::neighbour::Probe;
use crate::trial::progress::Display;
use crate::trial::spec::TrialSpec;

/// The state of one process that follows a load.
pub struct Live<'a> {
    timetable: Timetable,
    recent: Recent,
    next_reading: Moment,
    /// `None` on a load host, which leaves the decision to the controller.
    rules: Option<Rules<'a>>,
    stop: Option<LoadStop>,
    overload: Option<Overload>,
}

/// The rules of a trial, with what is needed to stop it.
struct Rules<'a> {
    job: &'a TrialSpec,
    streaks: Vec<Streak>,
    neighbour: Option<&'a Probe>,
}

impl<'a> Live<'a> {
    /// Follows a load without rules of its own.
    pub fn new(timetable: Timetable) -> Self {
        let recent = Recent::default();
        Self {
            timetable,
            recent,
            next_reading: timetable.start,
            rules: None,
            stop: None,
            overload: None,
        }
    }

    /// Also applies `rules` to the load of `job`, and stops the probe `neighbour` with it.
    pub(crate) fn with_rules(
        self,
        rules: &[StopRule],
        job: &'a TrialSpec,
        neighbour: Option<&'a Probe>,
    ) -> Self {
        let streaks = rules.iter().cloned().map(Streak::new).collect();
        Self { rules: Some(Rules { job, streaks, neighbour }), ..self }
    }

    /// Also stops the load once its `overload` is certain.
    pub(crate) fn until(self, overload: Option<Overload>) -> Self {
        Self { overload, ..self }
    }

    /// Takes a reading if one is due. Returns the current time if it has stopped the agents, which
    /// it does only while `is_loading`.
    pub(super) async fn advance(
        &mut self,
        agents: &mut Agents,
        display: &mut Display,
        is_loading: bool,
    ) -> Option<Moment> {
        let now = Moment::now();
        let is_due = now >= self.next_reading;
        let mut is_overloaded = false;
        if is_due {
            self.next_reading = now + TICK;
            let responses = agents.share_responses();
            let measured = now.since(self.timetable.window_start);
            is_overloaded =
                self.overload.as_mut().is_some_and(|it| it.is_certain(&responses, measured));
            self.recent.note(now.since(self.timetable.start), responses);
            display.show_last_second(&self.recent.last_second());
        }

        if !is_loading || now >= self.timetable.window_end {
            return None;
        }
        if is_due {
            self.stop = self.apply_rules(now);
        }
        if self.stop.is_none() && !is_overloaded && !agents.is_load_stopped() {
            return None;
        }

        agents.stop_load().await;
        if let Some(probe) = self.rules.as_ref().and_then(|rules| rules.neighbour) {
            probe.stop();
        }
        Some(now)
    }

    /// The stop that the first rule to have held for long enough calls for.
    fn apply_rules(&mut self, now: Moment) -> Option<LoadStop> {
        let Rules { job, streaks, .. } = self.rules.as_mut()?;
        let Timetable { start, window_start, .. } = self.timetable;
        // A shorter window counts as not begun.
        let in_warmup = job.rehearsal || now.since(window_start) < WINDOW_MIN;
        let after = now.since(if in_warmup { start } else { window_start });

        streaks.iter_mut().find_map(|streak| {
            let value = streak.advance(&self.recent)?;
            Some(LoadStop {
                rule: streak.rule().text().to_owned(),
                cell: job.cell.head.id.clone(),
                trial: job.trial,
                in_warmup,
                after_us: after.as_micros() as f64,
                value,
            })
        })
    }

    /// The stop, if one of its rules ended the load.
    pub(super) fn end(self) -> Option<LoadStop> {
        self.stop
    }
}
