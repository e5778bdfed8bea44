"""Builds the commands that copy a new corosync.conf to the nodes. `diagnose --fix` then activates it."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.sudo_user import as_typed, sudo_account
from hadoctor.command import Command, Instruction, is_host, sh
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.peers import Peer
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import find_changes, match_nodes
from hadoctor.model.versions.drift import has_mask
from hadoctor.scheduler.plan import ApplySteps, CurrentConfiguration, Rejection
from hadoctor.scheduler.plan.apply import Terminal, is_plain_file, no_commands, time_stamp
from hadoctor.scheduler.plan.corosync import CorosyncPlan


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
    terminals, files = _known_nodes(current)
    if not plan.edits and all(
        file and not find_changes(file, new) and not rejection(file.source.data, file.target)
        for file in files.values() or [old]
    ):
        return ApplySteps()
    # A node that the change renames is still reached by its old name.
    staying = match_nodes(old, new)
    old_names = {after: before.label for before, after in staying.items()}
    names = [old_names.get(node, node.label) for node in new.nodes]
    leaving = [node.label for node in old.nodes if node not in staying]
    if why := _why_not_copied(new, [*names, *leaving], terminals):
        return no_commands("corosync.conf", why)
    account = (
        on[0].split(",")[0].rpartition("@")[0] if on else getattr(sudo_account(), "pw_name", "")
    )
    for name in (*names, *leaving):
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
    stops = tuple(terminals[name].as_root(Shell.NONE.stop_here) for name in leaving)
    steps = [
        Instruction(
            "Stop the cluster on each removed node, and keep it from starting again", stops
        ),
        Instruction("Back up corosync.conf on each node, and replace it", tuple(copies)),
        Instruction("Activate corosync.conf. hadoctor asks before it changes anything", activation),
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


def _known_nodes(
    current: CurrentConfiguration,
) -> tuple[dict[str, Terminal], dict[str, Corosync | None]]:
    """Returns how hadoctor has reached each node, and the node's file, by its name in the nodelist."""
    terminals: dict[str, Terminal] = {}
    files: dict[str, Corosync | None] = {}
    if (snapshots := current.snapshots) and not snapshots.pasted:
        routes = {result.name: result.route for result in snapshots.ssh_results}
        for member in snapshots.members:
            fact = member.facts.get(Corosync)
            file = fact if isinstance(fact, Corosync) else None
            own = file and Peer(member.name, "", member.facts, file).corosync_node
            name = own.label if own else member.name
            files[name] = file
            if routes or (snapshots.live and snapshots.is_local_only):
                route = routes.get(member.name)
                terminals[name] = Terminal(route if route and route.destination else None)
    return terminals, files


def _why_not_copied(new: Corosync, names: Sequence[str], terminals: dict[str, Terminal]) -> str:
    if has_mask(new.text("totem.key") or ""):
        return "totem.key is masked, and the stars would become the key"
    if not is_plain_file(new.source):
        return "they need a file that has nothing but the configuration"
    if not new.nodes or not all(name in terminals or is_host(name) for name in names):
        return "the file does not have a name or address for each node"
    return ""
