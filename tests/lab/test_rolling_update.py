"""The manual's playbook reboots the nodes of a PostgreSQL cluster, with the real ansible-core."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from threading import Event

import pytest

from tests import required

from .by_hand import install
from .cluster import Cluster
from .fixtures import lab
from .inside import Result
from .lab import Lab
from .node import CHECKOUT, Node
from .polling import until
from .services import PAF, PGSQL, REDIS, Replicated, options

__all__ = ["lab"]
pytestmark = pytest.mark.lab
PLAYBOOK = CHECKOUT / "packaging/ansible/rolling-update.yml"
REPLICATION = PAF.config.replace("postgresql.conf", "conf.d/replication.conf")
BREAK_REPLICATION = f"sed -i 's/host=/port=1 host=/' {REPLICATION}"


@pytest.fixture
def database(lab: Lab) -> Iterator[Cluster]:
    required.require(None if shutil.which("ansible-playbook") else "ansible-core is not installed")
    with lab.cluster(nodes=3, boot_ids=True, limit=150, **options(PAF)) as cluster:
        assert PAF.active(cluster).name == "n1"
        yield cluster


def play(cluster: Cluster, order: str, **variables: object) -> Result:
    install(cluster.desk)
    variables |= {"nodes": "all", "ansible_python_interpreter": "/usr/bin/python3"}
    ran = cluster.desk.run(
        *("ansible-playbook", "-v", "-i", order, "-e", json.dumps(variables), str(PLAYBOOK)),
        env={"LC_ALL": "C.UTF-8", "ANSIBLE_PIPELINING": "1"},
        timeout=900,
    )
    print(ran.out, ran.err)
    return ran


@contextmanager
def writing(cluster: Cluster) -> Iterator[list[str]]:
    """Writes all the time. The list grows by each value that the server has confirmed."""
    confirmed: list[str] = []
    done = Event()

    def write() -> None:
        for value in map(str, count()):
            if PAF.write(cluster, value):
                confirmed.append(value)
            if done.wait(0.1):
                return

    with ThreadPoolExecutor() as pool:
        client = pool.submit(write)
        try:
            yield confirmed
        finally:
            done.set()
            client.result()


def waited(node: Node, *arguments: str) -> tuple[int, list[tuple[str, str | None]]]:
    """The exit code of --wait, and the condition and the node of all that is missing."""
    done = node.hadoctor("diagnose", "--format=json", "--wait", *arguments, timeout=180)
    wait = json.loads(done.out)["wait"]
    print(node.name, arguments, wait)
    return done.code, [(item["condition"], item["node"]) for item in wait["missing"]]


@pytest.mark.exhaustive
def test_all_nodes_reboot_and_no_write_is_lost(database: Cluster) -> None:
    # A node that booted too slowly for the first election was fenced then.
    database["n1"].sh("stonith_admin --cleanup --history '*'", check=True)
    # The playbook has to start this node, while the others join at boot.
    database["n2"].sh("systemctl disable corosync pacemaker", check=True)
    before = {node.pid for node in database.nodes}
    with writing(database) as confirmed:
        assert until(lambda: confirmed, bool)
        assert play(database, "n1,n2,n3", update="touch /etc/updated").code == 0
        assert database.sound() == [], database.logs(lines=150)
        during = len(confirmed)
        assert until(lambda: confirmed[during:], bool)
    print(f"{len(confirmed)} of {int(confirmed[-1]) + 1} writes were confirmed")
    assert before.isdisjoint(node.pid for node in database.nodes)
    for node in database.nodes:
        assert node.read("/etc/updated") == ""
        assert set(confirmed) <= PAF.read(database, node)
    history = database["n1"].sh("stonith_admin --history '*' --output-as=xml", check=True)
    assert "<fence_event" not in history.out


@pytest.mark.exhaustive
def test_a_broken_replica_stops_it_before_the_primary(database: Cluster) -> None:
    before = [node.pid for node in database.nodes]
    with writing(database) as confirmed:
        # The update breaks the first replica. Nor does a second run, which begins with the primary, get far.
        for order, seconds in ("n3,n1,n2", 40), ("n1,n2,n3", 0):
            ran = play(database, order, update=BREAK_REPLICATION, wait=seconds)
            assert ran.code == 2
            assert "the replica of 'pgsqld' on n3 is not current" in ran.out
    assert [node.name for node in database.nodes if node.pid not in before] == ["n3"]
    assert (PAF.active(database).name, PAF.replicas(database)) == ("n1", 1)
    assert PAF.read(database, database["n3"]) < set(confirmed) <= PAF.read(database)


@pytest.mark.exhaustive
def test_waiting_does_not_trust_an_old_promotion_score(database: Cluster) -> None:
    primary, other, replica = database.nodes
    assert waited(primary, "60", "--all") == waited(other, "60") == (0, [])
    # The agent never notices a replica that stays connected but receives nothing.
    receiver = PAF.as_postgres(replica, "SELECT pid FROM pg_stat_wal_receiver")
    replica.run("kill", "-STOP", receiver, check=True)
    assert PAF.write(database, "late")
    assert waited(primary, "0") == waited(other, "0", "--all") == (1, [("replicas", "n3")])
    assert int(PAF.score(database, replica)) > 1
    assert PAF.read(database, replica) == set()
    replica.run("kill", "-CONT", receiver, check=True)
    assert waited(primary, "60") == (0, [])
    # A replica cannot ask the primary, so it has to wait for the agent's next monitor.
    replica.sh(BREAK_REPLICATION, check=True)
    PAF.as_postgres(replica, "SELECT pg_reload_conf()")
    assert waited(other, "20") == (1, [("replicas", "n3")])


@pytest.mark.exhaustive
@pytest.mark.parametrize("service", [PGSQL, REDIS], ids=str)
def test_waiting_for_a_new_cluster_with_another_agent(lab: Lab, service: Replicated) -> None:
    with lab.cluster(wait=False, **options(service)) as cluster:
        done = cluster.desk.hadoctor("diagnose", "--on=n1", "--wait=120", timeout=180)
        assert done.code == 0, done
        assert "not checked" not in done.out
        assert service.replicas(cluster) == 1
