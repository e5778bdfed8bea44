"""# QUO001 two-node-missing

Two nodes with one vote each, without `two_node`, a quorum device or a tie breaker.

## Why

Quorum is more than half of the votes, and more than half of 2 is 2. If one node fails, the other one loses
quorum, and Pacemaker stops everything there. So the second node makes the cluster less available, not more.
`two_node: 1` sets quorum to 1. It also enables `wait_for_all`, so that a node that boots alone does not
start everything a second time. It relies on fencing to decide which node continues.

On Proxmox VE, use a quorum device instead: `pvecm qdevice setup ADDRESS`. Its HA manager has no
fencing device: it relies on an isolated node losing quorum.

## When to ignore it

If both nodes should stop together, or if Pacemaker has `no-quorum-policy=ignore` for a reason.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Sources

* votequorum(5): two_node
* the daemon: quorum is 2 without the option, 1 with it
"""

from hadoctor.facts.node.proxmox_ve import QDEVICE_SETUP, WHY_QDEVICE, Proxmox
from hadoctor.finding import Applicability, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option

_WHY = "quorum needs both votes: if one node fails, the other will lose quorum too"


@rule(
    "QUO001", severity=Severity.WARNING, finds=Condition.OPTION_MISSING, causes=Condition.NO_QUORUM
)
def two_node_missing(corosync: Corosync, proxmox: Proxmox) -> Findings:
    votes, two_node = corosync.votes, corosync.entry("quorum.two_node")
    if not votes.uses_votequorum or votes.two_node or votes.device or votes.auto_tie_breaker:
        return
    if two_node is None and not corosync.is_certainly_unset("quorum.two_node"):
        return
    # Corosync 2 also runs without a nodelist. Then only expected_votes tells the size of the cluster.
    no_nodelist = not corosync.sections("nodelist") and corosync.target.before("3.0")
    has_two_nodes = (
        votes.expected_votes == 2 if no_nodelist else votes.node_count == votes.node_votes == 2
    )
    if has_two_nodes and votes.quorum == 2:
        yield Finding(
            "two-node cluster without a quorum device"
            if proxmox.present
            else f"two-node cluster {'with two_node: 0' if two_node else 'without two_node: 1'}",
            at=two_node.span if two_node else corosync.place("quorum"),
            why=f"{_WHY}; do not set two_node, as {WHY_QDEVICE}" if proxmox.present else _WHY,
            about=(option("quorum.two_node"),),
            fix=_qdevice_fix() if proxmox.present else _two_node_fix(corosync),
        )


def _qdevice_fix() -> Fix:
    return guided("add a third vote while both nodes run", QDEVICE_SETUP)


def _two_node_fix(corosync: Corosync) -> Fix | None:
    edits = set_key(corosync, "quorum.two_node", "1")
    waits_for_all = corosync.entry("quorum.wait_for_all") is None or corosync.votes.wait_for_all
    return Fix("set two_node: 1", edits, Applicability.UNSAFE) if edits and waits_for_all else None
