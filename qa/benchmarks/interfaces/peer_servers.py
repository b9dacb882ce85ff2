"""The servers of other systems, which start when a load first needs them."""

import contextlib
import functools
import os
import shutil
import signal
import socket
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from meter import Command, LoadFailed, running, shell

NGINX_CONFIG = """
load_module /usr/lib/nginx/modules/ngx_http_echo_module.so;
daemon off; master_process off; pid {directory}/nginx.pid; error_log stderr;
events {{ worker_connections 4000; }}
http {{
  access_log off; keepalive_requests 100000000; client_body_buffer_size 64k; client_body_temp_path {directory}/nginx;
  server {{
    listen 127.0.0.1:{port} backlog=4000;
    location /fast {{ return 200; }}
    location /50ms {{ echo_read_request_body; echo_sleep 0.05; echo ok; }}
    location /status {{ stub_status; }}
  }}
}}
"""


@dataclass(frozen=True)
class PeerServer:
    pid: int
    port: int


class PeerServers:
    def __init__(self, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self._directory = directory
        self._cleanup = cleanup

    @functools.cached_property
    def nginx(self) -> PeerServer:
        """The endpoint of webhooks."""

        def command(port: int) -> Command:
            config = self._directory / "nginx.conf"
            config.write_text(NGINX_CONFIG.format(directory=self._directory, port=port))
            return ["nginx", "-e", "stderr", "-c", config]

        return self._start(command)

    @functools.cached_property
    def redis(self) -> PeerServer:
        """Fsyncs each write."""
        durability = ["--save", "", "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0]
        return self._start(lambda port: ["redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", self._directory, *durability])

    @functools.cached_property
    def postgres(self) -> PeerServer:
        """PostgreSQL does not run as root, so its directory must be one that another user can reach."""
        directory = self._cleanup.enter_context(tempfile.TemporaryDirectory())
        as_user = "setpriv --reuid nobody --regid nogroup --clear-groups" if os.geteuid() == 0 else ""
        if as_user:
            shutil.chown(directory, "nobody")
        shell(f"cd /; {as_user} initdb --no-sync -A trust -U bench {directory}")
        command = [*as_user.split(), "postgres", "-D", directory, "-h", "127.0.0.1", "-k", ""]
        return self._start(lambda port: [*command, "-p", port], signal.SIGINT)

    def _start(self, command: Callable[[int], Command], stop: signal.Signals = signal.SIGTERM) -> PeerServer:
        with socket.create_server(("127.0.0.1", 0)) as unused:
            port = unused.getsockname()[1]
        log = self._directory / f"{port}.log"
        child = self._cleanup.enter_context(running(command(port), self._cleanup.enter_context(log.open("wb")), stop))
        while child.poll() is None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
                time.sleep(1)  # PostgreSQL listens before it is ready.
                return PeerServer(child.pid, port)
            time.sleep(0.1)
        raise LoadFailed(f"a peer's server has not started: {log.read_text()[-300:]}")
