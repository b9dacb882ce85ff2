"""The client for asyncio."""

import asyncio
import ssl
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable
from contextlib import closing
from dataclasses import dataclass, field
from datetime import datetime
from typing import Self, Unpack

from ._bridge import HandlerTasks, RequestPool
from ._client import Ottla
from ._consumer import GroupOptions
from ._events import Event, Headers, NewEvent, Receipt
from ._handler import require_callable
from ._job import Job
from ._jobs import Jobs
from ._producer import Producer
from ._reader import TopicReader
from ._resources import IncomingWebhooks, Queues, Topics, Webhooks
from ._threads import DaemonExecutor
from ._trace import Tracer


@dataclass(frozen=True)
class AsyncJob(Event):
    """An event that a queue has leased to this worker. Its handler is cancelled if the lease is lost, and at the queue's time limit.

    Stability: experimental.
    """

    #: The attempt number, starting at 1.
    delivery: int
    _job: Job = field(compare=False, repr=False)
    _pool: RequestPool = field(compare=False, repr=False)

    async def accept_with(self, events: Iterable[NewEvent]) -> None:
        """See `Job.accept_with`."""
        await self._pool.wrap(self._job.accept_with)(list(events))


class AsyncProducer:
    """Publishes events in batches, in the order of the calls to `send`. Leaving an `async with` block flushes it.

    Stability: experimental.
    """

    def __init__(self, producer: Producer) -> None:
        self._producer = producer
        self._pool = RequestPool(1)  # A single thread preserves the order.

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *raised: object) -> None:
        await self.flush()

    async def send(
        self,
        value: object,
        *,
        id: str | None = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        delay: float = 0,
        due_at: datetime | None = None,
        schema_id: int | None = None,
        key_schema_id: int | None = None,
    ) -> asyncio.Future[Receipt]:
        """Buffers an event, waiting while the buffer is full. Returns a future for its receipt. See `Ottla.publish` for the arguments."""
        send = self._pool.wrap(self._producer.send)
        future = await send(
            value,
            id=id,
            key=key,
            headers=headers,
            partition=partition,
            delay=delay,
            due_at=due_at,
            schema_id=schema_id,
            key_schema_id=key_schema_id,
        )
        return asyncio.wrap_future(future)

    async def flush(self) -> None:
        """Sends the buffered events immediately, and waits for their results. Raises the first error since the last flush."""
        await self._pool.wrap(self._producer.flush)()


class AsyncTopics:
    """`Topics` for asyncio. Stability: experimental."""

    def __init__(self, topics: Topics, pool: RequestPool) -> None:
        self.create = pool.wrap(topics.create)
        self.describe = pool.wrap(topics.describe)
        self.list = pool.wrap_iterator(topics.list)
        self.alter = pool.wrap(topics.alter)
        self.delete = pool.wrap(topics.delete)


class AsyncQueues:
    """`Queues` for asyncio. Stability: experimental."""

    def __init__(self, queues: Queues, pool: RequestPool) -> None:
        self.create = pool.wrap(queues.create)
        self.describe = pool.wrap(queues.describe)
        self.list = pool.wrap_iterator(queues.list)
        self.alter = pool.wrap(queues.alter)
        self.delete = pool.wrap(queues.delete)


class AsyncJobs:
    """`Jobs` for asyncio. Stability: experimental."""

    def __init__(self, jobs: Jobs, pool: RequestPool) -> None:
        self.list = pool.wrap_iterator(jobs.list)
        self.describe = pool.wrap(jobs.describe)
        self.cancel = pool.wrap(jobs.cancel)
        self.reschedule = pool.wrap(jobs.reschedule)
        self.run_now = pool.wrap(jobs.run_now)
        self.redrive = pool.wrap(jobs.redrive)
        self.redrive_all = pool.wrap(jobs.redrive_all)
        self.clear_key = pool.wrap(jobs.clear_key)
        self.backfill = pool.wrap(jobs.backfill)


class AsyncWebhooks:
    """`Webhooks` for asyncio. Stability: experimental."""

    def __init__(self, webhooks: Webhooks, pool: RequestPool) -> None:
        self.create = pool.wrap(webhooks.create)
        self.describe = pool.wrap(webhooks.describe)
        self.list = pool.wrap_iterator(webhooks.list)
        self.alter = pool.wrap(webhooks.alter)
        self.delete = pool.wrap(webhooks.delete)
        self.attempts = pool.wrap_iterator(webhooks.attempts)
        self.test = pool.wrap(webhooks.test)
        self.resend = pool.wrap(webhooks.resend)
        self.resend_range = pool.wrap(webhooks.resend_range)


