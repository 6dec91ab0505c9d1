"""An application with Flask-Limiter: 10 requests in 4 seconds."""

import os
from collections.abc import Callable

import waitress
from flask import Flask, request
from flask_limiter import Limiter
from flask_limiter.util import get_remote_address

REDIS = os.environ["REDIS_URL"]
APPS: dict[str, Flask] = {}


def add(name: str, key: Callable[[], str] = lambda: request.args["user"], **settings: str) -> None:
    app = APPS[f"/{name}"] = Flask(name)
    Limiter(key, app=app, key_prefix=name, default_limits=["10 per 4 seconds"], **settings)
    app.add_url_rule(f"/{name}", "search", lambda: "ok")


for strategy in ["fixed-window", "moving-window", "sliding-window-counter"]:
    add(strategy, strategy=strategy, storage_uri=REDIS)
add("by-address", get_remote_address, storage_uri=REDIS)
add("in-memory")
waitress.serve(lambda env, start: APPS[env["PATH_INFO"]](env, start), host="127.0.0.1", port=int(os.environ["PORT"]), threads=8)
