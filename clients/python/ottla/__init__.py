"""A dependency-free client for the Ottla HTTP API. All durations are in seconds. See docs/clients.md."""

from ._client import Ottla
from ._events import Event, Receipt
from ._producer import Producer
from ._transport import OttlaError
from ._worker import Job, Rejected, RetryLater

__all__ = ["Event", "Job", "Ottla", "OttlaError", "Producer", "Receipt", "Rejected", "RetryLater"]
