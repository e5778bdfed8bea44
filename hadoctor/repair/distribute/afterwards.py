"""What must still happen before a node uses its new files. Only `--fix-cluster` does it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import joined
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.model.reload import Needs
from hadoctor.repair.distribute.copies import Host, encrypted
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.actions import all_stopped, in_turn
from hadoctor.repair.procedures.script import rollout
from hadoctor.repair.procedures.shell_commands import Writer
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import Action, Need, Reload, Require, Start, WhileStopped


class Remaining(NamedTuple):
    node: str
    text: str
    command: str = ""
    """To run on that node."""


class _Left(NamedTuple):
    text: str
    action: Start | Reload | WhileStopped | None = None
    member: bool = False
    """Whether the node is in one membership with the source of its files."""


def remaining(transfers: Sequence[Transfer], hosts: Sequence[Host]) -> Iterator[Remaining]:
    for name, site, left in _each(transfers, hosts):
        nodes = left.action.nodes if isinstance(left.action, Start | WhileStopped) else (name,)
        actions = [left.action] if left.action and not nodes[1:] else []
        there = Writer(site._replace(own=nodes[0], complete=False))
        yield Remaining(name, left.text, joined(" && ", there.all_of(actions)))


def follow_ups(transfers: Sequence[Transfer], hosts: Sequence[Host]) -> list[Procedure]:
    """The same as procedures that only have a title and a rollout, in the order in which they run."""
    found = list(_each(transfers, hosts))
    if not found:
        return []
    site = found[0][1]
    wanted = dict(_joined(site, [left for _, _, left in found]))
    made = {title: rollout(site, *actions) for title, actions in wanted.items()}
    return [Procedure(title, (), "", (), rollouts=(one,)) for title, one in made.items() if one]


def _joined(site: Site, lefts: list[_Left]) -> Iterator[tuple[str, tuple[Action, ...]]]:
    """Nodes start together, as one alone may lack quorum. A reload or a full stop serves all."""
    restarts = [(one.action, one.member) for one in lefts if isinstance(one.action, WhileStopped)]
    for action, member in restarts:
        if not member:
            yield f"restart the cluster on {action.nodes[0]}", (action,)
    down = tuple(sorted(one.action.nodes[0] for one in lefts if isinstance(one.action, Start)))
    if down:
        start = Require(Need.DOWN, down), Start(down, site.units)
        yield f"start the cluster on {', '.join(down)}", start
    members = Require(Need.MEMBERS, site.nodes)
    inside = tuple(sorted({node for action, member in restarts if member for node in action.nodes}))
    if any(action.nodes[1:] for action, _ in restarts) or (inside and not site.can_spare_a_node):
        yield "restart the cluster on all nodes", (members, *all_stopped(site))
        return
    if inside:
        yield f"restart the cluster on {', '.join(inside)}", (members, *in_turn(site, inside))
    if any(isinstance(one.action, Reload) for one in lefts):
        yield "reload corosync.conf on all nodes", (members, Reload(site.nodes[0]))


def _each(
    transfers: Sequence[Transfer], hosts: Sequence[Host]
) -> Iterator[tuple[str, Site, _Left]]:
    """The site is that of the source: a node with a wrong file may not know its cluster."""
    known = {host.name: host for host in hosts}
    for name in dict.fromkeys(one.node for one in transfers):
        own = [one for one in transfers if one.node == name]
        source = known.get(own[-1].order.origin.node)
        if source is not None and name in known:
            site = Site.derived(source.facts)
            yield name, site, _needed(own, known[name], source, site)


def _needed(transfers: list[Transfer], host: Host, source: Host, site: Site) -> _Left:
    stack = host.facts.get(Stack)
    node = (host.name if host.name in site.every else Site.derived(host.facts).own,)
    if isinstance(stack, Stack) and stack.corosync is None:
        return _Left("corosync is not running. Start it there:", Start(node, site.units))
    key = any(one.is_key for one in transfers) and encrypted(source.conf)
    drift = () if all(one.is_key for one in transfers) else host.drift(source.conf)
    if drift is None:
        return _Left("corosync does not answer, so it may still use the old file.")
    together = _together(host, source)
    if not drift and together:
        same = f"the same key as {source.name}" if key else "these settings"
        return _Left(f"no reload or restart is needed: corosync already runs with {same}.")
    if together and all(one.reloadable for one in drift):
        text = "corosync still runs with other settings. When all nodes have the file:"
        return _Left(text, Reload(host.name))
    if together and all(
        any(one.needs is Needs.FULL_STOP for one in found)
        for found in (drift, source.drift(source.conf) or ())
    ):
        text = "corosync must be stopped on all nodes at once to use the new file."
        return _Left(text, WhileStopped(site.nodes, site.units), together)
    risk = "Services on this node move or stop"
    if together:
        risk += ", and the other nodes must have quorum without it"
    # The daemon does not show all of its settings, e.g. not a key in the file.
    restart = "corosync must be restarted there to use the new file"
    if not drift and not key:
        restart = (
            f"corosync shows the new settings, but has not joined {source.name}."
            " If the network is fine, restart it there"
        )
    return _Left(f"{restart}. {risk}:", WhileStopped(node, site.units), together)


def _together(one: Host, other: Host) -> bool:
    """Whether two nodes are in one membership."""
    ours, theirs = one.facts.get(RunningMap), other.facts.get(RunningMap)
    if not isinstance(ours, RunningMap) or not isinstance(theirs, RunningMap):
        return False
    return len(ours.joined) > 1 and ours.joined == theirs.joined
