"""Site rules: a team's own rules, in the folders that its settings name.

This module decides whether their code may run, imports them so that a broken one cannot stop the others,
and tests each against its page."""

from __future__ import annotations

import os
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, redirect_stdout, suppress
from functools import cache, wraps
from importlib import import_module, invalidate_caches
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from itertools import islice
from operator import attrgetter
from pathlib import Path
from tempfile import TemporaryDirectory
from types import ModuleType
from typing import Any, NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.engine.apply_rule import MAX_FINDINGS, describe_exception
from hadoctor.engine.config import NAMED_BY_OPTION, Config, discover
from hadoctor.engine.examples import Example, rule_examples
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import SITE_PACKAGE, RuleSelection, SiteRule
from hadoctor.engine.rule_page import SECTIONS, parse_page
from hadoctor.facts import NODE_FACTS_PREFIX
from hadoctor.facts.subject import COROSYNC, FLEET, NODE, PACEMAKER, PAIR, PEERS, SCOPES, Input
from hadoctor.finding import Finding, Fix, Severity, Unchecked
from hadoctor.model.pacemaker.services import (
    CATALOGUE_NAME,
    ServiceEntry,
    read_catalogue,
    set_site_services,
)
from hadoctor.rule import FAMILIES, LAYERS, Check, Findings, Rule
from hadoctor.source import Span
from hadoctor.util.compat import decode_text, read_text
from hadoctor.util.files import why_open_to_others
from hadoctor.util.formats import RULE, TRUSTED

# Imports site rules.

_LAYERS = {COROSYNC: "corosync", FLEET: "corosync", PACEMAKER: "pacemaker", PAIR: "pacemaker"}
"""The layer (the part of the stack that a rule is about) of a rule that does not name one, by its scope (the
kind of input that it checks)."""


class _InvalidError(Exception):
    """A file is not in the form of a rule."""


def load_site_rules(config: Config) -> list[SiteRule | Input]:
    """Loads the rules that a settings file names, if they may run."""
    if why := why_untrusted(config):
        return [Input(config.path, "rule", f"site rules not loaded: {why}")]
    return load_rule_folders(config.rules)


def load_site_services() -> None:
    """Loads only the site's entries for the catalogue of services, for a command that runs no rules. Errors
    are ignored here, as `check` and `diagnose` report them."""
    services: list[ServiceEntry] = []
    with suppress(ValueError, OSError):
        config = discover(())
        for folder in config.rules if config.rules and not why_untrusted(config) else ():
            if not why_unsafe(folder):
                services += _read_services(folder)
    set_site_services(services)


def _read_services(folder: str) -> tuple[ServiceEntry, ...]:
    path = Path(folder, CATALOGUE_NAME)
    return read_catalogue(decode_text(path.read_bytes())) if path.is_file() else ()


def load_rule_folders(folders: Iterable[str]) -> list[SiteRule | Input]:
    """Loads the rules in the folders. Returns an `Input` with the reason for each file that cannot be
    used. The site's entries for the catalogue of services are loaded too."""
    for name in [name for name in sys.modules if name.startswith(f"{SITE_PACKAGE}.")]:
        del sys.modules[name]
    invalidate_caches()
    install_old_names()
    # The rules become attributes of the package, where `registry.rule_of` looks for them.
    by_code = vars(_register_package(SITE_PACKAGE))
    results: list[SiteRule | Input] = []
    services: list[ServiceEntry] = []
    for number, folder in enumerate(dict.fromkeys(folders)):
        why = why_unsafe(folder) if os.path.isdir(folder) else "no such folder"
        paths = [] if why else _rule_files(Path(folder))
        catalogue = Path(folder, CATALOGUE_NAME)
        if not why and catalogue.is_file():
            try:
                services += _read_services(folder)
            except (ValueError, OSError) as error:
                results.append(Input(str(catalogue), "rule", f"services not loaded: {error}"))
        elif not paths:
            results.append(
                Input(folder, "rule", f"site rules not loaded: {why or 'no rule files'}")
            )
        package = _register_package(
            f"{SITE_PACKAGE}.folder{number}", os.path.realpath(folder)
        ).__name__
        for path in paths:
            module = ".".join((package, *path.relative_to(folder).with_suffix("").parts))
            try:
                loaded = _load(path, module)
                if by_code.setdefault(loaded.rule.code, loaded.rule) is not loaded.rule:
                    raise _InvalidError(f"another rule has the code {loaded.rule.code}")
                results.append(loaded)
            except Exception as error:
                is_expected = isinstance(error, _InvalidError | SyntaxError)
                why = str(error) if is_expected else describe_exception(error)
                results.append(Input(str(path), "rule", f"site rule not loaded: {why}"))
    set_site_services(services)
    return results


@contextmanager
def rule_folders_loaded(folders: Iterable[str]) -> Iterator[list[SiteRule | Input]]:
    """Loads the rules like `load_rule_folders`, and removes the site's services from the catalogue at the
    end, as the same process may go on with other settings."""
    try:
        yield load_rule_folders(folders)
    finally:
        set_site_services(())


