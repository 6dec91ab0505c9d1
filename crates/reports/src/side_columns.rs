//! The report columns for the minority and the majority side of a network partition.

use results::metrics::impact::Side;
use results::run::CellResult;

use crate::column::Column;
use crate::value::Value;

pub(super) const MINORITY: &[Column] = &columns::<true>([
    ["minority: served", "少数派：成功比例"],
    ["minority: new acquisitions", "少数派：新加锁次数"],
    ["minority: longest outage", "少数派：最长中断"],
    ["minority: recovery", "少数派：恢复时间"],
    ["minority: loss notice", "少数派：得知丢锁"],
]);
pub(super) const MAJORITY: &[Column] = &columns::<false>([
    ["majority: served", "多数派：成功比例"],
    ["majority: new acquisitions", "多数派：新加锁次数"],
    ["majority: longest outage", "多数派：最长中断"],
    ["majority: recovery", "多数派：恢复时间"],
    ["majority: loss notice", "多数派：得知丢锁"],
]);

fn side(cell: &CellResult, minority: bool) -> Option<Side> {
    if minority { cell.impact?.minority } else { cell.impact?.majority }
}

const fn columns<const ISOLATED: bool>(
    [served, new, outage, recovery, notice]: [[&'static str; 2]; 5],
) -> [Column; 5] {
    [
        Column {
            name: served,
            meaning: [
                "Share of this side's acquires during the cut that succeeded.",
                "分区期间该侧加锁请求的成功比例。",
            ],
            read: |cell| {
                Value::share(
                    side(cell, ISOLATED)
                        .filter(|it| it.requests > 0)
                        .map(|it| it.served as f64 / it.requests as f64),
                )
            },
        },
        Column {
            name: new,
            meaning: ["Locks granted on this side during the cut.", "分区期间该侧新授予的锁。"],
            read: |cell| Value::count(side(cell, ISOLATED).map(|it| it.new_acquisitions)),
        },
        Column {
            name: outage,
            meaning: [
                "The longest time with requests but no acquisition on this side.",
                "该侧有请求却无人加锁成功的最长时间。",
            ],
            read: |cell| Value::span(side(cell, ISOLATED).and_then(|it| it.outage)),
        },
        Column {
            name: recovery,
            meaning: [
                "The longest time from healing to this side's next acquisition.",
                "从分区恢复到该侧再次加锁成功的最长时间。",
            ],
            read: |cell| Value::span(side(cell, ISOLATED).and_then(|it| it.recovery)),
        },
        Column {
            name: notice,
            meaning: [
                "The longest time from the cut until a holder learned of its loss, by a signal or from its release.",
                "从分区开始到持锁者通过通知或释放结果得知丢锁的最长时间。",
            ],
            read: |cell| Value::span(side(cell, ISOLATED).and_then(|it| it.loss_notice)),
        },
    ]
}
