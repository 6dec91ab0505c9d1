"""A scenario with what it needs besides lockbench, and the healthy one from which every case starts."""

import copy
import math
from dataclasses import dataclass, field
from random import Random
from typing import Any

# The standard score of the 99th percentile.
Z_99 = 2.326
LOCKS = ["redis-lua", "redisson-lock", "redlock", "zookeeper-mutex", "postgres-advisory-lock", "mysql-get-lock", "redis-py"]
SESSION_LOCKS = ["zookeeper-mutex", "zookeeper-read-write-lock", "postgres-advisory-lock", "mysql-get-lock"]
WORKLOADS = ["lock-only", "seckill", "rate-limit", "cache-rebuild"]
OPEN_SHAPES = ["uniform", "poisson", "ramp", "spike"]
SHAPES = [*OPEN_SHAPES, "closed"]

# The names of the options for the keys and the work of each workload, and its other options.
OPTIONS: dict[str, tuple[str, str, dict[str, Any]]] = {
    "lock-only": ("keys", "hold", {}),
    "seckill": ("items", "work", {"stock": 100_000}),
    "rate-limit": ("users", "work", {"limit": 1_000, "window": "1s"}),
    "cache-rebuild": ("keys", "rebuild", {"expire-after": "1ms"}),
    "transfer": ("accounts", "work", {}),
    "reentrant": ("keys", "work", {}),
    "read-mostly": ("documents", "work", {}),
}


def millis(value: float) -> str:
    return f"{round(value)}ms"


@dataclass
class Case:
    lock: str
    workload: str
    shape: str
    keys: int
    rate: int
    """Requests per second, at the peak."""
    work_ms: float
    """The median."""
    spread: float
    """The 99th percentile of the work, as a multiple of its median."""
    slo_ms: float
    instances: int = 2
    workers: int = 16
    lease_ms: int = 5_000
    lock_options: dict[str, Any] = field(default_factory=dict)
    workload_options: dict[str, Any] = field(default_factory=dict)
    further_keys: dict[str, Any] = field(default_factory=dict)
    """Further keys of the scenario."""
    redis: str = ""
    """A server binary to start as an external Redis."""
    proxy: list[str] = field(default_factory=list)
    """The arguments of parts/proxy.py, which then stands in front of that Redis."""
    freeze_ms: int = 0
    """Another client blocks that Redis for this long, and then leaves it alone for four times as long."""
    preload: str = ""
    """A library from parts/ for LD_PRELOAD of lockbench and its servers."""
    loops_per_core: int = 0

    @property
    def is_closed(self) -> bool:
        return self.shape == "closed"

    @property
    def mean_work_ms(self) -> float:
        sigma = math.log(self.spread) / Z_99
        return self.work_ms * math.exp(sigma**2 / 2)

    def strategy(self) -> dict[str, Any]:
        if self.lock != "redis-py":
            return {self.lock: self.lock_options}
        options = {"sleep_ms": 2, "connections": 64, **self.lock_options}
        return {"external": {"command": ["redis-py/run"], "options": options}}

    def workload_entry(self) -> dict[str, Any]:
        if self.workload not in OPTIONS:
            return {self.workload: self.workload_options}

        keys, work, others = OPTIONS[self.workload]
        varying = {"p50": millis(self.work_ms), "p99": millis(self.work_ms * self.spread)}
        time = varying if self.spread > 1 else millis(self.work_ms)
        return {self.workload: {keys: self.keys, work: time, **others, **self.workload_options}}

    def load(self) -> dict[str, Any]:
        rate = f"{self.rate}/s"
        low = f"{self.rate // 3}/s"
        if self.shape == "ramp":
            return {"ramp": {"from": f"{self.rate * 2 // 3}/s", "to": rate}}
        if self.shape == "spike":
            return {"spike": {"base": low, "peak": rate, "at": "500ms", "for": "3s"}}
        return {"closed": {}} if self.is_closed else {"constant": {"rate": rate, "arrivals": self.shape}}

    def scenario(self) -> dict[str, Any]:
        lease = {"renewed": "10s"} if self.lock in SESSION_LOCKS else millis(self.lease_ms)
        scenario: dict[str, Any] = {
            "name": "case",
            "strategies": [self.strategy()],
            "workloads": [self.workload_entry()],
            "load": [self.load()],
            "clients": {"instances": self.instances, "workers": self.workers},
            "lock": {"lease": lease, "acquire-timeout": "1500ms"},
            "warmup": "500ms",
            "measure": "4s",
            "server-warmup": "5s",
            "trials": 1,
            "controls": False,
            "gates": [],
        }
        if self.lock == "app":
            del scenario["lock"]["acquire-timeout"]
        if not self.is_closed:
            scenario["slo"] = {"response": millis(self.slo_ms)}
        if self.lock.startswith("zookeeper"):
            scenario["backends"] = {"zookeeper": {"managed": {"nodes": 1}}}
        return scenario | self.further_keys


def healthy(random: Random, locks: list[str], workloads: list[str], shapes: list[str]) -> Case:
    """A case that serves its load within its SLO, on keys that are mostly free."""
    work_ms = random.randint(10, 30)
    spread = random.choice([1, 1, 2, 3])
    return Case(
        lock=random.choice(locks),
        workload=random.choice(workloads),
        shape=random.choice(shapes),
        keys=random.choice([200, 1_000, 10_000]),
        rate=random.randint(45, 80),
        work_ms=work_ms,
        spread=spread,
        slo_ms=2 * work_ms * spread + random.randint(70, 110),
    )


def merge(block: dict[str, Any], settings: dict[str, Any]) -> None:
    for key, value in settings.items():
        if isinstance(value, dict) and isinstance(block.get(key), dict):
            merge(block[key], value)
        else:
            block[key] = value


def remedied(scenario: dict[str, Any], changes: list[dict[str, Any]]) -> dict[str, Any]:
    """The scenario after a user has made the changes that a report gives."""
    scenario = copy.deepcopy(scenario)
    for change in changes:
        if change["within"] is None:
            merge(scenario, change["settings"])
        for entry in scenario["strategies"] + scenario["workloads"]:
            if isinstance(entry, dict) and change["within"] in entry:
                entry[change["within"]].update(change["settings"])
    return scenario
