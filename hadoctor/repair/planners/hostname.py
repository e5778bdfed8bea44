"""Plans to keep or correct the hostname, by which the cluster knows the node."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import either
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.step import WriteFile

HOSTNAME = "/etc/hostname"


@repairs("SYS006")
def keep_hostname(
    context: Context, identity: Identity, corosync: Corosync | Unknown, cluster: ClusterContext
) -> Repairs:
    """Keeps the current name of the node, because a new name makes a new node."""
    names = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    current, stored = identity.hostname, identity.stored_hostname
    data = context.world.read(HOSTNAME)
    if current in names and stored and not isinstance(data, Unknown):
        lines = data.decode("latin-1").splitlines(keepends=True)
        after = "".join(_replace_hostname(lines, stored, current)).encode("latin-1")
        if after != data:
            yield context.repair(
                f"keep the hostname {current} after a reboot",
                WriteFile(HOSTNAME, data, after),
                risk="cloud-init may overwrite it, unless /etc/cloud/cloud.cfg has preserve_hostname: true",
            )
            return
    yield context.procedure(
        "correct the hostname",
        "Proxmox VE finds the guests of a node by its name"
        if cluster.proxmox
        else "Pacemaker must be stopped first: it treats a new name as a new node",
        "Use this node's name in corosync.conf" + (f" ({either(names)}):" if names else ":"),
        "  hostnamectl set-hostname NAME && reboot    # this stops its guests"
        if cluster.proxmox
        else f"  systemctl stop pacemaker corosync && hostnamectl set-hostname NAME && {cluster.start}",
    )


def _replace_hostname(lines: list[str], stored: str, current: str) -> Iterator[str]:
    for line in lines:
        yield line.replace(stored, current, 1) if line.strip() == stored else line
