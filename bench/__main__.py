"""Runs the parts of the benchmark, and says which aims are reached."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from bench.parts import PARTS


def main() -> int:
    options = argparse.ArgumentParser(prog="python -m bench")
    options.add_argument(
        "parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)"
    )
    options.add_argument("--rounds", type=int, default=11)
    options.add_argument("--check", action="store_true", help="exit with 1 when an aim is missed")
    chosen = options.parse_args()
    if unknown := [name for name in chosen.parts if name not in PARTS]:
        options.error(f"unknown part {unknown[0]!r}; choose from {', '.join(PARTS)}")
    missed = False
    for name in chosen.parts or PARTS:
        with tempfile.TemporaryDirectory() as folder:
            aims = PARTS[name](Path(folder), chosen.rounds)
        for aim in aims:
            mark = "reached" if aim.reached else "MISSED"
            print(f"  aim: {aim.name:<52} {aim.value:7.3f} <= {aim.limit:<5.3g} {mark}")
            missed = missed or not aim.reached
    return int(chosen.check and missed)


sys.exit(main())
