use results::advice::sample::advised_run;
use text::lang::Lang;

use super::saved_trials::conclusion;

#[test]
fn each_remedy_is_told_with_its_settings_and_its_effect() {
    let english = conclusion(&advised_run(), Lang::En).replace('\n', " ");
    let places = [
        "`segments: 4` in seckill raised the share served in time from 50.0% to 100.0%.",
        "Also helped: `work: 2ms` in seckill, with 85.0% in time.",
        "Unclear: `retry: { fixed: 1ms }` in redis-lua",
        "Did not help: `clients: { workers: 32 }`, with 50.0% in time.",
        "Rejected: `strategies: [redisson-fair]` brought a violation (oversell)",
    ]
    .map(|words| english.find(words).unwrap_or_else(|| panic!("{words}: {english}")));
    assert!(places.is_sorted(), "{english}");

    assert!(conclusion(&advised_run(), Lang::Zh).contains("从 50.0% 提高到 100.0%"));
}
