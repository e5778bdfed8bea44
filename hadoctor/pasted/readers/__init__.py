"""A module for each kind of output. Each declares its `READERS`."""

from __future__ import annotations

from functools import cache
from importlib import import_module

from hadoctor.pasted.part import Reader
from hadoctor.util.package_data import list_folder


@cache
def readers() -> tuple[Reader, ...]:
    names = (name[:-3] for name in list_folder(__path__[0]) if name.endswith(".py"))
    modules = (import_module(f"{__name__}.{name}") for name in sorted(names) if name != "__init__")
    return tuple(reader for module in modules for reader in getattr(module, "READERS", ()))
