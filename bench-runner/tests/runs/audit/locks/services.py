"""Locks on etcd and MySQL."""

import base64
import http.client
import json
import threading
import uuid

from base import broken
from driver import Held


@broken("keep-alive-dies-on-error")
class KeepAliveDiesOnError:
    """Has an etcd lease for each hold, whose keep-alive thread ends at its first error."""

    options = {"backend": "etcd", "renews": True, "tries-once": True}

    def __init__(self, request):
        self.server, self.seconds = request["servers"][0], max(2, request["session_ms"] // 1000)
        self.closed = False

    def post(self, path, **body):
        connection, text = http.client.HTTPConnection(self.server["host"], self.server["port"]), json.dumps(body)
        connection.connect()
        with connection.sock as link:
            link.sendall(f"POST /v3/{path} HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
            reply = http.client.HTTPResponse(link)
            reply.begin()
            if reply.status != 200:
                raise OSError(reply.status)
            return json.loads(reply.read())

    def acquire(self, request):
        key, released = base64.b64encode(request["key"].encode()).decode(), threading.Event()
        lease = self.post("lease/grant", TTL=self.seconds)["ID"]
        absent, put = {"key": key, "target": "CREATE", "create_revision": 0}, {"key": key, "lease": lease}
        if not self.post("kv/txn", compare=[absent], success=[{"request_put": put}]).get("succeeded"):
            return None

        def keep_alive():
            while not released.wait(self.seconds / 4) and not self.closed:
                self.post("lease/keepalive", ID=lease)

        threading.Thread(target=keep_alive, daemon=True).start()
        return Held(lambda: released.set() or self.post("lease/revoke", ID=lease) and "unverified")

    def close(self):
        self.closed = True


@broken("row-in-transaction")
class RowInTransaction:
    """Writes a lease into a row in a transaction, which blocks every other attempt until its COMMIT."""

    options = {"backend": "mysql", "outlives-session": True, "tries-once": True}

    TAKE = (
        "INSERT INTO leases VALUES (MD5(%s), %s, NOW(3) + INTERVAL %s MICROSECOND) ON DUPLICATE KEY UPDATE"
        " owner = IF(ends < NOW(3), VALUES(owner), owner), ends = IF(ends < NOW(3), VALUES(ends), ends)"
    )
    RELEASE = "UPDATE leases SET ends = '2000-01-01' WHERE name = MD5(%s) AND owner = %s AND ends > NOW(3)"

    def __init__(self, request):
        self.server, self.database, self.local = request["servers"][0], request["path"], threading.local()
        self.write("CREATE TABLE IF NOT EXISTS leases (name CHAR(32) PRIMARY KEY, owner CHAR(32), ends DATETIME(3))")

    def connect(self):
        import pymysql

        host, port, user, password = (self.server[key] for key in ["host", "port", "username", "password"])
        return pymysql.connect(host=host, port=port, user=user, password=password or "", database=self.database, ssl_disabled=True)

    def write(self, statement, *values):
        connection = vars(self.local).pop("connection", None) or self.connect()
        rows = connection.cursor().execute(statement, values)
        connection.commit()
        self.local.connection = connection
        return rows

    def acquire(self, request):
        key, owner = request["key"], uuid.uuid4().hex
        if self.write(self.TAKE, key, owner, request["lease_ms"] * 1000):
            return Held(lambda: "removed" if self.write(self.RELEASE, key, owner) else "not-held")

    def close(self):
        pass
