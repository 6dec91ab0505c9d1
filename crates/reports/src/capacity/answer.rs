//! States the capacity of one cell, whether that is enough, and what limited it.

mod sample;

use history::arrivals::traffic::Traffic;
use history::arrivals::visits::VISITS_MAX;
use history::http::hold::TracedHold;
use results::run::GateOutcome;
use results::run::capacity::{Bottleneck, Capacity};
use results::run::scenario::search::{Searched, Settings};
use results::run::wording::{DASH, multiple, setting, whole_percent};
use text::lang::{Lang, tr};

use crate::capacity::answer::sample::Sample;
use crate::capacity::sizing::bottleneck;

/// A search with this share of the most arrivals that a trial can have was limited by that number.
const NEARLY_ALL: f64 = 0.99;
/// Keeps a round value from being rounded further by the error of a division.
const TOLERANCE: f64 = 1e-9;

/// A finished search. Its loads are multiples if it has a replay or a crowd, and otherwise rates.
pub(crate) struct Answer<'r> {
    pub(crate) found: &'r Capacity,
    pub(crate) traffic: Option<Traffic>,
    /// The target, or else the replay or the crowd as the scenario states it.
    pub(crate) need: Option<f64>,
    /// The mean rate below which the rebuilds of a cache should miss the SLO; otherwise 0.
    pub(crate) lowest_rate: f64,
    /// Whether the search found where requests begin to queue, because the user gave no SLO.
    pub(crate) is_slo_assumed: bool,
}

impl<'r> Answer<'r> {
    pub(crate) fn new(found: &'r Capacity, searched: Searched, settings: &Settings) -> Self {
        let stated = searched.traffic.as_ref().map(Traffic::mean_rate);
        let need = searched.target_rate(settings).or(stated);
        let need = need.map(|rate| searched.scale_at(rate).unwrap_or(rate));
        Self {
            found,
            traffic: searched.traffic,
            need,
            lowest_rate: 0.0,
            is_slo_assumed: settings.is_slo_assumed,
        }
    }

    /// The load that has this mean `rate`.
    pub(crate) fn load(&self, rate: f64) -> f64 {
        self.traffic.as_ref().map_or(rate, |traffic| traffic.scale_at(rate))
    }

