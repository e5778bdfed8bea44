"""The steps of a repair as instructions for a human."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from hadoctor.engine.fix import difference
from hadoctor.repair.planners import cib_elements
from hadoctor.repair.step import (
    FILE,
    NOTHING,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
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
            yield f"$ {shlex.join(word.replace(FILE, step.path) for word in step.check)}"
    elif isinstance(step, SetAccess):
        path, access = shlex.quote(step.path), step.after
        yield f"$ chown {access.owner}:{access.group} {path}; chmod {access.mode:04o} {path}"
    elif isinstance(step, MakeFolder):
        yield f"$ mkdir {shlex.quote(step.path)}    # {step.access}"
    elif isinstance(step, Run) and (changes := cib_elements.difference(step)):
        yield "Change the CIB:"
        yield from (f"  {line}" for line in changes)
    elif isinstance(step, NftRule) or step.do != NOTHING:
        yield f"$ {shlex.join(step.command if isinstance(step, NftRule) else step.do)}"


def _is_text(data: bytes) -> bool:
    """A key is random bytes, and a secret."""
    try:
        return "\0" not in data.decode()
    except UnicodeDecodeError:
        return False
