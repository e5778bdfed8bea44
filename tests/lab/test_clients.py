"""What clients see of a real service, hadoctor sees too: before the next monitor, and during a drill."""

from __future__ import annotations

import json

import pytest

from tests.extent import only_with_all

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .service_faults import clean_up
from .services import HAPROXY, options

__all__ = ["lab"]


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    return lab.shared(**options(HAPROXY))


def test_a_dead_unit_is_seen_before_its_monitor(cluster: Cluster) -> None:
    node = HAPROXY.active(cluster)
    # While the executor is suspended, no monitor runs.
    node.sh("kill -STOP $(pidof pacemaker-execd); systemctl kill -s KILL shop", check=True)
    try:
        answer = node.hadoctor("why", "shop")
    finally:
        node.sh("systemctl start shop; kill -CONT $(pidof pacemaker-execd)", check=True)
        clean_up(cluster)
    assert answer.code == 1
    assert "shop.service has failed" in " ".join(answer.out.split())


def test_a_port_that_is_closed_on_the_standby(cluster: Cluster) -> None:
    active, standby = HAPROXY.active(cluster), HAPROXY.standby(cluster)
    rule = f"INPUT -p tcp --dport {HAPROXY.port} -j DROP"
    standby.sh(f"iptables -I {rule}", check=True)
    try:
        report = json.loads(active.hadoctor("diagnose", "--all", "--format", "json").out)
    finally:
        standby.sh(f"iptables -D {rule}", check=True)
    assert "RUN433" in [finding["code"] for finding in report["findings"]]


@only_with_all
def test_a_drill_measures_the_port_and_says_why_a_start_failed(cluster: Cluster) -> None:
    active, standby = HAPROXY.active(cluster), HAPROXY.standby(cluster)
    standby.run("mv", HAPROXY.certificate, "/root/certificate", check=True)
    try:
        done = standby.hadoctor("drill", active.name, "--yes", "--format", "json", timeout=180)
    finally:
        standby.run("mv", "/root/certificate", HAPROXY.certificate, check=True)
        standby.run("systemctl", "reset-failed", "haproxy", check=True)
        clean_up(cluster)
    outcome = json.loads(done.out)
    (port,) = outcome["ports"]
    assert (port["port"], port["away"]["ended"], port["back"]["ended"]) == (443, False, True)
    (down,) = outcome["away"]["down"]
    assert HAPROXY.certificate in down["why"]
