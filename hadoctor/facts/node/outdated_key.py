"""Finds the daemons that may run with another key than the one in their file.

Corosync does not reveal its key, so only the times of the file can tell. They also change if somebody
touches the file, so they only raise a doubt while the nodes work together."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.logs.events import LOOKBACK_SECONDS
from hadoctor.facts.node.changes import Changes, NodeChangeKind
from hadoctor.facts.node.files import Authkey, FileState
from hadoctor.facts.node.log import Log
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


class UnloadedKey(NamedTuple):
    """A key file that the daemon has not read, in a cluster that still works."""

    file: FileState | None = None
    """None if there is no such file."""
    doubt: str = ""
    """Why the daemon may have read it after all."""

    @staticmethod
    def derived(facts: Facts) -> UnloadedKey | Unknown:
        key, running, corosync = facts.get(Authkey), facts.get(RunningMap), facts.get(Corosync)
        if isinstance(running, Unknown):
            return running
        if not running.encrypts or "totem.key" in running.keys:
            return UnloadedKey()
        if isinstance(key, Unknown):
            return key
        # A repair either copies the key in use, or makes the daemons read the new one. If a node is missing,
        # the rejected packets show a wrong key better.
        is_complete = len(running.member_ids) >= len(running.nodes)
        if key.is_from_repair or not is_complete or not is_key_newer_than_daemon(facts):
            return UnloadedKey()
        if not key.file.digest:
            return UnloadedKey(key.file, "the new key is unreadable, or too weak to be compared")
        may_reread = isinstance(corosync, Unknown) or reload_reads_key(corosync)
        if may_reread and running.was_reloaded and not _are_reloads_known(facts, key):
            return UnloadedKey(key.file, "the logs do not show whether a reload has read the key")
        return UnloadedKey(key.file)


def _are_reloads_known(facts: Facts, key: Authkey) -> bool:
    """Returns whether the logs since the writing of the key were searched."""
    changes, log = facts.get(Changes), facts.get(Log)
    return (
        isinstance(changes, Changes)
        and isinstance(log, Log)
        and isinstance(facts.get(Corosync), Corosync)
        # A search finds at least the change of the key itself.
        and bool(changes.changes and log.origins)
        and key.written_since_start > changes.now - LOOKBACK_SECONDS
    )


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
