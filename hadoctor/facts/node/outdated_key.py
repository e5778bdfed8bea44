"""Finds the daemons that may run with another key than the one in their file.

Corosync does not reveal its key, so only the times of the file can tell. They also change if somebody
touches the file, so they prove nothing while the nodes work together."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.facts import Facts
from hadoctor.facts.node.changes import Changes, NodeChangeKind
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.corosync import Corosync

_LOG_PRECISION = 1.0
"""Log files cut their times off after the seconds."""


def reload_reads_key(corosync: Corosync) -> bool:
    # Tested: corosync 3.1.7 reads the key again at a reload, without losing a member.
    return corosync.transport == "knet" and corosync.target.since("3.1")


def is_key_newer_than_daemon(facts: Facts, *, by_ctime: bool = False) -> bool:
    """Returns whether the key was written after corosync has last read it, at its start or in a reload.
    `by_ctime` also counts a copy that has kept its old mtime, but then a chmod too."""
    key = facts.get(Authkey)
    if not isinstance(key, Authkey):
        return False
    time = key.changed_since_start if by_ctime else key.written_since_start
    return time > _last_reload(facts) + _LOG_PRECISION


def nodes_with_old_key(nodes: Mapping[str, Facts]) -> tuple[str, ...]:
    """Returns which of these nodes, whose daemons reject each other's packets, do not run with the key that
    all have in their files. Returns none if that is not known."""
    keys = [facts.get(Authkey) for facts in nodes.values()]
    files = {(key.file.size, key.file.digest) for key in keys if isinstance(key, Authkey)}
    if len(files) != 1 or not all(isinstance(key, Authkey) for key in keys):
        return ()
    for by_ctime in (True, False):
        # The members of a partition run with one key, so one unchanged file speaks for all of them.
        current = {
            _members(facts)
            for facts in nodes.values()
            if not is_key_newer_than_daemon(facts, by_ctime=by_ctime)
        }
        outdated = tuple(name for name, facts in nodes.items() if _members(facts) not in current)
        if current and outdated:
            return outdated
    return ()


def _members(facts: Facts) -> frozenset[int]:
    running = facts.get(RunningMap)
    if not isinstance(running, RunningMap):
        return frozenset()
    return running.member_ids or frozenset([running.local_nodeid])


def _last_reload(facts: Facts) -> float:
    """Returns when a reload has last read the key; 0 if the logs show none."""
    changes, corosync = facts.get(Changes), facts.get(Corosync)
    if not (
        isinstance(changes, Changes)
        and isinstance(corosync, Corosync)
        and reload_reads_key(corosync)
    ):
        return 0.0
    reloads = (
        change.time
        for change in changes.changes
        if change.kind is NodeChangeKind.SETTING and change.name == "corosync"
    )
    return max(reloads, default=0.0)
