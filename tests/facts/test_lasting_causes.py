"""Only the present state of a node shows that the cause of a failure is still there."""

import pytest

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState, Failure, Observation
from hadoctor.facts.node.lasting_causes import cause_is_gone, lasting_cause
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness

FAILED = Failure("web:0", "start", "n1", 1, logged=("cannot run /opt/web/bin/web.",))
TYPO = Need(NeedKind.TEST, "nginx -t", problem="fails", prevents_start=True, lines=("bad",))
PROGRAM = Need(NeedKind.PROGRAM, "/opt/web/bin/web", problem="is missing")
DEVICE = Need(NeedKind.DEVICE, "/dev/vg0/a", problem="is missing")
MASKED = Observation("its unit is masked", is_lasting=True)


@pytest.mark.parametrize(
    ("failure", "needs", "cause"),
    [
        (FAILED, (), None),
        (FAILED._replace(observed=(MASKED,)), (), "its unit is masked"),
        (FAILED._replace(observed=(MASKED._replace(is_lasting=False),)), (), None),
        (FAILED._replace(observed=(MASKED,), resource="db"), (), None),
        (FAILED, (TYPO,), "its configuration test fails: bad"),
        (FAILED, (TYPO._replace(prevents_start=False),), None),
        (FAILED, (PROGRAM,), "the program /opt/web/bin/web is missing"),
        (FAILED, (PROGRAM._replace(problem=""),), None),
        (FAILED, (PROGRAM._replace(name="/opt/web/bin"),), None),
        (FAILED, (PROGRAM._replace(kind=NeedKind.SERVER),), None),
        (
            FAILED._replace(reason="Couldn't find device [/dev/vg0/a]."),
            (DEVICE,),
            "the device /dev/vg0/a is missing",
        ),
        (FAILED, (DEVICE,), None),
        (FAILED._replace(node="n2"), (PROGRAM,), None),
    ],
)
def test_the_cause_counts_only_if_it_is_seen_now(failure, needs, cause):
    facts = {
        ClusterState: ClusterState("n1", failures=(failure,)),
        Readiness: Readiness("n1", {"web": needs}),
    }
    assert lasting_cause(Facts(facts), "web") == lasting_cause(facts, "web") == cause


def test_unknown_facts_show_no_cause():
    assert lasting_cause({ClusterState: Unknown("no answer")}, "web") is None
    assert not cause_is_gone({ClusterState: Unknown("no answer")}, "web")


GONE = Observation("/srv/db exists now", is_gone=True)
CORRECTED = FAILED._replace(observed=(GONE,))
STATES = {
    "what the error names is in order": ((CORRECTED,), (), True),
    "it has also failed on a node that was not asked": (
        (FAILED._replace(node="n2"), CORRECTED),
        (),
        True,
    ),
    "nothing was checked again": ((FAILED,), (), False),
    "another resource": ((CORRECTED._replace(resource="db"),), (), False),
    "another cause is there": ((CORRECTED,), (TYPO,), False),
    "a process is left": ((FAILED._replace(observed=(GONE, Observation("left"))),), (), False),
    "its stop has failed too": ((CORRECTED, FAILED._replace(task="stop")), (), False),
}


@pytest.mark.parametrize(("failures", "needs", "is_gone"), STATES.values(), ids=STATES)
def test_a_cause_is_gone_only_if_that_was_seen(failures, needs, is_gone):
    facts = {
        ClusterState: ClusterState("n1", failures=failures),
        Readiness: Readiness("n1", {"web": needs}),
    }
    assert cause_is_gone(facts, "web") is is_gone