    pub(crate) const fn unit(&self) -> &'static str {
        if self.traffic.is_some() { "x" } else { "/s" }
    }

    /// Whether the lock takes what is needed. A limit of the test set-up is none of the lock.
    pub(crate) fn outcome(&self) -> Option<GateOutcome> {
        let Capacity { rate, at_least, limited_by, .. } = *self.found;
        let (low, high) = self.interval();
        let has_failed = match self.need {
            _ if rate <= 0.0 && limited_by == Bottleneck::Violation => true,
            _ if self.is_misread() => false,
            _ if self.is_slo_assumed => return None,
            _ if rate <= 0.0 => true,
            _ if self.is_need_too_low() => false,
            Some(need) if low >= need || self.needed_workers().is_some() => {
                return Some(GateOutcome::Pass);
            }
            need => need? >= high.unwrap_or(f64::INFINITY),
        };
        Some(if has_failed && !at_least { GateOutcome::Fail } else { GateOutcome::NoData })
    }

    fn is_misread(&self) -> bool {
        self.traffic.as_ref().and_then(Traffic::misreading).is_some()
    }

    pub(super) fn is_need_too_low(&self) -> bool {
        self.need.is_some_and(|need| need < self.load(self.lowest_rate))
    }

    /// A clause with the lower limit of a cache, if it has one.
    pub(super) fn lower_limit(&self, lang: Lang) -> Option<String> {
        let amount = self.amount(self.load(self.lowest_rate), lang);
        (self.lowest_rate > 0.0).then(|| tr!(
            lang,
            "by calculation, too many reads meet a rebuild below {amount}, so less load was not searched.",
            "按计算，低于 {amount} 时遇到重建的读请求比例过高，因此未搜索更低的负载。"
        ))
    }

    /// The workers with which a run took the target, if that needed no other change.
    fn needed_workers(&self) -> Option<u32> {
        let sizing = self.found.target.as_ref().filter(|it| it.verified && it.attempts > 0)?;
        let has_same_keys = sizing.keys == Some(self.found.probes.first()?.spec.keys);
        (has_same_keys && sizing.shorter_hold.is_none()).then_some(sizing.workers)
    }

    /// The loads that passed and failed.
    pub(super) fn measured(&self) -> (f64, Option<f64>) {
        (self.load(self.found.rate), self.found.high.map(|high| self.load(high)))
    }

    /// The loads between which the capacity lies. For a log, they include the error of its sample.
    fn interval(&self) -> (f64, Option<f64>) {
        self.sample().map_or_else(|| self.measured(), Sample::interval)
    }

    /// What its log leaves open, if it replayed one and found the limit of the lock.
    pub(super) fn sample(&self) -> Option<Sample> {
        let (low, high) = self.measured();
        let window = self.traffic.as_ref().filter(|_| low > 0.0 && !self.found.at_least)?.span();
        Some(Sample::new((low, high?), self.found.sampling_error?, window))
    }

    /// The load that passed, as it is shown.
    pub(crate) fn estimate(&self) -> f64 {
        self.rounded(self.measured()).0
    }

    /// Rounds two loads outwards at the first digit of their distance, but to two digits or more, and never
    /// across the need.
    fn rounded(&self, (low, high): (f64, Option<f64>)) -> (f64, Option<f64>) {
        let Some(high) = high.filter(|high| low > 0.0 && *high > low) else { return (low, high) };

        let step = 10_f64.powf((high - low).clamp(low / 100.0, low / 10.0).log10().floor());
        let below = (low / step + TOLERANCE).floor() * step;
        let above = (high / step - TOLERANCE).ceil() * step;
        match self.need {
            Some(need) if below < need && need <= low => (need, Some(above)),
            Some(need) if high <= need && need < above => (below, Some(need)),
            _ => (below, Some(above)),
        }
    }

    /// The range in which the capacity lies, such as `170–190/s`.
    pub(crate) fn range(&self) -> String {
        let unit = self.unit();
        match self.rounded(self.interval()) {
            _ if self.is_misread() => DASH.to_owned(),
            (..=0.0, high) => format!("<{}{unit}", multiple(high.unwrap_or_default())),
            (low, Some(high)) if !self.found.at_least => {
                format!("{}–{}{unit}", multiple(low), multiple(high))
            }
            (low, _) => format!("≥{}{unit}", multiple(low)),
        }
    }

    /// Says what the lock `name` takes, against the need.
    pub(crate) fn sentence(&self, name: &str, lang: Lang) -> String {
        let (low, high) = self.rounded(self.measured());
        if low <= 0.0 {
            let least = self.amount(high.unwrap_or_default(), lang);
            return if self.found.limited_by == Bottleneck::Violation {
                tr!(
                    lang,
                    "{name} has violations even at {least}.",
                    "{name} 低至 {least} 仍有违规。"
                )
            } else {
                tr!(
                    lang,
                    "{name} misses the SLO even at {least}.",
                    "{name} 低至 {least} 仍未达到 SLO。"
                )
            };
        }

        let amount = self.amount(low, lang);
        let range = self.range();
        let takes = if self.found.at_least || high.is_none() {
            tr!(lang, "{name} takes at least {amount}", "{name} 至少可承受 {amount}")
        } else {
            tr!(
                lang,
                "{name} takes about {amount} ({range})",
                "{name} 可承受约 {amount}（{range}）"
            )
        };
        let Some(need) = self.need.map(|need| multiple(need) + self.unit()) else {
            return takes + lang.stop();
        };
        match (self.outcome(), self.needed_workers()) {
            (_, Some(count)) => tr!(
                lang,
                "{takes}, and with {count} workers the {need} that you need.",
                "{takes}；使用 {count} 个 worker 时可承受你需要的 {need}。"
            ),
            _ if self.is_need_too_low() => tr!(
                lang,
                "{takes}, but may miss the SLO at only {need}.",
                "{takes}，但负载只有 {need} 时可能达不到 SLO。"
            ),
            (Some(GateOutcome::NoData), _) if self.found.at_least => tr!(
                lang,
                "{takes}; the test set-up could not reach the {need} that you need.",
                "{takes}；测试环境达不到你需要的 {need}。"
            ),
            (Some(GateOutcome::NoData), _) => tr!(
                lang,
                "{takes}, and the {need} that you need is within that range.",
                "{takes}，你需要的 {need} 落在该范围之内。"
            ),
            _ => tr!(lang, "{takes}, and you need {need}.", "{takes}，而你需要 {need}。"),
        }
    }

    pub(super) fn amount(&self, load: f64, lang: Lang) -> String {
        let load = multiple(load);
        match self.traffic {
            None => format!("{load}/s"),
            Some(Traffic::Replay(_)) => tr!(lang, "{load} times this traffic", "{load} 倍的该流量"),
            Some(Traffic::Crowd(_)) => tr!(lang, "{load} times this crowd", "{load} 倍的这批用户"),
        }
    }

    /// A clause that names the bottleneck.
    pub(crate) fn limit(&self, lang: Lang) -> String {
        let found = self.found;
        let arrivals = self.traffic.as_ref().map_or(0.0, |it| it.at_rate(found.rate).arrivals());
        let log = self.traffic.as_ref().and_then(Traffic::recording);
        let log = log.filter(|log| log.families.len() <= 1);
        let hottest = log.and_then(|log| Some(log.hottest? as f64 / log.rows as f64));

        let limit = match (found.limited_by, &found.hold, hottest.map(whole_percent)) {
            _ if found.high.is_none() && arrivals >= NEARLY_ALL * VISITS_MAX as f64 => {
                tr!(lang, "the most arrivals that a trial can have", "单轮请求数的上限")
            }
            (Bottleneck::Slo, ..) => {
                return tr!(lang, "no bottleneck was measured.", "未测到瓶颈。");
            }
            (Bottleneck::HotKey, Some(hold), _) => lock_name(hold, lang),
            (Bottleneck::HotKey, _, Some(share)) => tr!(
                lang,
                "the hottest key; the log's top key has {share} of the requests",
                "热点键；日志中最热的键占 {share} 的请求"
            ),
            (other, ..) => bottleneck(other, lang).to_owned(),
        };
        tr!(lang, "the rate is limited by {limit}.", "瓶颈是{limit}。")
    }

    /// What a multiple of 1 is.
    pub(super) fn scale(&self, lang: Lang) -> Option<String> {
        Some(match self.traffic.as_ref()? {
            Traffic::Crowd(crowd) => {
                let users = crowd.users;
                let time = setting(crowd.within_ms as f64 * 1e3);
                match crowd.within_ms {
                    0 => {
                        tr!(lang, "1x is {users} users at once.", "1x 为 {users} 个用户同时到达。")
                    }
                    _ => tr!(
                        lang,
                        "1x is {users} users within {time}.",
                        "1x 为 {time} 内 {users} 个用户。"
                    ),
                }
            }
            Traffic::Replay(replay) => {
                let peak = replay.recording.peak;
                let stated = replay.scale;
                let unscaled = if stated.total_cmp(&1.0).is_eq() {
                    String::new()
                } else {
                    tr!(lang, " before `scale: {stated}x`", "（未乘 `scale: {stated}x`）")
                };
                tr!(
                    lang,
                    "1x is the log itself{unscaled}, with a peak of {peak}/s.",
                    "1x 为日志本身{unscaled}，峰值为 {peak}/s。"
                )
            }
        })
    }
}

pub(super) fn lock_name(hold: &TracedHold, lang: Lang) -> String {
    match &hold.key {
        Some(key) => tr!(lang, "the lock `{key}`", "锁 `{key}`"),
        None => lang.pick("a lock in the database", "数据库中的锁").to_owned(),
    }
}

#[cfg(test)]
mod tests;
