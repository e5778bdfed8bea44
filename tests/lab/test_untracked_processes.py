"""Maintenance does not end over a process that its real agent cannot stop, and the printed steps work."""

from __future__ import annotations

import re

import pytest

from .administrator import in_person, sh, type_commands
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .service_faults import clean_up
from .services import HAPROXY, NGINX, REDIS, options, settle
from .shop import WAIT
from .test_end_of_maintenance import BEGIN, FIX, boots, is_managed, set_on_fail

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
STOP_NGINX = "kill $(cat /run/nginx.pid); while pgrep -x nginx; do sleep 0.2; done"
OTHER_CONFIG = "/etc/nginx/other.conf"


def follow_refusal(cluster: Cluster, node: Node) -> str:
    """Follows the steps of a refusal, repairs again, and returns the refusal."""
    before = boots(cluster)
    session = in_person(node, *FIX)
    assert "was started outside the cluster" in session.text
    assert not is_managed(cluster)
    refusal = session.screen[session.screen.index("refused: ") :]
    type_commands(cluster, node, re.findall(r"(?m)^  ((?:kill|echo|crm_resource) .*)", refusal))
    settle(cluster)
    in_person(node, *FIX)
    cluster.wait_sound(LIMIT)
    assert (is_managed(cluster), boots(cluster)) == (True, before)
    return refusal


def nodes_with_nginx(cluster: Cluster) -> list[Node]:
    return [node for node in cluster.nodes if node.run("pgrep", "-x", "nginx").code == 0]


@pytest.mark.parametrize("is_probed", [False, True], ids=["at once", "after a probe"])
def test_nginx_with_another_pid_file_gets_no_node_fenced(lab: Lab, is_probed: bool) -> None:
    cluster = lab.shared(**options(NGINX, HAPROXY) | {"links": 1})
    node = NGINX.active(cluster)
    sh(node, set_on_fail("nginx", "fence"), BEGIN, STOP_NGINX)
    sh(node, f"sed s,/run/nginx.pid,/run/other.pid, {NGINX.config} > {OTHER_CONFIG}")
    sh(node, f"nginx -c {OTHER_CONFIG}")
    if is_probed:
        sh(node, "crm_resource --refresh --force --resource=nginx", WAIT)
    follow_refusal(cluster, node)
    assert nodes_with_nginx(cluster) == [NGINX.active(cluster)]
    sh(node, set_on_fail("nginx", "restart"))


@pytest.mark.parametrize(
    "start",
    ["nginx", f"/usr/sbin/nginx -c {NGINX.config}; sleep 1; rm /run/nginx.pid"],
    ids=["it has the agent's PID file", "it has the agent's command line"],
)
def test_nginx_that_the_agent_can_stop_is_not_refused(lab: Lab, start: str) -> None:
    cluster = lab.shared(**options(NGINX, HAPROXY) | {"links": 1})
    node = NGINX.active(cluster)
    sh(node, BEGIN, STOP_NGINX, start)
    assert "refused" not in in_person(node, *FIX).text
    settle(cluster)
    assert (is_managed(cluster), nodes_with_nginx(cluster)) == (True, [node])
    assert NGINX.answers(cluster)
    clean_up(cluster)


@pytest.mark.parametrize(
    ("unit", "start"),
    [
        ("haproxy", f"haproxy -f {HAPROXY.config}"),
        ("shop", "setsid -f python3 -m http.server --directory /var/www/html 9000 >/dev/null 2>&1"),
    ],
    ids=["a known service", "any other unit"],
)
def test_a_program_outside_its_unit(lab: Lab, unit: str, start: str) -> None:
    cluster = lab.shared(**options(NGINX, HAPROXY) | {"links": 1})
    node = HAPROXY.active(cluster)
    sh(node, BEGIN, f"systemctl stop {unit}", "mkdir -p /run/haproxy", start)
    follow_refusal(cluster, node)
    assert HAPROXY.active(cluster).run("systemctl", "is-active", unit).code == 0


def test_a_primary_is_handed_over_to_its_agent_and_keeps_its_writes(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary = REDIS.active(cluster)
        sh(primary, BEGIN, "rm /var/run/redis/redis-server.pid")
        REDIS.ask(cluster, "SADD writes during-maintenance", primary)
        assert "kill" not in follow_refusal(cluster, primary)
        assert REDIS.active(cluster) is primary
        assert "during-maintenance" in REDIS.read(cluster)
