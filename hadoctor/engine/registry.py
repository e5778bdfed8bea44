"""Finds the rules by listing one folder, selects them by code, and loads them when an input needs
them.

A rule's file is named after its code (`cor006_not_an_integer.py`), so selecting needs no import.
Rules are loaded by scope: checking a corosync.conf does not load the rules about resources.
"""

from __future__ import annotations

import os
import re
import sys
import threading
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from types import ModuleType
from typing import NamedTuple

from hadoctor.facts.subject import COROSYNC, SCOPES, Input
from hadoctor.rule import Rule, group_code
from hadoctor.util.package_data import list_folder, read_text, zipped

_LOADING = threading.RLock()
"""Plans for several nodes are made at once, and none may see a module that is half loaded."""
SITE = "hadoctor_site"
"""The package of the site rules, if any were loaded. Its attributes are the rules, by code."""


class SiteRule(NamedTuple):
    path: str
    scope: str
    rule: Rule


class RuleGroup(NamedTuple):
    """Several rules that used to be one. Its code and name still work for all of them."""

    code: str
    name: str
    path: str
    """The path of the file with its page."""

    @property
    def page(self) -> str:
        import ast

        return ast.get_docstring(ast.parse(read_text(self.path))) or ""


class RuleFile(NamedTuple):
    code: str
    family: str
    stem: str
    path: str
    scope: str = COROSYNC
    """What the rule checks: one of `hadoctor.facts.subject.SCOPES`."""
    group: RuleGroup | None = None

    def within(self, codes: tuple[str, ...]) -> bool:
        """Returns whether its code or that of its group starts with one of `codes`."""
        return self.code.startswith(codes) or (
            self.group is not None and self.group.code.startswith(codes)
        )

    @property
    def name(self) -> str:
        return self.stem.partition("_")[2].replace("_", "-")


@cache
def files() -> tuple[RuleFile, ...]:
    """Every rule file, by code. Raises ValueError if a code is used twice, or if there are no
    rules."""
    from hadoctor import rules

    found: dict[str, RuleFile] = {}
    for folder in rules.__path__:
        for family in list_folder(folder):
            for one in in_folder(os.path.join(folder, family)):
                if one.code in found:
                    raise ValueError(f"two files have the code {one.code}")
                found[one.code] = one
    if not found:
        # Without rules, every input would pass.
        raise ValueError(f"there are no rules in {', '.join(rules.__path__)}")
    return tuple(found[code] for code in sorted(found))


def in_folder(folder: str) -> Iterator[RuleFile]:
    """The rules in a folder. Its `__init__.py` defines what they check: `SCOPE = "pacemaker"`."""
    try:
        text = read_text(f"{folder}/__init__.py")
    except OSError:
        return
    # The line is read as text, because importing all these modules would take 2 ms at every start.
    _, _, rest = text.partition('SCOPE = "')
    scope = rest.partition('"')[0]
    if scope not in SCOPES:
        raise ValueError(f'{folder}/__init__.py needs a line SCOPE = "...": {", ".join(SCOPES)}')
    yield from _files(folder, os.path.basename(folder), scope)


def _files(
    folder: str, family: str, scope: str, group: RuleGroup | None = None
) -> Iterator[RuleFile]:
    """The rules in a folder and in its group folders. Files that start with `_` are helpers of the
    rules next to them."""
    for name in list_folder(folder):
        path, stem = f"{folder}/{name}", name.removesuffix(".py")
        code = stem.partition("_")[0].upper()
        if not code:
            continue
        if stem != name:
            yield RuleFile(code, family, stem, path, scope, group)
        elif group_code(name):
            of = RuleGroup(code, stem.partition("_")[2].replace("_", "-"), f"{path}/__init__.py")
            yield from _files(path, family, scope, of)


@cache
def load(file: RuleFile) -> Rule:
    """The rule in a file. Raises ValueError if the file does not contain the rule that it is named
    after."""
    with _LOADING:
        module = _module(file)
    for value in vars(module).values():
        if isinstance(value, Rule):
            if value.code != file.code:
                raise ValueError(f"{file.path} holds {value.code}")
            return value
    raise ValueError(f"{file.path} holds no rule")


def _module(file: RuleFile) -> ModuleType:
    """Loaded by its path, because searching for it takes longer than loading it."""
    folder = "" if file.group is None else f".{os.path.basename(os.path.dirname(file.path))}"
    name = f"hadoctor.rules.{file.family}{folder}.{file.stem}"
    if zipped(file.path):
        return import_module(name)
    module = sys.modules.get(name)
    if module is None:
        loader = SourceFileLoader(name, file.path)
        module = sys.modules[name] = module_from_spec(ModuleSpec(name, loader, origin=file.path))
        module.__file__ = file.path
        loader.exec_module(module)
    return module


