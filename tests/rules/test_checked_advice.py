"""A finding shows what the node has answered, and gives only the advice that the facts bear out."""

import pytest

from hadoctor.facts.node.cluster import Failure, Observation, Operation, ResourceState
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState, Voter
from hadoctor.finding import Severity

from .test_runtime import RUNNING, found, resources, stack

FAILED = Failure("web", "start", "a", 1)


def finding(code, *facts):
    return next((entry.finding for entry in found(*facts) if entry.code == code), None)


def failed(agent, failure, *others):
    stopped = ResourceState("web", f"ocf:heartbeat:{agent}", "Stopped")
    cluster = resources(stopped, *others, failures=(failure,))
    (reported,) = (entry for entry in found(cluster) if entry.code in ("RUN044", "RUN046"))
    return reported.finding


def test_what_the_node_shows_is_in_the_message_and_replaces_the_advice():
    line = "cannot connect to /var/run/redis/redis.sock: No such file or directory"
    failure = FAILED._replace(logged=(line,))
    plain = failed("redis", failure)
    seen = failed("redis", failure._replace(observed=(Observation("no log", "let it write"),)))
    assert "tmpfiles.d" in plain.fix.title
    assert (seen.message, seen.common) == (f"{plain.message}; no log", plain.common)
    assert seen.fix.title.startswith("let it write; then: crm_resource --cleanup")


def test_a_hanging_action_says_what_it_waits_for():
    action = Operation("web", "start", "a", 30, awaited='"curl x"')
    slow = finding("RUN105", resources(in_transition=True, pending_operations=(action,)))
    assert slow.message.endswith('it waits for "curl x"')
    assert "ps axf" not in slow.fix.title
    action = action._replace(awaited="", observed=(Observation("no log", "let it write"),))
    slow = finding("RUN105", resources(in_transition=True, pending_operations=(action,)))
    assert (slow.message.endswith("; no log"), slow.fix.title) == (True, "let it write")


@pytest.mark.parametrize(
    ("agent", "path", "advice"),
    [
        ("apache", "/etc/nginx/nginx.conf", "is a file of nginx, but the resource runs apache"),
        ("nginx", "/etc/nginx/sites-enabled/shop", "correct line 3"),
        ("nginx", "/etc/shop/nginx.conf", "correct line 3"),
        ("redis", "/etc/valkey/valkey.conf", "correct line 3"),
        ("anything", "/etc/nginx/nginx.conf", "correct line 3"),
    ],
)
def test_a_line_in_the_file_of_another_service_is_not_to_be_corrected(agent, path, advice):
    failure = FAILED._replace(logged=(f"Syntax error on line 3 of {path}",), by_service=True)
    assert advice in failed(agent, failure).fix.title


@pytest.mark.parametrize(("role", "copies"), [("Promoted", True), ("Unpromoted", False)])
def test_only_the_branch_that_holds_is_printed(role, copies):
    reason = "My data may be inconsistent. You have to remove /a/PGSQL.lock file to force start."
    other = ResourceState("web", "ocf:heartbeat:pgsql", role, ("b",))
    advice = failed("pgsql", FAILED._replace(reason=reason), other).fix.title
    assert ("pg_basebackup" in advice, "do not overwrite" in advice) == (copies, not copies)


@pytest.mark.parametrize("state", ["disabled", "masked"])
def test_the_line_that_corosync_rejects_is_the_fix(state):
    error = "parser error: /etc/corosync/uidgid.d/a:3: The '' group is not found in /etc/group"
    unit = Service("corosync", unit_file_state=state, active_state="inactive")
    down = finding("RUN017", stack(conf_error=error), Services((unit,)))
    assert error in down.message
    assert down.fix.title.startswith("correct line 3 of /etc/corosync/uidgid.d/a; ")
    assert ("unmask" in down.fix.title) == (state == "masked")


NO_DEVICE = FenceDevices(("fence-a",), (Coverage("a", ()), Coverage("b", ())))
FAILURE = FenceEvent("b", "reboot", "failed")
CONFIRMED = FenceEvent("b", "off", "success", delegate="a human")


@pytest.mark.parametrize(
    ("events", "devices", "is_named"),
    [
        ((FAILURE,), NO_DEVICE, True),
        ((FAILURE,), FenceDevices(), True),
        ((CONFIRMED, FAILURE), NO_DEVICE, True),
        ((CONFIRMED, FAILURE), FenceDevices(("f",), (Coverage("b", ("f",)),)), None),
        ((FAILURE._replace(status="success"), FAILURE), NO_DEVICE, None),
        ((FAILURE,), NO_DEVICE._replace(coverage=()), False),
        ((FAILURE._replace(delegate="c"),), NO_DEVICE, False),
        ((FAILURE._replace(target="a"),), NO_DEVICE, False),
    ],
)
def test_a_failed_fencing_without_a_device(events, devices, is_named):
    cluster = resources(fencing_enabled=True)
    fencing = finding("RUN056", FenceHistory(events), devices, cluster, RUNNING)
    assert (fencing and "still has no device" in fencing.message) is is_named


@pytest.mark.parametrize(
    ("quorum", "keys", "is_decisive"),
    [
        (QuorumState(False, expected=3, total=1, quorum=2), {}, True),
        (QuorumState(True, expected=3, total=2, quorum=2), {}, False),
        (QuorumState(False, expected=5, total=1, quorum=3), {"quorum.device.votes": "1"}, False),
        (QuorumState(False, expected=5, total=1, quorum=3), {"quorum.device.votes": "2"}, True),
    ],
)
def test_a_vote_that_would_give_quorum_is_an_error_with_a_restart(quorum, keys, is_decisive):
    device = QdeviceState("Net", "Connect failed", "10.0.0.9:5403")
    running = RunningMap({**RUNNING.keys, **keys})
    lost = finding("RUN030", quorum._replace(voters=(Voter(1, 1),)), device, running)
    assert (lost.severity is Severity.ERROR) is is_decisive
    assert lost.fix.title.startswith("restart corosync-qdevice") is is_decisive


@pytest.mark.parametrize(
    ("is_lasting", "advice"),
    [(True, "end nginx (PID 7)"), (False, "on a, stop the process that listens")],
)
def test_the_advice_of_a_look_at_the_node_outranks_that_for_a_need(is_lasting, advice):
    seen = Observation("nginx (PID 7) listens on port 80", "end nginx (PID 7)", is_lasting)
    stopped = ResourceState("web", "ocf:heartbeat:nginx", "Stopped")
    cluster = resources(stopped, failures=(FAILED._replace(observed=(seen,)),))
    port = Need(NeedKind.PORT, "80", problem="is used by nginx", value="*")
    takeovers = Takeovers(node="a", restart_obstacles=(StartObstacle("web", "a", port),))
    assert finding("RUN444", cluster, takeovers).fix.title.startswith(advice)


def test_the_advice_for_an_old_error_stays_the_same_but_has_a_condition():
    failure = FAILED._replace(reason="Failed to access httpd status page.")
    old = failure._replace(observed=(Observation("it is old", is_outdated=True),))
    advice = failed("apache", failure).fix.title
    assert failed("apache", old).fix.title == f"unless that change was the correction, {advice}"
    assert failed("apache", old).data.has_old_error
    assert not failed("apache", failure).data.has_old_error
