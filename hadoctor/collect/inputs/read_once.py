"""Lets the inputs of one check share what they read from other files. Nothing is kept beyond that check, as
an editor or a fix may change the files before the next."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TypeVar

_T = TypeVar("_T")
_results: ContextVar[dict[Hashable, Any] | None] = ContextVar("results", default=None)


@contextmanager
def shared_reads() -> Iterator[None]:
    """Makes `read_once` keep its results until the block ends."""
    token = _results.set({})
    try:
        yield
    finally:
        _results.reset(token)


def read_once(read: Callable[..., _T], *arguments: Hashable) -> _T:
    """Returns `read(*arguments)`. Within `shared_reads`, only the first such call is made."""
    results: dict[Hashable, _T] | None = _results.get()
    if results is None:
        return read(*arguments)
    if (read, arguments) not in results:
        results[read, arguments] = read(*arguments)
    return results[read, arguments]
