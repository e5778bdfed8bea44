"""# CLU018 sbd-disks-differ

The nodes use different SBD disks.

## Why

To fence a node, another node writes a message to a disk. A node that reads another disk doesn't receive it. After a while
the others assume that it is off and start its services, although it still runs them.

Different names can mean the same disk, and one name (`/dev/sdb`) can mean different disks. The UUID in the header of a
disk tells. If it is not known, different names are an error only if names of their kind (`/dev/disk/by-id/wwn-...`) are
unique.

## When to ignore it

If a node without SBD disks never runs resources.

## Bad

```peers n1-n2
{
  "n1": {"sbd": "SBD_DEVICE=/dev/disk/by-id/wwn-0x6001405a\\n"},
  "n2": {"sbd": "SBD_DEVICE=/dev/disk/by-id/wwn-0x6001405b\\n"}
}
```

## Good

```peers n1-n2
{
  "n1": {"sbd": "SBD_DEVICE=/dev/disk/by-id/wwn-0x6001405a\\n"},
  "n2": {"sbd": "SBD_DEVICE=/dev/disk/by-id/wwn-0x6001405a\\n"}
}
```

## Sources

* sbd(8)
"""

import re

from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

from .._sides import format_groups, group_by_value, group_locations
from . import disks_by_node, setting_span

UNIQUE_DISK_NAME = re.compile(
    r"/dev/disk/by-id/(wwn-0x|scsi-3|dm-uuid-mpath-3|nvme-eui\.)[0-9a-f]+"
)
"""A disk has only one name of each of these kinds, and that name is the same on all hosts."""
WHY = "a node that reads a different disk will not receive the message that fences it"


@rule("CLU018", severity=Severity.ERROR, advice="set the same SBD_DEVICE on all nodes")
def sbd_disks_differ(peers: Peers) -> Findings:
    names = disks_by_node(peers)
    if not any(names.values()):
        return
    files, headers = dict(peers.with_fact(SbdFile)), dict(peers.with_fact(SbdDisks))
    spans = {peer: setting_span(peer, files.get(peer), "SBD_DEVICE") for peer in names}
    uuids = {
        peer: peer_uuids
        for peer, peer_disks in headers.items()
        if (peer_uuids := _disk_uuids(peer_disks, names.get(peer)))
    }
    if uuids.keys() == names.keys():
        yield from _compare_uuids(uuids, spans)
    else:
        yield from _compare_names(names, spans)


def _disk_uuids(headers: SbdDisks, names: frozenset[str] | None) -> frozenset[str]:
    """Returns the UUIDs of all disks of a node, or an empty set if one of the disks cannot be read."""
    uuids = frozenset(disk.uuid for disk in headers.disks if disk.uuid and not disk.why_unusable)
    return (
        uuids
        if names is not None and len(headers.disks) == len(names) == len(uuids)
        else frozenset()
    )


def _compare_uuids(uuids: dict[Peer, frozenset[str]], spans: dict[Peer, Span]) -> Findings:
    shown = {
        peer: ", ".join(sorted(uuid[:8] for uuid in peer_uuids))
        for peer, peer_uuids in uuids.items()
    }
    if groups := group_by_value(shown.items()):
        at, notes = group_locations(groups, spans.__getitem__)
        text = (
            f"the nodes use different SBD disks, according to their UUIDs: {format_groups(groups)}"
        )
        yield Finding(text, at, notes, why=WHY)


def _compare_names(names: dict[Peer, frozenset[str]], spans: dict[Peer, Span]) -> Findings:
    by_count = group_by_value((peer, len(disks)) for peer, disks in names.items())
    groups = group_by_value(names.items())
    if by_count:
        at, notes = group_locations(by_count, spans.__getitem__)
        text = f"SBD_DEVICE has a different number of disks: {format_groups(by_count)}"
        yield Finding(text, at, notes, why=WHY)
    elif groups:
        at, notes = group_locations(groups, spans.__getitem__)
        matches = [UNIQUE_DISK_NAME.fullmatch(name) for disks in names.values() for name in disks]
        kinds = {match[1] if match is not None else "" for match in matches}
        if len(kinds) == 1 and "" not in kinds:
            text = (
                f"SBD_DEVICE on {groups[-1].names} lists different disks than on {groups[0].names}"
            )
            yield Finding(text, at, notes, why=WHY)
        else:
            text = "SBD_DEVICE has different names on the nodes, but they might refer to the same disks"
            yield Unchecked(f"{text}: compare their UUIDs: sbd -d DISK dump", at)
