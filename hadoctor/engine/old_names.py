"""Keeps site rules working after the modules and names that they use have moved or been renamed.

The table is in `old_names.txt`. It is only applied in a process that loads site rules."""

from __future__ import annotations

import os
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import Enum
from functools import cache, partial, wraps
from importlib import import_module
from inspect import getattr_static, signature, unwrap
from pkgutil import walk_packages
from types import ModuleType
from typing import Any, NamedTuple

from hadoctor.util.package_files import read_text

_TABLE_PATH = os.path.join(os.path.dirname(__file__), "old_names.txt")


class Place(NamedTuple):
    """A module, a name in it, or a member of the class with that name."""

    module: str
    name: str = ""
    member: str = ""

    @classmethod
    def parse(cls, text: str) -> Place:
        module, _, qualified_name = text.partition(":")
        name, _, member = qualified_name.partition(".")
        return cls(f"hadoctor.{module}", name, member)

    def load(self) -> Any:
        """Returns what the module has under the name. For a member, that is its class."""
        return getattr(import_module(self.module), self.name)


class Rename(NamedTuple):
    """A line of the table."""

    old: Place
    new: Place
    parameters: Mapping[str, str]
    """The present name of each renamed parameter, by its old name."""


def parse_renames(text: str) -> list[Rename]:
    rows = (line.split() for line in text.splitlines() if line and not line.startswith("#"))
    return [
        Rename(Place.parse(old), Place.parse(new), dict(pair.split("=") for pair in pairs))
        for old, new, *pairs in rows
    ]


def read_renames() -> list[Rename]:
    return parse_renames(read_text(_TABLE_PATH))


@cache
def install_old_names() -> None:
    """Makes the old names of the table available in this process."""
    install(read_renames())


def install(renames: Sequence[Rename]) -> None:
    """Makes old names available. None of them replaces a present name, as hadoctor's own code runs in the
    same process."""
    _OldModules(rename for rename in renames if not rename.old.member).install()
    members_by_class: dict[type, dict[str, str]] = defaultdict(dict)
    for old, new, _ in renames:
        if old.member and not has_member(new.load(), old.member):
            members_by_class[new.load()][old.member] = new.member
    for owner, members in members_by_class.items():
        _add_old_members(owner, members)
    # If a parameter was renamed twice, its oldest name has to be translated first, by the outermost wrapper.
    for rename in reversed(renames):
        if rename.parameters:
            _accept_old_parameters(rename)


class _OldModules:
    """Stands in for the modules that no longer exist, and for the names that a module no longer has."""

    def __init__(self, renames: Iterable[Rename]) -> None:
        self._successors: dict[str, str] = {}
        self._moved_names: dict[str, dict[str, Place]] = {}
        for old, new, _ in renames:
            if old.name:
                self._moved_names.setdefault(old.module, {})[old.name] = new
            else:
                self._successors[old.module] = new.module

    def install(self) -> None:
        # The modules of a renamed package need no lines of their own.
        for old, new in list(self._successors.items()):
            if not _exists(old) and _exists(new):
                paths = getattr(import_module(new), "__path__", ())
                for submodule in walk_packages(paths, f"{new}."):
                    old_name = old + submodule.name.removeprefix(new)
                    self._successors.setdefault(old_name, submodule.name)
        for name in sorted({*self._successors, *self._moved_names}):
            # Python calls a module's `__getattr__` only for names that the module lacks.
            vars(_import_or_create(name))["__getattr__"] = partial(self._value_of, name)

    def _value_of(self, module: str, name: str) -> object:
        if name == "__all__":
            return [known for known in self._places(module) if not known.startswith("_")]
        if name.startswith("__") or (place := self._places(module).get(name)) is None:
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        return place.load()

    def _places(self, module: str) -> dict[str, Place]:
        """Returns the present place of every name that can be imported from a module."""
        lineage = [module]
        while (successor := self._successors.get(lineage[-1])) and successor not in lineage:
            lineage.append(successor)
        places: dict[str, Place] = {}
        # If A was merged into B, and B later into C, the table may only say that both are now C. A name of A
        # that went from B to another module then has a line only for B.
        for sibling, successor in self._successors.items():
            if successor in lineage[1:]:
                places |= self._moved_names.get(sibling, {})
        for holder in reversed(lineage):
            places |= self._moved_names.get(holder, {})
            places |= {name: Place(holder, name) for name in vars(import_module(holder))}
        return places


def _exists(module: str) -> bool:
    try:
        import_module(module)
    except ModuleNotFoundError as error:
        if f"{module}.".startswith(f"{error.name}."):
            return False
        raise
    return True


def _import_or_create(name: str) -> ModuleType:
    """Returns a module. If it no longer exists, an empty one is registered, and likewise for its packages."""
    if not _exists(name):
        package, _, basename = name.rpartition(".")
        sys.modules[name] = ModuleType(name)
        vars(_import_or_create(package)).setdefault(basename, sys.modules[name])
    return sys.modules[name]


class _OldMember:
    """Stands for a method, property, field or attribute of a class under its old name."""

    def __init__(self, present_name: str) -> None:
        self._present_name = present_name

    def __get__(self, instance: object, owner: type) -> Any:
        return getattr(owner if instance is None else instance, self._present_name)


def has_member(owner: type, name: str) -> bool:
    """Returns whether a class defines or inherits a name. Old names, and those of built-in types such as
    `index`, do not count."""
    return any(
        name in vars(base) and not isinstance(vars(base)[name], _OldMember)
        for base in owner.__mro__
        if base.__module__ != "builtins"
    )


def _add_old_members(owner: Any, members: Mapping[str, str]) -> None:
    """Adds old names to a class. `members` has the present name of each."""
    for old, new in members.items():
        setattr(owner, old, _OldMember(new))
        if issubclass(owner, Enum) and new in owner.__members__:
            # This serves `owner[old]`.
            owner._member_map_[old] = owner[new]
    # An attribute is often set by a parameter of the same name.
    constructor = _constructor_name(owner)
    present = signature(getattr(owner, constructor)).parameters
    parameters = {old: new for old, new in members.items() if new in present and old not in present}
    if parameters:
        _wrap_method(owner, constructor, parameters)
        if issubclass(owner, tuple):
            _wrap_method(owner, "_replace", parameters)


def _constructor_name(owner: type) -> str:
    return "__new__" if issubclass(owner, tuple) else "__init__"


def _accept_old_parameters(rename: Rename) -> None:
    value = rename.new.load()
    if isinstance(value, type):
        _wrap_method(value, rename.new.member or _constructor_name(value), rename.parameters)
        return
    wrapper = _with_old_keywords(value, rename.parameters)
    # The old module may still have the function, if it imports it from the new one.
    for place in (rename.old, rename.new):
        names = vars(import_module(place.module))
        if place.name in names and unwrap(names[place.name]) is unwrap(value):
            names[place.name] = wrapper


def _wrap_method(owner: type, name: str, parameters: Mapping[str, str]) -> None:
    method = getattr_static(owner, name)
    if isinstance(method, staticmethod | classmethod):
        setattr(owner, name, type(method)(_with_old_keywords(method.__func__, parameters)))
    else:
        setattr(owner, name, _with_old_keywords(method, parameters))


def _with_old_keywords(
    function: Callable[..., Any], parameters: Mapping[str, str]
) -> Callable[..., Any]:
    """Wraps a function so that it also accepts the old names of its parameters."""

    @wraps(function)
    def call(*arguments: Any, **keywords: Any) -> Any:
        renamed = {parameters.get(name, name): value for name, value in keywords.items()}
        return function(*arguments, **renamed)

    return call
