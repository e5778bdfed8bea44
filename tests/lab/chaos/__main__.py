"""Runs many draws side by side. The exit code is 1 if one of them has a violation or no result."""

from __future__ import annotations

import argparse
import multiprocessing
import sys
import time
import traceback
from collections import Counter
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path

from tests import disks
from tests.stacks.stack import HOST

from .. import available, preloaded, qnetd
from ..lab import Lab
from .draw import draw
from .trial import SetUpError, trial

CLEAN, VIOLATED, NOT_COUNTED = "without violations", "with violations", "not counted"


def run(logs: Path, seed: int) -> tuple[str, str]:
    """Returns the kind of the result, and the line about it."""
    if preloaded.serves(HOST):
        preloaded.server()  # It loads while the first cluster starts.
    drawn, started = draw(seed), time.monotonic()
    with (logs / f"{seed}.log").open("w", 1, encoding="utf-8") as log, redirect_stdout(log):
        try:
            verdict = trial(Lab(), drawn)
        except Exception as error:
            traceback.print_exc(file=log)
            what = "SET-UP FAILED" if isinstance(error, SetUpError) else "THE JUDGE FAILED"
            kind, result = NOT_COUNTED, f"{what}: {str(error).partition(chr(10))[0][:200]}"
        else:
            kind = VIOLATED if verdict.violations else CLEAN
            judged = f"VIOLATIONS: {'; '.join(verdict.violations)}" if verdict.violations else "ok"
            result = f"{verdict.repair}, {verdict.undo} | {judged}"
        line = f"{seed} | {drawn} | {result} | {time.monotonic() - started:.0f} s"
        print(line)
    return kind, line


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.lab.chaos", description=__doc__)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("last", type=int, help="the last seed")
    parser.add_argument("--jobs", type=int, default=1, help="how many draws run at a time")
    parser.add_argument(
        "--logs", type=Path, default=Path("build/chaos"), help="the folder for the log of each draw"
    )
    parser.add_argument("--list", action="store_true", help="only show what the seeds draw")
    options = parser.parse_args()
    seeds = range(options.first, options.last + 1)
    if options.list:
        print(*(f"{seed} | {draw(seed)}" for seed in seeds), sep="\n")
        return 0
    if obstacle := available.why_not(full=True) or qnetd.why_not() or disks.why_not():
        parser.error(obstacle)
    options.logs.mkdir(parents=True, exist_ok=True)
    counts = Counter(dict.fromkeys((CLEAN, VIOLATED, NOT_COUNTED), 0))
    with multiprocessing.Pool(options.jobs) as pool:
        for kind, line in pool.imap_unordered(partial(run, options.logs), seeds):
            counts[kind] += 1
            print(line, flush=True)
    print("draws:", ", ".join(f"{count} {kind}" for kind, count in counts.items()))
    return int(counts[CLEAN] != len(seeds))


if __name__ == "__main__":
    sys.exit(main())
