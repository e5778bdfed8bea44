"""Reads from the journal whether pmxcfs has synchronised its database with the other nodes.

After each change of its process group, pmxcfs holds back all writes until every member has answered. Nothing
but its log shows that: the quorum, the modes in /etc/pve and the list of members stay normal."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Synchronisation
from hadoctor.facts.node.proxmox_ve import DATABASE

PATIENCE_SECONDS = 10
"""A synchronisation usually takes less than a second."""
_STARTED = "starting data syncronisation"
"""pmxcfs spells it that way."""
_FINISHED = ("all data is up to date", "data verification successful")
"""The second one is logged every hour, so it remains when the first has been rotated away."""
_MEMBERS, _REQUEST, _LEADER = "members: ", "received sync request", "leader is "
_REFUSED = "cpg_send_message (retry|failed)"
_WANTED = "|".join((_STARTED, *_FINISHED, _MEMBERS, _REQUEST, _LEADER))
SYNC_QUERY = (
    *"journalctl --boot --identifier pmxcfs --reverse --lines 40 --output short-unix --no-pager".split(),
    rf"--grep=^\[dcdb\] notice: ({_WANTED})|{_REFUSED}",
    "_UID=0",  # Any user can log under the name of pmxcfs.
)
_LINE = re.compile(r"(?m)^(\d{1,12}\.\d{1,9}) \S+ pmxcfs\S*: \[\w+\] \w+: (.*)")
_PROCESS = re.compile(r"(\d{1,10})/(\d{1,10})")
_REFUSAL_SECONDS = 15
"""While corosync refuses a message, pmxcfs logs that every second."""


class _Line(NamedTuple):
    time: float
    text: str

    @property
    def processes(self) -> set[tuple[int, int]]:
        """Returns the node ID and the process ID of each pmxcfs that the line names."""
        return {(int(nodeid), int(pid)) for nodeid, pid in _PROCESS.findall(self.text)}

    @property
    def nodeids(self) -> set[int]:
        return {nodeid for nodeid, _ in self.processes}


def synchronisation(world: World, peers: Mapping[int, str]) -> Synchronisation | None:
    """Returns None if the log does not tell. `peers` has the names of the other members, by their IDs."""
    state = _read(world, peers)
    for _ in range(PATIENCE_SECONDS):
        if state is None or state.is_finished or state.seconds >= PATIENCE_SECONDS:
            break
        world.pause(1)
        state = _read(world, peers)
    # If the time is still short, one synchronisation follows another, or the clock was set back.
    return state if state and (state.is_finished or state.seconds >= PATIENCE_SECONDS) else None


def _read(world: World, peers: Mapping[int, str]) -> Synchronisation | None:
    result = world.run(*SYNC_QUERY)
    if isinstance(result, Unknown):
        return None
    lines = [_Line(float(time), text) for time, text in reversed(_LINE.findall(result.out))]
    marks = [index for index, line in enumerate(lines) if line.text in (_STARTED, *_FINISHED)]
    if not marks:
        return None
    last = lines[marks[-1]]
    if last.text in _FINISHED:
        refusals = (line for line in lines if re.match(_REFUSED, line.text))
        is_refused = any(world.now() - line.time < _REFUSAL_SECONDS for line in refusals)
        return None if is_refused else Synchronisation(is_finished=True)
    if _has_written_since(world, last.time):
        return None  # The journal has lost the line that ends it.
    awaited = _awaited(lines, marks[-1]) & peers.keys() or peers.keys()
    return Synchronisation(
        is_finished=False,
        seconds=int(world.now() - last.time),
        awaited=tuple(sorted(peers[nodeid] for nodeid in awaited)),
    )


def _has_written_since(world: World, time: float) -> bool:
    stat = world.stat(f"{DATABASE}-wal")
    return not isinstance(stat, Unknown) and stat.modified > time + PATIENCE_SECONDS


def _awaited(lines: Sequence[_Line], start: int) -> set[int]:
    """Returns the IDs of the nodes that may hold up the synchronisation that begins at this index.

    The member with the lowest ID sends a request, all members answer it, and a leader sends the updates.
    The log does not say who has answered, but a node that has just joined was alive then."""
    changes = [index for index, line in enumerate(lines) if line.text.startswith(_MEMBERS)]
    if not changes:
        return set()
    members, since = lines[changes[-1]].nodeids, lines[changes[-1] :]
    if leader := next((line for line in since if line.text.startswith(_LEADER)), None):
        return leader.nodeids
    requester = set(sorted(members)[:1])
    if not any(line.text.startswith(_REQUEST) for line in since):
        return requester
    # The change that starts a synchronisation is logged just before that start.
    joined = {
        nodeid
        for before, after in pairwise(changes)
        if after >= start - 1
        for nodeid, _ in lines[after].processes - lines[before].processes
    }
    return members - requester - joined
