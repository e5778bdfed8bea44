"""Finds the rules by listing one folder, selects them by code, and loads them when an input needs them.

A rule's file is named after its code (`cor006_not_an_integer.py`), so selecting needs no import. Rules are
loaded by scope, which is the kind of input that they check: checking a corosync.conf does not load the rules
about resources."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from types import ModuleType
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.facts.subject import (
    COROSYNC,
    HOST,
    KEY,
    NODE,
    PACEMAKER,
    PAIR,
    PEERS,
    SCOPES,
    SETUP,
    Input,
)
from hadoctor.finding import Reported
from hadoctor.rule import Rule, Selector, Trait, group_code
from hadoctor.util.package_files import is_zipped, list_folder, read_text

_LOADING = threading.RLock()
"""Held while a rule's module is imported. Plans for several nodes are made in parallel threads, and no
thread may see a module that is half loaded."""
SITE_PACKAGE = "hadoctor_site"
"""The package of the site rules, if any were loaded. Its attributes are the rules, by code."""
KEY_MODE = "authkey permissions"
TIME_SYNC = "time sync"
HOST_TOPICS = {
    **dict.fromkeys(("FW001", "FW003", "FW004", "FW008"), "firewall"),
    **dict.fromkeys(("SEC003", "SEC006"), KEY_MODE),
    **dict.fromkeys(("TIM002", "TIM005", "TIM006", "TIM007", "TIM008"), TIME_SYNC),
}
"""The rules about a node that `check` runs on it, each with its topic."""
_BORROWED_CODES = {
    HOST: (*HOST_TOPICS, *"NET001 NET005 NET006 NET007 NET014 NET021 NET031 NET032 SEC005".split()),
    SETUP: ("FW003", "FW004", "SEC003"),
    KEY: ("SEC003",),
}
"""The rules of the scopes without a folder. They are named here, so that no other has to be loaded."""


class SiteRule(NamedTuple):
    """A team's own rule, with its file and scope."""

    path: str
    scope: str
    rule: Rule


class RuleGroup(NamedTuple):
    """Several related rules with a common code and name, which select all of them."""

    code: str
    name: str
    path: str
    """The path of the file with its page."""

    @property
    def page(self) -> str:
        import ast

        return ast.get_docstring(ast.parse(read_text(self.path))) or ""


class RuleFile(NamedTuple):
    """What the path of a rule's file says about the rule, without importing it."""

    code: str
    family: str
    """The name of its folder directly below `rules/`."""
    stem: str
    """The name of its file without `.py`."""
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
def rule_files() -> tuple[RuleFile, ...]:
    """Returns every rule file, sorted by code. Raises ValueError if a code is used twice, or if there are
    no rules."""
    from hadoctor import rules

    by_code: dict[str, RuleFile] = {}
    for folder in rules.__path__:
        for family in list_folder(folder):
            for file in rule_files_in(os.path.join(folder, family)):
                if file.code in by_code:
                    raise ValueError(f"two files have the code {file.code}")
                by_code[file.code] = file
    if not by_code:
        # Without rules, every input would pass.
        raise ValueError(f"there are no rules in {', '.join(rules.__path__)}")
    return tuple(by_code[code] for code in sorted(by_code))


def rule_files_in(folder: str) -> Iterator[RuleFile]:
    """Yields the rule files in a folder. Its `__init__.py` defines what they check: `SCOPE =
    "pacemaker"`."""
    try:
        text = read_text(f"{folder}/__init__.py")
    except OSError:
        return
    # The line is read as text, because importing all these modules would take 2 ms at every start.
    _, _, remainder = text.partition('SCOPE = "')
    scope = remainder.partition('"')[0]
    if scope not in SCOPES:
        raise ValueError(f'{folder}/__init__.py needs a line SCOPE = "...": {", ".join(SCOPES)}')
    yield from _walk_rule_files(folder, os.path.basename(folder), scope)


def _walk_rule_files(
    folder: str, family: str, scope: str, group: RuleGroup | None = None
) -> Iterator[RuleFile]:
    """Yields the rule files in a folder and in its group folders. Files that start with `_` are helper
    modules."""
    for name in list_folder(folder):
        path, stem = f"{folder}/{name}", name.removesuffix(".py")
        code = stem.partition("_")[0].upper()
        if not code:
            continue
        if stem != name:
            yield RuleFile(code=code, family=family, stem=stem, path=path, scope=scope, group=group)
        elif group_code(name):
            subgroup = RuleGroup(
                code, stem.partition("_")[2].replace("_", "-"), f"{path}/__init__.py"
            )
            yield from _walk_rule_files(path, family, scope, subgroup)


@cache
def load(file: RuleFile) -> Rule:
    """Returns the rule in a file. Raises ValueError if the file does not contain the rule that it is named
    after."""
    with _LOADING:
        module = _import_rule_module(file)
    for value in vars(module).values():
        if isinstance(value, Rule):
            if value.code != file.code:
                raise ValueError(f"{file.path} holds {value.code}")
            return value
    raise ValueError(f"{file.path} holds no rule")


def _import_rule_module(file: RuleFile) -> ModuleType:
    """Imports a rule's module by its path, because searching for it takes longer than loading it."""
    folder = "" if file.group is None else f".{os.path.basename(os.path.dirname(file.path))}"
    name = f"hadoctor.rules.{file.family}{folder}.{file.stem}"
    if is_zipped(file.path):
        return import_module(name)
    module = sys.modules.get(name)
    if module is None:
        loader = SourceFileLoader(name, file.path)
        module = sys.modules[name] = module_from_spec(ModuleSpec(name, loader, origin=file.path))
        module.__file__ = file.path
        loader.exec_module(module)
    return module


