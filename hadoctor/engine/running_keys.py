"""Lets the members of a ring settle each other's doubts about the key in use, before the rules run."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.outdated_key import UnloadedKey, is_key_newer_than_daemon
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.subject import NODE, Subject


def with_running_keys(subjects: Sequence[Subject]) -> tuple[Subject, ...]:
    """Returns the subjects, without an `UnloadedKey` in the rings whose key is known.

    All members run with one key. If a member's file still has it, comparing the files says more than their
    times do."""
    known = {
        ring
        for subject in subjects
        if (ring := _ring(subject))
        and isinstance(key := subject.facts.get(Authkey), Authkey)
        and key.file.digest
        and not is_key_newer_than_daemon(subject.facts)
    }
    return tuple(
        subject._replace(facts=subject.facts.with_({UnloadedKey: UnloadedKey()}))
        if _ring(subject) in known and is_key_newer_than_daemon(subject.facts)
        else subject
        for subject in subjects
    )


def _ring(subject: Subject) -> tuple[object, ...]:
    """Returns what the members of a ring have in common; empty for anything but a running node."""
    running = subject.facts.get(RunningMap)
    if subject.scope != NODE or not isinstance(running, RunningMap):
        return ()
    first = running.keys.get(f"runtime.members.{min(running.member_ids, default=0)}.ip")
    return running.keys.get("totem.cluster_name"), running.member_ids, first
