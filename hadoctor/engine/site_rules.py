"""Loads site rules: a team's own rules, in the folders that its settings name. A broken rule cannot stop the
others."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, redirect_stdout, suppress
from importlib import import_module, invalidate_caches
from itertools import islice
from pathlib import Path
from types import ModuleType

from hadoctor.condition import Condition
from hadoctor.engine.apply_rule import MAX_FINDINGS, describe_site_error
from hadoctor.engine.config import NAMED_BY_OPTION, Config, find_config, node_settings_path
from hadoctor.engine.registry import SITE_PACKAGE, SiteRule
from hadoctor.engine.site_trust import why_services_untrusted, why_unsafe, why_untrusted
from hadoctor.facts import NODE_FACTS_PREFIX
from hadoctor.facts.conf_fleet import Fleet
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.peers import Peers
from hadoctor.facts.subject import COROSYNC, FLEET, NODE, PACEMAKER, PAIR, PEERS, SCOPES, Input
from hadoctor.finding import Finding, Fix, Severity, Unchecked
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import (
    CATALOGUE_NAME,
    ServiceEntry,
    parse_entries,
    read_catalogue,
    set_site_services,
    site_request_names,
)
from hadoctor.rule import FAMILIES, LAYERS, Check, Findings, Rule
from hadoctor.source import Span
from hadoctor.util.encoding import decode_text
from hadoctor.util.formats import RULE

_DEFAULT_LAYER_BY_SCOPE = {
    COROSYNC: "corosync",
    FLEET: "corosync",
    PACEMAKER: "pacemaker",
    PAIR: "pacemaker",
}


class _NotARuleError(Exception):
    """A file is not in the form of a rule."""


class _UnloadedServices(Input):
    """A settings file whose own entries for services are not in use."""


def load_site_rules(config: Config) -> list[SiteRule | Input]:
    """Loads the services of a settings file and the rules that it names, if they may run."""
    services, unloaded = _services_in_settings(config)
    if config.rules and (why := why_untrusted(config)):
        set_site_services(services)
        unloaded += _unloaded_requests(config.rules, why)
        return [Input(config.path, "rule", f"site rules not loaded: {why}"), *unloaded]
    return [*unloaded, *load_rule_folders(config.rules, services)]


def _services_in_settings(config: Config) -> tuple[list[ServiceEntry], list[Input]]:
    """Returns the entries under `services` that may be used, and the reasons why others are not."""
    services: list[ServiceEntry] = []
    reasons = [*config.unused_requests]
    if config.services and (why := why_services_untrusted(config)):
        reasons.append((config.path, why))
    else:
        try:
            services += parse_entries(config.services)
        except ValueError as error:
            reasons.append((config.path, str(error)))
    return services, [
        _UnloadedServices(path, "rule", f"services not loaded: {why}") for path, why in reasons
    ]


def _unloaded_requests(folders: Iterable[str], why: str) -> Iterator[Input]:
    """Yields each catalogue in folders that may not be loaded, unless it clearly has no request. Otherwise
    `diagnose --wait` would succeed without it."""
    for folder in folders:
        try:
            has_request = any(entry.request for entry in _read_services(folder))
        except (ValueError, OSError):
            has_request = True
        if has_request:
            yield Input(os.path.join(folder, CATALOGUE_NAME), "rule", f"requests not loaded: {why}")


def may_have_requests(entry: Input) -> bool:
    """Returns whether an input that was not loaded has a site's services, or is a folder that is missing."""
    return entry.kind == "rule" and (
        isinstance(entry, _UnloadedServices)
        or entry.path.endswith(CATALOGUE_NAME)
        or not os.path.exists(entry.path)
    )


def options_for_same_requests(config: Config) -> tuple[str, ...]:
    """Returns the options with which a command in another folder or on another node makes the requests that
    were loaded from these settings, or fails."""
    is_named = config.path and config.origin == NAMED_BY_OPTION
    # Planned work never overlooks a node's own settings, and --config would also trust their rules.
    may_be_overlooked = site_request_names() and config.path not in ("", node_settings_path())
    return ("--config", config.path) if is_named or may_be_overlooked else ()


def load_site_services(*, is_for_this_node: bool) -> None:
    """Loads only the site's entries for the catalogue of services, for a command that runs no rules. Errors
    are ignored here, as `check` and `diagnose` report them."""
    services: list[ServiceEntry] = []
    with suppress(ValueError, OSError):
        config = find_config(is_for_this_node=is_for_this_node)
        services, _ = _services_in_settings(config)
        if config.rules and not why_untrusted(config):
            for folder in config.rules:
                if not why_unsafe(folder):
                    services += _read_services(folder)
    set_site_services(services)


def _read_services(folder: str) -> tuple[ServiceEntry, ...]:
    path = Path(folder, CATALOGUE_NAME)
    return read_catalogue(decode_text(path.read_bytes())) if path.is_file() else ()


