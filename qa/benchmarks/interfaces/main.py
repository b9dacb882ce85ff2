"""Runs the selected rows, and prints Ottla's result beside those of its peers."""

import argparse
import contextlib
import fnmatch
import signal
import statistics
import sys
import tempfile
from pathlib import Path

from inputs import Inputs
from meter import LoadFailed, Result
from peer_servers import PeerServers
from rows import ROWS, Load
from testbed import Testbed, Timing


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="qa/benchmarks/interfaces/run", description=__doc__)
    parser.add_argument("patterns", nargs="*", default=["*"], help="shell patterns for the names of rows. Default: all")
    parser.add_argument("--list", action="store_true", help="print the names of the rows, and exit")
    parser.add_argument("--against", type=Path, metavar="CHECKOUT", help="also measure the server and the libraries of this checkout")
    parser.add_argument("--no-peers", action="store_true", help="measure only Ottla")
    parser.add_argument("--rounds", type=int, default=1, help="alternate this often, and print the median rounds. Default: 1")
    parser.add_argument("--warm-up", type=float, default=1.5, help="seconds for each client; Java gets four times as many. Default: 1.5")
    parser.add_argument("--seconds", type=float, default=3, help="the measured time of a load that does not end by itself. Default: 3")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of events. Default: 1, for about 10 GB of files")
    parser.add_argument("--seed", type=int, default=1, help="chooses the events of the input `mixed`. Default: 1")
    return parser.parse_args()


def measure_row(name: str, entrants: dict[str, tuple[Testbed, Load]], rounds: int) -> bool:
    """Prints a line for each entrant, of which Ottla is the first. Returns whether all loads have succeeded."""
    results: dict[str, list[Result]] = {entrant: [] for entrant in entrants}
    for _ in range(rounds):
        for entrant in list(results):
            testbed, load = entrants[entrant]
            try:
                results[entrant].append(load(testbed))
            except (LoadFailed, OSError) as error:
                print(f"{name:<32}{entrant:<16}FAILED: {error}", flush=True)
                del results[entrant]
    medians = {entrant: statistics.median_low(each) for entrant, each in results.items()}
    for entrant, result in medians.items():
        has_ratio = entrant != "Ottla" and "Ottla" in medians
        ratio = f"  Ottla: {medians['Ottla'].rate / result.rate:.3g} times as fast" if has_ratio else ""
        print(f"{name:<32}{entrant:<16}{result}{ratio}", flush=True)
    return len(results) == len(entrants)


def main() -> int:
    options = parse_options()
    names = list(dict.fromkeys(name for pattern in options.patterns for name in fnmatch.filter(ROWS, pattern)))
    if not names:
        sys.exit("No row matches. --list names them.")
    if options.list:
        print("\n".join(names))
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    Path("ottla-data").mkdir(exist_ok=True)
    with contextlib.ExitStack() as cleanup:
        work = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="interfaces-", dir="ottla-data"))).resolve()
        inputs, timing = Inputs(work, options.scale, options.seed), Timing(options.warm_up, options.seconds)
        peers = PeerServers(work, cleanup)
        here = cleanup.enter_context(Testbed.open(Path.cwd(), work / "here", inputs, timing, peers))
        other = options.against and cleanup.enter_context(Testbed.open(options.against.resolve(), work / "other", inputs, timing, peers))
        failures = 0
        for name in names:
            row = ROWS[name]
            entrants = {"Ottla": (here, row.load)}
            if other:
                entrants["other checkout"] = other, row.load
            if not options.no_peers:
                entrants |= {peer: (here, load) for peer, load in row.peers.items()}
            failures += not measure_row(name, entrants, options.rounds)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
