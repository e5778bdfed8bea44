"""Applies a step to the real file, although it was planned on a copy with stars in place of secrets. It
also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import re
from difflib import SequenceMatcher

from hadoctor.repair.on_node import disk
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Run, Step, WriteFile

AFFECTS_SECRET = "it affects a secret, which does not leave the node"
_STAR = ord("*")
_STARS = re.compile(r'\*{3}|value="\*+"')


def has_stars(step: Step) -> bool:
    """Returns whether a command or its undo, such as a CIB patch, would write stars for a secret."""
    return isinstance(step, Run) and any(map(_STARS.search, (*step.do, *step.undo)))


def unmask_step(step: Step) -> Step:
    """Returns the step for the unmasked file. Raises RefusedError if it changes a line with a secret."""
    if has_stars(step):
        raise RefusedError(AFFECTS_SECRET)
    if not isinstance(step, WriteFile) or step.before is None or _STAR not in step.before:
        return step
    file = disk.read_file(step.path)
    if file is None or file.data == step.before or not is_masked_copy(step.before, file.data):
        return step
    if step.after is None:
        return step._replace(before=file.data)
    real, masked, wanted = (data.split(b"\n") for data in (file.data, step.before, step.after))
    hidden = {line for number, line in enumerate(masked) if line != real[number]}
    lines = []
    for kind, start, end, first, last in SequenceMatcher(None, masked, wanted, False).get_opcodes():
        if kind == "equal":
            lines += real[start:end]
        elif hidden.intersection(masked[start:end] + wanted[first:last]):
            raise RefusedError(
                f"{step.path}: the change affects a line with a secret, which does not leave the node;"
                " edit the file there"
            )
        else:
            lines += wanted[first:last]
    return step._replace(before=file.data, after=b"\n".join(lines))


def unmask_comments(path: str, before: bytes | None, after: bytes) -> bytes:
    """Returns the new text of a file, with the comments that the file has now in place of masked ones."""
    if before is None or not has_stars_only_in_comments(before):
        return after
    step = unmask_step(WriteFile(path, before, after))
    assert isinstance(step, WriteFile)
    return step.after or b""


def is_same_but_for_comments(planned: object, real: object) -> bool:
    """Returns whether a planned text is the real one, in which at most comments were masked."""
    if planned == real:
        return True
    if not (isinstance(planned, bytes) and isinstance(real, bytes)):
        return False
    return has_stars_only_in_comments(planned) and is_masked_copy(planned, real)


def lines_with_stars(text: bytes) -> list[bytes]:
    return [line for line in text.split(b"\n") if _STAR in line]


def has_stars_only_in_comments(text: bytes) -> bool:
    return all(line.lstrip().startswith(b"#") for line in lines_with_stars(text))


def is_masked_copy(masked: bytes, real: bytes) -> bool:
    """Returns whether `masked` is `real` with stars. Masking keeps the length of each line."""
    same_lines = list(map(len, masked.split(b"\n"))) == list(map(len, real.split(b"\n")))
    return same_lines and all(byte in (_STAR, real[at]) for at, byte in enumerate(masked))
