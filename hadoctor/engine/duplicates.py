"""Sorts the findings of a run, removes duplicates, and merges those that several nodes of a cluster share."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.finding import Finding, Note, Reported
from hadoctor.source import Span

_KeyAcrossNodes = tuple[str, str, str, str]
"""What is equal for the same finding on several nodes: the code, the message, the name of the source
without the node's prefix, and the text at the finding's place."""


def sort_key(reported: Reported) -> tuple[str, int, str]:
    """Returns the sort key of a finding: file, position and code."""
    at = reported.finding.at
    return at.source.name, at.start, reported.code


def duplicate_key(reported: Reported) -> tuple[str, Span, str]:
    """Returns a key that is equal for duplicate findings."""
    finding = reported.finding
    return reported.code, finding.value_at or finding.at, finding.message


def deduplicate(
    findings: Iterable[Reported], prefixes_by_cluster: Iterable[Iterable[str]]
) -> list[Reported]:
    """Returns all findings of a run, file by file, without duplicates.

    `prefixes_by_cluster` has, for each cluster, the prefix of each node's sources."""
    unique: dict[tuple[str, Span, str], Reported] = {}
    for reported in findings:
        unique.setdefault(duplicate_key(reported), reported)
    kept = list(unique.values())
    for node_prefixes in prefixes_by_cluster:
        kept = merge_across_nodes(kept, node_prefixes)
    files: dict[str, int] = {}
    for reported in kept:
        files.setdefault(reported.finding.at.source.name, len(files))
    # The files stay in the order of their first findings. Within a file, position and code decide.
    return sorted(
        kept, key=lambda reported: (files[sort_key(reported)[0]], *sort_key(reported)[1:])
    )


def merge_across_nodes(
    findings: Iterable[Reported], node_prefixes: Iterable[str]
) -> list[Reported]:
    """Returns the findings, with those that several nodes of a cluster share merged into one.

    `node_prefixes` has the prefix of each node's sources. A finding that differs from node to node has a
    different message."""
    prefixes = tuple(node_prefixes)
    prefix_by_source: dict[str, str | None] = {}
    first_index: dict[_KeyAcrossNodes, int] = {}
    duplicates: dict[int, list[Reported]] = {}
    kept: list[Reported] = []
    for reported in findings:
        at = reported.finding.at
        name = at.source.name
        if name not in prefix_by_source:
            prefix_by_source[name] = next(
                (prefix for prefix in prefixes if name.startswith(prefix)), None
            )
        prefix = prefix_by_source[name]
        if prefix is None:
            kept.append(reported)
            continue
        message = reported.finding.common or reported.finding.message
        key = (reported.code, message, name.removeprefix(prefix), at.text)
        number = first_index.setdefault(key, len(kept))
        if number == len(kept):
            kept.append(reported)
        elif prefix_by_source[kept[number].finding.at.source.name] != prefix:
            duplicates.setdefault(number, []).append(reported)
        else:
            kept.append(reported)  # twice on one node
    for number, others in duplicates.items():
        best = best_informed(kept[number], *others)
        places = (reported.finding.at for reported in (kept[number], *others))
        copies = tuple(at for at in places if at is not best.finding.at)
        notes = (*best.finding.notes, *(Note(at, "the same here") for at in copies))
        kept[number] = best._replace(finding=best.finding._replace(notes=notes), copies=copies)
    return kept


def best_informed(first: Reported, *others: Reported) -> Reported:
    """Given the same finding from several nodes, returns the version that points to the most sources.

    For example, each node knows that an action failed, but only one has its log. The result also gets the
    notes of `first` that it lacks, as some things are asked only on the first node."""
    # A check of files has no failures, and starts faster without their modules.
    from hadoctor.engine.failure_versions import is_open, with_versions

    reports = (first, *others)
    best = max(reports, key=lambda item: (is_open(item.finding), _information(item.finding)))
    known_texts = {note.text for note in best.finding.notes}
    extra_notes = (note for note in first.finding.notes if note.text not in known_texts)
    finding = best.finding._replace(notes=(*best.finding.notes, *extra_notes))
    return best._replace(finding=with_versions(finding, reports))


def _information(finding: Finding) -> tuple[int, bool]:
    """Returns the number of sources, and whether the message has a part that only its node knows."""
    places = (finding.at, *(note.at for note in finding.notes))
    return len({at.source.name for at in places}), bool(finding.common)
