"""Reads the pasted state of DRBD: `drbdadm status`, /proc/drbd and `drbd-overview`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.probe.applications.drbd_status import read_proc_drbd
from hadoctor.facts.node.drbd_status import DRBD_CLIENT, RESYNC_STATES, Drbd, DrbdPeer, DrbdResource

_DRBD_NAME = r"\s{0,40}[\w.-]{1,128} (?:node-id:\d{1,3} )?"
_LOCAL_AND_PEER = r"\s{1,40}(\w{1,20})/(\w{1,20})"
_OVERVIEW = r"\s{0,40}\d{1,5}:([\w.-]{1,128})(?:/\d{1,5})?\s{1,40}(\w{1,20})" + 2 * _LOCAL_AND_PEER
"""A line of `drbd-overview`. Its groups are the resource, the connection state, the local and the peer's
role, and the local and the peer's disk state."""


def _read_drbd(part: PastedPart) -> Iterator[PastedNodeData]:
    overview = (
        DrbdResource(
            match[1], match[3], (match[5],), (DrbdPeer("", match[2], match[4], (match[6],)),)
        )
        for line in part.text.splitlines()
        if (match := re.match(_OVERVIEW, line))
    )
    # Before DRBD 8.3, /proc/drbd labels the roles `st:` (state) instead of `ro:`.
    minors = read_proc_drbd(part.text.replace(" st:", " ro:")).resources
    if resources := (*minors, *overview, *_parse_drbdadm_status(part.text)):
        yield PastedNodeData(facts={Drbd: Drbd(resources)})


def _parse_drbdadm_status(text: str) -> Iterator[DrbdResource]:
    """Yields the resources in the output of `drbdadm status`.

    The indentation may be lost, so a resource is told from a peer by its `disk:` field."""
    blocks: list[tuple[str, list[str]]] = []
    for line in text.splitlines():
        if re.match(f"{_DRBD_NAME}(?:role|connection):", line):
            blocks.append((line.split()[0], []))
        if blocks:
            blocks[-1][1].extend(line.split())
    resources: list[tuple[DrbdResource, list[DrbdPeer], list[str]]] = []
    for name, words in blocks:
        role = "".join(_values(words, "role")[:1])
        if disks := _values(words, "disk"):
            resources.append((DrbdResource(name, role, disks), [], words))
        elif resources:
            states = _values(words, "replication")
            syncing = [state for state in states if state.startswith(RESYNC_STATES)]
            state = (*syncing, *_values(words, "connection"), "Connected")[0]
            peer = "" if name == "peer" else name
            resources[-1][1].append(DrbdPeer(peer, state, role, _values(words, "peer-disk")))
    for resource, peers, words in resources:
        # On a terminal, drbdadm omits `client:`, and only its colour shows that a node is diskless on
        # purpose. A diskless node with at least two peers is then taken for such a client.
        client = "client:yes" in words or (len(peers) > 1 and "client:no" not in words)
        disks = tuple(
            DRBD_CLIENT if client and disk == "Diskless" else disk for disk in resource.disks
        )
        # DRBD 8.4 omits a peer in the state StandAlone. Only DRBD 9 has these two fields.
        if not peers and not _values(words, "node-id") and not _values(words, "open"):
            peers.append(DrbdPeer("", "StandAlone"))
        yield resource._replace(
            disks=disks,
            peers=tuple(peers),
            has_quorum="quorum:no" not in words,
            is_suspended=_values(words, "suspended") not in ((), ("no",)),
        )


def _values(words: list[str], key: str) -> tuple[str, ...]:
    return tuple(word.partition(":")[2] for word in words if word.startswith(f"{key}:"))


DRBD_READERS = (
    Reader(
        "the state of DRBD",
        first_line_pattern=(
            rf"{_DRBD_NAME}role:(?:Primary|Secondary)"
            rf"|\s{{0,40}}(?:\d{{1,5}}: cs:\w|version: [89]\.\S{{1,20}} \(api:)"
            rf"|(?=.{{0,200}}(?:Primary|Secondary)/){_OVERVIEW}"
        ),
        later_line_pattern=(
            rf"{_DRBD_NAME}connection:|\s{{0,40}}(?:(?:volume|disk|peer-disk|replication|ns|open|blocked"
            r"|quorum|suspended|write-ordering|congested|size|received|srcversion|GIT-hash|finish):|\[[=>.]{5})"
        ),
        read=_read_drbd,
        command_pattern=r"drbd(?:adm|setup) status|cat /proc/drbd|drbd-overview",
    ),
)
