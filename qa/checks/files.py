"""The comparisons of `qa/checks/files`, which starts the server. Writes its files to the working directory."""

import contextlib
import csv
import gzip
import http.client
import itertools
import json
import os
import re
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any

import pandas as pd

URL = os.environ["OTTLA_URL"]
CONTENT_TYPES = {"ndjson": "application/x-ndjson", "json": "application/json", "csv": "text/csv"}

Row = dict[str, object]


def post(path: str, body: bytes, headers: dict[str, str] | None = None) -> None:
    urllib.request.urlopen(urllib.request.Request(URL + path, body, headers or {})).close()


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def query(sql: str) -> list[Row]:
    rows: list[Row] = json.loads(output_of("duckdb", "-json", "-c", sql))
    return rows


def expect(expected: object, actual: object, subject: str) -> None:
    if expected != actual:
        sys.exit(f"{subject} differs from the sample")


def write_formats(sample: Path, rows: list[Row]) -> list[Path]:
    """Returns the sample as NDJSON, an indented array, an indented sequence and CSV, each also gzipped."""
    files = [Path(f"{sample.stem}{suffix}") for suffix in (".ndjson", "-array.json", "-sequence.json", ".csv")]
    files[0].write_bytes(sample.read_bytes())
    files[1].write_text(json.dumps(rows, indent=2))
    files[2].write_text("\n".join(json.dumps(row, indent=2) for row in rows))
    with files[3].open("w", newline="", encoding="utf-8-sig") as out:
        writer = csv.DictWriter(out, rows[0])
        writer.writeheader()
        writer.writerows(rows)
    for file in files:
        Path(f"{file}.gz").write_bytes(gzip.compress(file.read_bytes()))
    return files + [Path(f"{file}.gz") for file in files]


def import_file(file: Path, tool: str, types: str) -> str:
    """Returns the new topic."""
    topic, extension = f"{tool}-{file}".replace(".", "-"), file.suffixes[0][1:]
    post("/topic", json.dumps({"name": topic, "partitions": 1}).encode())
    if tool == "cli":
        output_of("ottla", "produce", topic, str(file), *(["--types", types] if extension == "csv" else []))
    else:
        headers = {"Content-Type": CONTENT_TYPES[extension], "Content-Encoding": "gzip" if file.suffix == ".gz" else "identity"}
        post(f"/import?topic={topic}" + (f"&types={types}" if extension == "csv" else ""), file.read_bytes(), headers)
    return topic


def check_exports(topic: str, sample: Path, rows: list[Row]) -> None:
    columns = ",".join(f"/{name}" for name in rows[0])
    url = f"{URL}/export?topic={topic}"
    expect(rows, pd.read_csv(f"{url}&format=csv&columns={columns}", float_precision="round_trip").to_dict("records"), "pandas' CSV")
    expect(len(rows), len(pd.read_csv(f"{url}&format=csv")), "pandas' count of whole events")
    for name, parameters, options in (
        ("out.ndjson", "", ["--json"]),
        ("events.csv", "&format=csv", ["--csv"]),
        ("out.csv", f"&format=csv&columns={columns}", ["--csv", "--columns", columns]),
    ):
        urllib.request.urlretrieve(url + parameters, name)
        expect(Path(name).read_text(), output_of("ottla", "consume", topic, *options), f"the CLI's {name}")
        expect([{"n": len(rows)}], query(f"select count(*) as n from '{name}'"), f"DuckDB's count of {name}")
    for exported in "select unnest(value) from 'out.ndjson'", "from 'out.csv'":
        expect([{"n": 0}], query(f"select count(*) as n from (({exported}) except all (from '{sample}'))"), f"DuckDB's {exported}")


def expect_rejected(file: Path, content: bytes) -> None:
    file.write_bytes(content)
    if subprocess.run(["duckdb", "-c", f"select count(*) from '{file}'"], check=False, capture_output=True).returncode == 0:
        sys.exit(f"DuckDB has accepted {file}")
    with contextlib.suppress(ValueError):
        pd.read_csv(file) if file.suffix == ".csv" else pd.read_json(file, lines=True)
        sys.exit(f"pandas has accepted {file}")


def check_cut_short(extension: str) -> None:
    """Stops the CLI, and deletes a topic, during an export that exceeds all buffers. DuckDB is lenient with its few rows."""
    Path("cut.json").write_text(json.dumps(["x" * 10_000] * 5_000))
    topic = import_file(Path("cut.json"), "http", "")
    if extension == "csv":
        with subprocess.Popen(["ottla", "consume", topic, "--csv"], stdout=subprocess.PIPE, bufsize=0) as cli:
            start = cli.stdout.read(1) if cli.stdout else b""
            cli.terminate()
            expect_rejected(Path("cut-cli.csv"), start + cli.communicate()[0])
    with urllib.request.urlopen(f"{URL}/export?topic={topic}&format={extension}") as response:
        urllib.request.urlopen(urllib.request.Request(f"{URL}/topic/{topic}", method="DELETE")).close()
        try:
            response.read()
            sys.exit("an export that was cut short has not been aborted")
        except http.client.IncompleteRead as aborted:
            expect_rejected(Path(f"cut-http.{extension}"), aborted.partial)


def check_guide() -> None:
    """Runs the guide's commands, and then its examples for pandas and DuckDB."""
    guide = (Path(__file__).parents[2] / "docs/events/files.md").read_text().replace("localhost:8080", URL.removeprefix("http://"))
    names: dict[str, Any] = {"pandas": pd}
    totals: list[Row] = []
    for language, code in re.findall(r"```(\w*)\n(.*?)```", guide, re.DOTALL):
        if language == "":
            output_of("bash", "-ec", code)
        elif language == "python":
            exec(code, names)  # noqa: S102 - the guide's own example
        elif language == "sql":
            totals = query(code)
    expect(["Bern", "Graz"], list(names["receipts"]["key"]), "the guide's data frame")
    expect([("Graz", 7)], [(row["shop"], float(str(row["total"]))) for row in totals], "the guide's query")


def main() -> None:
    check_guide()
    check_cut_short("csv")
    check_cut_short("ndjson")
    for sample in map(Path, sys.argv[1:]):
        rows: list[Row] = [json.loads(line) for line in sample.read_text().splitlines()]
        types = ",".join(f"{name}:number" for name, value in rows[0].items() if not isinstance(value, str))
        for file, tool in itertools.product(write_formats(sample, rows), ("http", "cli")):
            topic = import_file(file, tool, types)
            expect(rows, list(pd.read_json(f"{URL}/export?topic={topic}", lines=True, precise_float=True)["value"]), topic)
        check_exports(topic, sample, rows)
        print(f"{sample.name}: {len(rows)} rows went in as each format, and DuckDB and pandas have read them")


main()
