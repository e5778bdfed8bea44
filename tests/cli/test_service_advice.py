"""The report about a service has the evidence of the right node, the cure, and a next step that helps."""

import io
import json
import shutil

import pytest

from hadoctor.defect import AwaitsRecovery, Intent
from hadoctor.diagnosis.next_command import Prerequisite, next_command, step_for_a_person
from hadoctor.diagnosis.run import KnownRemedy
from hadoctor.engine import Cause
from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure
from hadoctor.facts.node.instances import INFINITY
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.finding import guided
from hadoctor.phrase import FIX_COMMAND
from hadoctor.report.diagnosis import render_diagnosis
from hadoctor.report.short_report import short_report
from tests.cli.test_one_verdict import STATE, Case, diagnosed, without_the_scheduler
from tests.diagnosis.test_cause import found
from tests.report.html.pages import FIXTURES

__all__ = ["without_the_scheduler"]
SERVICES = FIXTURES / "services"
CIB = """<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<clone id="dbs"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>
<nvpair id="n" name="notify" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
<meta_attributes id="d"><nvpair id="i" name="interleave" value="true"/></meta_attributes></primitive></clone>
<primitive id="other" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="o"><nvpair id="c" name="clone-max" value="2"/></meta_attributes></primitive>
</resources><constraints/></configuration><status/></cib>"""
LAST_START = """<status><node_state id="2" uname="n2"><lrm><lrm_resources><lrm_resource id="db">
<lrm_rsc_op id="db_last_0" operation="start" rc-code="0" last-rc-change="{}" exec-time="30000"/>
</lrm_resource></lrm_resources></lrm></node_state></status>"""


@pytest.fixture
def database(cli, tmp_path):
    """Returns the report for the roles and promotion scores of n1 and n2."""

    def report(roles, scores, *options, managed=True, started_ago=None):
        names = ("n1", "n2")
        state = {
            "dc": "n1",
            "nodes": [{"name": name, "id": name[1], "online": True} for name in names],
            "resources": [
                {
                    "id": "db",
                    "agent": "ocf:heartbeat:pgsqlms",
                    "role": role,
                    "nodes": [name],
                    "managed": managed,
                }
                for name, role in zip(names, roles.split(), strict=False)
            ],
            "attributes": [
                {"node": name, "name": "master-db", "value": score}
                for name, score in zip(names, scores.split(), strict=False)
            ],
        }
        saved = json.loads((SERVICES / "address-left-behind/n1.json").read_text())
        cib = CIB
        if started_ago is not None:
            cib = CIB.replace("<status/>", LAST_START.format(int(saved["taken"] - started_ago)))
        saved["texts"]["cib.xml"]["text"], saved["facts"]["ClusterState"] = cib, state
        (path := tmp_path / "n1.json").write_text(json.dumps(saved))
        return cli(f"diagnose {path} {' '.join(options)}").out

    return report


@pytest.mark.parametrize(
    ("roles", "scores", "is_a_choice"),
    [
        ("Unpromoted Unpromoted", "", True),
        ("Unpromoted Unpromoted", "-1 -1000", True),
        ("Unpromoted Unpromoted", "1001 -1000", False),
        ("Unpromoted", "-1000", False),
    ],
)
def test_a_person_chooses_the_copy_unless_it_may_be_stale(database, roles, scores, is_a_choice):
    report = database(roles, scores, "-v")
    assert "RUN104" in report
    assert ("--name=master-db --update=1001" in report) is is_a_choice


def test_only_the_warnings_about_the_resource_in_trouble_are_unfolded(database):
    report = database("Promoted Unpromoted", "1001 -1000")
    assert "fix: move it to 'dbs'" in report
    assert "clone-max" not in report


@pytest.mark.parametrize(("score", "is_unfit"), [("-1", True), ("1000", False)])
def test_a_database_without_a_fit_replica_is_not_healthy(database, score, is_unfit):
    state = "Promoted Unpromoted", f"1001 {score}"
    assert ("warning RUN440" in database(*state)) is is_unfit
    verdict = database(*state, "--ignore RUN,RES,FEN,OPS,PCM", "--format json")
    assert ("no replica of 'db' can take over" in verdict) is is_unfit


