"""Sales, rate limiters and caches with realistic values, drawn from a seed."""

import random
from dataclasses import dataclass, replace
from typing import Any

ALLOWED = 0.01
INSTANCES = 2
LOCKS = ["redis-lua", "redisson-lock", "redlock", "zookeeper-mutex"]
WORKLOADS = ["cache-rebuild", "rate-limit", "seckill"]


@dataclass
class Case:
    lock: str
    workload: str
    keys: int
    zipf: bool
    rate: float
    workers: int
    slo_ms: int
    work_ms: int
    # The 99th percentile of the work, as a multiple of its median.
    spread: int
    period_s: int
    limit: int
    stale: bool

    def scenario(self, seed: int) -> dict[str, Any]:
        median = f"{self.work_ms}ms"
        work = {"p50": median, "p99": f"{self.work_ms * self.spread}ms"} if self.spread > 1 else median
        period = f"{self.period_s}s"
        others = "stale" if self.stale else "wait"
        options: dict[str, dict[str, Any]] = {
            "cache-rebuild": {"keys": self.keys, "expire-after": period, "rebuild": work, "others": others},
            "rate-limit": {"users": self.keys, "window": period, "limit": self.limit, "work": work},
            "seckill": {"items": self.keys, "stock": 100_000, "work": work},
        }
        return {
            "name": "periods",
            "seed": seed,
            "strategies": [self.lock],
            "workloads": [{self.workload: options[self.workload] | {"pick": "zipf" if self.zipf else "uniform"}}],
            "load": [{"constant": {"rate": f"{self.rate}/s", "arrivals": "poisson"}}],
            "clients": {"instances": INSTANCES, "workers": self.workers},
            "lock": {"lease": "10s", "acquire-timeout": "1m"},
            "slo": {"response": f"{self.slo_ms}ms"},
            "gates": [f"slo-attainment >= {1 - ALLOWED:.0%}"],
            "controls": False,
        }


def draw(seed: int) -> Case:
    """Twelve consecutive seeds have every workload on every lock."""
    choice = random.Random(seed).choice
    workload = WORKLOADS[seed % len(WORKLOADS)]
    is_cache = workload == "cache-rebuild"
    return Case(
        lock=LOCKS[seed % len(LOCKS)],
        workload=workload,
        keys=choice([1, 10, 50, 500] if is_cache else [3, 20, 200]),
        zipf=choice([False, True]),
        rate=choice([50, 100, 200]),
        workers=choice([8, 25, 50]),
        slo_ms=choice([50, 100, 200]),
        work_ms=choice([80, 200, 500] if is_cache else [2, 8, 20]),
        spread=choice([1, 3]),
        period_s=choice([10, 30, 60, 300]),
        limit=choice([100, 1_000]),
        stale=choice([False, False, True]),
    )


def draw_search(seed: int) -> Case:
    """A case whose keys or workers limit it before two cores do."""
    choice = random.Random(-seed).choice
    case = replace(draw(seed), stale=False)
    if case.workload == "cache-rebuild":
        keys = choice([20, 50])
        return replace(case, keys=keys, workers=choice([8, 16]), slo_ms=100, work_ms=500, spread=1, period_s=120)
    return replace(case, keys=choice([3, 10]), workers=25, slo_ms=200, work_ms=20, period_s=30, limit=500)
