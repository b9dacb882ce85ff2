"""The default server of one checkout, with its CLI and libraries."""

import contextlib
import functools
import itertools
import json
import os
import re
import signal
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from inputs import VALUE, Inputs
from meter import Command, LoadFailed, Meter, running, shell
from peer_servers import PeerServers

CLIENTS = Path(__file__).resolve().parent / "clients"
JAVA_LIBRARIES = ("java", "kafka-java")
PYTHON_LIBRARIES = ("python", "asyncio", "confluent", "confluent-tuned")
JARS = ("ottla-client", "jackson-core-3", "kafka-clients", "slf4j-api", "lz4")


@dataclass(frozen=True)
class Timing:
    """In seconds."""

    warm_up: float
    measured: float


@dataclass
class Testbed:
    checkout: Path
    directory: Path
    inputs: Inputs
    timing: Timing
    peers: PeerServers
    pid: int
    url: str

    def __post_init__(self) -> None:
        self._numbers = itertools.count()
        self._backlogs: dict[tuple[object, ...], str] = {}

    @classmethod
    @contextlib.contextmanager
    def open(cls, checkout: Path, directory: Path, inputs: Inputs, timing: Timing, peers: PeerServers) -> Iterator["Testbed"]:
        """Builds what is missing, starts the server, and warms up its uploads and reads."""
        directory.mkdir()
        shell(f"cd {checkout} && ./ottla topic --help && build/start-up-cache")
        shell(f"cd {checkout}/clients/node && npm pack --pack-destination {directory}")
        log = directory / "server.log"
        command = [checkout / "ottla", "serve", "--port", 0, "--kafka-port", 0, "--data-dir", directory / "data"]
        with log.open("wb") as output, running(command, output, signal.SIGTERM) as server:
            while not (ready := re.search(r"^Ottla is ready at (\S+)", log.read_text(), re.MULTILINE)):
                if server.poll() is not None:
                    sys.exit(log.read_text())
                time.sleep(0.1)
            testbed = cls(checkout, directory, inputs, timing, peers, server.pid, ready[1])
            topic, cursor = testbed.backlog("225", 0.25), ""
            while (page := testbed.api("GET", f"/events?topic={topic}&partition=all&max_events=2000{cursor}"))["events"]:
                cursor = f"&cursor={page['cursor']}"
            yield testbed

    @property
    def cli(self) -> str:
        return f"env OTTLA_URL={self.url} {self.checkout}/ottla"

    @functools.cached_property
    def kafka(self) -> str:
        return f"127.0.0.1:{self.api('GET', '/cluster/main')['brokers'][0]['kafka_port']}"

    def meter(self, library: str = "") -> Meter:
        return Meter(self.pid, self.timing.warm_up * (4 if library in JAVA_LIBRARIES else 1), self.timing.measured)

    def new_name(self) -> str:
        return f"n{next(self._numbers)}"

    def api(self, method: str, path: str, body: object = None) -> Any:
        request = urllib.request.Request(self.url + path, None if body is None else json.dumps(body).encode(), method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise LoadFailed(f"{method} {path}: {error.read()[:300]!r}") from None

    @contextlib.contextmanager
    def temporary(self, kind: str, **settings: object) -> Iterator[str]:
        """Creates a topic, queue or webhook, and deletes it afterwards."""
        name = self.api("POST", f"/{kind}", {"name": self.new_name(), **settings})["name"]
        try:
            yield name
        finally:
            self.api("DELETE", f"/{kind}/{name}?force=true")

    def topic_settings(self, variant: str | None) -> dict[str, object]:
        """Returns the settings of a new topic. The variant is a codec, or the format of a schema for earthquakes."""
        name = self.new_name()
        settings: dict[str, object] = {"name": name, "partitions": 3}
        if variant not in ("avro", "json"):
            return settings | ({"compression": variant} if variant else {})
        is_text = {field: isinstance(value, str) for field, value in json.loads(self.inputs.values["225"][0]).items()}
        fields = [{"name": field, "type": ["string" if text else "double", "null"]} for field, text in is_text.items()]
        properties = {field: {"type": ["string" if text else "number", "null"]} for field, text in is_text.items()}
        schemas = {
            "avro": {"type": "record", "name": "Quake", "fields": fields},
            "json": {"type": "object", "properties": properties, "required": list(is_text)},
        }
        version = {"schemaType": variant.upper(), "schema": json.dumps(schemas[variant])}
        self.api("POST", f"/registry/main/subjects/{name}-value/versions", version)
        return settings | {"schema_validation": "framed" if variant == "avro" else "plain"}

    def backlog(self, size: str, fraction: float = 1, variant: str | None = None, line_format: str = VALUE) -> str:
        """Returns a topic with events, which is kept for later rows."""
        key = size, fraction, variant, line_format
        if key not in self._backlogs:
            topic = self.api("POST", "/topic", self.topic_settings(variant))["name"]
            shell(self.upload(topic, self.inputs.file(size, self.inputs.count(size, fraction), line_format), line_format))
            os.sync()
            self._backlogs[key] = topic
        return self._backlogs[key]

    def upload(self, topic: str, file: Path, line_format: str = VALUE) -> str:
        """Returns a command that uploads a file."""
        url = f"{self.url}/events?topic={topic}{'&lines=value' if line_format == VALUE else ''}"
        return f"curl -sS --fail-with-body -X POST '{url}' -H 'Content-Type: application/x-ndjson' -T {file} >&2"

    def stored(self, topic: str) -> int:
        return sum(partition["end_offset"] for partition in self.api("GET", f"/topic/{topic}")["partition_details"])

    def client(self, library: str, mode: str, topic: str, size: str, concurrency: int = 1, total: int = 50_000_000) -> Command:
        """Returns the command of a program in `clients`."""
        environment = [f"OTTLA_URL={self.url}", f"KAFKA={self.kafka}", f"CLIENTS={self.checkout}/clients"]
        program: Command
        if library in JAVA_LIBRARIES:
            program = ["java", "-Xmx1g", "-Dslf4j.internal.verbosity=ERROR", "-cp", self._class_path, "Load"]
        elif library in PYTHON_LIBRARIES:
            program = [f"PYTHONPATH={self.checkout}/clients/python", sys.executable, "-B", CLIENTS / "load.py"]
        else:
            program = ["KAFKAJS_NO_PARTITIONER_WARNING=1", "node", "--no-warnings", CLIENTS / "load.mjs"]
        return ["env", *environment, *program, library, mode, topic, self.inputs.file(size), concurrency, total]

    @functools.cached_property
    def _class_path(self) -> str:
        """Compiles against the current library, so that with an older one only the loads fail that it has no methods for."""
        shell(f"javac -cp {jars_of(Path.cwd())} -d {self.directory} {CLIENTS}/Load.java")
        return f"{self.directory}:{jars_of(self.checkout)}"


def jars_of(checkout: Path) -> str:
    return ":".join(str(jar) for name in JARS for jar in checkout.glob(f"cli/target/lib/{name}*"))
