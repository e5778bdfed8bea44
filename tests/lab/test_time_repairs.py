"""Plain --fix repairs the everyday faults of each time daemon. The daemons say whether it has worked."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .plan import SERVERS
from .polling import until
from .procedures.host import CHRONY
from .terminal import always_yes, no_to, on_a_terminal
from .time_daemons import NTP, TIMESYNCD, use

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]

DAEMONS = {
    "ntpsec": ("n1", NTP, "ntpq -np | grep '^[*]'"),
    "systemd-timesyncd": ("n2", TIMESYNCD, "test -e /run/systemd/timesync/synchronized"),
    "chrony": ("n3", CHRONY, "chronyc -n sources | grep '^.[*]'"),
}
"""The node, the file and the test of each unit."""
MINSANE, DEAD = "$a tos minclock 4 minsane 3", f"s/{SERVERS[0]}/10.10.0.77/"
MISTAKES = {
    "ntp-minsane": ("ntpsec", MINSANE, "minsane 3", False),
    "ntp-noselect": ("ntpsec", "s/^server.*/& noselect/", "may not select", False),
    "ntp-ignore": ("ntpsec", "$a restrict default ignore", "drops the answers", False),
    "ntp-typo": ("ntpsec", "s/^server/sever/", "syntax error in", False),
    "ntp-dead": ("ntpsec", f"{DEAD};{MINSANE}", "10.10.0.77", True),
    "timesyncd-typo": ("systemd-timesyncd", "s/^NTP/NPT/", "Unknown key", False),
    "timesyncd-dead": ("systemd-timesyncd", DEAD, "10.10.0.77", True),
    "chrony-minsources": ("chrony", "$a minsources 3", "minsources 3", False),
    "chrony-noselect": ("chrony", "s/^server.*/& noselect/", "may not select", False),
    "chrony-typo": ("chrony", "s/^server/sever/", "Invalid directive", False),
    "chrony-none": ("chrony", "/^server/d", "no time source", True),
}
"""The unit, the script for sed, a part of the diagnosis, and whether the repair needs the peers."""


@pytest.fixture(scope="module")
def mixed(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(nodes=3, full=True, ssh=True, chrony=True) as cluster:
        use(cluster["n1"], "ntpsec")
        use(cluster["n2"], "systemd-timesyncd")
        cluster["n3"].sh(f"sed -i 2,3d {CHRONY}; systemctl restart chrony", check=True)
        for name, path, _ in DAEMONS.values():
            cluster[name].sh(f"cp {path} /root/good", check=True)
        yield cluster


@pytest.fixture
def cluster(mixed: Cluster) -> Cluster:
    for unit, (name, path, _) in DAEMONS.items():
        restore = f"cp /root/good {path}; systemctl unmask {unit}; systemctl reset-failed"
        mixed[name].sh(f"{restore}; systemctl restart {unit}", timeout=60, check=True)
    assert all(synchronises(mixed, unit) for unit in DAEMONS)
    return mixed


def synchronises(cluster: Cluster, unit: str) -> bool:
    name, _, test = DAEMONS[unit]
    return until(lambda: cluster[name].sh(test).code == 0, bool)


def inject(cluster: Cluster, unit: str, script: str, cause: str) -> None:
    name, path, test = DAEMONS[unit]
    node = cluster[name]
    node.sh(f"sed -i '{script}' {path}; systemctl restart {unit}", timeout=60)
    report = until(
        lambda: node.hadoctor("diagnose").out, lambda out: cause in out and "TIM00" in out, 45
    )
    print(report)
    assert cause in report
    assert node.sh(test).code != 0


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_in_the_file(cluster: Cluster, mistake: str) -> None:
    unit, script, cause, needs_peers = MISTAKES[mistake]
    name, path, _ = DAEMONS[unit]
    inject(cluster, unit, script, cause)
    node, broken = cluster[name], cluster[name].run("cat", path).out
    node.hadoctor("diagnose", "--fix", "--yes", "--allow", "failover")
    assert node.run("cat", path).out == broken
    session = on_a_terminal(
        node, "diagnose", "--fix", policy=always_yes if needs_peers else no_to("SSH")
    )
    print(session)
    assert synchronises(cluster, unit)
    assert unit == "chrony" or "may jump" in session.accepted


@pytest.mark.parametrize("verb", ["disable", "mask"])
@pytest.mark.parametrize("unit", ["ntpsec", "systemd-timesyncd"])
def test_a_service_that_is_off(cluster: Cluster, unit: str, verb: str) -> None:
    node = cluster[DAEMONS[unit][0]]
    node.run("systemctl", verb, "--now", unit, check=True)
    print(on_a_terminal(node, "diagnose", "--fix", policy=no_to("SSH")))
    assert synchronises(cluster, unit)
    node.run("systemctl", "is-enabled", unit, check=True)


def test_a_repair_that_does_not_help_is_rolled_back(cluster: Cluster) -> None:
    inject(cluster, "ntpsec", f"{DEAD};$a restrict default ignore", "drops the answers")
    node, broken = cluster["n1"], cluster["n1"].run("cat", NTP).out
    session = on_a_terminal(node, "diagnose", "--fix", policy=no_to("SSH"))
    print(session)
    assert "restrict 10.10.0.77" in session.accepted
    assert node.run("cat", NTP).out == broken
