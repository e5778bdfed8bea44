"""Checks a corosync.conf that was written for corosync 2 against that release, if no target is known.

The findings for the assumed release, corosync 3, stay in the report: the file may be about to move to a
newer system, and scripts, baselines and suppressions rely on those findings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.notations import CONF
from hadoctor.engine.apply_rule import applies, apply_rule
from hadoctor.engine.duplicates import duplicate_key
from hadoctor.engine.registry import select_rules
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.facts import Facts
from hadoctor.facts.groups import Group
from hadoctor.facts.input_facts import AsCorosync3
from hadoctor.facts.subject import COROSYNC, NODE, Subject
from hadoctor.finding import Finding, Reported, guided
from hadoctor.target import COROSYNC_2, DEFAULT_TARGETS, Targets

if TYPE_CHECKING:
    from hadoctor.model.corosync import Corosync


def read_for_their_releases(subjects: tuple[Subject, ...], targets: Targets) -> tuple[Subject, ...]:
    """Returns the subjects of a run, with each file for corosync 2 read for that release. The configuration
    of a live node is checked against the release that the node has."""
    if any(subject.scope == NODE and not subject.saved_facts_path for subject in subjects):
        return subjects
    return tuple(read_for_its_release(subject, targets) for subject in subjects)


def read_for_its_release(subject: Subject, targets: Targets = DEFAULT_TARGETS) -> Subject:
    """Returns the subject, read for corosync 2 if it was written for it. A file from a node keeps the
    node's release."""
    if subject.saved_facts_path or subject.input.kind != CONF:
        return subject
    return as_corosync_2(subject, targets) or subject


def as_corosync_2(subject: Subject, targets: Targets) -> Subject | None:
    """Returns the file as corosync 2 reads it, if only that release can run it; otherwise None.

    A single mistake in a file for corosync 3 is not enough: the file must show two signs of corosync 2."""
    from hadoctor.collect.inputs import corosync
    from hadoctor.model.corosync import Corosync

    conf = subject.facts.get(Corosync)
    # A release that the user or the input has named is never replaced.
    if not isinstance(conf, Corosync) or not conf.target.assumed or conf.target.before("3"):
        return None
    keys = _option_names(conf.source.text)
    if sum(_corosync_2_signs(conf, keys)) < 2 or _uses_corosync_3(conf, keys):
        return None
    from hadoctor.collect.inputs.local_files import is_local_conf

    # This machine's own corosync.conf is read by the installed release, whatever it was written for.
    installed = conf.target.origin == "installed" and is_local_conf(subject.input.path)
    if installed or not _is_rejected(subject.facts):
        return None
    facts = corosync.corosync_subject(
        conf.source, COROSYNC_2, subject.companion_folder
    ).facts.merged(subject.facts)
    if _is_rejected(facts):
        return None
    targets = (subject.targets or targets)._replace(corosync=COROSYNC_2)
    return subject._replace(
        facts=facts.with_({AsCorosync3: AsCorosync3(subject.facts)}), targets=targets
    )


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
    """Runs the rules on a group. If it is a file for corosync 2, adds what corosync 3 says about it."""
    results = runner.run(group)
    if group.scope != COROSYNC or not isinstance(group.facts, Facts):
        return results
    if isinstance(as_newer := group.facts.get(AsCorosync3), AsCorosync3):
        newer = runner.run(group._replace(facts=as_newer.facts))
        results.findings = list(_combine_findings(results.findings, newer.findings))
        results.skipped += (skipped for skipped in newer.skipped if skipped.cut_off)
        results.broken += newer.broken
        results.completed_codes |= newer.completed_codes
    return results


def _combine_findings(older: Sequence[Reported], newer: Sequence[Reported]) -> Iterator[Reported]:
    """Yields the findings for corosync 2 (`older`), and then those that are marked as only for corosync 3.

    A finding that both releases have is yielded once, and is marked as one for corosync 3 if it blocks that
    release. A fix keeps its edits only if both releases have the same fix, since it is not certain which
    release will read the file."""

    def key(reported: Reported) -> tuple[object, ...]:
        # Each release has read the key file anew, so files are compared by name.
        code, at, message = duplicate_key(reported)
        return code, at.source.name, at.start, at.end, message

    newer_only = {key(reported): reported for reported in newer}
    for reported in older:
        counterpart = newer_only.get(key(reported))
        if counterpart and not counterpart.finding.blocks:
            del newer_only[key(reported)]
            yield (
                reported
                if reported.finding.fix == counterpart.finding.fix
                else _with_manual_fix(reported)
            )
        elif not counterpart:
            yield _with_manual_fix(reported)
    yield from (
        _with_manual_fix(reported)._replace(upgrade=True) for reported in newer_only.values()
    )


def _with_manual_fix(reported: Reported) -> Reported:
    """Returns the finding with its fix reduced to advice."""
    fix = reported.finding.fix
    return reported._replace(finding=reported.finding._replace(fix=fix and guided(fix.title)))
