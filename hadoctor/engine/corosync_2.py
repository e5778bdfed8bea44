"""Checks a corosync.conf that was written for corosync 2 against that release, if no target is known.

What only the assumed release, corosync 3, objects to stays in the report as info findings: the file may be
about to move to a newer system, and scripts, baselines and suppressions rely on those findings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.notations import CONF
from hadoctor.defect import ForOlderRelease
from hadoctor.engine.apply_rule import applies, apply_rule
from hadoctor.engine.duplicates import duplicate_key
from hadoctor.engine.registry import select_rules
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.groups import Group
from hadoctor.facts.input_facts import AsCorosync2, AsCorosync3
from hadoctor.facts.subject import COROSYNC, NODE, Subject
from hadoctor.finding import Finding, Reported, Severity, guided
from hadoctor.target import COROSYNC_2, DEFAULT_TARGETS, Targets

if TYPE_CHECKING:
    from hadoctor.model.corosync import Corosync


def read_for_their_releases(subjects: tuple[Subject, ...], targets: Targets) -> tuple[Subject, ...]:
    """Returns the subjects of a run, with each file for corosync 2 read for that release. The configuration
    of a live node is checked against the release that the node has."""
    if any(subject.scope == NODE and not subject.saved_facts_path for subject in subjects):
        return subjects
    return tuple(read_for_its_release(subject, targets) for subject in subjects)


def read_for_its_release(
    subject: Subject, targets: Targets = DEFAULT_TARGETS, *, is_template: bool = False
) -> Subject:
    """Returns the subject, read for corosync 2 if it was written for it. A file from a node keeps the
    node's release.

    If both releases can run the file, or neither, the signs do not prove its release. It then stays a file
    for corosync 3, and corosync 2 only decides which of its findings matter."""
    if subject.saved_facts_path or subject.input.kind != CONF:
        return subject
    facts = _facts_for_corosync_2(subject, is_template=is_template)
    if facts is None:
        return subject
    if proven := as_corosync_2(subject, targets):
        return proven
    return subject._replace(facts=subject.facts.with_({AsCorosync2: AsCorosync2(facts)}))


def as_corosync_2(subject: Subject, targets: Targets) -> Subject | None:
    """Returns the file as corosync 2 reads it, if only that release can run it; otherwise None."""
    facts = _facts_for_corosync_2(subject)
    if facts is None or not _is_rejected(subject.facts) or _is_rejected(facts):
        return None
    targets = (subject.targets or targets)._replace(corosync=COROSYNC_2)
    return subject._replace(
        facts=facts.with_({AsCorosync3: AsCorosync3(subject.facts)}), targets=targets
    )


def _facts_for_corosync_2(subject: Subject, *, is_template: bool = False) -> Facts | None:
    """Returns the facts for corosync 2, if the file looks as if it was written for it; otherwise None.

    A single mistake in a file for corosync 3 is not enough: the file must show two signs of corosync 2. For
    a template with nodes one is enough, as its placeholders may hide others."""
    from hadoctor.collect.inputs import corosync
    from hadoctor.model.corosync import Corosync

    conf = subject.facts.get(Corosync)
    # A release that the user or the input has named is never replaced.
    if not isinstance(conf, Corosync) or not conf.target.assumed or conf.target.before("3"):
        return None
    keys = _option_names(conf.source.text)
    needed = 1 if is_template and conf.nodes else 2
    if sum(_corosync_2_signs(conf, keys)) < needed or _uses_corosync_3(conf, keys):
        return None
    from hadoctor.collect.inputs.local_files import is_local_conf

    # This machine's own corosync.conf is read by the installed release, whatever it was written for.
    if conf.target.origin == "installed" and is_local_conf(subject.input.path):
        return None
    older = corosync.corosync_subject(conf.source, COROSYNC_2, subject.companion_folder)
    return older.facts.merged(subject.facts)


def _option_names(text: str) -> set[str]:
    """Returns the names of all options and sections. This runs in every check, and a regex would be
    slower."""
    lines = (line.partition(":") for line in text.replace("{", ":").split("\n"))
    return {key.strip(" \t") for key, colon, _ in lines if colon}


def _corosync_2_signs(conf: Corosync, keys: set[str]) -> Iterator[bool]:
    """Yields, for each independent sign of corosync 2, whether the file shows it."""
    yield "rrp_mode" in keys
    yield "ringnumber" in keys or ("bindnetaddr" in keys and conf.transport == "knet")
    yield not keys.isdisjoint(("service", "amf", "member"))
    yield not any(node.name for node in conf.nodes)
    encrypted = conf.text("totem.secauth") == "on" or any(
        conf.text(f"totem.crypto_{kind}") not in (None, "none") for kind in ("cipher", "hash")
    )
    yield conf.transport != "knet" and (encrypted or "ring1_addr" in keys)


def _uses_corosync_3(conf: Corosync, keys: set[str]) -> bool:
    """Returns whether the file uses something that corosync 3 introduced."""
    from hadoctor.model.options import schema_for

    old = schema_for(COROSYNC_2)
    newer = (
        conf.schema.sections_with_option(key) and not old.sections_with_option(key) for key in keys
    )
    return any(newer) or conf.text("totem.transport") == "knet"


def _is_rejected(facts: Facts) -> bool:
    """Returns whether corosync would reject the file.

    All built-in rules run, so that selecting some of them does not change the target."""
    return any(
        isinstance(answer, Finding) and answer.blocks
        for rule in select_rules((), ()).of(COROSYNC)
        if applies(rule, facts)
        for answer in apply_rule(rule, facts)
    )


def run_for_both_releases(runner: RuleRunner, group: Group) -> Results:
    """Runs the rules on a group. If it is a file for corosync 2, marks what only corosync 3 says about
    it."""
    results = runner.run(group)
    if group.scope != COROSYNC or not isinstance(group.facts, Facts):
        return results
    if isinstance(as_newer := group.facts.get(AsCorosync3), AsCorosync3):
        newer = runner.run(group._replace(facts=as_newer.facts))
        results.findings = list(_combine_findings(results.findings, newer.findings))
        results.skipped += (skipped for skipped in newer.skipped if skipped.cut_off)
        results.broken += newer.broken
        results.completed_codes |= newer.completed_codes
    elif isinstance(as_older := group.facts.get(AsCorosync2), AsCorosync2):
        older = runner.run(group._replace(facts=as_older.facts))
        results.findings = _mark_newer_only(older.findings, results.findings)
    return results


def with_upgrades_as_infos(findings: Sequence[Reported], settings: Settings) -> list[Reported]:
    """Returns the findings, with those that only hold for a newer corosync lowered to info findings. A
    severity that the user has chosen stays."""
    return [
        settings.apply_to(reported.with_severity(Severity.INFO)) if reported.upgrade else reported
        for reported in findings
    ]


def _mark_newer_only(older: Sequence[Reported], newer: Sequence[Reported]) -> list[Reported]:
    """Returns the findings for corosync 3 (`newer`), with those marked that corosync 2 does not share.

    Nothing is marked if corosync 2 rejects the file for a reason of its own, as the file would then pass
    although neither release can use it."""

    def place(reported: Reported) -> tuple[str, str, int]:
        return reported.code, reported.finding.at.source.name, reported.finding.at.start

    codes = {reported.code for reported in newer}
    if any(reported.finding.blocks and reported.code not in codes for reported in older):
        return list(newer)
    shared = {place(reported) for reported in older if not _is_for_corosync_1(reported)}
    # The releases may report one fatal mistake in different places.
    fatal_codes = {reported.code for reported in older if reported.finding.blocks}
    return [
        reported
        if place(reported) in shared or reported.code in fatal_codes
        else _as_upgrade(reported)
        for reported in newer
    ]


def _combine_findings(older: Sequence[Reported], newer: Sequence[Reported]) -> Iterator[Reported]:
    """Yields the findings for corosync 2 (`older`), and then those that are marked as only for corosync 3.

    A finding that both releases have is yielded once, in the form for corosync 3 if it blocks that release.
    A fix keeps its edits only if both releases have the same fix, since it is not certain which release will
    read the file."""

    def key(reported: Reported) -> tuple[object, ...]:
        # Each release has read the key file anew, so files are compared by name.
        code, at, message = duplicate_key(reported)
        return code, at.source.name, at.start, at.end, message

    newer_only = {key(reported): reported for reported in newer}
    for reported in older:
        counterpart = newer_only.pop(key(reported), None)
        if _is_for_corosync_1(reported):
            yield _as_upgrade(reported)
        elif counterpart is None:
            yield _with_manual_fix(reported)
        elif counterpart.finding.blocks and reported.severity is Severity.INFO:
            yield _as_upgrade(counterpart)
        elif counterpart.finding.blocks:
            yield _with_manual_fix(counterpart)
        elif reported.finding.fix == counterpart.finding.fix:
            yield reported
        else:
            yield _with_manual_fix(reported)
    yield from map(_as_upgrade, newer_only.values())


def _is_for_corosync_1(reported: Reported) -> bool:
    """Returns whether a finding of corosync 2 is about something that was right for corosync 1."""
    return isinstance(reported.finding.data, ForOlderRelease)


def _as_upgrade(reported: Reported) -> Reported:
    return _with_manual_fix(reported)._replace(upgrade=True)


def _with_manual_fix(reported: Reported) -> Reported:
    """Returns the finding with its fix reduced to advice."""
    fix = reported.finding.fix
    return reported._replace(finding=reported.finding._replace(fix=fix and guided(fix.title)))
