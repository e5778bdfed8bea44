"""What a node does with a commit: it fails on a concurrent edit, stops a resource before it leaves the CIB,
is never rolled back, and keeps secrets out of arguments and logs."""

import os
import signal
import stat
from pathlib import Path

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.repair.on_node import commit, rollback
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.plan import commit as planned_commit
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.util.formats import TEMPORARY_ROLE, TEMPORARY_STOP
from tests.model.versions.building import value_of
from tests.repair.tables import table

from .site import EDIT, OTHER_EDIT, RECORD, SECRET, STANDBY, STOPPED, WITHOUT_WEB, SiteNode

KEPT, UNDONE = EntryState.KEPT, EntryState.UNDONE
REJECTED = CommandResult(78, "", "Call failed: Update does not conform to the configured schema")
NO_ANSWER = CommandResult(102, "", "Signon to CIB failed")
MOMENTS = table(
    "call, number",
    {
        "before the first check": ("query", 1),
        "before the last check": ("query", 2),
        "between that and the patch": ("patch", 1),
    },
)


class Killed(BaseException):
    pass


def kill(*_):
    raise Killed


def run(site, *edits, verify=lambda: ""):
    return apply(site.journal, site.repair_for(*edits)[0], verify)


def is_stopped(site):
    return TEMPORARY_STOP in site.configuration


def test_a_change_is_one_update(make_site):
    site = make_site()
    assert run(site, EDIT, OTHER_EDIT).kept
    assert (site.has(EDIT, OTHER_EDIT), len(site.commits)) == (True, 1)


@MOMENTS
@table(
    "edit",
    {"another resource": OTHER_EDIT, "a standby": STANDBY, "a password": f"{SECRET} => Xyzzy9q"},
)
def test_a_concurrent_edit_fails_the_commit(make_site, call, number, edit):
    site = make_site()
    site.before(call, lambda: site.load(edit), number)
    entry, why = run(site, EDIT)
    assert (entry.state, why, site.commits) == (UNDONE, commit.CHANGED, [])
    assert site.has(edit)


@MOMENTS
def test_after_the_record_of_an_agent_it_is_tried_again(make_site, call, number):
    site = make_site()
    site.before(call, lambda: site.load(RECORD), number)
    assert run(site, EDIT).kept
    assert (site.has(EDIT), value_of(site.pacemaker, "last-lrm-refresh")) == (True, "2")


@table(
    "updates, is_kept",
    {"the last attempt": (commit.ATTEMPTS - 1, True), "no end": (commit.ATTEMPTS, False)},
)
def test_the_attempts_are_limited(make_site, updates, is_kept):
    site = make_site()
    for number in range(updates):
        site.before("patch", site.load, number + 1)
    assert (run(site, EDIT).kept, site.has(EDIT)) == (is_kept, is_kept)


def test_a_rejected_patch_is_not_tried_again(make_site):
    site = make_site()
    site.before("patch", lambda: REJECTED)
    assert (run(site, EDIT).entry.state, site.commits) == (UNDONE, [])


def test_nothing_is_stopped_for_a_patch_that_pacemaker_rejects(make_site, monkeypatch):
    site = make_site()

    def run_program(command, timeout, environment):
        is_copy = "CIB_file" in environment
        return REJECTED if is_copy else site.run_program(command, timeout, environment)

    monkeypatch.setattr(commit, "run_program", run_program)
    assert (run(site, WITHOUT_WEB).entry.state, site.commits) == (UNDONE, [])


def test_a_resource_is_stopped_before_it_leaves(make_site):
    site = make_site()
    assert run(site, WITHOUT_WEB, EDIT).kept
    stop, _ = site.commits
    assert ("web-monitor" in stop, TEMPORARY_STOP in stop, "45s" in stop) == (True, True, False)
    assert (site.has(WITHOUT_WEB, EDIT), is_stopped(site)) == (True, False)


@table(
    "cluster, edit",
    {
        "a stopped resource": (STOPPED, WITHOUT_WEB),
        "a fence device that is replaced": ("", "primitive power => primitive ipmi"),
    },
)
def test_what_leaves_in_one_commit(make_site, cluster, edit):
    site = make_site(cluster)
    assert run(site, edit).kept
    assert (site.has(edit), len(site.commits)) == (True, 1)


