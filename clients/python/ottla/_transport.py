"""Calls to the API, with the retries, deadlines and tokens that docs/internals/retries.md specifies."""

import asyncio
import math
import random
import ssl
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import KW_ONLY, dataclass, field
from email.utils import mktime_tz, parsedate_tz
from typing import Any
from urllib.parse import quote, urlencode

from ._errors import OttlaError, PartlyCommitted
from ._http import Endpoint, Response
from ._json import parse_json, to_json
from ._log import warn
from ._loop import run_async, until_stopped
from ._tokens import Tokens, token_failed
from ._trace import Tracer, current_trace_context

_DEFAULT_TIMEOUT = 120
_MAX_ATTEMPT_SECONDS = 30
_MAX_RETRY_AFTER_SECONDS = 60
_FAILURES_PER_WARNING = 30


def has(name: str) -> Callable[[Any], bool]:
    return lambda response: isinstance(response, dict) and name in response


def is_empty(response: Any) -> bool:
    return response is None


def is_anything(response: Any) -> bool:
    return True


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    #: Tells Ottla's parsed response from a gateway's page with a successful status.
    expects: Callable[[Any], bool]
    body: Mapping[str, object] | bytes | None = None
    _: KW_ONLY
    headers: Mapping[str, str] = field(default_factory=dict)
    parse: Callable[[str], Any] = parse_json
    #: The seconds for which the server may wait for events. They are added to the time limits.
    wait: float = 0
    #: The code of an error that is retried although the server does not call it retriable.
    retried_code: str | None = None

    def __post_init__(self) -> None:
        # Otherwise it would become a part of the URL's host, which would get the token.
        if not self.path.startswith("/"):
            raise ValueError(f"The path must start with a slash: {self.path!r}")


class Transport:
    """Sends requests to one of several equivalent nodes, and switches to the next after a retriable error. Thread-safe."""

    def __init__(
        self,
        urls: str,
        token: str | Callable[[], str] | None,
        tls: ssl.SSLContext | None,
        cluster: str | None,
        timeout: float | None,
        tracer: Tracer | None,
    ) -> None:
        if timeout is not None and not 0 < timeout < math.inf:
            raise ValueError(f"The timeout must be a positive number of seconds, not {timeout}.")
        self.endpoints = [Endpoint(url, tls) for url in urls.split(",")]
        self.tokens = Tokens(token)
        self.timeout = timeout or _DEFAULT_TIMEOUT
        self.has_default_timeout = timeout is None
        #: The index of the endpoint in use. Owned by the I/O loop.
        self.node = 0
        self._cluster = cluster or None
        self._tracer = tracer

    def path(self, *segments: str, **parameters: object) -> str:
        """Returns an encoded path, whose query has the cluster and the parameters that are not None."""
        for segment in segments:
            # URL normalization would turn these into a request for another resource.
            if segment in ("", ".", ".."):
                raise ValueError(f"Invalid name: {segment!r}")
        present = {name: value for name, value in (parameters | {"cluster": self._cluster}).items() if value is not None}
        for name, value in present.items():
            if isinstance(value, float) and not math.isfinite(value):
                raise ValueError(f"{name} must be a finite number, not {value}.")
        path = "".join("/" + quote(segment, safe="") for segment in segments)
        return f"{path}?{urlencode(present)}" if present else path

    def trace_context(self) -> Mapping[str, str]:
        """Calls the application's tracer, so it must not run on the I/O loop."""
        return current_trace_context(self._tracer)

    async def call(self, request: Request) -> Any:
        """Sends a request that is safe to repeat, with retries until the client's timeout. Runs on any event loop."""
        return await run_async(Call(self, self.timeout + request.wait).send_with_retries(request))

    async def call_once(self, request: Request) -> Any:
        """Sends a request without retries. Runs on any event loop."""
        return await run_async(Call(self, self.timeout, is_retried=False).send(request))


