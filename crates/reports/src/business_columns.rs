//! The report columns of each workload: its results and its data anomalies.

mod application;

use history::verdict::ViolationKind;
use results::comparison::pace::Cap;
use results::metrics::latency::LatencyKind;
use results::run::CellResult;
use results::run::queries::serving::{DEADLOCK_MEDIAN_US, DEADLOCKED_SHARE};
use results::stats::percentiles::Percentile;

use crate::column::Column;
use crate::value::Value;

/// The English names of the columns that a summary always shows, by workload.
const ALWAYS: [&[&str]; 10] = [
    &["sold", "oversold"],
    &["admitted", "over limit"],
    &[
        "rebuilds",
        "duplicate rebuilds",
        "rebuilds per expiry",
        "peak SQL/s",
        "updates",
        "longest stale",
    ],
    &["numbers drawn", "out of order"],
    &["ticks run", "run twice", "not run"],
    &["transitions", "stale transitions"],
    &["transfers", "overwritten", "deadlocks"],
    &["writes/s", "torn reads"],
    &["peak concurrency", "permit limit"],
    &["re-entered", "self-blocked"],
];

/// The English names of the columns that a summary shows only if one of its cells has a count other
/// than 0.
const UNLESS_ZERO: [&str; 14] = [
    "orders stored twice",
    "lost orders",
    "deducted without order",
    "orders of rejected buyers",
    "undersold",
    "stale overwrites",
    "gaps",
    "money missing",
    "over permit limit",
    "permits lost",
    "surplus permits",
    "lost updates",
    "stale writes accepted",
    "expired releases",
];

/// The English names of the columns that count all the work done, measured or not.
const TOTALS: [&str; 8] = [
    "sold",
    "admitted",
    "rebuilds",
    "numbers drawn",
    "ticks run",
    "transitions",
    "transfers",
    "re-entered",
];

fn is_total(column: &Column) -> bool {
    TOTALS.contains(&column.name[0])
}

/// The number of violations of `kind`. `business` holds the results of the workload that the column
/// belongs to; if it is `None`, the cell ran another workload and has no data.
fn anomalies<T>(cell: &CellResult, business: Option<T>, kind: ViolationKind) -> Value {
    Value::count(business.and_then(|_| Some(cell.finding(kind)?.count)))
}

fn reader_wait(cell: &CellResult) -> Value {
    let cache = cell.cache.and_then(|it| it.reader_wait_us);
    let wait = cache.or_else(|| cell.business.reading?.reader_wait_us);
    Value::ranked(cell, LatencyKind::ReaderWait, wait, Percentile::P99)
}

fn writer_wait(cell: &CellResult) -> Value {
    let wait = cell.business.reading.and_then(|it| it.writer_wait_us);
    Value::ranked(cell, LatencyKind::WriterWait, wait, Percentile::P99)
}

/// The columns that the summary of `cells` shows: what each workload achieved, and every anomaly
/// that occurred in one of them. Sliced cells get different amounts of unmeasured load, so their
/// totals cannot be compared and are left out.
pub(super) fn outcome_columns(cells: &[&CellResult]) -> Vec<&'static Column> {
    let occurred = |column: &Column| {
        cells.iter().any(|cell| matches!(column.value(cell), Value::Count(count) if count != 0))
    };
    let is_sliced = cells.iter().any(|cell| cell.is_sliced());
    let shown = |column: &&Column| match column.name[0] {
        _ if is_sliced && is_total(column) => false,
        name if name == SELL_OUT.name[0] => cells.iter().any(|cell| Cap::is_stock(cell)),
        "wrongly rejected" | "reader wait p99" => cells.iter().any(|it| it.head.is_application()),
        name if UNLESS_ZERO.contains(&name) => occurred(column),
        name => ALWAYS.iter().any(|names| names.contains(&name)),
    };
    BUSINESS.iter().chain([&STALE_WRITES, &EXPIRED_RELEASES]).filter(shown).collect()
}

