"""Outages in which Pacemaker reports nothing, or a failure without an error."""

from __future__ import annotations

import json
import re

import pytest

from .administrator import sh
from .cluster import Cluster
from .everyday import KNET
from .fixtures import lab
from .lab import Lab
from .layout import everywhere
from .node import Node
from .polling import until
from .services import APACHE, LIMIT, MARIADB, NGINX, PAF, Service, options
from .shop import WAIT, configured
from .terminal import on_a_terminal

__all__ = ["lab"]
pytestmark = pytest.mark.lab
AGENT = "/usr/lib/ocf/resource.d/heartbeat/Till"
TILL = "primitive till Till op monitor interval=4s\nlocation here till inf: n1"


def install_agent(cluster: Cluster, start: str) -> None:
    script = f"""#!/bin/sh
case $1 in
start) {start};;
stop) rm -f /run/till.runs;;
monitor) [ -e /run/till.runs ] || exit 7;;
meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data;;
esac
"""
    for node in cluster.nodes:
        node.write(AGENT, script, 0o755)


def findings(node: Node, *arguments: str) -> dict[str, dict]:
    report = json.loads(node.hadoctor("diagnose", "--format", "json", *arguments).out)
    return {finding["code"]: finding for finding in report["findings"]}


def test_a_retry_quotes_the_program_and_offers_nothing_unrelated(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        logs = "mkdir -p /var/log/till; cd /var/log/till"
        lines = "echo 'the licence covers 0 tills' >> till.log; echo alice >> access.log"
        install_agent(cluster, f"{logs}; {lines}; exit 1")
        everywhere(cluster, "chmod 644 /etc/corosync/authkey")
        with configured(cluster, TILL, "till"):
            session = on_a_terminal(cluster["n1"], "diagnose", "--fix")
            modes = {node.sh("stat -c %a /etc/corosync/authkey").out for node in cluster.nodes}
    assert "the licence covers 0 tills" in session.text.rpartition("next")[2], session
    assert "alice" not in session.text, session
    assert "--select SEC003" in session.text, session
    assert modes == {"644\n"}


def test_a_service_that_dies_after_the_end_of_a_standby_is_not_called_back(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        crash = "[ ! -e /run/no-start ] || (sleep 6; rm /run/till.runs) >/dev/null 2>&1 &"
        install_agent(cluster, f"touch /run/till.runs; {crash} true")
        text = TILL.replace("4s", "25s") + "\nlocation only till -inf: n2"
        with configured(cluster, text, "till"):
            sh(cluster["n1"], "crm node standby n1", WAIT, "touch /run/no-start")
            session = on_a_terminal(cluster["n1"], "diagnose", "--fix")
            sh(cluster["n1"], "rm /run/no-start", "crm node online n1")
    # On a slow machine, the monitor fails during the verification, which then rolls the change back.
    assert re.search("till failed soon after the start|rolled back", session.text), session
    assert session.code != 0, session
    assert "The cluster works" not in session.text, session


def test_a_server_that_no_node_reaches(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        install_agent(cluster, "cat /etc/till.conf && touch /run/till.runs")
        everywhere(cluster, "echo 'database = 127.0.0.1:5999' > /etc/till.conf")
        with configured(cluster, TILL, "till"):
            one = cluster["n1"]
            assert "RUN436" not in findings(one)
            assert "127.0.0.1:5999" in findings(one, "--fix", "--dry-run")["RUN436"]["message"]


@pytest.mark.exhaustive
def test_a_primary_that_waits_for_a_replica_of_another_name(lab: Lab) -> None:
    with lab.cluster(**options(PAF)) as cluster:
        primary = PAF.active(cluster)
        assert "RUN434" not in findings(primary, "--probe")
        setting = "ALTER SYSTEM SET synchronous_standby_names = 'gone'"
        sh(
            primary,
            f'cd /; runuser -u postgres -- psql -c "{setting}" -c "SELECT pg_reload_conf()"',
        )
        seen = until(lambda: findings(primary, "--probe"), lambda found: "RUN434" in found, LIMIT)
        assert seen["RUN434"]["severity"] == "error"
        assert "RUN434" not in findings(primary)


CLOSING = {
    "ufw": "ufw deny 80/tcp",
    "firewalld": """firewall-cmd --add-rich-rule='rule port port="80" protocol="tcp" drop'""",
    "nftables": "nft insert rule inet filter input tcp dport 80 drop",
}


@pytest.mark.exhaustive
@pytest.mark.parametrize("firewall", CLOSING)
def test_the_printed_command_opens_a_closed_port(lab: Lab, firewall: str) -> None:
    with lab.cluster(**options(NGINX), firewall=firewall) as cluster:
        active = NGINX.active(cluster)
        sh(active, CLOSING[firewall])
        assert not NGINX.answers(cluster)
        screen = active.hadoctor("diagnose", "--select", "RUN432", "--color", "never").out
        commands = re.findall(r"(?m)^\s+(?:\$ )?((?:ufw|firewall-cmd|nft) .*)", screen)
        assert commands, screen
        sh(active, *dict.fromkeys(commands))
        assert NGINX.answers(cluster), screen


@pytest.mark.exhaustive
def test_documents_that_the_workers_may_not_read(lab: Lab) -> None:
    with lab.cluster(**options(APACHE)) as cluster:
        active = APACHE.active(cluster)
        assert "RUN436" not in findings(active, "--probe")
        everywhere(cluster, "chmod 700 /var/www/html")
        assert not APACHE.answers(cluster)
        assert "/var/www/html" in findings(active, "--probe")["RUN436"]["message"]


@pytest.mark.exhaustive
def test_a_database_that_turns_its_clients_away_is_not_said_to_work(lab: Lab) -> None:
    with lab.cluster(**options(PAF, MARIADB)) as cluster:

        def remark(service: Service) -> str:
            return " ".join(service.active(cluster).hadoctor("diagnose").out.split())

        assert not any("has just logged" in remark(service) for service in (PAF, MARIADB))
        read_only = "ALTER DATABASE app SET default_transaction_read_only = on"
        sh(PAF.active(cluster), f'cd /; runuser -u postgres -- psql -c "{read_only}"')
        assert not PAF.write(cluster, "refused")
        assert "read-only transaction" in remark(PAF)
        cluster.desk.run("mariadb", "-h", MARIADB.address, "-u", "app", "-pwrong", "-e", "SELECT 1")
        assert "Access denied" in remark(MARIADB)
