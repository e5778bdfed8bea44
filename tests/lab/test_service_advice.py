"""A user who only does what hadoctor says ends outages of real services, as they were publicly reported."""

from __future__ import annotations

import re

import pytest

from . import by_hand
from .client import keep_arp_cache, reaches, sends_to
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .obedient import InWords, obey, run_line
from .polling import until
from .service_faults import BY_NAME, failed, make
from .services import APACHE, LIMIT, NGINX, PAF, PGSQL, REDIS, Replicated, Service, options, settle
from .terminal import no_to

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ALL = "hadoctor diagnose --all"
THEN_FIX = "then: hadoctor diagnose --fix"


def without_fencing(lab: Lab, service: Service) -> Cluster:
    return lab.cluster(**options(service), fencing=False)


def run(node: Node, script: str) -> str:
    return node.sh(f"set -e; {script}", timeout=by_hand.LIMIT, check=True).out


def set_role(node: Node, database: Replicated, role: str) -> None:
    run(node, f"crm_resource -r {database.resource}-clone --meta -p target-role -v {role}")
    run(node, "crm_resource --wait")


def wait_for_finding(node: Node, code: str) -> None:
    """Right after a start, a replica that does not follow is only listed as not checked."""
    until(lambda: node.hadoctor("diagnose", "--select", code).code == 1, bool, 60)


def test_a_crashed_primary_becomes_a_replica(lab: Lab) -> None:
    with without_fencing(lab, PAF) as cluster:
        old, new = PAF.active(cluster), PAF.standby(cluster)
        old.power("off")
        assert until(lambda: PAF.write(cluster, "late"), bool, LIMIT)
        old.power("on")
        old.wait_booted()
        assert until(lambda: "fail-count" in run(new, "crm_mon -1 --failcounts"), bool, LIMIT)
        run(new, "crm_resource --wait")

        words = InWords(rf"fix: .*pg_basebackup.*?{THEN_FIX}", lambda _: PAF.rebuild(old))
        obey(cluster, old, lambda: PAF.replicas(cluster), words, patience=LIMIT)
        assert PAF.read(cluster, old) == {"late"}


@pytest.mark.exhaustive
def test_a_start_that_failed_on_the_other_node(lab: Lab) -> None:
    with lab.cluster(**options(NGINX)) as cluster:
        active, standby = NGINX.active(cluster), NGINX.standby(cluster)
        run(standby, "mv /var/log/nginx /root/logs")
        run(active, f"crm_resource --move -r nginx-group --node {standby.name}")
        assert until(lambda: failed(cluster, standby), bool, LIMIT)
        settle(cluster)
        run(standby, "mv /root/logs /var/log/nginx")
        words = InWords(
            f"on {standby.name}: .*{NGINX.log}.*/var/log/nginx exists now.*?again: hadoctor diagnose --fix",
            lambda _: run_line(active, "hadoctor diagnose --fix --all", no_to("cli-prefer")),
        )
        obey(
            cluster,
            active,
            lambda: NGINX.nodes(cluster, "Started") == [standby] and NGINX.answers(cluster),
            words,
            first=ALL,
        )


