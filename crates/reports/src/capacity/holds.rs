//! What the holds of a capacity search mean for its answers and for the lease.

use results::capacity::demand::Demand;
use results::metrics::bottleneck::Bottleneck;
use results::run::capacity::Outlasting;
use results::run::scenario::search::{LeaseTerms, Searched, Settings};
use results::run::wording::{duration, percentage, setting};
use results::run::{CellResult, GateOutcome};
use results::stats::rule_of_three;
use text::lang::{Lang, tr};

use crate::capacity::answer::Answer;
use crate::statement::{Kind, Statement};

/// A smaller share of the holds is not given as a number.
const NEGLIGIBLE: f64 = 1e-6;

pub(super) fn statements<'r>(
    answer: &Answer<'_>,
    cell: &'r CellResult,
    settings: &Settings,
    lang: Lang,
) -> Vec<Statement<'r>> {
    let lease =
        lease(answer, cell, settings, lang).map(|it| Statement::clause(Kind::Advice, cell, it));
    work(answer, cell, lang).into_iter().chain(lease).collect()
}

/// What the capacity assumes about the work under the lock.
fn work<'r>(answer: &Answer<'_>, cell: &CellResult, lang: Lang) -> Option<Statement<'r>> {
    let demand = Demand::of(&cell.head);
    let option = demand.work_option;
    if answer.found.rate <= 0.0 {
        return None;
    }
    if !demand.has_constant_work() {
        let mean = duration(demand.mean_work_us());
        let sentence = tr!(
            lang,
            "The work in a hold has a mean of {mean}.",
            "每次持锁的业务处理平均为 {mean}。"
        );
        return demand.work_varies().then(|| Statement::new(Kind::Assumption, sentence));
    }

    let sentence = tr!(
        lang,
        "This assumes that every hold takes equally long; holds that vary lower the capacity.",
        "以上结果假设每次持锁的时间都相同；持锁时间有波动时容量会更低。"
    );
    let example = format!("`{option}: {{ p50: 16ms, p99: 80ms }}`");
    let remedy = tr!(
        lang,
        "State holds that vary as in {example}.",
        "有波动的持锁时间请按 {example} 的形式填写。"
    );
    let could_reverse = answer.outcome() == Some(GateOutcome::Pass)
        && answer.found.limited_by == Bottleneck::HotKey;
    let kind = if could_reverse { Kind::Caveat } else { Kind::Assumption };
    Some(Statement::new(kind, sentence).with_evidence([remedy]))
}

fn lease(
    answer: &Answer<'_>,
    cell: &CellResult,
    settings: &Settings,
    lang: Lang,
) -> Option<String> {
    let advice = answer.found.lease.as_ref()?;
    let Some(terms) = LeaseTerms::of_cell(&cell.head, settings.cells.get(&cell.head.id)?) else {
        return Some(tr!(
            lang,
            "a lease that an earlier version suggested may be too short; a new search sizes it again.",
            "旧版本建议的租约可能过短；请重新搜索以再次估算。"
        ));
    };

    let length = duration(advice.lease_us);
    let pause = setting(settings.pause_us);
    let option = terms.option.map_or_default(|it| tr!(lang, " (`{it}`)", "（`{it}`）"));
    let outlasting = advice.outlasting.map(|shares| {
        let sentence = match recorded_holds(cell) {
            Some(count) => outlasting_in_sample(shares, count, lang),
            None => outlasting(shares, lang),
        };
        lang.space().to_owned() + &sentence
    });
    let clause = tr!(
        lang,
        "a lease of {length}{option} covers the measured holds and a {pause} pause; \
         a crashed holder then blocks its key for up to about that lease.",
        "{length} 的租约{option}可覆盖实测持锁时间和 {pause} 的暂停；持锁者崩溃后，\
         该键最长约有一个租约的时间不可用。"
    );
    Some(clause + &outlasting.unwrap_or_default())
}

/// The number of rows from which `cell` has its holds; `None` if its scenario states their distribution.
fn recorded_holds(cell: &CellResult) -> Option<u64> {
    let Searched { logged_work, traffic, .. } = Searched::of_cell(&cell.head);
    Some(logged_work.and(traffic)?.recording()?.rows)
}

/// A sample of `count` holds tells nothing about rarer ones.
fn outlasting_in_sample(shares: Outlasting, count: u64, lang: Lang) -> String {
    let bound = percentage(rule_of_three(count));
    let lease = setting(shares.scenario_lease_us);
    if shares.scenario <= 0.0 {
        return tr!(
            lang,
            "None of the {count} recorded holds outlasts it, or the scenario's {lease}, but up to \
             {bound} of all holds may.",
            "记录的 {count} 次持锁都没有超过该租约或场景中的 {lease} 租约，但全部持锁中最多可能有 \
             {bound} 超过。"
        );
    }

    let scenario = percentage(shares.scenario);
    tr!(
        lang,
        "None of the {count} recorded holds outlasts it, but up to {bound} of all holds may; \
         {scenario} outlast the scenario's {lease}.",
        "记录的 {count} 次持锁都没有超过该租约，但全部持锁中最多可能有 {bound} 超过；\
         超过场景中 {lease} 租约的比例为 {scenario}。"
    )
}

fn outlasting(shares: Outlasting, lang: Lang) -> String {
    let share = |share: f64| match share {
        ..=0.0 => "0%".to_owned(),
        ..NEGLIGIBLE => lang.pick("under one in a million", "不到百万分之一").to_owned(),
        _ => percentage(share),
    };
    let lease = setting(shares.scenario_lease_us);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_supports_no_claim_about_rarer_holds() {
        let mut shares = Outlasting { scenario_lease_us: 1e7, scenario: 0.0, suggested: 0.0 };
        assert_eq!(
            outlasting_in_sample(shares, 115, Lang::En),
            "None of the 115 recorded holds outlasts it, or the scenario's 10s, but up to 2.61% of all \
             holds may."
        );

        shares.scenario = 0.05;
        let sentence = outlasting_in_sample(shares, 115, Lang::En);
        assert!(sentence.ends_with("may; 5.00% outlast the scenario's 10s."), "{sentence}");
    }
}
