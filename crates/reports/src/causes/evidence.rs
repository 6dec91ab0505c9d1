//! The measurements that show each cause, as one sentence.

use results::cause::Diagnosis;
use results::cause::kind::Cause;
use results::metrics::account::Account;
use results::metrics::account::evidence::{ApplicationLoad, Evidence, ServerLoad};
use results::metrics::account::key::KeyPart;
use results::metrics::account::request::RequestPart;
use results::run::wording::{NO_DATA, duration, number, percentage};
use text::lang::{Lang, tr};

use crate::causes::waits;

/// The evidence for `diagnosis` in `account`.
pub(super) fn sentence(diagnosis: Diagnosis, account: &Account, lang: Lang) -> String {
    let words = Words { account, evidence: &account.evidence, lang };
    let cause = diagnosis.cause;
    if let Some(application) = &account.evidence.application
        && let Some(sentence) = words.application(cause, application)
    {
        return sentence;
    }

    let evidence = &account.evidence;
    let unexplained = || words.unexplained();
    match cause {
        Cause::Events(kind) => waits::events(kind, account, lang).unwrap_or_else(unexplained),
        Cause::OwnLock => waits::own_lock(evidence, lang),
        Cause::Starvation => {
            evidence.starved.map_or_else(unexplained, |it| waits::starvation(it, lang))
        }
        Cause::HolderLimit => evidence
            .holder_limit
            .map_or_else(unexplained, |it| waits::holder_limit(it, evidence, lang)),
        Cause::RowLocks => waits::row_locks(evidence, lang),
        Cause::LateReplies => waits::late_replies(evidence, lang),
        Cause::HotKey => words.hot_key(),
        Cause::Workers => words.workers(),
        Cause::Work => words.work(),
        Cause::Sleeps | Cause::Polling | Cause::LibraryWaiters => words.free_key(cause),
        Cause::Network => words.network(diagnosis.queues_at_key),
        Cause::SlowServer => words.slow_server() + &waits::slow_log(evidence, lang),
        Cause::Replicas | Cause::SlowWrites | Cause::LibraryCalls => words.slow_calls(cause),
        Cause::ResourceStore => words.resource_store(),
        Cause::Pool => words.pool(),
        Cause::ServerCpu | Cause::Fsync | Cause::GeneratorCpu | Cause::HostCpu => words.busy(cause),
        Cause::LateStarts => words.late_starts(),
        Cause::Ceiling => lang
            .pick(
                "The ceiling that the scenario declares for a server delayed commands.",
                "场景为服务器声明的负载上限延迟了部分命令。",
            )
            .to_owned(),
        Cause::Errors | Cause::LibraryErrors => words.errors(),
        Cause::Application | Cause::UntracedApplication | Cause::Unexplained => unexplained(),
    }
}

fn percent(share: f64) -> String {
    format!("{:.0}%", share.clamp(0.0, 1.0) * 100.0)
}

/// Formats a duration that the evidence may lack.
fn measured(micros: Option<f64>) -> String {
    micros.map_or_else(|| NO_DATA.to_owned(), duration)
}

/// Writes the sentences about one account.
struct Words<'a> {
    account: &'a Account,
    evidence: &'a Evidence,
    lang: Lang,
}

