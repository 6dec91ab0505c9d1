//! The headings of the decision matrix, for every format.

use results::run::decision::{Decision, Row, Safety};
use text::lang::{Lang, tr};

pub(crate) const fn title(lang: Lang) -> &'static str {
    lang.pick("Decision matrix", "决策矩阵")
}

pub(crate) const fn legend(lang: Lang) -> &'static str {
    lang.pick(
"Double grant: the service granted the lock twice. Overrun: a holder ran past its lease or session, which only a guard such as fencing makes harmless. \"N of M\" counts injections, or contended acquisitions without a fault; in brackets is the 95% upper bound of the rate.",
"重复授予：锁服务把同一把锁同时授予两方。超期持锁：租约或会话过期后持锁者仍在工作，只有 fencing 等防护能使其无害。“N/M”按注入次数计，无故障时按有竞争的加锁次数计；括号内为发生率的 95% 置信上限。")
}

/// Rows with their labels, under a heading.
pub(crate) type Section<'a> = (String, Vec<(String, &'a Row)>);

/// Splits the rows into sections: by topic, and for most topics also by condition.
pub(crate) fn sections(decision: &Decision, lang: Lang) -> Vec<Section<'_>> {
    let sections = decision.rows.chunk_by(|a, b| {
        a.topic == b.topic
            && (is_by_condition(a) || a.topic == "mechanism" || a.condition == b.condition)
    });
    sections.map(|rows| section(rows, lang)).collect()
}

/// Whether the topic of `row` has one row for each condition, instead of one for each metric.
fn is_by_condition(row: &Row) -> bool {
    ["settings", "consistency", "failover", "slo", "recovery"].contains(&&*row.topic)
}

fn section(rows: &[Row], lang: Lang) -> Section<'_> {
    let topic = topic(&rows[0].topic, lang);
    if is_by_condition(&rows[0]) {
        return (topic.to_owned(), rows.iter().map(|row| (row.condition.clone(), row)).collect());
    }

    // The heading names the condition of the first row, and a row with another one names its own.
    let condition = &rows[0].condition;
    let heading = if condition.is_empty() {
        topic.to_owned()
    } else {
        tr!(lang, "{topic} ({condition})", "{topic}（{condition}）")
    };
    let label = |Row { metric, condition: own, .. }: &Row| {
        if own == condition {
            metric.clone()
        } else {
            tr!(lang, "{metric} ({own})", "{metric}（{own}）")
        }
    };
    (heading, rows.iter().map(|row| (label(row), row)).collect())
}

fn topic(topic: &str, lang: Lang) -> &str {
    match topic {
        "mechanism" => lang.pick("Mechanism, and cost per acquisition", "底层机制与每次加锁的开销"),
        "settings" => lang.pick(
            "Settings that differ between the rows; otherwise as first listed",
            "各行不同的设置；未列出时与首次列出的相同",
        ),
        "wake-up" => lang.pick("Blocking and wake-up", "阻塞与唤醒"),
        "consistency" => lang.pick("Safety: violations", "安全性：违规"),
        "failover" => lang.pick("Lock loss on failover: double grants", "故障切换时丢锁：重复授予"),
        "slo" => lang.pick("SLO: requests served in time", "SLO：按时完成的请求比例"),
        "recovery" => lang.pick(
            "Recovery: longest time until the lock is acquired again",
            "恢复：再次加锁成功的最长时间",
        ),
        "minority" => lang.pick("Minority side", "少数派一侧"),
        "majority" => lang.pick("Majority side", "多数派一侧"),
        other => other,
    }
}

/// The CSS class, the chart symbol and the display name.
pub(crate) const fn appearance(
    safety: Safety,
    lang: Lang,
) -> (&'static str, &'static str, &'static str) {
    match safety {
        Safety::NotApplicable => ("none", "–", lang.pick("not applicable", "不适用")),
        Safety::Valid | Safety::Unavailable | Safety::Guarded => {
            ("valid", "●", lang.pick("no violation", "无违规"))
        }
        Safety::Unknown => ("unknown", "?", lang.pick("unknown", "无法判定")),
        Safety::Overrun => ("overrun", "▲", lang.pick("overrun", "超期持锁")),
        Safety::Violated => ("violated", "■", lang.pick("violated", "违规")),
        Safety::DoubleGrant => ("violated", "✕", lang.pick("double grant", "重复授予")),
    }
}
