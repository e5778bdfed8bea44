"""What the ending of a repair says about a real service that dies, and about disabled units."""

from __future__ import annotations

import pytest

from .administrator import in_a_script, in_person, sh
from .fixtures import lab
from .lab import Lab
from .polling import until
from .procedures.case import PACEMAKER
from .shop import WAIT

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
UNIT = """\
[Service]
ExecStartPre=/usr/bin/test -e /etc/billing.conf
ExecStart=/usr/bin/timeout 10 /usr/bin/sleep 60
"""
RESOURCE = "crm configure primitive billing systemd:billing op monitor interval=15s"


def test_a_service_that_dies_before_its_next_monitor_is_not_back(lab: Lab) -> None:
    with lab.cluster(**PACEMAKER | {"ssh": True}) as cluster:
        node = cluster.nodes[0]
        for member in cluster.nodes:
            member.write("/etc/systemd/system/billing.service", UNIT)
            sh(member, "systemctl daemon-reload")
        sh(node, RESOURCE, WAIT)
        assert until(lambda: node.sh("crm_mon -1").out.count("billing start on"), (2).__eq__) == 2
        for member in cluster.nodes:
            sh(member, "touch /etc/billing.conf")
        ran = in_a_script(node, "diagnose", "--fix-cluster", "--yes", "--allow", "failover")
        assert "billing failed soon after the start" in " ".join(ran.out.split())
        assert ("is running again" in ran.out, "cluster works" in ran.out, ran.code) == (
            False,
            False,
            5,
        )


def test_disabled_units_are_named_after_their_start(lab: Lab) -> None:
    with lab.cluster(**PACEMAKER | {"ssh": True}) as cluster:
        for node in cluster.nodes:
            sh(node, "systemctl disable --now pacemaker corosync")
        session = in_person(cluster.nodes[0], "diagnose", "--fix")
        assert "The cluster works for now." in session.text
        assert "run on n1 and n2: systemctl enable corosync pacemaker" in " ".join(
            session.text.split()
        )
