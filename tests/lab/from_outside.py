"""Faults that an administrator can repair from a shell without further knowledge, and what one
`diagnose --fix-cluster` from outside the cluster must make of them."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from hadoctor.facts.node.unstable_links import MIN_FLAPS

from . import faults, repairs, repairs_cluster, repairs_network
from .cluster import Cluster
from .faults import CONF, KEY
from .inside import Result
from .mending import VALIDATOR
from .plan import FLOATING

PLAN = {"full": True, "chrony": True, "pacemaker": True, "links": 2, "desk": True}
EVERYTHING_ALLOWED = ("--yes", "--allow", "failover", "--stop-cluster", "lab")
LIMIT = 420.0
OUTAGE = 2.0
"""Seconds without an answer from the floating address. Shorter gaps come from a busy machine."""
STOP = "systemctl stop pacemaker corosync"
START = "systemctl reset-failed; systemctl start corosync; systemctl start --no-block pacemaker"
_DOWNS = "corosync-cmapctl -m stats -g stats.knet.node2.link1.down_count | cut -d= -f2"
_FLAPPING = f"until [ $({_DOWNS}) -gt {MIN_FLAPS} ]; do sleep 1; done"
"""Before that, a firewall rule is only suspected in the moments in which the link is down."""


class Case(NamedTuple):
    name: str
    scripts: tuple[tuple[str, str], ...]
    """Each runs on some nodes, one after the other."""
    plan: Mapping[str, Any] = {}


def _on_n1(table: tuple[Any, ...], names: str, then: str = "true") -> Iterator[Case]:
    known = {one.name: one.inject for one in table}
    return (Case(name, (("n1", known[name]), ("n1", then))) for name in names.split())


def _started_with(name: str, where: str, script: str, **plan: Any) -> Case:
    """The nodes start again after a change."""
    return Case(name, ((where, STOP), (where, script), (where, START)), plan)


def _everywhere(name: str, script: str, then: str = "true") -> Case:
    return Case(name, (("n1 n2", script), ("n1", then)))


def _edit(change: str) -> str:
    return f"sed -i '{change}' {CONF}"


_RELOAD = "corosync-cfgtool -R"
_PORT = "s/^totem {/&\\n interface {\\n  linknumber: 0\\n  mcastport: 5600\\n }/"
OTHER_PORT = _edit(_PORT)
"""With two links, one node after the other can restart for it."""
CASES = (
    *_on_n1(
        faults.FILES,
        "key-readable key-missing key-short conf-writable token-differs junk-line unknown-key"
        " two-node-gone same-id-twice unclosed key-is-a-folder file-gone",
    ),
    *_on_n1(faults.NETWORK, "address-of-the-other answers-leave-elsewhere fixed-neighbour"),
    *_on_n1(faults.NETWORK, "mask-of-one-address interface-down"),
    *_on_n1(faults.NETWORK, "limit-of-packets", then=_FLAPPING),
    *_on_n1(faults.DAEMONS, "frozen-scheduler folder-of-root"),
    *_on_n1(
        faults.CLUSTER,
        "maintenance stop-all unknown-property both-in-standby moved stopped unmanaged"
        " fence-device-stopped threshold-misspelt stop-timeout",
    ),
    *_on_n1(repairs.FILES, "log-folder-missing folders-missing"),
    *_on_n1(
        repairs.HOST + repairs.FULL,
        "two-time-services another-name-at-boot drop-in-kills stack-is-down corosync-given-up"
        " time-service-off service-of-the-cluster-at-boot pacemaker-is-down",
    ),
    *_on_n1(
        repairs_cluster.LEFTOVERS,
        "banned-everywhere could-not-start device-has-failed agent-not-executable",
    ),
    *_on_n1(repairs_network.HOSTS, "name-of-the-other-node"),
    Case("link-blocked", (("n2", "iptables -I INPUT -p udp --dport 5406 -j DROP"),)),
    _started_with("starts-behind-a-firewall", "n2", "iptables -I INPUT -p udp -j DROP"),
    _started_with("starts-with-a-short-key", "n2", f"truncate -s 64 {KEY}"),
    _started_with("starts-with-a-typo", "n2", _edit("s/aes256/rot13/")),
    _started_with("starts-with-an-empty-file", "n2", f": > {CONF}"),
    _started_with("starts-with-another-cipher", "n2", _edit("s/aes256/aes128/")),
    _started_with("starts-with-another-key", "n2", "corosync-keygen"),
    _started_with("third-starts-with-another-key", "n3", "corosync-keygen", nodes=3),
    _started_with("third-starts-with-another-port", "n3", OTHER_PORT, nodes=3),
    _started_with("masked", "n2", "systemctl mask pacemaker"),
    _started_with("none-starts-with-the-file", "n1 n2", _edit("s/: knet/: udpu/"), links=1),
    _started_with("none-has-a-key", "n1 n2", f"rm {KEY}"),
    Case("all-stopped", (("n1 n2", STOP),)),
    _everywhere("wrong-votes", _edit("s/two_node: 1/expected_votes: 5/"), _RELOAD),
    _everywhere("misspelt-everywhere", _edit("s/two_node:/two_nodes:/")),
    _everywhere("weak-key", f"head -c 256 /dev/zero > {KEY}", _RELOAD),
    _everywhere("not-reloaded", _edit("s/token: 1000/token: 3000/")),
    _everywhere("port-needs-a-restart", OTHER_PORT, _RELOAD),
)


def inject(cluster: Cluster, case: Case) -> None:
    for names, script in case.scripts:
        for name in names.split():
            cluster[name].sh(script, timeout=90)


def on_all(cluster: Cluster, *scripts: str) -> None:
    inject(cluster, Case("", tuple((" ".join(cluster.plan.names), one) for one in scripts)))


class Repaired(NamedTuple):
    ran: Result
    report: dict[str, Any]
    fenced: list[str]
    outages: list[float]
    """Of a floating address that answered before."""

    @property
    def problems(self) -> list[str]:
        return [one["code"] for one in self.report["findings"] if one["severity"] != "info"]

    @property
    def announced(self) -> bool:
        """Whether the plan said that a resource moves or stops."""
        steps = self.report["cluster_repair"]["steps"]
        predicted = " ".join(line for one in steps for line in one["preview"])
        return "outage" in predicted.lower() or any(s["disruption"] == "failover" for s in steps)

    @property
    def states(self) -> list[str]:
        return [one["state"] for one in self.report["cluster_repair"]["results"]]


def repair(cluster: Cluster, *options: str) -> Repaired:
    booted = {node.name: node.pid for node in cluster.nodes}
    with _client(cluster) as outages:
        ran = cluster.desk.hadoctor(
            "diagnose", "--on", "n1", "--fix-cluster", "--format", "json", *options, timeout=LIMIT
        )
    print(ran.err)
    assert ran.out, ran
    report = json.loads(ran.out)
    print(*(f"{one['code']} {one['message']}" for one in report["findings"]), sep="\n")
    print(report["cluster_repair"]["by_hand"])
    VALIDATOR.validate(report)
    fenced = [node.name for node in cluster.nodes if node.pid != booted[node.name]]
    return Repaired(ran, report, fenced, outages)


def undo(cluster: Cluster, *options: str) -> Result:
    """Of the latest repair."""
    ran = cluster.desk.hadoctor("undo", "--on", "n1", "--yes", *options, timeout=LIMIT)
    print(ran.out, ran.err)
    return ran


@contextmanager
def _client(cluster: Cluster) -> Iterator[list[float]]:
    """Pings the floating address. Afterwards the list has the outages, in seconds."""
    interval, outages = 0.2, []
    command = [*cluster.switch.enter(), "ping", "-O", "-n", "-i", str(interval), FLOATING]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ping:
        try:
            yield outages
        finally:
            ping.terminate()
        said = ping.communicate()[0]
    answered = sorted(map(int, re.findall(r"bytes from .* icmp_seq=(\d+)", said)))
    last = max(map(int, re.findall(r"icmp_seq=(\d+)", said)), default=0)
    gaps = (interval * (b - a) for a, b in zip(answered, [*answered[1:], last], strict=False))
    outages += (gap for gap in gaps if gap > OUTAGE)


def healthy(cluster: Cluster, done: Repaired) -> None:
    result = (done.problems, done.ran.code)
    assert result == ([], 0), f"{result}\n{done.ran.err}"
    cluster.wait_sound(60)
    for path in (CONF, KEY):
        assert len({node.run("sha256sum", path, check=True).out for node in cluster.nodes}) == 1


def harmless(done: Repaired) -> None:
    assert done.fenced == [], done.ran.err
    assert done.announced or not done.outages, done.ran.err
