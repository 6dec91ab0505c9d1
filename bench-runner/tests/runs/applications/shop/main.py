"""A flash sale that starts within a second: main.py PORT [CERTIFICATE KEY].

A request names its item and user in the query, a form or JSON. With `Authorization: Bearer hush-USER`, the token
names the user. Each request is logged with its time and its headers.
"""

import json
import ssl
import sys
import time
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import caches  # noqa: F401
import limiters  # noqa: F401
import sessions
import startup  # noqa: F401
import traps  # noqa: F401
import updates  # noqa: F401
import wallets
from designs import DESIGNS, PROFILE


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        url, token = urlsplit(self.path), self.headers.get("Authorization", "")
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        fields = dict(parse_qsl(url.query)) | (json.loads(body) if body[:1] == "{" else dict(parse_qsl(body)))
        sys.stdout.write(f"{time.monotonic()} {token}\n")
        sys.stdout.flush()
        try:
            if url.path in sessions.STEPS:
                return self.answer(*sessions.STEPS[url.path](fields, self.headers))
            if url.path in wallets.PAGES:
                return self.answer(*wallets.PAGES[url.path](fields, self.headers))
            user = sessions.user_of(self.headers) if "Cookie" in self.headers else token.removeprefix("Bearer hush-") or str(fields["user"])
            if user is None:
                return self.answer(401, {})
            reply = {"code": DESIGNS[url.path](int(fields.get("item", 0)), user), "padding": "x" * int(fields.get("pad", 0))}
            self.answer(200, reply | (PROFILE if url.path == "/personal" else {}))
        except Exception as error:
            traceback.print_exc()
            self.answer(500, {"error": repr(error), "token": token})

    def answer(self, status, reply, headers=()):
        body = json.dumps(reply).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 256
server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
if certificate := sys.argv[2:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*certificate)
    server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
