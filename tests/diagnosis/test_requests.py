"""A refused request breaks an invariant, comes first, and keeps `--wait` from succeeding."""

import json

import pytest

from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.wait_conditions import unchecked_parts, unmet_conditions
from hadoctor.engine.config import FOUND_ABOVE_CWD, Config
from hadoctor.engine.site_rules import load_site_rules
from hadoctor.facts.invariants import Invariant, Status
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests, regressions
from hadoctor.facts.serialize import dump
from hadoctor.model.pacemaker.services import read_catalogue, set_site_services
from hadoctor.report.cluster_state import describe_state
from hadoctor.report.services import describe_services
from tests.diagnosis.recorded import FOLDER, diagnosed

ANSWERED, REFUSED, NOT_TRIED = Outcome
BEFORE = FOLDER.parent / "demo" / "before"
GET = RequestResult("nginx", ANSWERED, "", "n1", "10.10.0.101", sender="n1", port=80, status=200)
COMMAND = RequestResult("nginx", ANSWERED, "", "n1", "10.10.0.101", True, sender="n1")
SITE = '[a]\nresources = ["nginx"]\nrequest = ["ask", "{address}"]'


@pytest.fixture(autouse=True)
def _no_site_services():
    yield
    set_site_services(())


def cluster(first=None, second=(), change=lambda facts: None):
    """Returns the diagnosis of two nodes with these results; None stands for a run without requests."""
    nodes = {name: json.loads((BEFORE / f"{name}.json").read_text()) for name in ("n1", "n2")}
    for node, results in zip(nodes.values(), (first, second), strict=True):
        node["facts"].pop("Readiness", None)
        node["facts"].pop("Requests", None)
        if first is not None:
            node["facts"]["Requests"] = dump(Requests(tuple(results)))
        change(node["facts"])
    return diagnosed(nodes)


def missing(diagnosis):
    unmet = unmet_conditions(diagnosis, 1000)
    return [item.was_checked for item in unmet if item.condition == "requests"]


def outcome(result, kind):
    return result._replace(outcome=kind, text="why")


@pytest.mark.parametrize(
    ("first", "second", "status", "unmet"),
    [
        (None, (), Status.OFF, []),
        ([GET], [], Status.HOLDS, []),
        ([outcome(GET, REFUSED)], [], Status.BROKEN, [True]),
        ([outcome(GET, NOT_TRIED)], [], Status.OFF, []),
        ([COMMAND], [outcome(COMMAND, REFUSED)], Status.BROKEN, [True]),
        ([COMMAND], [outcome(COMMAND, NOT_TRIED)], Status.HOLDS, []),
        ([outcome(COMMAND, NOT_TRIED)], [], Status.NOT_SEEN, [False]),
        (
            [COMMAND],
            [outcome(COMMAND, REFUSED)._replace(node="n2", is_standby=True)],
            Status.BROKEN,
            [True],
        ),
        (
            [COMMAND],
            [outcome(COMMAND, NOT_TRIED)._replace(node="n2", is_standby=True)],
            Status.HOLDS,
            [],
        ),
    ],
)
def test_the_invariant_and_the_wait_agree(first, second, status, unmet):
    diagnosis = cluster(first, second)
    assert diagnosis.report.health.status(Invariant.REQUESTS) is status
    assert missing(diagnosis) == unmet
    assert ("RUN435" in [item.code for item in diagnosis.report.findings]) == (
        status is Status.BROKEN
    )


def test_the_wait_needs_a_result_for_each_request_of_the_site():
    set_site_services(read_catalogue(SITE))
    assert missing(cluster()) == [False]
    assert missing(cluster([COMMAND])) == []


@pytest.mark.parametrize(("agent", "is_named"), [("nginx", False), ("ngnix", True)])
def test_the_wait_names_a_request_that_fits_no_resource(agent, is_named):
    text = SITE.replace('resources = ["nginx"]', f'agents = ["{agent}"]\nunits = ["{agent}"]')
    set_site_services(read_catalogue(text))
    assert any("[a]" in part for part in unchecked_parts(cluster([COMMAND]).snapshots)) == is_named


@pytest.mark.parametrize(
    ("text", "is_trusted", "unmet"),
    [(SITE, False, [False]), (SITE[:-1], True, [False]), ('[a]\nunits = ["a"]', False, [])],
)
def test_the_wait_fails_if_a_request_was_not_loaded(tmp_path, text, is_trusted, unmet):
    (tmp_path / "services.toml").write_text(text)
    (tmp_path / "hadoctor.toml").write_text("")
    config = Config(str(tmp_path / "hadoctor.toml"), rules=(str(tmp_path),))
    errors = load_site_rules(config if is_trusted else config._replace(origin=FOUND_ABOVE_CWD))
    diagnosis = cluster([GET])
    report = diagnosis.report._replace(inputs=(*diagnosis.report.inputs, *errors))
    assert missing(diagnosis._replace(report=report)) == unmet


def test_a_refusal_comes_before_a_standby_and_only_once():
    def on_standby(facts):
        facts["ClusterState"]["nodes"][1]["standby"] = True

    refused = outcome(COMMAND, REFUSED)
    diagnosis = cluster([refused], [refused._replace(text="other", sender="n2")], on_standby)
    codes = [cause.finding.code for cause in diagnosis.report.causes]
    assert codes[0] == "RUN435"
    assert codes.count("RUN435") == 1
    assert describe_services(service_overview(diagnosis.snapshots)).startswith(
        "nginx refuses clients on n1"
    )


def test_the_log_of_the_service_explains_a_refusal():
    def with_log(facts):
        service = {"resource": "nginx", "logged": ["no live upstreams"], "log": "error.log"}
        facts["RunningServices"] = {"services": [service] if facts["Requests"]["results"] else []}

    first, *_ = cluster([outcome(GET, REFUSED)], change=with_log).report.causes
    assert [item.code for item in first.findings] == ["RUN434", "RUN435"]


def test_healthy_only_names_requests_that_were_answered():
    def state(*results):
        return describe_state(*(member.facts for member in cluster([], results).snapshots.members))

    assert state(GET).endswith("1 service passed a health check from a node")
    assert "request" not in state(outcome(GET, NOT_TRIED))


def moved(**changes):
    return GET._replace(node="n2", **changes)


@pytest.mark.parametrize(
    ("before", "after", "certainties"),
    [
        (GET, moved(), []),
        (GET, moved(address="10.10.0.2"), []),
        (GET, moved(status=404), [True]),
        (GET, moved(status=302), [True]),
        (GET._replace(status=404), moved(status=404), []),
        (GET._replace(status=404), moved(status=403), [True]),
        (GET._replace(status=404), moved(), []),
        (GET, moved(outcome=REFUSED), [True]),
        (outcome(GET, REFUSED), moved(outcome=REFUSED), []),
        (outcome(GET, NOT_TRIED), moved(outcome=REFUSED), [True]),
        (GET, moved(certificate_defects=("is not trusted",)), [True]),
        (GET._replace(certificate_defects=("a",)), moved(certificate_defects=("a",)), []),
        (GET._replace(certificate_defects=("a",)), moved(), []),
        (GET, moved(outcome=NOT_TRIED, port=0), [False]),
        (GET, moved(port=443), [False]),
        (COMMAND, outcome(COMMAND, NOT_TRIED), [False]),
        (COMMAND._replace(is_standby=True), outcome(COMMAND, REFUSED), [True]),
    ],
)
def test_what_is_worse_than_before(before, after, certainties):
    worse = regressions(Requests((before,)), Requests((after,)))
    assert [item.is_certain for item in worse] == certainties
