"""HTTP requests, errors and retry delays."""

import json
import logging
import os
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Mapping
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any, NamedTuple, TypeVar
from urllib.parse import quote, urlencode, urlsplit

from ._json import parse_json
from ._trace import Tracer, current_trace_context

_R = TypeVar("_R")
LOG = logging.getLogger("ottla")
_REQUEST_TIMEOUT = 30
_MAX_IDLE_SECONDS = 4
_FAILURES_PER_WARNING = 30


class OttlaError(Exception):
    """An error response from the server, or a client-side error with one of these codes:

    - `no_response`: the connection failed or the request timed out.
    - `tls_failed`: the TLS handshake failed.
    - `bad_response`: the response did not come from the Ottla API, for example an error page of a proxy.

    Stability: stable.
    """

    def __init__(self, code: str, detail: str = "", **problem: Any) -> None:
        super().__init__(detail or code)
        self.code = code
        self.status: int | None = problem.get("status")
        self.retriable: bool = problem.get("retriable", False)
        #: After a failed publish, False means that no attempt appended the event.
        self.may_be_appended: bool = problem.get("may_be_appended") is not False
        #: The request field that was rejected.
        self.field: str | None = problem.get("field")
        #: The line of the error in a filter or manifest, starting at 1.
        self.line: int | None = problem.get("line")
        #: The column of the error in a filter, starting at 1.
        self.column: int | None = problem.get("column")
        #: The JSON Pointer to the part of a value that violates its schema.
        self.pointer: str | None = problem.get("pointer")


class PartlyCommitted(OttlaError):
    """The error of a publish that only some partitions have committed. The response has the result of each event."""

    def __init__(self, **problem: Any) -> None:
        super().__init__(**problem)
        self.response = problem


class _IdleConnection(NamedTuple):
    connection: HTTPConnection
    #: The `time.monotonic` value of its last use.
    since: float


