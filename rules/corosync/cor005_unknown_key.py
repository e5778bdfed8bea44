"""# COR005 unknown-key

Corosync does not know this key in this section.

## Why

Corosync stores any key, and does not warn about those that it never reads. A misspelt `two_nodes: 1`, a
`token` in the wrong section or an option of another release has no effect, and the default applies.

In `node` and `logger_subsys`, other programs may keep keys of their own. There this rule reports only keys
that resemble a known one.

## When to ignore it

If another program reads the key with `corosync-cmapctl`.

## Bad

```corosync
totem {
    version: 2
    concensus: 6000
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
        two_node: 1
    }
}
```

## Good

```corosync
totem {
    version: 2
    consensus: 6000
    knet_mtu: 1400
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
        rack: r12
    }
}
```

## Sources

* corosync.conf(5), votequorum(5), corosync-qdevice(8)
* the daemon, started, and `corosync-cmapctl`
"""

from collections.abc import Iterator

from hadoctor.edit import rename
from hadoctor.finding import Applicability, Reach, Severity
from hadoctor.model.cmap import PATH_MAX
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_text import dotted, illegal
from hadoctor.model.outline import LineFault, Place, findings, pairs
from hadoctor.model.schema import elsewhen, near_key
from hadoctor.phrase import IGNORED, did_you_mean, either
from hadoctor.rule import Findings, rule
from hadoctor.syntax.tree import Pair
from hadoctor.thing import option

# Sections in which other programs may keep keys of their own.
_FREE = ("nodelist.node", "logging.logger_subsys", "logging.logging_daemon")
# What people write where the right key is not close by its letters.
_MEANT = {
    "nodelist.node.id": "nodeid",
    "nodelist.node.vote": "quorum_votes",
    "nodelist.node.votes": "quorum_votes",
    "nodelist.node.addr": "ring0_addr",
    "nodelist.node.address": "ring0_addr",
    "nodelist.node.ring0": "ring0_addr",
    "nodelist.node.ring1": "ring1_addr",
    "totem.interface.port": "mcastport",
}


@rule("COR005", severity=Severity.WARNING, covers=("QUO001", "COR024"), reach=Reach.WORD)
def unknown_key(corosync: Corosync) -> Findings:
    yield from findings(_faults(corosync))


def _faults(corosync: Corosync) -> Iterator[LineFault]:
    said: dict[tuple[str, str], tuple[str, str | None] | None] = {}
    siblings: dict[int, set[str]] = {}
    for place, pair in pairs(corosync.document):
        section, key = place.path, pair.key
        if not section or section not in corosync.schema.sections:
            continue  # COR017, COR014
        if corosync.schema.option(section, key) or illegal(key) or not key.strip(":"):
            continue  # known, COR038
        if section == "totem.interface.member" or section.startswith("uidgid"):
            continue  # COR039, COR033
        if len(section) + len(key) + 1 >= PATH_MAX:
            continue  # COR037
        if (section, key) not in said:
            said[section, key] = _judge(corosync, section, key)
        judged = said[section, key]
        if judged:
            if id(place.around) not in siblings:
                inside = place.around.children
                siblings[id(place.around)] = {c.key for c in inside if isinstance(c, Pair)}
            there = judged[1] in siblings[id(place.around)]
            cause = _cause(place, pair, *judged, there)
            if cause and judged[1] == "bindnetaddr" and corosync.nodes:
                # The correct key would have no effect, either: NET002.
                cause = cause._replace(severity=Severity.INFO)
            if cause:
                yield cause


def _judge(corosync: Corosync, section: str, key: str) -> tuple[str, str | None] | None:
    """What is wrong with the key, and the key that was meant; None: nothing is known to be."""
    whole = dotted(corosync.schema, f"{section}.{key}") if "." in key else None
    if whole:
        message = f"{key} has no effect: a number must be set inside its section"
        # A text counts under its path, too.
        return (message, None) if whole.kind.bounds else None
    if other := elsewhen(f"{section}.{key}", corosync.target):
        return f"{key} {other}", None
    meant = _MEANT.get(f"{section}.{key}")
    homes = [s for s in corosync.schema.elsewhere(key) if _plausible(section, s)]
    if homes and not meant:
        return (
            f"misplaced key '{key}' in section {section}; it belongs in {either(homes[:3])}",
            None,
        )
    meant = meant or near_key(corosync.schema, section, key)
    if section in _FREE and not meant:
        return None
    return f"unknown key '{key}' in section {section}{did_you_mean(meant)}", meant


def _cause(
    place: Place, pair: Pair, message: str, meant: str | None, there: bool
) -> LineFault | None:
    """`there`: the section also has the key that was meant."""
    if there and place.path in _FREE:
        return None  # probably no mistake
    return LineFault(
        f"{place.path}.{pair.key}",
        message,
        pair.key_span,
        rename(pair, meant) if meant and not there else None,
        f"change to {meant}",
        Applicability.UNSAFE,
        severity=Severity.ERROR if meant and _decides(place.path, meant) else None,
        why=IGNORED,
        about=(option(f"{place.path}.{meant or pair.key}"),),
    )


def _plausible(section: str, home: str) -> bool:
    """In a section with free keys only a key of totem or quorum itself is surely a misplaced one."""
    if section.startswith("logging."):
        return home == "logging"
    return section not in _FREE or home in ("totem", "totem.interface", "quorum")


def _decides(section: str, meant: str) -> bool:
    """Returns whether a misspelt key decides on quorum or on who a node is."""
    return section in ("quorum", "nodelist.node") or meant in ("version", "cluster_name")
