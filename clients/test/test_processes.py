"""Tests the Python clients in forks, at exit, under gunicorn and gevent, and behind tinyproxy. qa/checks/libraries runs this file."""

import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import textwrap
import unittest
from contextlib import suppress
from pathlib import Path
from urllib.request import urlopen

from stub_server import NO_RESPONSE, TIMEOUT, Reply, StubServer, event, problem

GEVENT = "from gevent import monkey; monkey.patch_all()\n"
PRELUDE = """
import asyncio, atexit, gc, multiprocessing, os, signal, sys, threading
from ottla import AsyncOttla, Ottla
URL = os.environ["URL"]
ottla = Ottla(URL)

def in_child(run):
    if not (child := os.fork()):
        run()
        gc.collect()
        sys.exit()
    assert os.waitpid(child, 0)[1] == 0
"""


class ProcessTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.server = self.enterContext(StubServer())
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # A host name must be resolved, which needs a thread.
        self.environment = os.environ | {"URL": f"http://localhost:{self.server.server_port}"}

    def start(self, *command, **options):
        process = self.enterContext(
            subprocess.Popen(command, cwd=self.directory, env=self.environment, start_new_session=True, text=True, **options)
        )
        self.addCleanup(self.kill, process)
        return process

    def kill(self, process):
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)

    def run_program(self, code, first_line=""):
        """Returns the program's standard error."""
        source = first_line + PRELUDE + textwrap.dedent(code)
        process = self.start(sys.executable, "-W", "ignore::DeprecationWarning", "-c", source, stderr=subprocess.PIPE)
        errors = process.communicate(timeout=TIMEOUT)[1]
        self.assertEqual(process.returncode, 0, errors)
        return errors

    def assert_stores(self, values, code, first_line=""):
        self.server.values.clear()
        self.assertEqual(self.run_program(code, first_line), "")
        self.assertCountEqual(self.server.values, values)

    def test_child_neither_repeats_nor_loses_buffered_events(self):
        code = """
            producer = ottla.producer("t", linger=3600)
            producer.send("before")
            ottla.publish("t", "published")  # gevent reports an error of its own if a fork directly follows the start of a thread.
            in_child(lambda: (producer.send("child"), producer.flush()))
            producer.send("after")
            producer.flush()
        """
        for first_line in "", GEVENT:
            self.assert_stores(["before", "published", "child", "after"], code, first_line)

    def test_child_leaves_the_requests_in_flight_to_its_parent(self):
        def hold_first_event(request):
            if request.path == "/arrived":
                self.server.until(lambda: self.server.requests_to("/events"))
                return {"arrived": True}
            if request.body["events"][0]["value"] == "in flight":
                self.server.until(lambda: "child has exited" in self.server.values)

        self.server.respond = hold_first_event
        code = """
            producer = ottla.producer("t", linger=0)
            producer.send("in flight")
            ottla.request("GET", "/arrived")
            producer.send("waiting")
            in_child(lambda: (producer.send("child").result(), ottla.close()))
            ottla.publish("t", "child has exited")
            producer.flush()
        """
        for first_line in "", GEVENT:
            self.server.requests.clear()
            self.assert_stores(["in flight", "waiting", "child", "child has exited"], code, first_line)

    def test_child_works_whatever_other_threads_do_at_the_fork(self):
        code = """
            ottla = Ottla(URL, token=lambda: "token")
            producer, forked = ottla.producer("t", buffer_bytes=2000), threading.Event()

            def keep_calling(call):
                while not forked.is_set():
                    call()

            for call in lambda: producer.send("parent"), lambda: ottla.publish("t", "parent"):
                threading.Thread(target=keep_calling, args=[call]).start()
            for n in range(10):
                in_child(lambda: (producer.send(n), ottla.publish("t", n)))
            forked.set()
        """
        self.assertEqual(self.run_program(code), "")
        self.assertCountEqual([value for value in self.server.values if value != "parent"], [*range(10)] * 2)

    def test_child_of_a_running_event_loop_uses_the_asyncio_client(self):
        code = """
            ottla = AsyncOttla(URL)
            producer = ottla.producer("t", linger=3600)

            async def child():
                await ottla.publish("t", "published")
                await producer.send("sent")
                await producer.flush()

            async def parent():
                await ottla.publish("t", "before")
                receipt = await producer.send("buffered")
                process = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(child()))
                process.start()
                process.join()
                await producer.flush()
                await receipt

            asyncio.run(parent())
        """
        self.assert_stores(["before", "buffered", "published", "sent"], code)

    def test_child_of_a_handler_exits_without_a_request(self):
        def respond(request):
            if request.method == "DELETE":
                return Reply(204)
            events = [] if "accept" in (request.body or {}) else [event(0, lease="lease", delivery=1)]
            membership = {"consumer_id": 1, "assignment": [{"topic": "t", "partition": 0}], "revoking": []}
            return {"cluster": "main", "events": events, "cursor": "c", "committed": True, "lost": [], "lease_ms": 600_000} | membership

        self.server.respond = respond
        code = """
            import selectors
            stop = threading.Event()

            def handle(event):
                stop.set()
                in_child(lambda: None)

            async def handle_async(event):
                handle(event)

            def run(coroutine):
                # A child would remove its parent's sockets from an epoll instance.
                with asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selectors.SelectSelector())) as runner:
                    runner.run(coroutine)

            CALL
        """
        for call, leaves in [
            ('ottla.work("q", handle, stop=stop)', 0),
            ('ottla.work("q", handle, stop=stop, concurrency=2)', 0),
            ('ottla.consume("t", handle, group="g", stop=stop)', 1),
            ('run(AsyncOttla(URL).work("q", handle_async, stop=stop))', 0),
            ('run(AsyncOttla(URL).consume("t", handle_async, group="g", stop=stop))', 1),
        ]:
            with self.subTest(call):
                self.server.requests.clear()
                self.run_program(code.replace("CALL", call))
                self.assertEqual([request.method for request in self.server.requests].count("DELETE"), leaves)

    def test_stores_buffered_events_at_exit(self):
        for code in [
            'ottla.producer("t", linger=0.2).send(1)',
            'asyncio.run(AsyncOttla(URL).producer("t", linger=0.2).send(1))',
            'multiprocessing.get_context("fork").Process(target=lambda: ottla.producer("t", linger=0.2).send(1)).start()',
            'producer = ottla.producer("t"); atexit.register(producer.flush); producer.send(1)',
            'atexit.register(ottla.publish, "t", 1)',
            'atexit.register(ottla.producer("t", linger=3600).send, 1)',
            'atexit.register(lambda: asyncio.run(AsyncOttla(URL).producer("t", linger=3600).send(1)))',
        ]:
            with self.subTest(code):
                self.assert_stores([1], code)
        self.assert_stores([1], 'ottla.producer("t", linger=0.2).send(1)', GEVENT)

    def test_reports_a_failed_send_at_which_nobody_looks(self):
        self.server.respond = lambda request: problem(404, "topic_not_found")
        errors = self.run_program('producer = ottla.producer("t"); [producer.send(n) for n in range(100)]')
        self.assertEqual(len([line for line in errors.splitlines() if "topic_not_found" in line]), 1, errors)

    def test_exits_after_a_cancelled_publish(self):
        self.server.respond = lambda request: NO_RESPONSE
        code = """
            async def main():
                await asyncio.wait([asyncio.create_task(AsyncOttla(URL, timeout=3600).publish("t", 1))], timeout=0.2)

            asyncio.run(main())
        """
        self.assert_stores([], code)

    def test_exits_after_the_timeout_of_a_close(self):
        self.server.respond = lambda request: NO_RESPONSE
        code = """
            async def main():
                producer = AsyncOttla(URL, timeout=3600).producer("t")
                await producer.send(1)
                await asyncio.gather(producer.close(timeout=0.1), return_exceptions=True)

            asyncio.run(main())
        """
        self.assertIn("closed", self.run_program(code))

    def test_lets_a_root_log_handler_send_at_the_debug_level(self):
        code = """
            import logging
            producer, handler = ottla.producer("t"), logging.Handler()
            handler.emit = lambda record: producer.send(record.getMessage())
            logging.basicConfig(level=logging.DEBUG, handlers=[handler])
            logging.info("logged")
        """
        self.environment["PYTHONASYNCIODEBUG"] = "1"
        self.assert_stores(["logged"], code)

    def test_refuses_a_blocking_call_on_the_io_thread(self):
        code = """
            from ottla._loop import run_blocking

            async def finalizer():
                ottla.publish("t", 1)

            try:
                run_blocking(finalizer())
            except RuntimeError as error:
                print(error, file=sys.stderr)
        """
        self.assertRegex(self.run_program(code), "^A blocking call.*$")

    def test_lets_a_signal_handler_publish_and_flush_while_its_thread_sends(self):
        code = """
            producer, handled = ottla.producer("t", buffer_bytes=20_000), []

            def on_alarm(*_):
                ottla.publish("t", "signal")
                producer.flush()
                handled.append(True)

            signal.signal(signal.SIGALRM, on_alarm)
            for count in range(30):
                signal.setitimer(signal.ITIMER_REAL, 0.001)
                while len(handled) == count:
                    producer.send("main")
        """
        self.assertEqual(self.run_program(code), "")
        self.assertEqual(self.server.values.count("signal"), 30)

    def test_shows_greenlets_no_running_event_loop(self):
        code = """
            import gevent

            def publish(value):
                ottla.publish("t", value)
                assert asyncio._get_running_loop() is None  # Django checks this before each query.

            gevent.joinall([gevent.spawn(publish, n) for n in range(20)], raise_error=True)
            assert asyncio._get_running_loop() is None
        """
        self.assert_stores(range(20), code, GEVENT)

    def test_commits_under_gevent_while_handlers_never_wait(self):
        def respond(request):
            page = {"cluster": "main", "events": [event(n) for n in range(1000)], "cursor": "c", "committed": True}
            if request.path == "/offset":
                (self.directory / "committed").touch()
            return Reply(204) if request.method == "DELETE" else page | {"consumer_id": 1, "assignment": [{"partition": 0}], "revoking": []}

        self.server.respond = respond
        code = """
            import time
            from ottla import _consumer
            _consumer._COMMIT_INTERVAL_SECONDS, stop = 0.01, threading.Event()

            def handle(event):
                ends_at = time.monotonic() + 0.02
                while time.monotonic() < ends_at:
                    if os.path.exists("committed"):
                        return stop.set()

            ottla.consume("t", handle, group="g", stop=stop)
        """
        self.assertEqual(self.run_program(code, GEVENT), "")
        self.assertIn("offsets", self.server.requests_to("/offset")[0].body)

    def test_continues_a_stream_in_a_child_and_exits_while_it_is_open(self):
        def respond(request):
            offset = int(request.path.partition("cursor=")[2].partition("&")[0] or 0)
            return {"cluster": "main", "events": [event(offset)], "cursor": str(offset + 1)} if offset < 2 else NO_RESPONSE

        self.server.respond = respond
        code = """
            stream = ottla.stream("t")
            next(stream)
            in_child(lambda: sys.exit(next(stream).offset != 1))
            assert next(stream).offset == 1
        """
        self.assertEqual(self.run_program(code), "")

    def test_stores_the_events_of_an_application_that_gunicorn_preloads(self):
        application = """
            producer = ottla.producer("t", linger=0.2)
            producer.send("imported")

            def application(environment, start_response):
                producer.send(environment["PATH_INFO"])
                start_response("204 No Content", [])
                return []
        """
        (self.directory / "site_under_test.py").write_text(PRELUDE + textwrap.dedent(application))
        self.environment["PYTHONWARNINGS"] = "ignore:Monkey-patching ssl"
        for worker_class in "sync", "gthread", "gevent":
            with self.subTest(worker_class), socket.create_server(("127.0.0.1", 0)) as listener:
                self.server.values.clear()
                options = f"--preload --workers 2 --worker-class {worker_class} --bind fd://{listener.fileno()} --log-level error"
                gunicorn = self.start(sys.executable, "-m", "gunicorn", *options.split(), "site_under_test", pass_fds=[listener.fileno()])

                paths = [f"/{n}" for n in range(20)]
                for path in paths:
                    urlopen(f"http://127.0.0.1:{listener.getsockname()[1]}{path}", timeout=TIMEOUT).close()

                self.server.until(lambda: {"imported", *paths} <= set(self.server.values))
                self.kill(gunicorn)
                self.assertCountEqual(self.server.values, ["imported", *paths])

    def test_reaches_http_and_https_through_tinyproxy(self):
        # On Linux, this address reaches the loopback interface, but the client does not know that.
        host = "0.0.0.0"
        request = f"req -x509 -newkey rsa:2048 -nodes -subj /CN=stub -addext subjectAltName=IP:{host} -keyout key.pem -out cert.pem"
        subprocess.run(["openssl", *request.split()], cwd=self.directory, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.directory / "cert.pem", self.directory / "key.pem")
        secure = self.enterContext(StubServer(tls))
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        settings = [f"Port {port}", "Listen 127.0.0.1", "Timeout 60", "BasicAuth ada secret", 'LogFile "proxy.log"']
        (self.directory / "proxy.conf").write_text("\n".join(settings) + "\n")
        self.start("tinyproxy", "-d", "-c", "proxy.conf")
        self.environment = {name: value for name, value in self.environment.items() if not name.lower().endswith("_proxy")}
        self.environment |= {name: f"http://ada:secret@127.0.0.1:{port}" for name in ("HTTP_PROXY", "HTTPS_PROXY")}

        # The client's retries wait for the proxy's start.
        self.run_program(f"""
            import ssl
            Ottla("http://{host}:{self.server.server_port}").publish("t", 1)
            Ottla("https://{host}:{secure.server_port}", tls=ssl.create_default_context(cafile="cert.pem")).publish("t", 2)
        """)

        self.assertEqual([self.server.values, secure.values], [[1], [2]])
        self.assertIn("tinyproxy", self.server.requests[0].headers.get("Via", ""))
        self.assertIn(f"CONNECT {host}:{secure.server_port}", (self.directory / "proxy.log").read_text())
        self.assertNotIn("Proxy-Authorization", secure.requests[0].headers)
