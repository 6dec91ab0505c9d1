//! The metrics that reports show, by topic.

mod latency;
pub(super) mod over_time;

use history::verdict::Verdict;
use results::comparison::pace::socket_share;
use results::run::latency::Latency;
use results::run::{CellResult, meanings};
use results::stats::percentiles::Percentile;
use text::lang::Lang;

pub(crate) use self::latency::{P50, P99, latency_at, response, tail};
use crate::business_columns::{BUSINESS, EXPIRED_RELEASES, STALE_WRITES};
use crate::column::Column;
use crate::columns::over_time::{
    ALL_ANSWERED, PEAK, REQUESTS_PER_USER, STALL, TIMEOUTS, USER_P50, USER_P99,
};
use crate::side_columns::{MAJORITY, MINORITY};
use crate::value::Value;

/// Every column, under the title of its topic.
pub(crate) const fn topics(lang: Lang) -> [(&'static str, &'static [Column]); 6] {
    [
        (lang.pick("Throughput and latency", "吞吐与延迟"), SPEED),
        (lang.pick("Safety", "安全性"), SAFETY),
        (lang.pick("Minority side of the partition", "分区的少数派一侧"), MINORITY),
        (lang.pick("Majority side of the partition", "分区的多数派一侧"), MAJORITY),
        (lang.pick("Workload results", "业务结果"), BUSINESS),
        (lang.pick("Cost per acquisition, and fairness", "每次加锁的开销与公平性"), COST),
    ]
}

/// The name and definition of every column, for `lockbench explain`.
pub fn column_words() -> Vec<(String, &'static str)> {
    let columns = topics(Lang::En).into_iter().flat_map(|(_, columns)| columns);
    let columns = columns.map(|it| (it.name(Lang::En), it.meaning(Lang::En)));
    let words = [safety_word(Lang::En), slo_word(Lang::En)].into_iter().chain(columns);
    words.map(|(name, meaning)| (name.to_owned(), meaning)).collect()
}

/// The name and definition of the column that has the verdict.
pub(super) const fn safety_word(lang: Lang) -> (&'static str, &'static str) {
    let meaning = lang.pick(
        "The verdict on violations, which says nothing about speed or the SLO. valid: none was \
         observed; violated: at least one was proved; unknown: this run cannot tell.",
        "对违规的判定，与速度和 SLO 无关。无违规：未观察到违规；违规：至少证实一次；\
         无法判定：本次运行不足以得出结论。",
    );
    (lang.pick("safety", "安全性"), meaning)
}

/// The name and definition of the column that says whether the SLO was met.
pub(super) const fn slo_word(lang: Lang) -> (&'static str, &'static str) {
    let meaning = lang.pick(
        "Missed if fewer requests were in time than `slo.percentile` requires, by default 99%.",
        "SLO 达标率低于 `slo.percentile`（默认 99%）即为未达标。",
    );
    ("SLO", meaning)
}

/// The full name of the column that reports abbreviate as `name`.
pub fn unabbreviated(name: &str) -> Option<&'static str> {
    Some(match name {
        "verdict" | "valid" => "safety",
        "stall" => "longest stall",
        "duplicates" => "duplicate rebuilds",
        "reader wait" => "reader wait p99",
        "writer wait" => "writer wait p99",
        "acq/s" | "acquisitions/s" => "successes under lock/s",
        "in SLO" => "SLO attainment",
        "service" | "response" => "p99",
        "exposures" => "opportunities",
        "stale writes" => "stale writes accepted",
        "recovery" => "recovery max",
        "hand-over" => "handoff p50",
        _ => return None,
    })
}

/// The 95% upper bound of the violation rate, by the rule of three: 3 / n if none was observed in n
/// opportunities for one.
fn upper_bound(cell: &CellResult) -> Value {
    let clean = cell.exposures().filter(|count| *count > 0 && cell.verdict == Some(Verdict::Valid));
    Value::share(clean.map(|count| (3.0 / count as f64).min(1.0)))
}