def _rule_files(folder: Path) -> list[Path]:
    return [
        path
        for path in sorted(folder.rglob("*.py"))
        if not any(part.startswith(("_", ".")) for part in path.relative_to(folder).parts)
    ]


def _register_package(name: str, *folders: str) -> ModuleType:
    """Registers a package for the folders. They never get into sys.path, where their files could replace
    other modules."""
    package = sys.modules[name] = ModuleType(name)
    package.__path__ = list(folders)
    return package


def _load(path: Path, name: str) -> SiteRule:
    if not re.fullmatch(r"[a-z]+[0-9]{3}_[a-z0-9_]+", path.stem):
        raise _InvalidError("name the file like acme001_token_too_low.py, or a helper like _x.py")
    code = path.stem.partition("_")[0].upper()
    for family in FAMILIES:
        # Settings, root causes and repairs all select rules by prefix, and would take this one for
        # built-in.
        if code.startswith(family):
            raise _InvalidError(f"codes that start with {family} are reserved for built-in rules")
    # A rule that is marked as written for a newer hadoctor is refused.
    if why := RULE.refusal_of_text(path.read_text("utf-8", "replace")):
        raise _InvalidError(why)
    with _isolated():
        module = import_module(name)
    rules = [
        value for value in vars(module).values() if isinstance(value, Rule) and value.module == name
    ]
    if [rule.code for rule in rules] != [code]:
        raise _InvalidError(f'the file must have exactly one @rule, with the code "{code}"')
    (rule,) = rules
    if not isinstance(rule.severity, Severity) or rule.layer not in LAYERS:
        raise _InvalidError(f"severity must be a Severity, and layer one of {', '.join(LAYERS)}")
    if not isinstance(rule.covers, tuple) or not isinstance(rule.explains, tuple):
        raise _InvalidError("covers and explains must be tuples of codes")
    if not all(isinstance(value, Condition) for value in (rule.shows, rule.causes, rule.may_cause)):
        raise _InvalidError("shows, causes and may_cause must be a Condition; join several with |")
    scope = getattr(module, "SCOPE", None) or _infer_scope(rule)
    if scope not in SCOPES:
        raise _InvalidError(f"SCOPE must be one of {', '.join(SCOPES)}")
    # `@rule` gives the first layer to a rule that names none and has no built-in prefix.
    layer = _LAYERS.get(scope, rule.layer) if rule.layer == LAYERS[0] else rule.layer
    rule = rule._replace(check=_validating(rule.check), layer=layer, since="")
    return SiteRule(str(path), scope, rule)


def _infer_scope(rule: Rule) -> str:
    """Returns what a rule checks, judging by the facts that it needs."""
    needed = [kind for name, kind in rule.needs.items() if name not in rule.optional]
    names = {kind.__name__.removesuffix("File") for kind in needed}
    if names & {"Peers", "Fleet"}:
        return PEERS if "Peers" in names else FLEET
    if any(kind.__module__.startswith(NODE_FACTS_PREFIX) for kind in needed):
        return NODE
    if "Pacemaker" in names:
        return PAIR if "Corosync" in names else PACEMAKER
    return COROSYNC


@contextmanager
def _isolated() -> Iterator[None]:
    """Isolates the code of a site rule.

    A stray print() must not spoil a JSON report, and exit() must not make a build pass. No bytecode is left
    in the user's repository."""
    before, sys.dont_write_bytecode = sys.dont_write_bytecode, True
    try:
        with redirect_stdout(sys.stderr):
            yield
    except SystemExit as error:
        raise RuntimeError("a rule must not exit") from error
    finally:
        sys.dont_write_bytecode = before


def _validating(check: Check) -> Check:
    """Wraps a check so that it rejects malformed findings, which would later break the whole report."""

    def guarded(**facts: object) -> Findings:
        with _isolated():
            answers = list(islice(check(**facts), MAX_FINDINGS + 1))
        if not all(map(_is_well_formed, answers)):
            raise TypeError("expected Finding(text, at=span) or Unchecked(text, span)")
        yield from answers

    return guarded


def _is_well_formed(answer: object) -> bool:
    if isinstance(answer, Unchecked):
        return isinstance(answer.why, str) and isinstance(answer.at, Span)
    return (
        isinstance(answer, Finding)
        and all(isinstance(text, str) for text in (answer.message, answer.why))
        and all(isinstance(at, Span) for at in (answer.at, *(note.at for note in answer.notes)))
        # This raises an exception for anything that is not a `Thing`.
        and all(thing.kind.value for thing in answer.about)
        and isinstance(answer.severity, Severity | None)
        and isinstance(answer.fix, Fix | None)
        and answer.layer in ("", *LAYERS)
    )


