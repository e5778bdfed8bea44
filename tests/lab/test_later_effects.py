"""Some changes do nothing until the next boot, monitor or failover. And what ran before a drill must run
after it."""

from __future__ import annotations

import re

import pytest

from .administrator import in_a_script, in_person, sh
from .everyday import KNET, NFTABLES
from .firewalls import accepting_only
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .polling import until
from .services import APACHE, options
from .terminal import no_to
from .test_dormant_differences import boots

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
WEB_PAIR = options(APACHE) | {"links": 1}
AGENT = "/usr/lib/ocf/resource.d/pacemaker/Dummy"
SETTLE = "crm_resource --wait"
ADD_MAIL = (
    "cibadmin --create --scope resources --xml-text"
    """ '<primitive id="mail" class="ocf" provider="pacemaker" type="Dummy"><operations>"""
    """<op id="mail-monitor" name="monitor" interval="10s" timeout="20s"/></operations></primitive>'"""
)


def runs_mail(node: Node) -> bool:
    return node.run("test", "-e", "/run/Dummy-mail.state").code == 0


def failures_of_mail(node: Node) -> int:
    query = ("crm_failcount", "--query", "--quiet", "--resource", "mail", "--node", node.name)
    return int(node.run(*query, check=True).out)


def can_run_the_agent(node: Node) -> bool:
    return node.run("test", "-x", AGENT).code == 0


def test_a_firewall_that_was_switched_off_does_not_return_at_boot(lab: Lab) -> None:
    cluster = lab.shared(**WEB_PAIR)
    active = APACHE.active(cluster)
    active.write(NFTABLES, accepting_only("udp dport 5405"), 0o755)
    # The unit stays active.
    sh(active, "systemctl start nftables", "nft flush ruleset")
    try:
        ran = in_a_script(active, "diagnose", "--fix", "--yes")
        # This is what a boot would do.
        sh(active, "if systemctl is-enabled nftables; then systemctl restart nftables; fi")
        assert APACHE.answers(cluster)
        assert "FW010" in ran.out
    finally:
        active.firewall("none")


def test_a_failed_drill_brings_the_service_back_and_keeps_older_failures(lab: Lab) -> None:
    cluster = lab.shared(**WEB_PAIR)
    active, standby = APACHE.active(cluster), APACHE.standby(cluster)
    sh(standby, ADD_MAIL, SETTLE)
    (mail_server,) = filter(runs_mail, cluster.nodes)
    sh(mail_server, f"crm_resource --fail --resource mail --node {mail_server.name}")
    assert until(lambda: failures_of_mail(mail_server), bool)
    # Without ssh, the drill cannot see the typo beforehand.
    sh(standby, SETTLE, "echo 'Lisen 8080' >> /etc/apache2/ports.conf", "systemctl stop ssh")
    older_failures = failures_of_mail(mail_server)

    ran = in_a_script(active, "drill", active.name, "--keep-standby", "--yes")
    log = standby.read("/var/log/pacemaker/pacemaker.log")
    assert "rsc:apache action:start" in log
    assert APACHE.answers(cluster)
    assert APACHE.active(cluster) is active
    assert failures_of_mail(mail_server) == older_failures
    assert ran.code != 0


def test_an_undo_does_not_take_the_agent_from_a_running_resource(lab: Lab) -> None:
    lab.close()  # The drill has left the shared cluster on standby.
    with lab.cluster(**KNET) as cluster:
        first_boots = boots(cluster)
        sh(cluster["n1"], ADD_MAIL, SETTLE)
        node = next(one for one in cluster.nodes if not runs_mail(one))
        sh(node, f"chmod 644 {AGENT}")
        in_a_script(node, "diagnose", "--fix", "--yes", "--allow", "failover", "--select", "RUN100")
        sh(node, f"crm_resource --move --resource mail --node {node.name}", SETTLE)
        assert runs_mail(node)

        for arguments in (("undo",), ("undo", "--yes")):
            ran = in_a_script(node, *arguments)
            if not can_run_the_agent(node):
                until(lambda: boots(cluster), first_boots.__ne__, LIMIT)
            assert boots(cluster) == first_boots
            assert can_run_the_agent(node)
            assert ran.code != 0

        session = in_person(node, "undo", policy=no_to("."))
        assert re.search(r"\bfenc", session.text)
        assert can_run_the_agent(node)
