//! The sentences for requests that waited for an event to pass, or for something other than a holder.

use results::metrics::account::Account;
use results::metrics::account::disturbance::{Disturbance, Occurrences};
use results::metrics::account::evidence::{Evidence, Starved};
use results::run::wording::{duration, number, percentage};
use text::lang::{Lang, tr};

/// What the events of this `kind` were; `None` if `account` has none.
pub(super) fn events(kind: Disturbance, account: &Account, lang: Lang) -> Option<String> {
    let evidence = &account.evidence;
    if kind == Disturbance::Deadlock {
        return Some(deadlocks(evidence, lang));
    }

    let occurrences = account.disturbances.get(&kind)?;
    let length = duration(occurrences.length_us);
    let often = how_often(occurrences, lang);
    let server = if evidence.lock_server.durable {
        lang.pick("The lock server", "锁服务器")
    } else {
        "Redis"
    };
    let slow_log = slow_log(evidence, lang);

    Some(match kind {
        Disturbance::Freeze => tr!(
            lang,
            "{server} answered nothing for {length}, {often}.{slow_log}",
            "{server} 有 {length} 没有任何响应，{often}。{slow_log}"
        ),
        Disturbance::WriteFreeze => tr!(
            lang,
            "{server} answered pings but no lock call for {length}, {often}.",
            "{server} 有 {length} 只响应 ping 而不响应锁调用，{often}。"
        ),
        Disturbance::StoreFreeze => tr!(
            lang,
            "The server of the protected data answered nothing for {length}, {often}.{slow_log}",
            "受保护数据所在的服务器有 {length} 没有任何响应，{often}。{slow_log}"
        ),
        Disturbance::Pause => tr!(
            lang,
            "A process of the library answered nothing for {length}, {often}, while the server \
             answered pings.",
            "客户端库的一个进程有 {length} 没有任何响应，{often}；其间服务器仍响应 ping。"
        ),
        Disturbance::Silence => tr!(
            lang,
            "No lock call returned for {length}, {often}, while the server answered pings. Either all \
             clients paused, or the server took no writes.",
            "有 {length} 没有任何锁调用返回，{often}；其间服务器仍响应 ping。\
             可能是所有客户端同时暂停，也可能是服务器不接受写入。"
        ),
        Disturbance::Leftover => tr!(
            lang,
            "A key that no client held rejected attempts for {length}, {often}: its last lock had \
             stayed on the server.",
            "没有客户端持有的键有 {length} 拒绝加锁，{often}：上一把锁残留在服务器上。"
        ),
        Disturbance::LongHold | Disturbance::Deadlock => tr!(
            lang,
            "Requests queued behind a holder that worked for {length}, longer than the SLO allows, \
             {often}.",
            "请求排在一个业务处理耗时 {length}（超过 SLO）的持锁者之后，{often}。"
        ),
    })
}

fn how_often(Occurrences { count, interval_us, .. }: &Occurrences, lang: Lang) -> String {
    match (count, interval_us.map(duration)) {
        (1, _) => lang.pick("once", "共 1 次").to_owned(),
        (_, None) => tr!(lang, "{count} times", "共 {count} 次"),
        (_, Some(interval)) => {
            tr!(lang, "{count} times, {interval} apart", "共 {count} 次，间隔 {interval}")
        }
    }
}

/// A further sentence that names the slow commands of Redis; empty without any.
pub(super) fn slow_log(evidence: &Evidence, lang: Lang) -> String {
    if evidence.slow_commands.is_empty() {
        return String::new();
    }
    let commands =
        lang.list(&evidence.slow_commands.iter().map(String::as_str).collect::<Vec<_>>());
    tr!(lang, " Its slow log has {commands}.", "其慢日志中有 {commands}。")
}

fn deadlocks(evidence: &Evidence, lang: Lang) -> String {
    let wait = duration(evidence.running.second_lock_us);
    tr!(
        lang,
        "The mean request holds one lock for {wait} while it waits for its second.",
        "平均每个请求在持有一把锁的同时，要等待第二把锁 {wait}。"
    )
}

pub(super) fn own_lock(evidence: &Evidence, lang: Lang) -> String {
    let wait = duration(evidence.running.own_lock_us);
    tr!(
        lang,
        "A holder waits {wait} to acquire its own lock again.",
        "持锁者再次获取自己持有的锁，需要等待 {wait}。"
    )
}

pub(super) fn starvation(starved: Starved, lang: Lang) -> String {
    let [readers, writers] = [lang.pick("readers", "读者"), lang.pick("writers", "写者")];
    let (class, others) = if starved.writers { (writers, readers) } else { (readers, writers) };
    let requests = starved.requests.round();
    if starved.served < 1.0 {
        return tr!(
            lang,
            "None of {requests} {class} got the lock, because {others} kept it held.",
            "{requests} 个{class}都没有获得锁，因为它一直被{others}占用。"
        );
    }

    let missed = percentage(starved.missed_share);
    tr!(
        lang,
        "{missed} of {requests} {class} timed out or were late, because {others} kept overtaking them.",
        "{requests} 个{class}中有 {missed} 等待超时或未能按时完成，因为不断被{others}抢先。"
    )
}

pub(super) fn holder_limit(limit: u32, evidence: &Evidence, lang: Lang) -> String {
    let wait = duration(evidence.running.unopposed_us);
    tr!(
        lang,
        "Requests wait {wait} although their key is free, and the number of holders on all keys stays \
         at {limit}, as behind a pool of that size.",
        "请求在键空闲时仍要等待 {wait}，而所有键上的持锁者总数始终为 {limit}，就像经过了这个大小的连接池。"
    )
}

pub(super) fn row_locks(evidence: &Evidence, lang: Lang) -> String {
    let servers = [evidence.lock_server, evidence.resource_store];
    let waiters = number(servers.iter().filter_map(|it| it.row_lock_waiters).fold(0.0, f64::max));
    tr!(
        lang,
        "On average, the database had {waiters} sessions waiting for a row lock, which the waits for \
         held keys do not explain.",
        "数据库中平均有 {waiters} 个会话在等待行锁，这无法用等待被占用的键来解释。"
    )
}

pub(super) fn late_replies(evidence: &Evidence, lang: Lang) -> String {
    let count = evidence.overtaken_pings;
    tr!(
        lang,
        "Single replies were late while the server answered other connections, as with lost packets. \
         That included {count} of the pings.",
        "个别响应延迟到达，而服务器同时在正常响应其他连接，与丢包的表现相同。其中包括 {count} 次 ping。"
    )
}
