"""The errors of requests."""

from typing import Any


class OttlaError(Exception):
    """An error response from the server, or a client-side error with one of these codes:

    - `no_response`: the connection failed or the request timed out.
    - `tls_failed`: the TLS handshake failed.
    - `bad_response`: the response did not come from the Ottla API, for example an error page of a proxy.
    - `token_failed`: the function that supplies the token failed.
    - `erasure_partial`: an erasure has left keys in an encoding that it could not match.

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
