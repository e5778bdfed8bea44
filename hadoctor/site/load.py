"""Imports site rules."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, redirect_stdout
from importlib import import_module, invalidate_caches
from itertools import islice
from pathlib import Path
from types import ModuleType

from hadoctor.condition import Condition
from hadoctor.config import Config
from hadoctor.engine.apply import MOST, describe
from hadoctor.engine.registry import SITE, SiteRule
from hadoctor.facts import OF_NODES
from hadoctor.facts.subject import COROSYNC, FLEET, NODE, PACEMAKER, PAIR, PEERS, SCOPES, Input
from hadoctor.finding import Finding, Fix, Severity, Unchecked
from hadoctor.rule import FAMILIES, LAYERS, Check, Findings, Rule
from hadoctor.site.trust import refusal, unsafe
from hadoctor.source import Span
from hadoctor.util.formats import RULE

_LAYERS = {COROSYNC: "corosync", FLEET: "corosync", PACEMAKER: "pacemaker", PAIR: "pacemaker"}
"""The layer of a rule that does not name one, by its scope."""


class _InvalidError(Exception):
    """A file is not in the form of a rule."""


def of_config(config: Config) -> list[SiteRule | Input]:
    """The rules that a settings file names, if they may run."""
    if why := refusal(config):
        return [Input(config.path, "rule", f"site rules not loaded: {why}")]
    return in_folders(config.rules)


def in_folders(folders: Iterable[str]) -> list[SiteRule | Input]:
    """The rules in the folders, and an Input with the reason for each file that cannot be used."""
    for name in [name for name in sys.modules if name.startswith(f"{SITE}.")]:
        del sys.modules[name]
    invalidate_caches()
    by_code = vars(_package(SITE))
    found: list[SiteRule | Input] = []
    for number, folder in enumerate(dict.fromkeys(folders)):
        why = unsafe(folder) if os.path.isdir(folder) else "no such folder"
        paths = [] if why else _rule_files(Path(folder))
        if not paths:
            found.append(Input(folder, "rule", f"site rules not loaded: {why or 'no rule files'}"))
        package = _package(f"{SITE}.folder{number}", os.path.realpath(folder)).__name__
        for path in paths:
            module = ".".join((package, *path.relative_to(folder).with_suffix("").parts))
            try:
                one = _load(path, module)
                if by_code.setdefault(one.rule.code, one.rule) is not one.rule:
                    raise _InvalidError(f"another rule has the code {one.rule.code}")
                found.append(one)
            except Exception as error:
                plain = isinstance(error, _InvalidError | SyntaxError)
                why = str(error) if plain else describe(error)
                found.append(Input(str(path), "rule", f"site rule not loaded: {why}"))
    return found


def _rule_files(folder: Path) -> list[Path]:
    return [
        path
        for path in sorted(folder.rglob("*.py"))
        if not any(part.startswith(("_", ".")) for part in path.relative_to(folder).parts)
    ]


def _package(name: str, *folders: str) -> ModuleType:
    """The folders never get into sys.path, where their files could replace other modules."""
    package = sys.modules[name] = ModuleType(name)
    package.__path__ = list(folders)
    return package


def _load(path: Path, name: str) -> SiteRule:
    if not re.fullmatch(r"[a-z]+[0-9]{3}_[a-z0-9_]+", path.stem):
        raise _InvalidError("name the file like acme001_token_too_low.py, or a helper like _x.py")
    code = path.stem.partition("_")[0].upper()
    for family in FAMILIES:
        # Settings, root causes and repairs all select rules by prefix.
        if code.startswith(family):
            raise _InvalidError(f"codes that start with {family} are reserved for built-in rules")
    if why := RULE.refusal_of_text(path.read_text("utf-8", "replace")):
        raise _InvalidError(why)
    with _contained():
        module = import_module(name)
    rules = [one for one in vars(module).values() if isinstance(one, Rule) and one.module == name]
    if [one.code for one in rules] != [code]:
        raise _InvalidError(f'the file must have exactly one @rule, with the code "{code}"')
    (rule,) = rules
    if not isinstance(rule.severity, Severity) or rule.layer not in LAYERS:
        raise _InvalidError(f"severity must be a Severity, and layer one of {', '.join(LAYERS)}")
    if not isinstance(rule.covers, tuple) or not isinstance(rule.explains, tuple):
        raise _InvalidError("covers and explains must be tuples of codes")
    if not all(isinstance(one, Condition) for one in (rule.shows, rule.causes, rule.may_cause)):
        raise _InvalidError("shows, causes and may_cause must be a Condition; join several with |")
    scope = getattr(module, "SCOPE", None) or _scope(rule)
    if scope not in SCOPES:
        raise _InvalidError(f"SCOPE must be one of {', '.join(SCOPES)}")
    layer = _LAYERS.get(scope, rule.layer) if rule.layer == LAYERS[0] else rule.layer
    rule = rule._replace(check=_guarded(rule.check), layer=layer, since="")
    return SiteRule(str(path), scope, rule)


def _scope(rule: Rule) -> str:
    """What a rule checks, by the facts that it needs."""
    needed = [kind for name, kind in rule.needs.items() if name not in rule.optional]
    names = {kind.__name__.removesuffix("File") for kind in needed}
    if names & {"Peers", "Fleet"}:
        return PEERS if "Peers" in names else FLEET
    if any(kind.__module__.startswith(OF_NODES) for kind in needed):
        return NODE
    if "Pacemaker" in names:
        return PAIR if "Corosync" in names else PACEMAKER
    return COROSYNC


@contextmanager
def _contained() -> Iterator[None]:
    """A stray print() must not spoil a JSON report, nor exit() turn a build green. No bytecode is left
    in the user's repository."""
    before, sys.dont_write_bytecode = sys.dont_write_bytecode, True
    try:
        with redirect_stdout(sys.stderr):
            yield
    except SystemExit as error:
        raise RuntimeError("a rule must not exit") from error
    finally:
        sys.dont_write_bytecode = before


def _guarded(check: Check) -> Check:
    """Rejects malformed findings here, as they would later break the whole report."""

    def guarded(**facts: object) -> Findings:
        with _contained():
            answers = list(islice(check(**facts), MOST + 1))
        if not all(map(_well_formed, answers)):
            raise TypeError("expected Finding(text, at=span) or Unchecked(text, span)")
        yield from answers

    return guarded


def _well_formed(answer: object) -> bool:
    if isinstance(answer, Unchecked):
        return isinstance(answer.why, str) and isinstance(answer.at, Span)
    return (
        isinstance(answer, Finding)
        and all(isinstance(text, str) for text in (answer.message, answer.why))
        and all(isinstance(at, Span) for at in (answer.at, *(note.at for note in answer.notes)))
        and all(thing.kind.value for thing in answer.about)
        and isinstance(answer.severity, Severity | None)
        and isinstance(answer.fix, Fix | None)
        and answer.layer in ("", *LAYERS)
    )
