"""The state of DRBD: `drbdadm status`, /proc/drbd and `drbd-overview`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.drbd import CLIENT, Drbd, DrbdPeer, DrbdResource
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.probe.drbd import read_minors

_NAME = r"\s{0,40}[\w.-]{1,128} (?:node-id:\d{1,3} )?"
_BOTH = r"\s{1,40}(\w{1,20})/(\w{1,20})"
_OVERVIEW = r"\s{0,40}\d{1,5}:([\w.-]{1,128})(?:/\d{1,5})?\s{1,40}(\w{1,20})" + 2 * _BOTH


def _drbd(part: Part) -> Iterator[Answers]:
    overview = (
        DrbdResource(m[1], m[3], (m[5],), (DrbdPeer("", m[2], m[4], (m[6],)),))
        for line in part.text.splitlines()
        if (m := re.match(_OVERVIEW, line))
    )
    # Before 8.3, the roles were called states.
    minors = read_minors(part.text.replace(" st:", " ro:")).resources
    if resources := (*minors, *overview, *_status(part.text)):
        yield Answers(facts={Drbd: Drbd(resources)})


def _status(text: str) -> Iterator[DrbdResource]:
    """The indentation may be lost, but only a resource is followed by the state of its own disk."""
    blocks: list[tuple[str, list[str]]] = []
    for line in text.splitlines():
        if re.match(f"{_NAME}(?:role|connection):", line):
            blocks.append((line.split()[0], []))
        if blocks:
            blocks[-1][1].extend(line.split())
    found: list[tuple[DrbdResource, list[DrbdPeer], list[str]]] = []
    for name, words in blocks:
        role = "".join(_values(words, "role")[:1])
        if disks := _values(words, "disk"):
            found.append((DrbdResource(name, role, disks), [], words))
        elif found:
            syncing = [one for one in _values(words, "replication") if one.startswith("Sync")]
            state = (*syncing, *_values(words, "connection"), "Connected")[0]
            peer = "" if name == "peer" else name
            found[-1][1].append(DrbdPeer(peer, state, role, _values(words, "peer-disk")))
    for resource, peers, words in found:
        # On a terminal, only the colour tells that a node has no disk on purpose. It has two peers then.
        client = "client:yes" in words or (len(peers) > 1 and "client:no" not in words)
        disks = tuple(CLIENT if client and one == "Diskless" else one for one in resource.disks)
        yield resource._replace(disks=disks, peers=tuple(peers))


def _values(words: list[str], key: str) -> tuple[str, ...]:
    return tuple(word.partition(":")[2] for word in words if word.startswith(f"{key}:"))


READERS = (
    Reader(
        "the state of DRBD",
        rf"{_NAME}role:(?:Primary|Secondary)|\s{{0,40}}(?:\d{{1,5}}: cs:\w|version: [89]\.\S{{1,20}} \(api:)"
        rf"|(?=.{{0,200}}(?:Primary|Secondary)/){_OVERVIEW}",
        rf"{_NAME}connection:|\s{{0,40}}(?:(?:volume|disk|peer-disk|replication|ns|open|blocked"
        r"|write-ordering|congested|size|received|srcversion|GIT-hash|finish):|\[[=>.]{5})",
        _drbd,
        r"drbd(?:adm|setup) status|cat /proc/drbd|drbd-overview",
    ),
)
