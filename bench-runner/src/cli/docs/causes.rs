//! What each value of `limited_by` means, how it is recognised, and what usually helps.

use text::lang::Lang;

/// A text in both languages.
pub(super) struct Text {
    pub(super) en: &'static str,
    pub(super) zh: &'static str,
}

impl Text {
    pub(super) const fn of(&self, lang: Lang) -> &'static str {
        lang.pick(self.en, self.zh)
    }
}

/// One value of `limited_by`.
pub(super) struct Cause {
    pub(super) name: &'static str,
    pub(super) meaning: Text,
    pub(super) evidence: Text,
    pub(super) remedy: Text,
}

pub(super) const CAUSES: &[Cause] = &[
    Cause {
        name: "hot-key",
        meaning: Text {
            en: "Requests queue for one key, which serves one holder at a time.",
            zh: "请求在同一个键上排队，而一个键同一时刻只能有一个持锁者。",
        },
        evidence: Text {
            en: "Requests wait, or time out, while another client holds the key.",
            zh: "请求的等待或超时发生在其他客户端持锁期间。",
        },
        remedy: Text {
            en: "Do less work under the lock, or spread the load over more keys, such as segments \
                 of a stock.",
            zh: "减少锁内的业务处理，或把负载分散到更多的键上，例如库存分段。",
        },
    },
    Cause {
        name: "retry-delay",
        meaning: Text {
            en: "Waiters sleep between their attempts while the key is free.",
            zh: "键已空闲，等待者却还在两次尝试之间休眠。",
        },
        evidence: Text {
            en: "The key is free for much longer than its calls take, while native waiters sleep, \
                 or a library on Redis polls without subscribing.",
            zh: "键空闲的时间远长于加锁、释放调用的耗时，同时原生锁的等待者在休眠，或 Redis 上的客户端库只轮询而不订阅。",
        },
        remedy: Text {
            en: "Shorten the delay between attempts (`retry`), or use a lock that wakes its waiters.",
            zh: "缩短重试间隔（`retry`），或改用会唤醒等待者的锁。",
        },
    },
    Cause {
        name: "network",
        meaning: Text {
            en: "The round trips between the clients and the servers take the time.",
            zh: "时间花在客户端与服务器之间的网络往返上。",
        },
        evidence: Text {
            en: "An idle ping along the route of the clients is slow, and the calls take a few such \
                 round trips. Or single replies are late while the server answers others.",
            zh: "沿客户端的路径发出的 ping 在空载时就很慢，而各次调用的耗时相当于几次这样的往返；\
                 或个别响应延迟到达，而服务器同时在响应其他连接。",
        },
        remedy: Text {
            en: "Move the clients closer to the server, or make fewer round trips under the lock.",
            zh: "让客户端靠近服务器，或减少锁内的网络往返。",
        },
    },
    Cause {
        name: "lock-server",
        meaning: Text {
            en: "The lock server answers slowly, freezes, or waits for its replicas or its disk.",
            zh: "锁服务器响应慢、卡顿，或在等待副本或磁盘。",
        },
        evidence: Text {
            en: "Pings slow down or stop under load, or even the fastest call takes much longer than \
                 a ping.",
            zh: "ping 在负载下变慢或中断，或连最快的调用也比 ping 慢得多。",
        },
        remedy: Text {
            en: "Relieve the server of slow commands, or give it more resources. If it waits for \
                 replicas or a disk, bring them closer or make them faster.",
            zh: "去掉服务器上的慢命令，或为它增加资源。若它在等待副本或磁盘，请让副本更近或换用更快的磁盘。",
        },
    },
    Cause {
        name: "client",
        meaning: Text {
            en: "Requests wait inside the client library, such as for a connection or a subscription.",
            zh: "请求在客户端库内部等待，例如等待连接或订阅。",
        },
        evidence: Text {
            en: "The calls of the library are slow, its waiters are not woken, or one of its \
                 processes pauses, although pings are quick.",
            zh: "ping 很快，客户端库的调用却很慢、其等待者没有被唤醒，或它的某个进程暂停。",
        },
        remedy: Text {
            en: "Raise the limits of its pools and subscriptions. Its commonest error, which the \
                 report quotes, often names the setting. For pauses, read its GC log.",
            zh: "调大其连接池和订阅数的上限。报告会引用它最常见的错误，其中往往指出了相应的配置项。若是暂停，请查看它的 GC 日志。",
        },
    },
    Cause {
        name: "application",
        meaning: Text {
            en: "The application handles only a limited number of requests at once.",
            zh: "应用同一时刻只能处理有限数量的请求。",
        },
        evidence: Text {
            en: "Replies queue although its traced lock, its servers and the host have room.",
            zh: "跟踪到的锁、应用的服务器和主机都有余量，响应却在排队。",
        },
        remedy: Text {
            en: "Give it more threads, connections or instances, and look for a lock inside its \
                 process.",
            zh: "为它增加线程、连接或实例，并检查进程内部是否有锁。",
        },
    },
    Cause {
        name: "leftover-lock",
        meaning: Text {
            en: "A lock stays on the server after its holder has finished or died.",
            zh: "持锁者结束或崩溃后，锁仍残留在服务器上。",
        },
        evidence: Text {
            en: "The server rejects attempts on a key that no client holds.",
            zh: "没有客户端持有该键，服务器却拒绝加锁。",
        },
        remedy: Text {
            en: "Find out why releases are lost. A shorter lease ends each such wait sooner.",
            zh: "查明释放为何丢失。更短的租期能让每次这样的等待更早结束。",
        },
    },
    Cause {
        name: "deadlock",
        meaning: Text {
            en: "Holders wait for each other's locks, or for their own.",
            zh: "持锁者在等待彼此的锁，或自己持有的锁。",
        },
        evidence: Text {
            en: "The time goes to waits for a second lock in a trial with deadlocks, or to a second \
                 acquisition of the same key.",
            zh: "时间花在发生死锁时对第二把锁的等待上，或花在对同一个键的再次加锁上。",
        },
        remedy: Text {
            en: "Acquire locks in a fixed order, or use a reentrant lock.",
            zh: "按固定顺序加锁，或改用可重入锁。",
        },
    },
    Cause {
        name: "starvation",
        meaning: Text {
            en: "Readers keep the writers from their key, or the reverse.",
            zh: "读者使写者无法获得键，或者相反。",
        },
        evidence: Text {
            en: "One of the two classes is overtaken until it times out or is late, and the other is served.",
            zh: "其中一类请求不断被抢先，直到等待超时或未能按时完成，而另一类能正常处理。",
        },
        remedy: Text { en: "Use a fair read-write lock.", zh: "改用公平的读写锁。" },
    },
    Cause {
        name: "row-locks",
        meaning: Text {
            en: "Statements wait for row locks in the database, although their keys are free.",
            zh: "键是空闲的，语句却在数据库中等待行锁。",
        },
        evidence: Text {
            en: "MySQL or PostgreSQL reports more waits for row locks than the held keys explain.",
            zh: "MySQL 或 PostgreSQL 报告的行锁等待，多于被占用的键所能解释的。",
        },
        remedy: Text {
            en: "Look for statements that lock more than their row, as without an index, and for \
                 long transactions.",
            zh: "查找锁住了多余行的语句（例如缺少索引时），以及长事务。",
        },
    },
    Cause {
        name: "server-cpu",
        meaning: Text {
            en: "The busiest lock server has no CPU to spare.",
            zh: "最忙的锁服务器没有空余的 CPU。",
        },
        evidence: Text {
            en: "Its CPU utilisation is near its limit.",
            zh: "它的 CPU 利用率接近上限。",
        },
        remedy: Text {
            en: "Send fewer commands for each acquisition, spread the keys over more servers, or \
                 use a faster CPU.",
            zh: "减少每次加锁的命令数，把键分散到更多服务器上，或换用更快的 CPU。",
        },
    },
    Cause {
        name: "fsync",
        meaning: Text {
            en: "A lock server waits for its log to reach the disk.",
            zh: "锁服务器在等待日志落盘。",
        },
        evidence: Text {
            en: "It spends much of its time in log syncs, as ZooKeeper, etcd and PostgreSQL report.",
            zh: "它的大量时间花在日志同步上；ZooKeeper、etcd 和 PostgreSQL 会报告这项时间。",
        },
        remedy: Text {
            en: "Put its log on a faster disk, or on one of its own.",
            zh: "把它的日志放到更快的或独立的磁盘上。",
        },
    },
    Cause {
        name: "workers",
        meaning: Text {
            en: "There are too few workers, so the lock may take more.",
            zh: "worker 太少，锁本身可能还能承受更高的负载。",
        },
        evidence: Text {
            en: "All workers are busy, and they do not just wait for one key or a slow server.",
            zh: "所有 worker 都在忙，而且并非都在等待同一个键或缓慢的服务器。",
        },
        remedy: Text { en: "Raise `clients.workers`.", zh: "调大 `clients.workers`。" },
    },
    Cause {
        name: "connections",
        meaning: Text {
            en: "The connection pool is too small, so the lock may take more.",
            zh: "连接池太小，锁本身可能还能承受更高的负载。",
        },
        evidence: Text {
            en: "Requests wait for a pooled connection, or the number of holders on all keys stays \
                 constant while requests wait for free keys.",
            zh: "请求在等待连接池中的连接；或请求在等待空闲的键，而所有键上的持锁者总数保持不变。",
        },
        remedy: Text {
            en: "Raise the `connections` of the strategy, or the pool size of a proxy.",
            zh: "调大该策略的 `connections`，或代理的连接池。",
        },
    },
    Cause {
        name: "resource-store",
        meaning: Text {
            en: "The server of the protected resource is the limit, so the lock may take more.",
            zh: "瓶颈是共享资源所在的服务器，锁本身可能还能承受更高的负载。",
        },
        evidence: Text {
            en: "Its CPU is busy, or the round trips under the lock slow down under load.",
            zh: "它的 CPU 繁忙，或锁内的网络往返在负载下变慢。",
        },
        remedy: Text {
            en: "Give it more resources, or measure the lock alone with the workload `lock-only`.",
            zh: "为它增加资源，或用 `lock-only` 负载单独测量锁。",
        },
    },
    Cause {
        name: "generator",
        meaning: Text {
            en: "The load generator cannot keep up, so the lock may take more.",
            zh: "施压端跟不上，锁本身可能还能承受更高的负载。",
        },
        evidence: Text {
            en: "Its busiest thread has no CPU to spare, or it starts requests late by enough to \
                 explain their time.",
            zh: "它最忙的线程没有空余的 CPU，或请求发起的滞后足以解释其耗时。",
        },
        remedy: Text {
            en: "Raise `clients.instances` if the host has idle cores, or spread the load with \
                 `--hosts`.",
            zh: "若主机还有空闲的核，请调大 `clients.instances`；否则用 `--hosts` 分散施压。",
        },
    },
    Cause {
        name: "host-cpu",
        meaning: Text {
            en: "The host of the load generator has no CPU to spare, so the lock may take more.",
            zh: "施压端所在的主机没有空余的 CPU，锁本身可能还能承受更高的负载。",
        },
        evidence: Text {
            en: "All its cores are busy, and the threads of the clients and of the managed servers \
                 waited for one for long enough to explain the time.",
            zh: "它的所有核都很忙，且客户端和托管服务器的线程等待 CPU 的时间足以解释耗时。",
        },
        remedy: Text {
            en: "Stop other programs, use a larger machine, or separate clients and servers.",
            zh: "停止其他程序，换用更大的机器，或把客户端与服务器分开部署。",
        },
    },
    Cause {
        name: "ceiling",
        meaning: Text {
            en: "The load reached the limit that the scenario declares for an external server.",
            zh: "负载达到了场景为外部服务器声明的上限。",
        },
        evidence: Text {
            en: "The highest rate that the `ceiling` allows was served.",
            zh: "`ceiling` 允许的最高速率已能正常处理。",
        },
        remedy: Text {
            en: "Raise the `ceiling`, if the server may take more load.",
            zh: "若该服务器允许承受更多负载，请调大 `ceiling`。",
        },
    },
    Cause {
        name: "violation",
        meaning: Text {
            en: "A search stopped at a rate at which the lock or its data was incorrect.",
            zh: "搜索止于某个速率，在该速率下锁或其数据出现了违规。",
        },
        evidence: Text {
            en: "A probe at that rate had a violation.",
            zh: "该速率的一次探测出现了违规。",
        },
        remedy: Text {
            en: "Read the violation with the `lockbench history` command that the report prints, \
                 and fix it first.",
            zh: "用报告给出的 `lockbench history` 命令查看违规，并先修复它。",
        },
    },
    Cause {
        name: "order-queue",
        meaning: Text {
            en: "An application stores its queued orders more slowly than it sells them.",
            zh: "应用保存排队订单的速度慢于售出的速度。",
        },
        evidence: Text {
            en: "The last order was stored later than those of requests that ran alone.",
            zh: "最后一个订单的保存延迟大于单独执行的请求。",
        },
        remedy: Text {
            en: "Add consumers to the queue, or store orders in batches.",
            zh: "为队列增加消费者，或批量保存订单。",
        },
    },
    Cause {
        name: "offered-load",
        meaning: Text {
            en: "Nothing limited the cell: it served the load that it was offered.",
            zh: "该单元没有瓶颈：施加的负载都得到了处理。",
        },
        evidence: Text {
            en: "Its rate is the one that the scenario sets.",
            zh: "它的速率就是场景设定的速率。",
        },
        remedy: Text {
            en: "Raise the load, or find the limit with `lockbench capacity`.",
            zh: "提高负载，或用 `lockbench capacity` 找出上限。",
        },
    },
    Cause {
        name: "slo",
        meaning: Text {
            en: "The work alone takes longer than the SLO allows, or a search found a rate that \
                 misses the SLO for no measured cause.",
            zh: "仅业务处理就超过了 SLO 允许的时间；或搜索找到了达不到 SLO 的速率，但没有测到原因。",
        },
        evidence: Text {
            en: "The late requests worked for longer than the SLO. In a search, it may also be that no \
                 cause accounts for enough of the time, or that no rate met the SLO.",
            zh: "未按时完成的请求，其业务处理本身就长于 SLO。在搜索中，也可能是没有哪个原因占到足够的时间，\
                 或没有任何速率满足 SLO。",
        },
        remedy: Text {
            en: "Compare the SLO with the time of a request under light load, and read the \
                 `time_account`.",
            zh: "把 SLO 与轻载时单个请求的耗时对比，并查看 `time_account`。",
        },
    },
    Cause {
        name: "unknown",
        meaning: Text {
            en: "No measured cause accounts for the time of the requests.",
            zh: "没有测到能解释请求耗时的原因。",
        },
        evidence: Text {
            en: "No cause accounts for enough of the time.",
            zh: "没有哪个原因占到足够的时间。",
        },
        remedy: Text {
            en: "Read the `time_account` for its largest part, and repeat the run on an idle machine.",
            zh: "查看 `time_account` 中最大的部分，并在空闲的机器上重新运行。",
        },
    },
];
