//! The advice to split the hottest keys of a capture.

use itertools::Itertools as _;
use results::run::capacity::{Sizing, Split};
use results::run::wording::{load, whole_percent};
use text::lang::{Lang, tr};

/// How the keys of `splits` are split, as the object of "split".
pub(super) fn describe(splits: &[Split], lang: Lang) -> String {
    let describe = |Split { family, segments, .. }: &Split| {
        let most = segments.iter().max().copied().unwrap_or(1);
        match segments.len() {
            1 => tr!(
                lang,
                "the hottest key of `{family}` into {most} locks",
                "`{family}` 最热的键拆成 {most} 把锁"
            ),
            keys => tr!(
                lang,
                "the {keys} hottest keys of `{family}` into up to {most} locks each",
                "`{family}` 最热的 {keys} 个键各拆成最多 {most} 把锁"
            ),
        }
    };
    splits.iter().map(describe).join(lang.pick(", and ", "，把 "))
}

/// The advice to make the splits of `sizing`, which have this `status`, or to shorten the holds instead.
pub(super) fn advice(sizing: &Sizing, status: &str, clients: &str, lang: Lang) -> Vec<String> {
    let target = load(sizing.rate, sizing.scale);
    let which = describe(&sizing.splits, lang);
    let holds = sizing.splits.iter().map(|Split { family, hold_share, .. }| {
        let share = whole_percent(*hold_share);
        tr!(lang, "`{family}` for {share} of the time", "`{family}` 的持锁时间缩短到 {share}")
    });
    let holds = holds.collect_vec().join(lang.pick(", and ", "，把 "));
    let setting = sizing
        .splits
        .iter()
        .map(|Split { family, segments, .. }| format!("`segments: {segments:?}` (`{family}`)"));
    let setting = setting.collect_vec().join(lang.pick(", ", "、"));
    vec![
        tr!(
            lang,
            "For {target}, split {which} ({status}).",
            "{target} 需要把 {which}（{status}）。"
        ),
        tr!(
            lang,
            "If a key cannot be split, hold {holds} that it takes now (extrapolated, not verified).",
            "如果键无法拆分，可把 {holds}（外推，未经验证）。"
        ),
        tr!(
            lang,
            "To replay the split, set {setting} in the `families` of lock-only{clients}.",
            "如需回放拆分后的效果，请在 lock-only 的 `families` 中设置 {setting}{clients}。"
        ),
    ]
}
