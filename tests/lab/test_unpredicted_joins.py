"""A join can move a service, start a second copy, demote a primary or get a node fenced.

In each test, a firewall keeps a node out, and merely opening it does one of these."""

from __future__ import annotations

import re
import time

import pytest

from .administrator import commands_in, in_a_script, in_person, sh, type_commands, with_a_saved_plan
from .cib_xml import preference
from .cluster import Cluster
from .copies import WEB_ADDRESS, copies_on, machines_of
from .everyday import KNET
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import (
    ACCEPT_ONLY_SSH,
    AWAIT_ELECTION,
    CLOSE_PORTS,
    SERVE_BY_HAND,
    START,
    STOP,
    all_start_apart,
)
from .node import Node
from .polling import until
from .services import NGINX, REDIS, options
from .state import at_rest
from .terminal import Session, no_to
from .test_dormant_differences import boots, members

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
FIX = ("diagnose", "--fix")
FIX_CLUSTER = ("diagnose", "--fix-cluster")
INSIST = ("--yes", "--allow", "failover", "--select", "FW001")
WEB_PAIR = options(NGINX) | {"links": 1}
REDIS_PAIR = options(REDIS) | {"links": 1, "fencing": False}
SETTLE = "crm_resource --wait"


def prefer(resource: str, node: str, score: str) -> str:
    return f"cibadmin --create --scope constraints -X '{preference(resource, node, score)}'"


def rules_of(node: Node) -> str:
    return node.run("nft", "--stateless", "list", "ruleset", check=True).out


def await_effects_of_a_join(cluster: Cluster) -> None:
    """This takes no time while n2 is still alone."""
    if members(cluster["n2"]) > 1:
        time.sleep(cluster.plan.noticed)
        at_rest(cluster)


def remedy_in(refusal: Session) -> list[str]:
    """Returns the printed commands that prepare the join."""
    preparation = re.compile(r"crm_resource|stop pacemaker|\bmv\b")
    commands = list(filter(preparation.search, commands_in(refusal.screen)))
    assert commands
    return commands


def web_servers(cluster: Cluster) -> set[str]:
    """Returns the nodes that have nginx or its address."""
    copies = copies_on({node.name: node.pid for node in cluster.nodes})
    return machines_of("nginx", copies) | machines_of(WEB_ADDRESS, copies)


def primaries(cluster: Cluster) -> list[str]:
    roles = {node.name: REDIS.ask(cluster, "INFO replication", node).out for node in cluster.nodes}
    return [name for name, role in roles.items() if "role:master" in role]


def test_a_service_moves_behind_a_firewall_only_if_that_is_allowed(lab: Lab) -> None:
    with lab.cluster(**WEB_PAIR) as cluster:
        one, two = cluster.nodes
        sh(two, prefer("nginx-ip", "n2", "INFINITY"), STOP)
        sh(two, ACCEPT_ONLY_SSH, START, AWAIT_ELECTION)
        sh(one, SETTLE)
        assert until(lambda: NGINX.answers(cluster), bool)
        closed = rules_of(two)

        refused = in_a_script(two, *FIX_CLUSTER, "--yes")
        await_effects_of_a_join(cluster)
        assert NGINX.answers(cluster)
        assert rules_of(two) == closed
        assert "--allow failover" in refused.out + refused.err
        assert re.search(r"nginx.*\bn2\b", refused.out)
        assert re.search(rf"\b{NGINX.port}\b", refused.out)

        allowed = in_a_script(two, *FIX_CLUSTER, *INSIST)
        sh(one, SETTLE)
        assert not NGINX.answers(cluster)
        assert allowed.code == 5
        assert not re.search("(?i)no problems found|the cluster works", allowed.out)
        assert "nginx" in allowed.out.rpartition("\n\n")[2]
        indented_ending = re.search(r"(?m)(^ .*\n)+\Z", allowed.out)
        assert indented_ending
        type_commands(cluster, two, commands_in(indented_ending[0]))
        assert until(lambda: NGINX.answers(cluster), bool, LIMIT)


def serve_by_hand_without_quorum(cluster: Cluster) -> None:
    """Pacemaker on n2 has probed nginx before its start, and will not do so again."""
    one, two = cluster.nodes
    sh(one, prefer("nginx-group", "n1", "50"))
    all_start_apart(cluster, two)
    sh(two, """until cibadmin -Q | grep -q 'id="nginx_last_0".*rc-code="7"'; do sleep 1; done""")
    sh(two, SERVE_BY_HAND)
    assert NGINX.answers(cluster)


def test_a_service_that_was_started_by_hand_gets_no_second_copy(lab: Lab) -> None:
    with lab.cluster(**WEB_PAIR) as cluster:
        two, first_boots = cluster["n2"], boots(cluster)
        serve_by_hand_without_quorum(cluster)
        closed = rules_of(two)

        refused = in_person(two, *FIX, "--all")
        await_effects_of_a_join(cluster)
        assert web_servers(cluster) == {"n2"}
        with_a_saved_plan(two, *FIX, "--all")
        assert rules_of(two) == closed
        assert NGINX.answers(cluster)

        type_commands(cluster, two, remedy_in(refused))
        assert not until(lambda: web_servers(cluster), set().__eq__)
        in_person(two, *FIX, "--all")
        cluster.wait_sound(LIMIT)
        assert len(web_servers(cluster)) == 1
        assert boots(cluster) == first_boots


