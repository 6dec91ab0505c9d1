"""The bottlenecks that can be planted, and the seeded generator of cases.

A plant changes a healthy case. With `planted` false it makes the same changes except for the cause itself, and draws
the same random numbers, so that a second run can prove the cause.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import combinations
from random import Random

from case import LOCKS, OPEN_SHAPES, SHAPES, WORKLOADS, Case, healthy, millis

REDIS_LOCKS = ["redis-lua", "redisson-lock", "redis-py"]
LOCKED_WORKLOADS = ["lock-only", "seckill", "rate-limit"]
# One seed in this many has two causes.
PAIR_EVERY = 5

SALE = {
    "request": "POST /orders?item={{item}}&user={{user}}",
    "sold": {"status": 201},
    "refused": {"status": 410},
    "busy": {"status": 429},
    "each-item": {"redis": "SET stock:{{item}} {{stock}}"},
    "remaining": {"redis": "GET stock:{{item}}"},
    "orders": {"redis": "LRANGE orders:{{item}} 0 -1"},
    "hot-item": True,
}


def hot_key(case: Case, random: Random, planted: bool) -> None:
    """The keys are asked for more work than they have time."""
    keys = random.choice([1, 1, 2])
    case.rate = round(random.uniform(1.3, 1.8) * keys * 1000 / case.mean_work_ms)
    if planted:
        case.keys = keys


def long_rebuild(case: Case, random: Random, planted: bool) -> None:
    """Readers wait for a rebuild that takes longer than the SLO allows."""
    factor = random.uniform(2.5, 4)
    case.keys = random.choice([1, 2])
    case.workload_options["expire-after"] = "1s"
    if planted:
        case.work_ms = factor * case.slo_ms
        case.spread = 1


def retry_delay(case: Case, random: Random, planted: bool) -> None:
    """The keys are held for a third of the time, but one sleep exceeds the SLO."""
    sleep_ms = round(random.uniform(1.2, 2) * case.slo_ms)
    case.keys = max(1, round(3 * case.rate * case.mean_work_ms / 1000))
    if not planted:
        return
    if case.lock == "redis-py":
        case.lock_options["sleep_ms"] = sleep_ms
    else:
        case.lock_options["retry"] = {"fixed": millis(sleep_ms)}


def distance(case: Case, random: Random, planted: bool) -> None:
    """The round trips of one request take longer than the SLO allows, and much longer than its work."""
    rtt_ms = random.uniform(0.6, 0.9) * case.slo_ms
    case.rate = min(case.rate, 30)
    case.workers = 4 if case.is_closed else 32
    if case.lock == "redlock":
        case.lock_options["node-timeout"] = "1s"
    case.further_keys["network"] = {"rtt": millis(rtt_ms if planted else 1)}


def late_replies(case: Case, random: Random, planted: bool) -> None:
    """Some replies of an external server are late, as after lost packets."""
    share = random.uniform(0.04, 0.08)
    case.redis = "redis-server"
    case.proxy += ["--late-share", str(share if planted else 0), "--late-ms", str(2 * case.slo_ms)]


def few_workers(case: Case, random: Random, planted: bool) -> None:
    """The workers finish only a part of the load, on keys that are free."""
    workers = random.choice([1, 2])
    case.rate = round(random.uniform(1.4, 1.8) * workers * 1000 / case.mean_work_ms)
    case.instances = 1
    if planted:
        case.workers = workers


def small_pool(case: Case, random: Random, planted: bool) -> None:
    """One connection carries fewer calls than the load needs."""
    rtt_ms = random.uniform(1.4, 1.8) * 500 / case.rate
    case.instances = 1
    case.workers = 32
    case.slo_ms += 4 * rtt_ms
    case.further_keys["network"] = {"rtt": millis(rtt_ms)}
    size = 1 if planted else 32
    case.lock_options["connections"] = size if case.lock == "redis-py" else {"pool": size}


def few_holders(case: Case, random: Random, planted: bool) -> None:
    """Each hold keeps a connection of a small pool, as a transaction does."""
    size = random.choice([1, 2])
    case.rate = round(random.uniform(1.4, 1.8) * size * 1000 / case.mean_work_ms)
    case.instances = 1
    case.lock_options["holders"] = size if planted else 64


def slow_server(case: Case, random: Random, planted: bool) -> None:
    """An external server takes one request at a time, without using its CPU."""
    service_ms = random.uniform(1.4, 1.8) * 500 / case.rate
    case.redis = "redis-server"
    case.proxy += ["--service-ms", str(service_ms if planted else 0)]


def freeze(case: Case, random: Random, planted: bool) -> None:
    """Another client blocks an external server."""
    length_ms = round(random.uniform(1.8, 2.5) * case.slo_ms)
    case.redis = "redis-server"
    case.freeze_ms = length_ms if planted else 0


def distant_replica(case: Case, random: Random, planted: bool) -> None:
    """Each acquisition waits for a distant replica."""
    rtt_ms = random.uniform(75, 100)
    case.rate = min(case.rate, 30)
    case.work_ms = 10
    case.spread = 1
    case.slo_ms = 0.8 * rtt_ms
    case.further_keys["backends"] = {"redis-replicated": {"managed": {"replicas": 1, "sentinels": 0}}}
    case.further_keys["network"] = {"peer-rtt": millis(rtt_ms if planted else 1)}


def server_cpu(case: Case, random: Random, planted: bool) -> None:
    """The server spends 5 ms of CPU on each request."""
    case.rate = random.randint(140, 180)
    case.redis = "./slow-redis" if planted else "redis-server"


def slow_disk(case: Case, random: Random, planted: bool) -> None:
    """Each write waits for a log sync of 40 ms."""
    case.workers = random.choice([2, 4])
    case.preload = "slow_disk" if planted else ""


def slow_store(case: Case, random: Random, planted: bool) -> None:
    """The store of the data spends 5 ms of CPU on each request."""
    case.rate = random.randint(200, 240)
    binary = "./slow-redis" if planted else "redis-server"
    case.further_keys["backends"] = {"witness": {"managed": {"binary": binary}}}


def slow_generator(case: Case, random: Random, planted: bool) -> None:
    """The generator's only thread spends 3 ms of CPU on each reply."""
    case.rate = random.randint(260, 320)
    case.instances = 1
    case.workers = 32
    case.preload = "slow_agent" if planted else ""


