//! Chooses the cause and the fix for an application, by its violation and by what its requests
//! already do.

use history::http::invariants::BROKEN_INVARIANT;
use text::audit::{Code, Message};

use crate::audit::advice::cause::{Advice, Cause};
use crate::audit::advice::named::{CAUSES, SAME_LOCK};
use crate::audit::application::RACE;
use crate::audit::property::{Pair, Property};
use crate::audit::property_id::PropertyId;
use crate::audit::{Finding, Outcome};
use crate::http::balance::Anomaly;

const UNIQUE_KEY: Pair = [
    "Enforce the limit where the orders are stored, as a unique key on item and user does.",
    "在保存订单的地方强制限购，如在商品和用户上建唯一键。",
];
const USER_LOCK: Pair = [
    "Check for an earlier order under a lock for the user that all instances share, or add a unique key on item and user.",
    "在所有实例共用的用户级锁内检查是否已下单，或在商品和用户上建唯一键。",
];
const CONDITION: Pair = [
    "Check and deduct in one step where the stock is stored, as UPDATE … SET stock = stock - 1 WHERE stock > 0 does.",
    "在保存库存的地方一步完成检查和扣减，如 UPDATE … SET stock = stock - 1 WHERE stock > 0。",
];
const AFFECTED_ROWS: Pair = [
    "Confirm and store an order only if that UPDATE has changed a row.",
    "只有该 UPDATE 确实修改了一行，才确认并保存订单。",
];
const LOOK_AND_LIMIT: Pair = [
    "Look for the order before a retry or a compensation, and add a unique key on item and user.",
    "重试或补偿之前先查询订单，并在商品和用户上建唯一键。",
];
const LOOK_AND_DEDUCT: Pair = [
    "Look for the order before a retry or a compensation, and store one only if UPDATE … WHERE stock > 0 has changed a row.",
    "重试或补偿之前先查询订单，并且只有 UPDATE … WHERE stock > 0 确实修改了一行才保存订单。",
];
const DURABLE: Pair = [
    "Confirm a sale only after a database has stored its deduction and its order.",
    "数据库保存了扣减和订单之后，再确认购买成功。",
];
const SET_NX: Pair = [
    "Admit a request only if SET key 1 NX EX window has set the key.",
    "只有 SET key 1 NX EX window 成功设置了键，才放行请求。",
];
const NO_LIMIT: Pair = [
    "Nothing checks for an earlier order, so this is no race.",
    "没有任何地方检查是否已下单，因此这不是并发问题。",
];
const NO_CHECK: Pair = [
    "The stock is not checked and updated where all instances see it, so this is no race.",
    "库存的检查和更新没有在所有实例共用的位置进行，因此这不是并发问题。",
];
const GUARD_ROWS: Pair = [
    "Check and write in one transaction that begins with SELECT … FOR UPDATE, or repeat the check in the WHERE of the UPDATE and test the affected rows. Use a unique key for a row that does not exist yet, and one script in Redis.",
    "在以 SELECT … FOR UPDATE 开始的同一个事务中检查并写入，或把检查条件写入 UPDATE 的 WHERE 并判断受影响的行数。尚不存在的行用唯一键保护，在 Redis 中则使用一个脚本。",
];
const HALF_DONE: Advice = Advice::new(
    Cause::HalfDone,
    [
        "A request that is interrupted leaves a part of its changes, or a retry repeats them.",
        "被中断的请求只留下了部分修改，或重试重复了这些修改。",
    ],
    [
        "Store all its changes in one transaction, together with a unique mark that it is done.",
        "在同一个事务中保存它的全部修改，以及表示已完成的唯一标记。",
    ],
);
const PLAIN_BUG: Advice = Advice::new(
    Cause::MissingCheck,
    [
        "This is a mistake in the query or a plain bug, and no race.",
        "这是查询有误或普通缺陷，而不是并发问题。",
    ],
    [
        "Correct the query, or check the condition where all instances see it.",
        "修正查询，或在所有实例共用的位置检查该条件。",
    ],
);
const STORE_FIRST: Pair = [
    "Let a database decide and store the change before the reply, with SELECT … FOR UPDATE, a condition in the UPDATE or a unique key.",
    "在响应之前由数据库判定并保存修改：使用 SELECT … FOR UPDATE、带条件的 UPDATE 或唯一键。",
];

