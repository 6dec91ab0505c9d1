//! The pages of `lockbench explain` on the time account, on `limited_by` and on its values.

use text::lang::Lang;
use text::push;

use crate::cli::docs::causes::{CAUSES, Cause, Text};

const LIMITED_BY: &str = "limited_by";
const TIME_ACCOUNT: &str = "time_account";

const LIMITED_BY_TEXT: Text = Text {
    en: "limited_by (field of run.json)
Why a cell is not faster, or why a capacity search found no higher rate.

It is concluded from the `time_account`. A cause is named only if it accounts for at least 40% of
the time to explain. `lockbench explain VALUE` gives its evidence and its usual remedy, and
`lockbench run --advise` tries remedies. See docs/causes.md.
",
    zh: "limited_by（run.json 的字段）
单元为什么不能更快，或容量搜索为什么没有找到更高的速率。

它由 `time_account` 推断得出。一个原因至少要占待解释时间的 40%，才会被指出。
`lockbench explain 取值` 给出其证据和常见对策，`lockbench run --advise` 会试验各种对策。
详见 docs/zh-CN/causes.md。
",
};

const TIME_ACCOUNT_TEXT: Text = Text {
    en: "time_account (field of run.json)
Where the time of the requests and of the busiest key went.

  requests     The mean of all requests, including those that timed out. It adds up from waiting
               for a worker, waiting while the key is held, waiting while the key is free, work and
               round trips under the lock, the release, and steps outside the lock.
  slowest      The same for the slowest 1%, and at least ten, or for all that missed the SLO if
               those are more.
  busiest_key  The shares of its time: work, round trips, blocked, free although wanted, and idle.
  evidence     What tells why a part took so long, such as pings, CPU time and errors.
  disturbances The events that held requests up, such as freezes of a server, and their delay.

A capacity search also has the account of the probes that failed just above its answer. The HTML
report draws the accounts, and --details lists them. `limited_by` names the cause of the largest
part. See docs/causes.md.
",
    zh: "time_account（run.json 的字段）
耗时分解：请求的时间和最忙的键的时间花在了哪里。

  requests     全部请求的平均值，含等待超时的请求。它由以下部分相加而成：等待空闲 worker、
               键被占用时的等待、键空闲时的等待、锁内业务处理、锁内网络往返、释放锁和锁外步骤。
  slowest      最慢的 1%（至少十个）请求的同样分解；若未达 SLO 的请求更多，则取所有这些请求。
  busiest_key  该键各部分时间的占比：业务处理、网络往返、受阻、空闲但有人等待、空闲且无人等待。
  evidence     说明各部分为何耗时的测量值，如 ping、CPU 时间和错误。
  disturbances 使请求停顿的事件（如服务器卡顿）及其造成的延迟。

容量搜索还带有略高于其结果的未通过探测的耗时分解。HTML 报告会画出耗时分解，--details 会列出它们。
`limited_by` 指出最大部分的原因。详见 docs/zh-CN/causes.md。
",
};

/// Every name that has a page here.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    [LIMITED_BY, TIME_ACCOUNT].into_iter().chain(CAUSES.iter().map(|cause| cause.name))
}

/// The page of `name`, whose words may be separated by spaces, hyphens or underscores.
pub(crate) fn page(name: &str, lang: Lang) -> Option<String> {
    let loose = |text: &str| text.to_lowercase().replace(['-', '_'], " ");
    let is_meant = |known: &str| loose(known) == loose(name);

    if is_meant(LIMITED_BY) {
        return Some(overview(lang));
    }
    if is_meant(TIME_ACCOUNT) {
        return Some(TIME_ACCOUNT_TEXT.of(lang).to_owned());
    }
    CAUSES.iter().find(|cause| is_meant(cause.name)).map(|cause| of_cause(cause, lang))
}

/// The page of `limited_by`, with a line for each value.
fn overview(lang: Lang) -> String {
    let mut page = format!("{}\n", LIMITED_BY_TEXT.of(lang));
    let width = CAUSES.iter().map(|cause| cause.name.len()).max().unwrap_or_default();
    for Cause { name, meaning, .. } in CAUSES {
        push(&mut page, format_args!("  {name:width$}  {}\n", meaning.of(lang)));
    }
    page
}

fn of_cause(cause: &Cause, lang: Lang) -> String {
    let kind = lang.pick(" (value of limited_by)", "（limited_by 的取值）");
    let mut page = format!("{}{kind}\n{}\n", cause.name, cause.meaning.of(lang));
    for (label, text) in [
        (lang.pick("evidence", "证据"), &cause.evidence),
        (lang.pick("usual remedy", "常见对策"), &cause.remedy),
    ] {
        push(&mut page, format_args!("  {label}{}{}\n", lang.colon(), text.of(lang)));
    }
    page
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use results::run::capacity::Bottleneck;

    use super::*;

    #[test]
    fn the_causes_are_exactly_the_values_of_limited_by() {
        let schema = schemars::schema_for!(Bottleneck).to_value();
        let variants = schema["oneOf"].as_array().unwrap();
        let values: BTreeSet<_> = variants.iter().map(|it| it["const"].as_str().unwrap()).collect();
        assert_eq!(CAUSES.iter().map(|cause| cause.name).collect::<BTreeSet<_>>(), values);
    }

    #[test]
    fn every_name_has_a_page_in_both_languages() {
        assert_eq!(names().count(), CAUSES.len() + 2);
        for name in names() {
            let english = page(name, Lang::En).unwrap();
            let chinese = page(name, Lang::Zh).unwrap();
            assert!(english.starts_with(name) && english.is_ascii(), "{english}");
            assert!(chinese.starts_with(name) && !chinese.is_ascii(), "{chinese}");
        }
        assert_eq!(page("limited by", Lang::En), page("limited_by", Lang::En));
        assert_eq!(page("redis-lua", Lang::En), None);
    }
}