pub(super) const STALE_WRITES: Column = Column {
    name: ["stale writes accepted", "过期写入被接受"],
    meaning: [
        "Writes accepted after a later holder had accessed the resource.",
        "后来的持锁者访问资源之后仍被接受的写入。",
    ],
    read: |cell| Value::count(cell.stale_writes.map(|writes| writes.accepted)),
};

pub(super) const EXPIRED_RELEASES: Column = Column {
    name: ["expired releases", "释放时锁已失效"],
    meaning: [
        "Releases that found the lock expired or lost. Not a violation by itself.",
        "释放时发现锁已过期或丢失的次数，其本身不算违规。",
    ],
    read: |cell| Value::count(cell.releases().map(|releases| releases.not_held)),
};

pub(super) const SELL_OUT: Column = Column {
    name: ["sell-out time", "售罄用时"],
    meaning: [
        "From the first request for a stock to its last unit; median of the stocks that sold out.",
        "从首次请求某份库存到售出其最后一件的时间，取已售罄库存的中位数。",
    ],
    read: |cell| Value::micros(cell.sale.and_then(|sale| sale.sell_out_us)),
};

pub(super) const DEADLOCK_LENGTH: Column = Column {
    name: ["deadlock p50", "死锁时长 p50"],
    meaning: ["Median duration of a deadlock.", "死锁持续时间的中位数。"],
    read: |cell| Value::micros(cell.trial_median(DEADLOCK_MEDIAN_US)),
};

pub(super) const ORDERS: Column = Column {
    name: ["orders/s", "订单/秒"],
    meaning: [
        "Orders committed to a database per second, median of the trials.",
        "每秒提交到数据库的订单数，取各轮中位数。",
    ],
    read: |cell| {
        let sale = if cell.head.has_database() { cell.sale } else { None };
        Value::number(sale.and_then(|sale| sale.orders_per_second))
    },
};