@pytest.mark.exhaustive
def test_a_replica_whose_timeline_has_forked(lab: Lab) -> None:
    with without_fencing(lab, PAF) as cluster:
        old, new = PAF.active(cluster), PAF.standby(cluster)
        for link in range(cluster.plan.links):
            cluster.switch.cut(old.name, link)
        assert until(lambda: PAF.write(cluster, "kept"), bool, LIMIT)
        # Otherwise its shutdown waits a minute for the replica.
        PAF.as_postgres(old, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        PAF.as_postgres(old, "CREATE TABLE lost AS SELECT 1")
        run(old, "systemctl stop pacemaker corosync")
        cluster.switch.heal()
        run(old, "systemctl start pacemaker")
        assert until(lambda: old.run("pidof", "postgres").out, bool, LIMIT)
        wait_for_finding(old, "RUN440")
        # The primary's node only has the agent's score, so it also waits for the next monitor.
        wait_for_finding(new, "RUN440")

        def rebuild(advice: re.Match[str]) -> None:
            run(new, advice[1])
            settle(cluster)
            PAF.rebuild(old)
            run(new, advice[2])

        steps = r"(crm_resource --ban(?: --\S+)+) .*pg_basebackup.*(crm_resource --clear \S+ --node=n\d)"
        words = InWords(f"fix: .*?{steps}", rebuild)

        def has_caught_up() -> bool:
            """The primary lists even a forked replica for a moment, whenever that tries again."""
            return PAF.ask(cluster, "SELECT value FROM writes", old).out.split() == ["kept"]

        obey(cluster, new, has_caught_up, words, patience=LIMIT)
        assert until(lambda: PAF.replicas(cluster), bool)


def test_an_address_that_a_crash_has_left_behind(lab: Lab) -> None:
    with without_fencing(lab, NGINX) as cluster:
        old, new = NGINX.active(cluster), NGINX.standby(cluster)

        def holders() -> list[Node]:
            return [node for node in cluster.nodes if NGINX.address in run(node, "ip -brief addr")]

        # Pacemaker's unit would start corosync again.
        run(old, "systemctl mask --runtime corosync")
        old.kill("corosync")
        assert until(lambda: new in holders(), bool, LIMIT)
        run(new, "crm_resource --wait")
        run(old, "systemctl stop pacemaker; systemctl unmask --runtime corosync")
        keep_arp_cache(cluster)
        assert reaches(cluster, NGINX.address)
        run(new, "while pgrep -x send_arp; do sleep 0.2; done")
        run(old, f"arping -U -c 2 -I eth0 {NGINX.address}")

        def remove_and_announce(advice: re.Match[str]) -> None:
            run(old, advice[1])
            assert sends_to(cluster, NGINX.address, old)
            run(new, advice[2])

        remove = rf"on {old.name}: (ip addr del \S+ dev \w+)"
        announce = rf"on {new.name}, so that clients find it: (crm_resource .*? arp_bg=false)"
        words = InWords(f"{remove} then, {announce}", remove_and_announce)
        obey(cluster, new, lambda: holders() == [new] and NGINX.answers(cluster), words, first=ALL)
        assert reaches(cluster, NGINX.address)


@pytest.mark.exhaustive
def test_redis_with_notify_on_the_primitive(lab: Lab) -> None:
    with lab.cluster(**options(REDIS)) as cluster:
        n1 = cluster["n1"]
        set_role(n1, REDIS, "Stopped")
        run(n1, "crm_resource -r redis-clone --meta -d notify")
        run(n1, "crm_resource -r redis --meta -p notify -v true --force")
        run(n1, "crm_attribute --name redis_REPL_INFO --delete")
        set_role(n1, REDIS, "Started")
        assert until(lambda: REDIS.write(cluster, "kept"), bool, LIMIT)
        wait_for_finding(n1, "RUN440")
        # The restart only lasts once --fix has corrected the clone.
        restart = InWords(
            r"^(?!.*RES160).*no-such-master.*(crm_resource --restart \S+ --node=n\d)",
            lambda advice: run(n1, advice[1]),
        )
        obey(cluster, n1, lambda: REDIS.replicas(cluster), restart, first=ALL)
        assert REDIS.read(cluster) == {"kept"}


@pytest.mark.exhaustive
def test_no_copy_has_a_promotion_score(lab: Lab) -> None:
    with lab.cluster(**options(PAF)) as cluster:
        n1 = cluster["n1"]
        assert PAF.write(cluster, "kept")
        set_role(n1, PAF, "Stopped")
        for node in cluster.nodes:
            run(node, f"crm_attribute --node {node.name} --name master-pgsqld --delete")
        set_role(n1, PAF, "Started")

        def promote_newest(advice: re.Match[str]) -> None:
            newest = max(cluster.nodes, key=lambda node: int(PAF.as_postgres(node, advice[1])))
            run(n1, advice[2].replace("NODE", newest.name))

        words = InWords(r'"(SELECT [^"]*)".*?(crm_attribute .*? --update=\d+)', promote_newest)
        obey(cluster, n1, lambda: PAF.answers(cluster), words, patience=LIMIT)
        assert PAF.read(cluster) == {"kept"}


@pytest.mark.exhaustive
def test_udpu_with_a_firewall_on_the_other_node(lab: Lab) -> None:
    with lab.cluster(
        transport="udpu", pacemaker=True, full=True, fencing=False, token=3000
    ) as cluster:
        n1, n2 = cluster.nodes
        run(n2, "iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; sleep 2")
        run(n2, "iptables -A INPUT -i lo -j ACCEPT; iptables -P INPUT DROP")

        def takes_changes() -> bool:
            n1.run("crm_attribute", "--name", "batch-limit", "--update", "7", timeout=3)
            return "value=7" in n2.run("crm_attribute", "--name", "batch-limit", timeout=3).out

        takes_changes()
        wait_for_finding(n1, "RUN013")
        screens = obey(cluster, n1, takes_changes, policy=no_to("SSH"))
        assert re.search("RUN013 [^=]*firewall", screens[0].text)


@pytest.mark.exhaustive
def test_a_typo_that_stops_a_web_server_everywhere(lab: Lab) -> None:
    fault = BY_NAME["apache-typo"]
    with lab.cluster(**options(APACHE)) as cluster:
        other = APACHE.standby(cluster)
        node = make(cluster, fault)
        words = InWords(fault.cause, lambda _: run(node, str(fault.undo)))
        obey(cluster, other, lambda: APACHE.answers(cluster), words, patience=10)


@pytest.mark.exhaustive
def test_a_former_primary_that_its_lock_file_keeps_out(lab: Lab) -> None:
    with lab.cluster(**options(PGSQL)) as cluster:
        old, new = PGSQL.active(cluster), PGSQL.standby(cluster)
        assert PGSQL.write(cluster, "kept")
        run(old, f"kill -KILL $(head -n 1 {PGSQL.data}/postmaster.pid)")
        assert until(lambda: PGSQL.nodes(cluster, "Promoted") == [new], bool, LIMIT)
        settle(cluster)

        steps = f"fix: .*pg_basebackup.*{PGSQL.lock}.*?{THEN_FIX}"

        def rebuild(_: object) -> None:
            PGSQL.prepare_return(cluster, old)
            run_line(new, "hadoctor diagnose --fix")

        words = InWords(steps, rebuild)
        obey(cluster, new, lambda: PGSQL.replicas(cluster), words, patience=LIMIT)
        assert PGSQL.read(cluster, old) == {"kept"}
