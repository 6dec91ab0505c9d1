"""An application with throttled-py: 10 requests in 4 seconds."""

import os
from datetime import timedelta
from wsgiref.types import StartResponse, WSGIEnvironment

import waitress
from throttled import RedisStore, Throttled, per_duration

QUOTA = per_duration(timedelta(seconds=4), limit=10, burst=10)
STORE = RedisStore(server=os.environ["REDIS_URL"])
LIMITERS = {f"/{name}": Throttled(using=name, quota=QUOTA, store=STORE) for name in ["gcra", "fixed_window", "token_bucket"]}
LIMITERS["/in-memory"] = Throttled(using="gcra", quota=QUOTA)


def search(env: WSGIEnvironment, start: StartResponse) -> list[bytes]:
    is_limited = LIMITERS[env["PATH_INFO"]].limit(env["QUERY_STRING"]).limited
    start("429 Too Many Requests" if is_limited else "200 OK", [])
    return [b""]


waitress.serve(search, host="127.0.0.1", port=int(os.environ["PORT"]), threads=8)
