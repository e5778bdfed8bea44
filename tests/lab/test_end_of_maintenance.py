"""A person ends maintenance with the plain command. Where that would do harm, hadoctor refuses or asks, and
what its screen says to type prevents the harm."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import pytest

from .administrator import commands_in, in_a_script, in_person, sh, type_commands, with_a_saved_plan
from .cluster import Cluster
from .everyday import KNET
from .failed_resources import await_failure, set_meta, write
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .plan import FLOATING
from .polling import until
from .service_faults import clean_up, failed
from .services import NGINX, PAF, PGSQL, REDIS, Replicated, options, settle
from .shop import WAIT, WithShops, copies, stops_during
from .terminal import Session, no_to

__all__ = ["lab"]
UNMANAGE_VIP = set_meta("vip", "is-managed", "false")
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
FIX = ("diagnose", "--fix")
MODE = "crm_attribute --name maintenance-mode"
BEGIN, END = f"{MODE} --update true; {WAIT}", f"{MODE} --delete"


def is_managed(cluster: Cluster) -> bool:
    return 'managed="false"' not in cluster["n1"].sh("crm_mon --output-as=xml", check=True).out


def boots(cluster: Cluster) -> list[int | None]:
    return [node.pid for node in cluster.nodes]


def holders(cluster: Cluster) -> list[Node]:
    return [node for node in cluster.nodes if FLOATING in node.sh("ip -oneline address").out]


def set_on_fail(resource: str, policy: str) -> str:
    xpath = f"//primitive[@id='{resource}']//op[@name='monitor']"
    monitor = f'$(cibadmin --query --xpath "{xpath}" | grep -o \' id="[^"]*"\')'
    return f'cibadmin --modify --xml-text "<op{monitor} on-fail=\\"{policy}\\"/>"'


def type_first(node: Node, session: Session, resource: str) -> None:
    """Types what the screen has for somebody who has moved or stopped a resource by hand."""
    command = re.search(r"run this first: (crm_resource \S+ \S+)", session.text)[1]
    sh(node, command.replace("NAME", resource), WAIT)


def follow_refusal(cluster: Cluster, node: Node, resource: str) -> None:
    session = in_person(node, *FIX)
    assert not session.about_changes
    assert not is_managed(cluster)
    commands = commands_in(session.screen[session.screen.index("refused: ") :])
    assert commands
    assert all(f"--resource={resource} " in text for text in commands if "crm_resource" in text)
    type_commands(cluster, node, commands)
    settle(cluster)
    in_person(node, *FIX)
    assert is_managed(cluster)


class TestOwnAgent(WithShops):
    """These tests share a cluster."""

    def test_a_failure_still_keeps_the_service_from_its_broken_node(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        sh(one, "touch /run/no-start", "rm /run/shop.runs")
        await_failure(cluster, one, "shop")
        assert until(lambda: copies(cluster, "shop"), ["n2"].__eq__) == ["n2"]

        def after(act: Callable[[], object]) -> tuple[list[str], bool, bool]:
            sh(one, BEGIN)
            return stops_during(cluster, act), bool(failed(cluster, one)), is_managed(cluster)

        assert after(lambda: sh(one, END)) == ([], True, True)
        assert after(lambda: in_person(one, *FIX, policy=no_to("outage"))) == ([], True, True)

    def test_a_probe_that_would_fail_is_not_made(self, cluster: Cluster) -> None:
        one, two = cluster.nodes
        sh(one, set_meta("shop", "maintenance", "true"), WAIT)
        sh(two, "touch /run/no-probe")
        assert stops_during(cluster, lambda: in_person(one, *FIX, "--select", "RES022")) == []
        assert is_managed(cluster)

    def test_a_service_that_was_moved_by_hand(self, cluster: Cluster) -> None:
        one, two = cluster.nodes

        def after(act: Callable[[], object]) -> int:
            assert copies(cluster, "shop") == ["n1"]
            sh(one, BEGIN, "rm /run/shop.runs")
            sh(two, "touch /run/shop.runs")
            act()
            settle(cluster)
            assert is_managed(cluster)
            return len(until(lambda: copies(cluster, "shop"), lambda nodes: "n1" in nodes))

        def as_the_screen_says() -> None:
            session = in_person(one, *FIX, policy=no_to("run a service twice"))
            assert not is_managed(cluster)
            type_first(one, session, "shop")
            in_person(one, *FIX)

        def after_a_script() -> None:
            before = boots(cluster)
            in_a_script(
                one, "diagnose", "--fix-cluster", "--yes", "--allow=failover", "--select=PCM004"
            )
            assert (is_managed(cluster), boots(cluster)) == (False, before)
            as_the_screen_says()

        assert after(after_a_script) == 1
        assert after(lambda: sh(one, END)) == 2

    def test_a_service_that_was_stopped_by_hand_gets_no_node_fenced(self, cluster: Cluster) -> None:
        one, before = cluster["n1"], boots(cluster)
        sh(one, set_on_fail("shop", "fence"), set_meta("shop", "maintenance", "true"), WAIT)
        sh(one, "rm /run/shop.runs")
        session = in_person(one, *FIX, policy=no_to("fenced"))
        assert not is_managed(cluster)
        type_first(one, session, "shop")
        in_person(one, *FIX)
        settle(cluster)
        assert (boots(cluster), copies(cluster, "shop")) == (before, ["n1"])
        assert len(copies(cluster, "site")) == 1

    def test_a_service_that_has_stopped_is_restarted_as_with_the_plain_command(
        self, cluster: Cluster
    ) -> None:
        one = cluster["n1"]

        def stops_by(act: Callable[[], object]) -> list[str]:
            sh(one, set_meta("shop", "maintenance", "true"), WAIT, "rm /run/shop.runs")
            stops = stops_during(cluster, lambda: (act(), await_failure(cluster, one, "shop")))
            assert (len(copies(cluster, "shop")), len(copies(cluster, "site"))) == (1, 1)
            clean_up(cluster)
            return stops

        def is_site_up(_: str) -> bool:
            return bool(copies(cluster, "site")) or pytest.fail("it is down during a question")

        def in_a_dialogue() -> None:
            assert in_person(one, *FIX, "--select", "RES022", policy=is_site_up).code != 5

        def with_a_plan() -> None:
            assert with_a_saved_plan(one, *FIX, "--select", "RES022").code == 0

        typed = stops_by(lambda: sh(one, "crm_resource -r shop --meta -d maintenance"))
        assert stops_by(in_a_dialogue) == typed
        assert stops_by(with_a_plan) == typed
        assert "interrupted" not in in_a_script(one, "undo", "--list").out


class TestAddress:
    """hadoctor can look for an address. These tests share a cluster."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Iterator[Cluster]:
        cluster = lab.shared(**KNET)
        yield cluster
        sh(cluster["n1"], set_on_fail("vip", "restart"))
        clean_up(cluster)

    @pytest.mark.parametrize("is_moved", [True, False], ids=["moved", "doubled"])
    def test_a_second_copy_is_refused(self, cluster: Cluster, is_moved: bool) -> None:
        (old,) = holders(cluster)
        (new,) = (node for node in cluster.nodes if node is not old)
        sh(old, BEGIN, *[f"ip address del {FLOATING}/24 dev eth0"] * is_moved)
        sh(new, f"ip address add {FLOATING}/24 dev eth0")
        follow_refusal(cluster, old, "vip")
        settle(cluster)
        assert len(holders(cluster)) == 1

    @pytest.mark.parametrize(
        ("policy", "pause"),
        [
            ("fence", BEGIN),
            ("fence", set_meta("vip", "maintenance", "true")),
            *((policy, UNMANAGE_VIP) for policy in ("stop", "fence", "block")),
        ],
        ids=["cluster", "resource", "unmanaged-stop", "unmanaged-fence", "unmanaged-block"],
    )
    def test_a_stop_by_hand_is_refused_if_its_monitor_is_strict(
        self, cluster: Cluster, policy: str, pause: str
    ) -> None:
        (node,), before = holders(cluster), boots(cluster)
        sh(node, set_on_fail("vip", policy), WAIT, pause, WAIT)
        sh(node, f"ip address del {FLOATING}/24 dev eth0")
        if pause == UNMANAGE_VIP:
            # The monitor of such a resource goes on, and its failure waits for the end.
            sh(
                node,
                "until crm_mon -1 --failcounts | grep -q 'vip: .*fail-count'; do sleep 1; done",
            )
        follow_refusal(cluster, node, "vip")
        assert until(lambda: holders(cluster), bool)
        assert boots(cluster) == before


