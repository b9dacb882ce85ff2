"""The access token of a client."""

import asyncio
import inspect
import re
from collections.abc import Callable

from ._errors import OttlaError
from ._process import ProcessLocal
from ._threads import run_on_new_thread

# After this time, a call of the function counts as failed, so that the next request makes another.
_FUNCTION_TIMEOUT = 30


def _validate(token: object) -> str:
    if not isinstance(token, str) or not re.fullmatch("[!-~]+", token):
        raise ValueError("The token must be a string of visible ASCII characters.")
    return token


class _Cache:
    #: The latest call of the function, unless it has failed or the server has rejected its result.
    call: asyncio.Task[str | OttlaError] | None = None


class Tokens:
    """A fixed token, or the latest result of a function. Its methods run on the I/O loop, and the function on a thread of its own."""

    def __init__(self, source: str | Callable[[], str] | None) -> None:
        if inspect.iscoroutinefunction(source):
            raise TypeError("The token function must not be a coroutine function. It runs on its own thread, and may block.")
        self._fixed = None if callable(source) or not source else _validate(source)
        self._function = source if callable(source) else None
        self._cache = ProcessLocal(_Cache)

    async def get(self) -> tuple[str | None, object]:
        """Returns the token, and its origin for `discard`. Concurrent requests share a call of the function."""
        if self._function is None:
            return self._fixed, None
        cache = self._cache.get()
        call = cache.call = cache.call or asyncio.create_task(self._call(self._function))
        result = await asyncio.shield(call)
        if isinstance(result, OttlaError):
            raise OttlaError(detail=str(result), **vars(result)) from result.__cause__
        return result, call

    def discard(self, origin: object) -> None:
        """Makes the next request call the function, unless that has happened since the rejected token was returned."""
        cache = self._cache.get()
        if cache.call is origin:
            cache.call = None

    async def _call(self, function: Callable[[], str]) -> str | OttlaError:
        try:
            async with asyncio.timeout(_FUNCTION_TIMEOUT):
                return _validate(await asyncio.wrap_future(run_on_new_thread("ottla-token", function)))
        except BaseException as cause:  # Even SystemExit, which would end the I/O loop.
            self._cache.get().call = None
            error = token_failed(repr(cause))
            error.__cause__ = cause
            return error


def token_failed(reason: str) -> OttlaError:
    return OttlaError("token_failed", f"The token function failed: {reason}", retriable=True, may_be_appended=False)
