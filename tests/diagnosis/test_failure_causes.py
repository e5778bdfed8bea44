"""Which finding is the cause of a failed resource, on which nodes, and what it says of the present."""

import pytest

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.harm import outages_first
from hadoctor.diagnosis.services import Service, ServiceOverview, ServiceState
from hadoctor.engine import Cause
from hadoctor.engine.duplicates import best_informed
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.finding import Severity, guided
from hadoctor.thing import node, resources

from .recorded import with_causes
from .test_cause import found


def changed(reported, **fields):
    return reported._replace(finding=reported.finding._replace(**fields))


def failure(*nodes):
    return changed(found("RUN044", *resources("web")), data=FailedOn(nodes))


def need(name):
    lacking = found("RUN444", *resources("web"), node(name), severity=Severity.ERROR)
    return changed(lacking, causes=Condition.RESOURCE_DOWN)


NEEDS = {
    "it has failed only where the need is": ((failure("n2"), need("n2")), None),
    "each node lacks something": ((failure("n1", "n2"), need("n1"), need("n2")), None),
    "it has also failed on another node": ((failure("n1", "n2"), need("n2")), ("n2",)),
}


@pytest.mark.parametrize(("findings", "explained"), NEEDS.values(), ids=NEEDS)
def test_a_need_explains_a_failure_only_on_its_node(findings, explained):
    roots = {cause.finding.code: cause.finding.finding for cause in with_causes(*findings).causes}
    assert "RUN444" in roots
    assert (roots["RUN044"].data.explained_nodes if "RUN044" in roots else None) == explained


@pytest.mark.parametrize(
    ("old_errors", "codes"),
    [
        ((False,), ["RUN044", "RUN444"]),
        ((True,), ["RUN444", "RUN044"]),
        ((True, True), ["RUN444", "RUN044"]),
        ((True, False), ["RUN044", "RUN444"]),
    ],
)
def test_a_present_defect_comes_before_an_error_that_may_be_corrected(old_errors, codes):
    reports = [
        changed(failure(), data=FailedOn(("n2", "n3"), seen_on=name, has_old_error=is_old))
        for name, is_old in zip(("n2", "n3"), old_errors, strict=False)
    ]
    causes = with_causes(best_informed(*reports), need("n1")).causes
    assert [cause.finding.code for cause in causes] == codes


def test_an_error_that_a_need_explains_does_not_keep_an_old_error_in_front():
    reports = [
        changed(failure(), data=FailedOn(("n1", "n2"), seen_on=name, has_old_error=name == "n2"))
        for name in ("n1", "n2")
    ]
    causes = with_causes(best_informed(*reports), need("n1")).causes
    assert [cause.finding.code for cause in causes] == ["RUN444", "RUN044"]


ABSENT = found("RUN029", node("n2"))
ORDERS = {
    "the others may run it": (Cause(ABSENT), ["RUN044", "RUN029"]),
    "they have no quorum": (Cause(ABSENT, (found("RUN002"),)), ["RUN029", "RUN044"]),
    "they wait for its fencing": (Cause(ABSENT, (found("RUN031"),)), ["RUN029", "RUN044"]),
}


@pytest.mark.parametrize(("absence", "codes"), ORDERS.values(), ids=ORDERS)
def test_what_keeps_a_service_down_comes_first(absence, codes):
    overview = ServiceOverview((Service("web", ServiceState.DOWN),))
    ranked = outages_first([absence, Cause(failure("n1"))], overview)
    assert [cause.finding.code for cause in ranked] == codes


def as_seen_on(name, *, is_gone):
    """Returns the failure on both nodes, as one of them reports it."""
    state = "/a exists now" if is_gone else "/a is still missing"
    data = FailedOn(("n1", "n2"), (), name, f"on {name}, {state}" if is_gone else "")
    fix = guided(sh("clear {}", name) if is_gone else f"create /a on {name}")
    message = f"failed; on {name}, {state}"
    return changed(failure(), message=message, common="failed", data=data, fix=fix)


GONE_ON_ONE = (as_seen_on("n1", is_gone=True), as_seen_on("n2", is_gone=False))


@pytest.mark.parametrize("order", [list, reversed])
def test_the_node_that_still_has_the_cause_gives_the_advice(order):
    merged = best_informed(*order(GONE_ON_ONE)).finding
    assert merged.message == "failed; on n2, /a is still missing; on n1, /a exists now"
    assert merged.fix.title == "create /a on n2"


def test_each_node_whose_cause_is_gone_gets_its_cleanup():
    merged = best_informed(as_seen_on("n1", is_gone=True), as_seen_on("n2", is_gone=True))
    assert merged.finding.fix.title == "clear n1 && clear n2"


def test_beside_the_need_of_one_node_the_failure_speaks_of_the_other():
    causes = with_causes(best_informed(*GONE_ON_ONE), need("n2")).causes
    (failed,) = (cause.finding.finding for cause in causes if cause.finding.code == "RUN044")
    assert (failed.message, failed.fix.title) == ("failed; on n1, /a exists now", "clear n1")
