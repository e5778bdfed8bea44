"""Configurations within other files: scripts, documents and playbooks.

Each reader takes the configurations out of its kind of file, as texts in a plain notation that know
their places in that file (`syntax/derived.py`). Nothing is ever executed.
"""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.source import Source


class Part(NamedTuple):
    """One configuration in a file."""

    source: Source
    kind: str
    """Its row in `NOTATIONS`."""
