"""Proposes a version of a file where neither a majority nor the running cluster proves one right. The
choice may be wrong, so a person must confirm it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from hadoctor.facts.node.changes import Changes, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.outdated_key import is_key_newer_than_daemon
from hadoctor.repair.file_versions import (
    ChosenVersion,
    FileVersion,
    LiveHost,
    are_one_cluster,
    count_problems,
)
from hadoctor.repair.rollout.actions import CONF

_Criterion = tuple[Callable[[LiveHost], float], str]
"""A score for each node that has a version, and what the highest score says about the version."""


def preferred_conf(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost]
) -> ChosenVersion | None:
    fewer_problems: _Criterion = (lambda host: -count_problems(host.conf), "it has fewer problems")
    if are_one_cluster(hosts):
        # Any other difference in a working cluster may be a change that is under way.
        return _best(versions, hosts, [fewer_problems])
    criteria: list[_Criterion] = [
        (_has_quorum_with_its_file, "corosync runs with it and has quorum"),
        fewer_problems,
        (_count_services, "the services run there"),
        (lambda host: -_edit_time(host, CONF), "the other was edited later"),
    ]
    return _best(versions, hosts, criteria) or _any_usable(versions)


def preferred_key(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost]
) -> ChosenVersion | None:
    criteria: list[_Criterion] = [
        (_has_quorum_with_its_key, "corosync runs with it and has quorum"),
        (lambda host: host.quorate, "the cluster has quorum there"),
        (_count_services, "the services run there"),
        (lambda host: -_edit_time(host, host.key_path), "the other was written later"),
    ]
    return _best(versions, hosts, criteria) or _any_usable(versions)


def _best(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost], criteria: Sequence[_Criterion]
) -> ChosenVersion | None:
    """Returns the usable version that is left first, as each criterion keeps the best ones."""
    candidates = [version for version in versions if not version.defect]
    if len(candidates) == 1:
        return ChosenVersion(candidates[0], "it is the only usable version")
    for score, why in criteria:
        scores = {
            version: max(score(host) for host in hosts if host.name in version.nodes)
            for version in candidates
        }
        candidates = [version for version in candidates if scores[version] == max(scores.values())]
        if len(candidates) == 1:
            return ChosenVersion(candidates[0], why)
    return None


def _any_usable(versions: Sequence[FileVersion]) -> ChosenVersion | None:
    usable = (version for version in versions if not version.defect)
    version = max(usable, key=lambda version: (len(version.nodes), version.number), default=None)
    return version and ChosenVersion(version, "nothing shows which is right, but all need the same")


def _has_quorum_with_its_file(host: LiveHost) -> bool:
    return host.quorate and host.conf is not None and host.runs_with(host.conf)


def _has_quorum_with_its_key(host: LiveHost) -> bool:
    return host.quorate and not is_key_newer_than_daemon(host.facts, by_ctime=True)


def _count_services(host: LiveHost) -> int:
    state = host.facts.get(ClusterState)
    resources = state.resources if isinstance(state, ClusterState) else ()
    return sum(bool(resource.nodes) for resource in resources)


def _edit_time(host: LiveHost, path: str) -> float:
    """Returns when a file was changed; 0 if no recent change is known."""
    changes = host.facts.get(Changes)
    recent = changes.changes if isinstance(changes, Changes) else ()
    edits = (edit for edit in recent if edit.kind is NodeChangeKind.FILE and edit.name == path)
    return max((edit.time for edit in edits), default=0.0)