@pytest.mark.parametrize(("started_ago", "is_new"), [(35, True), (300, False), (-3600, False)])
def test_a_replica_that_has_just_started_gets_time_to_connect(database, started_ago, is_new):
    report = database("Promoted Unpromoted", "1001 -1000", "-v", started_ago=started_ago)
    assert ("has just started" in " ".join(report.split())) is is_new
    assert ("warning RUN440" in report) is not is_new


@pytest.mark.parametrize("managed", [True, False])
def test_the_recorded_primary_of_an_unmanaged_database_is_not_trusted(database, managed):
    report = " ".join(database("Promoted Unpromoted", "1001 -1", "-v", managed=managed).split())
    assert ("keep 'db' promoted on n1" in report) is managed
    assert ("check whether n1 is still the primary" in report) is not managed


@pytest.mark.parametrize(
    ("meta", "is_reported"),
    [("promotable=true", True), ("promotable=true notify=true", False), ("clone-max=2", False)],
)
def test_a_replicated_redis_needs_notifications(cli, tmp_path, meta, is_reported):
    path = tmp_path / "cluster.crm"
    path.write_text(f"primitive cache ocf:heartbeat:redis\nclone caches cache meta {meta}\n")
    assert ("warning RES160" in cli(f"check {path}").out) is is_reported


def test_the_quote_is_from_the_node_of_the_failure(cli):
    folder = SERVICES / "log-of-the-wrong-node"
    both, other = cli(f"diagnose {folder}").out, cli(f"diagnose {folder}/n1.json").out
    assert "/var/log/nginx/error.log" in both
    assert "cannot access" not in both + other


def test_an_address_on_a_node_without_pacemaker(cli):
    report = cli(f"diagnose {SERVICES}/address-left-behind").out
    assert "error RUN007 on n1: n1 and n2 both have the address 10.0.0.101" in report
    assert "on n1:\n  ip addr del 10.0.0.101/24 dev eth0\n" in report
    assert "on n2, so that clients find it: crm_resource --force-check -r vip" in " ".join(
        report.split()
    )
    assert "services might also be running on n1" in report


@pytest.mark.parametrize(
    ("old", "new"), [('10.0.0.101\\", ', '10.0.0.7\\", '), ("1798889000", "1798889100")]
)
def test_an_address_is_only_removed_if_the_other_node_has_it_then(cli, tmp_path, old, new):
    folder = shutil.copytree(SERVICES / "address-left-behind", tmp_path / "facts")
    (folder / "n2.json").write_text((folder / "n2.json").read_text().replace(old, new))
    assert "ip addr del" not in cli(f"diagnose {folder}").out


def failed_on_n2(view, **remedy):
    state = STATE._replace(
        failures=(Failure("nginx", "start", "n2", 1, "error"),),
        fail_counts=(FailCount("nginx", "n2", INFINITY),),
    )
    diagnosis = diagnosed(Case(view=view), state)
    root = diagnosis.report.causes[0].finding
    cures = frozenset({(root.code, root.finding.about)})
    remedies = (KnownRemedy("repair it", cures, True, **remedy),) if remedy else ()
    return diagnosis._replace(remedies=remedies, has_looked_for_remedies=True)


def test_a_live_node_gives_the_advice_of_its_saved_facts():
    live, saved = failed_on_n2("on n2", is_cleanup=True), failed_on_n2("all")
    fixes = [short_report(one).causes[0].shown.reported.finding.fix for one in (live, saved)]
    assert fixes[0] == fixes[1]


@pytest.mark.parametrize(
    ("view", "remedy", "after_fix", "step"),
    [
        ("on n2", {"is_cleanup": False}, False, (FIX_COMMAND, "", "")),
        ("on n2", {"is_cleanup": True}, False, (FIX_COMMAND, "", Prerequisite.CORRECTION)),
        ("on n2", {"is_cleanup": True}, True, ("hadoctor diagnose", "", Prerequisite.CORRECTION)),
        ("on n2", {}, False, ("hadoctor rule RUN444", "", "")),
        ("on n1", {}, False, ("hadoctor diagnose", "n2", "which has the service's log")),
    ],
)
def test_the_repair_is_only_named_if_it_has_an_offer(view, remedy, after_fix, step):
    found = next_command(failed_on_n2(view, **remedy), after_fix=after_fix)
    assert (found.command, found.node, found.prerequisite or found.purpose) == step


