//! What the holds of a capacity search mean for its answers and for the lease.

use crate::capacity::Settings;
use crate::capacity::demand::Demand;
use crate::capacity::lease::LeaseTerms;
use crate::run::capacity::{Capacity, Outlasting};
use crate::run::cell::CellHead;
use crate::run::wording::{duration, percentage};
use crate::text::lang::{Lang, tr};

/// A smaller share of the holds is not given as a number.
const NEGLIGIBLE: f64 = 1e-6;

/// Collects the cells of a run, so that those with the same advice share a sentence.
#[derive(Default)]
pub(super) struct Holds {
    /// The option of the first workload whose work is constant.
    constant_option: Option<&'static str>,
    leases: Vec<Lease>,
    /// Whether an earlier version saved a lease without its terms.
    has_outdated: bool,
}

/// A suggested lease, and the strategies that need it.
struct Lease {
    length: String,
    /// The sentence on the holds that outlast it, if they vary.
    outlasting: Option<String>,
    strategies: Vec<String>,
}

impl Holds {
    pub(super) fn add(
        &mut self,
        found: &Capacity,
        head: &CellHead,
        settings: &Settings,
        lang: Lang,
    ) {
        let demand = Demand::of(head);
        if found.rate > 0.0 && demand.has_constant_work() {
            self.constant_option.get_or_insert(demand.work_option);
        }

        let Some(shape) = settings.cells.get(&head.id) else { return };
        let Some(terms) = LeaseTerms::of_cell(head, shape) else {
            self.has_outdated |= found.lease.is_some();
            return;
        };

        let Some(advice) = &found.lease else { return };
        let length = duration(advice.lease_us);
        let outlasting = advice.outlasting.map(|shares| outlasting(shares, lang));
        let label = head.strategy_label();
        let strategy = match terms.option {
            Some(option) => tr!(lang, "{label} (`{option}`)", "{label}（`{option}`）"),
            None => label.to_owned(),
        };
        match self.leases.iter_mut().find(|it| it.length == length && it.outlasting == outlasting) {
            Some(known) if known.strategies.contains(&strategy) => {}
            Some(known) => known.strategies.push(strategy),
            None => self.leases.push(Lease { length, outlasting, strategies: vec![strategy] }),
        }
    }

    pub(super) fn sentences(self, lang: Lang, pause_us: f64) -> Vec<String> {
        let mut lines = Vec::from_iter(self.constant_option.map(|option| {
            let setting = format!("`{option}: {{ p50: 16ms, p99: 80ms }}`");
            tr!(
                lang,
                "This assumes that every hold takes equally long. Holds that vary lower the capacity; \
                 state yours as in {setting}.",
                "以上结果假设每次持锁的时间都相同。持锁时间有波动时容量会更低；\
                 请按 {setting} 的形式填写实际值。"
            )
        }));

        let pause = duration(pause_us);
        for Lease { length, outlasting, strategies } in self.leases {
            let names = lang.list(&strategies.iter().map(String::as_str).collect::<Vec<_>>());
            lines.push(tr!(
                lang,
                "A lease of {length} covers the measured holds and a {pause} pause for {names}; \
                 a crashed holder then blocks its key for up to about that lease.",
                "{names}：{length} 的租约可覆盖实测持锁时间和 {pause} 的暂停；持锁者崩溃后，\
                 该键最长约有一个租约的时间不可用。"
            ));
            lines.extend(outlasting);
        }
        if self.has_outdated {
            lines.push(tr!(
                lang,
                "A lease that an earlier version suggested may be too short; resume the search to \
                 size it again.",
                "旧版本建议的租约可能过短；请继续该搜索以重新估算。"
            ));
        }
        lines
    }
}

fn outlasting(shares: Outlasting, lang: Lang) -> String {
    let share = |share: f64| match share {
        ..=0.0 => "0%".to_owned(),
        ..NEGLIGIBLE => lang.pick("under one in a million", "不到百万分之一").to_owned(),
        _ => percentage(share),
    };
    let lease = duration(shares.scenario_lease_us);
    if shares.scenario.max(shares.suggested) < NEGLIGIBLE {
        return tr!(
            lang,
            "Under one in a million holds would outlast it, or the scenario's {lease}.",
            "持锁时间超过该租约或场景中 {lease} 租约的比例不到百万分之一。"
        );
    }

    let scenario = share(shares.scenario);
    let suggested = share(shares.suggested);
    tr!(
        lang,
        "The share of holds that outlast it is {suggested}; with the scenario's {lease}, it is {scenario}.",
        "持锁时间超过该租约的比例为 {suggested}，超过场景中 {lease} 租约的比例为 {scenario}。"
    )
}