class Transport:
    """Sends requests to one of several equivalent nodes, and switches to the next after a retriable error. Thread-safe."""

    def __init__(
        self, urls: str, token: str | None, tls: ssl.SSLContext | None, cluster: str | None, retry_for: float, tracer: Tracer | None
    ) -> None:
        self._urls = [urlsplit(url.strip().rstrip("/")) for url in urls.split(",")]
        if not all(url.scheme in ("http", "https") and url.hostname and url.port != 0 and "@" not in url.netloc for url in self._urls):
            raise ValueError("The URL must look like http://HOST:PORT or https://HOST:PORT.")
        if re.search("[^!-~]", token or ""):
            raise ValueError("The token must contain only visible ASCII characters.")
        self._headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        self._tls = tls
        self._cluster = cluster or None
        self._tracer = tracer
        self.retry_for = retry_for
        self._lock = threading.RLock()  # Guards the three fields below.
        self._node = 0
        self._idle: list[_IdleConnection] = []  # Oldest first.
        self._pid = os.getpid()

    def path(self, *segments: str, **parameters: object) -> str:
        """Returns an encoded path, whose query has the cluster and the parameters that are not None."""
        for segment in segments:
            # URL normalization would turn these into a request for another resource.
            if segment in ("", ".", ".."):
                raise ValueError(f"Invalid name: {segment!r}")
        present = {name: value for name, value in (parameters | {"cluster": self._cluster}).items() if value is not None}
        path = "".join("/" + quote(segment, safe="") for segment in segments)
        return f"{path}?{urlencode(present)}" if present else path

    def trace_context(self) -> Mapping[str, str]:
        return current_trace_context(self._tracer)

    def send_idempotent(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        """Sends a request that is safe to repeat, with retries."""
        return self.retry(partial(self.request, method, path, body))

    def retry(self, send: Callable[[], _R]) -> _R:
        """Repeats `send` after retriable errors, for up to `retry_for`. The final error's `may_be_appended` covers all attempts."""
        deadline = time.monotonic() + self.retry_for
        may_be_appended = False
        failures = 0
        while True:
            try:
                return send()
            except OttlaError as error:
                may_be_appended = error.may_be_appended = may_be_appended or error.may_be_appended
                if not error.retriable or time.monotonic() >= deadline:
                    raise
                failures += 1
                time.sleep(retry_delay(error, failures))

    def request(
        self,
        method: str,
        path: str,
        body: Mapping[str, object] | bytes | None = None,
        *,
        timeout: float = _REQUEST_TIMEOUT,
        headers: Mapping[str, str] | None = None,
        parse: Callable[[str], Any] = parse_json,
    ) -> Any:
        """See `Ottla.request`. `timeout` can shorten the socket timeout."""
        node, connection = self._connection()
        url = self._urls[node]
        try:
            connection.timeout = min(timeout, _REQUEST_TIMEOUT)
            if connection.sock:
                connection.sock.settimeout(connection.timeout)
            content = json.dumps(body).encode() if isinstance(body, Mapping) else body
            connection.request(method, url.path + path, content, {**self._headers, **(headers or {})})
            response = _parse_response(connection.getresponse(), parse)
        except (OttlaError, OSError, HTTPException, json.JSONDecodeError) as raised:
            connection.close()
            if isinstance(raised, ssl.SSLError) and re.search("CERT|WRONG_VERSION_NUMBER", str(raised)):
                raise OttlaError("tls_failed", f"TLS with {url.geturl()} failed: {raised}", may_be_appended=False) from None
            error = raised if isinstance(raised, OttlaError) else OttlaError("no_response", f"{url.netloc}: {raised}", retriable=True)
            with self._lock:
                if error.retriable and self._node == node:
                    self._node = (node + 1) % len(self._urls)
                    self.close()
            raise error from None
        except BaseException:
            # For example KeyboardInterrupt. A long poll that stayed open could still take an event.
            connection.close()
            raise
        with self._lock:
            self._idle.append(_IdleConnection(connection, time.monotonic()))
            self._pid = os.getpid()
            if self._node != node:
                self.close()
        return response

    def close(self) -> None:
        """Closes the idle connections. The client stays usable."""
        with self._lock:
            while self._idle:
                self._idle.pop().connection.close()

    def _connection(self) -> tuple[int, HTTPConnection]:
        with self._lock:
            # A forked process must not share its parent's sockets, and a proxy may have closed old ones.
            if self._pid != os.getpid() or (self._idle and time.monotonic() - self._idle[-1].since > _MAX_IDLE_SECONDS):
                self.close()
            url = self._urls[self._node]
            if self._idle:
                return self._node, self._idle.pop().connection
            if url.scheme == "https":
                return self._node, HTTPSConnection(url.netloc, context=self._tls)
            return self._node, HTTPConnection(url.netloc)

    def try_request(self, method: str, path: str, body: Mapping[str, object] | None = None) -> OttlaError | None:
        """Sends a best-effort request whose failure cannot lose events. Logs and returns the error instead of raising it."""
        try:
            self.request(method, path, body)
            return None
        except OttlaError as error:
            LOG.warning("%s %s failed: %s", method, path, error)
            return error


def _parse_response(response: HTTPResponse, parse: Callable[[str], Any]) -> Any:
    status = response.status
    content_type = response.headers.get_content_type()
    body = response.read()
    if status == 204:
        return None
    if status < 300 and content_type == "application/json":
        return parse(body.decode(errors="surrogatepass"))
    if content_type == "application/problem+json":
        problem = json.loads(body)
        raise PartlyCommitted(**problem) if problem.get("committed") is False else OttlaError(**problem)
    detail = f"Unexpected non-JSON response: {status} {body[:200]!r}"
    raise OttlaError("bad_response", detail, status=status, retriable=status in (429, 502, 503, 504))


def retry_delay(error: OttlaError, failures: int) -> float:
    """Returns the retry delay in seconds: exponential backoff with jitter, up to 2 s."""
    if failures % _FAILURES_PER_WARNING == 1:
        LOG.warning("Retrying: %s", error)
    return min(0.025 * (1 << min(failures, 6)), 1) * random.uniform(1, 2)