def test_a_slow_stop_is_awaited_while_the_cluster_is_busy(make_site, monkeypatch, clock):
    site = make_site().having(ignores_stops=True)
    monkeypatch.setattr(commit, "is_controller_idle", lambda: False)
    stopped = tuple(item._replace(on="") if item.id == "web" else item for item in site.resources)
    clock.after(300, lambda: site.having(resources=stopped))
    assert run(site, WITHOUT_WEB).kept
    assert clock.elapsed >= 300


def start_again(site):
    site.resources = tuple(item._replace(on="1") for item in site.resources)


def edit_meanwhile(site):
    site.configuration = site.configuration.replace('"one"', '"two"')


@table(
    "call, number, event",
    {
        "it does not stop": ("patch", 1, lambda site: site.having(ignores_stops=True)),
        "its stop fails": (
            "patch",
            1,
            lambda site: site.having(ignores_stops=True, failures=(("web", "stop", "n1"),)),
        ),
        "it runs again": ("crm_mon", 2, start_again),
        "somebody edits the CIB meanwhile": ("crm_mon", 1, edit_meanwhile),
        "the second patch is rejected": ("patch", 2, lambda _: REJECTED),
    },
)
def test_the_temporary_stop_is_taken_back(make_site, call, number, event):
    site = make_site()
    site.before(call, lambda: event(site), number)
    assert run(site, WITHOUT_WEB).entry.state is UNDONE
    assert (len(site.commits), is_stopped(site)) == (1, False)
    assert "web" in site.pacemaker.resources


@table(
    "shown",
    {
        "without a monitor": '<resource id="web" role="Stopping"/>',
        "an instance of a clone": '<clone><resource id="web:1" role="Demoting"/></clone>',
        "in a bundle": '<bundle id="web"><replica><resource id="c" role="Stopping"/></replica></bundle>',
    },
)
def test_a_resource_stays_in_the_cib_until_its_stop_has_ended(make_site, shown):
    site, present = make_site(), []
    stopping = CommandResult(0, f"<crm_mon><resources>{shown}</resources></crm_mon>", "")
    site.before("crm_mon", lambda: stopping)
    site.before("crm_mon", lambda: stopping, 2)
    site.before("crm_mon", lambda: present.append("web" in site.pacemaker.resources), 3)
    assert run(site, WITHOUT_WEB).kept
    assert (present, "web" in site.pacemaker.resources) == ([True], False)


HISTORY = '<lrm_resource id="web"><lrm_rsc_op op-status="{}" interval="0"/></lrm_resource>'


@table("history", {"it is erased": "", "a probe is under way": HISTORY.format(-1)})
def test_a_resource_stays_in_the_cib_while_a_refresh_hides_it(make_site, monkeypatch, history):
    site, present = make_site(), []
    shown, cib = [HISTORY.format(0)], SiteNode.cib

    def with_history(node):
        state = f'<node_state id="9" join="member">{shown[-1]}</node_state>'
        return cib(node).replace("</status>", f"{state}</status>")

    def end_probe():
        present.append("web" in site.pacemaker.resources)
        shown.append(shown[0])

    monkeypatch.setattr(SiteNode, "cib", with_history)
    site.before("crm_mon", lambda: shown.append(history))
    site.before("crm_mon", end_probe, 3)
    assert run(site, WITHOUT_WEB).kept
    assert (present, "web" in site.pacemaker.resources) == ([True], False)


def test_the_stop_stays_if_an_operator_has_stopped_the_resource_too(make_site):
    site = make_site()

    def stop():
        site.configuration = site.configuration.replace(TEMPORARY_ROLE, "Stopped")

    site.before("crm_mon", stop)
    assert (run(site, WITHOUT_WEB).entry.state, site.has(STOPPED)) == (UNDONE, True)


def test_a_stop_that_cannot_be_taken_back_is_reported(make_site):
    site = make_site()
    site.before("patch", lambda: REJECTED, 2)
    for number in (1, 2):
        site.before("delete", lambda: NO_ANSWER, number)
    assert run(site, WITHOUT_WEB).entry.state is EntryState.STUCK


