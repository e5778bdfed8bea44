"""Diagnoses a cluster of Proxmox VE. It has no Pacemaker, and its service is /etc/pve.

* `nodes` says what each node has, and which of them may join the others without a loss.
* `services` says what /etc/pve and the HA guests do.
* `evidence` says what is missing for the claim that the cluster works.
* `outages` chooses the way out for each cause, and `steps`, `joins` and `membership` write it.
* `addresses` finds the new addresses of nodes that have moved.

These machines carry other people's guests. So hadoctor only prints the steps that write in /etc/pve, and
those that stop corosync on a node with quorum."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from hadoctor.engine import Cause
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.files import ClusterFiles, Synchronisation
from hadoctor.facts.node.gaps import is_clustered
from hadoctor.facts.node.proxmox_ve import FolderState, Proxmox
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.phrase import listed
from hadoctor.thing import daemon

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots


def has_proxmox(nodes: Iterable[Facts]) -> bool:
    """Returns whether Proxmox VE is installed on any of these nodes."""
    files = (facts.get(ClusterFiles) for facts in nodes)
    return any(isinstance(item, ClusterFiles) and item.pmxcfs for item in files)


def has_unread_proxmox(facts: Facts) -> bool:
    """Returns whether a node seems to have Proxmox VE, but the probe for its files has hung or failed."""
    files = facts.get(ClusterFiles)
    has_failed = isinstance(files, Unknown) and files.kind in (Missing.NO_ANSWER, Missing.OTHER)
    return has_failed and facts.get(Proxmox) == Proxmox(present=True)


def is_standalone(facts: Facts) -> bool:
    """Returns whether a node has Proxmox VE, and belongs to no cluster."""
    return FolderState.of(facts.get(ClusterFiles)) is FolderState.SEPARATE and not is_clustered(
        facts
    )


def may_only_look_writable(facts: Facts) -> bool:
    """Returns whether /etc/pve looks writable, but nothing shows that pmxcfs still shares its database."""
    files = facts.get(ClusterFiles)
    state = files.pmxcfs if isinstance(files, ClusterFiles) else None
    is_unchecked = state is not None and state.has_left_group is None
    return is_unchecked and FolderState.of(files) is FolderState.WRITABLE


def hanging_logins(snapshots: Snapshots) -> Iterator[str]:
    """Yields the doubt about the nodes whose login hangs. Root's keys are in /etc/pve."""
    names = [host.name for host in snapshots.unreachable if host.kind is ConnectionFailure.HANGS]
    if names and has_proxmox(member.facts for member in snapshots.members):
        yield f"pmxcfs may be frozen on {listed(names)}, where the login hangs"


def is_local_pmxcfs_fault(cause: Cause) -> bool:
    """Returns whether a cause is a pmxcfs that is down or stuck. No other node shows more about that.

    If writes hang, so will the login on the node that holds them up, and the watchdog leaves no time
    for that."""
    finding = cause.finding.finding
    is_stuck = daemon("pmxcfs") in finding.about or isinstance(finding.data, Synchronisation)
    return is_stuck and not cause.steps
