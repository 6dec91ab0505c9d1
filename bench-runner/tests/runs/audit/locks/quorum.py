"""Locks on a majority of independent servers."""

import random
import time

from base import RELEASE, Lock, broken, correct
from resp import FAILURES, Redis


@correct("redlock")
class Redlock(Lock):
    """The RedLock algorithm, with each request sent to all nodes at once."""

    options = {"backend": "redis-quorum"}
    socket_timeout = 0.2

    def __init__(self, request):
        super().__init__(request)
        self.nodes = [Redis(server, self.socket_timeout) for server in request["servers"]]

    def quorum(self):
        return len(self.nodes) // 2 + 1

    def is_valid(self, lease, elapsed):
        return lease - elapsed - (lease * 0.01 + 0.002) > 0

    def delay(self, attempt):
        return random.uniform(0.005, 0.03)

    def broadcast(self, *command):
        """Returns the number of nodes that agreed, and the errors of those that failed."""
        sent, agreed, errors = [], 0, []
        for node in self.nodes:
            try:
                node.send(*command)
                sent.append(node)
            except FAILURES as error:
                errors.append(error)
        deadline = time.monotonic() + self.socket_timeout
        for node in sent:
            try:
                agreed += bool(node.receive(max(deadline - time.monotonic(), 0.001)))
            except FAILURES as error:
                errors.append(error)
        return agreed, errors

    def take(self, key, owner, request):
        started = time.monotonic()
        agreed, errors = self.broadcast("SET", key, owner, "NX", "PX", request["lease_ms"])
        if agreed >= self.quorum() and self.is_valid(request["lease_ms"] / 1000, time.monotonic() - started):
            return True
        if len(self.nodes) - len(errors) < self.quorum():
            raise errors[0]
        self.roll_back(key, owner)
        return False

    def roll_back(self, key, owner):
        self.broadcast("EVAL", RELEASE, 1, key, owner)

    def remove(self, key, owner):
        agreed, errors = self.broadcast("EVAL", RELEASE, 1, key, owner)
        if agreed < self.quorum() <= agreed + len(errors):
            raise errors[0]
        return agreed >= self.quorum()


@broken("quorum-of-half")
class QuorumOfHalf(Redlock):
    """Needs n/2 nodes instead of n/2 + 1."""

    def quorum(self):
        return len(self.nodes) // 2


@broken("quorum-without-validity")
class QuorumWithoutValidity(Redlock):
    """Grants the lock however long the nodes took to answer."""

    # A timeout shorter than the lease would hide the mistake.
    socket_timeout = 5

    def is_valid(self, lease, elapsed):
        return True


@broken("quorum-without-rollback")
class QuorumWithoutRollback(Redlock):
    """Keeps the nodes that it won in an attempt that was denied."""

    def roll_back(self, key, owner):
        pass


@broken("fails-on-any-error")
class FailsOnAnyError(Redlock):
    """Fails although it won a majority, if one node has an error."""

    def take(self, key, owner, request):
        agreed, errors = self.broadcast("SET", key, owner, "NX", "PX", request["lease_ms"])
        if agreed < self.quorum():
            self.roll_back(key, owner)
        elif errors:
            raise errors[0]
        return agreed >= self.quorum()