class RuleSet:
    """The rules of a run; each is loaded when it is first needed."""

    def __init__(
        self,
        chosen: Iterable[RuleFile],
        loaded: Iterable[tuple[str, Rule]] = (),
        site: Sequence[SiteRule | Input] = (),
    ) -> None:
        self._files = tuple(chosen)
        self.site = {one.rule.code: one for one in site if isinstance(one, SiteRule)}
        self.unloaded = tuple(one for one in site if isinstance(one, Input))
        """The site rules that could not be loaded."""
        self._loaded = (*loaded, *((one.scope, one.rule) for one in self.site.values()))
        self._by_scope: dict[str, tuple[Rule, ...]] = {}

    def of(self, scope: str) -> tuple[Rule, ...]:
        """The rules for a scope."""
        if scope not in self._by_scope:
            files = (load(file) for file in self._files if file.scope == scope)
            self._by_scope[scope] = (*files, *(rule for of, rule in self._loaded if of == scope))
        return self._by_scope[scope]

    def load(self, *, peers: bool) -> None:
        """Loads the rules for a node ahead of time. `peers`: also those that compare nodes."""
        for scope in ("corosync", "pacemaker", "pair", "node", *["peers"] * peers):
            self.of(scope)

    def without_site(self) -> RuleSet:
        return RuleSet(self._files)

    def names(self, scope: str) -> tuple[tuple[str, str], ...]:
        """Codes and names of the rules for a scope, without loading them."""
        site = ((code, one.rule.name) for code, one in self.site.items() if one.scope == scope)
        return (*((file.code, file.name) for file in self._files if file.scope == scope), *site)


@cache
def all_rules() -> tuple[Rule, ...]:
    """Every built-in rule, by code."""
    return tuple(map(load, files()))


def rule_of(code: str) -> Rule | None:
    """The rule with this code; no other rule is loaded."""
    return _built_in(code) or getattr(sys.modules.get(SITE), code, None)


@cache
def _built_in(code: str) -> Rule | None:
    file = next((file for file in files() if file.code == code), None)
    return None if file is None else load(file)


def given(rules: Iterable[Rule]) -> RuleSet:
    """A set of rules that are already loaded. Rules outside a folder check a corosync.conf."""
    scopes = {file.code: file.scope for file in files()}
    return RuleSet((), ((scopes.get(rule.code, COROSYNC), rule) for rule in rules))


class UnknownCodeError(ValueError):
    """An unknown code or prefix. The text names it, with a suggestion."""


def chosen(
    select: Iterable[str] = (), ignore: Iterable[str] = (), site: Sequence[SiteRule | Input] = ()
) -> RuleSet:
    """The rules whose code, or that of their group, starts with one of `select` (all rules if it is
    empty) and none of `ignore`. Raises UnknownCodeError for a prefix without rules."""
    wanted, unwanted = split_codes(select), split_codes(ignore)
    for prefix in wanted + unwanted:
        # A site rule that was not loaded can have any code.
        of_site = any(isinstance(one, Input) or one.rule.within((prefix,)) for one in site)
        if not of_site and not any(f.within((prefix,)) for f in files()):
            raise UnknownCodeError(_unknown(prefix))

    def selected(one: RuleFile | Rule) -> bool:
        return (not wanted or one.within(wanted)) and not (unwanted and one.within(unwanted))

    kept = [one for one in site if isinstance(one, Input) or selected(one.rule)]
    return RuleSet(filter(selected, files()), site=kept)


def find(text: str) -> Rule | None:
    """A rule by code or by name."""
    wanted = text.strip()
    return _built_in(wanted.upper()) or next(
        (r for r in all_rules() if r.name == wanted.lower()), None
    )


def find_group(text: str) -> tuple[RuleGroup, tuple[Rule, ...]] | None:
    """A group by its code or its name, with its rules."""
    wanted = text.strip()
    members = [
        file
        for file in files()
        if file.group and (wanted.upper() == file.group.code or wanted.lower() == file.group.name)
    ]
    group = members[0].group if members else None
    return None if group is None else (group, tuple(map(load, members)))


def split_codes(texts: Iterable[str]) -> tuple[str, ...]:
    return tuple(code.strip().upper() for text in texts for code in text.split(",") if code.strip())


def _unknown(prefix: str) -> str:
    from hadoctor.phrase import did_you_mean
    from hadoctor.source import suggest

    near = suggest(prefix, [f.code for f in files()], distance=1)
    return f"no rule code starts with {prefix!r}{did_you_mean(near)}"


# The page of a rule: its title, introduction and sections by heading.

SECTIONS = ("Why", "When to ignore it", "Bad", "Good", "Sources")


class Page(NamedTuple):
    title: str
    lead: str
    sections: dict[str, str]


def parse(text: str) -> Page:
    """A page from a module's docstring."""
    head, *parts = re.split(r"^## ", text.strip() + "\n", flags=re.MULTILINE)
    title, _, lead = head.removeprefix("# ").partition("\n")
    sections = {}
    for part in parts:
        name, _, body = part.partition("\n")
        sections[name.strip()] = body.strip("\n")
    return Page(title.strip(), lead.strip(), sections)
