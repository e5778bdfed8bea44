"""Corrects a corosync.conf with the loop of `check --fix`. The rules carry the edits.

It only returns the new text. `wanted` chooses the file for each node, and `plan/activation` installs it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache, partial
from math import inf
from operator import itemgetter
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.defect import Drift
from hadoctor.edit import apply, set_value
from hadoctor.engine import Report
from hadoctor.engine.fix import Check, Fixed, fix, make_checker
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import rule_of, select_rules
from hadoctor.facts import Facts
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import NextBoot
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Applicability, Fix, Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.work.actions import CONF
from hadoctor.rule import Condition
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Target, Targets

CONF_CODES = ("COR", "TOT", "NET", "QUO", "SEC")
_HOST_FACTS = (Interfaces, Identity, Names, NextBoot, Hosts, Stack, Pacemaker)
"""These stay true if the file changes."""
_PLAIN_VALUE = re.compile(r"[\w.:/-]+", re.ASCII)
IsWanted = Callable[[Reported], object]


class Correction(NamedTuple):
    old: bytes
    new: bytes
    fixed: frozenset[object] = frozenset()
    """The `place_of` each finding that is gone."""
    evidence: tuple[str, ...] = ()
    matches_running: bool = False
    """Whether it only restores what corosync runs with."""

    def cures(self, findings: Iterable[Reported]) -> tuple[Reported, ...]:
        return tuple(
            item
            for item in findings
            if place_of(item) in self.fixed or (self.matches_running and is_drift(item))
        )


def correct(
    conf: CorosyncFile,
    is_wanted: IsWanted,
    hosts: Sequence[Facts] = (),
    diagnosed: Sequence[Reported] = (),
    running: RunningMap | None = None,
    path: str = CONF,
) -> Correction:
    """Applies the wanted fixes. The first of the `hosts` has the file. `diagnosed` has findings whose rules
    cannot run on another text. If some fixes lead back to what is `running`, it takes those instead."""
    old, targets = conf.source.data, DEFAULT_TARGETS._replace(corosync=conf.target)
    in_text, on_hosts = (
        partial(_check_text, path, targets),
        partial(_check_on_hosts, hosts, conf.target),
    )
    check = on_hosts if hosts else in_text
    before = {place_of(item) for item in check(old).findings}
    with_edits = {place_of(item) for item in check(old).findings if _edits_text(item, old)}
    extra = [
        item
        for item in diagnosed
        if place_of(item) not in (with_edits if _edits_text(item, old) else before)
    ]
    extra = [item for item in extra if item.finding.at.source.data == old or _edits_text(item, old)]

    def with_diagnosed(text: bytes) -> Report:
        report = check(text)
        return report._replace(findings=(*extra, *report.findings)) if text == old else report

    def result(new: bytes, applied: Sequence[Reported]) -> Correction:
        gone = before.difference(map(place_of, check(new).findings))
        gone.update(
            place_of(item) for item in extra if item.code in {cure.code for cure in applied}
        )
        evidence = filter(None, (item.finding.fix.evidence for item in applied if item.finding.fix))
        return Correction(old, new, frozenset(gone), tuple(dict.fromkeys(evidence)))

    if running and running.keys:
        restored = _run(old, with_diagnosed, partial(_towards, running, targets))
        if restored.data != old and _drift(restored.data, running, targets) == frozenset():
            evidence = ("corosync runs with these settings",)
            return result(restored.data, restored.applied)._replace(
                evidence=evidence, matches_running=True
            )
    # The text alone comes before the hosts, whose findings may only appear once it can be read.
    passes: tuple[tuple[Check, IsWanted], ...] = (
        (with_diagnosed, lambda item: item in extra and is_wanted(item)),
        (in_text, lambda item: has_automatic_fix(item) and is_wanted(item)),
        (check, is_wanted),
    )
    text, applied = old, list[Reported]()
    for checker, accepts in passes:
        fixed = _run(text, checker, partial(_wanted_fixes, accepts))
        text, applied = fixed.data, [*applied, *fixed.applied]
    return result(text, applied)


def readable(conf: CorosyncFile) -> Corosync | None:
    """Returns what a file was probably meant to say, if corosync cannot read it."""
    if isinstance(conf, Corosync) and conf.nodes:
        return conf
    text = correct(conf, lambda item: item.severity is Severity.ERROR).new
    return parse_conf(text, DEFAULT_TARGETS._replace(corosync=conf.target))


def has_automatic_fix(reported: Reported) -> bool:
    fix = reported.finding.fix
    return fix is not None and fix.applicability is not Applicability.GUIDED


def is_drift(reported: Reported) -> bool:
    return isinstance(reported.finding.data, Drift)


def place_of(reported: Reported) -> object:
    """Identifies a finding on any node, and in any version of the text."""
    at = reported.finding.at
    return reported.code, at.source.line_bytes(at.line)


def with_next_version(correction: Correction, release: Target) -> bytes:
    """Returns the new text. Any config_version rises, unless the text restores the running settings."""
    conf = parse_conf(correction.new, DEFAULT_TARGETS._replace(corosync=release))
    entry = conf.entry("totem.config_version") if conf else None
    if (
        not entry
        or entry.number is None
        or correction.matches_running
        or correction.new == correction.old
    ):
        return correction.new
    return apply(correction.new, [set_value(entry.pair, str(entry.number + 1))])


def _run(
    data: bytes, check: Check, fixes_for: Callable[[bytes, Report], Iterable[Fix | None]]
) -> Fixed:
    """Runs the loop with the fix that `fixes_for` gives each finding."""

    def with_fixes(text: bytes) -> Report:
        report = check(text)
        return report._replace(
            findings=tuple(map(_with_fix, report.findings, fixes_for(text, report)))
        )

    return fix(data, with_fixes, frozenset(Applicability))


def _with_fix(reported: Reported, new: Fix | None) -> Reported:
    at = reported.finding.at
    # The loop only edits the file of a finding, but one about packets points at its evidence.
    if new and new.edits[0].span.source.name != at.source.name:
        at = new.edits[0].span
    return reported._replace(finding=reported.finding._replace(fix=new, at=at))


def _wanted_fixes(is_wanted: IsWanted, text: bytes, report: Report) -> Iterator[Fix | None]:
    return (
        item.finding.fix if _edits_text(item, text) and is_wanted(item) else None
        for item in report.findings
    )


def _edits_text(reported: Reported, text: bytes) -> bool:
    edits = reported.finding.fix.edits if reported.finding.fix else ()
    return bool(edits) and all(edit.span.source.data == text for edit in edits)


@lru_cache(maxsize=32)
def _check_text(path: str, targets: Targets, text: bytes) -> Report:
    return make_checker(path, select_rules(), targets)(text)


def _check_on_hosts(hosts: Sequence[Facts], release: Target, text: bytes) -> Report:
    own, *others = (_check_on_host(facts, release, text) for facts in hosts)
    # Each host may have a bindnetaddr of its own.
    shared = (
        item for report in others for item in report.findings if not is_about_bindnetaddr(item)
    )
    ranked = sorted((*shared, *own.findings), key=lambda item: _edits_text(item, text))
    return own._replace(
        findings=tuple({(item.code, item.finding.at.start): item for item in ranked}.values())
    )


@lru_cache(maxsize=64)
def _check_on_host(facts: Facts, release: Target, text: bytes) -> Report:
    file = corosync_subject(Source(CONF, text), release._replace(origin="chosen"))
    file = file._replace(facts=file.facts.with_({kind: facts.get(kind) for kind in _HOST_FACTS}))
    return run([file], select_rules(CONF_CODES), DEFAULT_TARGETS._replace(corosync=release))


def is_about_bindnetaddr(reported: Reported) -> bool:
    rule = rule_of(reported.code)
    return bool(rule and rule.finds & Condition.BAD_BINDNETADDR)


def _drift(text: bytes, running: RunningMap, targets: Targets) -> frozenset[str] | None:
    conf = parse_conf(text, targets)
    return None if conf is None else frozenset(map(str, differences(conf, running)))


def _towards(
    running: RunningMap, targets: Targets, text: bytes, report: Report
) -> Iterator[Fix | None]:
    """Yields only the fixes that leave the fewest differences from the running settings."""
    conf, drift = parse_conf(text, targets), _drift(text, running, targets)
    changed = differences(conf, running) if conf else ()
    running_values = {
        item.entry.span.line: Fix("", (set_value(item.entry.pair, item.running),))
        for item in changed
        if item.entry and item.running and _PLAIN_VALUE.fullmatch(item.running)
    }

    def best(item: Reported) -> tuple[float, Fix | None]:
        # An info finding may be about something that is intended.
        own = (
            item.finding.fix if item.severity > Severity.INFO and _edits_text(item, text) else None
        )
        is_safe = own and own.applicability is Applicability.SAFE
        is_wrong = item.severity is Severity.ERROR and item.finding.at.source.data == text
        other = running_values.get(item.finding.at.line) if is_wrong and not is_safe else None
        scored: list[tuple[float, Fix | None]] = [(inf, None)]
        for candidate in filter(None, (own, other)):
            left = _drift(apply(text, [*candidate.edits]), running, targets)
            if left is None:
                continue
            is_closer = (
                drift and left < drift and candidate.applicability is not Applicability.GUIDED
            )
            # A line that corosync cannot read has no value that could differ.
            if is_closer or (not left and (drift is None or item.finding.blocks)):
                scored.append((len(left), candidate))
        return min(scored, key=itemgetter(0))

    candidates = [best(item) for item in report.findings]
    fewest = min((count for count, _ in candidates), default=inf)
    return (candidate if count == fewest else None for count, candidate in candidates)
