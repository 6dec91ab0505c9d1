//! What the period of a cache, a rate limiter or a job costs, and how the trials covered it.

use history::injection::property::Property;
use history::verdict::{Verdict, ViolationKind};
use results::metrics::periodic::{Coverage, Expiries};
use results::run::CellResult;
use results::run::wording::{duration, number, percentage, setting, whole_percent};
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::decision::settings::ownership;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// The key of a flooding user has a queue from this utilisation on.
const FLOODED: f64 = 0.8;

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let lang = scope.lang;
    let mut all = scope.each(|cell| expiries(cell, lang));
    all.extend(scope.each(|cell| ticks(cell, lang)));
    all.extend(scope.each(|cell| flood(cell, lang)));
    all.extend(scope.clauses(Kind::Defect, |cell| wrong_rejections(cell, lang)));
    all.extend(scope.clauses(Kind::Period, |cell| limited_requests(cell, lang)));
    // Beside other workloads, the table and the sentence on safety say enough.
    if scope.cells.iter().all(|cell| cell.admission.is_some()) {
        all.extend(scope.clauses(Kind::Speed, |cell| kept_quota(cell, lang)));
    }
    all.extend(scope.clauses(Kind::Assumption, |cell| coverage(cell, lang)));
    all
}

/// Whether a statement of this module says more about the speed of `cell` than its rate and its limit.
pub(super) fn explains(cell: &CellResult) -> bool {
    let lacks_workers = cell.time_account.as_deref().is_some_and(|it| it.evidence.has_bystanders());
    cell.head.waits_for_ticks()
        || cell.head.load != "closed" && cell.is_late_by_expiries() && !lacks_workers
}

/// A mean count, with a decimal only if it is small and has one.
fn about(count: f64) -> f64 {
    if count < 10.0 { (count * 10.0).round() / 10.0 } else { count.round() }
}

fn expiries(cell: &CellResult, lang: Lang) -> Option<Statement<'_>> {
    let cost = cell.expiries()?;
    let count = about(cost.delayed_per_second / cost.per_second);
    let reads = if count > 1.0 { "reads" } else { "read" };
    let time = duration(cost.longest_delay_us as f64);
    let event = match cell.period.as_deref()?.coverage {
        Coverage::Cold => {
            lang.pick("from a cold start, each missing entry", "冷启动时，每个缺失的缓存项")
        }
        Coverage::Staged if cost.most_at_once.is_some() => lang.pick("each expiry", "每次过期"),
        _ => lang.pick("on average, an expiry", "平均每次过期"),
    };
    // A fault makes other reads late too, and loses some.
    let has_share = cell.slo_attainment().is_some() && !cell.head.has_fault();
    let late = if has_share && cost.late_share > 0.0 {
        let share = percentage(cost.late_share);
        let reads = match cell.period.as_deref()?.coverage {
            Coverage::Cold | Coverage::Preloaded | Coverage::Aimed => {
                lang.pick("the trial's reads", "本轮读请求")
            }
            _ => lang.pick("all reads", "全部读请求"),
        };
        tr!(lang, ", which makes {share} of {reads} late", "，导致{reads}的 {share} 未能按时完成")
    } else {
        String::new()
    };

    let timeouts = cell.timeout_share().filter(|share| *share > 0.0).map(percentage);
    let timeouts = timeouts.map_or_else(String::new, |share| {
        tr!(lang, "; {share} of all reads timed out", "；全部读请求的 {share} 等待超时")
    });
    let stale = stale(cost, lang).unwrap_or_default();
    let clause = tr!(
        lang,
        "{event} delays {count} {reads} by up to {time}{late}{timeouts}{stale}.",
        "{event}使 {count} 个读请求延迟，最长 {time}{late}{timeouts}{stale}。"
    );
    let evidence = rebuilds(cost, cell.period.as_deref()?.coverage, lang);
    let statement = Statement::clause(Kind::Period, cell, clause).with_evidence([evidence]);

    // Stale values are another kind of harm, which a larger late share does not hide.
    Some(if !cell.head.has_fault() && stale.is_empty() {
        statement.with_severity(cost.late_share)
    } else {
        statement
    })
}

