"""The rows of the benchmark. Each is named FEATURE/INTERFACE/INPUT, and has Ottla's load and those of its peers."""

import itertools
from collections.abc import Callable
from dataclasses import dataclass
from typing import Concatenate, ParamSpec

import inputs
from job_loads import apply_manifest, create_topics, deliver, post_with_wrk, serve_customers, work, work_in_peer
from log_loads import (
    delay,
    export_file,
    import_file,
    publish,
    publish_burst,
    publish_file,
    read,
    read_to_file,
    run_command,
    scan_file,
    scan_topic,
    tail,
    transact,
)
from meter import Result
from testbed import Testbed

Load = Callable[[Testbed], Result]
P = ParamSpec("P")


@dataclass(frozen=True)
class Row:
    load: Load
    peers: dict[str, Load]


ROWS: dict[str, Row] = {}
KAFKA_CLIENTS = {"node": "kafkajs", "python": "confluent", "asyncio": "confluent", "java": "kafka-java"}


def load(function: Callable[Concatenate[Testbed, P], Result], *arguments: P.args, **options: P.kwargs) -> Load:
    return lambda testbed: function(testbed, *arguments, **options)


def add_publishing(size: str) -> None:
    for tool in "curl", "cli":
        ROWS[f"publish/{tool}/{size}"] = Row(load(publish_file, tool, size), {"kcat": load(publish_file, "kcat", size)})
    for library, peer in KAFKA_CLIENTS.items():
        peers = {peer: load(publish, peer, "produce", size)}
        ROWS[f"publish/{library}/{size}"] = Row(load(publish, library, "produce", size), peers)
        if library in ("python", "asyncio"):
            ROWS[f"publish/{library}-many/{size}"] = Row(load(publish, library, "produce-many", size), peers)
        for callers in 1, 64:
            peers = {peer: load(publish, peer, "awaited", size, callers)}
            ROWS[f"awaited/{library}-{callers}/{size}"] = Row(load(publish, library, "awaited", size, callers), peers)
    for library, callers in ("node", 1), ("node", 64), ("python", 1), ("java", 1):
        peers = {KAFKA_CLIENTS[library]: load(transact, KAFKA_CLIENTS[library], size, callers)}
        ROWS[f"transactions/{library}-{callers}/{size}"] = Row(load(transact, library, size, callers), peers)


def add_reading(size: str) -> None:
    for tool in "cli", "cli-group", "ndjson", "sse":
        peers = {peer: load(read_to_file, peer, size) for peer in ("kcat", "kcat-tuned")}
        ROWS[f"read/{tool}/{size}"] = Row(load(read_to_file, tool, size), peers)
    for library, peer in KAFKA_CLIENTS.items():
        peers = {name: load(read, name, "consume", size) for name in ([peer, "confluent-tuned"] if peer == "confluent" else [peer])}
        ROWS[f"read/{library}/{size}"] = Row(load(read, library, "consume", size), peers)
        if library == "java":
            for mode in "run", "batches", "manual-commit":
                ROWS[f"read/java-{mode}/{size}"] = Row(load(read, library, mode, size), {peer: load(read, peer, mode, size)})
        else:
            ROWS[f"read/{library}-stream/{size}"] = Row(load(read, library, "stream", size), peers)
            ROWS[f"read/{library}-batches/{size}"] = Row(load(read, library, "batches", size), {peer: load(read, peer, "batches", size)})
    peers = {"kafka-java": load(read, "kafka-java", "streams", size, 100)}
    ROWS[f"streams/backlog/{size}"] = Row(load(read, "node", "streams", size, 100), peers)


def add_scans(size: str) -> None:
    ROWS[f"scan/text/{size}"] = Row(load(scan_topic, "search", "text", size), {"grep": load(scan_file, "grep", size)})
    for route in "search", "read":
        peers = {tool: load(scan_file, tool, size) for tool in ("duckdb", "duckdb-gzip", "jq")}
        ROWS[f"scan/{route}-filter/{size}"] = Row(load(scan_topic, route, "filter", size), peers)


def add_jobs(size: str) -> None:
    for library, concurrency, order in itertools.product((*KAFKA_CLIENTS, "cli"), (1, 16, 128), ("none", "key")):
        names = {"cli": ["xargs"], "node": ["bullmq", "pg-boss"]}.get(library, ["bullmq"])
        peers = {peer: load(work_in_peer, peer, size, concurrency) for peer in names}
        feature = "jobs" if order == "none" else "jobs-by-key"
        ROWS[f"{feature}/{library}-{concurrency}/{size}"] = Row(load(work, library, size, concurrency, order), peers)
    for path in "fast", "50ms":
        peers = {f"wrk-{connections}": load(post_with_wrk, path, size, connections) for connections in (10, 128)}
        ROWS[f"webhook/{path}/{size}"] = Row(load(deliver, path, size, {}), peers)
        ROWS[f"webhook-128/{path}/{size}"] = Row(load(deliver, path, size, {"max_in_flight": 128}), peers)
        ROWS[f"webhook-by-key/{path}/{size}"] = Row(load(deliver, path, size, {"order": "key"}), peers)


