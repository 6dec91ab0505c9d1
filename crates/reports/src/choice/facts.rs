//! What the parts of the answer read from a run, and the names that they share.

use itertools::Itertools as _;
use results::choice::cell_of;
use results::metrics::impact::Impact;
use results::run::choice::{Assessment, Choice};
use results::run::scenario::choice::{ChoiceSettings, ChoiceTest, Deployment, Incident};
use results::run::{CellResult, RunResult, wording};
use text::lang::{Lang, tr};

pub(crate) struct Facts<'r> {
    pub(super) run: &'r RunResult,
    pub(crate) settings: &'r ChoiceSettings,
    pub(crate) choice: &'r Choice,
    pub(super) lang: Lang,
}

impl<'r> Facts<'r> {
    pub(crate) fn of(run: &'r RunResult, lang: Lang) -> Option<Self> {
        let settings = run.scenario.choose.as_ref()?;
        Some(Self { run, settings, choice: run.choice.as_ref()?, lang })
    }

    /// The cell in which `strategy` takes `test`, also if it did not run.
    pub(super) fn cell(&self, strategy: &str, test: ChoiceTest) -> Option<&'r CellResult> {
        cell_of(self.run, strategy, test)
    }

    pub(super) fn deployment(&self, strategy: &str) -> Option<&Deployment> {
        self.settings.candidates.iter().find(|it| it.strategy == strategy)
    }

    /// Whether `strategy` is meant to keep a second holder out.
    pub(super) fn is_lock(&self, strategy: &str) -> bool {
        self.deployment(strategy).is_none_or(|it| it.lock_free.is_none())
    }

    /// The candidate whose label is `strategy`.
    pub(super) fn candidate(&self, strategy: Option<&String>) -> Option<&Assessment> {
        self.choice.candidates.iter().find(|it| Some(&it.strategy) == strategy)
    }

    /// The candidates that the answer may recommend.
    pub(super) fn listed(&self) -> impl Iterator<Item = &Assessment> {
        self.choice.candidates.iter().filter(|it| self.settings.may_recommend(&it.strategy))
    }

    /// The candidates that the answer recommends: one, or without gates up to two.
    pub(super) fn picks(&self) -> Vec<&Assessment> {
        let names = [&self.choice.recommended, &self.choice.if_second_holder_is_tolerable];
        names.into_iter().dedup().filter_map(|name| self.candidate(name.as_ref())).collect()
    }

    /// The incidents in which the overlapping holds of `strategy` satisfy `wanted`.
    pub(super) fn incidents_with(
        &self,
        strategy: &str,
        wanted: impl Fn(Impact) -> bool,
    ) -> Vec<Incident> {
        let shows =
            |test| self.cell(strategy, test).and_then(CellResult::causes).is_some_and(&wanted);
        if !self.is_lock(strategy) {
            return Vec::new();
        }
        let incidents = Incident::ALL.into_iter();
        incidents
            .filter(|it| shows(ChoiceTest::Held(*it)) || shows(ChoiceTest::Traffic(*it)))
            .collect()
    }

    /// The load of `test`: a rate if it is constant, and otherwise a multiple of the user's load.
    pub(crate) fn load(&self, test: ChoiceTest) -> String {
        if let ChoiceTest::FewerKeys(divisor) = test {
            return tr!(self.lang, "the load of 1/{divisor} of the keys", "1/{divisor} 的键的负载");
        }
        let factor = test.load_factor();
        let is_constant = self.run.cells.first().is_some_and(|cell| cell.head.has_steady_load());
        wording::load(factor * self.settings.rate, (!is_constant).then_some(factor))
    }

    /// The SLO, such as `p99 within 200ms`, if there is one.
    pub(crate) fn slo(&self) -> Option<String> {
        let percentile = &self.settings.percentile;
        let limit = wording::setting(self.settings.slo_us?);
        Some(tr!(self.lang, "{percentile} within {limit}", "{percentile} 不超过 {limit}"))
    }

    pub(super) const fn incident_name(&self, incident: Incident) -> &'static str {
        match incident {
            Incident::HolderCrash => self.lang.pick("holder crash", "持锁者崩溃"),
            Incident::HolderPause => self.lang.pick("holder pause", "持锁者暂停"),
            Incident::LeaderIsolated => self.lang.pick("leader isolated", "主节点隔离"),
            Incident::BackToBack => self.lang.pick("isolated repeatedly", "连续隔离"),
            Incident::LeaderCrash => self.lang.pick("leader crash", "主节点崩溃"),
            Incident::Restart => self.lang.pick("full restart", "全部重启"),
        }
    }

    pub(super) fn incident_names(&self, incidents: &[Incident]) -> String {
        incidents.iter().map(|it| self.incident_name(*it)).join(self.lang.pick(", ", "、"))
    }

    /// The incident or the load of the cell with this `id`.
    pub(super) fn condition(&self, id: &str) -> &'static str {
        let cell = self.run.cells.iter().find(|cell| cell.head.id == id);
        let test = cell.and_then(|cell| cell.head.options.choose);
        match test.and_then(ChoiceTest::incident) {
            Some(incident) => self.incident_name(incident),
            None if test == Some(ChoiceTest::TwiceTheLoad) => {
                self.lang.pick("twice the load", "两倍负载")
            }
            None => self.lang.pick("no fault", "无故障"),
        }
    }
}
