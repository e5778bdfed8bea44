"""Runs many draws side by side. The exit code is 1 if one of them has a violation or no result."""

from __future__ import annotations

import argparse
import multiprocessing
import sys
import time
import traceback
from collections import Counter
from collections.abc import Iterator
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests import disks
from tests.stacks.stack import HOST

from .. import available, preloaded, qnetd, remoted, service_layer
from ..lab import Lab
from .claims import Claim
from .draw import draw
from .trial import SetUpError, trial

CLEAN, VIOLATED, NOT_COUNTED = "without violations", "with violations", "not counted"


class Outcome(NamedTuple):
    """`kind` is the judge's verdict on a seed, and `line` says all about it."""

    seed: int
    kind: str
    claim: Claim | None
    line: str


def run(logs: Path, seed: int) -> Outcome:
    if preloaded.serves(HOST):
        preloaded.server()  # It loads while the first cluster starts.
    drawn, started, claim = draw(seed), time.monotonic(), None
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
            claim = verdict.claim
            remarks = f" ({'; '.join(claim.remarks)})" if claim.remarks else ""
            result = f"{claim.kind}{remarks}, {verdict.other_claim} | {judged}"
        line = f"{seed} | {drawn} | {result} | {time.monotonic() - started:.0f} s"
        print(line)
    return Outcome(seed, kind, claim, line)


def summary(outcomes: list[Outcome]) -> Iterator[str]:
    """Lists each refusal with its draw, as only a reader can tell whether it was needless."""
    claims = {outcome.seed: outcome.claim for outcome in sorted(outcomes) if outcome.claim}
    for seed, claim in claims.items():
        if claim.refusals:
            yield f"refusals in {seed} ({claim.kind}): {draw(seed)}"
            yield from (f"    {why}" for why in claim.refusals)
    kinds = Counter(claim.kind for claim in claims.values())
    yield "claims: " + ", ".join(f"{count} {kind}" for kind, count in kinds.most_common())
    verdicts = Counter(outcome.kind for outcome in outcomes)
    yield "draws: " + ", ".join(
        f"{verdicts[kind]} {kind}" for kind in (CLEAN, VIOLATED, NOT_COUNTED)
    )


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.lab.chaos", description=__doc__)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("last", type=int, help="the last seed")
    parser.add_argument("--jobs", type=int, default=1, help="how many draws run at a time")
    parser.add_argument(
        "--logs", type=Path, default=Path("build/chaos"), help="the folder for the log of each draw"
    )
    parser.add_argument("--list", action="store_true", help="only show what the seeds draw")
    parser.add_argument("--only", default="", help="only the seeds whose draw has this text")
    options = parser.parse_args()
    every_seed = range(options.first, options.last + 1)
    seeds = [seed for seed in every_seed if options.only in str(draw(seed))]
    if options.list:
        print(*(f"{seed} | {draw(seed)}" for seed in seeds), sep="\n")
        return 0
    needs = (qnetd, disks, remoted, service_layer)
    obstacles = (available.why_not(full=True), *(need.why_not() for need in needs))
    if obstacle := next(filter(None, obstacles), None):
        parser.error(obstacle)
    options.logs.mkdir(parents=True, exist_ok=True)
    outcomes = []
    with multiprocessing.Pool(options.jobs) as pool:
        for outcome in pool.imap_unordered(partial(run, options.logs), seeds):
            outcomes.append(outcome)
            print(outcome.line, flush=True)
    print(*summary(outcomes), sep="\n")
    return int(any(outcome.kind != CLEAN for outcome in outcomes))


if __name__ == "__main__":
    sys.exit(main())
