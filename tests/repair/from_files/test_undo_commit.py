"""The undo of a commit is a change of its own, with a prediction and the same invariants."""

from contextlib import nullcontext

import pytest

from hadoctor.facts.node.cluster import ClusterState, FailCount, ResourceState
from hadoctor.facts.node.instances import stopped_resources
from hadoctor.repair import undo_commit
from hadoctor.repair.gate import end_of_maintenance, later_harm
from hadoctor.repair.observe.supervised_processes import SupervisedProcess
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.undo import UndoRun, UndoState
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.report.undo import undo_ending
from hadoctor.util.formats import TEMPORARY_STOP
from tests.model.versions.building import value_of
from tests.repair.decisions.fakes import OUTAGE, FakeOperator
from tests.repair.fake_cluster import Resource
from tests.repair.gate.scripted_scheduler import after_maintenance, react
from tests.repair.tables import table

from .command import apply, write_files
from .site import EDIT, MAINTENANCE, OTHER_EDIT, RECORD, SECRET, STANDBY, WITHOUT_WEB, SiteAgents

NEW = "primitive extra ocf:heartbeat:Dummy op monitor interval=30s"


@pytest.fixture
def changed(make_site):
    """Returns a cluster to which a saved plan has applied one edit."""

    def make(edit, before="", script=()):
        site = make_site(before, script=script)
        write_files(edit)
        apply(site, "--all --dry-run --output plan=saved.json")
        assert apply(site, "--all --approve saved.json").code == 0
        site.commits.clear()
        return site

    return make


def undo(site, *answers):
    """Without `answers`, this is an undo with --yes."""
    sessions = SiteAgents(site, site.access._replace(routes={"n1": None}))
    operator = FakeOperator(*answers)
    run = UndoRun(sessions, None, operator, site.operations, ask=bool(answers))
    return run.undo(site.journal.entries()[0].identity)


@table(
    "edit",
    {
        "a timeout": EDIT,
        "a removal": WITHOUT_WEB,
        "a password": f"{SECRET} => Xyzzy9q",
        "a renamed fence device": "primitive power => primitive ipmi",
    },
)
def test_the_configuration_is_as_before(changed, edit):
    site = changed(edit)
    assert undo(site, True).succeeded
    assert (site.has(), site.journal.entries()[0].state) == (True, EntryState.UNDONE)
    assert SECRET not in repr((site.calls, site.logged))
    assert (undo(site).state, len(site.commits)) == (UndoState.ALREADY_UNDONE, 1)


def test_a_new_resource_is_stopped_before_it_leaves_again(changed):
    site = changed(NEW)
    assert undo(site, True).succeeded
    assert ([TEMPORARY_STOP in text for text in site.commits], site.has()) == ([True, False], True)


@table("later", {"an edit": OTHER_EDIT, "a standby": STANDBY, "maintenance": MAINTENANCE})
def test_what_has_happened_since_stays(changed, later):
    site = changed(EDIT)
    site.load(EDIT, later, RECORD)
    assert undo(site).succeeded
    assert (site.has(later), value_of(site.pacemaker, "last-lrm-refresh")) == (True, "2")


@table(
    "edit, later",
    {
        "the same value has changed": (EDIT, "45s => 50s"),
        "a removal in maintenance": (NEW, MAINTENANCE),
    },
)
def test_the_refusals(changed, edit, later):
    site = changed(edit)
    site.load(edit, later)
    with pytest.raises(RefusedError):
        undo(site, True)
    assert site.commits == []


def test_a_change_that_somebody_has_reverted_needs_no_undo(changed):
    site = changed(EDIT)
    site.load()
    assert (undo(site).state, site.commits) == (UndoState.ALREADY_UNDONE, [])


def test_a_no_changes_nothing(changed):
    site = changed(EDIT)
    assert (undo(site, False).state, site.commits) == (UndoState.DECLINED, [])


