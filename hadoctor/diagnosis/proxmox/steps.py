"""Writes the ways out of the outages of Proxmox VE, as lines for a person.

A line is a sentence, or an indented command for the nodes that the sentence above it names. Each command
depends on the ones before it, so none has the `$` of a command without a condition."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.command import Command, joined, sh
from hadoctor.diagnosis.proxmox.nodes import PveNode, has_watchdog
from hadoctor.engine.sed import sed
from hadoctor.facts.node.proxmox_ve import INSTALL_LOCAL_CONF, LOCAL_CONF, PROXMOX_CONF, FolderState
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import FIX_COMMAND, either, listed

Steps = Iterator[str]
_NEW_CONF = f"{PROXMOX_CONF}.new"
_INSTALL_NEW_CONF = f"corosync -t -c {_NEW_CONF} && mv {_NEW_CONF} {PROXMOX_CONF}"
_LOCK = "/etc/pve/priv/lock/file-corosync_conf"
_PAUSE = sh("sleep 5")
SAVE = "  cp -r --backup=numbered /etc/pve /root/"
_NEVER_AGAIN = "must never start again as it is"


def names_of(nodes: Iterable[PveNode]) -> str:
    names = [node.name for node in nodes]
    return listed(names, len(names))


def with_ha_paused(steps: Steps, stopping: Sequence[PveNode], nodes: Sequence[PveNode]) -> Steps:
    """Pauses HA for steps that take the quorum from some nodes. That is only possible while they have it."""
    if not has_watchdog(nodes):
        yield from steps
        return
    able = [
        node for node in stopping if node.folder in (FolderState.WRITABLE, FolderState.SEPARATE)
    ]
    where = names_of(able)
    if len(stopping) == len(nodes) < len(nodes[0].nodelist):
        where = "each node that has quorum"
    if not where:
        yield "HA cannot be paused without quorum, so its watchdog may reset a node meanwhile."
        yield from steps
        return
    yield from ha_paused_on(steps, where, is_several=len(stopping) > 1)


def ha_paused_on(steps: Steps, where: str, *, is_several: bool) -> Steps:
    yield f"Pause HA, or its watchdog resets a node that has no quorum. On {where}:"
    yield "  systemctl stop pve-ha-lrm"
    if is_several:
        yield f"When that has ended everywhere, on {where}:"
    yield "  systemctl stop pve-ha-crm"
    yield from steps
    yield f"When the quorum is back, resume HA on {where}:"
    yield "  systemctl start pve-ha-crm pve-ha-lrm"


def without_nodes(missing: Sequence[str], survivor: PveNode) -> Steps:
    """Yields how to continue without nodes that show no sign of life."""
    quorum, names = survivor.facts.get(QuorumState), listed(missing, len(missing))
    yield f"If {either(missing)} is on, check its cable, and run this there:"
    yield f"  {FIX_COMMAND}"
    expect: list[Command] = []
    if isinstance(quorum, QuorumState) and not quorum.quorate:
        are = "are" if missing[1:] else "is"
        yield (
            f"Only if somebody has checked at the machine that {names} {are} off, as guests can"
            f" otherwise run twice; on {survivor.name}:"
        )
        if quorum.total >= quorum.quorum and "WaitForAll" in quorum.flags:
            yield "  corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"
        else:
            # Corosync refuses fewer votes than are present.
            expect.append(sh("pvecm expected {}", quorum.total))
            yield f"  {expect[0]}"
    yield (
        f"Only for a node that is gone for good, or was installed anew; it {_NEVER_AGAIN}."
        f" With quorum, on {survivor.name}:"
    )
    first = [_PAUSE] if expect else []
    for number, name in enumerate(missing, 1):
        yield sh("  {}", joined(" && ", [*first, sh("pvecm delnode -- {}", name)]))
        # A removal reloads corosync, which undoes `pvecm expected`. Without quorum, its lock then stays.
        is_lost = expect and not _has_majority(survivor, missing[number:])
        first = [_PAUSE, *expect, _PAUSE, sh("rm -df {}", _LOCK)] if is_lost else [_PAUSE]
    yield "A node that was installed anew joins after that. There:"
    yield sh("  pvecm add -- {}", survivor.address)


def _has_majority(survivor: PveNode, missing: Sequence[str]) -> bool:
    quorum = survivor.facts.get(QuorumState)
    lacking = sum(node.votes for name, node in survivor.nodelist.items() if name in missing)
    return isinstance(quorum, QuorumState) and quorum.total > lacking


def while_alive(living: Sequence[str], survivor: PveNode) -> Steps:
    """Yields what to do about missing nodes that were not examined, and may still run their guests."""
    yield f"If {either(living)} is on, run this there:"
    yield f"  {FIX_COMMAND}"
    votes = {name: node.votes for name, node in survivor.nodelist.items()}
    if 2 * sum(votes.get(name, 0) for name in living) > sum(votes.values()):
        if not survivor.quorate:
            yield (
                "That side has the majority, and may be the cluster that works. Only if you give it up"
                " with all its guests, shut it down. Wait a minute, and run this again."
            )
        return
    if not survivor.quorate:
        yield (
            f"To continue without {listed(living)}, also after a new installation, cut the power there."
            " That also stops the guests there. Wait a minute, and run this again."
        )
        return
    yield (
        f"Only if {living[0]} was installed anew, remove the old one, which {_NEVER_AGAIN}."
        f" On {survivor.name}:"
    )
    yield sh("  pvecm delnode -- {}", living[0])
    yield f"Only then, on {living[0]}:"
    yield sh("  pvecm add -- {}", survivor.address)


def add_anew(name: str, member: PveNode | None) -> Steps:
    """Yields how a node without the cluster's files joins it."""
    yield (
        "A node only joins without guests, so back up and remove any that it has. Its /etc/pve will be"
        f" replaced, so save that too. On {name}:"
    )
    yield SAVE
    if member and not member.quorate:
        yield f"{member.name} needs quorum to remove it. So switch {name} off, and run this on {member.name}:"
        yield f"  {FIX_COMMAND}"
        return
    where = member.name if member else "a node of the cluster that has quorum"
    if member is None or name in member.nodelist:
        yield f"If it was installed anew, remove the old {name}, which {_NEVER_AGAIN}. On {where}:"
        yield sh("  pvecm delnode -- {}", name)
    yield f"Then, on {name}:"
    yield sh("  pvecm add -- {}", member.address if member else "ADDRESS_OF_A_MEMBER")


