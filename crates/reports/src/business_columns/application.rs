//! The columns that only an application has.

use results::http::balance::Anomaly;
use results::run::queries::serving::{
    EXPIRIES, PEAK_STATEMENTS, REJECTED_ORDERS, STALE_US, UNORDERED, UPDATES,
};

use crate::column::Column;
use crate::value::Value;

pub(super) const LOST_ORDERS: Column = Column {
    name: ["lost orders", "丢失订单"],
    meaning: [
        "Sales that an application confirmed and did not store.",
        "应用已确认却未保存的订单。",
    ],
    read: |cell| {
        let lost = cell.findings().find(|(kind, _)| kind.name() == Anomaly::LostOrder.name());
        Value::count(lost.map(|(_, found)| found.count))
    },
};

pub(super) const DEDUCTED: Column = Column {
    name: ["deducted without order", "扣减但无订单"],
    meaning: [
        "Units that an application deducted without an order. Not a violation.",
        "应用已扣减却没有对应订单的件数，不算违规。",
    ],
    read: |cell| Value::count(cell.trial_total(UNORDERED)),
};

pub(super) const OF_REJECTED: Column = Column {
    name: ["orders of rejected buyers", "被拒买家的订单"],
    meaning: [
        "Orders of buyers whom an application only rejected. Not a violation.",
        "只收到拒绝响应的买家却有订单，不算违规。",
    ],
    read: |cell| Value::count(cell.trial_total(REJECTED_ORDERS)),
};

pub(super) const PER_EXPIRY: Column = Column {
    name: ["rebuilds per expiry", "每次过期的重建"],
    meaning: [
        "Statements that rebuilt an application's entry, for each expiry.",
        "应用的缓存项每过期一次，平均发出的重建语句数。",
    ],
    read: |cell| {
        let both = cell.cache.zip(cell.trial_total(EXPIRIES).filter(|it| *it > 0));
        Value::number(both.map(|(cache, expiries)| cache.rebuilds as f64 / expiries as f64))
    },
};

pub(super) const PEAK_SQL: Column = Column {
    name: ["peak SQL/s", "SQL 峰值/秒"],
    meaning: [
        "An application's highest rate of SQL statements within 100 ms.",
        "应用在任意 100 毫秒内的最高 SQL 语句速率。",
    ],
    read: |cell| Value::number(cell.trial_values(PEAK_STATEMENTS).into_iter().reduce(f64::max)),
};

pub(super) const UPDATED: Column = Column {
    name: ["updates", "更新"],
    meaning: ["Updates of a cached item that were acknowledged.", "已确认的缓存数据更新次数。"],
    read: |cell| Value::count(cell.trial_total(UPDATES)),
};

pub(super) const STALE_FOR: Column = Column {
    name: ["longest stale", "最长旧值时间"],
    meaning: [
        "The longest time after an acknowledged update for which readers saw an old value. The next expiry or update may have ended it.",
        "更新确认之后，读者仍读到旧值的最长时间；它可能因下一次过期或更新而结束。",
    ],
    read: |cell| Value::micros(cell.trial_values(STALE_US).into_iter().reduce(f64::max)),
};