class AsyncIncomingWebhooks:
    """`IncomingWebhooks` for asyncio. Stability: experimental."""

    def __init__(self, webhooks: IncomingWebhooks, pool: RequestPool) -> None:
        self.create = pool.wrap(webhooks.create)
        self.describe = pool.wrap(webhooks.describe)
        self.list = pool.wrap_iterator(webhooks.list)
        self.alter = pool.wrap(webhooks.alter)
        self.delete = pool.wrap(webhooks.delete)


class AsyncOttla:
    """`Ottla` for asyncio. Its methods have the same parameters and errors. Await them, and iterate over lists with `async for`.

    Requests run on threads, and handlers as tasks of the caller's event loop. Leases and sessions are therefore renewed even while that
    loop is blocked. A cancelled call may still take effect.

    Stability: experimental.

    Args:
        max_requests: The number of calls that run at the same time; others wait. Workers, consumers, streams and producers do not count.
    """

    def __init__(
        self,
        urls: str,
        *,
        token: str | None = None,
        tls: ssl.SSLContext | None = None,
        cluster: str | None = None,
        retry_for: float = 120,
        trace_context: Tracer | None = None,
        max_requests: int = 64,
    ) -> None:
        client = Ottla(urls, token=token, tls=tls, cluster=cluster, retry_for=retry_for, trace_context=trace_context)
        pool = RequestPool(max_requests)
        self._client = client
        self._pool = pool
        self.publish = pool.wrap(client.publish)
        self.transaction = pool.wrap(client.transaction)
        self.read = pool.wrap(client.read)
        self.apply = pool.wrap(client.apply)
        self.request = pool.wrap(client.request)
        self.topics = AsyncTopics(client.topics, pool)
        self.queues = AsyncQueues(client.queues, pool)
        self.jobs = AsyncJobs(client.jobs, pool)
        self.webhooks = AsyncWebhooks(client.webhooks, pool)
        self.incoming_webhooks = AsyncIncomingWebhooks(client.incoming_webhooks, pool)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *raised: object) -> None:
        await self.close()

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> AsyncProducer:
        """See `Ottla.producer`."""
        return AsyncProducer(self._client.producer(topic, linger=linger, batch_bytes=batch_bytes, buffer_bytes=buffer_bytes))

    async def work(
        self,
        queue: str,
        handle: Callable[[AsyncJob], Awaitable[object]],
        *,
        concurrency: int = 1,
        raw: bool = False,
        stop: asyncio.Event | None = None,
    ) -> None:
        """See `Ottla.work`. After `stop` is set, running handlers may finish. Cancelling this call cancels them, and uses no attempts."""
        require_callable(handle)
        tasks = HandlerTasks(stop)

        def call_handler(job: Job) -> None:
            event = {name: getattr(job, name) for name in Event.__dataclass_fields__}
            async_job = AsyncJob(**event, delivery=job.delivery, _job=job, _pool=self._pool)
            tasks.call(lambda: handle(async_job), cancel_when=job._lease.loss)

        await tasks.run(lambda: self._client.work(queue, call_handler, concurrency=concurrency, raw=raw, stop=tasks.stop))

    async def consume(
        self,
        topic: str,
        handle: Callable[[Event], Awaitable[object]],
        *,
        group: str,
        stop: asyncio.Event | None = None,
        **options: Unpack[GroupOptions],
    ) -> None:
        """See `Ottla.consume`. Cancelling this call cancels the running handler, and commits the events before it."""
        tasks = HandlerTasks(stop)

        def call_handler(event: Event) -> None:
            tasks.call(lambda: handle(event))

        await tasks.run(lambda: self._client.consume(topic, call_handler, group=group, stop=tasks.stop, **options))

    async def transform(
        self,
        topic: str,
        convert: Callable[[Event], Awaitable[Iterable[NewEvent]]],
        *,
        group: str,
        stop: asyncio.Event | None = None,
        **options: Unpack[GroupOptions],
    ) -> None:
        """See `Ottla.transform`."""
        tasks = HandlerTasks(stop)

        def call_handler(event: Event) -> Iterable[NewEvent]:
            return tasks.call(lambda: convert(event))

        await tasks.run(lambda: self._client.transform(topic, call_handler, group=group, stop=tasks.stop, **options))

    async def stream(
        self, topic: str, *, start: str = "earliest", filter: str | None = None, raw: bool = False, cursor: str | None = None
    ) -> AsyncGenerator[Event, None]:
        """See `Ottla.stream`. To stop, leave the loop or cancel its task."""
        stop = threading.Event()
        pages = TopicReader(self._client._transport, topic, start, filter, raw).pages(cursor, stop)
        with closing(DaemonExecutor("ottla-stream")) as executor:
            try:
                while page := await asyncio.wrap_future(executor.submit(lambda: next(pages, None))):
                    for event in page.events:
                        yield event
            finally:
                stop.set()

    async def close(self) -> None:
        """Closes the idle connections. The client stays usable."""
        self._client.close()
