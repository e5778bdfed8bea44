"""Lets a run finish although the reader of its output has gone."""

from __future__ import annotations

import io
import os
import stat
import sys
from typing import Any


class _DiscardingPipe(io.FileIO):
    """A pipe that discards the output once its reader has gone."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except BrokenPipeError:
            return len(data)


def ignore_broken_pipes() -> None:
    """Makes standard output and standard error ignore a closed pipe. Otherwise `| head` would end the run
    early: with exit code 0 despite findings, and without the files of --output."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, f"__{name}__")
        if stream is getattr(sys, name) and stat.S_ISFIFO(os.fstat(stream.fileno()).st_mode):
            pipe = io.BufferedWriter(_DiscardingPipe(stream.fileno(), "w", closefd=False))
            line_buffering = stream.line_buffering or name == "stderr"
            setattr(
                sys,
                name,
                io.TextIOWrapper(pipe, stream.encoding, stream.errors, None, line_buffering),
            )
