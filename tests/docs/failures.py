"""Lets a test report all commands that fail, not only the first."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

import pytest

from .pages import Block, Command


@contextmanager
def failures() -> Iterator[Callable[[Block, Command], AbstractContextManager[None]]]:
    found: list[str] = []

    @contextmanager
    def noting(block: Block, command: Command) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            found.append(f"{block}: {command.text}\n{error}\n")

    yield noting
    if found:
        pytest.fail("\n".join(found), pytrace=False)
