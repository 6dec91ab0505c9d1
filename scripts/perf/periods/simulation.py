"""A discrete-event simulation of a case over many real periods. It shares no code with lockbench."""

import heapq
import math
import random
from collections import Counter, defaultdict, deque
from collections.abc import Generator
from dataclasses import replace
from itertools import accumulate, count

from cases import ALLOWED, INSTANCES, Case

PERIODS = 12
# The cache of a search has many keys, and so many expiries in each period.
CACHE_SEARCH_PERIODS = 4
# A sale has no period, and this shows its steady state.
SALE_SECONDS = 300
# Seconds, as measured on two shared cores: a request to the resource store, the pause of a polling lock (5 ms and a
# tick of its timer), and the median call of each lock.
ACCESS = 0.0002
RETRY = 0.006
CALL = {"redis-lua": 0.00015, "redisson-lock": 0.0002, "redlock": 0.0004, "zookeeper-mutex": 0.0027}
# Calls are log-normal with this sigma.
CALL_SIGMA = 0.6
POLLING = ["redis-lua", "redlock"]
# The 99th percentile of the standard normal distribution.
Z99 = 2.326


class Semaphore:
    def __init__(self, free: int = 1) -> None:
        self.free = free
        self.waiters: deque[Process] = deque()


# A process yields the seconds that it sleeps, or a semaphore that it waits for.
Process = Generator[float | Semaphore]


class Simulation:
    def __init__(self, case: Case, periods: int = PERIODS) -> None:
        self.case = case
        self.periods = periods
        self.random = random.Random(0)
        self.now = 0.0
        self.events: list[tuple[float, int, Process]] = []
        self.order = count()
        self.locks: dict[int, Semaphore] = defaultdict(Semaphore)
        # Redisson wakes one waiter of each instance, and a loser waits again.
        self.signals: dict[tuple[int, int], Semaphore] = defaultdict(lambda: Semaphore(0))
        self.fresh_until = [self.random.uniform(0, case.period_s) for _ in range(case.keys)]
        self.admitted: Counter[tuple[int, float]] = Counter()
        self.responses: list[float] = []

    def resume(self, process: Process, after: float = 0) -> None:
        heapq.heappush(self.events, (self.now + after, next(self.order), process))

    def release(self, semaphore: Semaphore) -> None:
        if semaphore.waiters:
            self.resume(semaphore.waiters.popleft())
        else:
            semaphore.free += 1

    def call(self) -> float:
        return self.random.lognormvariate(math.log(CALL[self.case.lock]), CALL_SIGMA)

    def arrivals(self) -> Process:
        case = self.case
        weights = list(accumulate(1 / (key + 1) if case.zipf else 1.0 for key in range(case.keys)))
        pools = [Semaphore(case.workers) for _ in range(INSTANCES)]
        end = SALE_SECONDS if case.workload == "seckill" else self.periods * case.period_s
        for number in count():
            yield self.random.expovariate(case.rate)
            if self.now > end:
                return
            key = self.random.choices(range(case.keys), cum_weights=weights)[0]
            self.resume(self.request(key, number % INSTANCES, pools))

    def request(self, key: int, instance: int, pools: list[Semaphore]) -> Process:
        start = self.now
        pool = pools[instance]
        yield pool
        if self.case.workload != "rate-limit":
            yield ACCESS
        is_cached = self.now < self.fresh_until[key] or (self.case.stale and not self.locks[key].free)
        if self.case.workload != "cache-rebuild" or not is_cached:
            yield from self.hold(key, instance)
        self.release(pool)
        self.responses.append(self.now - start)

    def hold(self, key: int, instance: int) -> Process:
        case = self.case
        while case.lock in POLLING and not self.locks[key].free:
            yield RETRY + self.call()
        while case.lock == "redisson-lock" and not self.locks[key].free:
            yield self.signals[key, instance]
            yield self.call()
        yield self.locks[key]
        yield self.call() + ACCESS

        window = (key, self.now // case.period_s)
        has_work = {
            "cache-rebuild": self.now >= self.fresh_until[key],
            "rate-limit": self.admitted[window] < case.limit,
            "seckill": True,
        }
        if has_work[case.workload]:
            yield self.random.lognormvariate(math.log(case.work_ms / 1e3), math.log(case.spread) / Z99) + ACCESS
            self.admitted[window] += 1
            self.fresh_until[key] = self.now + case.period_s
        self.release(self.locks[key])
        for signal in (self.signals[key, other] for other in range(INSTANCES)):
            if signal.waiters:
                self.release(signal)
        yield self.call()

    def late_share(self) -> float:
        self.resume(self.arrivals())
        while self.events:
            self.now, _, process = heapq.heappop(self.events)
            wanted = next(process, None)
            if isinstance(wanted, Semaphore) and wanted.free:
                wanted.free -= 1
                self.resume(process)
            elif isinstance(wanted, Semaphore):
                wanted.waiters.append(process)
            elif wanted is not None:
                self.resume(process, wanted)
        return sum(time > self.case.slo_ms / 1e3 for time in self.responses) / len(self.responses)


def capacity(case: Case) -> float:
    """The highest rate that meets the SLO, within 2%. A cache also misses it at low rates."""

    periods = CACHE_SEARCH_PERIODS if case.workload == "cache-rebuild" else PERIODS

    def is_met(rate: float) -> bool:
        return Simulation(replace(case, rate=rate), periods).late_share() <= ALLOWED

    low = next(rate for rate in (5 * 1.5**step for step in range(20)) if is_met(rate))
    while is_met(2 * low):
        low *= 2

    high = 2 * low
    while high / low > 1.02:
        middle = math.sqrt(low * high)
        low, high = (middle, high) if is_met(middle) else (low, middle)
    return low
