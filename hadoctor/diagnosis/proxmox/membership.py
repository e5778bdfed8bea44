"""Writes the steps that do without missing nodes of Proxmox VE, remove them, or add them again."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import Command, in_order, instruction, joined, one_of, sh
from hadoctor.diagnosis.proxmox.nodes import PveNode
from hadoctor.diagnosis.proxmox.steps import SAVE, Steps
from hadoctor.facts.node.proxmox_ve import NODES, HaStatus, may_use_ha
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import FIX_COMMAND, either, listed

_PAUSE = sh("sleep 5")
_REMOVE_LOCK = sh("rm -df /etc/pve/priv/lock/file-corosync_conf")
_MOST_GUESTS = 8


def without_nodes(missing: Sequence[str], survivor: PveNode) -> Steps:
    """Yields how to continue without nodes that show no sign of life.

    A removal cannot be undone, so it is only offered once the survivors have quorum."""
    quorum, names = survivor.facts.get(QuorumState), listed(missing, len(missing))
    is_off = (
        f"only if somebody has checked at the machine that {names} {'are' if missing[1:] else 'is'} off,"
        " because guests can otherwise run twice"
    )
    yield from _guests_left_behind(missing, survivor)
    start = instruction(
        f"power on {names}. If {either(missing)} is on already, check its cable, and run this there",
        FIX_COMMAND,
    )
    if isinstance(quorum, QuorumState) and not quorum.quorate:
        # Corosync refuses fewer votes than are present.
        command = sh("pvecm expected {}", quorum.total)
        if quorum.total >= quorum.quorum and "WaitForAll" in quorum.flags:
            command = sh("corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
        text = "restore the quorum. A later run shows how to move guests or remove a node."
        yield one_of(start, instruction(text, command, condition=is_off, node=survivor.name))
        return
    additions = (
        instruction(
            "add it again.",
            _add(name, survivor),
            condition=f"If {name} was reinstalled",
            node=name,
        )
        for name in missing
    )
    removal = _removal(
        missing, survivor, "Only for a node that is permanently gone or will be reinstalled"
    )
    lead = instruction(f"continue without {names}.", condition=is_off)
    yield one_of(start, in_order(lead, *_guest_moves(missing, survivor), *removal, *additions))


def _guest_files(name: str, survivor: PveNode) -> dict[str, str]:
    """Returns the path below `NODES` for each guest of an offline node that HA does not recover."""
    status = survivor.facts.get(HaStatus)
    services = status.services if isinstance(status, HaStatus) else ()
    managed = {guest.id for guest in services if not guest.is_ignored}
    files = {}
    for path in survivor.pmxcfs.offline_guests or ():
        number = path.rpartition("/")[2].removesuffix(".conf")
        guest = f"{'ct' if path.startswith(f'{name}/lxc/') else 'vm'}:{number}"
        if path.startswith(f"{name}/") and guest not in managed:
            files[guest] = path
    return files


def _guests_left_behind(missing: Sequence[str], survivor: PveNode) -> Steps:
    if survivor.pmxcfs.offline_guests is None:
        yield f"No other node starts the guests of {listed(missing)} that have no HA (not checked which)."
    for name in missing:
        if guests := _guest_files(name, survivor):
            yield f"No other node starts the guests in {NODES}/{name}: {listed(guests, _MOST_GUESTS)}."


def _guest_moves(missing: Sequence[str], survivor: PveNode) -> Steps:
    paths = [path for name in missing for path in _guest_files(name, survivor).values()]
    if not paths:
        return
    condition = "Only for a guest whose disks are all on shared storage"
    yield instruction("move its file, and then start it.", condition=condition, node=survivor.name)
    for path in paths[:_MOST_GUESTS]:
        yield sh("mv {} {}", f"{NODES}/{path}", f"{NODES}/{survivor.name}/{path.partition('/')[2]}")


def _removal(names: Sequence[str], survivor: PveNode, condition: str) -> Steps:
    """Yields how a node with quorum removes other nodes."""
    text = (
        "remove it. The old installation must never start again. First remove any replication jobs and"
        ' Ceph services that it has. The message "Could not kill node" is harmless.'
    )
    yield instruction(text, condition=condition, node=survivor.name)
    quorum, lead = survivor.facts.get(QuorumState), survivor.lead
    first: list[Command] = []
    for name in names:
        yield joined(" && ", [*first, sh("pvecm delnode -- {}", name)])
        lead += survivor.nodelist[name].votes if name in survivor.nodelist else 0
        first = [_PAUSE]
        if lead <= 0 and isinstance(quorum, QuorumState):
            # A removal reloads corosync, which undoes `pvecm expected`. Without quorum, its lock then stays.
            first += (sh("pvecm expected {}", quorum.total), _PAUSE, _REMOVE_LOCK)
    if may_use_ha(survivor.facts.get(HaStatus)):
        yield "HA groups or rules still name a removed node."
    if survivor.conf and survivor.conf.sections("quorum.device"):
        yield (
            "The cluster has a QDevice, which can only be removed while all nodes are online. Remove it"
            " now, and set it up again once the number of nodes is final and even."
        )


def _add(name: str, member: PveNode | None) -> Command:
    """Returns the join with all links. Without them, the node would get the address of its host name."""
    nodelist = member.nodelist if member else {}
    if name in nodelist:
        addresses = {link: entry.text for link, entry in nodelist[name].addresses.items()}
    else:
        links = {link for node in nodelist.values() for link in node.addresses} or {0}
        addresses = {link: f"OWN_ADDRESS_ON_LINK_{link}" for link in links}
    options = (sh("--link{} {}", link, address) for link, address in sorted(addresses.items()))
    return sh(
        "pvecm add {} {}", member.address if member else "ADDRESS_OF_A_MEMBER", joined(" ", options)
    )


def while_alive(living: Sequence[str], survivor: PveNode) -> Steps:
    """Yields what to do about missing nodes that were not examined, and may still run their guests."""
    ways = [instruction("run this there", FIX_COMMAND, condition=f"if {either(living)} is on")]
    votes = {name: node.votes for name, node in survivor.nodelist.items()}
    has_majority = 2 * sum(votes.get(name, 0) for name in living) > sum(votes.values())
    if not survivor.quorate:
        text = (
            f"to continue without {listed(living)}, also after a new installation, cut the power there."
            " That also stops the guests there."
        )
        if has_majority:
            text = (
                f"only if you give up all guests on {listed(living)}, shut down that side. It has the"
                " majority, and may be the cluster that works."
            )
        ways.append(
            instruction(
                f"{text} Wait a minute, and run this again.", FIX_COMMAND, node=survivor.name
            )
        )
    elif not has_majority:
        ways.append(
            in_order(*_replacement(living[0], survivor, f"only if {living[0]} was reinstalled"))
        )
    yield one_of(*ways)


def _replacement(name: str, member: PveNode, condition: str) -> Steps:
    if name in member.nodelist:
        yield from _removal([name], member, condition)
        yield from _guests_left_behind([name], member)
    yield instruction(f"Then add {name}.", _add(name, member), node=name)


def add_anew(name: str, member: PveNode | None) -> Steps:
    """Yields how a node without the cluster's files joins it."""
    text = (
        "A node only joins without guests, so back up and remove any that it has. Its /etc/pve will be"
        " replaced, so save that too."
    )
    yield instruction(text, SAVE, node=name)
    if member is None:
        text = "remove the old installation, which must never start again."
        condition, where = f"If {name} was reinstalled", "a node of the cluster that has quorum"
        yield instruction(text, sh("pvecm delnode -- {}", name), condition=condition, node=where)
        yield instruction(f"Then add {name}.", _add(name, member), node=name)
    elif member.quorate:
        yield from _replacement(name, member, f"If {name} was reinstalled")
    else:
        text = f"{member.name} needs quorum to remove it. So power off {name}, and run this again."
        yield instruction(text, FIX_COMMAND, node=member.name)


def keep_out(outsider: PveNode) -> Steps:
    """Yields what to do with a node that the cluster has removed."""
    text = (
        f"{outsider.name} must not run with its old configuration, and can only join again after a new"
        " installation. Save its /etc/pve, and stop corosync."
    )
    yield instruction(text, SAVE, sh("systemctl mask --now corosync"), node=outsider.name)
