"""A login in two steps, whose secrets are logged. With LOCAL_SESSIONS, the instances do not share their sessions."""

import os
import uuid
from http.cookies import SimpleCookie

from stores import cache

store = {} if "LOCAL_SESSIONS" in os.environ else cache

# After these, `sid` is the only cookie of a request.
NOT_SENT = [
    "csrf=x; Max-Age=0",
    "old=x; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
    "negative=x; Max-Age=-1",
    "elsewhere=x; Path=/admin",
    "sid=; Path=/admin; Max-Age=0",
]


def secret():
    value = f"hush{uuid.uuid4().hex}"
    print(value, flush=True)
    return value


def form(fields, headers):
    csrf = secret()
    return 200, {}, [("X-Csrf", csrf), ("Set-Cookie", f"csrf={csrf}; Path=/")]


def login(fields, headers):
    if headers["Cookie"] != f"csrf={fields['csrf']}" or fields["password"] != 'hush "&':
        return 403, {"error": "wrong password"}
    sid, token = secret(), secret()
    store[f"{sid} {token}"] = str(fields["user"]).encode()
    return 200, {"data": {"token": token}}, [("Set-Cookie", cookie) for cookie in [f"sid={sid}; HttpOnly", *NOT_SENT]]


def user_of(headers):
    (sid,) = SimpleCookie(headers["Cookie"]).values()
    assert cache.sadd("requests", uuid.UUID(headers["X-Request"]).hex)
    user = store.get(f"{sid.value} {headers['X-Token']}")
    return user and user.decode()


STEPS = {"/form": form, "/login": login}
