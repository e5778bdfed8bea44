"""Reads the files that come with hadoctor, from a folder or from hadoctor.pyz.

`importlib.resources` reads them too, but importing it would slow down every start."""

from __future__ import annotations

import os
import sys
from typing import Any

INDEX = ".index"
"""In hadoctor.pyz, this file lists the names in its folder: the importer cannot list them."""
_LOADER: Any = sys.modules[__name__].__loader__


def is_zipped(path: str) -> bool:
    """Returns whether a path is inside hadoctor.pyz. Only the importer for zip files has an `archive`."""
    return hasattr(_LOADER, "archive") and path.startswith(f"{_LOADER.archive}/")


def read_bytes(path: str) -> bytes:
    """Returns the content of a file. Raises OSError if there is no such file."""
    if is_zipped(path):
        return bytes(_LOADER.get_data(path))
    with open(path, "rb") as stream:
        return stream.read()


def read_text(path: str) -> str:
    """Returns the text of a file. Raises OSError if there is no such file."""
    return read_bytes(path).decode()


def list_folder(path: str) -> list[str]:
    """Returns the names in a folder, sorted."""
    if is_zipped(path):
        return read_text(os.path.join(path, INDEX)).splitlines()
    return sorted(os.listdir(path))