@table(
    "verify",
    {
        "the verification fails": lambda: "app is down",
        "a signal": lambda: os.kill(os.getpid(), signal.SIGTERM) or "",
    },
)
@pytest.mark.parametrize("edit", [EDIT, WITHOUT_WEB])
def test_a_committed_change_is_never_rolled_back(make_site, edit, verify):
    site = make_site()
    entry, why = run(site, edit, verify=verify)
    assert (entry.state, bool(why), site.has(edit)) == (KEPT, True, True)


def test_the_node_does_not_undo_a_commit_without_a_prediction(make_site):
    site = make_site()
    entry, _ = run(site, EDIT)
    with pytest.raises(RefusedError):
        rollback.undo(site.journal, entry)
    assert (site.journal.get(entry.identity).state, site.has(EDIT)) == (KEPT, True)


def run_until_killed(site, monkeypatch, *edits):
    """A killed process rolls nothing back."""
    monkeypatch.setattr("hadoctor.repair.on_node.apply.undo_or_stuck", kill)
    with pytest.raises(Killed):
        run(site, *edits)


@table(
    "call, number",
    {"before the stop": ("patch", 1), "during it": ("crm_mon", 1), "after it": ("patch", 2)},
)
def test_the_next_run_takes_back_the_stop_of_a_killed_one(make_site, monkeypatch, call, number):
    site = make_site()
    site.before(call, kill, number)
    run_until_killed(site, monkeypatch, WITHOUT_WEB)
    assert [entry.state for entry in rollback.recover(site.journal)] == [UNDONE]
    assert (site.has(), is_stopped(site)) == (True, False)


@pytest.mark.parametrize("edit", [EDIT, WITHOUT_WEB, f"{SECRET} => Xyzzy9q"])
def test_the_next_run_keeps_a_commit_that_was_not_noted(make_site, monkeypatch, edit):
    site = make_site()
    save_file = site.journal.save_file
    monkeypatch.setattr(
        site.journal,
        "save_file",
        lambda *file: kill() if file[1] == "committed" else save_file(*file),
    )
    run_until_killed(site, monkeypatch, edit)
    assert rollback.recover(site.journal) == []
    assert ([entry.state for entry in site.journal.entries()], site.has(edit)) == ([KEPT], True)


@table(
    "edit, password",
    {
        "a new password": (f"{SECRET} => Xyzzy9q", "Xyzzy9q"),
        "a renamed device": ("primitive power => primitive ipmi", SECRET),
        "a masked password in a new group": (
            f'{SECRET} op monitor interval=60s => "******"\ngroup g power',
            SECRET,
        ),
    },
)
def test_a_secret_is_in_no_argument_and_no_log(make_site, edit, password):
    site = make_site()
    entry, _ = run(site, edit)
    assert value_of(site.pacemaker, "password") == password
    public = repr((site.calls, site.logged, entry, site.repair_for(EDIT)[0].steps[0].differences))
    assert site.logged
    assert not any(secret in public for secret in (SECRET, "Xyzzy9q"))
    files = list(Path(site.journal.folder, entry.identity).iterdir())
    assert {stat.S_IMODE(path.stat().st_mode) for path in files} == {0o600}
    assert "patch.xml" not in [path.name for path in files]


def test_an_error_does_not_quote_a_secret(make_site):
    site = make_site()
    quoted = f'<nvpair name="password" value="{SECRET}"/>'
    site.before("patch", lambda: CommandResult(78, quoted, f"{quoted}\nCall failed: {quoted}"))
    result = run(site, EDIT)
    assert not result.kept
    assert SECRET not in repr((result, site.logged))


def test_a_resource_with_forgotten_parameters_is_stopped_until_it_has_the_new_ones(
    make_site, monkeypatch
):
    monkeypatch.setattr(planned_commit, "to_restart_separately", lambda *_: ("app",))
    site, edit = make_site(), "fake=one => fake=two"
    repair, _ = site.repair_for(edit)
    apply(site.journal, repair, lambda: "")
    stages = [(TEMPORARY_STOP in text, 'value="two"' in text) for text in site.commits]
    assert (stages, site.has(edit)) == ([(True, False), (False, True)], True)