/// The median handoff latency; no data if most holds overlapped instead of being handed off.
fn handoff(cell: &CellResult) -> Value {
    let counts = cell.hand_overs.unwrap_or_default();
    let serial = counts.overlapped <= counts.to_waiter.saturating_add(counts.barged);
    if serial { Value::percentile(cell.hand_over_us, Percentile::P50) } else { Value::NoData }
}

/// Returns `time`, marked if some key was never acquired again after a fault.
fn unless_stuck(cell: &CellResult, time: Value) -> Value {
    match (cell.injections.filter(|it| it.stuck > 0), time) {
        (None, _) => time,
        (Some(keys), Value::Micros(micros)) if keys.stuck < keys.locks => {
            Value::Incomplete { micros, stuck: keys.stuck, held: keys.locks }
        }
        _ => Value::Never,
    }
}

fn outage(cell: &CellResult) -> Value {
    let Some(span) = cell.impact.and_then(|it| it.outage) else { return Value::NoData };
    unless_stuck(cell, Value::span(Some(span)))
}

/// The share of requests served within the SLO. For a run that did not save it, uses `goodput` if
/// the workload rejected no request, because the two are then equal.
fn slo_attainment(cell: &CellResult) -> Value {
    Value::share(cell.slo_attainment_or_estimate())
}

pub(crate) const SERVED: Column = Column {
    name: ["served/s", "处理请求/秒"],
    meaning: [
        meanings::SERVED,
        "每秒得到答复的请求数，取各轮中位数；含业务拒绝（售罄、限流）和缓存命中，不含超时和错误。",
    ],
    read: |cell| Value::number(cell.served_or_estimate().map(|it| it.median)),
};

pub(crate) const SLO_ATTAINMENT: Column = Column {
    name: ["SLO attainment", "SLO 达标率"],
    meaning: [
        meanings::SLO_ATTAINMENT,
        "所有请求中在 SLO 内得到答复的比例；及时的业务拒绝也算达标。",
    ],
    read: slo_attainment,
};

pub(crate) const THROUGHPUT: Column = Column {
    name: ["successes under lock/s", "锁内成功/秒"],
    meaning: [
        meanings::THROUGHPUT,
        "每秒加锁成功且未被业务拒绝的请求数，取各轮中位数；不含缓存命中（HTTP 除外），也不会超过限流额度。",
    ],
    read: |cell| Value::number(cell.throughput.as_ref().map(|it| it.median)),
};

pub(crate) const ROUND_TRIPS: Column = Column {
    name: ["round trips", "网络往返"],
    meaning: [
        "Requests to all lock servers per acquisition, retries and renewals included.",
        "每次加锁发往所有锁服务器的请求数，含重试和续期。",
    ],
    read: |cell| Value::number(cell.round_trips_per_grant),
};

pub(crate) const COMMANDS: Column = Column {
    name: ["commands", "服务端命令"],
    meaning: [meanings::COMMANDS, "每次加锁服务端执行的命令数；Redis 脚本内的命令也计入。"],
    read: |cell| Value::number(cell.cost.and_then(|it| it.commands_per_grant)),
};

pub(super) const HANDOFF: Column = Column {
    name: ["handoff p50", "锁交接 p50"],
    meaning: [meanings::latency(Latency::HandOver), "从一个持锁者释放到等待者加锁成功。"],
    read: handoff,
};

pub(super) const RECOVERY: Column = Column {
    name: ["recovery max", "最长恢复时间"],
    meaning: [
        meanings::latency(Latency::Recovery),
        "从故障发生（或之后首次有人请求）到当时被持有的键再次加锁成功；若随即出现停顿，则到停顿结束。",
    ],
    read: |cell| unless_stuck(cell, Value::percentile(cell.recovery_us, Percentile::Max)),
};

