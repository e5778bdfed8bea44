"""Turns a seed into a cluster, its faults, a dormant difference, and the options of a repair or a drill."""

from __future__ import annotations

import re
from collections.abc import Callable
from random import Random
from typing import NamedTuple

from .. import mishaps
from ..failed_resources import mount_by_hand, unmanage_redis
from ..faults import KEY
from ..layout import REMOTE, SHORT_MSGWAIT, TOKEN, Layout, Preference, Sbd
from ..mishaps import (
    ACCEPT_ONLY_SSH,
    ADD_WEB_ADDRESS,
    CLOSE_PORTS,
    NEW_KEY,
    NO_WEB_ROOT,
    OTHER_PORT,
    RELOAD,
    SERVE_BY_HAND,
    START_NGINX,
    STOP,
    TAKE_WEB_PORT,
    Mishap,
    edit,
    on_all_nodes,
    on_the_node,
    starts_after,
)
from ..services import MARIADB, NGINX
from . import dormant, failures


class Fault(NamedTuple):
    """Two faults with the same `subject` would cancel or repeat each other."""

    name: str
    happen: Mishap
    weight: int = 1
    subject: str = ""
    fits: Callable[[Layout], bool] = lambda _: True


def _two_links(layout: Layout) -> bool:
    return layout.links == 2


def _has_nginx(layout: Layout) -> bool:
    return layout.nginx


def _two_votes(layout: Layout) -> bool:
    return layout.nodes == 2 and not layout.quorum_device


def _waits_when_apart(layout: Layout) -> bool:
    """In other clusters, a node that starts alone is fenced or resets itself."""
    return _two_votes(layout) and not layout.sbd


