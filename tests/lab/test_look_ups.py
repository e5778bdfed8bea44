"""`diagnose` shows on its first screen what the node knows about a failure, also over ssh.

A user who corrects that, and otherwise only does what hadoctor says, ends the outage."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import pytest

from tests.tiers import by_tier

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .obedient import Cause, InWords, obey
from .polling import until
from .service_faults import failed
from .services import LIMIT, NGINX, PAF, REDIS, options, settle
from .start_faults import FAULTS, PASSWORD, SERVICE_FAULTS, Fault, agent
from .test_dead_ends import FIX

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ROWS = 24
REMOVE = """crm_resource -r shop --meta -p target-role -v Stopped; crm_resource --cleanup -r shop
crm_resource --wait; crm -F configure delete shop; crm_resource --wait; systemctl reset-failed
rm -f /run/shop.pid"""
ENDED = re.compile(r"\* shop\s.*(Started n1|Stopped \(disabled\))$", re.MULTILINE)


def first_screen(node: Node, *arguments: str) -> str:
    out = node.hadoctor("diagnose", *arguments).out
    assert PASSWORD not in out
    return " ".join(" ".join(out.splitlines()[:ROWS]).split())


def assert_shown(cluster: Cluster, node: Node, words: tuple[str, ...]) -> None:
    other = next(each for each in cluster.nodes if each is not node)
    here = until(lambda: first_screen(node), lambda text: all(word in text for word in words), 25)
    for text in here, first_screen(other, "--all"):
        print(text)
        assert [word for word in words if word not in text] == [], text


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(pacemaker=True, full=True, ssh=True, fencing=False) as made:
        yield made


@pytest.fixture(scope="module")
def with_servers(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(**options(NGINX) | {"links": 1}, fencing=False) as made:
        yield made


def show_and_end(cluster: Cluster, fault: Fault) -> None:
    node = cluster["n1"]

    def cure(_: object) -> None:
        node.sh(fault.cure, timeout=LIMIT, check=True)

    def is_there() -> bool:
        return node.sh(fault.is_there).code == 0

    def works() -> bool:
        return bool(ENDED.search(node.sh("crm_mon -1 --inactive").out))

    try:
        node.sh(fault.script, timeout=LIMIT, check=True)
        assert_shown(cluster, node, fault.words)
        assert is_there()
        name = re.escape(fault.words[0])
        cause = Cause(name, is_there)
        obey(cluster, node, works, InWords(name, cure), cause=cause, first=FIX, patience=5)
        assert not is_there()
    finally:
        node.sh(f"{fault.cure if is_there() else ''}\n{REMOVE}", timeout=LIMIT)


@pytest.mark.parametrize("fault", by_tier(FAULTS), ids=lambda fault: fault.name)
def test_the_first_screen_has_the_answer(cluster: Cluster, fault: Fault) -> None:
    show_and_end(cluster, fault)


@pytest.mark.parametrize("fault", by_tier(SERVICE_FAULTS), ids=lambda fault: fault.name)
def test_so_it_has_for_a_real_server(with_servers: Cluster, fault: Fault) -> None:
    show_and_end(with_servers, fault)


@pytest.mark.exhaustive
def test_a_retry_shows_what_the_start_has_waited_for(cluster: Cluster) -> None:
    node = cluster["n1"]
    try:
        node.sh(agent("sleep 614", "op start timeout=10s"), timeout=LIMIT, check=True)
        assert until(lambda: failed(cluster, node), bool)
        settle(cluster)
        ran = node.hadoctor(*"diagnose --fix-cluster --yes --allow failover".split(), timeout=LIMIT)
        print(ran.out, ran.err)
        assert 'it waited for "sleep 614"' in " ".join((ran.out + ran.err).split())
    finally:
        node.sh(REMOVE, timeout=LIMIT)


@pytest.mark.exhaustive
def test_postgresql_gives_up_before_it_opens_its_log(lab: Lab) -> None:
    settings = PAF.config.replace("postgresql.conf", "conf.d/ssl.conf")
    faults = {
        f"{PAF.data}/server.crt is missing": (
            f"printf \"ssl = on\\nssl_cert_file = 'server.crt'\\n\" > {settings}",
            f"rm {settings}",
        ),
        f"{PAF.data} is open to other users": (f"chmod 755 {PAF.data}", f"chmod 700 {PAF.data}"),
    }
    with lab.cluster(**options(PAF) | {"links": 1}) as cluster:
        node = PAF.standby(cluster)
        clone = f"{PAF.resource}-clone"
        for words, (fault, cure) in faults.items():
            node.sh(
                f"set -e; crm_resource --ban -r {clone} --node {node.name}; crm_resource --wait;"
                f" {fault}; crm_resource --clear -r {clone}",
                timeout=LIMIT,
                check=True,
            )
            assert until(lambda: failed(cluster, node), bool)
            assert_shown(cluster, node, (words,))
            node.sh(f"{cure}; crm_resource --cleanup -r {clone}", timeout=LIMIT, check=True)
            cluster.wait_sound(LIMIT)


@pytest.mark.exhaustive
def test_a_log_that_the_service_cannot_write(lab: Lab) -> None:
    """The agent waits for the pid file until its timeout."""
    words = (f"redis cannot write its log: {REDIS.log} has the owner root",)
    with lab.cluster(**options(REDIS)) as cluster:
        node = REDIS.standby(cluster)
        node.sh(
            "set -e; cibadmin -Q -o resources | sed -E '/name=.start/s/timeout=.120s?./timeout=\"30s\"/'"
            " | cibadmin --replace -o resources -p;"
            f" crm_resource --ban -r redis-clone --node {node.name}; crm_resource --wait;"
            f" chown root: {REDIS.log}; crm_resource --clear -r redis-clone",
            timeout=LIMIT,
            check=True,
        )
        text = until(lambda: first_screen(node), lambda text: "RUN105" in text, 40)
        assert "RUN105" in text
        assert words[0] in text
        assert until(lambda: failed(cluster, node), bool)
        assert_shown(cluster, node, words)
        assert "tmpfiles.d" not in first_screen(node)


@pytest.mark.exhaustive
def test_a_wrong_line_in_redis_conf_comes_first_while_any_node_has_it(lab: Lab) -> None:
    """On the former primary, Pacemaker only lists the failed demote that follows the failed start."""
    with lab.cluster(**options(REDIS)) as cluster:
        standby = REDIS.standby(cluster)
        primary = next(node for node in cluster.nodes if node is not standby)
        for node in cluster.nodes:
            node.sh("echo 'maxmemory-polcy noeviction' >> /etc/redis/redis.conf", check=True)
        primary.sh(
            "set -e; cibadmin -Q -o resources | sed -E '/name=.start/s/timeout=.120s?./timeout=\"15s\"/'"
            " | cibadmin --replace -o resources -p;"
            " crm_resource -r redis-clone --meta -p target-role -v Stopped; crm_resource --wait;"
            " crm_resource -r redis-clone --meta -d target-role; crm_resource --wait",
            timeout=LIMIT,
            check=True,
        )
        assert f"redis demote on {primary.name}" in primary.sh("crm_mon -1").out
        for correction in ("true", "sed -i /polcy/d /etc/redis/redis.conf"):
            standby.sh(correction, check=True)
            ran = primary.hadoctor("diagnose", "--all", "--format", "json-summary")
            cause = json.loads(ran.out)["causes"][0]
            assert cause["code"] == "RUN444", ran
            assert "'maxmemory-polcy'" in cause["message"]


@pytest.mark.exhaustive
def test_corosync_rejects_a_file_beside_its_configuration(lab: Lab) -> None:
    path = "/etc/corosync/uidgid.d/monitoring"
    with lab.cluster(full=True, ssh=True) as cluster:
        node = cluster["n1"]
        node.sh("systemctl stop corosync; mkdir -p /etc/corosync/uidgid.d", check=True)
        node.write(path, "uidgid {\n    uid: nobody\n    gid:\n}\n")
        node.sh("systemctl start corosync")
        assert_shown(cluster, node, ("'corosync -t' fails", f"correct line 3 of {path}"))
        node.sh(f"rm {path}", check=True)
        assert "'corosync -t' passes now" in first_screen(node)


@pytest.mark.exhaustive
def test_a_failed_fencing_without_a_device_outlasts_the_confirmation(lab: Lab) -> None:
    with lab.cluster(pacemaker=True) as cluster:
        one, two = cluster.nodes
        ban = "crm_resource --ban -r fence-n2 --node n1; crm_resource --wait"
        one.sh(ban, timeout=LIMIT, check=True)
        two.power("off")

        def is_named() -> bool:
            text = " ".join(one.hadoctor("diagnose", "-v").out.split())
            return "the fencer still has no device for n2" in text

        assert until(is_named, bool, 30)
        one.sh("stonith_admin --confirm n2", check=True)
        two.power("on")
        assert until(lambda: one.sh("crm_mon -1 | grep 'Online:.*n1 n2'").out, bool, 30)
        assert is_named()
        one.sh("crm_resource --clear -r fence-n2; crm_resource --wait", timeout=LIMIT)
        assert until(lambda: not is_named(), bool)