pub(super) const BUSINESS: &[Column] = &[
    ORDERS,
    SELL_OUT,
    Column {
        name: ["sold", "售出"],
        meaning: ["Orders stored, in all trials.", "所有轮次中写入的订单数。"],
        read: |cell| Value::count(cell.sale.map(|it| it.sold)),
    },
    Column {
        name: ["oversold", "超卖"],
        meaning: ["Units sold beyond available stock.", "超出库存售出的件数。"],
        read: |cell| anomalies(cell, cell.sale, ViolationKind::Oversell),
    },
    Column {
        name: ["orders stored twice", "重复订单"],
        meaning: ["Orders stored more than once.", "被写入多次的订单。"],
        read: |cell| Value::count(cell.sale.map(|sale| sale.duplicates)),
    },
    application::LOST_ORDERS,
    application::DEDUCTED,
    application::OF_REJECTED,
    Column {
        name: ["undersold", "少卖"],
        meaning: [
            "Units without an order, in a stock that rejected buyers.",
            "已拒绝买家的库存中未售出的件数。",
        ],
        read: |cell| Value::count(cell.sale.map(|sale| sale.undersold)),
    },
    Column {
        name: ["admitted", "放行"],
        meaning: ["Requests admitted, in all trials.", "所有轮次中放行的请求数。"],
        read: |cell| Value::count(cell.admission.map(|it| it.admitted)),
    },
    Column {
        name: ["over limit", "超限放行"],
        meaning: ["Requests admitted beyond the limit.", "超出限额仍被放行的请求。"],
        read: |cell| anomalies(cell, cell.admission, ViolationKind::OverAdmission),
    },
    Column {
        name: ["wrongly rejected", "误拒"],
        meaning: [
            "Requests rejected below the limit. Only in an application can that be a violation.",
            "未达限额却被拒绝的请求；仅对应用可能构成违规。",
        ],
        read: |cell| Value::count(cell.admission.and_then(|it| it.wrongly_refused)),
    },
    Column {
        name: ["hit ratio", "命中率"],
        meaning: ["Share of reads that found a fresh value.", "读到未过期值的比例。"],
        read: |cell| Value::share(cell.cache.and_then(|it| it.hit_ratio)),
    },
    Column {
        name: ["rebuilds", "重建"],
        meaning: ["Cache rebuilds started.", "发起的缓存重建次数。"],
        read: |cell| Value::count(cell.cache.map(|it| it.rebuilds)),
    },
    Column {
        name: ["duplicate rebuilds", "重复重建"],
        meaning: [
            "Rebuilds that another client had done or was doing.",
            "其他客户端已完成或正在进行的重建。",
        ],
        read: |cell| anomalies(cell, cell.cache, ViolationKind::DuplicateRebuild),
    },
    application::PER_EXPIRY,
    application::PEAK_SQL,
    application::UPDATED,
    application::STALE_FOR,
    Column {
        name: ["stale overwrites", "旧值覆盖"],
        meaning: ["Cached values written over a newer one.", "覆盖了较新值的缓存写入。"],
        read: |cell| Value::count(cell.cache.map(|cache| cache.stale_overwrites)),
    },
    Column {
        name: ["numbers drawn", "发号数"],
        meaning: ["Serial numbers drawn, duplicates included.", "发出的序列号，含重复。"],
        read: |cell| Value::count(cell.business.numbers.map(|it| it.drawn)),
    },
    Column {
        name: ["out of order", "乱序"],
        meaning: [
            "Numbers drawn from a stale value or used out of order.",
            "基于旧值发出或乱序使用的序列号。",
        ],
        read: |cell| Value::count(cell.business.numbers.map(|it| it.out_of_order)),
    },
    Column {
        name: ["gaps", "空号"],
        meaning: ["Numbers drawn and never used.", "发出但未使用的序列号。"],
        read: |cell| Value::count(cell.business.numbers.map(|it| it.gaps)),
    },
    Column {
        name: ["ticks run", "已执行"],
        meaning: ["Scheduled ticks whose job ran.", "任务得到执行的调度次数。"],
        read: |cell| Value::count(cell.business.runs.map(|it| it.ticks)),
    },
    Column {
        name: ["run twice", "重复执行"],
        meaning: ["Runs beyond the first of their tick.", "同一次调度的多余执行。"],
        read: |cell| Value::count(cell.business.runs.map(|it| it.doubled)),
    },
    Column {
        name: ["not run", "漏执行"],
        meaning: ["Ticks that no client completed.", "没有客户端完成的调度。"],
        read: |cell| Value::count(cell.business.runs.map(|it| it.missed)),
    },
    Column {
        name: ["orders", "订单"],
        meaning: ["Orders that changed state.", "发生状态变更的订单。"],
        read: |cell| Value::count(cell.business.transitions.map(|it| it.orders)),
    },
    Column {
        name: ["transitions", "状态变更"],
        meaning: ["State changes made.", "状态变更次数。"],
        read: |cell| Value::count(cell.business.transitions.map(|it| it.made)),
    },
    Column {
        name: ["stale transitions", "过期变更"],
        meaning: ["Transitions from a state that was no longer current.", "基于过期状态的变更。"],
        read: |cell| Value::count(cell.business.transitions.map(|it| it.stale)),
    },
    Column {
        name: ["transfers", "转账"],
        meaning: ["Transfers with at least one side written.", "至少写入一方的转账。"],
        read: |cell| Value::count(cell.business.transfers.map(|it| it.made)),
    },
    Column {
        name: ["overwritten", "被覆盖"],
        meaning: ["Balances that do not follow from the previous one.", "与上一余额不衔接的写入。"],
        read: |cell| Value::count(cell.business.transfers.map(|it| it.overwritten)),
    },
    Column {
        name: ["money missing", "金额差额"],
        meaning: ["Initial total of all accounts minus the final total.", "初始总额减去最终总额。"],
        read: |cell| Value::count(cell.business.transfers.map(|it| it.missing)),
    },
    Column {
        name: ["deadlocks", "死锁"],
        meaning: [
            "Cycles of clients that waited for each other, in the measured windows.",
            "测量窗口内客户端相互等待形成的环。",
        ],
        read: |cell| Value::count(cell.deadlocks().map(|it| it.iter().sum::<u64>())),
    },
    Column {
        name: ["deadlocked", "死锁时间"],
        meaning: [
            "Share of the time in which a deadlock existed, median of the trials.",
            "存在死锁的时间占比，取各轮中位数。",
        ],
        read: |cell| Value::share(cell.trial_median(DEADLOCKED_SHARE)),
    },
    DEADLOCK_LENGTH,
    Column {
        name: ["reads/s", "读锁/秒"],
        meaning: ["Read acquisitions per second, mean of the trials.", "每秒读锁次数，各轮平均。"],
        read: |cell| Value::number(cell.business.reading.map(|it| it.reads_per_second)),
    },
    Column {
        name: ["writes/s", "写锁/秒"],
        meaning: ["Write acquisitions per second, mean of the trials.", "每秒写锁次数，各轮平均。"],
        read: |cell| Value::number(cell.business.reading.map(|it| it.writes_per_second)),
    },
    Column {
        name: ["reader wait p99", "读等待 p99"],
        meaning: [
            "Lock wait of readers; for a cache, of those that found the value rebuilt; for an application, their latency during a rebuild.",
            "读者的等锁时间；缓存负载只统计等到他人重建结果的读者；应用则是重建期间读者的延迟。",
        ],
        read: reader_wait,
    },
    Column {
        name: ["writer wait p99", "写等待 p99"],
        meaning: ["Lock wait of writers.", "写者的等锁时间。"],
        read: writer_wait,
    },
    Column {
        name: ["torn reads", "不一致读"],
        meaning: ["Reads during which the document changed.", "读取期间文档被修改的次数。"],
        read: |cell| Value::count(cell.business.reading.map(|it| it.torn)),
    },
    Column {
        name: ["peak concurrency", "最大并发"],
        meaning: ["The most clients at one resource at once.", "同时访问一个资源的最大客户端数。"],
        read: |cell| Value::count(cell.business.permits.map(|it| it.most)),
    },
    Column {
        name: ["permit limit", "许可数"],
        meaning: ["The concurrency allowed.", "允许的并发数。"],
        read: |cell| Value::count(cell.business.permits.map(|it| it.limit)),
    },
    Column {
        name: ["over permit limit", "超出许可数"],
        meaning: [
            "Clients that entered a resource beyond its limit.",
            "超出并发上限仍进入资源的次数。",
        ],
        read: |cell| anomalies(cell, cell.business.permits, ViolationKind::OverAdmission),
    },
    Column {
        name: ["permits lost", "丢失许可"],
        meaning: ["Permits missing after the trial.", "结束后缺少的许可。"],
        read: |cell| Value::count(cell.business.permits.and_then(|it| it.lost)),
    },
    Column {
        name: ["surplus permits", "多余许可"],
        meaning: ["Permits above the limit after the trial.", "结束后多出的许可。"],
        read: |cell| Value::count(cell.business.permits.and_then(|it| it.surplus)),
    },
    Column {
        name: ["re-entered", "重入成功"],
        meaning: ["Nested acquisitions within a valid lease.", "租约有效期内的重入次数。"],
        read: |cell| Value::count(cell.business.reentry.map(|it| it.entered)),
    },
    Column {
        name: ["self-blocked", "自阻塞"],
        meaning: [
            "Clients that waited for their own lease to expire, or timed out.",
            "等待自己的租约过期或超时的次数。",
        ],
        read: |cell| {
            Value::count(cell.business.reentry.map(|it| it.waited_out.saturating_add(it.denied)))
        },
    },
    Column {
        name: ["re-entry p50", "重入 p50"],
        meaning: ["Latency of a nested acquire.", "重入加锁的延迟。"],
        read: |cell| {
            Value::percentile(cell.business.reentry.and_then(|it| it.wait_us), Percentile::P50)
        },
    },
    Column {
        name: ["lost updates", "丢失更新"],
        meaning: [
            "Acknowledged writes that another write undid; in a sale, orders that were never deducted from the stock.",
            "已确认却被其他写入覆盖的写入；在秒杀中即未扣减库存的订单。",
        ],
        read: |cell| Value::count(cell.finding(ViolationKind::LostUpdate).map(|lost| lost.count)),
    },
];
