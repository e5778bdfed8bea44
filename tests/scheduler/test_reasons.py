"""The rules, the verdict and the HTML report give the same reason for a stopped resource. The states
come from the real scheduler and crm_mon."""

import pytest

from hadoctor.facts.reasons import Kind
from hadoctor.facts.stopped import Explanation
from hadoctor.probe.pacemaker import read_cluster
from hadoctor.probe.reply import reply
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.drill.test_preview import cluster
from tests.page.pages import html, parsed, words
from tests.rules.test_runtime import found
from tests.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.verdict.clusters import DATABASE, judged

BASE = """node 1: alice utilization cpu=2 attributes site=east
node 2: bob utilization cpu=1 attributes site=west
property stonith-enabled=false cluster-infrastructure=corosync {}
primitive web Dummy utilization cpu=2
"""


def case(name, kinds, text, properties=""):
    return pytest.param(BASE.format(properties) + text.replace("; ", "\n") + "\n", kinds, id=name)


REVIEWED = [
    case("opt-in", [Kind.OPT_IN], "", "symmetric-cluster=false"),
    case(
        "utilization",
        [Kind.CAPACITY],
        "primitive big Dummy utilization cpu=2 meta priority=9",
        "placement-strategy=utilization",
    ),
    case(
        "clone-min",
        [Kind.CLONE_MIN],
        "primitive a Dummy; clone c a meta clone-min=3; order o c web",
    ),
]
OTHERS = [
    case(
        "only the rule that is true",
        [Kind.BAN],
        "location false web rule -inf: site eq north; location true web rule -inf: defined site",
    ),
    case("pattern", [Kind.BAN], "location l /^w/ rule -inf: defined site"),
    case("negative score", [Kind.BAN] * 2, "location a web -5: alice; location b web -inf: BOB"),
    case(
        "apart",
        [Kind.APART],
        "primitive a Dummy; clone c a; colocation x -inf: web c",
    ),
    case(
        "tied",
        [Kind.BAN, Kind.TIED],
        "primitive a Dummy; location l a -inf: bob; location m web -inf: alice; colocation x inf: web a",
    ),
]


def settled(text):
    pacemaker, cib = cluster(text)
    with Scheduler(60) as scheduler:
        status = scheduler._status(settle(scheduler, cib).cib)
    return pacemaker, read_cluster(reply("crm_mon", status.decode()))._replace(quorate=True)


def reported(code, pacemaker, state):
    (why,) = [one.finding.why for one in found(state, pacemaker) if one.code == code]
    return why


@pytest.mark.parametrize(("text", "kinds"), REVIEWED + OTHERS)
def test_a_stopped_resource(text, kinds):
    pacemaker, state = settled(text)
    reasons = Explanation(pacemaker, state).why("web")
    assert [one.kind for one in reasons] == kinds
    assert "false" not in [one.by for one in reasons]
    assert dict(judged(text).never)["web"] == reported("RUN048", pacemaker, state)


@pytest.mark.parametrize(("text", "kinds"), REVIEWED)
def test_the_html_report(text, kinds, tmp_path):
    (tmp_path / "a.crm").write_text(text)
    assert reported("RUN048", *settled(text)) in words(parsed(html("check", tmp_path / "a.crm")))


def test_nothing_is_promoted():
    text = BASE.format("") + DATABASE + "location l dbs rule role=Master -inf: defined site\n"
    why = reported("RUN104", *settled(text))
    assert why == "'l' forbids promoting it on alice, bob because of the node attribute 'site'"
    assert dict(judged(text).never)["db"] == f"nothing is promoted: {why}"


def test_none_of_the_alternatives_runs():
    text = BASE.format("") + "order o Mandatory: [ a b ] web\n"
    text += (
        "primitive a Dummy meta target-role=Stopped\nprimitive b Dummy meta target-role=Stopped\n"
    )
    assert dict(judged(text).never)["web"] == "'o' starts it after 'a', which is down"


def test_it_waits_for_a_stopped_resource():
    text = BASE.format("") + "primitive a Dummy meta target-role=Stopped\norder o a web\n"
    why = dict(judged(text).never)["web"]
    assert why == "'o' starts it after 'a', which is down"
    assert reported("RUN108", *settled(text)) == f"web: {why}"


@pytest.mark.parametrize(
    "text",
    [
        "location a web -5: alice; location b web 9: alice; location c web -inf: bob",
        "location l web rule -inf: site eq north",
        "primitive a Dummy meta target-role=Stopped; order o a:stop web:start",
        "primitive a Dummy meta target-role=Stopped; primitive b Dummy;"
        " order o Mandatory: [ a b ] web",
        "primitive a Dummy; location l a -inf: alice; location m web -inf: bob;"
        " colocation x 50: web a",
    ],
)
def test_no_reason_for_a_resource_that_the_scheduler_starts(text):
    pacemaker, state = settled(BASE.format("") + text.replace("; ", "\n") + "\n")
    (web,) = [one for one in state.resources if one.id == "web"]
    assert web.nodes
    others = [one for one in state.resources if one is not web]
    before = state._replace(resources=(web._replace(nodes=(), role="Stopped"), *others))
    assert Explanation(pacemaker, before).why("web") == ()
