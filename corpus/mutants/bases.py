"""The correct locks, as data."""

from typing import Literal, NamedTuple

type Value = int | str


class Step(NamedTuple):
    """A Redis command on an object of the lock. Later expressions read its reply as `name`.

    Expressions are valid in both Python and Lua. A reply of nil is 0, OK is 1, and that of TIME is in milliseconds.
    """

    name: str
    command: str  # words in upper case are literal, and the others are expressions
    guard: str = ""  # unless this holds after the command, the operation ends without success
    when: str = ""  # unless this holds, the command is skipped


class Request(NamedTuple):
    """Steps that run atomically."""

    steps: tuple[Step, ...]
    repeat: Literal["never", "always", "after-error"] = "never"
    ignores_reply: bool = False
    ignores_error: bool = False


class Lock(NamedTuple):
    operations: dict[str, tuple[Request, ...]]  # acquire, cleanup, release and optionally renew
    kind: Literal["lock", "read-write", "semaphore"] = "lock"
    tokens: bool = False
    reentrant: bool = False  # a nested acquire has the owner value of the outer one
    cleans_denials: bool = False  # the clean-up also follows a denial, and not only an error
    owner: str = "attempt"  # the scope of an owner value


def operations(
    acquire: list[Step], release: list[Step], renew: list[Step] | None = None, retries: bool = False
) -> dict[str, tuple[Request, ...]]:
    return {
        "acquire": (Request(tuple(acquire), "after-error" if retries else "never"),),
        "cleanup": (Request(tuple(release)),),
        "release": (Request(tuple(release)),),
        **({"renew": (Request(tuple(renew)),)} if renew else {}),
    }


NOW = Step("now", "TIME")
OWNS = Step("holder", "GET key", "holder == owner")
EXPIRE = Step("expire", "PEXPIRE key lease")
DELETE = Step("delete", "DEL key")
EXTEND = [Step("ttl", "PTTL key"), EXPIRE._replace(when="ttl < lease")]
PRUNE = [NOW, Step("prune", "ZREMRANGEBYSCORE key 0 now")]
JOIN = Step("join", "ZADD key now+lease owner")
LEAVE = Step("leave", "ZREM key owner", "leave == 1")
MINE = Step("mine", "HEXISTS key owner", "mine == 1")
TAKE = Step("set", "SET key owner NX PX lease", "set == 1")
DEADLINE = Step("deadline", "HGET key DEADLINE")

BASES = {
    "lease": Lock(operations([TAKE], [OWNS, DELETE], [OWNS, EXPIRE])),
    "retry": Lock(operations([TAKE._replace(guard=""), OWNS], [OWNS, DELETE], retries=True)),
    "fenced": Lock(
        operations([TAKE._replace(command="SET key owner NX"), EXPIRE, Step("token", "INCR counter")], [OWNS, DELETE]),
        tokens=True,
    ),
    "hash": Lock(
        operations(
            [Step("taken", "EXISTS key", "taken == 0"), Step("set", "HSET key owner 1"), EXPIRE],
            [MINE, DELETE],
            [MINE, EXPIRE],
        ),
        cleans_denials=True,
    ),
    # The count is the number of entry fields, so a lost or late request cannot count twice.
    "reentrant": Lock(
        operations(
            [
                Step("taken", "EXISTS key"),
                Step("mine", "HEXISTS key owner", "taken == 0 or mine == 1"),
                Step("set", "HSET key owner 1"),
                Step("enter", "HSET key entry 1"),
                *EXTEND,
            ],
            [Step("leave", "HDEL key entry", "leave == 1"), Step("size", "HLEN key"), DELETE._replace(when="size < 2")],
        ),
        reentrant=True,
    ),
    # The stored deadline ends the lease. The TTL only removes an unused key.
    "stamp": Lock(
        operations(
            [
                NOW,
                DEADLINE._replace(guard="deadline <= now"),
                Step("set", "HSET key OWNER owner"),
                Step("stamp", "HSET key DEADLINE now+lease"),
                Step("expire", "PEXPIRE key lease*2"),
            ],
            [OWNS._replace(command="HGET key OWNER"), DEADLINE, DELETE, NOW._replace(guard="now < deadline")],
        )
    ),
    "read-write": Lock(
        operations(
            [
                *PRUNE,
                Step("writer", "ZSCORE key WRITER", "writer == 0"),
                Step("size", "ZCARD key", "size == 0 or shared == 1"),
                JOIN,
                Step("mark", "ZADD key now+lease WRITER", when="shared == 0"),
                *EXTEND,
            ],
            [*PRUNE, LEAVE, Step("unmark", "ZREM key WRITER", when="shared == 0")],
        ),
        kind="read-write",
    ),
    "semaphore": Lock(
        operations([*PRUNE, Step("size", "ZCARD key", "size < permits"), JOIN, *EXTEND], [*PRUNE, LEAVE]),
        kind="semaphore",
    ),
}
