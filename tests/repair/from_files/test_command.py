"""The options, the exit codes and the documents of `hadoctor apply`."""

import json
from pathlib import Path

import pytest
from jsonschema import validate

from hadoctor.cli import apply_run
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts.node.shell import Shell
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.util.formats import TEMPORARY_STOP
from tests.model.versions.building import value_of
from tests.repair.decisions.fakes import OUTAGE
from tests.repair.decisions.test_approval import schema
from tests.repair.gate.scripted_scheduler import after_maintenance, containing, react
from tests.repair.tables import table

from .command import apply, write_files
from .site import EDIT, MAINTENANCE, OTHER_EDIT, SECRET, STANDBY, STOPPED, WITHOUT_WEB, SiteAgents

JSON = "--all --yes --format json"


@pytest.fixture
def site(make_site):
    write_files(EDIT)
    return make_site()


@pytest.mark.parametrize(
    "options",
    [
        "--load merge",
        "--allow everything",
        "--stop-cluster test",
        "--all --stop-cluster other",
        "--approve saved.json --yes",
        "--approve saved.json --dry-run",
        "--approve saved.json --allow failover",
        "--output plan=saved.json",
        "--dry-run --format plan",
        "--format sarif",
        "--output human=out.txt",
        "--output html=out.html",
        "--select PCM005",
    ],
)
def test_a_usage_error(site, options):
    assert (apply(site, options).code, site.calls) == (2, [])


def test_a_plan_is_approved_with_the_same_nodes(site):
    apply(site, "--all --dry-run --output plan=saved.json")
    assert (apply(site, "--approve saved.json").code, site.calls) == (2, [])


@table(
    "options, answers, is_root, code",
    {
        "a yes": ("--all", ["y"], True, 0),
        "a no": ("--all", ["n"], True, 1),
        "--yes": ("--all --yes", None, True, 0),
        "no terminal": ("--all", None, True, 1),
        "JSON shows no prompt": ("--all --format json", [], True, 1),
        "a dry run": ("--all --dry-run --yes", None, True, 1),
        "on a node": ("--yes", None, True, 0),
        "there without root": ("--yes", None, False, 3),
        "over ssh without root": ("--on n1 --yes", None, False, 0),
    },
)
def test_it_exits_with_0_only_after_the_change(site, options, answers, is_root, code):
    assert (apply(site, options, answers, is_root=is_root).code, site.has(EDIT)) == (code, not code)


@pytest.mark.parametrize("options", ["--all", "--all --dry-run", "--all --yes"])
def test_there_is_nothing_to_do(site, options):
    write_files(conf=site.conf)
    assert (apply(site, options, []).code, site.calls) == (0, [])


@table(
    "files",
    {
        "no file": {},
        "a script": {"cluster.sh": "#!/bin/sh\npcs resource create extra Dummy\n"},
        "a template": {"cluster.crm": "primitive app Dummy params fake={{ value }}\n"},
        "a merge conflict": {
            "cluster.crm": "<<<<<<< HEAD\nprimitive a Dummy\n=======\n>>>>>>> other\n"
        },
    },
)
def test_other_input_is_refused(site, files):
    Path("git/cluster.crm").unlink()
    for name, text in files.items():
        Path("git", name).write_text(text)
    assert (apply(site, "--all --yes --allow failover").code, site.calls) == (3, [])


def test_the_result_has_the_command_that_undoes_it(site):
    done = apply(site, JSON)
    (entry,) = site.journal.entries()
    assert done.document["apply"] == {
        "complete": True,
        "refused": [],
        "kept": [],
        "pending": [],
        "not_compared": [],
    }
    assert done.document["undo"] == f"hadoctor undo --all n1:{entry.identity}"


@table(
    "mishap",
    {
        "the cluster is worse": lambda site: site.losses.append(OUTAGE),
        "it lacks the change": lambda site: CommandResult(0, "", ""),
    },
)
def test_a_failed_verification_leaves_the_commit_and_has_the_undo(site, mishap):
    site.before("patch", lambda: mishap(site))
    done = apply(site, JSON)
    assert (done.code, done.document["apply"]["complete"]) == (5, False)
    assert done.document["undo"].startswith("hadoctor undo ")
    assert sum("--patch" in call for call in site.calls) == 2, (
        "one for the copy, and no reverse patch"
    )


@table("flags, code", {"it runs": ({}, 0), "it has failed": ({"failed": "true"}, 5)})
def test_a_predicted_restart_is_verified(make_site, flags, code):
    site = make_site(script=[react(containing("45s"), "restart app n1")])
    write_files(EDIT)
    site.before("patch", lambda: site.flag("app", **flags))
    assert (apply(site, f"{JSON} --allow failover").code, site.has(EDIT)) == (code, True)


