"""# CLU001 config-differs

Two files of one cluster have different settings.

## Why

All nodes need the same `totem`, `nodelist` and `quorum` sections. A node with another nodelist communicates
with other hosts and counts other votes. With another key, cipher, transport or port it stays alone. With
other timers it declares nodes lost while the rest still waits for them.

Comments, order, `logging` and the settings of a single node (`bindnetaddr`, `keyfile`, `system`, `uidgid`)
may differ. Files belong to one cluster if they have the same `cluster_name`, and the same nodes or a common
address. Names from an example (`debian`, `node1`) are not enough if all IP addresses differ.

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

from hadoctor.facts.fleet import Fleet
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.clusters import Cluster
from hadoctor.model.differences import Answer, Difference, differences
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option

FIX = guided("copy the correct file to all nodes")
SECRET = "totem.key"
MOST = 1000
"""So many differences of one cluster are looked at."""
FRAMED = 4
"""Of one key that differs for many nodes, so many are shown."""
SPLITTING = (
    "transport secauth crypto_cipher crypto_hash key mcastaddr ip_version _addr nodeid nodelist"
).split()
"""Endings of the options that nodes must agree on to hear each other."""
SPLIT = Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT


@rule("CLU001", severity=Severity.ERROR, clues=("COR", "TOT", "QUO", "SEC011", "RUN003"))
def config_differs(fleet: Fleet) -> Findings:
    for cluster in fleet.clusters:
        for found in _by_key(cluster):
            if isinstance(found, Unchecked):
                yield found
                continue
            turned = [
                one._replace(mine=one.other, other=one.mine, at=one.other_at, other_at=one.at)
                for one in found
            ]
            yield _finding(found)._replace(mirror=_finding(turned))


def _finding(found: list[Difference]) -> Finding:
    first, *more = found
    notes = [Note(first.other_at, "the other file")]
    for one in more[: FRAMED - 1]:
        notes += [Note(one.at, "this differs too"), Note(one.other_at, "the other file")]
    name = first.option or "nodelist"
    return Finding(
        _message(first, len(more)),
        at=first.at,
        notes=tuple(dict.fromkeys(notes)),
        why="all nodes of a cluster need the same configuration",
        fix=FIX,
        about=(option(name),),
        causes=SPLIT if name.endswith(tuple(SPLITTING)) else Condition.NONE,
    )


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