ONLY_SSH = Fault("starts-with-only-ssh-open", starts_after(ACCEPT_ONLY_SSH), 3, "firewall")
ALL_APART = Fault("all-start-apart", mishaps.all_start_apart, 4, "firewall", _waits_when_apart)
ALL_STOPPED = Fault("all-stopped", on_all_nodes(STOP), 1, "daemons")
SITE_FAULTS = (ONLY_SSH, ALL_APART, ALL_STOPPED)
"""These concern the clients of the web site too. In some draws, one of them replaces all other faults."""
RESCUES = (
    Fault("address and nginx", on_the_node(SERVE_BY_HAND), 4),
    Fault("address", on_the_node(ADD_WEB_ADDRESS)),
    Fault("nginx", on_the_node(START_NGINX)),
)
"""While the web site is down, an administrator has started this by hand on the victim."""
_LONGER_TOKEN = edit(f"s/token: {TOKEN}/token: {TOKEN + 1000}/")
_BLOCK_LINK = "iptables -I INPUT -p udp --dport 5406 -j DROP"
_MORE_VOTES = edit("s/two_node: 1/expected_votes: 5/")
_CLUSTER_FAULTS = (
    Fault("starts-with-another-key", starts_after(NEW_KEY), 2, "key"),
    Fault("starts-with-another-cipher", starts_after(edit("s/aes256/aes128/")), 1, "cipher"),
    Fault("starts-with-a-typo", starts_after(edit("s/aes256/rot13/")), 1, "cipher"),
    Fault("starts-with-another-port", starts_after(OTHER_PORT), 1, "port"),
    Fault("starts-behind-a-firewall", starts_after(CLOSE_PORTS), 2, "firewall"),
    Fault("address-refused", mishaps.address_refused_at_reload, 1, "address"),
    Fault("comment-behind-addresses", mishaps.comment_behind_addresses, 1, "address"),
    Fault("sample-cluster", mishaps.reinstalled, 3, "daemons"),
    Fault("new-node-runs-nginx", mishaps.new_node_runs_nginx, 14, "daemons", _has_nginx),
    Fault("weak-key", mishaps.key_of_zeros, 2, "key"),
    Fault("wrong-votes", on_all_nodes(_MORE_VOTES, RELOAD), 1, "votes", _two_votes),
    Fault("port-not-in-effect", on_all_nodes(OTHER_PORT), 7, "port"),
    Fault("port-refused", on_all_nodes(OTHER_PORT, RELOAD), 2, "port"),
    Fault("token-not-reloaded", on_all_nodes(_LONGER_TOKEN), 2, "token"),
    Fault("token-differs", on_the_node(_LONGER_TOKEN), 1, "token"),
    Fault("misspelt-option", on_all_nodes(edit("s/two_node:/two_nodes:/")), 1, "votes", _two_votes),
    Fault("key-missing", on_the_node(f"rm {KEY}"), 1, "key"),
    Fault("link-blocked", on_the_node(_BLOCK_LINK), 2, "firewall", _two_links),
    Fault("interface-down", on_the_node("ip link set eth1 down"), 1, "interface", _two_links),
    Fault("old-pacemaker", mishaps.not_restarted_since_upgrade, 4, "daemons"),
    Fault("pacemaker-stopped", on_the_node("systemctl stop pacemaker"), 1, "daemons"),
    Fault(
        "stopped-node-runs-nginx", on_the_node(f"{STOP}; {START_NGINX}"), 5, "daemons", _has_nginx
    ),
    Fault("node-stopped", on_the_node(STOP), 1, "daemons"),
    ALL_STOPPED,
    # The cluster is built with this one.
    Fault("short-msgwait", lambda *_: None, 6, "sbd", lambda layout: layout.sbd is not None),
)
"""They happen in this order, so that a restart for one fault does not put another into effect."""
DISK_FAILS = Fault("disk-fails-everywhere", failures.disk_fails_everywhere, 4, "disk")
FAILED_RESOURCES = (
    DISK_FAILS,
    Fault("disk-fails-on-the-preferred-node", failures.disk_fails_on_the_preferred_node, 2, "disk"),
    Fault("pinned-primary-crashes", failures.pinned_primary_crashes, 4, "redis"),
    Fault("primary-crashes", failures.primary_crashes, 1, "redis"),
    Fault("replica-crashes", failures.replica_crashes, 1, "redis"),
    Fault("redis-unmanaged", unmanage_redis, 2, "redis"),
)
"""In some draws, one or two of these replace all other faults."""
_RESTARTS_AND_JOINS = tuple(
    fault
    for fault in _CLUSTER_FAULTS
    if fault.name in ("starts-behind-a-firewall", "port-not-in-effect", "old-pacemaker")
)
"""One of these may follow, as its repair erases the failures too."""
MOUNTS = (
    Fault("a mount at /mnt", on_the_node(mount_by_hand("/mnt")), 2),
    Fault("a mount at the usual place", on_the_node(mount_by_hand(MARIADB.directory))),
)
"""While the disk is not in use, an administrator has mounted it on the victim."""
FAULTS = frozenset((*_CLUSTER_FAULTS, *SITE_FAULTS, *FAILED_RESOURCES))
LATENT_FAULTS = (
    Fault("no-web-root", on_the_node(NO_WEB_ROOT), 2, "nginx", _has_nginx),
    Fault("web-port-taken", on_the_node(TAKE_WEB_PORT), 2, "nginx", _has_nginx),
    Fault("typo-for-nginx", on_the_node(f"echo 'typo;' >> {NGINX.config}"), 2, "nginx", _has_nginx),
    Fault("no-nginx", on_the_node("rm /usr/sbin/nginx"), 1, "nginx", _has_nginx),
    Fault("pacemaker-not-running", on_the_node("systemctl stop pacemaker"), 1, "daemons"),
)
"""Before a drill, one of these may happen on each node but the tested one. No client notices them."""
ANOTHER_KEY = Fault("another-key", dormant.another_key, 2)
NEWER_CIB = Fault("newer-cib", dormant.newer_cib, 4)
STOPPED_THIRD_NODE = Fault("stopped-third-node", dormant.stopped_third_node, 8)
MOVED_BY_HAND = Fault("moved-by-hand", dormant.moved_by_hand, 2)
_STOPS_A_NODE = re.compile("^starts-|address|sample|new-node|stopped")
"""This finds the names of the faults in which the victim leaves the cluster."""
COLLEAGUES = {
    "maintenance": dormant.MAINTENANCE,
    "standby": "crm_standby --update on",
    "standby of the remote node": f"crm_standby --node {REMOTE} --lifetime reboot --update on",
}
ON_THE_NODE, COPY_FILES, WHOLE_CLUSTER = "--fix", "--on --fix", "--fix-cluster"
TERMINAL, WITHOUT_SSH = "--fix on a terminal", "--fix on each node without ssh"
DRILL = "drill"
FEATURES = """
    quorum_device sbd ticket replica attribute guest remote unfencing nginx dependent_unit firewall
    databases
    """.split()


