"""Spares the start of hadoctor the modules that a library imports but rarely uses."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from types import ModuleType
from typing import Any


class _StandIn(ModuleType):
    """Imports the real module on first use. importlib's LazyLoader would do so at the `import`."""

    def __getattr__(self, name: str) -> Any:
        self.withdraw()
        return getattr(import_module(self.__name__), name)

    def withdraw(self) -> None:
        if sys.modules.get(self.__name__) is self:
            sys.modules.pop(self.__name__, None)


@contextmanager
def postponed(*names: str) -> Iterator[None]:
    """Whatever imports these modules within the block gets a stand-in."""
    stand_ins = [_StandIn(name) for name in names]
    for one in stand_ins:
        sys.modules.setdefault(one.__name__, one)
    try:
        yield
    finally:
        for one in stand_ins:
            one.withdraw()