def add_options() -> None:
    """The peer of a row with a schema, ids or gzip is the same load without."""
    upload, stream = load(publish_file, "curl", "225"), load(read_to_file, "ndjson", "225", None, 0.5)
    for schema in "avro", "json":
        ROWS[f"{schema}/curl/225"] = Row(load(publish_file, "curl", "225", schema), {"no schema": upload})
        peers = {"no schema": load(publish, "java", "produce", "225")}
        ROWS[f"{schema}/java/225"] = Row(load(publish, "java", "produce", "225", 1, schema), peers)
    ROWS["avro/ndjson/225"] = Row(load(read_to_file, "ndjson", "225", "avro", 0.5), {"no schema": stream})

    for tool in "curl", "cli":
        peers = {"no ids": load(publish_file, tool, "225", fraction=0.05)}
        ROWS[f"ids/{tool}/225"] = Row(load(publish_file, tool, "225", fraction=0.05, ids=True), peers)
    for library in KAFKA_CLIENTS:
        ROWS[f"ids/{library}/225"] = Row(load(publish_burst, library, "produce-ids"), {"no ids": load(publish_burst, library, "produce")})
    peers = {"no ids": load(publish, "node", "awaited", "225", 64)}
    ROWS["ids/awaited/225"] = Row(load(publish, "node", "awaited-ids", "225", 64), peers)
    ROWS["ids/sustained/225"] = Row(load(publish_file, "curl", "225", fraction=0.1, ids=True), {"no ids": upload})

    codecs = "none", "lz4", "zstd"
    ROWS["gzip/curl/225"] = Row(upload, {codec: load(publish_file, "curl", "225", codec) for codec in codecs})
    ROWS["gzip/ndjson/225"] = Row(stream, {codec: load(read_to_file, "ndjson", "225", codec, 0.5) for codec in codecs})
    for query in "text", "filter":
        peers = {codec: load(scan_topic, "search", query, "225", codec) for codec in codecs}
        ROWS[f"gzip/{query}/225"] = Row(load(scan_topic, "search", query, "225"), peers)


def add_files(size: str) -> None:
    """The peer of the CLI is curl, and that of another format is NDJSON."""
    for feature, function, extensions in ("import", import_file, ("json", "csv")), ("export", export_file, ("csv",)):
        with_curl = load(function, "curl", size, "ndjson")
        ROWS[f"{feature}/cli-ndjson/{size}"] = Row(load(function, "cli", size, "ndjson"), {"curl": with_curl})
        for tool, extension in itertools.product(("curl", "cli"), extensions):
            peers = {"ndjson": load(function, tool, size, "ndjson")}
            ROWS[f"{feature}/{tool}-{extension}/{size}"] = Row(load(function, tool, size, extension), peers)


def add_others() -> None:
    for library, peer in (KAFKA_CLIENTS | {"cli": "kcat"}).items():
        ROWS[f"delay/{library}/single"] = Row(load(delay, library), {peer: load(delay, peer)})
    ROWS["streams/live/225"] = Row(load(tail, "node"), {"kafka-java": load(tail, "kafka-java")})
    for kind, customers in ("filtered", inputs.CUSTOMERS), ("unfiltered", 1000):
        creation, delivery = (load(serve_customers, step, customers, kind == "filtered") for step in ("create", "deliver"))
        ROWS[f"webhooks/create/{customers}-{kind}"] = Row(creation, {"topics": load(create_topics, 50)})
        ROWS[f"webhooks/manifest/{customers}-{kind}"] = Row(load(apply_manifest, customers, kind == "filtered"), {})
        ROWS[f"webhooks/deliver/{customers}-{kind}"] = Row(delivery, {"wrk-128": load(post_with_wrk, "fast", "225", 128)})
    listings = {"kcat": load(run_command, "kcat -L -b {kafka}"), "curl": load(run_command, "curl -sf {url}/topic")}
    ROWS["command/list/single"] = Row(load(run_command, "{cli} topic list"), listings)
    publishers = {
        "kcat": load(run_command, "echo 1 | kcat -P -b {kafka} -t {topic}"),
        "curl": load(run_command, """curl -sf {url}/events -d '{{"topic":"{topic}","value":1}}'"""),
    }
    ROWS["command/publish/single"] = Row(load(run_command, "echo 1 | {cli} produce {topic}"), publishers)


for add_feature in add_publishing, add_reading, add_scans, add_jobs:
    for input_name in inputs.NAMES:
        add_feature(input_name)
add_files("90")
add_files("225")
add_options()
add_others()
