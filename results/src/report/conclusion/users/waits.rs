//! A sentence about users who waited much longer than the latencies of a table show.

use crate::report::conclusion::names::named;
use crate::report::group::Group;
use crate::report::value::Value;
use crate::stats::percentiles::Percentile;
use crate::text::lang::{Lang, tr};

/// Gives the wait of all users in the cell in which it is longest, among those whose successful
/// attempts hide it.
pub(super) fn sentence(groups: &[Group<'_>], lang: Lang) -> Option<String> {
    let hidden = named(groups).into_iter().filter(|(_, cell)| cell.winners_hide_waits());
    let waits = hidden.filter_map(|(name, cell)| Some((name, cell.user_wait()?)));
    let (name, wait) = waits.max_by(|(_, one), (_, other)| {
        one.time_us.p50.unwrap_or(0.0).total_cmp(&other.time_us.p50.unwrap_or(0.0))
    })?;

    let users = wait.time_us.count;
    let [p50, p99] =
        [Percentile::P50, Percentile::P99].map(|at| Value::user_wait(wait, at).show(lang));
    let retried = match wait.retried {
        0 => String::new(),
        count => tr!(lang, ", and {count} of them retried", "，其中 {count} 个重试过"),
    };
    Some(tr!(
        lang,
        "{name}: its {users} users waited {p50} (p50) and {p99} (p99) from their first attempt to their final answer{retried}. The usual p50 and p99 cover only successful attempts.",
        "{name}：{users} 个用户从首次尝试到得到最终答复，等待了 {p50}（p50）和 {p99}（p99）{retried}。通常的 p50 和 p99 只统计成功的尝试。"
    ))
}
