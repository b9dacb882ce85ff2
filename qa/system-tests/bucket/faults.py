"""The scenario of qa/checks/bucket-faults. Usage, in the root of a checkout: faults.py PORT DIRECTORY

An S3 service with the empty bucket `ottla` listens on PORT. The proxy and the server take the next two ports.
"""

import http.client
import http.server
import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

STORE_PORT = int(sys.argv[1])
PROXY_PORT = STORE_PORT + 1
SERVER_PORT = STORE_PORT + 2
WORK = Path(sys.argv[2])
BUCKET = f"s3://ottla/server?endpoint=http://127.0.0.1:{PROXY_PORT}"
TIMEOUT_SECONDS = 300

ERRORS = {
    "throttle": (503, "SlowDown", "Please reduce your request rate."),
    "deny": (403, "AccessDenied", "User is not authorized to perform: kms:Decrypt"),
    "archive": (403, "InvalidObjectState", "The operation is not valid for the object's storage class"),
}
FAULTS = [*ERRORS, "cut"]
KEYS = ["ann", "bob", "eve"] * 10
ERASED_KEY = "ann"
REMAINING_KEYS = [key for key in KEYS if key != ERASED_KEY]


class Proxy(http.server.ThreadingHTTPServer):
    """Forwards requests to the store, apart from the downloads that have a fault."""

    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", PROXY_PORT), Forwarder)
        self.fault_of: Callable[[str], str | None] = lambda _: None
        self.written: set[str] = set()

    @contextmanager
    def failing(self, fault: str, prefix: str, spared: frozenset[str] = frozenset()) -> Iterator[None]:
        """Fails the downloads under a prefix of each backup, except for the spared paths. At least one must fail."""
        failed: list[str] = []

        def fault_of(path: str) -> str | None:
            if f"/{prefix}/" not in path or path in spared:
                return None
            failed.append(path)
            return fault

        self.fault_of = fault_of
        yield
        self.fault_of = lambda _: None
        assert failed, f"nothing under {prefix} was downloaded"
        print(f"passed: {fault} {prefix}, with {len(failed)} failed downloads")


class Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path = self.path.partition("?")[0]
        fault = self.server.fault_of(path) if self.command == "GET" else None
        if self.command == "PUT":
            self.server.written.add(path)
        if fault in ERRORS:
            status, code, message = ERRORS[fault]
            self.respond(status, [], f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode())
            return
        with closing(http.client.HTTPConnection("127.0.0.1", STORE_PORT, timeout=TIMEOUT_SECONDS)) as store:
            store.request(self.command, self.path, body, dict(self.headers))  # The signature covers Host, so it is kept.
            response = store.getresponse()
            self.respond(response.status, response.getheaders(), response.read(), is_cut=fault == "cut")

    do_GET = do_PUT = do_DELETE = forward

    def respond(self, status: int, headers: list[tuple[str, str]], body: bytes, is_cut: bool = False) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if is_cut else body)
        self.close_connection = is_cut

    def handle(self) -> None:
        try:
            super().handle()
        except ConnectionError:
            pass  # The client has abandoned a download.

    def log_message(self, format: str, *args: Any) -> None:
        pass


def call(method: str, path: str, body: object = None) -> tuple[int, Any]:
    with closing(http.client.HTTPConnection("127.0.0.1", SERVER_PORT, timeout=TIMEOUT_SECONDS)) as server:
        server.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        response = server.getresponse()
        return response.status, json.loads(response.read() or "null")


def ok(method: str, path: str, body: object = None) -> Any:
    status, reply = call(method, path, body)
    assert status < 300, (method, path, status, reply)
    return reply