@table(
    "event, is_undone",
    {
        "a record": (lambda site: site.load(EDIT, RECORD), True),
        "an edit": (lambda site: site.load(EDIT, OTHER_EDIT), False),
        "other effects": (lambda site: site.on("2", attributes={"attraction": "1"}), False),
    },
)
def test_after_the_yes_the_cluster_is_read_again(changed, event, is_undone):
    move = Resource("app", "2", "ocf:pacemaker:Dummy")
    site = changed(
        EDIT, script=[react(lambda cib: b"attraction" in cib and b"45s" not in cib, move)]
    )
    if is_undone:
        assert undo(site, lambda: event(site) or True).succeeded
    else:
        with pytest.raises(RefusedError):
            undo(site, lambda: event(site) or True)
    assert len(site.commits) == is_undone


@table(
    "edit",
    {"it ends a standby": STANDBY, "it removes an attribute": "node 2: n2 += attributes site=a"},
)
def test_what_only_a_person_may_undo(changed, edit):
    site = changed(edit)
    with pytest.raises(RefusedError):
        undo(site)
    assert site.has(edit)
    assert (undo(site, True).succeeded, site.has()) == (True, True)


DISK = "primitive {} ocf:heartbeat:Filesystem params device={} directory=/{} fstype=ext4"


@table("device, needs_person", {"the old disk": ("/dev/sdb", True), "another": ("/dev/sdd", False)})
def test_an_error_that_only_the_undo_and_a_later_change_have_together(
    make_site, device, needs_person
):
    first = DISK.format("a", "/dev/sdb", "a")
    site = make_site(first)
    write_files(first, "/dev/sdb => /dev/sdc")
    apply(site, "--all --dry-run --output plan=saved.json")
    assert apply(site, "--all --approve saved.json").code == 0
    site.load(first, "/dev/sdb => /dev/sdc", DISK.format("b", device, "b"))
    with pytest.raises(RefusedError, match="RES035") if needs_person else nullcontext():
        assert undo(site).succeeded


@table("fail_count, expected", {"a failed start": (1000000, ("web",)), "no failure": (0, ())})
def test_what_its_failures_keep_down_is_named(changed, monkeypatch, fail_count, expected):
    down = ResourceState("web", "ocf:heartbeat:Delay", "Stopped")
    state = ClusterState("n1", resources=(down,), fail_counts=(FailCount("web", "n1", fail_count),))
    monkeypatch.setattr(undo_commit, "stopped_resources", lambda _: stopped_resources(state))
    outcome = undo(changed(EDIT), True)
    ending = undo_ending(outcome, (), (), diagnose_command="look", fix_command="fix")
    assert outcome.failed_services == expected
    assert [step.commands for step in ending.steps] == [("fix",)] * len(expected)


def test_an_undo_that_does_harm_is_reported_and_stays(changed):
    site = changed(EDIT)
    site.before("patch", lambda: site.losses.append(OUTAGE))
    outcome = undo(site)
    assert (outcome.state, outcome.succeeded, site.has()) == (UndoState.UNDONE, False, True)


def test_an_effect_that_waits_for_the_end_of_maintenance_is_reported(changed):
    def is_reverted(cib):
        return b"45s" not in cib and b"50s" in cib and after_maintenance(cib)

    site = changed(EDIT, script=[react(is_reverted, "restart app n1")])
    site.load(EDIT, OTHER_EDIT, MAINTENANCE)
    assert [action.resource for action in undo(site, True).postponed] == ["app"]


@table("later, is_refused", {"no later change": ("", False), "a later change": (OTHER_EDIT, True)})
def test_a_configuration_that_the_cluster_never_had_must_keep_its_failover(
    changed, monkeypatch, later, is_refused
):
    site = changed(EDIT)
    site.load(EDIT, later)
    monkeypatch.setattr(later_harm, "broken_failovers", lambda *_: ("n1",))
    with pytest.raises(RefusedError) if is_refused else nullcontext():
        undo(site)
    assert len(site.commits) == (not is_refused)


@pytest.mark.parametrize("is_in_unit", [True, False])
def test_an_undo_keeps_maintenance_over_a_service_in_its_own_unit(changed, is_in_unit, monkeypatch):
    site = changed(MAINTENANCE)
    found = [SupervisedProcess("web", 70, 0.0, "web.service", is_in_pid_file=True)] * is_in_unit
    monkeypatch.setattr(end_of_maintenance, "supervised_processes", lambda *_: found)
    with pytest.raises(RefusedError) if is_in_unit else nullcontext():
        undo(site, True)
    assert site.has(MAINTENANCE) is is_in_unit
