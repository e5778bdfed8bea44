"""Outages that hadoctor cannot repair. Its output names the cause, and its last step restores the service."""

from __future__ import annotations

import pytest

from . import fence_devices, production
from .administrator import commands_in, in_person, sh, type_commands
from .client import reaches
from .everyday import KNET
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .plan import FLOATING
from .polling import until
from .services import NGINX
from .test_dormant_differences import with_address
from .test_failed_resources import await_votes
from .test_last_lines import ending

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
FIX = ("diagnose", "--fix")
WAIT = "crm_resource --wait"
AGENT = "/usr/lib/ocf/resource.d/heartbeat/Health"
SETS_ATTRIBUTE = """#!/bin/sh
case $1 in
start) touch /run/health;;
stop) rm -f /run/health;;
monitor) [ -e /run/health ] || exit 7
    crm_attribute -N "$(cat /etc/health-node)" -l reboot -n readable -v 1; exit 0;;
meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data;;
esac
"""


def test_a_closed_port_of_the_quorum_device(lab: Lab) -> None:
    rule = "INPUT -p tcp --dport 5403 -j REJECT"
    with built(lab, Layout(quorum_device=True), ssh=True) as cluster:
        active = cluster[with_address(cluster)[0]]
        (survivor,) = (node for node in cluster.nodes if node is not active)
        sh(cluster.desk, f"iptables -I {rule}")
        everywhere(cluster, "systemctl restart corosync-qdevice")
        active.power("off")
        await_votes(survivor, 1)

        last_step = ending(in_person(survivor, *FIX))
        assert last_step.startswith("next, manually: on the server, allow tcp/5403")
        assert "hadoctor" not in last_step
        sh(cluster.desk, f"iptables -D {rule}")
        assert until(lambda: reaches(cluster, FLOATING), bool, LIMIT)


def test_a_wrong_password_of_the_management_board(lab: Lab) -> None:
    with production.site(lab, fencing=fence_devices.board_and_hypervisor) as site:
        active, survivor = site.nodes
        with fence_devices.wrong_password(site):
            active.power("off")
            sh(survivor, "until crm_mon -1 | grep -q 'Failed Fencing'; do sleep 1; done")
            text = in_person(site.desk, *FIX, "--on", "admin@n2").text
        assert text.index("password") < text.index("stonith_admin --confirm")
        assert "last writes" in text
        assert until(lambda: NGINX.answers(site), bool, 2 * LIMIT)


def test_an_agent_that_fails_to_set_its_attribute(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**KNET) as cluster:
        one = cluster["n1"]
        for node in cluster.nodes:
            node.write(AGENT, SETS_ATTRIBUTE, 0o755)
            node.write("/etc/health-node", "renamed")
        sh(
            one,
            "crm configure primitive health Health op monitor interval=2s",
            "crm configure clone everywhere health",
            "crm -F configure location needs vip rule -inf: not_defined readable",
            WAIT,
            "until grep -q 'error output' /var/log/pacemaker/pacemaker.log; do sleep 1; done",
        )
        session = in_person(one, *FIX)
        assert "renamed" in session.text
        assert "correct that error of 'health'" in ending(session)
        everywhere(cluster, "crm_node -n > /etc/health-node")
        assert until(lambda: reaches(cluster, FLOATING), bool, LIMIT)


def test_the_last_step_has_the_answer_of_why(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        one = cluster["n1"]
        sh(one, "crm -F configure location wrong vip rule -inf: '#uname' ne n9", WAIT)
        assert not reaches(cluster, FLOATING)

        screen = in_person(one, *FIX).screen
        type_commands(cluster, one, commands_in(screen.rpartition("\nnext")[2]))
        assert until(lambda: reaches(cluster, FLOATING), bool, LIMIT)
