"""Gives warnings and advice about a change of corosync.conf."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.proxmox_ve import LOCAL_CONF
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import NODE_PATH, Requires, match_nodes
from hadoctor.scheduler.plan.corosync import CorosyncNote, CorosyncPlan
from hadoctor.scheduler.plan.corosync.current_state import ClusterBeforeChange

CONFIG_VERSION = "totem.config_version"


def plan_notes(
    before: ClusterBeforeChange, new: Corosync, plan: CorosyncPlan
) -> Iterator[CorosyncNote]:
    if plan.proxmox:
        yield from _proxmox_notes(before, new, plan)
        return
    yield from _config_version_notes(before.file, new, plan)
    new_by_old = match_nodes(before.file, new)
    added = [node.label for node in new.nodes if node not in new_by_old.values()]
    if added and new_by_old:
        text = (
            "These steps cover only corosync. First allow {0} through the firewalls of all nodes,"
            " and stop and disable the clustered services on {0}. Also provide the files that those"
            " services need, and a fence device. For all steps, see docs/nodes.md"
        )
        yield CorosyncNote("new-node", text, tuple(added))
    if before.stopped:
        yield CorosyncNote(
            "stopped", "Corosync is not running. It will use the new file when it starts."
        )
        return
    if absent := [after.label for node, after in new_by_old.items() if node not in before.members]:
        text = "Not in the cluster now: {}. Copy the file before corosync starts there."
        yield CorosyncNote("absent", text, tuple(absent))
    for node, after in new_by_old.items():
        if node.name and node.label != after.label:
            text = (
                "Pacemaker will still use the old name for {}. Restart Pacemaker there,"
                " and use the new name in constraints and fencing."
            )
            yield CorosyncNote("renamed", text, (after.label,), disrupts=node in before.members)
    if new.transport == "knet" and any(edit.fails_reload for edit in plan.edits):
        text = (
            "To change a link without a restart, remove it and add it again, with a reload after"
            " each step. Another link must stay up during these steps."
        )
        yield CorosyncNote("link", text)
    renames_cluster = any(edit.key == "totem.cluster_name" for edit in plan.edits)
    if renames_cluster and plan.required_action is not Requires.FULL_STOP:
        text = "DLM and GFS2 depend on the cluster name. If you use them, stop all nodes instead."
        yield CorosyncNote("cluster-name", text)
    if plan.loses_quorum and sum(edit.key == NODE_PATH for edit in plan.edits) > 1:
        yield CorosyncNote(
            "one-at-a-time", "Add or remove one node at a time, with a reload for each."
        )
    if new.votes.wait_for_all and plan.required_action >= Requires.ROLLING_RESTART:
        text = "With wait_for_all, a node that starts will have no quorum until it has seen all others."
        yield CorosyncNote("wait-for-all", text)


def _config_version_notes(
    old: Corosync, new: Corosync, plan: CorosyncPlan
) -> Iterator[CorosyncNote]:
    """Yields a note if the old file has a `config_version` that the new one should have raised."""
    before, after = old.number(CONFIG_VERSION) or 0, new.number(CONFIG_VERSION) or 0
    if after > before or not before:
        return
    if 0 < after < before:
        text = (
            f"config_version goes down from {before} to {after}. If another node is still running"
            " with the old number, corosync will exit when it starts with the new file."
        )
        yield CorosyncNote("config-version", text)
    elif plan.required_action:
        text = f"Raise config_version above {before}, so that a node with the old file cannot join."
        yield CorosyncNote("config-version", text)


def _proxmox_notes(
    before: ClusterBeforeChange, new: Corosync, plan: CorosyncPlan
) -> Iterator[CorosyncNote]:
    old_version, version = (file.number(CONFIG_VERSION) or 0 for file in (before.file, new))
    raise_it = f"Raise config_version above {old_version}"
    if version < old_version:
        text = f"{raise_it}. Proxmox VE will not pass a file with a lower one to corosync."
        yield CorosyncNote("config-version", text)
    elif version == old_version and plan.proxmox and plan.proxmox.is_writable:
        text = (
            f"Proxmox VE also applies a file with the same config_version. {raise_it} anyway,"
            " so that a node that is off cannot join with the old file."
        )
        yield CorosyncNote("config-version", text)
    elif version == old_version:
        yield CorosyncNote(
            "config-version", f"{raise_it}, or Proxmox VE will restore the old file."
        )
    if plan.must_pause_ha:
        text = "Unless HA is paused, the HA watchdog will reset a node within a minute after it loses quorum."
        yield CorosyncNote("ha-watchdog", text)
    new_by_old = match_nodes(before.file, new)
    if added := [node.label for node in new.nodes if node not in new_by_old.values()]:
        text = "Do not add {} by editing the file. Run 'pvecm add' there, which also replaces its /etc/pve."
        yield CorosyncNote("new-node", text, tuple(added))
    if removed := [node.label for node in before.file.nodes if node not in new_by_old]:
        text = "'pvecm delnode' makes this edit. {} must never start again with its current configuration."
        yield CorosyncNote("removed-node", text, tuple(removed))
    absent = [after.label for node, after in new_by_old.items() if node not in before.members]
    if absent and not before.stopped:
        text = f"Not in the cluster now: {{}}. Copy the file to {LOCAL_CONF} there, before corosync starts."
        yield CorosyncNote("absent", text, tuple(absent))
