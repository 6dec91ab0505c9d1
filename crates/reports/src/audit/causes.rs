//! Groups the findings of one lock by their cause.

use itertools::Itertools as _;
use results::audit::advice::cause::Cause as Caller;
use results::audit::grouping::{is_remote, mistakes};
use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;
use results::audit::{Finding, LOAD};
use text::audit::{Code, sentences};
use text::lang::{Lang, tr};

use crate::audit::entry::{Entry, Fact};

/// One mistake, with the properties that it breaks.
pub(crate) struct Cause {
    /// The indices of its defects in the entries of its lock, the worst first.
    pub(crate) failed: Vec<usize>,
    /// The indices of the entries that could not be tested because of this cause.
    pub(crate) skipped: Vec<usize>,
    /// The worst consequence that needs no coincidence, if it has one.
    pub(crate) consequence: Consequence,
    /// Whether it fails the audit.
    pub(crate) fails: bool,
    /// Whether all its defects need a coincidence.
    pub(crate) is_remote: bool,
    /// The name of the mistake, with its id.
    pub(crate) title: String,
    pub(crate) facts: Vec<Fact>,
}

/// The causes of the defects in `entries`, worst first. Those that need a coincidence come last.
pub(super) fn causes(entries: &[Entry], lang: Lang) -> Vec<Cause> {
    let finding = |index: &usize| &entries[*index].finding;
    let groups = mistakes(&entries.iter().map(|entry| &entry.finding).collect_vec());

    // If a property has several causes, what it kept from being tested goes to the first.
    let mut untested = entries.iter().positions(|entry| premise(entry).is_some()).collect_vec();
    let cause = |failed: Vec<usize>| {
        let is_premise_of = |index: &mut usize| {
            let premise = premise(&entries[*index]);
            failed.iter().any(|member| Some(&*finding(member).property) == premise)
        };
        let skipped = untested.extract_if(.., is_premise_of).collect();
        Cause::new(entries, failed, skipped, lang)
    };
    groups.into_iter().map(cause).collect()
}

impl Cause {
    fn new(entries: &[Entry], failed: Vec<usize>, skipped: Vec<usize>, lang: Lang) -> Self {
        let members = failed.iter().map(|index| &entries[*index]).collect_vec();
        let first = members[0];
        let affected = failed.iter().chain(&skipped).map(|index| &entries[*index]);
        let names = members.iter().map(|entry| &*entry.finding.property).unique().join(", ");
        // The advice for the load only refers to the other defects.
        let advised =
            members.iter().filter(|entry| members.len() == 1 || entry.finding.property != LOAD);
        let fixes =
            advised.filter_map(|entry| entry.advice.as_ref()).map(|advice| advice.fix.of(lang));
        let cause = match &first.advice {
            Some(advice) => {
                Fact::new(lang.pick("Usual cause", "常见原因"), [advice.cause.of(lang)])
            }
            None => Fact::new(lang.pick("Cause", "原因"), [unexplained(&first.finding, lang)]),
        };
        let mistake = first.advice.as_ref().map_or(Caller::Unknown, |advice| advice.id);
        let heading = mistake.heading(lang);
        let id = mistake.id();
        let facts = [
            Fact::new(lang.pick("Consequence", "后果"), impacts(&members, lang)),
            Fact::new(lang.pick("Breaks", "破坏的性质"), [names]),
            cause,
            Fact::new(first.fix_label(lang), fixes.unique()),
            Fact::new(lang.pick("Not tested", "未测试"), not_tested(entries, &skipped, lang)),
            Fact::new(lang.pick("Gate", "门禁"), standings(&affected.clone().collect_vec(), lang)),
        ];

        let everyday = members.iter().find(|entry| !is_remote(&entry.finding));
        Self {
            consequence: everyday
                .unwrap_or(&first)
                .finding
                .consequence
                .unwrap_or(Consequence::Unsafe),
            fails: affected.clone().any(|entry| entry.finding.fails()),
            is_remote: members.iter().all(|entry| is_remote(&entry.finding)),
            title: tr!(lang, "{heading} ({id})", "{heading}（{id}）"),
            facts: facts.into_iter().filter(|fact| !fact.texts.is_empty()).collect(),
            failed,
            skipped,
        }
    }

    /// Its CSS class.
    pub(crate) const fn status(&self) -> &'static str {
        if self.fails { "violated" } else { "none" }
    }
}

/// The impact of the worst of `members`, and of each milder one that is easier to trigger.
fn impacts(members: &[&Entry], lang: Lang) -> Vec<String> {
    let mut easiest = None;
    let mut impacts = Vec::new();
    for entry in members {
        if easiest.is_none() || entry.finding.trigger < easiest {
            easiest = entry.finding.trigger;
            impacts.extend(entry.impact(lang));
        }
    }
    impacts
}

/// The property whose defect has kept `entry` from being tested.
fn premise(entry: &Entry) -> Option<&str> {
    let ending = entry.finding.messages.last().map(|message| message.code);
    entry
        .obstacle()
        .or_else(|| (ending == Some(Code::NeverEnded)).then_some(PropertyId::LeaseEnds.name()))
}

/// What is known of a defect that no cause fits.
fn unexplained(finding: &Finding, lang: Lang) -> String {
    let shown = finding.messages.iter().rposition(|message| message.code != Code::UntilLeaseEnds);
    let ending = sentences(&finding.messages[shown.unwrap_or_default()..], lang);
    tr!(lang, "Unknown; see the timeline. {ending}", "未知，请查看时间线。{ending}")
}

fn not_tested(entries: &[Entry], skipped: &[usize], lang: Lang) -> Vec<String> {
    let skipped = skipped.iter().map(|index| &entries[*index]);
    let sentence = |premise: &str| {
        let own = skipped.clone().filter(|entry| self::premise(entry) == Some(premise));
        let names = lang.list(&own.map(|entry| &*entry.finding.property).collect_vec());
        tr!(lang, "{names}, because {premise} has a defect.", "{names}，因为 {premise} 存在缺陷。")
    };
    skipped.clone().filter_map(premise).unique().map(sentence).collect()
}

/// How `entries` stand against the scenario's `accept`, the baseline and the threshold.
fn standings(entries: &[&Entry], lang: Lang) -> Vec<String> {
    let standings = entries.iter().map(|entry| entry.standing(lang)).collect_vec();
    if let Ok(common) = standings.iter().all_equal_value() {
        return common.iter().cloned().collect();
    }

    let line = |standing: &Option<String>| {
        let own = entries.iter().zip(&standings).filter(|(_, own)| *own == standing);
        let names = lang.list(&own.map(|(entry, _)| &*entry.finding.property).collect_vec());
        let standing =
            standing.as_deref().unwrap_or(lang.pick("fails the audit", "导致审计不通过"));
        [&names, standing].join(lang.colon())
    };
    standings.iter().unique().map(line).collect()
}
