"""An HTTP server for the Python client's tests, whose responses each test chooses."""

import json
import threading
from contextlib import suppress
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

#: Bounds every wait of a test, so that a fault fails it. No passing test waits this long.
TIMEOUT = 120
#: As a reply, keeps the request open until the client closes its connection.
NO_RESPONSE = object()


@dataclass
class Request:
    method: str
    path: str
    headers: Message
    body: Any
    is_aborted: bool = False


@dataclass
class Reply:
    status: int
    body: str = ""
    content_type: str = "application/json"
    headers: dict[str, str] = field(default_factory=dict)


def problem(status, code, retriable=False):
    return Reply(status, json.dumps({"code": code, "retriable": retriable, "may_be_appended": False}), "application/problem+json")


def event(offset, partition=0, **fields):
    return {"topic": "t", "partition": partition, "offset": offset, "timestamp": 0, "uid": f"{partition}-{offset}", **fields}


class StubServer(ThreadingHTTPServer):
    """Answers with `respond(request)`: a `Reply`, JSON, or `NO_RESPONSE`. After None, it stores the events of a publish."""

    request_queue_size = 128

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), _Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.respond = lambda request: None
        self.requests = []
        self.values = []
        self.changed = threading.Condition()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def __exit__(self, *raised):
        self.shutdown()
        self.server_close()

    def reply_with(self, *replies):
        """Sets the replies to the next requests."""
        remaining = iter(replies)
        self.respond = lambda request: next(remaining, None)

    def requests_to(self, path):
        return [request for request in self.requests if path in request.path]

    def until(self, condition):
        """Waits for a condition on `requests` and `values`."""
        with self.changed:
            assert self.changed.wait_for(condition, TIMEOUT), "The awaited request did not arrive."

    def record(self, change):
        with self.changed:
            change()
            self.changed.notify_all()

    def store(self, request):
        events = request.body["events"]
        self.record(lambda: self.values.extend(each["value"] for each in events))
        return {"cluster": "main", "topic": "t", "committed": True, "events": [{"partition": 0, "offset": 0}] * len(events)}


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.command, self.path, self.headers, json.loads(body) if body else None)
        self.server.record(lambda: self.server.requests.append(request))
        reply = self.server.respond(request) or self.server.store(request)
        if reply is NO_RESPONSE:
            self.close_connection = True
            with suppress(ConnectionError):
                self.rfile.read()
            self.server.record(lambda: setattr(request, "is_aborted", True))
        else:
            self.send(reply if isinstance(reply, Reply) else Reply(200, json.dumps(reply)))

    do_POST = do_PATCH = do_DELETE = do_GET

    def send(self, reply):
        content = reply.body.encode()
        self.send_response(reply.status)
        for name, value in {"Content-Type": reply.content_type, "Content-Length": str(len(content)), **reply.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *arguments):
        pass