/// The causes as they appear on a JVM.
#[rustfmt::skip]
const ON_JVM: &[(Code, Pair)] = &[
    (Code::NoLockCommand, ["There is no lock, or it is local to one process, as synchronized and ReentrantLock are.", "没有加锁，或锁只在进程内生效，如 synchronized 和 ReentrantLock。"]),
    (Code::ReleasedBeforeCommit, ["The lock is inside the transaction. With @Transactional, Spring commits after the method has returned.", "锁位于事务内部。使用 @Transactional 时，Spring 在方法返回之后才提交。"]),
    (Code::NoLimiterCommand, ["Each instance counts by itself, as Guava's RateLimiter does, so the quota grows with their number.", "每个实例各自计数（如 Guava 的 RateLimiter），限额随实例数成倍增加。"]),
    (Code::EvictsBeforeCommit, ["The eviction is inside the transaction, or before it. @CacheEvict waits for the commit only with a transactionAware() cache manager.", "缓存在事务内部或事务之前被清除。只有缓存管理器启用了 transactionAware()，@CacheEvict 才会等到提交之后。"]),
    (Code::RebuildsInEachInstance, ["The lock is local to one process, as synchronized and @Cacheable(sync = true) are.", "锁只在进程内生效，如 synchronized 和 @Cacheable(sync = true)。"]),
];

/// The cause and the fix of a defect or an inherent limit in `property`; `None` if none fits the
/// evidence.
pub(super) fn of(finding: &Finding, id: PropertyId, property: &Property) -> Option<Advice> {
    let symptoms = Symptoms::of(finding);
    if let Some(advice) = symptoms.advice_for_named_cause() {
        return Some(advice);
    }
    if symptoms.breaks_invariant {
        return symptoms.advice_for_invariant(id, property);
    }
    symptoms.advice_for_property(id, property)
}

/// A finding, with the kind of violation that it reports.
struct Symptoms<'a> {
    finding: &'a Finding,
    /// The violation, if it is one of a sale.
    anomaly: Option<Anomaly>,
    /// Whether the violation is a broken invariant of `http-invariant`.
    breaks_invariant: bool,
}

impl<'a> Symptoms<'a> {
    fn of(finding: &'a Finding) -> Self {
        let violation = message(finding, Code::Violated).and_then(|message| message.values.first());
        let violation_is = |name: &str| violation.is_some_and(|violation| violation == name);
        Self {
            finding,
            anomaly: Anomaly::ALL.into_iter().find(|anomaly| violation_is(anomaly.name())),
            breaks_invariant: violation_is(BROKEN_INVARIANT),
        }
    }

    fn has(&self, code: Code) -> bool {
        message(self.finding, code).is_some()
    }

    /// The advice if a sentence of the finding names the cause.
    fn advice_for_named_cause(&self) -> Option<Advice> {
        let &(code, id, usual_cause, usual_fix) =
            CAUSES.iter().find(|(code, ..)| self.has(*code))?;

        let cause = match ON_JVM.iter().find(|(other, _)| *other == code) {
            Some(&(_, cause)) if self.finding.runtime.as_deref() == Some("jvm") => cause,
            _ => usual_cause,
        };

        let has_quota_of_one = message(self.finding, Code::MoreThanInSequence)
            .is_some_and(|burst| burst.values == ["1"]);
        let fix = match code {
            Code::NoLockCommand if self.breaks_invariant => GUARD_ROWS,
            Code::KeysDiffer if self.breaks_invariant => SAME_LOCK,
            Code::NoLockCommand if self.anomaly == Some(Anomaly::DuplicateOrder) => USER_LOCK,
            Code::NoLockCommand if self.has(Code::DeductsConditionally) => AFFECTED_ROWS,
            Code::ReadsThenCounts if has_quota_of_one => SET_NX,
            _ => usual_fix,
        };
        Some(Advice::new(id, cause, fix))
    }

