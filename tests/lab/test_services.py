"""With real services, hadoctor is quiet while all is well, and names the cause of a fault."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest

from tests.extent import further, only_with_all

from . import service_faults
from .cluster import Cluster
from .codes import named
from .fixtures import lab
from .inside import OF_THE_LAB
from .lab import Lab
from .node import Node
from .polling import until
from .service_faults import FAULTS, Fault, Kind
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
    Service,
    options,
)

__all__ = ["lab"]
pytestmark = only_with_all
CLUSTERS = ((PGSQL,), (NGINX, HAPROXY, MARIADB, REDIS, PAF, *further(APACHE)))
"""Most services share one cluster, which saves its start. It comes last, as the faults need it next."""
LASTING = tuple(fault for fault in FAULTS if fault.kind is not Kind.STOPPED)
RECOVERED = tuple(fault for fault in FAULTS if fault.kind is Kind.STOPPED)
USUAL = "nginx-typo haproxy-no-certificate mariadb-port-closed"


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


@pytest.mark.parametrize(
    "services", [CLUSTERS[0], *further(CLUSTERS[1])], ids=lambda some: "-".join(map(str, some))
)
def test_quiet_before_and_after_a_failover(lab: Lab, services: tuple[Service, ...]) -> None:
    cluster = lab.shared(**options(*services))
    databases = [one for one in services if isinstance(one, Database)]
    assert all(one.write(cluster, "before") for one in databases)
    assert_quiet(cluster["n1"])
    first = {one: one.active(cluster) for one in services}
    for one in services:
        if one.active(cluster) is first[one]:
            one.fail_over(cluster)
            assert one.active(cluster) is not first[one]
            assert_quiet(first[one])
    assert all("before" in one.read(cluster) for one in databases)


@pytest.mark.parametrize("fault", named(LASTING, USUAL), ids=lambda fault: fault.name)
def test_the_cause_comes_first(lab: Lab, fault: Fault) -> None:
    cluster = cluster_with(lab, fault.service)
    with service_faults.present(cluster, fault) as node:
        if fault.kind is Kind.REPLICATION and fault.service in (PAF, PGSQL):
            # hadoctor learns it from the agent, which notices it at its next monitor.
            replica = fault.service.standby(cluster)
            assert until(lambda: fault.service.score(cluster, replica).startswith("-"), bool)
        # The other node has none of the evidence.
        found = problems(next(one for one in cluster.nodes if one is not node))
        if fault.kind is Kind.LATENT:
            assert service_faults.fails_to_take_over(cluster, fault.service)
    assert found, "nothing is reported"
    assert re.search(fault.cause, texts(found[0])), json.dumps(found, indent=1)
    assert fault.service.resource in texts(found[0])


@pytest.mark.parametrize("fault", named(RECOVERED, "haproxy-stopped"), ids=lambda fault: fault.name)
def test_a_service_that_pacemaker_has_started_again(lab: Lab, fault: Fault) -> None:
    cluster = cluster_with(lab, fault.service)
    with service_faults.present(cluster, fault) as node:
        other = next(one for one in cluster.nodes if one is not node)
        said = other.hadoctor("diagnose", "--all", timeout=120).out
    assert re.search(rf"'{fault.service.resource}'.*(?:{fault.cause})", said), said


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
