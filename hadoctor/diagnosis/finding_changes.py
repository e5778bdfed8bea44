"""Finds the findings that a change adds and removes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs import corosync, pacemaker
from hadoctor.collect.inputs.notations import CIB
from hadoctor.diagnosis.urgency import layer_of
from hadoctor.engine.fingerprint import finding_objects, fingerprint
from hadoctor.engine.suppressions import apply_suppressions, find_suppressions
from hadoctor.facts import Facts
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.installed_agents import InstalledAgents
from hadoctor.facts.node.routing import NetworkRoutes
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Reported
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.syntax.suppression_comments import SuppressionComment
from hadoctor.syntax.xml_output import render
from hadoctor.target import Targets

CheckFunction = Callable[[Sequence[Subject | Input]], Sequence[Reported]]
FindingChanges = tuple[list[Reported], list[Reported]]
"""The added findings, and the removed ones."""
_SURROUNDINGS: tuple[type, ...] = (SbdFile, SbdDisks, InstalledAgents, Interfaces, NetworkRoutes)
"""What a configuration must fit on a node. Other facts describe the present configuration's resources."""


class Version(NamedTuple):
    """A Pacemaker configuration, and the corosync.conf that it runs with, if that is known."""

    configuration: Element
    conf: Source | None
    node: Facts | None = None
    """The facts of a node that would run it."""
    orphans: Collection[str] = ()
    """The resources of the previous version that keep running, although this one lacks them."""


def compare_corosync_findings(
    old: Source | None, new: Source | None, check: CheckFunction, targets: Targets
) -> FindingChanges:
    """Returns how the findings of two versions of a corosync.conf differ. Both are checked without related
    files and without a node."""
    if old is None or new is None:
        return [], []
    versions = ([corosync.corosync_subject(source, targets.corosync)] for source in (old, new))
    return _compare_findings(*map(check, versions))


def compare_pacemaker_findings(
    old: Version,
    new: Version,
    remarks: Sequence[SuppressionComment],
    check: CheckFunction,
    targets: Targets,
) -> FindingChanges:
    """Returns how the findings of two Pacemaker configurations differ. Both are checked as XML, so that their
    notations make no difference. Only the comments of the new text can suppress findings."""
    if old.configuration is new.configuration and old.conf is new.conf:
        return [], []
    before, after = (_pacemaker_findings(version, check, targets) for version in (old, new))
    added, removed = _compare_findings(before, after)
    added = _move_to_source(added, new.configuration)
    if new.orphans:
        # A cluster without resources needs no fence device, but one with orphans cannot stop them.
        actual = new._replace(configuration=_with_orphans(old.configuration, new))
        findings = _pacemaker_findings(actual, check, targets)
        known = {reported.code for reported in (*before, *after)}
        unfenced = [
            item for item in findings if item.code not in known and layer_of(item) == "fencing"
        ]
        added += _move_to_source(unfenced, actual.configuration)
    unsuppressed = apply_suppressions(added, find_suppressions(remarks)).remaining
    return unsuppressed, _move_to_source(removed, old.configuration)


def _with_orphans(old: Element, new: Version) -> Element:
    """Returns a copy of the new configuration, with the old definitions of its orphans."""
    copy = deep_copy(new.configuration)
    for section in copy.all("resources"):
        section.children += [
            deep_copy(element)
            for element in old.walk()
            if element.tag == "primitive" and element.id in new.orphans
        ]
    return copy


def _pacemaker_findings(
    version: Version, check: CheckFunction, targets: Targets
) -> Sequence[Reported]:
    """Returns the findings of a version, without those that its corosync.conf has by itself."""
    xml = render(_without_comments(version.configuration), 0).encode("utf-8", "replace")
    cib = pacemaker.pacemaker_subject(Source("", xml), CIB, targets)
    if version.node and isinstance(cib, Subject):
        known: dict[type, object] = {kind: version.node.get(kind) for kind in _SURROUNDINGS}
        cib = cib._replace(facts=cib.facts.with_(known))
    if version.conf is None:
        return check([cib])
    conf = corosync.corosync_subject(version.conf, targets.corosync)
    of_conf = set(map(fingerprint, check([conf])))
    return [reported for reported in check([cib, conf]) if fingerprint(reported) not in of_conf]


def _without_comments(configuration: Element) -> Element:
    """Returns a copy without comments, so that each line of its XML is a start tag or an end tag.
    `_move_to_source` relies on that to find the element of a line."""
    copy = deep_copy(configuration)
    for element in copy.walk():
        element.comments = ()
    return copy


def _move_to_source(findings: Sequence[Reported], configuration: Element) -> list[Reported]:
    """Moves findings from the rendered XML to the same elements in the user's files. Those in
    corosync.conf stay there."""
    sources = (reported.finding.at.source for reported in findings)
    lines = next((source.data.split(b"\n") for source in sources if not source.name), [])
    # Each element has one line with its start tag, and these lines are in the order of `walk`.
    starts = (number for number, line in enumerate(lines, 1) if not line.startswith(b"</"))
    elements = dict(zip(starts, configuration.walk(), strict=False))

    def moved(reported: Reported) -> Reported:
        at = reported.finding.at
        if not at.source.name:
            at = original_span(elements.get(at.line, configuration).span)
        return reported._replace(finding=reported.finding._replace(at=at, notes=(), fix=None))

    return list(map(moved, findings))


def _compare_findings(old: Sequence[Reported], new: Sequence[Reported]) -> FindingChanges:
    """Returns the added and the removed findings. Two findings are the same if their texts are, or else if
    they are about the same things."""
    added, removed = list(new), list(old)
    keys: tuple[Callable[[Reported], Hashable], ...] = (
        fingerprint,
        lambda reported: (reported.code, reported.severity, *finding_objects(reported.finding)),
    )
    for key in keys:
        unmatched: dict[Hashable, list[Reported]] = {}
        for reported in removed:
            unmatched.setdefault(key(reported), []).append(reported)
        # Each old finding cancels at most one new finding with the same key.
        added = [
            reported
            for reported in added
            if not (unmatched.get(key(reported)) and unmatched[key(reported)].pop())
        ]
        removed = [reported for alike in unmatched.values() for reported in alike]
    return _without_subsets(added, removed), _without_subsets(removed, added)


def _without_subsets(findings: list[Reported], others: list[Reported]) -> list[Reported]:
    """Returns the findings, except those about a proper subset of what one of `others` is about.

    One finding can list several resources. If its list grows, the old finding with the shorter list must
    not count as removed. If the list shrinks, the new finding must not count as added."""
    objects_of_others = [(other.code, set(finding_objects(other.finding))) for other in others]
    return [
        reported
        for reported in findings
        if not any(
            code == reported.code and set(finding_objects(reported.finding)) < about
            for code, about in objects_of_others
        )
    ]