pub(super) const FSYNCS: Column = Column {
    name: ["fsyncs", "刷盘次数"],
    meaning: ["Log syncs of all servers per acquisition.", "每次加锁所有服务器的日志刷盘次数。"],
    read: |cell| Value::number(cell.cost.and_then(|it| it.syncs_per_grant)),
};

pub(super) const OUTAGE: Column = Column {
    name: ["longest outage", "最长中断"],
    meaning: [
        "The longest time in which some key or instance had requests and was not served under a server fault; in a partition, on the majority side.",
        "服务端故障下，有键或实例收到请求却得不到处理的最长时间；分区时取多数派一侧。",
    ],
    read: outage,
};

pub(super) const WAITING: Column = Column {
    name: ["commands per waiting second", "每等待秒的命令数"],
    meaning: [
        "All server commands, per second that one client spent in acquire. With long holds this is the cost of waiting.",
        "服务端命令总数除以所有客户端的等待秒数；持锁时间较长时即为等待的开销。",
    ],
    read: |cell| Value::number(cell.commands_per_waiting_second),
};

pub(super) const ANOMALIES: Column = Column {
    name: ["anomalies", "数据异常"],
    meaning: [
        "Data anomalies of all kinds, such as oversold units and lost updates.",
        "各类数据异常的总数，如超卖和丢失的更新。",
    ],
    read: |cell| Value::count(cell.damage),
};

const SAFETY: &[Column] = &[
    Column {
        name: ["violations", "违规"],
        meaning: ["Violations of the kinds that decide the verdict.", "计入判定的违规次数。"],
        read: |cell| Value::count(cell.violation_count()),
    },
    Column {
        name: ["opportunities", "可能违规的次数"],
        meaning: [
            "Opportunities for a violation; under faults, injections that tested the lock. One can cause several violations.",
            "有机会发生违规的次数；有故障时为有效检验了锁的注入次数。一次可引发多个违规。",
        ],
        read: |cell| Value::count(cell.exposures()),
    },
    Column {
        name: ["violation rate below", "违规率上限"],
        meaning: [
            "With no violation observed: the 95% upper bound per opportunity.",
            "未观察到违规时，违规率的 95% 置信上限。",
        ],
        read: upper_bound,
    },
    ANOMALIES,
    STALE_WRITES,
    Column {
        name: ["reported releases", "有结果的释放"],
        meaning: [
            "Releases that reported whether the lock was still held.",
            "报告了锁是否仍被持有的释放次数。",
        ],
        read: |cell| Value::count(cell.releases().map(|releases| releases.reported)),
    },
    EXPIRED_RELEASES,
    Column {
        name: ["fenced off", "被 fencing 拒绝"],
        meaning: [
            "Reads and writes rejected for a stale fencing token.",
            "因 fencing token 过期而被拒绝的读写。",
        ],
        read: |cell| Value::count(cell.fenced_off()),
    },
    Column {
        name: ["double grants", "重复授予"],
        meaning: [
            "Overlaps in which the service granted the lock twice.",
            "锁服务把同一把锁同时授予两方而造成的重叠。",
        ],
        read: |cell| Value::count(cell.impact.map(|it| it.double_grants.count)),
    },
    Column {
        name: ["overruns", "超期持锁"],
        meaning: [
            "Overlaps in which a holder ran past its lease or session. Only a guard such as fencing makes them harmless.",
            "持锁者在租约或会话过期后仍继续工作而造成的重叠；只有 fencing 等资源端防护能使其无害。",
        ],
        read: |cell| Value::count(cell.impact.map(|it| it.overruns.count)),
    },
    OUTAGE,
    RECOVERY,
];