class Draw(NamedTuple):
    """`victim` is the node that the faults mainly concern. `colleague` is a key of `COLLEAGUES`.
    A drill tests the node that has the floating address, and has no use for the options of a repair.
    Nor has a terminal, where the user agrees to everything but lost writes. That user begins on the node
    `first`."""

    seed: int
    layout: Layout
    faults: tuple[Fault, ...]
    victim: str
    colleague: str | None
    way: str
    allow: str
    stop_cluster: bool
    dormant: Fault | None = None
    first: str = ""
    rescue: Fault | None = None

    def __str__(self) -> str:
        layout = self.layout
        cluster = [f"{layout.nodes} nodes", f"{layout.links} link{'s' * (layout.links > 1)}"]
        cluster += [name.replace("_", " ") for name in FEATURES if getattr(layout, name)]
        if layout.preferred:
            cluster.append(f"prefers n{layout.preferred.number} with {layout.preferred.score}")
        if self.way == DRILL:
            latent = " + ".join(fault.name for fault in self.faults) or "no fault"
            return f"{', '.join(cluster)}; {latent}; drill"
        faults = f"{' + '.join(fault.name for fault in self.faults)} ({self.victim})"
        colleague = f", a colleague's {self.colleague}" if self.colleague else ""
        repair = f"{self.way} --allow {self.allow}{' --stop-cluster' * self.stop_cluster}"
        if self.way in (TERMINAL, WITHOUT_SSH):
            repair = f"{self.way}, from {self.first}"
        second = f", dormant {self.dormant.name}" if self.dormant else ""
        rescue = f", {self.rescue.name} by hand" if self.rescue else ""
        return f"{', '.join(cluster)}; {faults}{colleague}{second}{rescue}; {repair}"


def draw(seed: int) -> Draw:
    dice = Random(seed)
    # Draw anything new last, so that each seed keeps what it has drawn before.
    drawn = _cluster_and_faults(dice, seed)
    drawn = drawn._replace(layout=_with_site_features(dice, drawn.layout))
    if drawn.way == DRILL:
        return drawn
    if dice.random() >= 0.65:
        return _with_site_fault(dice, drawn)
    has_rare_fault = any(fault.weight == 1 for fault in drawn.faults)
    if has_rare_fault or dice.random() >= 0.35:
        return drawn
    return _with_failed_resources(dice, drawn)


def _with_site_features(dice: Random, layout: Layout) -> Layout:
    preferred = Preference(dice.randint(1, layout.nodes), dice.choice(("50", "INFINITY")))
    return layout._replace(
        nginx=dice.random() < 0.4 or layout.nginx,
        firewall=dice.random() < 0.4,
        preferred=preferred if dice.random() < 0.5 else None,
    )


def _with_site_fault(dice: Random, drawn: Draw) -> Draw:
    """The preference pulls the web site behind the firewall, or away from the rescue. No dormant
    difference is drawn, as a refusal because of it would hide what the join does."""
    (fault,) = _faults(dice, SITE_FAULTS, drawn.layout, 1)
    victim = int(drawn.victim.removeprefix("n"))
    if fault is ONLY_SSH:
        rescue = None
        preferred = Preference(victim, dice.choice(("50", "INFINITY", "INFINITY")))
    else:
        (rescue,) = _faults(dice, RESCUES, drawn.layout, 1)
        preferred = Preference(2 if victim == 1 else 1, dice.choice(("50", "INFINITY")))
    sbd = Sbd() if drawn.layout.sbd else None
    layout = drawn.layout._replace(nginx=True, preferred=preferred, sbd=sbd)
    return drawn._replace(layout=layout, faults=(fault,), dormant=None, rescue=rescue)


