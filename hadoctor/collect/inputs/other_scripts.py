"""Reads the scripts and playbooks near an input, which may hold the rest of its configuration."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from glob import glob

from hadoctor.collect.inputs.file_content import head_of
from hadoctor.collect.inputs.unsupported import without_comments
from hadoctor.source import Source

_PROGRAM_SUFFIXES = (".sh", ".bash", ".pcs", ".yml", ".yaml", ".j2", ".py", "file")
"""`file` is the end of Dockerfile, Makefile and Vagrantfile."""
_MAX_PROGRAMS = 1000


def other_scripts(
    pattern: str,
    besides: Source,
    suffixes: tuple[str, ...] = _PROGRAM_SUFFIXES,
    limit: int = _MAX_PROGRAMS,
) -> Iterator[str]:
    """Yields the beginning of each other script or playbook whose path matches, without comments."""
    paths = sorted(path for path in glob(pattern) if path.endswith(suffixes))
    for path in paths[:limit]:
        if os.path.abspath(path) != os.path.abspath(besides.name):
            with suppress(OSError):
                yield without_comments(head_of(path, 65536).decode("latin-1"))
