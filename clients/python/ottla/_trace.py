"""Propagation of W3C Trace Context (https://www.w3.org/TR/trace-context/)."""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar

#: Stability: stable.
Tracer = Callable[[], Mapping[str, str]]

_CURRENT: ContextVar[Mapping[str, str]] = ContextVar("ottla_trace_context", default={})
_HEADER_VALUE = re.compile("[ -~]{1,512}")


@contextmanager
def use_trace_context(headers: Mapping[str, object]) -> Iterator[None]:
    """Gives the events that are published in this block a trace context. `headers` may be those of an HTTP request. Stability: stable."""
    token = _CURRENT.set(trace_context_of(headers))
    try:
        yield
    finally:
        _CURRENT.reset(token)


def current_trace_context(tracer: Tracer | None) -> Mapping[str, str]:
    """Returns the context from the application's tracer or, if that has none, from `use_trace_context`."""
    return trace_context_of(tracer() if tracer else {}) or _CURRENT.get()


def trace_context_of(headers: Mapping[str, object]) -> dict[str, str]:
    """Extracts the trace headers. Drops values that cannot be HTTP headers, because a malformed trace must not fail a job."""
    context = {}
    for name in "traceparent", "tracestate":
        value = headers.get(name)
        if not isinstance(value, str) or not _HEADER_VALUE.fullmatch(value):
            break
        context[name] = value
    return context
