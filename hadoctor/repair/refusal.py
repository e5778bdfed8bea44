"""Defines the error by which a change is refused. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

from collections.abc import Iterable


class RefusedError(Exception):
    """Nothing was done because the state is not as expected. The message says why, in lower case."""


def refuse_any(objections: Iterable[str]) -> None:
    """Raises RefusedError with the first objection, if there is one."""
    for why in objections:
        raise RefusedError(why)