def busy_host(case: Case, random: Random, planted: bool) -> None:
    """Other programs take the CPUs from a load without work."""
    loops = random.randint(8, 12)
    case.work_ms = 0
    case.spread = 1
    case.workers = 1
    case.loops_per_core = loops if planted else 0


def pauses(case: Case, random: Random, planted: bool) -> None:
    """The process of a library stands still now and then."""
    length_ms = round(random.uniform(1.8, 2.5) * case.slo_ms)
    case.instances = 1
    case.workers = 32
    case.lock_options["pause_ms"] = length_ms if planted else 0


def lost_releases(case: Case, random: Random, planted: bool) -> None:
    """A library skips some releases, so the key stays until its lease ends."""
    every = random.randint(20, 40)
    case.keys = max(1, round(4 * case.rate * case.mean_work_ms / 1000))
    case.lease_ms = random.randint(700, 1_000)
    case.lock_options["lose_every"] = every if planted else 0


def deadlocks(case: Case, random: Random, planted: bool) -> None:
    """Transfers lock their accounts in any order."""
    case.keys = random.randint(3, 5)
    case.workers = 3
    case.workload_options["lock-order"] = "as-given" if planted else "ascending"


def own_lock(case: Case, random: Random, planted: bool) -> None:
    """A holder acquires a lock that is not re-entrant again."""
    case.lease_ms = random.randint(400, 700)
    case.slo_ms += 2 * case.work_ms * case.spread
    case.workers = 2 if case.is_closed else 32
    if not planted:
        case.lock = "redisson-lock"


def starving_writers(case: Case, random: Random, planted: bool) -> None:
    """Readers overlap, so a lock that prefers them never admits a writer."""
    case.keys = 1
    case.rate = random.randint(35, 45)
    case.work_ms = random.randint(110, 130)
    case.spread = 1
    case.slo_ms = 900
    case.workload_options["reads"] = 0.94
    if not planted:
        case.lock = "zookeeper-read-write-lock"


def long_work(case: Case, random: Random, planted: bool) -> None:
    """The tail of the work exceeds the SLO."""
    factor = random.uniform(2, 3)
    case.keys = 10_000
    if planted:
        case.work_ms = 0.5 * case.slo_ms
        case.spread = 2 * factor


def shop(case: Case, arguments: list[str]) -> None:
    case.lock_options["command"] = ["python3", "shop.py", "{{port}}", "{{redis.port}}", *arguments]
    case.workload_options = dict(SALE)
    case.slo_ms = 250
    case.further_keys["server-warmup"] = "1s"


def few_threads(case: Case, random: Random, planted: bool) -> None:
    """Two instances have two threads each, and work outside their lock."""
    work_ms = random.randint(40, 60)
    case.rate = round(random.uniform(1.4, 1.8) * 4_000 / work_ms)
    case.workers = 32
    shop(case, [f"--work-ms={work_ms}", f"--threads={2 if planted else 12}"])


def best_seller(case: Case, random: Random, planted: bool) -> None:
    """A shop has threads to spare, and one lock for its best-seller."""
    hold_ms = random.randint(25, 35)
    case.rate = round(random.uniform(1.4, 1.8) * 1_000 / hold_ms)
    shop(case, [f"--hold-ms={hold_ms}", f"--segments={1 if planted else 8}"])