def load_rule_folders(
    folders: Iterable[str], first_services: Iterable[ServiceEntry] = ()
) -> list[SiteRule | Input]:
    """Loads the rules in the folders. Returns an `Input` with the reason for each file that cannot be
    used. The site's entries for the catalogue of services are loaded too, after `first_services`."""
    for name in [name for name in sys.modules if name.startswith(f"{SITE_PACKAGE}.")]:
        del sys.modules[name]
    invalidate_caches()
    # The rules become attributes of the package, where `registry.rule_of` looks for them.
    rules_by_code = vars(_register_package(SITE_PACKAGE))
    results: list[SiteRule | Input] = []
    services = [*first_services]
    for number, folder in enumerate(dict.fromkeys(folders)):
        if why := why_unsafe(folder) if os.path.isdir(folder) else "no such folder":
            results.append(Input(folder, "rule", f"site rules not loaded: {why}"))
            results += _unloaded_requests([folder], why)
            continue
        paths, catalogue = _rule_files(Path(folder)), Path(folder, CATALOGUE_NAME)
        if not paths and not catalogue.is_file():
            results.append(Input(folder, "rule", "site rules not loaded: no rule files"))
        try:
            services += _read_services(folder)
        except (ValueError, OSError) as error:
            results.append(Input(str(catalogue), "rule", f"services not loaded: {error}"))
        package = f"{SITE_PACKAGE}.folder{number}"
        _register_package(package, os.path.realpath(folder))
        for path in paths:
            module = ".".join((package, *path.relative_to(folder).with_suffix("").parts))
            results.append(_load_unless_broken(path, module, rules_by_code))
    set_site_services(services)
    return results


@contextmanager
def rule_folders_loaded(config: Config) -> Iterator[list[SiteRule | Input]]:
    """Loads the rules like `load_rule_folders`, and removes the site's services from the catalogue at the
    end, as the same process may go on with other settings."""
    try:
        yield load_rule_folders(config.rules, parse_entries(config.services))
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


def _load_unless_broken(
    path: Path, module: str, rules_by_code: dict[str, Rule]
) -> SiteRule | Input:
    """Loads a rule and adds it to `rules_by_code`, or returns an `Input` with the reason why that failed."""
    try:
        loaded = _load(path, module)
        if rules_by_code.setdefault(loaded.rule.code, loaded.rule) is not loaded.rule:
            raise _NotARuleError(f"another rule has the code {loaded.rule.code}")
    except Exception as error:
        is_expected = isinstance(error, _NotARuleError | SyntaxError)
        why = str(error) if is_expected else describe_site_error(error)
        return Input(str(path), "rule", f"site rule not loaded: {why}")
    return loaded


def _load(path: Path, name: str) -> SiteRule:
    if not re.fullmatch(r"[a-z]+[0-9]{3}_[a-z0-9_]+", path.stem):
        raise _NotARuleError("name the file like acme001_token_too_low.py, or a helper like _x.py")
    code = path.stem.partition("_")[0].upper()
    for family in FAMILIES:
        # Settings, root causes and repairs all select rules by prefix, and would take this one for
        # built-in.
        if code.startswith(family):
            raise _NotARuleError(f"codes that start with {family} are reserved for built-in rules")
    if why := RULE.refusal_of_text(path.read_text("utf-8", "replace")):
        raise _NotARuleError(why)
    with _isolated():
        module = import_module(name)
    rules = [
        value for value in vars(module).values() if isinstance(value, Rule) and value.module == name
    ]
    if [rule.code for rule in rules] != [code]:
        raise _NotARuleError(f'the file must have exactly one @rule, with the code "{code}"')
    (rule,) = rules
    if not isinstance(rule.severity, Severity) or rule.layer not in LAYERS:
        raise _NotARuleError(f"severity must be a Severity, and layer one of {', '.join(LAYERS)}")
    if not all(isinstance(value, tuple | Condition) for value in (rule.covers, rule.explains)):
        raise _NotARuleError("covers and explains must be tuples of codes, or conditions")
    if not all(isinstance(value, Condition) for value in (rule.shows, rule.causes, rule.may_cause)):
        raise _NotARuleError("shows, causes and may_cause must be a Condition; join several with |")
    scope = getattr(module, "SCOPE", None) or _infer_scope(rule)
    if scope not in SCOPES:
        raise _NotARuleError(f"SCOPE must be one of {', '.join(SCOPES)}")
    # `@rule` gives the first layer to a rule that names none and has no built-in prefix.
    layer = (
        _DEFAULT_LAYER_BY_SCOPE.get(scope, rule.layer) if rule.layer == LAYERS[0] else rule.layer
    )
    rule = rule._replace(check=_validating(rule.check), layer=layer, since="")
    return SiteRule(str(path), scope, rule)


def _infer_scope(rule: Rule) -> str:
    """Returns what a rule checks, judging by the facts that it needs."""
    needed = {kind for name, kind in rule.needs.items() if name not in rule.optional}
    if Peers in needed:
        return PEERS
    if Fleet in needed:
        return FLEET
    if any(kind.__module__.startswith(NODE_FACTS_PREFIX) for kind in needed):
        return NODE
    if needed & {Pacemaker, PacemakerFile}:
        return PAIR if needed & {Corosync, CorosyncFile} else PACEMAKER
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