class RuleSelection:
    """The rules of a run; each is loaded when it is first needed."""

    def __init__(
        self,
        files: Iterable[RuleFile],
        loaded_with_scopes: Iterable[tuple[str, Rule]] = (),
        site: Sequence[SiteRule | Input] = (),
    ) -> None:
        self._files = tuple(files)
        self.site_rules = {entry.rule.code: entry for entry in site if isinstance(entry, SiteRule)}
        self.unloadable_site_rules = tuple(entry for entry in site if isinstance(entry, Input))
        self._loaded = (
            *loaded_with_scopes,
            *((entry.scope, entry.rule) for entry in self.site_rules.values()),
        )
        self._by_scope: dict[str, tuple[Rule, ...]] = {}

    def of(self, scope: str) -> tuple[Rule, ...]:
        """Returns the rules for a scope."""
        if codes := _BORROWED_CODES.get(scope):
            rules = (load(file) for file in self._files if file.code in codes)
            return tuple(rules if scope == HOST else map(Rule.for_files, rules))
        if scope not in self._by_scope:
            built_in = (load(file) for file in self._files if file.scope == scope)
            self._by_scope[scope] = (
                *built_in,
                *(rule for rule_scope, rule in self._loaded if rule_scope == scope),
            )
        return self._by_scope[scope]

    def load(self, *, peers: bool) -> None:
        """Loads the rules for a node ahead of time. With `peers`, also loads those that compare nodes."""
        for scope in (COROSYNC, PACEMAKER, PAIR, NODE):
            self.of(scope)
        if peers:
            self.of(PEERS)

    def without_site(self) -> RuleSelection:
        return RuleSelection(self._files)

    def names(self, scope: str) -> tuple[tuple[str, str], ...]:
        """Returns the codes and names of the rules for a scope, without loading them."""
        site = (
            (code, entry.rule.name)
            for code, entry in self.site_rules.items()
            if entry.scope == scope
        )
        return (*((file.code, file.name) for file in self._files if file.scope == scope), *site)


@cache
def all_rules() -> tuple[Rule, ...]:
    """Returns every built-in rule, sorted by code."""
    return tuple(map(load, rule_files()))


def rule_of(code: str) -> Rule | None:
    """Returns the rule with this code, without loading any other."""
    return _find_built_in(code) or getattr(sys.modules.get(SITE_PACKAGE), code, None)


def has_trait(reported: Reported, traits: Trait) -> bool:
    """Returns whether the rule of a finding has any of these traits."""
    rule = rule_of(reported.code)
    return rule is not None and bool(rule.traits & traits)


def is_selected(reported: Reported, selector: Selector) -> bool:
    """Returns whether a finding matches `selector`, with which one rule refers to the findings of others, as
    in `Rule.covers`. A selector is either prefixes of codes, or conditions that the finding's rule shows or
    finds."""
    if not isinstance(selector, Condition):
        return reported.within(selector)
    rule = rule_of(reported.code)
    return rule is not None and bool(selector & (rule.shows | rule.finds))


@cache
def _find_built_in(code: str) -> Rule | None:
    file = next((file for file in rule_files() if file.code == code), None)
    return None if file is None else load(file)


def selection_of(rules: Iterable[Rule]) -> RuleSelection:
    """Returns a selection of rules that are already loaded. Rules that are not built in check a
    corosync.conf."""
    scopes = {file.code: file.scope for file in rule_files()}
    return RuleSelection((), ((scopes.get(rule.code, COROSYNC), rule) for rule in rules))


class UnknownCodeError(ValueError):
    """An unknown code or prefix. The text names it, with a suggestion."""


def select_rules(
    select: Iterable[str] = (), ignore: Iterable[str] = (), site: Sequence[SiteRule | Input] = ()
) -> RuleSelection:
    """Returns the rules whose code, or that of their group, starts with one of `select` and with none of
    `ignore`.

    An empty `select` means all rules. Raises UnknownCodeError for a prefix without rules."""
    wanted, unwanted = split_codes(select), split_codes(ignore)
    for prefix in wanted + unwanted:
        # A site rule that was not loaded can have any code.
        in_site_rules = any(
            isinstance(entry, Input) or entry.rule.within((prefix,)) for entry in site
        )
        if not in_site_rules and not any(file.within((prefix,)) for file in rule_files()):
            raise UnknownCodeError(_unknown_code_message(prefix))

    def is_selected(rule: RuleFile | Rule) -> bool:
        return (not wanted or rule.within(wanted)) and not (unwanted and rule.within(unwanted))

    kept = [entry for entry in site if isinstance(entry, Input) or is_selected(entry.rule)]
    return RuleSelection(filter(is_selected, rule_files()), site=kept)


def find_rule(text: str) -> Rule | None:
    """Returns a built-in rule by its code or its name."""
    wanted = text.strip()
    return _find_built_in(wanted.upper()) or next(
        (rule for rule in all_rules() if rule.name == wanted.lower()), None
    )


def find_group(text: str) -> tuple[RuleGroup, tuple[Rule, ...]] | None:
    """Returns a group by its code or its name, with its rules."""
    wanted = text.strip()
    members = [
        file
        for file in rule_files()
        if file.group and (wanted.upper() == file.group.code or wanted.lower() == file.group.name)
    ]
    group = members[0].group if members else None
    return None if group is None else (group, tuple(map(load, members)))


def split_codes(texts: Iterable[str]) -> tuple[str, ...]:
    return tuple(code.strip().upper() for text in texts for code in text.split(",") if code.strip())


def _unknown_code_message(prefix: str) -> str:
    from hadoctor.phrase import did_you_mean
    from hadoctor.spelling import suggest

    suggestion = suggest(prefix, [file.code for file in rule_files()], distance=1)
    return f"no rule code starts with {prefix!r}{did_you_mean(suggestion)}"