const SPEED: &[Column] = &[
    SERVED,
    SLO_ATTAINMENT,
    P50,
    P99,
    USER_P50,
    USER_P99,
    ALL_ANSWERED,
    REQUESTS_PER_USER,
    Column {
        name: ["slowest trial", "最慢一轮"],
        meaning: ["Requests served per second in the slowest trial.", "最慢一轮每秒处理的请求数。"],
        read: |cell| Value::number(cell.served_or_estimate().map(|it| it.min)),
    },
    Column {
        name: ["fastest trial", "最快一轮"],
        meaning: ["Requests served per second in the fastest trial.", "最快一轮每秒处理的请求数。"],
        read: |cell| Value::number(cell.served_or_estimate().map(|it| it.max)),
    },
    Column {
        name: ["offered/s", "发起请求/秒"],
        meaning: [
            "Requests scheduled per second by an open-loop load.",
            "开环负载每秒计划发起的请求数。",
        ],
        read: |cell| Value::number(if cell.head.load == "closed" { None } else { cell.offered }),
    },
    PEAK,
    THROUGHPUT,
    Column {
        name: ["served without lock", "无需加锁"],
        meaning: [
            "Share of the served requests that never asked for the lock, such as cache hits.",
            "已处理的请求中未请求锁的比例，如缓存命中。",
        ],
        read: |cell| Value::share(cell.unlocked_share().filter(|share| *share > 0.0)),
    },
    TIMEOUTS,
    STALL,
    HANDOFF,
    Column {
        name: ["per-key limit", "单键吞吐上限"],
        meaning: [
            "Acquisitions per second that one key can serve: 1 / (hold + handoff).",
            "单个键每秒最多的加锁次数：1 /（持锁时间 + 交接延迟）。",
        ],
        read: |cell| Value::number(cell.ceiling.map(|it| it.per_second)),
    },
    Column {
        name: ["key utilisation", "单键利用率"],
        meaning: [
            "Share of the per-key limit that the busiest key reached.",
            "最热的键达到单键吞吐上限的比例。",
        ],
        read: |cell| Value::share(cell.ceiling.map(|it| it.efficiency)),
    },
];

const COST: &[Column] = &[
    ROUND_TRIPS,
    COMMANDS,
    Column {
        name: ["server CPU", "服务端 CPU"],
        meaning: [
            "CPU time of all lock servers per acquisition.",
            "每次加锁所有锁服务器的 CPU 时间。",
        ],
        read: |cell| Value::micros(cell.cost.and_then(|it| it.server_cpu_us_per_grant)),
    },
    Column {
        name: ["client CPU", "客户端 CPU"],
        meaning: [
            "CPU time of the load generator per acquisition.",
            "每次加锁施压进程的 CPU 时间。",
        ],
        read: |cell| Value::micros(cell.cost.and_then(|it| it.agent_cpu_us_per_grant)),
    },
    Column {
        name: ["driver socket", "驱动套接字"],
        meaning: [
            "Share of a median operation that is spent on the driver's socket, if over a tenth.",
            "驱动套接字在单次操作（中位数）中的耗时占比，超过十分之一时显示。",
        ],
        read: |cell| Value::share(socket_share(cell)),
    },
    WAITING,
    FSYNCS,
    Column {
        name: ["fsync time", "刷盘耗时"],
        meaning: ["Time in those syncs per acquisition.", "每次加锁的刷盘耗时。"],
        read: |cell| Value::micros(cell.cost.and_then(|it| it.sync_us_per_grant)),
    },
    Column {
        name: ["watch events", "watch 通知"],
        meaning: ["Watch notifications per acquisition.", "每次加锁触发的 watch 通知数。"],
        read: |cell| Value::number(cell.cost.and_then(|it| it.watches_per_grant)),
    },
    Column {
        name: ["fairness", "公平性"],
        meaning: [
            "Jain's index of acquisitions per worker; 1 is equal shares.",
            "各 worker 加锁次数的 Jain 指数，1 为完全均等。",
        ],
        read: |cell| Value::number(cell.fairness.and_then(|it| it.jain)),
    },
    Column {
        name: ["longest wait", "最长等待"],
        meaning: ["The longest time in one acquire.", "单次加锁的最长等待时间。"],
        read: |cell| Value::micros(cell.fairness.and_then(|it| it.longest_wait_us)),
    },
];