def _with_failed_resources(dice: Random, drawn: Draw) -> Draw:
    """The databases take the place of the other features. As with a fault of the site, no dormant
    difference is drawn."""
    layout = Layout(nodes=drawn.layout.nodes, links=drawn.layout.links, databases=True)
    faults = _faults(dice, FAILED_RESOURCES, layout, dice.choice((1, 2)))
    faults += _faults(dice, _RESTARTS_AND_JOINS, layout, dice.choice((0, 1)))
    # Without ssh, hadoctor can only warn of a mount on another node, and this user accepts the risk.
    may_mount = DISK_FAILS in faults and drawn.way != WITHOUT_SSH
    rescue = _faults(dice, MOUNTS, layout, 1)[0] if may_mount and dice.random() < 0.7 else None
    colleague = None if drawn.colleague == "standby of the remote node" else drawn.colleague
    return drawn._replace(
        layout=layout, faults=faults, colleague=colleague, dormant=None, rescue=rescue
    )


def _cluster_and_faults(dice: Random, seed: int) -> Draw:
    def chance(percent: int) -> bool:
        return dice.random() < percent / 100

    is_drill, has_sbd = chance(22), chance(15)
    layout = Layout(
        nodes=3 if chance(20) else 2,
        links=2 if chance(60) else 1,
        quorum_device=chance(15),
        sbd=Sbd() if has_sbd else None,
        ticket=chance(20),
        replica=chance(20),
        attribute=chance(20),
        guest=chance(30),
        remote=chance(30),
        unfencing=chance(30) and not has_sbd,
        nginx=chance(80 if is_drill else 35),
        dependent_unit=chance(40),
    )
    if is_drill:
        latent = _faults(dice, LATENT_FAULTS, layout, 1 if layout.nginx and chance(60) else 0)
        return Draw(seed, layout, latent, "", None, DRILL, "none", stop_cluster=False)
    faults = _faults(dice, _CLUSTER_FAULTS, layout, 2 if chance(35) else 1)
    if faults[1:] and faults[-1].name == "all-stopped":
        # Pacemaker does not stop on a node that the first fault has separated: it waits for a fencing.
        faults = faults[-1:] if faults[0].name.startswith(("starts-", "address-")) else faults
    names = {fault.name for fault in faults}
    if "short-msgwait" in names:
        layout = layout._replace(sbd=SHORT_MSGWAIT)
    if "sample-cluster" in names:
        # The sample's only node is called node1, and so is the first node of many real clusters.
        layout = layout._replace(prefix="node")
    victim = "n1" if chance(30) else f"n{layout.nodes}"
    colleague = dice.choice(("maintenance", "standby")) if chance(15) else None
    if layout.remote and chance(40):
        colleague = "standby of the remote node"
    (way,) = dice.choices((WHOLE_CLUSTER, ON_THE_NODE, COPY_FILES), (8, 1, 1))
    (allow,) = dice.choices(("none", "reload", "restart", "failover"), (1, 1, 4, 6))
    stop_cluster = chance(60) and way == WHOLE_CLUSTER
    (second,) = _faults(dice, _dormant_differences(layout, names), layout, 1)
    # A script does not end a recent maintenance.
    (way,) = dice.choices((way, TERMINAL, WITHOUT_SSH), (0 if second is MOVED_BY_HAND else 5, 3, 3))
    first = f"n{dice.randint(1, layout.nodes)}"
    return Draw(seed, layout, faults, victim, colleague, way, allow, stop_cluster, second, first)


def _dormant_differences(layout: Layout, faults: set[str]) -> tuple[Fault, ...]:
    """Only a node that is outside keeps another CIB, and only on a member can a probe find a service."""
    leaves = any(map(_STOPS_A_NODE.search, faults))
    possible = (ANOTHER_KEY, NEWER_CIB if leaves else MOVED_BY_HAND)
    # SBD resets a node that is left without quorum.
    if layout.nodes == 3 and "all-stopped" not in faults and not (leaves and layout.sbd):
        return (*possible, STOPPED_THIRD_NODE)
    return possible


def _faults(
    dice: Random, table: tuple[Fault, ...], layout: Layout, number: int
) -> tuple[Fault, ...]:
    possible, chosen = [fault for fault in table if fault.fits(layout)], []
    for _ in range(number):
        chosen += dice.choices(possible, [fault.weight for fault in possible])
        possible = [fault for fault in possible if fault.subject != chosen[-1].subject]
    return tuple(sorted(chosen, key=table.index))