@dataclass(frozen=True)
class Plant:
    change: Callable[[Case, Random, bool], None]
    label: str
    """The expected `limited_by`."""
    locks: list[str] = field(default_factory=lambda: LOCKS)
    workloads: list[str] = field(default_factory=lambda: WORKLOADS)
    shapes: list[str] = field(default_factory=lambda: OPEN_SHAPES)
    sets: str = ""
    """What it sizes, if it can be planted together with one that sizes something else."""


PLANTS = [
    Plant(hot_key, "hot-key", workloads=LOCKED_WORKLOADS, shapes=SHAPES, sets="keys"),
    Plant(long_rebuild, "hot-key", workloads=["cache-rebuild"]),
    Plant(retry_delay, "retry-delay", ["redis-lua", "redlock", "redis-py"], LOCKED_WORKLOADS, sets="keys"),
    Plant(distance, "network", shapes=SHAPES),
    Plant(late_replies, "network", REDIS_LOCKS, sets="server"),
    Plant(few_workers, "workers", shapes=SHAPES, sets="clients"),
    Plant(small_pool, "connections", ["redis-lua", "redisson-lock"], ["lock-only"]),
    Plant(small_pool, "client", ["redis-py"], ["lock-only"]),
    Plant(few_holders, "connections", ["redis-py"], LOCKED_WORKLOADS, SHAPES),
    Plant(slow_server, "lock-server", REDIS_LOCKS, sets="server"),
    Plant(freeze, "lock-server", REDIS_LOCKS, sets="server"),
    Plant(distant_replica, "lock-server", ["redis-lua-wait"]),
    Plant(server_cpu, "server-cpu", ["redis-lua", "redisson-lock"], shapes=SHAPES),
    Plant(slow_disk, "fsync", ["zookeeper-mutex"], ["lock-only"], ["closed"]),
    Plant(slow_store, "resource-store", ["redis-lua", "redisson-lock"], ["seckill", "rate-limit"], SHAPES),
    Plant(slow_generator, "generator", ["redis-lua", "redisson-lock"], ["lock-only"]),
    Plant(busy_host, "host-cpu", ["redis-lua", "redisson-lock"], ["lock-only"], ["closed"]),
    Plant(pauses, "client", ["redis-py"], sets="clients"),
    Plant(lost_releases, "leftover-lock", ["redis-py"], LOCKED_WORKLOADS, sets="keys"),
    Plant(deadlocks, "deadlock", ["redis-lua", "redisson-lock", "zookeeper-mutex"], ["transfer"], ["closed"]),
    Plant(own_lock, "deadlock", ["redis-lua"], ["reentrant"], SHAPES),
    Plant(starving_writers, "starvation", ["redisson-read-write-lock"], ["read-mostly"], ["uniform", "poisson"]),
    Plant(long_work, "slo", sets="work"),
    Plant(few_threads, "application", ["app"], ["http-sale"], ["uniform", "poisson"]),
    Plant(best_seller, "hot-key", ["app"], ["http-sale"], ["uniform", "poisson"]),
]


@dataclass(frozen=True)
class Drawn:
    """The case of one seed."""

    seed: int
    plants: tuple[Plant, ...]
    planted: Case
    removed: Case

    def __str__(self) -> str:
        causes = " + ".join(plant.change.__name__ for plant in self.plants)
        return f"{causes}: {self.planted.lock}, {self.planted.workload}, {self.planted.shape}"


def shared(plants: tuple[Plant, ...], values: Callable[[Plant], list[str]]) -> list[str]:
    return [value for value in values(plants[0]) if all(value in values(plant) for plant in plants)]


def pairs() -> list[tuple[Plant, ...]]:
    """The plants that can stand in one case."""
    found: list[tuple[Plant, ...]] = list(combinations([plant for plant in PLANTS if plant.sets], 2))
    return [
        pair
        for pair in found
        if pair[0].sets != pair[1].sets and shared(pair, lambda it: it.locks) and shared(pair, lambda it: it.workloads)
    ]


def draw(seed: int) -> Drawn:
    choosing = Random(f"plants {seed}")
    plants = choosing.choice(pairs()) if seed % PAIR_EVERY == 0 else (choosing.choice(PLANTS),)

    def case(planted: bool) -> Case:
        random = Random(f"case {seed}")
        locks = shared(plants, lambda it: it.locks)
        workloads = shared(plants, lambda it: it.workloads)
        case = healthy(random, locks, workloads, shared(plants, lambda it: it.shapes))
        case.further_keys["seed"] = seed
        for plant in plants:
            plant.change(case, random, planted)
        return case

    return Drawn(seed, plants, case(planted=True), case(planted=False))
