"""# RUN463 proxmox-guests-unmanaged

/etc/pve works, but some guests of Proxmox VE cannot be managed.

## Why

A guest belongs to the node whose directory in /etc/pve/nodes has its file. Only that node can start, stop or migrate it.

* The node needs its daemons. pveproxy and pvedaemon serve the web interface and the API, pvestatd reports the status,
  and pve-ha-lrm starts and stops the HA guests. The firewall must accept tcp/8006 for pveproxy.
* `pvecm delnode` leaves the directory of the removed node, with its guests.
* A node finds its directory by its host name. After a change of that name, its guests stay in the old directory.

Guests that are running keep running.

## When to ignore it

While you have stopped that daemon for maintenance, or if you keep the files of a removed node on purpose.

## Bad

```facts
{
  "ClusterFiles": {
    "files": [{"path": "/etc/pve/corosync.conf", "kind": "file", "mode": 416, "owner": "root", "group": "www-data"}],
    "pmxcfs": {"daemons": [{"name": "pvedaemon", "state": "failed"}]}
  }
}
```

## Good

```facts
{
  "ClusterFiles": {
    "files": [{"path": "/etc/pve/corosync.conf", "kind": "file", "mode": 416, "owner": "root", "group": "www-data"}],
    "pmxcfs": {"daemons": [{"name": "pvedaemon", "state": "active"}]}
  }
}
```

## Sources

* pvedaemon(8), pveproxy(8), pvestatd(8), pve-ha-lrm(8)
* pmxcfs(8): Recovery
"""

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.files import ClusterFiles, Pmxcfs, PveDaemon
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import (
    DAEMON_PORTS,
    DAEMONS,
    MEMBERS,
    NODES,
    FolderState,
    HaStatus,
    needed_daemons,
)
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.host_name import short_name
from hadoctor.model.firewall.closed_ports import closed_port
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import unit


@rule("RUN463", severity=Severity.ERROR, since="0.12", layer="resources", when=When.NOW)
def proxmox_guests_unmanaged(
    files: ClusterFiles,
    status: HaStatus | Unknown,
    identity: Identity | Unknown,
    firewall: FirewallContext | Unknown,
    interfaces: Interfaces | Unknown,
) -> Findings:
    # The daemons need /etc/pve, so its faults come first.
    if files.pmxcfs is None or FolderState.of(files) is not FolderState.WRITABLE:
        return
    state = files.pmxcfs
    name = "" if isinstance(identity, Unknown) else short_name(identity.hostname)
    for daemon in state.daemons or ():
        if daemon.trouble and daemon.name in needed_daemons(name, status):
            yield _daemon_finding(daemon)
    if isinstance(firewall, FirewallContext) and isinstance(interfaces, Interfaces):
        yield from _closed_api(firewall, interfaces)
    if state.wrong_name:
        yield _name_finding(*state.wrong_name)
    orphans = state.orphaned_guests or ()
    for owner in dict.fromkeys(path.partition("/")[0] for path in orphans):
        yield _orphan_finding(owner, [path for path in orphans if path.startswith(f"{owner}/")])


def _daemon_finding(daemon: PveDaemon) -> Finding:
    if daemon.is_blocked:
        steps = in_order(
            "find the storage that does not answer, and restore it", sh("timeout 20 pvesm status")
        )
    elif daemon.is_frozen:
        # A restart would ask the frozen process to stop, and pve-ha-lrm would not release its watchdog.
        steps = instruction("let it continue", sh("systemctl kill --signal=CONT {}", daemon.name))
    elif daemon.state == "frozen":
        steps = instruction("let it continue", sh("systemctl thaw {}", daemon.name))
    else:
        unmask = [sh("systemctl unmask {}", daemon.name)] if daemon.is_masked else []
        steps = instruction("start it", *unmask, sh("systemctl start {}", daemon.name))
        if daemon.state == "failed":
            log = sh("journalctl -u {} -n 30", daemon.name)
            steps = in_order("read why it has failed, and correct that", log, steps)
    return Finding(
        f"{daemon.name} {daemon.trouble}",
        evidence(sh("systemctl status {}", daemon.name)),
        why=DAEMONS[daemon.name],
        about=(unit(daemon.name),),
        fix=guided(steps),
    )


def _closed_api(firewall: FirewallContext, interfaces: Interfaces) -> Findings:
    """Reports pveproxy's port only if nobody reaches it at any address of the node."""
    number = DAEMON_PORTS["pveproxy"]
    ports = [
        closed_port(firewall.rules, own.literal, number, [own.interface], ())
        for own in interfaces.addresses
        if not (own.literal.loopback or own.literal.link_local)
    ]
    if all(ports) and (closed := next(iter(ports), None)):
        yield Finding(
            f"the firewall blocks tcp/{number} of pveproxy for all clients",
            evidence(closed.rule.place, closed.rule.text),
            why=DAEMONS["pveproxy"],
            layer="firewall",
            fix=guided(f"accept tcp/{number} from the other nodes and from the administrators"),
        )


def _name_finding(used: str, in_nodelist: str) -> Finding:
    return Finding(
        f"pmxcfs calls this node {used}, but the cluster knows it as {in_nodelist}",
        evidence(sh("cat {}", MEMBERS)),
        why=f"the node looks for its guests in {NODES}/{used}, and the others cannot manage it",
        fix=guided(
            f"make sure that /etc/hosts has {in_nodelist}, and restore that host name",
            sh("hostnamectl set-hostname -- {}", in_nodelist),
            sh("systemctl restart pve-cluster pvedaemon pveproxy pvestatd"),
        ),
    )


def _orphan_finding(owner: str, paths: list[str]) -> Finding:
    ids = [path.rpartition("/")[2].removesuffix(".conf") for path in paths]
    moves = (
        sh("mv {} {}", f"{NODES}/{path}", f"/etc/pve/local/{path.partition('/')[2]}")
        for path in paths
    )
    guests = f"the guests {listed(ids)} belong" if ids[1:] else f"the guest {ids[0]} belongs"
    return Finding(
        f"{guests} to {owner}, which is not a node of the cluster",
        evidence(f"{NODES}/{owner}"),
        why="no node can start or manage such a guest",
        severity=Severity.WARNING,
        fix=guided(
            instruction(
                "move the files, on one node that has the guests' disks",
                *moves,
                condition=f"only if these guests no longer run on {owner}",
            )
        ),
        data=Pmxcfs(orphaned_guests=tuple(paths)),
    )