class Call:
    """The attempts to send one request, and the waits between them. It ends after `timeout` seconds. Owned by the I/O loop."""

    def __init__(self, transport: Transport, timeout: float = math.inf, *, is_retried: bool = True) -> None:
        self._transport = transport
        self.deadline = time.monotonic() + timeout
        self._share = timeout / len(transport.endpoints) if is_retried else timeout
        self._has_repeated_for_token = False
        self.failures = 0
        self._last_cause: object = None
        # For each node that has sent `Retry-After`, the `time.monotonic` value before which it gets no further attempt.
        self._retry_at: dict[int, float] = {}

    def _has_time(self) -> bool:
        return time.monotonic() < self.deadline

    async def send_with_retries(self, request: Request, give_up: Callable[[], bool] = lambda: False, retry: Request | None = None) -> Any:
        """Repeats a request after retriable errors. The final error's `may_be_appended` covers all attempts.

        Args:
            give_up: Ends the retries with the last error, but does not abort an attempt.
            retry: Replaces the request after its first attempt.
        """
        may_be_appended = False
        while True:
            try:
                return await self.send(request)
            except OttlaError as error:
                may_be_appended = error.may_be_appended = may_be_appended or error.may_be_appended
                error.retriable = error.retriable or error.code == request.retried_code
                if not error.retriable or not await until_stopped(self.back_off(error), give_up) or give_up():
                    raise
            request = retry or request

    async def send(self, request: Request) -> Any:
        """Makes one attempt, and returns the parsed response."""
        if not self._has_time():
            raise OttlaError("no_response", "The timeout ended before the request could be sent.", retriable=True, may_be_appended=False)
        deadline = min(self.deadline, time.monotonic() + min(self._share, _MAX_ATTEMPT_SECONDS) + request.wait)
        try:
            async with asyncio.timeout_at(deadline):
                token, origin = await self._transport.tokens.get()
        except TimeoutError:
            raise token_failed("it did not return in time") from None
        try:
            return await self._send_to_node(request, token, deadline)
        except OttlaError as error:
            if origin is None or error.status != 401:
                raise
            self._transport.tokens.discard(origin)
            # A gateway's response does not prove that the request had no effect.
            if self._has_repeated_for_token or error.code == "bad_response":
                error.retriable = True
                raise
        self._has_repeated_for_token = True
        return await self.send(request)

    async def back_off(self, error: OttlaError) -> bool:
        """Waits before the next attempt. Returns whether there is time for one.

        The deadline starts again after a wait at a transient limit, unless `error.may_be_appended`, which must cover all attempts.
        A timeout that the application has set starts again only for buffered events, on which no caller waits directly.
        """
        self.failures += 1
        if self._has_time() and ((error.code, error.status) != self._last_cause or self.failures % _FAILURES_PER_WARNING == 1):
            warn("Retrying after %s: %s", error.code, error)
        self._last_cause = error.code, error.status
        backoff = min(0.025 * (1 << min(self.failures, 6)), 1) * random.uniform(1, 2)
        retry_at = max(time.monotonic() + backoff, self._retry_at.get(self._transport.node, -math.inf))
        if self._transport.has_default_timeout and error.code == "too_many_producers" and not error.may_be_appended:
            self.deadline = retry_at + self._transport.timeout
            self._share = self._transport.timeout / len(self._transport.endpoints)
        await asyncio.sleep(min(retry_at, self.deadline) - time.monotonic())
        return retry_at < self.deadline and self._has_time()

    async def _send_to_node(self, request: Request, token: str | None, deadline: float) -> Any:
        node = self._transport.node
        endpoint = self._transport.endpoints[node]
        body = to_json(request.body) if isinstance(request.body, Mapping) else request.body
        headers = {**request.headers, "Authorization": f"Bearer {token}"} if token else request.headers
        try:
            response = await endpoint.send(request.method, request.path, body, headers, deadline)
            if response.retry_after:
                self._retry_at[node] = time.monotonic() + min(_parse_retry_after(response.retry_after), _MAX_RETRY_AFTER_SECONDS)
            return _parse_response(response, request, endpoint)
        except OttlaError as error:
            if error.retriable and self._transport.node == node:
                self._transport.node = (node + 1) % len(self._transport.endpoints)
            raise


def _parse_retry_after(text: str) -> float:
    """Returns seconds, or 0 for a malformed header."""
    with suppress(ValueError, OverflowError):
        date = parsedate_tz(text)
        return mktime_tz(date) - time.time() if date else max(int(text), 0)
    return 0


def _parse_response(response: Response, request: Request, endpoint: Endpoint) -> Any:
    status = response.status
    with suppress(ValueError, RecursionError):
        if status >= 400:
            problem = parse_json(response.body.decode())
            if isinstance(problem, dict) and isinstance(problem.get("code"), str) and isinstance(problem.get("retriable"), bool):
                problem["status"] = status
                raise PartlyCommitted(**problem) if problem.get("committed") is False else OttlaError(**problem)
        elif status == 204 or (status < 300 and response.content_type == "application/json"):
            parsed = None if status == 204 else request.parse(response.body.decode(errors="surrogatepass"))
            if request.expects(parsed):
                return parsed
    detail = f"The response from {endpoint.label} is not Ottla's: {status} {response.body[:200]!r}"
    raise OttlaError("bad_response", detail, status=status, retriable=status != 413, may_be_appended=status != 413)
