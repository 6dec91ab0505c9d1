//! The one picture that follows the answer.

use history::verdict::Verdict;
use results::run::CellResult;

use crate::body::Body;
use crate::html::charts;
use crate::html::charts::Chart;
use crate::html::over_time::Boards;
use crate::html::requirements::Requirements;
use crate::model::Report;
use crate::summary::slo::SloResult;

pub(super) enum Lead {
    /// Each change against its tolerance.
    Changes,
    Requirements(Requirements),
    /// A sweep, or the latency of a search.
    Chart(Chart),
    /// The timeline of a violation.
    Timeline,
    OverTime,
    /// The rates of the first group.
    Rates,
    Nothing,
}

impl Lead {
    pub(super) fn of(report: &Report<'_>, boards: &Boards<'_>) -> Self {
        let first = |charts: Vec<Chart>| charts.into_iter().next().map(Self::Chart);
        let any = |test: &dyn Fn(&CellResult) -> bool| report.run.cells.iter().any(test);
        match &report.body {
            // An audit goes on with its causes, each of which has its own picture.
            Body::Audit(_) => Self::Nothing,
            _ if !report.run.trusted || !any(&|cell| cell.trials > 0) => Self::Nothing,
            Body::Choice(facts) => Self::Requirements(Requirements::of_choice(report, facts)),
            Body::Search(_) => first(charts::capacity::all(report)).unwrap_or(Self::Nothing),
            Body::Load if report.gates.iter().any(|gate| !gate.plots.is_empty()) => Self::Changes,
            Body::Load => {
                let is_late = any(&|cell| SloResult::is_missed(report.run, cell));
                let has_course = boards.load_varies || is_late && !boards.featured.is_empty();
                let has_timeline = any(&|cell| cell.verdict == Some(Verdict::Violated))
                    && report.timelines.first().is_some_and(|it| it.picture.is_ok());

                first(charts::sweeps::relative(report))
                    .or_else(|| first(charts::sweeps::absolute(report)))
                    .or_else(|| Requirements::of_load(report).map(Self::Requirements))
                    .or(has_timeline.then_some(Self::Timeline))
                    .or(has_course.then_some(Self::OverTime))
                    .unwrap_or(Self::Rates)
            }
        }
    }

    /// Those of `charts` that it does not show.
    pub(super) fn others(&self, mut charts: Vec<Chart>) -> Vec<Chart> {
        charts.retain(|chart| !matches!(self, Self::Chart(own) if own.title == chart.title));
        charts
    }

    pub(super) const fn is_over_time(&self) -> bool {
        matches!(self, Self::OverTime)
    }

    pub(super) const fn is_timeline(&self) -> bool {
        matches!(self, Self::Timeline)
    }
}
