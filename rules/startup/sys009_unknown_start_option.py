"""# SYS009 unknown-start-option

COROSYNC_OPTIONS contains an option that corosync doesn't have.

## Why

corosync then prints its usage and exits. The unit discards this output, so no log shows why corosync didn't start.
`-p` and `-r` existed only in corosync 2. In corosync 3 use `system.sched_rr` and `system.priority`.
`-l` requires corosync 3.1.9.

## When to ignore it

Never: corosync doesn't start.

## Bad

```file default/corosync with=two-nodes
COROSYNC_OPTIONS="-p"
```

## Good

```file default/corosync with=two-nodes
COROSYNC_OPTIONS="-c /srv/corosync.conf"
```

## Sources

* corosync(8) of 2.4 and 3.1; corosync.service; exec/main.c of 3.1.8 and 3.1.9
"""

import re
from collections.abc import Iterator

from hadoctor.facts.input_facts import DefaultsFile
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

OPTIONS_LINE = r"(?m)^[ \t]*COROSYNC_OPTIONS=[\"']?([^\"'\n]*)"
FLAGS = "ftv"
"""Corosync's command-line options that take no value."""


@rule("SYS009", severity=Severity.ERROR, causes=Condition.COROSYNC_DOWN)
def unknown_start_option(defaults: DefaultsFile, corosync: Corosync) -> Findings:
    matches = [*re.finditer(OPTIONS_LINE, defaults.source.text)]
    if not matches or corosync.target.before("3.0"):
        return
    # The letters of the options that take a value.
    with_value = "cl" if corosync.target.since("3.1.9") else "c"
    for option in _unknown_options(matches[-1][1].split(), with_value):
        yield Finding(
            f"unknown option {option} for corosync {corosync.target.words} in COROSYNC_OPTIONS",
            at=defaults.source.span(*matches[-1].span(1)),
            why="corosync will exit immediately, and no log will show why",
            fix=guided(f"remove {option}"),
        )
        return


def _unknown_options(words: list[str], with_value: str) -> Iterator[str]:
    """Yields the unknown options. One word can contain several, as for getopt(3)."""
    remaining = iter(words)
    for word in remaining:
        if not word.startswith("-"):
            continue
        # `end` is the length of the word up to and including this letter.
        for end, letter in enumerate(word[1:], 2):
            if letter in with_value:
                if end == len(word):
                    # The value is not attached, so it is the next word.
                    next(remaining, "")
                break
            if letter not in FLAGS:
                yield word if letter == "-" else f"-{letter}"
