"""The manual's patch day: four commands for each node, or the service comes back to where it worked."""

from __future__ import annotations

import pytest

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, Layout, built
from .node import Node
from .polling import until
from .services import NGINX

__all__ = ["lab"]
pytestmark = pytest.mark.lab


def empty(node: Node) -> int:
    ran = node.hadoctor("drill", "--keep-standby", "--yes", timeout=400)
    print(ran.out, ran.err)
    return ran.code


def is_on_standby(node: Node) -> bool:
    return f"{node.name}: standby" in node.run("crm_mon", "-1", check=True).out


def patch(cluster: Cluster, node: Node, other: Node) -> None:
    assert (empty(node), is_on_standby(node)) == (0, True)
    node.run("systemctl", "stop", "pacemaker", "corosync", timeout=LIMIT, check=True)
    assert NGINX.answers(cluster)
    booted = node.pid
    node.power("reboot")
    waited = other.hadoctor("diagnose", "--all", "--wait", "300", timeout=400)
    assert waited.code == 0, waited
    assert until(lambda: node.pid not in (None, booted), bool)
    assert (is_on_standby(node), NGINX.answers(cluster)) == (False, True)


@pytest.mark.exhaustive
def test_four_commands_for_each_node(lab: Lab) -> None:
    with built(lab, Layout(nginx=True)) as cluster:
        first, second = NGINX.active(cluster), NGINX.standby(cluster)
        patch(cluster, first, second)
        patch(cluster, second, first)
        assert cluster.sound() == []


def test_a_node_is_only_emptied_if_the_other_one_serves(lab: Lab) -> None:
    with built(lab, Layout(nginx=True)) as cluster:
        first, second = NGINX.active(cluster), NGINX.standby(cluster)
        # Nothing that is compared between the nodes shows this.
        second.sh("cd /var/www/html; mv index.html index.php; rm -f index.nginx*", check=True)
        assert (empty(first), is_on_standby(first)) == (1, False)
        assert (NGINX.active(cluster), NGINX.answers(cluster)) == (first, True)
        second.sh("cd /var/www/html; mv index.php index.html", check=True)
        assert (empty(first), is_on_standby(first)) == (0, True)
        assert (NGINX.active(cluster), NGINX.answers(cluster)) == (second, True)
