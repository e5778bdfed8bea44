"""Keeps the imports of site rules working after hadoctor's modules and names have changed.

`old_names.txt` is the table. Nothing here is loaded unless there are site rules.
"""

from __future__ import annotations

import os
import sys
from collections import defaultdict
from functools import cache
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from operator import attrgetter
from types import ModuleType

from hadoctor.util.package_data import read_text

_TABLE = os.path.join(os.path.dirname(__file__), "old_names.txt")


class _MovedModules(MetaPathFinder, Loader):
    """Imports a module that no longer exists as a copy of its successor, with its old names."""

    def __init__(self, successors: dict[str, str], renames: dict[str, dict[str, str]]) -> None:
        self._successors, self._renames = successors, renames

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in self._successors else None

    def exec_module(self, module: ModuleType) -> None:
        successor = import_module(self._successors[module.__name__])
        vars(module).update(item for item in vars(successor).items() if item[0][0] != "_")
        _add_old_names(module, self._renames[module.__name__])


@cache
def install() -> None:
    """Makes all old modules and names of the table available in this process."""
    successors: dict[str, str] = {}
    renames: dict[str, dict[str, str]] = defaultdict(dict)
    for line in read_text(_TABLE).splitlines():
        if line and not line.startswith("#"):
            old, new = (f"hadoctor.{word}" for word in line.split())
            module, _, name = old.partition(":")
            if name:
                renames[module][name] = new
            else:
                successors[module] = new
    for module in renames.keys() - successors.keys():
        _add_old_names(import_module(module), renames[module])
    sys.meta_path.append(_MovedModules(successors, renames))


def _add_old_names(module: ModuleType, renames: dict[str, str]) -> None:
    """Adds aliases to a module, or to its classes for names such as `Class.method`."""
    for old, new in renames.items():
        new_module, _, new_name = new.partition(":")
        class_name, _, name = old.rpartition(".")
        owner = getattr(module, class_name) if class_name else module
        setattr(owner, name, attrgetter(new_name)(import_module(new_module)))
