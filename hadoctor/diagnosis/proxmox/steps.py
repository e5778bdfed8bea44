"""Writes the steps that pause HA on Proxmox VE, change its corosync.conf, and restart its daemons."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.command import Command, instruction, sh
from hadoctor.diagnosis.proxmox.nodes import PveNode, has_watchdog
from hadoctor.engine.sed import sed
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.proxmox_ve import (
    INSTALL_LOCAL_CONF,
    LOCAL_CONF,
    NEW_CONF,
    PROXMOX_CONF,
    RESTORE_LOCAL_CONF,
    FolderState,
)
from hadoctor.phrase import FIX_COMMAND, listed

Steps = Iterator[str]
"""The parts of a procedure, for `in_order`. A command belongs to the step before it."""
SAVE = sh("cp -r --backup=numbered /etc/pve /root/")
_INSTALL_NEW_CONF = sh("corosync -t -c {0} && mv {0} {1}", NEW_CONF, PROXMOX_CONF)
_START_COROSYNC = sh("systemctl start corosync")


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
        yield (
            "HA cannot be paused without quorum. The watchdog may therefore reboot a node that has"
            " HA guests and no quorum."
        )
        yield from steps
        return
    yield from ha_paused_on(steps, where, is_several=len(stopping) > 1)


def ha_paused_on(steps: Steps, where: str, *, is_several: bool) -> Steps:
    pause = ha_pause(where, is_several=is_several)
    yield from (pause.begin, *steps, pause.end)


def start_or_restart(node: PveNode) -> Command:
    return _START_COROSYNC if node.is_down else sh("systemctl restart corosync")


def restart_pmxcfs(node: PveNode) -> Steps:
    yield instruction("The guests keep running.", node=node.name)
    yield sh("systemctl restart pve-cluster")
    yield FIX_COMMAND


def restore_local_copy(node: PveNode) -> Steps:
    yield instruction("The copy in /etc/pve is another one.", RESTORE_LOCAL_CONF, node=node.name)
    if not node.quorate:
        yield start_or_restart(node)


def edit_shared_copy(writer: PveNode, edit: bytes | str) -> Steps:
    """Yields the change of the file in /etc/pve. `edit` is the new text, or says what to do."""
    if isinstance(edit, str):
        yield instruction(f"Make a copy of {PROXMOX_CONF}.", node=writer.name)
        yield sh("cp {} {}", PROXMOX_CONF, NEW_CONF)
        yield f"In that copy, {edit}. Then"
    else:
        text = f"Change {PROXMOX_CONF} where it is writable, and raise its config_version."
        yield instruction(text, node=writer.name)
        yield sh("{} > {}", sed(writer.text, edit, PROXMOX_CONF), NEW_CONF)
    yield _INSTALL_NEW_CONF


def keep_local_copies(where: str) -> Steps:
    yield instruction("The files differ, so keep each.", node=where)
    yield sh("cp --backup=numbered {} /root/", LOCAL_CONF)


def edit_local_copies(where: str, old: bytes, edit: bytes | str) -> Steps:
    if isinstance(edit, str):
        yield f"On {where}, /etc/pve is read-only. So in {LOCAL_CONF}, {edit}."
        return
    text = f"Change {LOCAL_CONF} instead of the file in /etc/pve, and raise its config_version."
    yield instruction(text, sed(old, edit, LOCAL_CONF, in_place=True), node=where)


def restart_all(where: str) -> Steps:
    """Restarts in turn would block /etc/pve for over a minute."""
    yield instruction(
        "When the files are right, stop corosync. The guests keep running.", node=where
    )
    yield sh("systemctl stop corosync")
    yield instruction("", _START_COROSYNC, condition="When it has stopped everywhere", node=where)


def start(where: str) -> Steps:
    yield instruction("Then", _START_COROSYNC, node=where)


def install_local_copy(node: PveNode) -> Steps:
    text = (
        f"{PROXMOX_CONF} still has the mistake, so replace it. Repeat the command while /etc/pve is"
        " read-only, which lasts some seconds."
    )
    yield instruction(text, INSTALL_LOCAL_CONF, node=node.name)
