"""What the findings about a failed resource say, and in which order."""

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.node.cluster import FailCount, Failure
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.facts.node.instances import INFINITY
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .test_runtime import WEB, found, resources

LOGGED = {"logged": ("disk is full",), "log": "journalctl", "by_service": True}


@pytest.mark.parametrize(
    ("code", "failure", "count"),
    [
        (
            "RUN045",
            Failure("web", "start", "node2", 1, "error"),
            FailCount("web", "node2", INFINITY),
        ),
        (
            "RUN107",
            Failure("web", "monitor", "node2", 7, "not running"),
            FailCount("web", "node2", 4, age=5),
        ),
    ],
)
def test_a_message_names_the_node_once(code, failure, count):
    cluster = resources(WEB, failures=(failure._replace(**LOGGED),), fail_counts=(count,))
    (message,) = (entry.finding.message for entry in found(cluster) if entry.code == code)
    assert message.count("node2") == 1
    assert message.endswith('there; the service logged "disk is full"')


def test_a_resource_whose_start_has_just_failed_does_not_count_as_running():
    obstacle = StartObstacle("web", "a", Need(NeedKind.FILE, "/etc/web.env", "unit", "is missing"))
    cluster = resources(WEB._replace(failed=True), failures=(Failure("web", "start", "a", 1),))
    reported = found(cluster, Takeovers("a", restart_obstacles=(obstacle,)))
    (cause,) = (entry for entry in reported if entry.code == "RUN444")
    assert cause.finding.message == "'web' cannot start on a: /etc/web.env is missing"
    assert cause.severity is Severity.ERROR


def test_a_banned_fence_device_names_the_node_once():
    device = WEB._replace(agent="stonith:fence_apc", role="Stopped", nodes=())
    failure, count = (
        Failure("web", "start", "node2", 1, "error"),
        FailCount("web", "node2", INFINITY),
    )
    reported = found(resources(device, failures=(failure,), fail_counts=(count,)))
    (message,) = (entry.finding.message for entry in reported if entry.code == "RUN054")
    assert message.count("node2") == 1


def test_a_failed_fencing_names_the_port_of_the_node():
    crm = b'primitive pdu stonith:fence_apc params pcmk_host_map="a:3;b:4"'
    reported = found(
        pacemaker_subject(Source("cib.crm", crm), "crm", DEFAULT_TARGETS).facts.get(Pacemaker),
        resources(WEB),
        FenceDevices(("pdu",), (Coverage("b", ("pdu",)),)),
        FenceHistory((FenceEvent("b", "reboot", "failed"),)),
    )
    (fix,) = (entry.finding.fix for entry in reported if entry.code == "RUN056")
    assert "b is '4' on the device, as pcmk_host_map of 'pdu' says" in fix.title


def test_the_monitor_behind_a_failed_start_comes_first():
    lock = "My data may be inconsistent. You have to remove /tmp/PGSQL.lock file to force start."
    before = ("Can't get PostgreSQL recovery status. rc=2",)
    failure = Failure("web", "start", "node2", 1, "error", lock, logged_before=before)
    cluster = resources(
        WEB, failures=(failure,), fail_counts=(FailCount("web", "node2", INFINITY),)
    )
    (finding,) = (entry.finding for entry in found(cluster) if entry.code == "RUN045")
    assert finding.message.index(before[0]) < finding.message.index(lock)
    assert before[0] not in finding.common


def test_the_fix_names_all_nodes_where_the_start_failed():
    failure = Failure("web", "start", "node1", 1, "error")
    failures = failure._replace(**LOGGED), failure._replace(node="node2")
    cluster = resources(WEB._replace(role="Stopped", nodes=()), failures=failures)
    (finding,) = (entry.finding for entry in found(cluster) if entry.code == "RUN044")
    assert "check the same on node2" in str(finding.fix)


def advice_for_failed_start(**fields):
    failure = Failure("web", "start", "node2", 1, "error")._replace(**fields)
    reported = found(resources(WEB._replace(role="Stopped", nodes=()), failures=(failure,)))
    (fix,) = (entry.finding.fix for entry in reported if entry.code == "RUN044")
    return fix.title


def test_a_failed_start_without_evidence_gets_a_command_that_shows_some():
    assert "on node2: grep -F -e '(web)' -e 'web_start_0['" in advice_for_failed_start()
    assert "grep" not in advice_for_failed_start(**LOGGED)


def test_the_advice_for_a_status_page_needs_no_running_server():
    advice = advice_for_failed_start(reason="Failed to access httpd status page.")
    assert "Listen and SSLEngine" in advice
    assert "curl" not in advice


def test_an_unknown_line_of_the_service_does_not_hide_the_advice_for_the_exit_reason():
    logged = LOGGED | {"logged": ("AH01276: Cannot serve directory /var/www/html/",)}
    advice = advice_for_failed_start(reason="Failed to access httpd status page.", **logged)
    assert advice.startswith("correct what was logged; if that is not the cause, on node2, read")
    assert advice_for_failed_start(**logged).startswith("on node2, correct what was logged")
