"""Tests the consumers and streams of both Python clients against stub servers. test_quick.py loads this file."""

import time
from unittest.mock import patch

from ottla import NewEvent
from stub_case import StubTest
from stub_server import TIMEOUT, Reply, event, problem


class ConsumerTest(StubTest):
    """The first page has two events of partition 0, and one of partition 1. The second poll stops the consumer."""

    FIRST_EVENT = "after-page", [{"topic": "t", "partition": 0, "offset": 1}]

    def setUp(self):
        super().setUp()
        self.heartbeat = self.membership([0, 1])
        self.pages = [self.page([event(0), event(1), event(0, partition=1)], [0, 1])]
        self.server.respond = self.respond
        self.handled = []

    def membership(self, assigned, revoking=()):
        partitions = {"assignment": assigned, "revoking": revoking}
        return {"consumer_id": 1} | {name: [{"topic": "t", "partition": n} for n in numbers] for name, numbers in partitions.items()}

    def page(self, events, assigned, revoking=()):
        return {"cluster": "main", "events": events, "cursor": "after-page"} | self.membership(assigned, revoking)

    def respond(self, request):
        if request.method == "DELETE":
            return Reply(204)
        if request.path.startswith("/events"):
            return self.pages.pop(0) if self.pages else self.stop.set() or self.page([], [])
        return {"committed": True} if request.path in ("/offset", "/transaction") else self.heartbeat

    def consume(self, method, during_first_handler):
        def handle(event):
            self.handled.append(event.uid)
            if len(self.handled) == 1:
                during_first_handler()
            return [NewEvent("results", 1)]

        # Heartbeats are frequent, but the session does not expire.
        with patch("ottla._member._MAX_HEARTBEAT_INTERVAL_SECONDS", 0.01):
            method("t", handle, group="g", session_timeout=600, stop=self.stop)

    def answer_heartbeats_with(self, reply):
        """Returns when the consumer has processed the reply, which it shows by sending another heartbeat."""
        self.heartbeat = reply
        count = len(self.server.requests_to("heartbeat"))
        self.server.until(lambda: len(self.server.requests_to("heartbeat")) >= count + 2)

    def commits(self):
        """Returns the cursor and offsets of each commit of a part of a page."""
        bodies = [request.body for request in self.server.requests_to("/offset")]
        return [(body.get("cursor"), body["offsets"]) for body in bodies if "offsets" in body]

    def assert_left_the_page(self, commits):
        self.assertEqual([self.handled, self.commits()], [["0-0"], commits])
        self.assertNotIn("cursor", self.server.requests_to("/events")[1].path)

    def test_does_not_handle_a_partition_that_a_heartbeat_lacks(self):
        self.consume(self.ottla.consume, lambda: self.answer_heartbeats_with(self.membership([1])))
        self.assert_left_the_page(commits=[self.FIRST_EVENT])

    def test_commits_and_polls_when_a_partition_is_revoked(self):
        self.consume(self.ottla.consume, lambda: self.answer_heartbeats_with(self.membership([1], revoking=[0])))
        self.assert_left_the_page(commits=[self.FIRST_EVENT])

    def test_does_not_resume_a_page_when_a_heartbeat_revives_its_session(self):
        clock = self.enterContext(patch("ottla._member._now", side_effect=time.monotonic))

        def freeze():
            clock.side_effect = lambda: time.monotonic() + 601
            self.answer_heartbeats_with(self.heartbeat)

        self.consume(self.ottla.consume, freeze)
        self.assert_left_the_page(commits=[self.FIRST_EVENT])

    def test_discards_the_results_of_a_transformation_that_has_lost_a_partition(self):
        self.consume(self.ottla.transform, lambda: self.answer_heartbeats_with(self.membership([0])))
        self.assert_left_the_page(commits=[])
        self.assertEqual([request for request in self.server.requests_to("/transaction") if request.body["events"]], [])

    def test_releases_a_partition_before_it_handles_the_page_that_announces_its_revocation(self):
        self.pages.insert(0, self.page([event(7)], [0, 1], revoking=[2]))
        self.consume(self.ottla.consume, lambda: None)
        self.assertEqual(self.handled, ["0-0", "0-1", "1-0"])

    def test_retries_leaving_until_the_member_is_gone(self):
        replies = [Reply(502), problem(404, "consumer_not_found")]
        self.server.respond = lambda request: replies.pop(0) if request.method == "DELETE" else self.respond(request)
        with patch("ottla._consumer.STOP_SECONDS", TIMEOUT), patch("ottla._member.STOP_SECONDS", TIMEOUT):
            with patch("ottla._member.warn") as warn:
                self.ottla.consume("t", lambda event: None, group="g", stop=self.stop)
        self.assertEqual([replies, warn.mock_calls], [[], []])

    def test_commits_while_a_later_handler_of_the_page_runs(self):
        def handle(event):
            if event.uid == "0-1":
                self.server.until(self.commits)

        with patch("ottla._consumer._COMMIT_INTERVAL_SECONDS", 0.01):
            self.ottla.consume("t", handle, group="g", stop=self.stop)
        self.assertEqual(self.commits()[0], self.FIRST_EVENT)
