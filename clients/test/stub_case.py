"""The base class of the Python tests that use a stub server."""

import logging
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from unittest.mock import patch

from ottla import Ottla, OttlaError
from stub_server import TIMEOUT, StubServer


class LogRecorder(logging.Handler):
    def __init__(self):
        super().__init__()
        self.messages = []
        self._changed = threading.Condition()

    def emit(self, record):
        with self._changed:
            self.messages.append(record.getMessage())
            self._changed.notify_all()

    def containing(self, text):
        return [message for message in self.messages if text in message]

    def until(self, text):
        """Waits for a message. The library logs in order, so all earlier ones have then arrived too."""
        with self._changed:
            assert self._changed.wait_for(lambda: self.containing(text), TIMEOUT), f"{text} was not logged."


class StubTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(StubServer())
        self.ottla = Ottla(self.server.url)
        self.log = LogRecorder()
        self.enterContext(patch.object(logging.getLogger("ottla"), "handlers", [self.log]))
        self.threads = self.enterContext(ThreadPoolExecutor(8))
        self.stop = threading.Event()
        self.addCleanup(self.stop.set)

    @contextmanager
    def assert_fails(self, **expected):
        with self.assertRaises(OttlaError) as caught:
            yield caught
        self.assertEqual({name: getattr(caught.exception, name) for name in expected}, expected)
