"""A client for the Ottla HTTP API. Durations are in seconds, unless their name gives a unit. See docs/applications/clients.md."""

from . import models
from ._asyncio import AsyncOttla
from ._client import Ottla
from ._errors import OttlaError
from ._events import Event, NewEvent, Receipt
from ._job import AsyncJob, Job, Postpone, Rejected, RetryLater
from ._jobs import JobDescription
from ._producer import AsyncProducer, Producer
from ._reader import Page
from ._sends import SendManyError
from ._trace import use_trace_context
from ._transaction import TransactionReceipt

__all__ = [
    "AsyncJob",
    "AsyncOttla",
    "AsyncProducer",
    "Event",
    "Job",
    "JobDescription",
    "NewEvent",
    "Ottla",
    "OttlaError",
    "Page",
    "Postpone",
    "Producer",
    "Receipt",
    "Rejected",
    "RetryLater",
    "SendManyError",
    "TransactionReceipt",
    "models",
    "use_trace_context",
]
