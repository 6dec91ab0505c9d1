//! Describes the load hosts: the machines that generate the load of a distributed run.

use itertools::Itertools;
use results::metrics::host_load::{HostLoad, merge};
use results::run::scenario::EffectiveScenario;
use results::run::wording::duration;
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};

/// A sentence with the number of hosts, and their largest clock error and start skew (the deviation
/// from the common start time).
pub(super) fn summary(run: &RunResult, lang: Lang) -> Option<String> {
    let count = run.scenario.hosts?;
    let hosts = merge(run.cells.iter().map(|cell| &cell.hosts));
    let worst = |of: fn(&HostLoad) -> Option<f64>| {
        if hosts.is_empty() {
            return None;
        }
        hosts.values().map(of).fold_options(0.0, |most: f64, it| most.max(it.abs()))
    };
    let timing = timing(worst(|it| it.start_skew_us), worst(|it| it.clock_error_us), lang);
    Some(tr!(
        lang,
        "Load hosts: {count}; at worst, {timing}. Handoff times are estimates.",
        "施压主机：{count} 台；最差情况：{timing}。交接时间为估计值。"
    ))
}

fn timing(skew: Option<f64>, error: Option<f64>, lang: Lang) -> String {
    let Some((skew, error)) = skew.zip(error) else {
        return lang.pick("no clock bounds", "时钟误差无界").to_owned();
    };
    let skew = duration(skew.abs());
    let error = duration(error);
    tr!(lang, "start skew {skew}, clock bounds ±{error}", "启动偏差 {skew}，时钟误差 ±{error}")
}

/// One line for each host of `cell`.
pub(super) fn notes(cell: &CellResult, lang: Lang) -> Vec<String> {
    let line = |(name, host): (&String, &HostLoad)| {
        if host.lost {
            return tr!(lang, "host {name}: lost", "主机 {name}：失联");
        }
        let [offered, acquired] =
            [host.operations, host.acquisitions].map(|it| it as f64 / host.seconds);
        let cpu = host.cpu_percent.map_or_else(|| "–".to_owned(), |it| format!("{it}%"));
        let saturated = if host.saturated { lang.pick(", saturated", "，已饱和") } else { "" };
        let timing = timing(host.start_skew_us, host.clock_error_us, lang);
        tr!(
            lang,
            "host {name}: {offered:.0} operations/s, {acquired:.0} acquisitions/s, CPU {cpu}{saturated}, {timing}",
            "主机 {name}：每秒 {offered:.0} 次操作、{acquired:.0} 次加锁，CPU {cpu}{saturated}，{timing}"
        )
    };
    cell.hosts.iter().map(line).collect()
}

/// The `--hosts N` flag of the saved `scenario`, with a leading space; empty if the run was not
/// distributed.
pub fn hosts_flag(scenario: &EffectiveScenario) -> String {
    scenario.hosts.map_or_default(|hosts| format!(" --hosts {hosts}"))
}