fn rebuilds(cost: Expiries, coverage: Coverage, lang: Lang) -> String {
    let each = about(cost.rebuilds_per_second / cost.per_second);
    let rate = number(60.0 * cost.rebuilds_per_second);
    let rate = match coverage {
        // These happen once, and so have no rate.
        Coverage::Cold | Coverage::Preloaded | Coverage::Aimed => String::new(),
        _ => tr!(lang, ", {rate} a minute", "，每分钟 {rate} 次"),
    };
    let most = match (cost.most_at_once, cost.most_of_an_entry) {
        (Some(most), _) => tr!(lang, ", at most {most} at once", "，最多同时 {most} 次"),
        (None, most) => tr!(
            lang,
            ", at most {most} of an entry at once; `start: preloaded` tests entries that expire together",
            "，同一缓存项最多同时 {most} 次；`start: preloaded` 可测试缓存项同时过期的情况"
        ),
    };
    tr!(
        lang,
        "Rebuilds: {each} for each expiry{rate}{most}.",
        "重建次数：每次过期 {each} 次{rate}{most}。"
    )
}

fn stale(cost: Expiries, lang: Lang) -> Option<String> {
    let time = duration(cost.longest_stale_us? as f64);
    Some(tr!(
        lang,
        "; the old value was served for up to {time} after the first miss",
        "；首次未命中之后，旧值最长被返回了 {time}"
    ))
}

fn ticks(cell: &CellResult, lang: Lang) -> Option<Statement<'_>> {
    if !cell.head.waits_for_ticks() {
        return None;
    }
    let runs = cell.business.runs?;
    let missed = runs.missed;
    let doubled = runs.doubled;
    let due = runs.ticks.saturating_add(missed);
    let all = quantity(due, "tick");
    let in_turn = doubled.saturating_sub(runs.overlapping);

    let (kind, clause) = if due == 0 {
        (
            Kind::Caveat,
            tr!(
                lang,
                "no tick was completed; lengthen `measure`.",
                "没有完成任何一次调度；请加长 `measure`。"
            ),
        )
    } else if missed > 0 && cell.period.as_deref().is_some_and(|it| it.incomplete) {
        let lease = ownership(cell, lang);
        let more = blocked_ticks(cell, lang).unwrap_or_default();
        (
            Kind::Defect,
            tr!(
                lang,
                "the job missed {missed} of {all}, and had not recovered by the end ({lease}).{more}",
                "任务在 {due} 次调度中漏执行 {missed} 次，直到结束仍未恢复（{lease}）。{more}"
            ),
        )
    } else if missed > 0 {
        (
            Kind::Defect,
            tr!(
                lang,
                "the job missed {missed} of {all}.",
                "任务在 {due} 次调度中漏执行 {missed} 次。"
            ),
        )
    } else if in_turn > 0 {
        let extra = quantity(in_turn, "extra run");
        (
            Kind::Defect,
            tr!(
                lang,
                "in {all}, {extra} began after the first run had ended.",
                "{due} 次调度中，有 {in_turn} 次多余的执行在首次执行结束之后才开始。"
            ),
        )
    } else {
        (Kind::Speed, tr!(lang, "the job missed none of {all}.", "任务的 {due} 次调度没有漏执行。"))
    };
    Some(Statement::clause(kind, cell, clause))
}

/// The ticks that the lease of a killed node covers.
fn blocked_ticks(cell: &CellResult, lang: Lang) -> Option<String> {
    if !cell.head.has_fault_that(Property::KillsClient) {
        return None;
    }
    let count = (cell.lease_ns()? / (cell.period.as_deref()?.period_us as f64 * 1e3)).floor();
    Some(tr!(
        lang,
        " By calculation, a dead node costs its own tick and {count} more.",
        "按计算，节点宕机会丢掉当次调度，以及此后的 {count} 次。"
    ))
}

fn flood(cell: &CellResult, lang: Lang) -> Option<Statement<'_>> {
    let flood = cell.slo_attainment().and(cell.period.as_deref()?.flood)?;
    let share = whole_percent(flood.share);
    let late = percentage(flood.others_late);
    let why = if flood.others_late > 0.0 && flood.others_queued > 0.5 {
        lang.pick(", mostly waiting for a worker", "，时间主要花在等待 worker 上")
    } else {
        ""
    };
    let busy = cell.time_account.as_deref().and_then(|it| it.busiest_key).map(|key| key.busy());
    let key = busy.filter(|busy| *busy > FLOODED).map_or_else(String::new, |busy| {
        let busy = whole_percent(busy);
        tr!(lang, ", and kept its key {busy} busy", "，其键的繁忙度为 {busy}")
    });
    let clause = tr!(
        lang,
        "one user sent {share} of the requests{key}; {late} of the others' were late{why}.",
        "一个用户发送了 {share} 的请求{key}；其他用户的请求有 {late} 未能按时完成{why}。"
    );
    Some(Statement::clause(Kind::Period, cell, clause).with_severity(flood.others_late))
}

