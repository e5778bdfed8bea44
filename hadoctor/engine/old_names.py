"""Keeps the imports of site rules working after hadoctor's modules and names have changed.

`old_names.txt` is the table. Nothing here is loaded unless there are site rules.
"""

from __future__ import annotations

import os
import sys
from collections import defaultdict
from collections.abc import Callable
from functools import cache, wraps
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from operator import attrgetter
from types import ModuleType
from typing import Any, NamedTuple

from hadoctor.util.package_data import read_text

_TABLE = os.path.join(os.path.dirname(__file__), "old_names.txt")


class _Rename(NamedTuple):
    """What an old name in the table stands for now."""

    place: str
    """The present place, as module:name or module:Class.member."""
    keywords: dict[str, str]
    """The present name of each renamed parameter, by its old name."""


class _MovedModules(MetaPathFinder, Loader):
    """Imports a module that no longer exists as a copy of its successor, with its old names."""

    def __init__(self, successors: dict[str, str], renames: dict[str, dict[str, _Rename]]) -> None:
        self._successors, self._renames = successors, renames

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in self._successors else None

    def exec_module(self, module: ModuleType) -> None:
        successor = import_module(self._successors[module.__name__])
        # Copies the public names.
        vars(module).update(item for item in vars(successor).items() if item[0][0] != "_")
        _add_old_names(module, self._renames[module.__name__])


@cache
def install() -> None:
    """Makes all old modules and names of the table available in this process."""
    successors: dict[str, str] = {}
    renames: dict[str, dict[str, _Rename]] = defaultdict(dict)
    for line in read_text(_TABLE).splitlines():
        if line and not line.startswith("#"):
            old, new, *parameters = line.split()
            module, _, name = f"hadoctor.{old}".partition(":")
            if name:
                keywords = dict(pair.split("=") for pair in parameters)
                renames[module][name] = _Rename(f"hadoctor.{new}", keywords)
            else:
                successors[module] = f"hadoctor.{new}"
    for module in renames.keys() - successors.keys():
        _add_old_names(import_module(module), renames[module])
    sys.meta_path.append(_MovedModules(successors, renames))


def _add_old_names(module: ModuleType, renames: dict[str, _Rename]) -> None:
    """Adds aliases to a module, or to its classes for names such as `Class.method`."""
    for old, rename in renames.items():
        new_module, _, new_name = rename.place.partition(":")
        class_name, _, name = old.rpartition(".")
        owner = getattr(module, class_name) if class_name else module
        value = attrgetter(new_name)(import_module(new_module))
        setattr(owner, name, _accepting(value, rename.keywords) if rename.keywords else value)


def _accepting(function: Callable[..., Any], keywords: dict[str, str]) -> Callable[..., Any]:
    """Wraps a function so that it also accepts the old names of its parameters."""

    @wraps(function)
    def call(*arguments: Any, **named: Any) -> Any:
        return function(
            *arguments, **{keywords.get(key, key): value for key, value in named.items()}
        )

    return call