    /// The advice for a broken invariant. The usual fixes concern a sale, so they do not apply.
    fn advice_for_invariant(&self, id: PropertyId, property: &Property) -> Option<Advice> {
        if self.has(Code::OneAfterAnother) {
            return Some(PLAIN_BUG);
        }

        let with_fix = |fix| Advice::new(Cause::usual(id), property.cause.0, fix);
        match id {
            PropertyId::HolderCrash | PropertyId::HolderLostCommit | PropertyId::HolderError => {
                Some(HALF_DONE)
            }
            PropertyId::HolderOverrun => Some(with_fix(GUARD_ROWS)),
            PropertyId::LockServerFailover => Some(with_fix(STORE_FIRST)),
            id if id.name().starts_with("race.") => {
                Some(Advice::new(Cause::CheckThenWrite, RACE, GUARD_ROWS))
            }
            _ => None,
        }
    }

    /// The advice for a sale, a limiter or a cache, by the property and the anomaly.
    fn advice_for_property(&self, id: PropertyId, property: &Property) -> Option<Advice> {
        let with_fix = |fix| Advice::new(Cause::usual(id), property.cause.0, fix);
        let usual = property.remedy.or(property.fix).map(|fix| with_fix(fix.0));
        let protection = match self.anomaly {
            Some(Anomaly::DuplicateOrder) => UNIQUE_KEY,
            Some(Anomaly::LostOrder) => DURABLE,
            _ if self.has(Code::DeductsConditionally) => AFFECTED_ROWS,
            _ => CONDITION,
        };
        let is_sequential = self.has(Code::OneAfterAnother);
        let is_inherent = self.finding.result == Outcome::Inherent;
        let is_violated = self.has(Code::Violated);

        match (id, self.anomaly) {
            (_, Some(Anomaly::DuplicateOrder)) if is_sequential => {
                Some(Advice::new(Cause::MissingCheck, NO_LIMIT, USER_LOCK))
            }
            (_, Some(Anomaly::Oversell | Anomaly::LostUpdate)) if is_sequential => {
                Some(Advice::new(Cause::MissingCheck, NO_CHECK, protection))
            }
            (PropertyId::LockServerFailover, Some(_)) if !self.shows_update() => {
                Some(with_fix(DURABLE))
            }
            (_, Some(_)) if is_inherent => Some(with_fix(protection)),
            (PropertyId::HolderCrash | PropertyId::HolderError, Some(Anomaly::LostOrder)) => usual,
            (_, Some(Anomaly::LostOrder)) => None,
            // Only a sale with a limit for each user has duplicate orders.
            (PropertyId::HolderLostCommit, Some(Anomaly::DuplicateOrder)) => {
                Some(with_fix(LOOK_AND_LIMIT))
            }
            (PropertyId::HolderLostCommit, Some(Anomaly::Oversell)) => {
                Some(with_fix(LOOK_AND_DEDUCT))
            }
            (PropertyId::HolderLostCommit, _) if is_violated || self.has(Code::Unbalanced) => usual,
            (id, Some(_)) => id.name().starts_with("race.").then_some(Advice::new(
                Cause::CheckThenWrite,
                RACE,
                protection,
            )),
            (
                PropertyId::LimiterCrash | PropertyId::LimiterError | PropertyId::LimiterExpiry,
                _,
            ) => {
                if self.has(Code::CounterWithoutTtl) {
                    usual
                } else {
                    None
                }
            }
            // These have several causes, which only the commands of a request tell apart.
            (
                PropertyId::CacheContention
                | PropertyId::CacheSlowRebuild
                | PropertyId::HolderError,
                _,
            ) => None,
            _ if is_violated || is_inherent => usual,
            _ => None,
        }
    }

    /// Whether the timeline has an `UPDATE` statement.
    fn shows_update(&self) -> bool {
        self.finding.timeline.iter().any(|step| step.is_one_of(&["UPDATE"]))
    }
}

/// The first sentence of `finding` that has this `code`.
fn message(finding: &Finding, code: Code) -> Option<&Message> {
    finding.messages.iter().find(|message| message.code == code)
}
