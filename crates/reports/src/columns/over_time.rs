//! The columns for what the rate and the latency of successful requests hide.

use results::run::{CellResult, meanings};
use results::stats::percentiles::Percentile;

use crate::column::Column;
use crate::value::Value;

fn user_wait(cell: &CellResult, at: Percentile) -> Value {
    cell.user_wait().map_or(Value::NoData, |wait| Value::user_wait(wait, at))
}

fn all_answered(cell: &CellResult) -> Value {
    let Some(crowd) = cell.crowd_answers() else { return Value::NoData };
    let micros = crowd.last_answer_us as f64;
    if crowd.unanswered == 0 { Value::Micros(micros) } else { Value::AtLeastMicros(micros) }
}

fn longest_stall(cell: &CellResult) -> Value {
    let Some(stalls) = cell.stalls() else { return Value::NoData };
    match stalls.longest_us() {
        None => Value::NoData,
        Some(0) => Value::Count(0),
        Some(micros) if stalls.is_lower_bound() => Value::AtLeastMicros(micros as f64),
        Some(micros) => Value::Micros(micros as f64),
    }
}

pub(crate) const TIMEOUTS: Column = Column {
    name: ["timeouts", "超时比例"],
    meaning: [
        meanings::TIMEOUT_SHARE,
        "未能按时加锁或被应用以繁忙为由拒绝的请求比例；每次重试都算一个请求。",
    ],
    read: |cell| Value::share(cell.timeout_share()),
};

pub(crate) const USER_P50: Column = Column {
    name: ["user p50", "用户 p50"],
    meaning: [
        "Median time from a user's first attempt to the final answer, whatever it was.",
        "用户从首次尝试到得到最终答复（无论成败）的时间中位数。",
    ],
    read: |cell| user_wait(cell, Percentile::P50),
};

pub(crate) const USER_P99: Column = Column {
    name: ["user p99", "用户 p99"],
    meaning: [
        "99th percentile of the users' wait, with retries, rejections, timeouts and errors.",
        "用户等待时间的第 99 百分位，含重试、业务拒绝、超时和错误。",
    ],
    read: |cell| user_wait(cell, Percentile::P99),
};

pub(crate) const ALL_ANSWERED: Column = Column {
    name: ["all answered", "全部答复"],
    meaning: [
        "Time until every user of a crowd had a final answer, in the worst trial.",
        "最差一轮中，crowd 的所有用户都得到最终答复所用的时间。",
    ],
    read: all_answered,
};

pub(crate) const REQUESTS_PER_USER: Column = Column {
    name: ["requests/user", "请求/用户"],
    meaning: [
        "Mean number of a user's requests, with retries.",
        "每个用户平均发出的请求数，含重试。",
    ],
    read: |cell| Value::number(cell.retries().map(|retries| retries.mean_per_user)),
};

pub(crate) const PEAK: Column = Column {
    name: ["peak offered/s", "峰值请求/秒"],
    meaning: [
        "Requests scheduled in the busiest second of a varying load.",
        "变化的负载在最繁忙的一秒内计划发起的请求数。",
    ],
    read: |cell| Value::number(cell.peak().map(|peak| peak.per_second)),
};

pub(crate) const STALL: Column = Column {
    name: ["longest stall", "最长停顿"],
    meaning: [meanings::STALL, "键无人持有而有客户端等待的最长时间；不足 100ms 时为 0。"],
    read: longest_stall,
};