impl Words<'_> {
    /// The subject of a sentence about the requests that explain the result.
    fn requests(&self) -> &'static str {
        if self.evidence.open_load {
            self.lang.pick("The slowest requests", "最慢的请求")
        } else {
            self.lang.pick("Requests", "请求")
        }
    }

    fn hot_key(&self) -> String {
        let Some(key) = self.account.busiest_key else {
            let requests = self.requests();
            let held = duration(self.account.explained().key_held_us);
            return tr!(
                self.lang,
                "{requests} wait {held} while other clients hold their key.",
                "{requests}要等待 {held}，其间键被其他客户端持有。"
            );
        };

        let [work, trips, handoff] =
            [KeyPart::Work, KeyPart::RoundTrips, KeyPart::FreeWanted].map(|part| key.turn_us(part));
        let blocked_us = key.turn_us(KeyPart::Blocked);
        let turn = duration(work + trips + blocked_us + handoff);
        let [work, trips, handoff] = [work, trips, handoff].map(duration);
        if key.round_trips.is_none() {
            return tr!(
                self.lang,
                "Each acquisition keeps the key for {turn}: {work} of hold and {handoff} of handoff.",
                "每次加锁占用该键 {turn}：持锁 {work}，锁交接 {handoff}。"
            );
        }

        let blocked = Some(blocked_us).filter(|micros| *micros > 0.0).map(duration);
        let blocked = blocked.map_or_else(String::new, |time| {
            tr!(self.lang, " {time} of waiting for a lock,", "等锁 {time}，")
        });
        tr!(
            self.lang,
            "Each acquisition keeps the key for {turn}: {work} of work,{blocked} {trips} of round \
             trips and {handoff} of handoff.",
            "每次加锁占用该键 {turn}：业务处理 {work}，{blocked}网络往返 {trips}，锁交接 {handoff}。"
        )
    }

    fn workers(&self) -> String {
        let workers = self.evidence.workers;
        if self.evidence.has_bystanders() {
            let share = percent(self.evidence.bystander_share);
            return tr!(
                self.lang,
                "Readers of expired entries took the {workers} workers, and {share} of the late reads \
                 waited behind them for another entry.",
                "读取过期缓存项的请求占用了 {workers} 个 worker；未按时完成的读请求中，有 {share} 读的是其他缓存项，只是排在它们后面。"
            );
        }

        let service_us = self.evidence.running.service_us();
        let service = duration(service_us);
        let rate = number(f64::from(workers) * 1e6 / service_us.max(1.0));
        tr!(
            self.lang,
            "Each request keeps a worker for {service}, so {workers} can serve {rate}/s.",
            "每个请求占用一个 worker {service}，因此 {workers} 个 worker 每秒最多处理 {rate} 个。"
        )
    }

    fn work(&self) -> String {
        let work = duration(self.account.own_work_us());
        let slo = measured(self.evidence.slo_us);
        if Some(self.account.own_work_us()) < self.evidence.slo_us {
            let share = percent(self.evidence.overworked_share);
            return tr!(
                self.lang,
                "For {share} of the late requests, the work alone takes longer than the {slo} that \
                 the SLO allows.",
                "在未能按时完成的请求中，有 {share} 仅业务处理就超过了 SLO 允许的 {slo}。"
            );
        }
        tr!(
            self.lang,
            "The work alone takes {work}, and the SLO allows {slo}.",
            "仅业务处理就需要 {work}，而 SLO 只允许 {slo}。"
        )
    }

    fn free_key(&self, cause: Cause) -> String {
        let time = self.account.queueing();
        let free = percent(time.key_free_us / (time.key_free_us + time.key_held_us));
        let release = measured(self.evidence.release.map(|it| it.typical_us));
        match cause {
            Cause::Sleeps => {
                let sleep = duration(time.asleep_us / time.sleeps.max(f64::MIN_POSITIVE));
                tr!(
                    self.lang,
                    "The key is free for {free} of the wait, because waiters sleep {sleep} between \
                     their attempts.",
                    "等待时间中有 {free} 键是空闲的，因为等待者每次重试前休眠 {sleep}。"
                )
            }
            Cause::Polling => tr!(
                self.lang,
                "The key is free for {free} of the wait although a release takes only {release}, \
                 and the library polls for it.",
                "释放锁只需 {release}，但等待时间中有 {free} 键是空闲的，而该库靠轮询加锁。"
            ),
            _ => {
                let error = self.commonest_error();
                tr!(
                    self.lang,
                    "The key is free for {free} of the wait although a release takes only \
                     {release}{error}.",
                    "释放锁只需 {release}，但等待时间中有 {free} 键是空闲的{error}。"
                )
            }
        }
    }

    fn network(&self, queues_at_key: bool) -> String {
        let pings = [&self.evidence.lock_server, &self.evidence.resource_store];
        let ping = measured(pings.iter().filter_map(|it| it.idle_ping_us).reduce(f64::max));

        if queues_at_key && let Some(key) = self.account.busiest_key {
            let work_us = key.turn_us(KeyPart::Work);
            let trips_us = key.turn_us(KeyPart::RoundTrips) + key.turn_us(KeyPart::FreeWanted);
            let [turn, work, trips] = [work_us + trips_us, work_us, trips_us].map(duration);
            return tr!(
                self.lang,
                "Each acquisition keeps the key for {turn}: {work} of work and {trips} of round \
                 trips, at {ping} each.",
                "每次加锁占用该键 {turn}：业务处理 {work}，网络往返 {trips}（每次 {ping}）。"
            );
        }

        let running = &self.evidence.running;
        let service = duration(running.service_us());
        let trips = duration(running.service_us() - running.work_us - running.key_held_us);
        tr!(
            self.lang,
            "A request spends {trips} of its {service} in round trips, at {ping} each.",
            "一个请求耗时 {service}，其中网络往返占 {trips}（每次 {ping}）。"
        )
    }

    fn slow_server(&self) -> String {
        let ServerLoad { idle_ping_us, loaded_ping_us, .. } = self.evidence.lock_server;
        let idle = measured(idle_ping_us);
        let loaded = measured(loaded_ping_us);
        tr!(
            self.lang,
            "Under this load the server needs {loaded} to answer a ping, against {idle} when idle.",
            "在该负载下，服务器响应一次 ping 需要 {loaded}，而空闲时只需 {idle}。"
        )
    }

    fn slow_calls(&self, cause: Cause) -> String {
        let ping = measured(self.evidence.lock_server.loaded_ping_us);
        let [acquire, release] = [self.evidence.acquire, self.evidence.release]
            .map(|call| measured(call.map(|it| it.typical_us)));
        let why = match cause {
            Cause::Replicas => self
                .lang
                .pick(": writes wait for replicas (WAIT)", "：写入要等待副本（WAIT）")
                .into(),
            _ => self.commonest_error(),
        };
        tr!(
            self.lang,
            "Acquiring a free key takes {acquire} and a release {release}, although the server \
             answers a ping in {ping}{why}.",
            "服务器响应 ping 只需 {ping}，但对空闲的键加锁需要 {acquire}，释放需要 {release}{why}。"
        )
    }

    fn resource_store(&self) -> String {
        let accesses = measured(self.evidence.accesses.map(|it| it.typical_us));
        let ping = measured(self.evidence.resource_store.loaded_ping_us);
        tr!(
            self.lang,
            "The accesses to the protected data take {accesses} in each hold, and a ping {ping}.",
            "每次持锁期间访问受保护的数据需要 {accesses}，一次 ping 需要 {ping}。"
        )
    }

    fn pool(&self) -> String {
        let service = duration(self.evidence.running.service_us());
        let pool = duration(self.evidence.running.pool_us);
        tr!(
            self.lang,
            "A request keeps its worker for {service}, and waits for a connection for {pool} of that.",
            "一个请求占用 worker {service}，其中 {pool} 在等待连接。"
        )
    }

    fn busy(&self, cause: Cause) -> String {
        let busy = percent(cause.utilisation(self.account).unwrap_or(0.0));
        match cause {
            Cause::ServerCpu => {
                tr!(
                    self.lang,
                    "The server's CPU was {busy} busy.",
                    "服务器的 CPU 利用率为 {busy}。"
                )
            }
            Cause::Fsync => tr!(
                self.lang,
                "The server spent {busy} of its time in log syncs.",
                "服务器有 {busy} 的时间在同步日志。"
            ),
            Cause::GeneratorCpu => tr!(
                self.lang,
                "A thread of the load generator was {busy} busy.",
                "施压端一个线程的 CPU 利用率为 {busy}。"
            ),
            _ => {
                let cores = number(self.evidence.own_cores);
                let wait = self.evidence.cpu_wait.map_or_else(String::new, |wait| {
                    let share = percent(wait.longest);
                    tr!(
                        self.lang,
                        " One of its threads waited for a CPU {share} of the time.",
                        "它的一个线程有 {share} 的时间在等待 CPU。"
                    )
                });
                tr!(
                    self.lang,
                    "The host's CPUs were {busy} busy, and this run used {cores} cores.{wait}",
                    "本机 CPU 利用率为 {busy}，其中本次运行占用 {cores} 个核。{wait}"
                )
            }
        }
    }

    fn late_starts(&self) -> String {
        let requests = self.requests();
        let late = duration(self.account.explained().late_start_us);
        let total = duration(self.account.explained().total_us());
        tr!(
            self.lang,
            "{requests} take {total}, and start {late} late.",
            "{requests}耗时 {total}，其中发起滞后 {late}。"
        )
    }

    fn errors(&self) -> String {
        let share = percentage(self.evidence.error_share);
        let error = self.commonest_error();
        tr!(self.lang, "{share} of the requests failed{error}.", "{share} 的请求失败{error}。")
    }

    /// A clause that quotes the commonest error; empty if there was none.
    fn commonest_error(&self) -> String {
        let Some(error) = &self.evidence.commonest_error else { return String::new() };
        tr!(self.lang, "; the commonest error is \"{error}\"", "；最常见的错误是“{error}”")
    }

    fn unexplained(&self) -> String {
        let time = self.account.explained();
        if time.total_us() <= 0.0 {
            let none = "No request finished in the window, so the cause is unknown.";
            return self.lang.pick(none, "测量窗口内没有请求完成，因此原因未知。").to_owned();
        }

        let longer = |one: &RequestPart, other: &RequestPart| {
            time.part_us(*one).total_cmp(&time.part_us(*other))
        };
        let part = RequestPart::ALL.into_iter().max_by(longer).unwrap_or(RequestPart::Other);

        let requests = self.requests();
        let total = duration(time.total_us());
        let longest = duration(time.part_us(part));
        let part = self.lang.show(&part.name(self.evidence.application.is_some()));
        tr!(
            self.lang,
            "{requests} take {total}, for no measured cause; the longest part is {part}: {longest}.",
            "{requests}耗时 {total}，未测到原因；最长的部分是{part}：{longest}。"
        )
    }

    /// The sentence for a `cause` whose evidence differs for an application.
    fn application(&self, cause: Cause, application: &ApplicationLoad) -> Option<String> {
        let hold = measured(application.hold_us);
        let busy = percent(application.key_busy.unwrap_or(0.0));
        let alone = duration(application.unloaded_us);
        let loaded = duration(self.account.queueing().other_us);
        let at_once = application.at_once.unwrap_or(1.0).round();
        let replies = if self.evidence.open_load && !self.account.waits_for_workers() {
            self.lang.pick("slowest replies", "最慢的响应")
        } else {
            self.lang.pick("replies", "响应")
        };

        Some(match cause {
            Cause::HotKey => tr!(
                self.lang,
                "Each request holds the lock for {hold}, which keeps it about {busy} busy.",
                "每个请求持锁 {hold}，该锁的利用率约为 {busy}。"
            ),
            Cause::Polling => tr!(
                self.lang,
                "The lock is only about {busy} busy, but the {replies} take {loaded} instead of \
                 {alone}, and its waiters poll for it.",
                "该锁的利用率只有约 {busy}，但{replies}从 {alone} 增加到 {loaded}，而等待者靠轮询加锁。"
            ),
            Cause::Application => tr!(
                self.lang,
                "It handles only about {at_once} requests at once, so the {replies} take {loaded} \
                 instead of {alone}.",
                "它同时只能处理约 {at_once} 个请求，因此{replies}从 {alone} 增加到 {loaded}。"
            ),
            Cause::UntracedApplication => tr!(
                self.lang,
                "The {replies} take {loaded} against {alone} at best. The application's lock was \
                 not traced, so they may wait for that or for a thread.",
                "{replies}耗时 {loaded}，而最快只需 {alone}。应用的锁未经追踪，因此它们可能在等锁，也可能在等线程。"
            ),
            _ => return None,
        })
    }
}
