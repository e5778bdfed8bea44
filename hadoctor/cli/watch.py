"""`hadoctor diagnose --watch`: diagnoses until it is interrupted, and shows what changes."""

from __future__ import annotations

import gc
import sys
import time
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NoReturn

from hadoctor.cli.exit import Exit
from hadoctor.cli.observe import Looker
from hadoctor.cli.output import write, write_outputs
from hadoctor.cli.parsed import Options
from hadoctor.cli.run_check import exit_code, outputs
from hadoctor.engine.outcome import Report
from hadoctor.finding import Severity
from hadoctor.report.text import printable
from hadoctor.report.unseen import by_node

INTERVAL = 5.0
HISTORY = 8
"""How many changes stay on the screen."""
CLEAR = "\033[H\033[2J"

State = Mapping[object, str]


def run_watch(options: Options, on: Sequence[str] | None, interval: float) -> NoReturn:
    """Ends with the exit code of the last diagnosis."""
    looker = Looker(options, on)
    also = outputs(options)
    human = options.format == "human"
    screen = human and sys.stdout.isatty()
    history: deque[str] = deque(maxlen=HISTORY)
    before: State | None = None
    code = Exit.INPUT
    gc.enable()  # a short run does without, but this one can take hours
    with suppress(KeyboardInterrupt):
        while True:
            try:
                found = looker.look(progress=True)
            except SystemExit as ended:
                # No node answers, and the reasons were printed. It may just be rebooting.
                if before is None or ended.code != Exit.INPUT:
                    raise
                code = Exit.INPUT
                time.sleep(interval)
                continue
            report = found.report
            code, clock = exit_code(report, options), time.strftime("%H:%M:%S")
            now = _state(report, infos=options.verbose or not human)
            changes = [] if before is None else [f"{clock} {c}" for c in _changes(before, now)]
            history += changes
            if screen:
                print(CLEAR, end="")
                write(found, options, sys.stdout)
                print("", *history, f"{clock} next check in {interval:g} s; Ctrl-C ends", sep="\n")
            elif before is None or changes:
                if human and changes:
                    print("", *changes, sep="\n")
                write(found, options, sys.stdout)
            sys.stdout.flush()
            write_outputs(found, options, also)
            before = now
            time.sleep(interval)
    sys.exit(code)


def _state(report: Report, *, infos: bool) -> State:
    """Findings by what they are about, as their messages contain counters and times."""
    state: dict[object, str] = {
        (one.code, one.severity, one.on, one.finding.about): str(one)
        for one in report.findings
        if infos or one.severity > Severity.INFO
    }
    if report.unseen:
        parts = frozenset((one.node, one.part) for one in report.unseen)
        state[parts] = "; ".join(by_node(report.unseen))
    return state


def _changes(before: State, now: State) -> Iterator[str]:
    yield from (f"gone: {printable(text)}" for key, text in before.items() if key not in now)
    yield from (f"new:  {printable(text)}" for key, text in now.items() if key not in before)
