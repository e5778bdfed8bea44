"""What an export returns, and why it can fail."""

from __future__ import annotations

from typing import NamedTuple


class ExportError(Exception):
    """The export has ended, and has changed no file. The arguments are the lines of the message."""


class ClusterError(ExportError):
    """The cluster cannot be read, or cannot be described faithfully."""


class DirectoryError(ExportError):
    """The directory cannot take the files."""


class ExportedFile(NamedTuple):
    name: str
    data: bytes
    previous: bytes | None
    """None if the file is new."""

    @property
    def is_changed(self) -> bool:
        return self.data != self.previous


class Export(NamedTuple):
    files: tuple[ExportedFile, ...]
    notes: tuple[str, ...] = ()
    gaps: tuple[str, ...] = ()
    """The reasons why the files may not describe the whole cluster."""
