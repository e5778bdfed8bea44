"""Maintenance does not end over a process that its real agent cannot stop, and the printed steps work."""

from __future__ import annotations

import re
from functools import partial

import pytest

from .administrator import commands_in, in_person, sh, type_commands
from .cluster import Cluster
from .failed_resources import set_meta
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .polling import until
from .service_faults import clean_up
from .services import APACHE, HAPROXY, NGINX, PAF, REDIS, options, settle
from .shop import WAIT
from .test_end_of_maintenance import BEGIN, FIX, boots, is_managed, set_on_fail

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
AWAIT_END = "while pgrep -x {}; do sleep 0.2; done"
STOP_NGINX = f"kill $(cat /run/nginx.pid); {AWAIT_END.format('nginx')}"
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


def hand_back(cluster: Cluster, node: Node, *units: str) -> None:
    """Follows the refusal to end maintenance while these units are running the cluster's services."""
    before = boots(cluster)
    session = in_person(node, *FIX)
    assert not is_managed(cluster)
    commands = commands_in(session.screen.rpartition("\nnext")[2])
    assert {text.split()[2] for text in commands if text.startswith("systemctl stop")} == {*units}
    type_commands(cluster, node, commands)
    settle(cluster)
    in_person(node, *FIX)
    settle(cluster)
    assert (is_managed(cluster), boots(cluster)) == (True, before)


def test_a_primary_in_its_own_unit_gets_no_node_fenced(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary = REDIS.active(cluster)
        sh(primary, set_meta("redis-clone", "maintenance", "true"), WAIT)
        sh(primary, "kill $(cat /run/redis/redis-server.pid)", AWAIT_END.format("redis-server"))
        sh(primary, "systemctl start redis-server")
        assert until(lambda: REDIS.write(cluster, "during-maintenance"), bool)
        hand_back(cluster, primary, "redis-server.service")
        assert until(lambda: REDIS.answers(cluster), bool, LIMIT)
        assert "during-maintenance" in REDIS.read(cluster)


@pytest.mark.exhaustive
def test_other_services_in_their_own_units(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(NGINX, APACHE, PAF) | {"links": 1}) as cluster:
        primary, postgresql = PAF.active(cluster), f"postgresql@{PAF.release}-main.service"
        sh(primary, BEGIN)
        sh(NGINX.active(cluster), STOP_NGINX, "systemctl start nginx")
        stop_apache = "kill $(cat /run/apache2/apache2.pid)", AWAIT_END.format("apache2")
        sh(APACHE.active(cluster), *stop_apache, "systemctl start apache2")
        sh(primary, f"runuser -u postgres -- {PAF.programs}/pg_ctl -D {PAF.data} stop")
        sh(primary, f"echo manual > /etc/postgresql/{PAF.release}/main/start.conf")
        sh(primary, f"systemctl start {postgresql}")
        assert until(lambda: PAF.write(cluster, "during-maintenance"), bool)
        hand_back(cluster, primary, "nginx.service", "apache2.service", postgresql)
        for service in (NGINX, APACHE, PAF):
            assert until(partial(service.answers, cluster), bool, LIMIT)
        assert "during-maintenance" in PAF.read(cluster)
