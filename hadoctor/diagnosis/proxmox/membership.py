"""Writes the steps that do without missing nodes of Proxmox VE, remove them, or add them again.

No step removes a guest, because Proxmox VE deletes its disks with it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.command import Command, in_order, instruction, joined, one_of, sh
from hadoctor.diagnosis.proxmox.joins import with_own_database_saved
from hadoctor.diagnosis.proxmox.nodes import PveNode
from hadoctor.diagnosis.proxmox.steps import SAVE, Steps, with_ha_paused
from hadoctor.facts.node.proxmox_ve import NODES, SET_DATABASE_ASIDE, HaStatus, may_use_ha
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import FIX_COMMAND, either, listed

_PAUSE = sh("sleep 5")
_REMOVE_LOCK = sh("rm -df /etc/pve/priv/lock/file-corosync_conf")
_MOST_GUESTS = 8
_CLEAN_UP = (
    "remove its Ceph services, and delete its replication jobs with --keep to keep the disks"
)
"""Otherwise `pvesr delete` also deletes the replicas, which may be the last disks of a guest."""
_NEEDS_FREE_ID = (
    "A guest that you copy back needs its storage in storage.cfg, and an ID that is not in use."
)
_SAVE_BEFORE_JOIN = "Save its /etc/pve, which the join will replace."


def without_nodes(missing: Sequence[str], survivor: PveNode) -> Steps:
    """Yields how to continue without nodes that show no sign of life.

    A removal cannot be undone, so it is only offered once the survivors have quorum."""
    quorum, names = survivor.facts.get(QuorumState), listed(missing, len(missing))
    are = "are" if missing[1:] else "is"
    is_off = (
        f"only if somebody has checked at the machine that {names} {are} off,"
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
    moves = in_order(*_guest_moves(missing, survivor, is_off))
    is_gone = f"{is_off}, and only if {names} {are} permanently gone or will be reinstalled"
    removal = in_order(*_removal(missing, survivor, is_gone))
    yield one_of(*filter(None, (start, moves, removal)))


def _guests_in(paths: Iterable[str], name: str) -> dict[str, str]:
    """Returns the guests of a node, such as vm:100, with their paths below `NODES`."""
    files = {}
    for path in paths:
        if path.startswith(f"{name}/"):
            number = path.rpartition("/")[2].removesuffix(".conf")
            files[f"{'ct' if path.startswith(f'{name}/lxc/') else 'vm'}:{number}"] = path
    return files


def _guest_files(name: str, survivor: PveNode) -> dict[str, str]:
    """Returns the path below `NODES` for each guest of an offline node that HA does not recover."""
    status = survivor.facts.get(HaStatus)
    services = status.services if isinstance(status, HaStatus) else ()
    managed = {guest.id for guest in services if not guest.is_ignored}
    files = _guests_in(survivor.pmxcfs.offline_guests or (), name)
    return {guest: path for guest, path in files.items() if guest not in managed}


def _guests_left_behind(missing: Sequence[str], survivor: PveNode) -> Steps:
    if survivor.pmxcfs.offline_guests is None:
        yield f"No other node starts the guests of {listed(missing)} that have no HA (not checked which)."
    for name in missing:
        if guests := _guest_files(name, survivor):
            yield f"No other node starts the guests in {NODES}/{name}: {listed(guests, _MOST_GUESTS)}."


def _guest_moves(missing: Sequence[str], survivor: PveNode, is_off: str) -> Steps:
    paths = [path for name in missing for path in _guest_files(name, survivor).values()]
    if not paths:
        return
    text = "move and start each guest whose disks are all on shared storage."
    yield instruction(text, condition=is_off, node=survivor.name)
    for path in paths[:_MOST_GUESTS]:
        yield sh("mv {} {}", f"{NODES}/{path}", f"{NODES}/{survivor.name}/{path.partition('/')[2]}")


def _removal(names: Sequence[str], survivor: PveNode, condition: str) -> Steps:
    """Yields how a node with quorum removes other nodes."""
    them = "them" if names[1:] else "it"
    text = f"remove {them}. The old installation must never start again. First {_CLEAN_UP}."
    yield instruction(text, condition=condition, node=survivor.name)
    yield from _deletions(names, survivor)


def _deletions(names: Sequence[str], survivor: PveNode) -> Steps:
    """Yields the commands that take nodes out of the nodelist, and what is left to do afterwards."""
    quorum, lead = survivor.facts.get(QuorumState), survivor.lead
    first: list[Command] = []
    for name in names:
        yield joined(" && ", [*first, sh("pvecm delnode -- {}", name)])
        lead += survivor.nodelist[name].votes if name in survivor.nodelist else 0
        first = [_PAUSE]
        if lead <= 0 and isinstance(quorum, QuorumState):
            # A removal reloads corosync, which undoes `pvecm expected`. Without quorum, its lock then stays.
            first += (sh("pvecm expected {}", quorum.total), _PAUSE, _REMOVE_LOCK)
    yield 'The message "Could not kill node" is harmless.'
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
        condition = f"only if {living[0]} was reinstalled"
        ways.append(in_order(*_replacement(living[0], survivor, condition)))
    yield one_of(*ways)


def _replacement(name: str, member: PveNode, condition: str) -> Steps:
    if name in member.nodelist:
        yield from _removal([name], member, condition)
        yield from _guests_left_behind([name], member)
    yield from _addition(name, member)


def add_anew(name: str, member: PveNode | None, guests: Sequence[str] | None = None) -> Steps:
    """Yields how a new installation joins the cluster. `guests` are its files; None if they are unknown."""
    if not guests:  # Otherwise `_addition` saves it.
        yield instruction(_SAVE_BEFORE_JOIN, SAVE, node=name)
    if member is None:
        text = "remove the old installation, which must never start again."
        condition, where = f"If {name} was reinstalled", "a node of the cluster that has quorum"
        yield instruction(text, sh("pvecm delnode -- {}", name), condition=condition, node=where)
    elif not member.quorate:
        yield _removal_without_quorum(name, member)
        return
    elif name in member.nodelist:
        yield from _removal([name], member, f"If {name} was reinstalled")
        yield from _guests_left_behind([name], member)
    yield from _addition(name, member, guests)


def _removal_without_quorum(name: str, member: PveNode, condition: str = "") -> str:
    text = f"{member.name} needs quorum to remove it. So power off {name}, and run this again."
    return instruction(text, FIX_COMMAND, condition=condition, node=member.name)


def _addition(name: str, member: PveNode | None, guests: Sequence[str] | None = None) -> Steps:
    """Yields `pvecm add`. It refuses a node that has guests, so their files are set aside meanwhile."""
    may_have_guests = guests is None or bool(guests)
    if may_have_guests:
        yield instruction(
            "set the database aside, because only a node with no guests in /etc/pve can join. Do not"
            " destroy a guest, which deletes its disks.",
            SAVE,
            sh("systemctl stop pve-cluster"),
            SET_DATABASE_ASIDE,
            sh("systemctl start pve-cluster"),
            condition=f"If {name} has guests" if guests is None else f"Because {name} has guests",
            node=name,
        )
    yield instruction(f"Then add {name}.", _add(name, member), node=name)
    if may_have_guests:
        yield f"Copy any guests back from /root/pve/nodes/{name}. {_NEEDS_FREE_ID}"


def after_separation(node: PveNode, member: PveNode, nodes: Sequence[PveNode]) -> Steps:
    """Yields both ways on for a node that has no cluster files, and that the cluster still lists."""
    name, paths = node.name, node.pmxcfs.own_guests
    guests = _guests_in(paths or (), name)
    has = f"has {listed(guests, _MOST_GUESTS) or 'no guests'}"
    yield f"{name} {'may have guests' if paths is None else has}, and the cluster still lists it."
    if paths == () and not member.quorate:
        yield from add_anew(name, member, ())
        return
    rejoin = _add_again(name, member) if paths == () else _rejoin_with_guests(node, member, nodes)
    yield one_of(in_order(*rejoin), in_order(*_end_of_separation(node, member)))


def _add_again(name: str, member: PveNode) -> Steps:
    yield instruction(f"add {name} again. {_SAVE_BEFORE_JOIN}", SAVE, node=name)
    text = (
        f"Remove its old entry. After a new installation, first {_CLEAN_UP}. The old installation"
        " must never start again."
    )
    yield instruction(text, node=member.name)
    yield from _deletions([name], member)
    yield from _addition(name, member, ())


def _rejoin_with_guests(node: PveNode, member: PveNode, nodes: Sequence[PveNode]) -> Steps:
    """The node only needs a member's key and corosync.conf, and the cluster needs no quorum for that."""
    name, in_cluster = node.name, member.pmxcfs.offline_guests
    yield f"let {name} rejoin with its guests."
    own = _guests_in(node.pmxcfs.own_guests or (), name)
    others = [guest for guest in own if guest not in _guests_in(in_cluster or (), name)]
    if others and in_cluster is not None:
        yield f"The cluster does not have {listed(others, _MOST_GUESTS)} on {name}."
    may_differ = bool(others) or node.pmxcfs.own_guests is None
    if may_differ:
        yield f"First shut down each guest on {name} that the cluster has moved to another node."
    lines = with_own_database_saved(node, member, "it is separate", nodes)
    yield from with_ha_paused(lines, [node], nodes)
    if may_differ:
        yield _NEEDS_FREE_ID
    text = "wait until it has joined, and publish its new keys. The old installation must never start again."
    condition = f"If {name} was reinstalled"
    yield instruction(text, sh("pvecm updatecerts"), condition=condition, node=name)


def _end_of_separation(node: PveNode, member: PveNode) -> Steps:
    name = node.name
    condition = f"only if {name} is to stay outside the cluster"
    if not member.quorate:
        yield _removal_without_quorum(name, member, condition)
        return
    text = f"finish its removal. {name} must no longer use the cluster's Ceph or shared storage."
    yield instruction(text, condition=condition, node=member.name)
    yield from _deletions([name], member)
    if node.pmxcfs.own_guests != ():
        yield (
            f"The cluster keeps the files in {NODES}/{name}. Do not start or destroy those guests in"
            f" the cluster, because {name} uses their disks."
        )


def keep_out(outsider: PveNode) -> Steps:
    """Yields what to do with a node that the cluster has removed."""
    text = (
        f"{outsider.name} must not run with its old configuration, and can only join again after a new"
        " installation. That erases its local disks, so back up its guests before it. Now save its"
        " /etc/pve, and stop corosync."
    )
    yield instruction(text, SAVE, sh("systemctl mask --now corosync"), node=outsider.name)
