"""# CLU004 crypto-or-timer-differs

The nodes have the same corosync.conf, but corosync runs with different settings.

## Why

If the file does not set an option, the version decides: corosync 2 uses `udp` with encryption, 3.0 uses
`knet` without it; the default of `token` was 1000 ms and is now 3000 ms. So one file gives different settings
on nodes with different versions. A daemon also keeps the settings that it has read: after a change that one
node has not loaded, the files are equal but the daemons are not.

With another transport or cipher the nodes cannot communicate. With another `token` one node declares others
lost while the rest still waits for them.

## When to ignore it

During an upgrade, if the file sets the transport and the cipher.

## Bad

```peers n1-n2
{
  "n1": {"Identity": {"corosync": "2.4.5"}},
  "n2": {"Identity": {"corosync": "3.1.7"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Identity": {"corosync": "3.1.7"}, "RunningMap": {"keys": {"runtime.config.totem.token": "3000"}}},
  "n2": {"Identity": {"corosync": "3.1.6"}, "RunningMap": {"keys": {"runtime.config.totem.token": "3000"}}}
}
```

## Sources

* corosync.conf(5) of 2.4, 3.0 and 3.1; cmap_keys(7): runtime.config
* the daemon: exec/totemconfig.c
"""

from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Fix, Severity, by_repair, guided
from hadoctor.phrase import FIX_COMMAND, repair_step
from hadoctor.rule import Condition, Findings, rule

from ._effective import (
    KEYS_BY_SETTING,
    running_settings,
    settings_from_file,
    written_values,
)
from ._sides import format_groups, group_by_value, group_locations, minority_nodes

SPLITTING_SETTINGS = ("transport", "crypto_cipher", "crypto_hash")
"""Nodes that differ in one of these settings cannot communicate."""
WHY_SPLIT = "the nodes cannot communicate"


@rule(
    "CLU004",
    severity=Severity.ERROR,
    causes=Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT,
    clues=Condition.STALE_SETTINGS,
)
def crypto_or_timer_differs(peers: Peers) -> Findings:
    reported: set[str] = set()
    for origin, read_settings in (
        ("corosync-cmapctl", running_settings),
        ("corosync.conf", settings_from_file),
    ):
        by_peer = {
            peer: settings
            for peer in peers.members
            if (settings := read_settings(peer)) is not None
        }
        for name, keys in KEYS_BY_SETTING.items():
            # CLU001 reports differences between the files themselves.
            files_agree = len({written_values(peer, keys) for peer in by_peer}) < 2
            groups = group_by_value(
                (peer, settings[name]) for peer, settings in by_peer.items() if name in settings
            )
            if (
                not groups
                or not files_agree
                or name in reported
                # consensus is derived from token by default, so it differs as a consequence.
                or (name == "consensus" and "token" in reported)
            ):
                continue
            reported.add(name)
            spans = {
                peer: peer.evidence(origin, f"{name}: {settings.get(name, '')}")
                for peer, settings in by_peer.items()
            }
            at, notes = group_locations(groups, spans.__getitem__)
            yield Finding(
                f"{name} differs between the nodes, although their files agree on it:"
                f" {format_groups(groups)}",
                at,
                notes,
                why=WHY_SPLIT
                if name in SPLITTING_SETTINGS
                else "one node may declare a peer lost while the other nodes are still waiting",
                severity=None if name in SPLITTING_SETTINGS else Severity.WARNING,
                fix=_fix(name, list(by_peer)),
                about=minority_nodes(groups),
            )


def _fix(name: str, peers: list[Peer]) -> Fix:
    sizes = {len(peer.corosync.nodes) for peer in peers}
    sizes |= {
        len(cmap.nodes)
        for peer in peers
        if isinstance(cmap := peer.get(RunningMap), RunningMap) and cmap.nodes
    }
    if name not in SPLITTING_SETTINGS and len(sizes) > 1:
        return guided(
            "the value grows with the number of nodes, and the nodelists differ. Give all nodes"
            " the same nodelist",
            repair_step("and reload it with"),
        )
    if all(peer.corosync.entry(f"totem.{name}") for peer in peers):
        action = "restart" if name in SPLITTING_SETTINGS else "reload"
        return by_repair(f"apply the files on all nodes: {action} corosync with", FIX_COMMAND)
    return guided(f"set {name} in all files", repair_step("and reload them with"))
