//! What removes each cause.

use crate::cause::Diagnosis;
use crate::cause::kind::Cause;
use crate::metrics::account::Account;
use crate::text::lang::Lang;

/// The remedy for `diagnosis`; `None` if the evidence suggests none.
pub(super) fn sentence(
    diagnosis: Diagnosis,
    account: &Account,
    lang: Lang,
) -> Option<&'static str> {
    let subscribes = account.evidence.commands_like("SUBSCRIBE") > Some(0.0);
    let [english, chinese] = match diagnosis.cause {
        Cause::HotKey => [
            "Shorten the hold, or spread the load over more keys.",
            "请缩短持锁时间，或把负载分散到更多的键上。",
        ],
        Cause::Workers => ["Add workers.", "请增加 worker。"],
        Cause::Work => ["Shorten the work, or relax the SLO.", "请缩短业务处理，或放宽 SLO。"],
        Cause::Sleeps | Cause::Polling => [
            "Shorten the retry delay, or use a lock that notifies its waiters.",
            "请缩短重试间隔，或改用会通知等待者的锁。",
        ],
        Cause::Network => ["Move the clients closer to the server.", "请让客户端离服务器更近。"],
        Cause::SlowServer | Cause::ServerCpu => [
            "Use a faster server or more of them, or send fewer commands.",
            "请换用更快或更多的服务器，或减少命令数。",
        ],
        Cause::Replicas => [
            "Move the replicas closer, or do not wait for them if a lock may be lost in a failover.",
            "请让副本更近；如果可以接受故障转移时丢锁，也可以不等待副本。",
        ],
        Cause::SlowWrites => ["Check its disk and its replicas.", "请检查服务器的磁盘和副本。"],
        Cause::Fsync => ["Give its log a faster disk.", "请把日志放到更快的磁盘上。"],
        Cause::ResourceStore => [
            "Check its CPU, its disk and its row locks, or access it less often under the lock.",
            "请检查它的 CPU、磁盘和行锁，或减少锁内的访问次数。",
        ],
        Cause::Pool => ["Enlarge the connection pool.", "请扩大连接池。"],
        Cause::LibraryWaiters if subscribes => [
            "Its waiters subscribe to releases, so check the library's limit on subscriptions.",
            "其等待者通过订阅接收释放通知，请检查该库的订阅数上限。",
        ],
        Cause::LibraryCalls | Cause::LibraryWaiters | Cause::LibraryErrors => {
            ["Check the library's pools and threads.", "请检查该库的连接池和线程数。"]
        }
        Cause::Application => [
            "Raise its threads or connections, or add instances.",
            "请增加它的线程数或连接数，或增加实例。",
        ],
        Cause::GeneratorCpu | Cause::LateStarts => {
            ["Add instances or load hosts.", "请增加实例或施压主机。"]
        }
        Cause::HostCpu => [
            "Use an idle host, or separate the clients from the servers.",
            "请使用空闲的主机，或把客户端与服务器分开部署。",
        ],
        Cause::Ceiling => {
            ["Raise it if the server can take more.", "如果服务器能承受更多，请提高该上限。"]
        }
        Cause::UntracedApplication => [
            "It is traced only in `http-sale` with an `slo`, if lockbench starts the application.",
            "只有在设置了 `slo` 的 `http-sale` 中，且应用由 lockbench 启动时，才会追踪它的锁。",
        ],
        Cause::Errors | Cause::Unexplained => return None,
    };
    Some(lang.pick(english, chinese))
}