@pytest.mark.exhaustive
def test_a_replica_that_was_restarted_by_hand_follows_its_primary_again(lab: Lab) -> None:
    """It comes back as a primary. After a probe, the agent would end the replication."""
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary, replica = REDIS.active(cluster), REDIS.standby(cluster)
        sh(primary, BEGIN)
        REDIS.ask(cluster, "REPLICAOF NO ONE", replica)
        write(cluster, "meanwhile")
        assert "refused" not in in_person(primary, *FIX).text
        assert until(lambda: "meanwhile" in REDIS.read(cluster, replica), bool, LIMIT)
        assert (REDIS.active(cluster), REDIS.replicas(cluster)) == (primary, 1)


def test_swapped_roles_are_refused(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        old, new = REDIS.active(cluster), REDIS.standby(cluster)
        sh(old, BEGIN)
        REDIS.ask(cluster, "REPLICAOF NO ONE", new)
        REDIS.ask(cluster, f"REPLICAOF {new.name} {REDIS.port}", old)
        REDIS.ask(cluster, "SADD writes after-the-switchover", new)
        assert until(
            lambda: "after-the-switchover" in REDIS.ask(cluster, "SMEMBERS writes", old).out, bool
        )
        follow_refusal(cluster, old, REDIS.resource)
        cluster.wait_sound(LIMIT)
        write(cluster, "afterwards")
        assert "after-the-switchover" in REDIS.read(cluster)


@pytest.mark.exhaustive
def test_a_primary_that_has_crashed_keeps_its_writes(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary, replica = REDIS.active(cluster), REDIS.standby(cluster)
        sh(primary, BEGIN)
        REDIS.ask(cluster, "SADD writes unsaved", primary)
        assert until(lambda: "unsaved" in REDIS.ask(cluster, "SMEMBERS writes", replica).out, bool)
        sh(primary, "kill -9 $(cat /var/run/redis/redis-server.pid)")
        session = in_person(replica, *FIX, policy=no_to("lose writes"))
        sh(replica, *commands_in(session.screen[session.screen.index("next, manually") :]))
        assert until(lambda: REDIS.answers(cluster), bool, LIMIT)
        assert "unsaved" in REDIS.read(cluster)
        assert REDIS.active(cluster) is replica
        settle(cluster)
        in_person(replica, *FIX)
        assert until(lambda: REDIS.replicas(cluster), bool, LIMIT) == 1
        assert "unsaved" in REDIS.read(cluster, primary)


@pytest.mark.exhaustive
def test_a_manual_switchover_keeps_its_writes_if_the_old_primary_is_stopped(lab: Lab) -> None:
    """The old primary still has the highest promotion score. At first, systemd has started it again."""
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        old, new = REDIS.active(cluster), REDIS.standby(cluster)
        sh(old, BEGIN)
        REDIS.ask(cluster, "REPLICAOF NO ONE", new)
        REDIS.ask(cluster, "SHUTDOWN", old)
        REDIS.ask(cluster, "SADD writes after-the-switchover", new)
        sh(old, "systemctl start redis-server")
        sh(old, f"crm_resource --refresh --force --resource={REDIS.resource}")
        sh(old, "until crm_mon -1 | grep -q FAILED; do sleep 1; done")

        session = in_person(old, *FIX, "--all", policy=no_to("."))
        assert "systemctl stop redis-server.service" in commands_in(session.screen)
        sh(old, "systemctl stop redis-server")
        sh(old, f"crm_resource --cleanup --resource={REDIS.resource} --node={old.name}")
        sh(old, "while crm_mon -1 | grep -q FAILED; do sleep 1; done")

        for expected in ("crm_resource --refresh", "crm_attribute"):
            session = in_person(old, *FIX, "--all", policy=no_to("lose writes"))
            commands = commands_in(session.screen.rpartition("\nnext")[2])
            assert commands[0].startswith(expected)
            type_commands(cluster, old, commands)
        in_person(old, *FIX, "--all", policy=no_to("lose writes"))
        assert is_managed(cluster)
        cluster.wait_sound(LIMIT)
        assert "after-the-switchover" in REDIS.read(cluster)


@pytest.mark.exhaustive
@pytest.mark.parametrize("database", [PGSQL, PAF], ids=str)
def test_a_database_keeps_its_replication(lab: Lab, database: Replicated) -> None:
    lab.close()
    with lab.cluster(**options(database) | {"links": 1}) as cluster:
        primary, sessions = database.active(cluster), []
        sh(primary, set_meta(f"{database.resource}-clone", "maintenance", "true"), WAIT)
        assert stops_during(cluster, lambda: sessions.append(in_person(primary, *FIX))) == []
        assert sessions[0].agreed_to("manual switchover")
        assert is_managed(cluster)
        assert database.replicas(cluster) == 1


@pytest.mark.exhaustive
def test_a_script_keeps_the_failure_on_a_node_without_a_copy(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(NGINX) | {"links": 1}) as cluster:
        broken = NGINX.active(cluster)
        sh(broken, f"crm configure location here nginx-group inf: {broken.name}")
        sh(broken, f"echo nonsense >> {NGINX.config}", "kill $(cat /run/nginx.pid)")
        await_failure(cluster, broken, NGINX.resource)
        assert until(lambda: NGINX.answers(cluster), bool)
        sh(broken, BEGIN)
        script = ("diagnose", "--fix-cluster", "--yes", "--allow", "failover", "--select", "PCM004")
        assert stops_during(cluster, lambda: in_a_script(broken, *script)) == []
        assert is_managed(cluster)
        assert failed(cluster, broken)
