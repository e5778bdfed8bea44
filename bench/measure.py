"""CPU seconds (user and system) of whole processes, including their children."""

from __future__ import annotations

import json
import os
import resource
import statistics
import subprocess
import sys
from collections.abc import Callable, Container, Mapping
from pathlib import Path
from typing import NamedTuple

QUIET = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
_USAGE = """\
import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdin=subprocess.DEVNULL, capture_output=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss)
"""
_SECOND_COMMAND = """\
import contextlib, json, resource, sys
from hadoctor.cli import main
def used():
    both = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in both)
for arguments in json.loads(sys.argv[1]):
    print("\\f", flush=True)
    before = used()
    with contextlib.suppress(SystemExit):
        main(arguments)
print(used() - before)
"""


class Aim(NamedTuple):
    """A goal: `value` must be at most `limit`."""

    name: str
    value: float
    limit: float

    @property
    def reached(self) -> bool:
        return self.value <= self.limit


def linear(name: str, time_ratio: float, size_ratio: float) -> Aim:
    """The aim that the time grows no faster than the input, with a tenth more for noise."""
    return Aim(name, time_ratio, 1.1 * size_ratio)


def cpu(
    command: list[str],
    env: Mapping[str, str] | None = None,
    folder: Path | None = None,
    *,
    exit_codes: Container[int] | None = None,
) -> float:
    """One run of a command, in a folder. If `exit_codes` is given, any other code is an error."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(command, env={**environment(), **(env or {})}, cwd=folder, **QUIET)
    if exit_codes is not None and done.returncode not in exit_codes:
        raise RuntimeError(f"{' '.join(command)} gave no answer")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def cpu_after_start(warm_up: list[str], arguments: list[str], expected: str) -> float:
    """One command of hadoctor without start-up: the same process has run `warm_up` before, on another input.

    Its output must have the `expected` text, as a command that gives up would seem fast."""
    command = [sys.executable, "-c", _SECOND_COMMAND, json.dumps([warm_up, arguments])]
    output = subprocess.check_output(command, env=environment(), text=True).rpartition("\f")[2]
    if expected not in output:
        raise RuntimeError(f"unexpected output of {' '.join(arguments)}: {output}")
    return float(output.split()[-1])


def cpu_and_memory(command: list[str]) -> tuple[float, float]:
    """One run, with its peak resident size in MB. A small process starts it, as a child inherits the
    peak of its parent."""
    said = subprocess.check_output([sys.executable, "-c", _USAGE, *command], env=environment())
    seconds, kibibytes = map(float, said.split())
    return seconds, kibibytes * 1024 / 1e6


def in_turn(commands: dict[str, Callable[[], float]], rounds: int) -> dict[str, float]:
    """The median of several rounds. Each round runs every command once, after a warm-up round."""
    seen: dict[str, list[float]] = {name: [] for name in commands}
    for number in range(rounds + 1):
        for name, run in commands.items():
            seconds = run()
            if number:
                seen[name].append(seconds)
    return {name: statistics.median(values) for name, values in seen.items()}


def environment() -> dict[str, str]:
    """Bytecode must be written and used. Otherwise Python programs seem three times as slow."""
    env = {k: v for k, v in os.environ.items() if k != "PYTHONDONTWRITEBYTECODE"}
    return {**env, "LC_ALL": "C.UTF-8"}


def beside(name: str) -> list[str]:
    """A program in the same environment as the running Python."""
    return [str(Path(sys.executable).parent / name)]


def table(title: str, found: dict[str, float], base: str, unit: str = "s CPU") -> None:
    print(f"\n{title}")
    for name, seconds in found.items():
        print(f"  {name:<32} {seconds:8.3f} {unit}   x{seconds / found[base]:.2f}")
