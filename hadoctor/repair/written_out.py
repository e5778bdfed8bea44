"""The steps of a repair as instructions for a human."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.engine.fix import difference
from hadoctor.repair.planners import cib_elements
from hadoctor.repair.step import (
    NOTHING,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
    for_file,
)


def written_out(repair: Repair) -> Iterator[str]:
    for step in repair.steps:
        yield from _lines(step)


def _lines(step: Step) -> Iterator[str]:
    if isinstance(step, WriteFile):
        yield f"Change {step.path}:"
        before, after = step.before or b"", step.after or b""
        if _is_text(before + after):
            yield from difference(before, after, step.path, step.path, 1)
        if step.check:
            yield "$ " + for_file(step.check, step.path)
    elif isinstance(step, SetAccess):
        path, access = step.path, step.after
        yield sh(
            "$ chown -- {0}:{1} -- {2}; chmod {3} {2}",
            access.owner,
            access.group,
            path,
            f"{access.mode:04o}",
        )
    elif isinstance(step, MakeFolder):
        yield sh("$ mkdir -- {}    # {}", step.path, str(step.access))
    elif isinstance(step, Run) and (changes := cib_elements.difference(step)):
        yield "Change the CIB:"
        yield from (f"  {line}" for line in changes)
    elif isinstance(step, NftRule) or step.do != NOTHING:
        yield sh("$ {}", step.command if isinstance(step, NftRule) else step.do)


def _is_text(data: bytes) -> bool:
    """A key is random bytes, and a secret."""
    try:
        return "\0" not in data.decode()
    except UnicodeDecodeError:
        return False
