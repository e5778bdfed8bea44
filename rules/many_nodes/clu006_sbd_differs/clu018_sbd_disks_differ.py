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

from hadoctor.facts.kinds import SbdFile
from hadoctor.facts.node.fencing import SbdDisks
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

from .._sides import places, sides, table
from . import disks, place

UNIQUE = re.compile(r"/dev/disk/by-id/(wwn-0x|scsi-3|dm-uuid-mpath-3|nvme-eui\.)[0-9a-f]+")
"""A disk has only one name of each of these kinds, and the same on all hosts."""
WHY = "a node that reads another disk does not receive the message that fences it"


@rule("CLU018", severity=Severity.ERROR, advice="set the same SBD_DEVICE on all nodes")
def sbd_disks_differ(peers: Peers) -> Findings:
    names = disks(peers)
    if not any(names.values()):
        return
    files, headers = dict(peers.each(SbdFile)), dict(peers.each(SbdDisks))
    where = {peer: place(peer, files.get(peer), "SBD_DEVICE") for peer in names}
    uuids = {p: u for p, found in headers.items() if (u := _uuids(found, names.get(p)))}
    if uuids.keys() == names.keys():
        yield from _by_uuid(uuids, where)
    else:
        yield from _by_name(names, where)


def _uuids(found: SbdDisks, names: frozenset[str] | None) -> frozenset[str]:
    """The UUIDs of all disks of a node; none if one of the disks cannot be read."""
    uuids = frozenset(disk.uuid for disk in found.disks if disk.uuid and not disk.trouble)
    return (
        uuids if names is not None and len(found.disks) == len(names) == len(uuids) else frozenset()
    )


def _by_uuid(uuids: dict[Peer, frozenset[str]], where: dict[Peer, Span]) -> Findings:
    shown = {peer: ", ".join(sorted(one[:8] for one in found)) for peer, found in uuids.items()}
    if found := sides(shown.items()):
        at, notes = places(found, where.__getitem__)
        text = f"the nodes use different SBD disks, according to their UUIDs: {table(found)}"
        yield Finding(text, at, notes, why=WHY)


def _by_name(names: dict[Peer, frozenset[str]], where: dict[Peer, Span]) -> Findings:
    numbers = sides((peer, len(disks)) for peer, disks in names.items())
    found = sides(names.items())
    if numbers:
        at, notes = places(numbers, where.__getitem__)
        text = f"SBD_DEVICE has a different number of disks: {table(numbers)}"
        yield Finding(text, at, notes, why=WHY)
    elif found:
        at, notes = places(found, where.__getitem__)
        matches = [UNIQUE.fullmatch(name) for disks in names.values() for name in disks]
        kinds = {match[1] if match is not None else "" for match in matches}
        if len(kinds) == 1 and "" not in kinds:
            text = f"SBD_DEVICE on {found[-1].names} names other disks than on {found[0].names}"
            yield Finding(text, at, notes, why=WHY)
        else:
            text = "SBD_DEVICE has different names on the nodes, which can mean the same disks"
            yield Unchecked(f"{text}: compare their UUIDs (sbd -d DISK dump)", at)
