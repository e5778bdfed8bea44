"""# CLU001 config-differs

Two files of one cluster have different settings.

## Why

All nodes need the same `totem`, `nodelist` and `quorum` sections. A node with a different nodelist communicates
with different hosts and counts different votes. With a different key, cipher, transport or port, it stays
isolated. With different timers, it declares nodes lost while the rest still waits for them.

Comments, order, `logging` and the settings of a single node (`bindnetaddr`, `keyfile`, `system`, `uidgid`)
may differ. Files belong to one cluster if they have the same `cluster_name`, and the same nodes or a common
address. Names from an example (`debian`, `node1`) are not enough if all IP addresses differ.
Different hosts with the same nodelist are one cluster even if `cluster_name` differs; with `transport: udp`
that gives them different multicast addresses.

If two files differ in several settings, the report shows the decisive one and lists the others.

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

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, Occurrence, Severity, Unchecked, guided
from hadoctor.model.address_claims import multicast_groups
from hadoctor.model.clusters import Cluster
from hadoctor.model.setting_differences import EffectiveValue, SettingDifference, differences
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option

FIX = guided("copy the correct file to all nodes")
SECRET_OPTION = "totem.key"
CLUSTER_NAME_OPTION = "totem.cluster_name"
MAX_DIFFERENCES = 1000
"""The maximum number of differences that are examined in one cluster."""
MAX_SHOWN = 4
"""The maximum number of nodes, and of options, that one finding points to."""
SPLITTING_OPTIONS = (
    "transport cluster_name ip_version mcastaddr secauth crypto_cipher crypto_hash key _addr nodeid"
    " nodelist"
).split()
"""Suffixes of the options that nodes must agree on to communicate, the most basic first."""
OPTIONS_BY_PRIORITY = (
    *SPLITTING_OPTIONS,
    "mcastport",
    "broadcast",
    "provider",
    "votes",
    "two_node",
    "token",
)
SPLIT_CONDITIONS = Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT

DifferenceGroup = list[SettingDifference]
"""The differences in one option, for one or several nodes."""


@rule(
    "CLU001",
    severity=Severity.ERROR,
    finds=Condition.CONF_DIFFERS,
    clues=Condition.CONF_FAULTY | Condition.STALE_SETTINGS,
    # `covers` names what this rule itself finds, so that the text report shows one finding for a file and
    # only lists the others under it.
    covers=Condition.CONF_DIFFERS,
)
def config_differs(fleet: Fleet) -> Findings:
    for cluster in fleet.clusters:
        by_files: dict[object, list[DifferenceGroup]] = {}
        for item in _group_differences(cluster):
            if isinstance(item, Unchecked):
                yield item
            else:
                by_files.setdefault((item[0].value.file, item[0].majority_value.file), []).append(
                    item
                )
        for file_groups in by_files.values():
            decisive, *minor = sorted(file_groups, key=_priority)
            # The text report shows only the decisive difference, so its finding also mentions the minor
            # ones. Those remain findings of their own so that each can be suppressed separately.
            for group, others in ((decisive, minor), *((other, []) for other in minor)):
                # The same finding, as seen from the other file.
                mirror = _difference_finding(
                    _swap_files(group), [_swap_files(other) for other in others]
                )
                causes = _caused_conditions(group) if group is decisive else Condition.NONE
                yield _difference_finding(group, others)._replace(
                    causes=causes, mirror=mirror._replace(causes=causes)
                )


def _swap_files(group: DifferenceGroup) -> DifferenceGroup:
    """Returns the differences as seen from the other file."""
    return [
        diff._replace(
            value=diff.majority_value,
            majority_value=diff.value,
            at=diff.majority_at,
            majority_at=diff.at,
        )
        for diff in group
    ]


def _option_name(group: DifferenceGroup) -> str:
    return group[0].option or "nodelist"


def _caused_conditions(group: DifferenceGroup) -> Condition:
    if _derived_multicast_addresses(group[0]) or _option_name(group).endswith("mcastaddr"):
        return SPLIT_CONDITIONS | Condition.CUT_OFF
    if _option_name(group).endswith("_addr"):
        return SPLIT_CONDITIONS | Condition.LINK_DOWN
    return SPLIT_CONDITIONS if _priority(group) < len(SPLITTING_OPTIONS) else Condition.NONE


def _priority(group: DifferenceGroup) -> int:
    """Returns a sort key that puts the decisive difference first. The cluster name matters to corosync only
    if the multicast address is derived from it."""
    if _option_name(group) == CLUSTER_NAME_OPTION and not _derived_multicast_addresses(group[0]):
        return len(OPTIONS_BY_PRIORITY)
    return next(
        (
            rank
            for rank, suffix in enumerate(OPTIONS_BY_PRIORITY)
            if _option_name(group).endswith(suffix)
        ),
        len(OPTIONS_BY_PRIORITY),
    )


def _derived_multicast_addresses(diff: SettingDifference) -> list[str]:
    """Returns the multicast addresses of both files if they differ because the cluster names do."""
    firsts = (next(multicast_groups(side.file), None) for side in (diff.value, diff.majority_value))
    derived = [str(first.address) for first in firsts if first and first.is_derived_from_name]
    return derived if diff.option == CLUSTER_NAME_OPTION and len(set(derived)) == 2 else []


def _difference_finding(group: DifferenceGroup, others: list[DifferenceGroup]) -> Finding:
    first, *more = group
    notes = [Occurrence(first.majority_at, "the other file")]
    for diff in more[: MAX_SHOWN - 1]:
        notes += [
            Occurrence(diff.at, "this differs too"),
            Occurrence(diff.majority_at, "the other file"),
        ]
    for diff, *_ in others[: MAX_SHOWN - 1]:
        notes.append(Occurrence(diff.at, _short_note(diff)))
    message = _format_message(first, len(more))
    if addresses := _derived_multicast_addresses(first):
        message += f", so the multicast addresses differ too: {listed(addresses)}"
    return Finding(
        message,
        at=first.at,
        notes=tuple(dict.fromkeys(notes)),
        why=f"all nodes of a cluster need the same configuration{_list_other_options(others)}",
        fix=FIX,
        about=tuple(dict.fromkeys(option(_option_name(related)) for related in (group, *others))),
    )


def _short_note(diff: SettingDifference) -> str:
    if not diff.option or diff.option == SECRET_OPTION:
        return "this differs too"
    return f"{diff.option.rpartition('.')[2]} {_describe_value(diff, diff.majority_value)} in the other file"


def _list_other_options(others: list[DifferenceGroup]) -> str:
    names = dict.fromkeys(_option_name(group).rpartition(".")[2] for group in others)
    return f"; the files also differ in {listed(names)}" if names else ""


def _group_differences(cluster: Cluster) -> Iterator[list[SettingDifference] | Unchecked]:
    """Yields the differences in groups: an option that differs in the same way for several nodes is one
    defect."""
    grouped: dict[tuple[object, ...], list[SettingDifference]] = {}
    for number, diff in enumerate(islice(differences(cluster), MAX_DIFFERENCES + 1)):
        if number == MAX_DIFFERENCES:
            yield Unchecked(
                f"more than {MAX_DIFFERENCES} differences; the others are not listed", diff.at
            )
            break
        # Without an option, a whole node differs. Such differences are grouped by which file has the node.
        kind = diff.option or bool(diff.value.value)
        grouped.setdefault((kind, diff.value.file, diff.majority_value.file), []).append(diff)
    yield from grouped.values()


def _format_message(diff: SettingDifference, more: int) -> str:
    other = diff.majority_value.file.source.name
    if diff.option == SECRET_OPTION and diff.value.entry and diff.majority_value.entry:
        return f"{SECRET_OPTION} differs from '{other}' of the same cluster"
    node = f"node '{diff.node}'" + (f" (and {more} more)" if more else "")
    if not diff.option:
        in_this = "is in the nodelist" if diff.value.value else "is missing in the nodelist"
        in_other = "not in" if diff.value.value else "is in"
        return f"{node} {in_this}, but {in_other} '{other}' of the same cluster"
    subject = f"{diff.option} of {node}" if diff.node else diff.option
    in_this, in_other = (
        _describe_value(diff, diff.value),
        _describe_value(diff, diff.majority_value),
    )
    return f"{subject} {in_this}, but {in_other} in '{other}' of the same cluster"


def _describe_value(diff: SettingDifference, value: EffectiveValue) -> str:
    if value.entry is None:
        return "is not set"
    return "is set" if diff.option == SECRET_OPTION else f"is '{value.entry.span.text}'"
