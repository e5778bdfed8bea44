"""Builds the commands that copy a new corosync.conf to the nodes. `diagnose --fix` then activates it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.sudo_user import as_typed, sudo_account
from hadoctor.command import Command, Instruction, is_host, sh
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.facts.peers import Peer
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import find_changes, match_nodes
from hadoctor.model.versions.drift import has_mask
from hadoctor.phrase import listed
from hadoctor.scheduler.plan import ApplySteps, CurrentConfiguration, Rejection
from hadoctor.scheduler.plan.apply import Terminal, is_plain_file, no_commands, time_stamp
from hadoctor.scheduler.plan.corosync import CorosyncPlan

_OTHER_FINDINGS = "If other findings remain, it will exit with 1 even though the file is active"


class _Host(NamedTuple):
    """A host whose facts hadoctor has."""

    name: str
    """Its name in the nodelist."""
    file: Corosync | None
    terminal: Terminal | None
    """How hadoctor has reached it; None for saved facts."""


def copy_steps(
    plan: CorosyncPlan,
    current: CurrentConfiguration,
    on: Sequence[str] | None,
    rejection: Rejection,
) -> ApplySteps:
    """Returns the steps that install and activate the new file. `on` has the values of --on. Proxmox VE
    distributes the file itself, so the plan's own steps apply there."""
    old, new = plan.before, plan.after
    if plan.proxmox or old is None or new is None:
        return ApplySteps()
    hosts = list(_known_hosts(current, new))
    if not plan.edits and all(
        file and not find_changes(file, new) and not rejection(file.source.data, file.target)
        for file in [host.file for host in hosts] or [old]
    ):
        return ApplySteps()
    terminals = {host.name: host.terminal for host in hosts if host.terminal}
    files = {host.name: host.file for host in hosts}
    # A node that the change renames is still reached by its old name.
    staying = match_nodes(old, new)
    old_names = {after: before.label for before, after in staying.items() if not _is_sample(old)}
    names = [old_names.get(node, node.label) for node in new.nodes]
    leaving = [node.label for node in old.nodes if node not in staying]
    if why := _why_not_copied(new, names, leaving, hosts):
        return no_commands("corosync.conf", why)
    account = (
        on[0].split(",")[0].rpartition("@")[0] if on else getattr(sudo_account(), "pw_name", "")
    )
    for name in names:
        # With a password, the command gets a terminal on which sudo can ask for it.
        terminals.setdefault(name, Terminal(SshRoute(name, account=account, password="")))

    backup = f"{COROSYNC_CONF}.{time_stamp()}"
    copies: list[Command] = []
    restores: list[Command] = []
    for name in names:
        if (file := files.get(name)) and file.source.data == new.source.data:
            continue
        uploads, take = terminals[name].send(new.source.name, COROSYNC_CONF)
        save = sh("(test ! -e {0} || cp -pn {0} {1})", COROSYNC_CONF, backup)
        copies += *uploads, terminals[name].as_root(save, take)
        restores.append(terminals[name].as_root(sh("cp -p {} {}", backup, COROSYNC_CONF)))
    fix = sh("hadoctor diagnose --fix {}", _node_options([terminals[name].route for name in names]))
    # The rollout of a repair only reloads while all nodes of the file are members.
    adds_node = len(staying) < len(names)
    activation = (as_typed(fix),) if plan.required_action and not adds_node else ()
    steps = [
        Instruction("Back up corosync.conf on each node, and replace it", tuple(copies)),
        Instruction(
            f"Activate corosync.conf. hadoctor will ask before it changes anything. {_OTHER_FINDINGS}",
            activation,
        ),
    ]
    steps = [step for step in steps if step.commands]
    if adds_node:
        steps.append(
            Instruction("For a new node, activate the file with the numbered steps above.")
        )
    way_back = Instruction("Restore corosync.conf", (*restores, *activation))
    return ApplySteps(tuple(steps), (way_back,) if restores else ())


def _node_options(routes: Sequence[SshRoute | None]) -> list[str]:
    """Returns the options that reach these nodes. hadoctor finds a route through another node again."""
    if None in routes:
        return ["--all"]
    return ["--on", ",".join(route.login for route in routes if route and not route.jump)]


def _known_hosts(current: CurrentConfiguration, new: Corosync) -> Iterator[_Host]:
    """Yields the hosts that were read. One without a file of its own is looked up in the new file."""
    snapshots = current.snapshots
    if not snapshots or snapshots.pasted:
        return
    routes = {result.name: result.route for result in snapshots.ssh_results}
    is_reached = routes or (snapshots.live and snapshots.is_local_only)
    for member in snapshots.members:
        fact = member.facts.get(Corosync)
        file = fact if isinstance(fact, Corosync) else None
        if file and not _is_sample(file):
            own = Peer(member.name, "", member.facts, file).corosync_node
        else:
            own = Peer(member.name, "", member.facts, new).node
        route = routes.get(member.name)
        terminal = Terminal(route if route and route.destination else None)
        yield _Host(own.label if own else member.name, file, terminal if is_reached else None)


def _is_sample(file: Corosync) -> bool:
    """Returns whether a file has only a loopback address, as Debian's sample, which calls any host node1."""
    addresses = [parse(entry.text) for node in file.nodes for entry in node.addresses.values()]
    return len(addresses) == 1 and isinstance(addresses[0], IpLiteral) and addresses[0].loopback


def _why_not_copied(
    new: Corosync, names: Sequence[str], leaving: Sequence[str], hosts: Sequence[_Host]
) -> str:
    if has_mask(new.text("totem.key") or ""):
        return "totem.key is masked, and the asterisks would become the key"
    if not is_plain_file(new.source):
        return "they need a file that contains only the configuration"
    if leaving:
        return (
            f"the change removes {listed(leaving)}. Check each removed node with hadoctor plan --stop,"
            " and disable pacemaker and corosync there. Then follow the numbered steps above"
        )
    known = [host.name for host in hosts]
    if shared := sorted({name for name in known if known.count(name) > 1}):
        return f"several hosts have the name {listed(shared)}. Correct their host names or nodelists first"
    reached = {host.name for host in hosts if host.terminal}
    if not new.nodes or not all(name in reached or is_host(name) for name in names):
        return "the file does not have a name or address for each node"
    return ""
