"""A model of the Redis commands that the locks use."""

from typing import Any

from bases import Value

# Each key, with its fields or members and its expiry time. A string has the one field "".
Store = frozenset[tuple[str, frozenset[tuple[str, Value]], float]]

NEVER = float("inf")


class Redis:
    def __init__(self, store: Store, now: int) -> None:
        self.now = now
        self.fields: dict[str, dict[str, Any]] = {key: dict(fields) for key, fields, end in store if end > now}
        self.ends = {key: end for key, _, end in store if end > now}

    def store(self) -> Store:
        return frozenset((key, frozenset(it.items()), self.ends.get(key, NEVER)) for key, it in self.fields.items())

    def __call__(self, command: str, key: str = "", *arguments: Any) -> Value:
        reply = self.apply(command, key, self.fields.setdefault(key, {}), arguments)
        if not self.fields[key]:
            del self.fields[key]
            self.ends.pop(key, None)
        return reply

    def apply(self, command: str, key: str, fields: dict[str, Value], arguments: tuple[Any, ...]) -> Value:
        """Returns 1 for a write whose reply no lock reads."""
        if command == "TIME":
            return self.now
        if command in ("GET", "HGET", "ZSCORE"):
            return fields.get(arguments[0] if arguments else "", 0)
        if command in ("EXISTS", "HEXISTS"):
            return int(arguments[0] in fields if arguments else bool(fields))
        if command in ("HLEN", "ZCARD"):
            return len(fields)
        if command == "PTTL":
            end = self.ends.get(key, NEVER)
            return -2 if not fields else -1 if end == NEVER else int(end) - self.now
        if command in ("HDEL", "ZREM"):
            return int(fields.pop(arguments[0], None) is not None)
        if command == "INCR":
            fields[""] = int(fields.get("", 0)) + 1
            return fields[""]
        if command == "SET":
            if fields and "NX" in arguments:
                return 0
            fields[""], self.ends[key] = arguments[0], self.now + arguments[-1] if "PX" in arguments else NEVER
        elif command == "HSET":
            fields[arguments[0]] = arguments[1]
        elif command == "ZADD":
            fields[arguments[1]] = arguments[0]
        elif command == "ZREMRANGEBYSCORE":
            self.fields[key] = {it: score for it, score in fields.items() if not arguments[0] <= score <= arguments[1]}
        elif command == "PEXPIRE":
            self.ends[key] = self.now + arguments[0]
        elif command == "DEL":
            fields.clear()
        else:
            raise ValueError(f"the model lacks {command}")
        return 1
