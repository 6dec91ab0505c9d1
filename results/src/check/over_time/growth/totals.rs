//! Sums the samples of a resource over its processes or nodes.

use std::collections::{BTreeMap, BTreeSet};

use history::event::Nanos;
use history::instruments::samples::{Detail, Owner, Quantity, SampleSeries, Samples};

use crate::analysis::window::Window;
use crate::metrics::over_time::chart::{Chart, ResourceLine};
use crate::metrics::over_time::growth::GrowthGate;

/// The value of a resource at an offset in the window.
#[derive(Debug, Clone, Copy)]
pub(super) struct Point {
    pub(super) offset: Nanos,
    pub(super) value: u64,
}

/// Some series, combined.
#[derive(Debug, Clone, Default)]
pub(super) struct Total {
    /// One point for each period with a sample.
    pub(super) points: Vec<Point>,
    pub(super) before: Option<u64>,
    pub(super) after: Option<u64>,
    /// The number of series that are summed; 1 if they are copies of each other.
    pub(super) parts: u64,
    /// Whether a series has no sample in the last quarter of the window.
    pub(super) ends_early: bool,
}

/// One quantity of all drivers, of the application, or of one backend.
pub(super) struct Resource<'a> {
    pub(super) owner: Owner,
    pub(super) name: &'a str,
    pub(super) quantity: Quantity,
    pub(super) total: Total,
    samples: &'a Samples,
    window: Window<'a>,
}

impl<'a> Resource<'a> {
    /// The resources in `samples` that can grow, with those of the clients first.
    pub(super) fn all(samples: &'a Samples, window: Window<'a>) -> Vec<Self> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for series in &samples.series {
            if !matches!(series.quantity, Quantity::CpuTime | Quantity::CpuPercent) {
                groups
                    .entry((series.owner, &series.name, series.quantity))
                    .or_default()
                    .push(series);
            }
        }

        let resources = groups.into_iter().map(|((owner, name, quantity), series)| {
            let are_copies = samples.replicated.contains(name)
                && matches!(quantity, Quantity::Keys | Quantity::Znodes);
            let total = Total::of(&series, are_copies, samples.period_ns, window);
            Self { owner, name, quantity, total, samples, window }
        });
        resources.collect()
    }

    pub(super) const fn gate(&self) -> Option<GrowthGate> {
        GrowthGate::of(self.owner, self.quantity)
    }

    /// The `detail` of the same processes or nodes; `None` if it was not sampled.
    pub(super) fn detail(&self, detail: Detail) -> Option<Total> {
        let all = self.samples.details.iter();
        let series: Vec<_> = all.filter(|it| self.owns(it) && it.quantity == detail).collect();
        (!series.is_empty()).then(|| Total::of(&series, false, self.samples.period_ns, self.window))
    }

    /// Another `quantity` of the same processes or nodes.
    pub(super) fn beside(&self, quantity: Quantity) -> Total {
        let all = self.samples.series.iter();
        let series: Vec<_> = all.filter(|it| self.owns(it) && it.quantity == quantity).collect();
        Total::of(&series, false, self.samples.period_ns, self.window)
    }

    /// Whether one of its processes ended during the window, or began again from nothing.
    pub(super) fn was_interrupted(&self) -> bool {
        let all = self.samples.series.iter();
        let mut cpu_times = all.filter(|it| self.owns(it) && it.quantity == Quantity::CpuTime);
        let restarts =
            |series: &SampleSeries| series.samples.windows(2).any(|pair| pair[1].1 < pair[0].1 / 2);
        let ends = |series: &SampleSeries| Total::ends_early(series, self.window);
        self.total.ends_early || cpu_times.any(|series| restarts(series) || ends(series))
    }

    fn owns<Q>(&self, series: &SampleSeries<Q>) -> bool {
        series.owner == self.owner && series.name == self.name
    }

    /// Its line in `chart`; `None` without a sample in the window.
    pub(super) fn line(&self, chart: &Chart) -> Option<ResourceLine> {
        let last = chart.offered.len().checked_sub(1)?;
        let mut values = vec![None; last + 1];
        for point in &self.total.points {
            let step = point.offset / 1_000 / chart.step_us.max(1);
            values[usize::try_from(step).unwrap_or(last).min(last)] = Some(point.value);
        }

        let Self { owner, name, quantity, .. } = *self;
        let is_sampled = !self.total.points.is_empty();
        is_sampled.then(|| ResourceLine { owner, name: name.to_owned(), quantity, values })
    }
}

impl Total {
    /// Combines `series`. One without a sample in a period counts with its previous value, unless it
    /// has ended.
    fn of<Q>(
        series: &[&SampleSeries<Q>],
        are_copies: bool,
        period: Nanos,
        window: Window<'_>,
    ) -> Self {
        let combine = if are_copies { u64::max } else { u64::saturating_add };
        let by_period = |series: &&SampleSeries<Q>| {
            let within =
                series.samples.iter().filter(|(at, _)| (window.start..window.end).contains(at));
            let points = within.map(|&(at, value)| Point { offset: window.offset(at), value });
            points.map(|point| (point.offset / period.max(1), point)).collect::<BTreeMap<_, _>>()
        };
        let all: Vec<_> = series.iter().map(by_period).collect();

        let periods: BTreeSet<_> = all.iter().flat_map(BTreeMap::keys).collect();
        let points = periods.into_iter().filter_map(|number| {
            let latest = all.iter().filter_map(|points| {
                let (_, next) = points.range(number..).next()?;
                Some(points.range(..=number).next_back().map_or(next, |(_, point)| point).value)
            });
            let offset = all.iter().find_map(|points| points.get(number))?.offset;
            Some(Point { offset, value: latest.reduce(combine)? })
        });

        let of_all = |value: fn(&SampleSeries<Q>) -> Option<u64>| {
            series.iter().try_fold(0, |total, series| Some(combine(total, value(series)?)))
        };
        Self {
            points: points.collect(),
            before: of_all(|series| series.before),
            after: of_all(|series| series.after),
            parts: if are_copies { 1 } else { series.len() as u64 },
            ends_early: series.iter().any(|series| Self::ends_early(series, window)),
        }
    }

    fn ends_early<Q>(series: &SampleSeries<Q>, window: Window<'_>) -> bool {
        series.samples.last().is_none_or(|(at, _)| window.offset(*at) < window.length() / 4 * 3)
    }

    /// What is left of it without `part`, which was sampled at the same times.
    pub(super) fn without(&self, part: &Self) -> Self {
        let points = self.points.iter().zip(&part.points);
        let less = |all: Option<u64>, part: Option<u64>| Some(all?.saturating_sub(part?));
        Self {
            points: points
                .map(|(all, part)| Point { value: all.value.saturating_sub(part.value), ..*all })
                .collect(),
            before: less(self.before, part.before),
            after: less(self.after, part.after),
            ..*self
        }
    }

    /// How much more there was after the clients had closed than before they connected.
    pub(super) fn left_over(&self) -> Option<u64> {
        Some(self.after?.saturating_sub(self.before?))
    }

    /// How much a counter rose in each half of the window.
    pub(super) fn rises_by_half(&self) -> [u64; 2] {
        let last = self.points.len().saturating_sub(1);
        let value = |index: usize| self.points.get(index).map_or(0, |point| point.value);
        [(0, last / 2), (last / 2, last)].map(|(from, to)| value(to).saturating_sub(value(from)))
    }
}
