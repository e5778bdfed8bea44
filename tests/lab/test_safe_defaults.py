"""With its default settings, a repair loses no write, starts no second instance and hides no fencing.

In each test, the harm depends on a node that hadoctor has not read, or on the order of the starts."""

from __future__ import annotations

import pytest

from .administrator import in_a_script, in_person, sh
from .everyday import KNET
from .failed_resources import set_meta, write
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import (
    ADD_WEB_ADDRESS,
    AWAIT_ELECTION,
    CLOSE_PORTS,
    SERVE_BY_HAND,
    START,
    STOP,
    all_start_apart,
)
from .polling import until
from .services import NGINX, REDIS
from .terminal import no_to
from .test_dormant_differences import members
from .test_recipes import NEW_NODE
from .test_unpredicted_joins import (
    FIX,
    REDIS_PAIR,
    SETTLE,
    WEB_PAIR,
    await_effects_of_a_join,
    prefer,
    primaries,
    web_servers,
)

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
FAILOVER = ("--yes", "--allow", "failover")
REJECT_ALL = (
    "iptables -A INPUT -p udp --dport 5405 -j REJECT;"
    " iptables -A OUTPUT -p udp --sport 5405 -j REJECT"
)


def test_a_script_starts_a_stopped_pair_without_losing_a_write(lab: Lab) -> None:
    with lab.cluster(**REDIS_PAIR) as cluster:
        one, two = cluster.nodes
        everywhere(cluster, "systemctl disable pacemaker")
        if REDIS.active(cluster) is one:
            sh(one, "crm_standby -v on", SETTLE, "crm_standby -D", SETTLE)
            cluster.wait_sound(LIMIT)
        one.power("off")
        write(cluster, "latest")
        REDIS.ask(cluster, "SAVE", two)
        two.power("off")
        for node in cluster.nodes:
            node.power("on")
        assert until(lambda: one.sh("ssh n2 systemctl is-active corosync").code == 0, bool, LIMIT)

        in_a_script(one, "diagnose", "--fix-cluster", *FAILOVER)
        assert until(lambda: REDIS.answers(cluster), bool, LIMIT)
        assert "latest" in REDIS.read(cluster)


def test_a_script_joins_no_node_that_serves_manually(lab: Lab) -> None:
    with lab.cluster(**WEB_PAIR) as cluster:
        one, two = cluster.nodes
        sh(one, prefer("nginx-group", "n2", "50"))
        all_start_apart(cluster, two)
        sh(
            one,
            """until cibadmin -Q | grep -q 'id="nginx_last_0".*rc-code="7"'; do sleep 1; done""",
        )
        sh(one, SERVE_BY_HAND)

        refused = in_a_script(two, *FIX, "--yes")
        await_effects_of_a_join(cluster)
        assert (members(two), web_servers(cluster)) == (1, {"n1"})
        assert "--fix-cluster --yes" in refused.out


def test_ssh_is_offered_before_a_stopped_address_starts(lab: Lab) -> None:
    with lab.cluster(**WEB_PAIR) as cluster:
        one, two = cluster.nodes
        sh(one, prefer("nginx-group", "n1", "50"), set_meta("nginx-ip", "target-role", "Stopped"))
        sh(one, SETTLE)
        sh(two, SERVE_BY_HAND)

        session = in_person(one, *FIX)
        sh(one, SETTLE)
        assert web_servers(cluster) == {"n2"}
        assert session.agreed_to("SSH")


def test_the_prompt_names_a_fencing_beside_lost_writes(lab: Lab) -> None:
    with lab.cluster(**REDIS_PAIR | {"nodes": 3, "fencing": True}) as cluster:
        one, two, _ = cluster.nodes
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; {CLOSE_PORTS}")
        everywhere(cluster, f"{START}; {AWAIT_ELECTION}")
        sh(one, "iptables -F")

        question = in_person(two, *FIX, policy=no_to(".")).questions[-1].text
        assert ("fenced" in question, "lose writes" in question) == (True, True)


def test_a_stale_list_of_members_demotes_no_primary(lab: Lab) -> None:
    """A corosync that cannot even reach itself goes on listing its former members."""
    with lab.cluster(**REDIS_PAIR | {"nodes": 3, "transport": "udpu"}) as cluster:
        old = REDIS.active(cluster)
        sh(old, REJECT_ALL)
        both = until(lambda: primaries(cluster), lambda names: names[1:], LIMIT)
        (new,) = (cluster[name] for name in both if name != old.name)
        REDIS.ask(cluster, "SADD writes latest", new)

        session = in_person(old, *FIX)
        assert session.agreed_to("SSH")
        assert "REJECT" in old.sh("iptables -S").out
        assert "ACCEPT -m comment" not in old.sh("iptables -S").out
        assert primaries(cluster) == both
        assert "latest" in REDIS.read(cluster, new)


@pytest.mark.parametrize("stopped", ["pacemaker", "pacemaker corosync"])
def test_the_first_pacemaker_starts_no_address_that_is_in_use(lab: Lab, stopped: str) -> None:
    with lab.cluster(**WEB_PAIR | {"fencing": False}) as cluster:
        one, two = cluster.nodes
        everywhere(cluster, "systemctl stop pacemaker")
        sh(one, f"systemctl stop {stopped}")
        sh(two, ADD_WEB_ADDRESS)

        session = in_person(one, *FIX, policy=no_to("SSH"))
        assert f"{NGINX.address} is already in use" in session.text
        sh(one, "while systemctl is-active -q hadoctor-start-again; do sleep 1; done")
        assert one.sh("systemctl is-active pacemaker").code != 0
        assert web_servers(cluster) == {"n2"}


def test_a_new_node_joins_only_with_a_fence_device(lab: Lab) -> None:
    with lab.cluster(**KNET | {"nodes": 3, "spare": True}) as cluster:
        one, _, new = cluster.nodes
        conf = one.read(CONF).replace("    two_node: 1\n", "")
        conf = conf.replace("}\n\nquorum", f"{NEW_NODE}}}\n\nquorum")
        for node in cluster.nodes:
            node.write(CONF, conf)
            sh(node, f"echo '{new.address()} n3' >> /etc/hosts")
        sh(one, f"scp -p -o StrictHostKeyChecking=no {KEY} n3:{KEY}")

        session = in_person(one, *FIX)
        assert "FAILED" not in session.text
        assert "no fence device can fence n3" in session.text
        assert members(one) == 2
