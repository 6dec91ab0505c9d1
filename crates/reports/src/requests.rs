//! The throughput and the latency of each named request of an application.

use results::run::CellResult;
use results::run::queries::serving::{REQUEST_LATENCIES, REQUEST_RATES, request_key};
use text::lang::Lang;

use crate::value::Value;

pub(crate) const fn head(lang: Lang) -> [&'static str; 8] {
    [
        lang.pick("strategy", "策略"),
        lang.pick("request", "请求"),
        lang.pick("done/s", "完成/秒"),
        lang.pick("refused/s", "拒绝/秒"),
        lang.pick("busy/s", "繁忙/秒"),
        lang.pick("unknown/s", "未知/秒"),
        "p50",
        "p99",
    ]
}

/// A row for each request of `cells`, with the medians of their trials.
pub(crate) fn rows(cells: &[&CellResult], lang: Lang) -> Vec<Vec<String>> {
    let row = |cell: &CellResult, name: String| {
        let median = |metric| cell.trial_median(&request_key(&name, metric));
        let rates = REQUEST_RATES.map(|(metric, _)| Value::number(median(metric)));
        let latencies = REQUEST_LATENCIES
            .map(|(metric, _)| median(metric).map_or(Value::TooFewSamples, Value::Micros));
        let values = rates.into_iter().chain(latencies).map(|value| value.show(lang));
        [cell.head.strategy_label().to_owned(), name].into_iter().chain(values).collect()
    };
    let measured = cells.iter().filter(|cell| cell.trials > 0);
    measured.flat_map(|cell| cell.head.request_names().map(move |name| row(cell, name))).collect()
}
