"""Decides whether the Proxmox site works. It asks corosync and reads the files, and never asks hadoctor.

It writes nothing in /etc/pve, because a write can decide whose database survives the next join.
`without` names the nodes that must not be members, such as one that is off or scrapped.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator

from ..cluster import Cluster
from ..faults import CONF
from ..inside import TIMED_OUT, LabError
from ..layout import LIMIT
from ..node import Node
from ..polling import until

SHARED = "/etc/pve/corosync.conf"
MEMBERS = "/etc/pve/.members"
PATIENCE = 60.0
"""Seconds."""
_FROZEN_AFTER = 3.0
_CHECKSUMS = "cd /etc/pve && find . -type f ! -name '.*' -exec cksum {} + | sort"


def problems(cluster: Cluster, *, without: Collection[str] = ()) -> list[str]:
    """Lists what is wrong, as "NODE: problem". The list is empty if each expected node is a member with
    quorum and a writable /etc/pve, and all copies of corosync.conf agree."""
    nodes = _expected(cluster, without)
    names = {node.name for node in nodes}
    found, copies = [], set()
    for node in nodes:
        if node.pid is None:
            found.append(f"{node.name}: off")
            continue
        local = node.run("cat", CONF).out
        copies.add(local)
        own = (*_corosync(node, names, local), *_file_system(node, names, local))
        found += [f"{node.name}: {problem}" for problem in own]
    if len(copies) > 1:
        found.append("corosync.conf differs between the nodes")
    return found


def works(cluster: Cluster, *, without: Collection[str] = ()) -> bool:
    return not problems(cluster, without=without)


def wait_sound(cluster: Cluster, *, without: Collection[str] = (), limit: float = PATIENCE) -> None:
    """Raises an error with the problems that remain after `limit` seconds."""
    if left := until(lambda: problems(cluster, without=without), lambda found: not found, limit):
        raise LabError(f"not sound after {limit:g} s: {'; '.join(left)}")


def wait_sound_after_restart(cluster: Cluster, *, without: Collection[str] = ()) -> None:
    """Requires a sound cluster, before and after a restart of pve-cluster and corosync on all nodes.
    The restart undoes `pvecm expected`, and each edit that only a local file has."""
    wait_sound(cluster, without=without)
    restart(cluster, without=without)
    wait_sound(cluster, without=without)


def restart(cluster: Cluster, *, without: Collection[str] = ()) -> None:
    """Stops both daemons everywhere, and then starts them. A failed start shows in `problems`."""
    for action in ("stop", "reset-failed", "start"):
        for node in _expected(cluster, without):
            node.run("systemctl", action, "pve-cluster", "corosync", timeout=LIMIT)


def wait_same_files(cluster: Cluster, *, without: Collection[str] = ()) -> None:
    """Waits until /etc/pve has the same files on all nodes."""
    nodes = _expected(cluster, without)
    states = until(lambda: {node.sh(_CHECKSUMS).out for node in nodes}, lambda seen: len(seen) == 1)
    if len(states) > 1:
        raise LabError("/etc/pve differs between the nodes")


def members(node: Node) -> set[str]:
    """Returns the names of corosync's members, as that node sees them."""
    listing = node.run("corosync-quorumtool", "-l").out
    return set(re.findall(r"^ +\d+ +\d+ (\S+)", listing, re.MULTILINE))


def has_quorum(node: Node) -> bool:
    return bool(re.search(r"Quorate: +Yes", node.run("corosync-quorumtool", "-s").out))


def is_writable(node: Node) -> bool:
    """The mode tells, because `test -w` is always true for root on the real pmxcfs."""
    return node.run("stat", "-c", "%a", SHARED, timeout=_FROZEN_AFTER).out == "640\n"


def config_version(conf: str) -> int:
    """Reads it from corosync.conf, or from the output of corosync-cmapctl."""
    found = re.search(r"config_version(?::| \(u64\) =) *(\d+)", conf)
    return int(found[1]) if found else 0


def _expected(cluster: Cluster, without: Collection[str]) -> list[Node]:
    return [node for node in cluster.nodes if node.name not in without]


def _corosync(node: Node, names: set[str], local: str) -> Iterator[str]:
    present = members(node)
    if not present:
        yield "corosync is down"
        return
    if present != names:
        yield f"the members are {' '.join(sorted(present))}"
    if not has_quorum(node):
        yield "no quorum"
    running = node.run("corosync-cmapctl", "-g", "totem.config_version").out
    if config_version(running) != config_version(local):
        yield "corosync runs another config_version"


def _is_in_database_group(node: Node) -> bool:
    groups = re.split(r"\n(?=\S)", node.run("corosync-cpgtool").out)
    own = re.search(r"Node ID: +(\d+)", node.run("corosync-quorumtool", "-s").out)
    rows = "".join(group for group in groups if group.startswith("pve_dcdb_v1"))
    return bool(own) and f" {own[1]} (" in rows


def is_synchronising(node: Node) -> bool:
    """Returns whether pmxcfs holds back the writes. A lab test compares that with a real write."""
    log = node.run("journalctl", "--boot", "--identifier", "pmxcfs", "--output", "cat").out
    return re.findall(r"\[dcdb\] notice: (starting data|all data)", log)[-1:] == ["starting data"]


def _file_system(node: Node, names: set[str], local: str) -> Iterator[str]:
    answer = node.run("cat", MEMBERS, timeout=_FROZEN_AFTER)
    if answer.code != 0:
        yield "/etc/pve is frozen" if answer.code == TIMED_OUT else "/etc/pve is down"
        return
    nodelist = json.loads(answer.out).get("nodelist", {})
    online = {name for name, entry in nodelist.items() if entry["online"]}
    shared = node.run("cat", SHARED).out
    if not shared:
        yield "/etc/pve has no corosync.conf"
        return
    if not is_writable(node):
        yield "/etc/pve is read-only"
    elif not nodelist:
        yield "/etc/pve is separate"
    elif online != names:
        yield f"/etc/pve is shared by {' '.join(sorted(online))}"
    elif not _is_in_database_group(node):
        yield "/etc/pve is stale"
    elif is_synchronising(node):
        yield "writes to /etc/pve hang"
    if shared != local:
        yield "the two copies of corosync.conf differ"
    if node.run("systemctl", "is-active", "pve-cluster").code != 0:
        yield "pve-cluster is not active"
