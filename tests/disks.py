"""Disks for SBD: files as block devices, with loop(4), because SBD does not accept plain files."""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache
from pathlib import Path

from . import required

SIZE = 1 << 20
"""In bytes: enough for 255 slots of two blocks each."""


@cache
def why_not() -> str | None:
    """The reason why such disks cannot be created here, or None."""
    try:
        with tempfile.TemporaryDirectory() as folder, _disk(Path(folder, "disk")):
            return None
    except (OSError, subprocess.CalledProcessError) as error:
        said = getattr(error, "stderr", "")
        return f"no loop device: {str(said or error).strip()}"


@contextmanager
def _disk(file: Path) -> Iterator[str]:
    with file.open("wb") as stream:
        stream.truncate(SIZE)
    made = ["losetup", "--find", "--show", str(file)]
    device = subprocess.run(made, check=True, capture_output=True, text=True).stdout.strip()
    try:
        yield device
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)


@contextmanager
def disks(number: int) -> Iterator[tuple[str, ...]]:
    """The paths of empty disks, e.g. /dev/loop0."""
    required.require(why_not())
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        yield tuple(stack.enter_context(_disk(folder / str(n))) for n in range(number))


def show(pids: Iterable[int | None], device: str, path: str) -> None:
    """Make a device of this machine available to nodes of the lab, given by their pids, under its own
    name there. Nodes cannot do this themselves."""
    number = os.stat(device).st_rdev
    kind = "c" if Path(device).is_char_device() else "b"
    words = (kind, str(os.major(number)), str(os.minor(number)))
    for pid in pids:
        enter = ("nsenter", "--target", str(pid), "--mount", "--root")
        subprocess.run([*enter, "mknod", path, *words], check=True)


def sbd(device: str, *words: str) -> str:
    """The output of sbd, which must succeed; arguments that begin with - are options."""
    options = [word for word in words if word.startswith("-")]
    command = [word for word in words if not word.startswith("-")]
    whole = ["sbd", *(part for word in options for part in (word[:2], word[2:])), "-d", device]
    return subprocess.run([*whole, *command], check=True, capture_output=True, text=True).stdout
