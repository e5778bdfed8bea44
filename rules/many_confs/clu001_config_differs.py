"""# CLU001 config-differs

Two files of one cluster have different settings.

## Why

All nodes need the same `totem`, `nodelist` and `quorum` sections. A node with another nodelist communicates
with other hosts and counts other votes. With another key, cipher, transport or port it stays alone. With
other timers it declares nodes lost while the rest still waits for them.

Comments, order, `logging` and the settings of a single node (`bindnetaddr`, `keyfile`, `system`, `uidgid`)
may differ. Files belong to one cluster if they have the same `cluster_name`, and the same nodes or a common
address. Names from an example (`debian`, `node1`) are not enough if all IP addresses differ.
Different hosts with the same nodelist are one cluster even if `cluster_name` differs; with `transport: udp`
that gives them different multicast addresses.

If two files differ in several settings, the report shows the decisive one and names the others.

## When to ignore it

If one of the files is an old copy. If the files belong to two clusters with the same name, rename one of the
clusters.

## Bad

```corosync shop-two-nodes
totem {
    version: 2
    cluster_name: shop
    token: 5000
}
```
```file node2/corosync.conf shop-two-nodes
totem {
    version: 2
    cluster_name: shop
    token: 1000
}
```

## Good

```corosync shop-one-node
logging {
    to_syslog: yes
}
```
```file node2/corosync.conf
# A copy of the one on node1.
nodelist {
    node {
        nodeid: 1
        name: node1
        ring0_addr: 10.0.0.1
    }
}
totem {
    cluster_name: shop
    version: 2
}
```

## Sources

* corosync.conf(5)
* corosync-cfgtool(8): a reload reads the file of each node
"""

from collections.abc import Iterator
from itertools import islice

from hadoctor.facts.kinds import Fleet
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.clusters import Answer, Cluster, Difference, differences, groups
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option

FIX = guided("copy the correct file to all nodes")
SECRET = "totem.key"
NAME = "totem.cluster_name"
MOST = 1000
"""So many differences of one cluster are looked at."""
FRAMED = 4
"""Of one key that differs for many nodes, so many are shown."""
SPLITTING = (
    "transport cluster_name ip_version mcastaddr secauth crypto_cipher crypto_hash key _addr nodeid"
    " nodelist"
).split()
"""Endings of the options that nodes must agree on to hear each other, the most basic first."""
WEIGHTY = (*SPLITTING, "mcastport", "broadcast", "provider", "votes", "two_node", "token")
SPLIT = Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT

Alike = list[Difference]
"""Of one option, for one or several nodes."""


@rule(
    "CLU001",
    severity=Severity.ERROR,
    clues=("COR", "TOT", "QUO", "SEC011", "RUN003"),
    covers=("CLU001", "CLU003"),
)
def config_differs(fleet: Fleet) -> Findings:
    for cluster in fleet.clusters:
        by_files: dict[object, list[Alike]] = {}
        for found in _by_key(cluster):
            if isinstance(found, Unchecked):
                yield found
            else:
                by_files.setdefault((found[0].mine.file, found[0].other.file), []).append(found)
        for every in by_files.values():
            decisive, *rest = sorted(every, key=_weight)
            # People see only the first. The others stay findings, to be suppressed one by one.
            for found, others in ((decisive, rest), *((one, []) for one in rest)):
                mirror = _finding(_turned(found), [_turned(one) for one in others])
                causes = _causes(found) if found is decisive else Condition.NONE
                yield _finding(found, others)._replace(
                    causes=causes, mirror=mirror._replace(causes=causes)
                )


def _turned(found: Alike) -> Alike:
    return [
        one._replace(mine=one.other, other=one.mine, at=one.other_at, other_at=one.at)
        for one in found
    ]


def _name(found: Alike) -> str:
    return found[0].option or "nodelist"


def _causes(found: Alike) -> Condition:
    if _groups(found[0]) or _name(found).endswith("mcastaddr"):
        return SPLIT | Condition.CUT_OFF
    if _name(found).endswith("_addr"):
        return SPLIT | Condition.LINK_DOWN
    return SPLIT if _weight(found) < len(SPLITTING) else Condition.NONE


def _weight(found: Alike) -> int:
    """The decisive difference first. A name only matters to corosync as a multicast address."""
    if _name(found) == NAME and not _groups(found[0]):
        return len(WEIGHTY)
    return next((n for n, end in enumerate(WEIGHTY) if _name(found).endswith(end)), len(WEIGHTY))


def _groups(found: Difference) -> list[str]:
    """The multicast addresses of both files, if they differ because of their names."""
    firsts = (next(groups(one.file), None) for one in (found.mine, found.other))
    derived = [str(first.what) for first in firsts if first and first.derived]
    return derived if found.option == NAME and len(set(derived)) == 2 else []


def _finding(found: Alike, others: list[Alike]) -> Finding:
    first, *more = found
    notes = [Note(first.other_at, "the other file")]
    for one in more[: FRAMED - 1]:
        notes += [Note(one.at, "this differs too"), Note(one.other_at, "the other file")]
    for one, *_ in others[: FRAMED - 1]:
        notes.append(Note(one.at, _in_short(one)))
    message = _message(first, len(more))
    if addresses := _groups(first):
        message += f", so the multicast addresses differ too: {listed(addresses)}"
    return Finding(
        message,
        at=first.at,
        notes=tuple(dict.fromkeys(notes)),
        why=f"all nodes of a cluster need the same configuration{_also(others)}",
        fix=FIX,
        about=tuple(dict.fromkeys(option(_name(one)) for one in (found, *others))),
    )


def _in_short(found: Difference) -> str:
    if not found.option or found.option == SECRET:
        return "this differs too"
    return f"{found.option.rpartition('.')[2]} {_is(found, found.other)} in the other file"


def _also(others: list[Alike]) -> str:
    names = dict.fromkeys(_name(one).rpartition(".")[2] for one in others)
    return f"; the files also differ in {listed(names)}" if names else ""


def _by_key(cluster: Cluster) -> Iterator[list[Difference] | Unchecked]:
    """What differs for several nodes in the same way is one defect."""
    found: dict[tuple[object, ...], list[Difference]] = {}
    for number, one in enumerate(islice(differences(cluster), MOST + 1)):
        if number == MOST:
            yield Unchecked(f"more than {MOST} differences; the others are not listed", one.at)
            break
        side = one.option or bool(one.mine.value)
        found.setdefault((side, one.mine.file, one.other.file), []).append(one)
    yield from found.values()


def _message(found: Difference, more: int) -> str:
    other = found.other.file.source.name
    if found.option == SECRET and found.mine.entry and found.other.entry:
        return f"{SECRET} differs from '{other}' of the same cluster"
    node = f"node '{found.node}'" + (f" (and {more} more)" if more else "")
    if not found.option:
        here = "is in the nodelist" if found.mine.value else "is missing in the nodelist"
        there = "not in" if found.mine.value else "is in"
        return f"{node} {here}, but {there} '{other}' of the same cluster"
    what = f"{found.option} of {node}" if found.node else found.option
    here, there = _is(found, found.mine), _is(found, found.other)
    return f"{what} {here}, but {there} in '{other}' of the same cluster"


def _is(found: Difference, answer: Answer) -> str:
    if answer.entry is None:
        return "is not set"
    return "is set" if found.option == SECRET else f"is '{answer.entry.span.text}'"