# Whether the site rules of a settings file may run. Ownership alone does not decide it: a user who unpacks
# somebody else's archive owns the hadoctor.toml in it. So the user also has to name the file, on the
# command line or once in the list of trusted files.


def trust_list_path() -> str:
    """Returns the path of the list of trusted settings files."""
    folder = os.environ.get("XDG_CONFIG_HOME", "")
    folder = folder if os.path.isabs(folder) else os.path.expanduser("~/.config")
    return os.path.join(folder, "hadoctor", "trusted")


def trust(settings: str) -> None:
    """Adds a settings file to the list. Raises OSError, or ValueError with the reason."""
    entry, path = _trust_entry(settings), trust_list_path()
    if b"\n" in entry:
        raise ValueError("its path contains a line break")
    if why := _why_list_too_new():
        raise ValueError(why)
    if entry in _trusted_entries():
        return
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    # `why_open_to_others` returns why a path is open to users other than this one and root, or "".
    if why := why_open_to_others(path if os.path.lexists(path) else os.path.dirname(path)):
        raise ValueError(why)
    with open(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600), "ab") as stream:
        # A new list begins with a comment that names its format.
        stream.write(b"" if stream.tell() else TRUSTED.comment.encode())
        stream.write(entry + b"\n")


def why_untrusted(config: Config) -> str:
    """Returns why the rules of a settings file must not run; empty if they may."""
    if why := why_unsafe(config.path):
        return why
    if config.origin == NAMED_BY_OPTION:
        return ""
    if (why := _why_list_too_new()) or _trust_entry(config.path) in _trusted_entries():
        return why
    return sh("they are code; if they are yours, run: hadoctor rule trust -- {}", config.path)


def why_unsafe(path: str) -> str:
    """Returns why root must not run code from a file or folder; empty if it may."""
    why = why_open_to_others(path, with_content=True) if os.geteuid() == 0 else ""
    return why and f"running as root, and {why}"


def _trust_entry(settings: str) -> bytes:
    """Returns the line for a settings file in the list of trusted files.

    Links are resolved in the folder, but not in the file's own name. The rules are looked up next to the
    settings file, so a link to a trusted file could load other rules, and is not trusted."""
    folder, name = os.path.split(settings)
    return os.fsencode(os.path.join(os.path.realpath(folder), name))


def _why_list_too_new() -> str:
    """Returns an error message if a newer hadoctor wrote the list of trusted files; otherwise an empty
    string."""
    why = TRUSTED.refusal_of_text(b"\n".join(_trusted_entries()).decode("latin-1"))
    return why and f"{trust_list_path()} was {why}"


def _trusted_entries() -> list[bytes]:
    path = trust_list_path()
    if why_open_to_others(path) or not os.path.isfile(path) or not os.access(path, os.R_OK):
        return []
    with open(path, "rb") as stream:
        return stream.read().split(b"\n")


# Tests a site rule against its page, as the built-in rules are tested.


def page_failures(site: SiteRule) -> Iterator[str]:
    """Yields each way in which a site rule and its page disagree."""
    rule, page = site.rule, parse_page(site.rule.page)
    if page.title != f"{rule.code} {rule.name}" or not page.introduction:
        yield f"the page must start with '# {rule.code} {rule.name}' and a summary"
    if missing := [name for name in SECTIONS if not page.sections.get(name)]:
        yield f"sections missing from the page: {', '.join(missing)}"
        return
    try:
        for heading in ("Bad", "Good"):
            for number, example in enumerate(
                rule_examples(rule, heading, Path(site.path).parent), 1
            ):
                if why := _example_failure(site, example, bad=heading == "Bad"):
                    yield f"{heading} example {number}: {why}"
    except (ValueError, LookupError, AttributeError, OSError) as error:
        yield f"cannot read an example: {error}"


def _example_failure(site: SiteRule, example: Example, *, bad: bool) -> str:
    with TemporaryDirectory() as folder:
        report = run_example(example, RuleSelection((), site=[site]), Path(folder))
    if report.unreadable:
        return report.unreadable[0].error
    if site.rule.code not in report.checked:
        why = report.skipped[0].why if report.skipped else f"its scope is '{site.scope}'"
        return f"the rule did not run: {why}"
    if bad:
        return "" if report.findings else "no finding"
    return f"unexpected finding: {report.findings[0]}" if report.findings else ""


# Old names: the imports of site rules keep working after hadoctor's modules and names have changed.

_OLD_NAMES = os.path.join(os.path.dirname(__file__), "old_names.txt")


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
def install_old_names() -> None:
    """Makes all old modules and names of the table available in this process."""
    successors: dict[str, str] = {}
    renames: dict[str, dict[str, _Rename]] = defaultdict(dict)
    for line in read_text(_OLD_NAMES).splitlines():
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
        value: Any
        member = new_name.rpartition(".")[2]
        if class_name and not hasattr(owner, member):
            # Only instances have the attribute, as `__init__` sets it.
            value = property(attrgetter(member))
        else:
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
