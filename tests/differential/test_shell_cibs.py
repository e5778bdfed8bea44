"""Our results for random CIBs against the schema and the real shell's output."""

from __future__ import annotations

import time
from typing import NamedTuple

import pytest

from hadoctor.model.cib.schema import validate
from hadoctor.model.crm.dump import dump
from hadoctor.source import Source
from hadoctor.syntax.xml import parse
from hadoctor.target import CRMSH_TARGETS
from tests.generated import EXPLORE, rounds
from tests.shell import cibs
from tests.shell.fixtures import shell
from tests.shell.oracle import Shell

__all__ = ["shell"]

BATCH = 125
SHOWN = 5


class Ours(NamedTuple):
    faults: tuple[str, ...]
    show: str


def judged(text: str) -> Ours:
    document = parse(Source("cib.xml", text.encode()))
    assert document.root is not None
    faults = tuple(refusal.message for refusal in validate(document.root, "3.9"))
    return Ours(faults, dump(document.root, CRMSH_TARGETS["4.4"]))


@pytest.mark.real
@pytest.mark.parametrize("batch", range(rounds(125) // BATCH))
def test_a_cib_is_valid_and_shown_as_the_shell_does(batch: int, shell: Shell) -> None:
    start = (time.time_ns() if EXPLORE else batch) * BATCH
    found = []
    for seed in range(start, start + BATCH):
        text = cibs.text(seed)
        theirs, ours = shell.print(text), judged(text)
        if theirs.valid != (not ours.faults):
            found.append(f"{text}\nvalid: {theirs.valid} {theirs.messages}\nours: {ours.faults}")
        # The shell never sees an invalid CIB, and crashes on some valid ones.
        elif theirs.valid and theirs.show is not None and theirs.show != ours.show:
            found.append(f"{text}\nshell: {theirs.show}\nours: {ours.show}")
    assert not found, "\n\n".join([f"{len(found)} of {BATCH}", *found[:SHOWN]])
