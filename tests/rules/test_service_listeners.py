"""RUN431: only a possible proxy excuses a service that does not listen on its floating IP."""

import pytest

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.finding import Severity
from rules.runtime.run431_service_not_listening import service_not_listening

OWN, OTHER = "10.0.0.101", "10.0.0.102"
STATE = ClusterState(
    "n1", resources=(ResourceState("db", "ocf:heartbeat:redis", "Started", ("n1",)),)
)
WARNING, INFO = [Severity.WARNING], [Severity.INFO]


def service(kind, port, floating=OWN, bound="0.0.0.0"):
    return RunningService(
        kind,
        unit=f"{kind}.service",
        processes=1,
        is_server=kind != "app",
        usual_ports=(port,) if kind == "db" else (),
        listeners=(Listener("tcp", bound, port),),
        addresses=(floating,) if floating else (),
    )


DATABASE, WEB = service("db", 3306, bound="127.0.0.1"), service("web", 8080, bound="127.0.0.1")


def severities(*services, outside=()):
    listeners = tuple(item for one in (*services, *outside) for item in one.listeners)
    running = RunningServices(services, listeners)
    unknown = [Unknown("not read")] * 4
    findings = service_not_listening.check(running, STATE, Requests(), *unknown)
    return [item.severity for item in findings]


@pytest.mark.parametrize(
    ("hidden", "other", "expected"),
    [
        (DATABASE, service("db", 6379), WARNING),
        (DATABASE, service("db", 6379)._replace(unit_state="failed"), WARNING),
        (DATABASE, service("web", 80, OTHER), WARNING),
        (DATABASE, service("app", 8000, None), WARNING),
        (DATABASE, service("web", 80), []),
        (DATABASE, service("web", 80)._replace(unit_state="failed", listeners=()), []),
        (DATABASE, service("app", 8000), []),
        (DATABASE, service("app", 62000)._replace(unit=""), WARNING),
        (DATABASE, service("web", 3306, None, OWN), []),
        (DATABASE, service("shop", 8443)._replace(usual_ports=(8443,)), []),
        (WEB, service("app", 8000), WARNING),
        (WEB, service("web", 80, OTHER), WARNING),
        (WEB, service("web", 80, None), INFO),
        (WEB, service("app", 443), []),
    ],
)
def test_another_resource(hidden, other, expected):
    assert severities(hidden, other) == expected


@pytest.mark.parametrize(
    ("hidden", "port", "expected"),
    [(DATABASE, 25, WARNING), (DATABASE, 6432, WARNING), (DATABASE, 6033, INFO), (WEB, 80, INFO)],
)
def test_a_program_outside_the_cluster(hidden, port, expected):
    assert severities(hidden, outside=[service("app", port)]) == expected
