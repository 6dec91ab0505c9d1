//! The bounds of an unfinished search. A probe is one trial of the search, at one arrival rate.

use text::lang::{Lang, tr};

use crate::metrics::rate_bounds::RateBounds;
use crate::run::CellResult;
use crate::run::capacity::{ProbeResult, Stage};
use crate::run::scenario::search::Searched;
use crate::run::wording::load;

impl RateBounds {
    /// The bounds after `probes`. Where two of them contradict each other, the later one counts,
    /// because a search repeats a failure, and goes on from short probes to longer ones.
    pub(super) fn of<'p>(probes: impl IntoIterator<Item = &'p ProbeResult>) -> Self {
        let mut passed: Vec<f64> = Vec::new();
        let mut failed: Vec<f64> = Vec::new();
        for probe in probes {
            // The other stages change the configuration, or have no arrival rate.
            if !matches!(probe.spec.stage, Stage::Search | Stage::Confirm) {
                continue;
            }

            let rate = probe.spec.rate;
            if probe.passed {
                failed.retain(|earlier| *earlier > rate);
                passed.push(rate);
            } else {
                passed.retain(|earlier| *earlier < rate);
                failed.push(rate);
            }
        }

        Self {
            passed: passed.into_iter().reduce(f64::max),
            failed: failed.into_iter().reduce(f64::min),
        }
    }

    /// The bounds as a clause of a report; `None` if there are none.
    fn clause(self, searched: &Searched, lang: Lang) -> Option<String> {
        let show = |rate| load(rate, searched.scale_at(rate));
        Some(match (self.passed.map(show), self.failed.map(show)) {
            (Some(low), Some(high)) => {
                tr!(lang, "{low} passed and {high} failed so far", "目前 {low} 通过，{high} 未通过")
            }
            (Some(low), None) => tr!(
                lang,
                "{low} passed, and no higher rate failed so far",
                "目前 {low} 通过，尚无更高的速率未通过"
            ),
            (None, Some(high)) => tr!(
                lang,
                "{high} failed, and no lower rate passed so far",
                "目前 {high} 未通过，尚无更低的速率通过"
            ),
            (None, None) => return None,
        })
    }
}

impl CellResult {
    /// Records that its search is unfinished after `probes`.
    pub(super) fn set_unfinished_search<'p>(
        &mut self,
        probes: impl IntoIterator<Item = &'p ProbeResult>,
    ) {
        let bounds = RateBounds::of(probes);
        if bounds != RateBounds::default() {
            self.unfinished_search = Some(bounds);
        }
    }

    /// The sentence that says that its search is unfinished, and how far it got.
    pub fn unfinished_search(&self, lang: Lang) -> String {
        let bounds = self.unfinished_search;
        match bounds.and_then(|bounds| bounds.clause(&Searched::of_cell(&self.head), lang)) {
            Some(known) => {
                tr!(lang, "the search is unfinished; {known}.", "搜索尚未完成；{known}。")
            }
            None => lang.pick("the search is unfinished.", "搜索尚未完成。").to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::capacity::ProbeSpec;
    use crate::run::{file, sample};

    fn probe(stage: Stage, rate: f64, passed: bool) -> ProbeResult {
        ProbeResult::assumed(ProbeSpec { stage, rate, keys: 1, workers: 1 }, 100, passed)
    }

    #[test]
    fn a_later_probe_overrules_an_earlier_one() {
        let probes = [
            probe(Stage::Search, 80.0, false),
            probe(Stage::Search, 80.0, true),
            probe(Stage::Search, 160.0, false),
            probe(Stage::Search, 120.0, true),
            probe(Stage::Confirm, 120.0, false),
            probe(Stage::Target, 500.0, true),
            probe(Stage::ClosedLoop, 0.0, false),
        ];
        let after = |count: usize| {
            let bounds = RateBounds::of(&probes[..count]);
            [bounds.passed, bounds.failed]
        };

        assert_eq!(after(0), [None, None]);
        assert_eq!(after(1), [None, Some(80.0)]);
        assert_eq!(after(2), [Some(80.0), None]);
        assert_eq!(after(4), [Some(120.0), Some(160.0)]);
        assert_eq!([after(5), after(7)], [[Some(80.0), Some(120.0)]; 2]);
    }

    #[test]
    fn the_bounds_are_saved_with_their_cell() {
        let mut run = sample::run();
        let probes = [probe(Stage::Search, 120.0, true), probe(Stage::Search, 160.0, false)];
        run.cells[0].set_unfinished_search(&probes);
        let saved = file::parse(&serde_json::to_vec(&run).unwrap()).unwrap();

        assert_eq!(
            saved.cells[0].unfinished_search(Lang::En),
            "the search is unfinished; 120/s passed and 160/s failed so far."
        );
        assert_eq!(saved.cells[1].unfinished_search(Lang::En), "the search is unfinished.");
    }
}
