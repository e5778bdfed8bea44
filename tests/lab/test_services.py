"""With real services, hadoctor is quiet while all is well, names the cause of a fault, and sees what
clients see."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest

from tests.tiers import by_tier, exhaustive

from . import service_faults
from .cluster import Cluster
from .fixtures import lab
from .inside import OF_THE_LAB
from .lab import Lab
from .node import Node
from .polling import until
from .service_faults import FAULTS, Fault, Kind, clean_up
from .service_layer import PASSWORD
from .services import (
    APACHE,
    HAPROXY,
    LIMIT,
    MARIADB,
    NGINX,
    PAF,
    PGSQL,
    REDIS,
    Database,
    Replicated,
    Service,
    options,
)

__all__ = ["lab"]
pytestmark = pytest.mark.lab
CLUSTERS = ((PGSQL,), (PAF,), (REDIS,), (APACHE,), (NGINX, HAPROXY, MARIADB))
"""The last one has most faults. With all services, one cluster needs minutes for a failover."""
LASTING = tuple(fault for fault in FAULTS if fault.kind not in (Kind.STOPPED, Kind.REPLICATION))
"""test_services_data.py breaks replication."""
RECOVERED = tuple(fault for fault in FAULTS if fault.kind is Kind.STOPPED)


def cluster_with(lab: Lab, service: Service) -> Cluster:
    (services,) = (one for one in CLUSTERS if service in one)
    return lab.shared(**options(*services))


def problems(node: Node) -> list[dict[str, Any]]:
    """The warnings and errors of `diagnose --all`, the probable cause first."""
    done = node.hadoctor("diagnose", "--all", "--format", "json", timeout=120)
    assert PASSWORD not in done.out + done.err
    assert done.code in (0, 1), done
    found = json.loads(done.out)["findings"]
    return [one for one in found if one["severity"] != "info" and one["code"] not in OF_THE_LAB]


def assert_quiet(node: Node) -> None:
    found = problems(node)
    assert not found, json.dumps(found, indent=1)


def texts(value: object) -> str:
    """All text in a part of a JSON report."""
    if isinstance(value, dict):
        return texts(list(value.values()))
    return "\n".join(map(texts, value)) if isinstance(value, list) else str(value)


def problems_with(cluster: Cluster, fault: Fault, node: Node) -> list[dict[str, Any]]:
    """Asks the other node, which has none of the evidence."""
    other = next(one for one in cluster.nodes if one is not node)
    if fault.kind is not Kind.REPLICATION:
        return problems(other)

    def has_cause(found: list[dict[str, Any]]) -> bool:
        return any(re.search(fault.cause, texts(item)) for item in found)

    # Right after a start, a replica that does not follow is only listed as not checked. Other findings,
    # such as a difference between the nodes' files, are already reported by then.
    return until(lambda: problems(other), has_cause, LIMIT)


def assert_cause_first(found: list[dict[str, Any]], fault: Fault) -> None:
    assert found, "nothing is reported"
    assert re.search(fault.cause, texts(found[0])), json.dumps(found, indent=1)
    assert fault.service.resource in texts(found[0])


@pytest.mark.parametrize(
    "services",
    # In `make lab`, other files have a cluster with each replicated database.
    [exhaustive(some) if isinstance(some[0], Replicated) else some for some in CLUSTERS],
    ids=lambda some: "-".join(map(str, some)),
)
def test_quiet_before_and_after_a_failover(lab: Lab, services: tuple[Service, ...]) -> None:
    cluster = lab.shared(**options(*services))
    databases = [one for one in services if isinstance(one, Database)]
    assert all(one.write(cluster, "before") for one in databases)
    assert_quiet(cluster["n1"])
    first = {one: one.active(cluster) for one in services}
    for node in cluster.nodes:
        if here := [one for one in services if first[one] is node]:
            here[0].fail_over(cluster)
            assert all(one.active(cluster) is not node for one in here)
            assert_quiet(node)
    assert all("before" in one.read(cluster) for one in databases)


# This comes before the other faults: `diagnose` would join it with an incident of a few seconds earlier.
@pytest.mark.parametrize("fault", by_tier(RECOVERED), ids=lambda fault: fault.name)
def test_a_service_that_pacemaker_has_started_again(lab: Lab, fault: Fault) -> None:
    cluster = cluster_with(lab, fault.service)
    with service_faults.present(cluster, fault) as node:
        other = next(one for one in cluster.nodes if one is not node)
        said = other.hadoctor("diagnose", "--all", "-v", timeout=120).out
    assert re.search(rf"'{fault.service.resource}'.*(?:{fault.cause})", said), said


@pytest.mark.parametrize("fault", by_tier(LASTING), ids=lambda fault: fault.name)
def test_the_cause_comes_first(lab: Lab, fault: Fault) -> None:
    cluster = cluster_with(lab, fault.service)
    with service_faults.present(cluster, fault) as node:
        found = problems_with(cluster, fault, node)
        if fault.kind is Kind.LATENT:
            assert service_faults.fails_to_take_over(cluster, fault.service)
    assert_cause_first(found, fault)


def test_a_dead_unit_is_seen_before_its_monitor(lab: Lab) -> None:
    cluster = cluster_with(lab, HAPROXY)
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


def test_a_port_that_is_closed_on_the_standby(lab: Lab) -> None:
    cluster = cluster_with(lab, HAPROXY)
    active, standby = HAPROXY.active(cluster), HAPROXY.standby(cluster)
    rule = f"INPUT -p tcp --dport {HAPROXY.port} -j DROP"
    standby.sh(f"iptables -I {rule}", check=True)
    try:
        report = json.loads(active.hadoctor("diagnose", "--all", "--format", "json").out)
    finally:
        standby.sh(f"iptables -D {rule}", check=True)
    assert "RUN433" in [finding["code"] for finding in report["findings"]]


@pytest.mark.exhaustive
def test_a_drill_measures_the_port_and_says_why_a_start_failed(lab: Lab) -> None:
    cluster = cluster_with(lab, HAPROXY)
    active, standby = HAPROXY.active(cluster), HAPROXY.standby(cluster)
    standby.run("mv", HAPROXY.certificate, "/root/certificate", check=True)
    try:
        options = "--yes", "--allow-down", "--format", "json"
        done = standby.hadoctor("drill", active.name, *options, timeout=180)
    finally:
        standby.run("mv", "/root/certificate", HAPROXY.certificate, check=True)
        standby.run("systemctl", "reset-failed", "haproxy", check=True)
        clean_up(cluster)
    outcome = json.loads(done.out)
    # Other services may run on the same node, and they do fail over.
    (port,) = (port for port in outcome["ports"] if not port["away"]["ended"])
    assert (port["port"], port["back"]["ended"]) == (443, True)
    (down,) = outcome["away"]["down"]
    assert HAPROXY.certificate in down["why"]


@pytest.mark.exhaustive
def test_a_typo_that_gets_a_node_fenced(lab: Lab) -> None:
    """PAF cannot even stop an instance with a wrong configuration. The node then stays out of the cluster."""
    with lab.cluster(**options(PAF)) as cluster:
        primary, replica = PAF.active(cluster), PAF.standby(cluster)
        boot = replica.pid
        replica.sh("systemctl disable corosync pacemaker", timeout=LIMIT, check=True)
        replica.sh(f"echo 'work_men = 8MB' >> {PAF.config}", check=True)
        assert until(lambda: replica.pid not in (boot, None), bool, LIMIT)
        replica.wait_booted()
        assert PAF.answers(cluster)
        found = problems(primary)
        assert 'unrecognized configuration parameter "work_men"' in texts(found[:1]), found


@pytest.mark.exhaustive
def test_a_web_server_that_listens_only_on_loopback(lab: Lab) -> None:
    with lab.cluster(**options(APACHE)) as cluster:
        for node in cluster.nodes:
            node.write("/etc/apache2/ports.conf", f"Listen 127.0.0.1:{APACHE.port}\n")
        node.run("crm_resource", "--restart", "-r", APACHE.resource, timeout=LIMIT, check=True)
        assert not APACHE.answers(cluster)
        assert problems(node)[0]["code"] == "RUN431"
        assert node.hadoctor("diagnose", "--all", "--wait=0").code == 1
