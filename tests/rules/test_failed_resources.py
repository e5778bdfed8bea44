"""What the findings about a failed resource say, and in which order."""

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.node.cluster import FailCount, Failure, NodeState, Observation
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.facts.node.instances import INFINITY, by_resource
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.facts.pacemaker_file import PacemakerFile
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


@pytest.mark.parametrize(
    ("task", "count", "nodes"),
    [
        ("start", 1, {"a"}),
        ("demote", INFINITY, {"a"}),
        ("demote", 1, set()),
        ("stop", INFINITY, set()),
    ],
)
def test_a_failed_demote_does_not_hide_the_failed_start_before_it(task, count, nodes):
    cluster = resources(
        WEB, failures=(Failure("web", task, "a", 7),), fail_counts=(FailCount("web", "a", count),)
    )
    (instances,) = by_resource(cluster)
    assert instances.nodes_with_failed_start == nodes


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
    assert advice.startswith('correct the cause of "AH01276: Cannot serve')
    assert "; or else on node2, check that <Location /server-status> has SetHandler" in advice
    assert advice_for_failed_start(**logged).startswith(
        'correct the cause of "AH01276: Cannot serve'
    )


STOPPED = WEB._replace(role="Stopped", nodes=())
CLEANUP = "crm_resource --cleanup --resource=web --node=a"
EXISTS = Observation("/srv/db exists now", is_gone=True)


def finding(code, *facts):
    (only,) = (entry.finding for entry in found(*facts) if entry.code == code)
    return only


def test_a_cause_that_is_gone_leaves_only_the_cleanup_of_its_node():
    failures = (
        Failure("web", "start", "b", 1),
        Failure("web", "start", "a", 1, observed=(EXISTS,)),
    )
    stopped = finding("RUN044", resources(STOPPED, failures=failures))
    assert stopped.message.endswith("on a, /srv/db exists now")
    assert stopped.fix.title == CLEANUP


UNKNOWN_CAUSES = {
    "a monitor without a reason": (
        Failure("web", "monitor", "a", 7),
        "the cause is not known",
        "grep -F",
    ),
    "only a last line": (
        Failure("web", "start", "a", 1, last_line="no licence"),
        "the cause is not known",
        "grep -F",
    ),
    "an error without a known fix": (
        Failure(
            "web", "start", "a", 1, logged=("too many tariffs",), log="/a.log", by_service=True
        ),
        'correct the cause of "too many tariffs"',
        "tail -n 30 /a.log",
    ),
}


@pytest.mark.parametrize(
    ("failure", "words", "command"), UNKNOWN_CAUSES.values(), ids=UNKNOWN_CAUSES
)
def test_without_a_fix_it_says_so_and_shows_more(failure, words, command):
    stopped = finding("RUN044", resources(STOPPED, failures=(failure,)))
    assert stopped.fix.title.startswith(words)
    assert f"to see more, on a: {command}" in stopped.fix.title
    assert failure.last_line in stopped.message


STANDBYS = {
    "unknown": ((), "it is not known whether"),
    "gone": ((EXISTS,), "/srv/db exists now. To take the node out of standby"),
    "still there": ((Observation("masked", "unmask it", True),), "still there; unmask it; then"),
}


@pytest.mark.parametrize(("observed", "words"), STANDBYS.values(), ids=STANDBYS)
def test_a_standby_names_the_failure_that_has_set_it(observed, words):
    failure = Failure("web", "monitor", "a", 7, observed=observed)
    nodes = (NodeState("a", True, standby=True, standby_on_fail=True),)
    advice = finding("RUN110", resources(STOPPED, failures=(failure,), nodes=nodes)).fix.title
    assert advice.startswith("it was set when the monitor of 'web' failed")
    assert words in advice


AGENT = '<primitive id="disk" class="ocf" provider="pacemaker" type="HealthSMART"/>'
HEALTH = {
    "set by hand": ("", (), "a person or a script has set it"),
    "its agent has left the node": (AGENT, ("b",), "'disk' no longer runs on a"),
    "its agent still runs": (AGENT, ("a",), "'disk' still measures a"),
}


@pytest.mark.parametrize(("primitive", "runs_on", "words"), HEALTH.values(), ids=HEALTH)
def test_a_health_attribute_says_whether_it_is_still_measured(primitive, runs_on, words):
    cib = f"""<cib><configuration><crm_config><cluster_property_set id="o">
      <nvpair id="s" name="node-health-strategy" value="only-green"/></cluster_property_set></crm_config>
      <nodes><node id="1" uname="a"/></nodes><resources>{primitive}</resources><constraints/></configuration>
      <status><node_state id="1" uname="a"><transient_attributes id="1"><instance_attributes id="t">
      <nvpair id="h" name="#health-disk" value="red"/>
      </instance_attributes></transient_attributes></node_state></status></cib>"""
    facts = pacemaker_subject(Source("cib.xml", cib.encode()), "cib", DEFAULT_TARGETS).facts
    cluster = resources(
        WEB._replace(id="disk", nodes=runs_on), nodes=(NodeState("a", True, health="red"),)
    )
    advice = finding("RUN065", cluster, facts.get(Pacemaker), facts.get(PacemakerFile)).fix.title
    assert words in advice