def keep_out(outsider: PveNode) -> Steps:
    """Yields what to do with a node that the cluster has removed."""
    yield f"{outsider.name} must not run with its old configuration. Save that, and stop corosync there:"
    yield SAVE
    yield "  systemctl mask --now corosync"
    yield "To let it join again, first install it anew."


def start_or_restart(node: PveNode) -> str:
    return "  systemctl start corosync" if node.is_down else "  systemctl restart corosync"


def restart_pmxcfs(node: PveNode) -> Steps:
    yield f"The guests keep running. On {node.name}:"
    yield "  systemctl restart pve-cluster"
    yield f"  {FIX_COMMAND}"


def restore_local_copy(node: PveNode) -> Steps:
    yield f"The copy in /etc/pve is another one. On {node.name}:"
    yield f"  cp {PROXMOX_CONF} {LOCAL_CONF}"
    if not node.quorate:
        yield start_or_restart(node)


def edit_shared_copy(writer: PveNode, edit: bytes | str) -> Steps:
    """Yields the change of the file in /etc/pve. `edit` is the new text, or says what to do."""
    if isinstance(edit, str):
        yield f"On {writer.name}, which has quorum, make a copy:"
        yield f"  cp {PROXMOX_CONF} {_NEW_CONF}"
        yield f"In that copy, {edit}. Then:"
        yield f"  {_INSTALL_NEW_CONF}"
        return
    yield f"On {writer.name}, which has quorum, change {PROXMOX_CONF} and raise its config_version:"
    yield f"  {sed(writer.text, edit, PROXMOX_CONF)} > {_NEW_CONF}"
    yield f"  {_INSTALL_NEW_CONF}"


def keep_local_copies(where: str) -> Steps:
    yield f"The files differ, so keep each. On {where}:"
    yield f"  cp --backup=numbered {LOCAL_CONF} /root/"


def edit_local_copies(where: str, old: bytes, edit: bytes | str) -> Steps:
    if isinstance(edit, str):
        yield f"On {where}, /etc/pve is read-only. So in {LOCAL_CONF}, {edit}."
        return
    yield f"On {where}, change {LOCAL_CONF} instead of the file in /etc/pve, and raise its config_version:"
    yield f"  {sed(old, edit, LOCAL_CONF, in_place=True)}"


def restart_all(where: str) -> Steps:
    """Restarts in turn would block /etc/pve for over a minute."""
    yield f"Stop corosync on {where}. The guests keep running:"
    yield "  systemctl stop corosync"
    yield f"When it has stopped everywhere, start it on {where}:"
    yield "  systemctl start corosync"


def start(where: str) -> Steps:
    yield f"Then, on {where}:"
    yield "  systemctl start corosync"


def install_local_copy(node: PveNode) -> Steps:
    yield f"{PROXMOX_CONF} still has the mistake. When /etc/pve is writable again, on {node.name}:"
    yield f"  {INSTALL_LOCAL_CONF}"