def test_an_effect_that_waits_for_the_end_of_maintenance_is_pending(make_site):
    restart = react(lambda cib: b"45s" in cib and after_maintenance(cib), "restart app n1")
    site = make_site(MAINTENANCE, script=[restart])
    write_files(EDIT)
    assert (apply(site, f"{JSON} --allow failover").code, site.commits) == (1, [])
    apply(site, "--all --dry-run --output plan=saved.json")
    done = apply(site, "--all --approve saved.json --format json")
    assert (done.code, len(done.document["apply"]["pending"])) == (0, 1)


def test_an_edit_just_before_the_commit_is_kept(site):
    site.before("patch", lambda: site.load(OTHER_EDIT))
    done = apply(site, JSON)
    assert (done.code, done.document["undo"], site.has(OTHER_EDIT)) == (5, None, True)


@table(
    "state, kind, owner, word",
    {
        "a standby": (STANDBY, "standby", "n2", "PCM005"),
        "maintenance": (MAINTENANCE, "maintenance", None, "PCM004"),
        "a stop": (STOPPED, "stopped", "web", "target-role"),
        "a move": (
            "location cli-prefer-app app inf: n1",
            "move",
            "cli-prefer-app",
            "cli-prefer-app",
        ),
    },
)
def test_a_kept_state_is_listed_with_the_command_that_ends_it(make_site, state, kind, owner, word):
    site = make_site(state)
    write_files(EDIT)
    done = apply(site, JSON)
    (kept,) = done.document["apply"]["kept"]
    assert (done.code, site.has(state, EDIT)) == (0, True)
    assert (kept["state"], kept["of"], word in kept["command"]) == (kind, owner, True)


@table(
    "state, program",
    {
        "a service": ("primitive web ocf:heartbeat:Delay", "pcs"),
        "a fence device": ("primitive power stonith:fence_dummy", "crm_resource"),
    },
)
def test_pcs_resource_is_not_printed_for_a_fence_device(make_site, monkeypatch, state, program):
    monkeypatch.setattr(apply_run, "shell_of", lambda _: Shell.PCS)
    site = make_site(f"{state} += meta is-managed=false")
    write_files()
    (kept,) = apply(site, JSON).document["apply"]["kept"]
    assert kept["command"].split()[0] == program


def test_a_removal_during_maintenance_is_refused(make_site):
    site = make_site(MAINTENANCE)
    write_files(WITHOUT_WEB)
    done = apply(site, f"{JSON} --allow failover")
    assert (done.code, done.refused, site.calls) == (3, ["state"], [])


@table(
    "password, commits, gaps",
    {"the same": (SECRET, 0, 0), "another": ("Xyzzy9q", 1, 0), "the mask": ('"******"', 0, 1)},
)
def test_a_password_is_compared_on_the_node(site, password, commits, gaps):
    write_files(f"{SECRET} => {password}")
    done = apply(site, JSON)
    assert (done.code, len(site.commits)) == (0, commits)
    assert len(done.document["apply"]["not_compared"]) == gaps
    assert value_of(site.pacemaker, "password") == ("Xyzzy9q" if commits else SECRET)


@table(
    "edit",
    {
        "a new password": f"{SECRET} => Xyzzy9q",
        "a renamed device": "primitive power => primitive ipmi",
    },
)
def test_no_report_has_a_secret(site, edit):
    write_files(edit)
    outputs = "--output json=report.json --output json-summary=summary.json"
    runs = [
        apply(site, f"--all -v --dry-run --output plan=saved.json {outputs}"),
        apply(site, f"--all -v --approve saved.json {outputs.replace('.json', '-2.json')}"),
    ]
    assert site.has(edit)
    public = repr(
        (runs, site.calls, site.logged, [path.read_text() for path in Path().glob("*.json")])
    )
    assert not any(secret in public for secret in (SECRET, "Xyzzy9q"))


def test_the_documents_follow_their_schemas(make_site):
    site = make_site(STANDBY)
    write_files(EDIT)
    apply(site, "--all --dry-run --output plan=saved.json")
    validate(json.loads(Path("saved.json").read_text()), schema("repair-plan"))
    validate(apply(site, JSON).document, schema("report"))
    write_files("node 3: n3")
    validate(apply(site, JSON).document, schema("report"))


@table("edit, is_named", {"a removal": (WITHOUT_WEB, True), "no stop": (OTHER_EDIT, False)})
def test_after_a_lost_connection_the_ending_names_what_may_stay_stopped(
    make_site, monkeypatch, edit, is_named
):
    write_files(edit)
    site = make_site(script=[react(containing(TEMPORARY_STOP), "stop web n1")])
    monkeypatch.setattr(SiteAgents, "_commit", lambda *_: Result(Status.LOST, "no route"))
    applied = apply(site, "--all --yes --allow failover")
    ending = applied.out.partition("no route")[2]
    assert (applied.code, bool(ending), "web" in ending) == (5, True, is_named)
