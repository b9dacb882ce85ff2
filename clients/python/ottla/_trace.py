"""Propagation of W3C Trace Context (https://www.w3.org/TR/trace-context/)."""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar, Token

#: Stability: stable.
Tracer = Callable[[], Mapping[str, str]]

_CURRENT: ContextVar[Mapping[str, str]] = ContextVar("ottla_trace_context", default={})
_HEADER_VALUE = re.compile("[ -~]{1,512}")


@contextmanager
def use_trace_context(headers: Mapping[str, object]) -> Iterator[None]:
    """Gives the events that are published in this block a trace context. `headers` may be those of an HTTP request. Stability: stable."""
    token = set_trace_context(headers)
    try:
        yield
    finally:
        reset_trace_context(token)


def set_trace_context(headers: Mapping[str, object]) -> Token[Mapping[str, str]]:
    """Begins a block like that of `use_trace_context`, at a fraction of the cost. `reset_trace_context` ends it."""
    return _CURRENT.set(trace_context_of(headers) if headers else {})


reset_trace_context = _CURRENT.reset


def current_trace_context(tracer: Tracer | None) -> Mapping[str, str]:
    """Returns the context from the application's tracer or, if that has none, from `use_trace_context`."""
    return (trace_context_of(tracer()) if tracer else None) or _CURRENT.get()


def trace_context_of(headers: Mapping[str, object]) -> dict[str, str]:
    """Extracts the trace headers. Drops values that cannot be HTTP headers, because a malformed trace must not fail a job."""
    context = {}
    for name in "traceparent", "tracestate":
        value = headers.get(name)
        if not isinstance(value, str) or not _HEADER_VALUE.fullmatch(value):
            break
        context[name] = value
    return context