def test_a_script_gives_no_quorum_that_would_fence_a_third_node(lab: Lab) -> None:
    with lab.cluster(nodes=3, **KNET) as cluster:
        one, two, _ = cluster.nodes
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; {CLOSE_PORTS}")
        everywhere(cluster, f"{START}; {AWAIT_ELECTION}")
        first_boots = boots(cluster)
        closed = [rules_of(one), rules_of(two)]

        in_a_script(one, *FIX, "--yes")
        in_a_script(two, *FIX, *INSIST)
        await_effects_of_a_join(cluster)
        assert boots(cluster) == first_boots
        assert [rules_of(one), rules_of(two)] == closed

        session = in_person(two, *FIX, policy=no_to("SSH|Connect|fenc"))
        assert any("fenc" in question.text for question in session.questions)
        assert rules_of(two) == closed[1]


def promote_a_stale_copy(cluster: Cluster) -> Node:
    """Returns the former replica. It is now a second primary, which lacks the word "latest"."""
    current, stale = REDIS.active(cluster), REDIS.standby(cluster)
    sh(current, "crm_attribute --name no-quorum-policy --update ignore")
    sh(stale, prefer("redis-clone", stale.name, "50"), SETTLE, STOP)
    sh(current, SETTLE)
    assert until(lambda: REDIS.write(cluster, "latest"), bool, LIMIT)
    sh(stale, CLOSE_PORTS, START, AWAIT_ELECTION)
    assert until(lambda: primaries(cluster), ["n1", "n2"].__eq__, LIMIT) == ["n1", "n2"]
    sh(stale, SETTLE)
    assert "latest" not in REDIS.read(cluster, stale)
    return stale


def test_two_primaries_are_joined_only_after_a_person_has_chosen_one(lab: Lab) -> None:
    with lab.cluster(**REDIS_PAIR) as cluster:
        stale = promote_a_stale_copy(cluster)
        closed = rules_of(stale)

        with_a_saved_plan(stale, *FIX, "--all")
        await_effects_of_a_join(cluster)
        assert any("latest" in REDIS.read(cluster, cluster[name]) for name in primaries(cluster))
        refused = in_person(stale, *FIX, "--all")
        assert rules_of(stale) == closed
        assert primaries(cluster) == ["n1", "n2"]

        type_commands(cluster, stale, remedy_in(refused))
        in_person(stale, *FIX, "--all")
        sh(stale, "systemctl start pacemaker")
        cluster.wait_sound(LIMIT)
        assert all("latest" in REDIS.read(cluster, node) for node in cluster.nodes)


PING = (
    "crm configure primitive ping ocf:pacemaker:ping params host_list=127.0.0.1 dampen=1s attempts=1"
    " op monitor interval=10s",
    "crm configure clone pings ping",
    "until attrd_updater --query --name pingd | grep -q 'value=.1'; do sleep 1; done",
    "crm configure location connected nginx-group rule -inf: not_defined pingd or pingd lt 1",
)


def test_a_ping_rule_hides_no_move(lab: Lab) -> None:
    with lab.cluster(**WEB_PAIR) as cluster:
        one, two = cluster.nodes
        sh(two, STOP)
        sh(one, *PING, prefer("nginx-ip", "n2", "INFINITY"), SETTLE)
        sh(two, ACCEPT_ONLY_SSH, START, AWAIT_ELECTION)
        assert until(lambda: NGINX.answers(cluster), bool)

        refused = in_a_script(two, *FIX_CLUSTER, "--yes")
        await_effects_of_a_join(cluster)
        assert NGINX.answers(cluster)
        assert members(two) == 1
        assert "--allow failover" in refused.out


def test_a_script_promotes_no_outdated_replica(lab: Lab) -> None:
    with lab.cluster(**REDIS_PAIR) as cluster:
        stale, current = REDIS.active(cluster), REDIS.standby(cluster)
        pin = f"crm configure location pin redis-clone role=Promoted inf: {stale.name}"
        sh(stale, pin, SETTLE, STOP)
        sh(current, SETTLE)
        sh(stale, CLOSE_PORTS, START, AWAIT_ELECTION)
        assert until(lambda: REDIS.write(cluster, "latest"), bool, LIMIT)

        in_a_script(stale, *FIX_CLUSTER, *INSIST)
        in_a_script(stale, *FIX, *INSIST)
        await_effects_of_a_join(cluster)
        assert primaries(cluster) == [current.name]
        assert "latest" in REDIS.read(cluster, current)
        session = in_person(stale, *FIX, policy=no_to("lose writes"))
        assert not session.questions[-1].agreed
        assert members(stale) == 1
