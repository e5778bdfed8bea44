"""Marks the findings that do not hold for Pacemaker 1, in a text that was evidently written for it."""

from __future__ import annotations

from hadoctor.defect import EffectiveInPacemaker1, ForOlderRelease
from hadoctor.facts.subject import PACEMAKER, Subject
from hadoctor.finding import Reported

_PROOF = ForOlderRelease("pacemaker", proof=True)


def with_newer_only_marked(findings: list[Reported], subject: Subject) -> list[Reported]:
    """Returns the findings, with `upgrade` set on those that need Pacemaker 2. Nothing is marked if the user
    has chosen a release, or in the configuration of a node."""
    if subject.scope != PACEMAKER or subject.saved_facts_path or subject.search_root is None:
        return findings
    if subject.targets and subject.targets.pacemaker.origin == "chosen":
        return findings
    has_proof = any(reported.finding.data == _PROOF for reported in findings)
    is_old_dump = _was_written_by_pacemaker_1(subject)

    def marked(reported: Reported) -> Reported:
        finding = reported.finding
        if isinstance(finding.data, EffectiveInPacemaker1) and (has_proof or is_old_dump):
            return reported._replace(finding=finding._replace(data=_PROOF), upgrade=True)
        is_newer_only = is_old_dump and isinstance(finding.data, ForOlderRelease)
        return reported._replace(upgrade=True) if is_newer_only else reported

    return list(map(marked, findings))


def _was_written_by_pacemaker_1(subject: Subject) -> bool:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker
    from hadoctor.model.pacemaker.release_detection import is_written_before

    pacemaker = subject.facts.get(Pacemaker)
    return isinstance(pacemaker, Pacemaker) and is_written_before(pacemaker, "2")
