//! The table of a profile, with a row for each family.

use history::arrivals::profile::{Client, Doubt, Durations, LockFamily, Profile};
use results::run::wording::{DASH, duration, number, setting, whole_percent};
use text::lang::{Lang, tr};

use crate::summary::sheet::Sheet;

/// The most families that a report for people has.
pub(super) const FAMILIES_MAX: usize = 20;
/// With fewer durations, the 99th percentile is merely the longest.
const P99_SAMPLES: u64 = 100;

pub(super) fn of(profile: &Profile, lang: Lang) -> Sheet {
    let head = [
        lang.pick("lock", "锁"),
        lang.pick("client", "客户端"),
        lang.pick("requests/s", "请求/秒"),
        lang.pick("keys", "键数"),
        lang.pick("hold p50", "持锁 p50"),
        lang.pick("hold p99", "持锁 p99"),
        lang.pick("wait p50", "等待 p50"),
        lang.pick("wait p99", "等待 p99"),
        lang.pick("gave up", "放弃"),
        lang.pick("hottest key busy", "最热键占用率"),
        lang.pick("lease", "租约"),
        lang.pick("neared it", "接近租约"),
        lang.pick("outlasted it", "超过租约"),
    ];
    let rows = profile.families.iter().take(FAMILIES_MAX).map(|family| row(family, lang));
    let groups = vec![(String::new(), rows.collect())];
    Sheet { head: head.map(str::to_owned).into(), words: 2, groups }
}

fn row(family: &LockFamily, lang: Lang) -> Vec<String> {
    let at_least = if family.doubt == Some(Doubt::LocalQueue) { "≥" } else { "" };
    let at_most = if family.doubt == Some(Doubt::Retries) { "≤" } else { "" };
    let [hold_p50, hold_p99] = percentiles(family.hold, "");
    let [wait_p50, wait_p99] = percentiles(family.wait, at_least);
    let of_holds = |count: u64| family.hold.map(|_| count.to_string());

    let lease = family.lease_ms.map(|lease_ms| setting(lease_ms as f64 * 1e3));
    let lease = match lease {
        Some(lease) if family.is_renewed => tr!(lang, "{lease}, renewed", "{lease}，续期"),
        Some(lease) => lease,
        None => lang.pick("none seen", "未见").to_owned(),
    };

    let mut cells = [
        Some(family.key.clone()),
        Some(client(family, lang)),
        Some(format!("{at_most}{}", number(family.rate))),
        Some(family.keys.to_string()),
        hold_p50,
        hold_p99,
        wait_p50,
        wait_p99,
        Some(format!("{at_least}{at_most}{}", family.gave_up)),
        family.hottest_key_busy.map(whole_percent),
        Some(lease),
        of_holds(family.neared_lease),
        of_holds(family.outlasted_lease),
    ];
    if family.doubt == Some(Doubt::Unexplained) {
        cells[2..].fill(None);
    }
    cells.map(|cell| cell.unwrap_or_else(|| DASH.to_owned())).into()
}

fn percentiles(durations: Option<Durations>, prefix: &str) -> [Option<String>; 2] {
    let show =
        |ms: f64| format!("{prefix}{}", if ms > 0.0 { duration(ms * 1e3) } else { "0".into() });
    let with_tail = durations.filter(|it| it.count >= P99_SAMPLES);
    [durations.map(|it| show(it.p50_ms)), with_tail.map(|it| show(it.p99_ms))]
}

fn client(family: &LockFamily, lang: Lang) -> String {
    let name = match family.client {
        Client::Redisson => "Redisson",
        Client::RedissonFair => lang.pick("Redisson, fair", "Redisson 公平锁"),
        Client::Spring => "Spring",
        Client::SetNx => "SET NX",
    };
    match family.nodes {
        1 => name.to_owned(),
        nodes => tr!(lang, "{name}, {nodes} nodes", "{name}，{nodes} 个节点"),
    }
}
