"""What the findings about a failed resource say, and in which order."""

import pytest

from hadoctor.facts.node.applications import Need, NeedKind, StartObstacle, Takeovers
from hadoctor.facts.node.cluster import INFINITY, FailCount, Failure
from hadoctor.finding import Severity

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
    reported = found(cluster, Takeovers("a", restarts=(obstacle,)))
    (cause,) = (entry for entry in reported if entry.code == "RUN444")
    assert cause.finding.message == "'web' cannot start on a: /etc/web.env is missing"
    assert cause.severity is Severity.ERROR