@pytest.mark.parametrize(
    ("unwatched", "after_fix", "command"),
    [
        (True, False, FIX_COMMAND),
        (True, True, "hadoctor diagnose"),
        (False, False, "hadoctor rule RUN444"),
    ],
)
def test_the_repair_is_named_if_maintenance_keeps_a_fault(unwatched, after_fix, command):
    diagnosis, state = failed_on_n2("on n2"), found("PCM004")
    intents = (Intent("id", "maintenance", unwatched),)
    cause = Cause(state._replace(finding=state.finding._replace(intents=intents)))
    report = diagnosis.report._replace(causes=(*diagnosis.report.causes, cause))
    assert next_command(diagnosis._replace(report=report), after_fix=after_fix).command == command


def test_nothing_is_corrected_by_hand_if_the_end_of_maintenance_is_the_cure():
    diagnosis, state = failed_on_n2("on n2"), found("PCM004")
    root = diagnosis.report.causes[0].finding
    gone = root._replace(finding=root.finding._replace(data=AwaitsRecovery(), about=()))
    intents = (Intent("id", "maintenance", unwatched=True),)
    maintenance = state._replace(finding=state.finding._replace(intents=intents))
    report = diagnosis.report._replace(causes=(Cause(gone), Cause(maintenance)))
    assert step_for_a_person(diagnosis._replace(report=report))[:3] == (FIX_COMMAND, "", "")


def test_a_symptom_leads_to_the_node_that_ssh_does_not_reach():
    diagnosis = diagnosed(Case(view="n2 unreachable"))
    report = diagnosis.report._replace(causes=(Cause(found("RUN013")),))
    assert next_command(diagnosis._replace(report=report))[:3] == ("hadoctor diagnose", "n2", "")


def test_the_repair_of_a_suspect_is_selected():
    diagnosis, suspect = failed_on_n2("on n2"), Cause(found("RES160"), is_suspect=True)
    report = diagnosis.report._replace(causes=(*diagnosis.report.causes, suspect))
    remedy = KnownRemedy("set notify=true", frozenset({("RES160", ())}), True)
    step = next_command(diagnosis._replace(report=report, remedies=(remedy,)))
    assert step.command == f"{FIX_COMMAND} --select RES160"


def test_a_script_that_has_repaired_nothing_is_not_sent_back_to_the_diagnosis():
    diagnosis = failed_on_n2("on n2", is_cleanup=True)
    assert next_command(diagnosis).command == FIX_COMMAND
    assert next_command(diagnosis, after_fix=True, is_stuck=True).command == "hadoctor rule RUN444"


@pytest.mark.parametrize(("view", "has_cleanup"), [("on n2", False), ("all", True)])
def test_on_a_live_node_the_cleanup_is_left_to_the_run_that_predicts_it(view, has_cleanup):
    render_diagnosis(failed_on_n2(view), screen := io.StringIO())
    assert ("--cleanup" in screen.getvalue()) is has_cleanup
    assert screen.getvalue().endswith(f"  {FIX_COMMAND}\n") is not has_cleanup


@pytest.mark.parametrize("is_member", [True, False])
def test_a_person_is_sent_to_a_node_without_ssh_only_if_the_cluster_sees_it(is_member, monkeypatch):
    diagnosis = diagnosed(Case(view="n2 unreachable"))
    silent = tuple(
        host._replace(kind=ConnectionFailure.OFF) for host in diagnosis.snapshots.unreachable
    )
    symptom = found("RUN013")
    symptom = symptom._replace(finding=symptom.finding._replace(fix=guided("check the firewalls")))
    diagnosis = diagnosis._replace(
        report=diagnosis.report._replace(causes=(Cause(symptom),)),
        snapshots=diagnosis.snapshots._replace(unreachable=silent),
        has_looked_for_remedies=True,
    )
    monkeypatch.setattr(ClusterState, "online_names", {"n1", "n2"} if is_member else {"n1"})
    assert (step_for_a_person(diagnosis).label == "next, on n2") is is_member