def await_condition(description: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {description}"
        time.sleep(0.2)


@contextmanager
def running_server(name: str) -> Iterator[None]:
    """Runs a server with an empty data directory, which must never log damage."""
    log, config = WORK / f"{name}.log", WORK / "ottla.yaml"
    config.write_text("backup: {interval: 1s}\ntiering: {local_retention: 0s}\n")
    options = ["--port", str(SERVER_PORT), "--kafka-port", "off", "--data-dir", str(WORK / name), "--bucket", BUCKET]
    with log.open("w") as output:
        server = subprocess.Popen(["./ottla", "serve", "--config", str(config), *options], stdout=output, stderr=output)
    try:
        await_condition("the server", lambda: "Ottla is ready" in log.read_text() or server.poll() is not None)
        assert server.poll() is None, log.read_text()
        yield
    finally:
        server.terminate()
        server.wait()
    assert "is damaged" not in log.read_text(), f"{log} reports damage"


def create_offloaded_topic(name: str) -> None:
    ok("POST", "/topic", {"name": name, "partitions": 1, "segment_bytes": 4000, "compression": "none"})
    for key in KEYS:
        ok("POST", "/events", {"topic": name, "key": key, "value": "x" * 1000})

    def is_offloaded() -> bool:
        replicas = ok("GET", f"/topic/{name}")["partition_details"][0]["replica_details"]
        return all(replica["remote_bytes"] > 0 and replica["local_bytes"] <= 4000 for replica in replicas)

    await_condition(f"the offloading of {name}", is_offloaded)


def assert_keys(topic: str, expected: list[str]) -> None:
    """Waits while reads fail, as they do until a restored cluster has repeated an erasure in its offloaded segments."""
    keys: list[str] = []
    offset = 0

    def read_page() -> bool:
        nonlocal offset
        status, page = call("GET", f"/events?topic={topic}&partition=0&offset={offset}&wait_ms=0")
        assert status in (200, 503), page
        for event in page.get("events", []):
            keys.append(event["key"])
            offset = event["offset"] + 1
        return status == 200 and not page["events"]

    await_condition(f"the events of {topic}", read_page)
    assert keys == expected, (topic, keys)


def restore(request: dict[str, object]) -> Any:
    path = "/restore/" + ok("POST", "/restore", request)["id"]
    await_condition("the restore", lambda: ok("GET", path)["state"] != "running")
    return ok("GET", path)


def assert_unavailable(problem: Any, fault: str) -> None:
    assert problem.get("code") == "bucket_unavailable", problem
    assert fault not in ERRORS or ERRORS[fault][2] in problem["detail"], problem


def check_running_server(proxy: Proxy) -> None:
    """Offloaded events stay unavailable, and no option gives them up."""
    for fault in FAULTS:
        topic = f"orders-{fault}"  # Each fault needs segments that are not in the read cache.
        create_offloaded_topic(topic)
        with proxy.failing(fault, "segment"):
            assert call("GET", f"/events?topic={topic}&partition=0&offset=0")[1].get("code") == "bucket_unavailable"
            for request in ({"accept_loss": True}, {"accept_loss": True, "take_over": True}, {"to": str(WORK / "copy")}):
                assert_unavailable(call("POST", "/cluster/main/backup", request)[1], fault)
            assert ok("GET", "/backup")["clusters"][0]["damage"] == []
            verify = subprocess.run(["./ottla", "backup", "verify", BUCKET], capture_output=True, text=True, check=False)
            assert verify.returncode != 0 and "cannot read" in verify.stderr and "damaged" not in verify.stderr, verify
        assert_keys(topic, KEYS)
        ok("POST", "/cluster/main/backup", {})


def erase(proxy: Proxy) -> None:
    """The erasure waits for its offloaded segments, instead of skipping them."""
    with proxy.failing("throttle", "segment"):
        path = "/topic/users/erasures/" + ok("POST", "/topic/users/erasures", {"keys": [ERASED_KEY]})["id"]
        await_condition("the erasure to wait", lambda: "bucket_unavailable" in [each["reason"] for each in ok("GET", path)["waiting"]])
    await_condition("the erasure", lambda: ok("GET", path)["state"] == "completed")
    assert_keys("users", REMAINING_KEYS)
    ok("POST", "/cluster/main/backup", {})


def check_restores(proxy: Proxy, at: str, earlier: frozenset[str]) -> None:
    """Restores a point from before the erasure, whose own metadata stays readable. Every option that gives up data is set."""
    selection: dict[str, object] = {"cluster": "main", "at": at, "accept_loss": True, "force": True}
    of_cluster = selection | {"drill": True}
    of_topic = selection | {"topics": ["users"], "into": "other", "as": "copy"}
    for fault in FAULTS:
        for prefix, spared in (("restore-point", earlier), ("wal", earlier), ("snapshot", frozenset[str]()), ("segment", frozenset[str]())):
            with proxy.failing(fault, prefix, spared):
                for request in (of_cluster, of_topic):
                    outcome = restore(request)
                    assert_unavailable(outcome.get("error") or outcome, fault)
    for request, topic in ((of_cluster, "users"), (of_topic, "copy")):
        outcome = restore(request)
        assert outcome["state"] == "succeeded" and outcome["result"]["repeated_erasures"] == 1, outcome
        assert_keys(topic, REMAINING_KEYS)
    for fault in FAULTS:
        assert_keys(f"orders-{fault}", KEYS)


def main() -> None:
    proxy = Proxy()
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    with running_server("first"):
        create_offloaded_topic("users")
        check_running_server(proxy)
        at = ok("POST", "/cluster/main/backup", {})["time"]
        earlier = frozenset(proxy.written)
        erase(proxy)
    with running_server("second"):
        check_restores(proxy, at, earlier)
    subprocess.run(["./ottla", "backup", "verify", BUCKET, "--cluster", "main"], check=True)
    print("no intact object was called damaged, and no erased key returned")


if __name__ == "__main__":
    main()