fn wrong_rejections(cell: &CellResult, lang: Lang) -> Option<String> {
    // An application has its own sentence, and a lease that is the limit always ends a little late.
    if cell.head.is_application() || cell.head.lapses() {
        return None;
    }
    let count = cell.admission?.wrongly_refused.filter(|count| *count > 0)?;
    let requests = quantity(count, "request");
    Some(tr!(
        lang,
        "the limiter rejected {requests} within the quota.",
        "限流器拒绝了 {count} 个未超出配额的请求。"
    ))
}

/// How many requests of a replayed log the limiter rejected, unless a part of its quota was taken as used.
fn limited_requests(cell: &CellResult, lang: Lang) -> Option<String> {
    cell.head.options.traffic.as_ref()?.recording()?;
    let coverage = cell.period.as_deref().map(|it| it.coverage);
    if matches!(coverage, Some(Coverage::Quota { left, limit }) if left < limit) {
        return None;
    }

    let admission = cell.admission?;
    let [admitted, rejected] = [admission.admitted, admission.refused]
        .map(|count| (count as f64 / f64::from(cell.trials)).round());
    Some(tr!(
        lang,
        "of the replayed requests, {admitted} were admitted and {rejected} rejected.",
        "回放的请求中，{admitted} 个被放行，{rejected} 个被拒绝。"
    ))
}

fn kept_quota(cell: &CellResult, lang: Lang) -> Option<String> {
    let found = cell.finding(ViolationKind::OverAdmission)?;
    let is_exact = found.verdict == Verdict::Valid && cell.admission?.wrongly_refused == Some(0);
    (is_exact && !cell.head.is_application()).then(|| {
        tr!(
            lang,
            "no request was admitted beyond the quota, or rejected within it.",
            "没有请求在超出配额后被放行，也没有请求在配额内被拒绝。"
        )
    })
}

fn coverage(cell: &CellResult, lang: Lang) -> Option<String> {
    let found = cell.period.as_deref()?;
    let period = setting(found.period_us as f64);
    let what = match found.coverage {
        Coverage::Natural => return None,
        Coverage::Cold => {
            tr!(lang, "the cache was empty when the window began", "测量窗口开始时缓存为空")
        }
        Coverage::Preloaded => tr!(
            lang,
            "the TTL of all entries ended as the window began, so the results are those of the seconds after that",
            "所有缓存项的 TTL 在测量窗口开始时到期，结果只代表此后的几秒"
        ),
        Coverage::Aimed => tr!(
            lang,
            "the hottest entry was made to expire at each fault or peak",
            "每次故障或峰值开始时，最热的缓存项被置为过期"
        ),
        Coverage::Staged if cell.head.is_cache() => {
            tr!(lang, "expiries were brought forward", "过期被提前触发")
        }
        Coverage::Staged => tr!(lang, "a tick was brought forward", "一次调度被提前触发"),
        Coverage::EarlierRows => tr!(
            lang,
            "users began with the quota that the log's earlier rows had left",
            "用户开始时的配额是日志中此前的请求用剩的"
        ),
        Coverage::Quota { left, limit } if left == limit => {
            tr!(lang, "the window began with full quotas", "测量窗口开始时配额是满的")
        }
        Coverage::Quota { left, limit } => tr!(
            lang,
            "the busiest users began with {left} of their {limit} requests left",
            "最活跃的用户开始时，{limit} 次配额还剩 {left} 次"
        ),
        Coverage::Closer { every_us } => {
            let every = setting(every_us as f64);
            tr!(
                lang,
                "idle time was skipped, so ticks were due every {every} instead of {period}",
                "空闲时间已跳过，调度间隔为 {every} 而不是 {period}"
            )
        }
    };

    Some(match found.weighted {
        Some(_) => tr!(
            lang,
            "{what}; the SLO and response times are weighted to the real period of {period}, and counts are not.",
            "{what}；SLO 和响应时间按真实周期 {period} 加权，计数未加权。"
        ),
        None => what + lang.stop(),
    })
}
