"""For a cluster and its files, `plan` predicts what `apply` would build. All else is predicted literally."""

from pathlib import Path

import pytest

from tests.model.versions.building import edited, xml
from tests.repair.tables import table
from tests.required import require_crm
from tests.scheduler.verdict.available import require
from tests.stacks.stack import HOST

from .planning import CLUSTER, plan
from .test_drift import model

__all__ = ["plan"]
pytestmark = pytest.mark.real
WITH_PASSWORD_SCRIPT = Path(__file__).parents[3] / "fixtures/drift/password-script.xml"
EDIT = "interval=10s += timeout=45s"
WITHOUT_IP = (
    "primitive ip IPaddr2 params ip=192.0.2.10 op monitor interval=10s =>",
    "site ip web => site web",
)


def text_with(*edits):
    return edited(*edits, text=CLUSTER)


def running(cib):
    """Returns a CIB whose nodes are up, and whose resources have started."""
    require()
    Path("cib.xml").write_text(cib)
    options = "--node-up n1 --node-up n2 --quorum true --simulate --save-output live.xml"
    done = HOST.run("sh", "-c", f"cd {Path.cwd()} && crm_simulate -x cib.xml {options}")
    assert done.returncode == 0, done.stderr
    return Path("live.xml").read_text()


def cluster(*edits):
    head = 'validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="0"'
    return running(f"<cib {head}>{xml(model(text_with(*edits)))}<status/></cib>")


def commands(done):
    return [command for step in done.document["apply"]["steps"] for command in step["commands"]]


@table(
    "state",
    {
        "a standby": "node 2: n2 += attributes standby=on",
        "a stop": "fake=one += meta target-role=Stopped",
        "a move": "location cli-prefer-app app inf: n1",
    },
)
def test_a_cluster_keeps_its_state_but_another_file_does_not(plan, state):
    applied = plan(text_with(EDIT), cluster(state))
    assert (applied.actions, commands(applied)) == ([], ["hadoctor apply new --all"])
    literal = plan(text_with(EDIT), text_with(state))
    assert (bool(literal.actions), commands(literal)) == (True, [])


def test_a_kept_state_is_still_drift(plan):
    old = cluster("node 2: n2 += attributes standby=on")
    done = plan(CLUSTER, old, "--fail-on", "change")
    assert (done.code, done.document["failures"], commands(done)) == (1, ["drift"], [])


def test_a_command_is_predicted_literally(plan):
    done = plan("crm resource start app\n", cluster("fake=one += meta target-role=Stopped"))
    assert (done.actions, commands(done)) == (["start app n2"], [])


def test_a_removed_resource_is_stopped_with_all_that_depends_on_it(plan):
    actions = plan(text_with(*WITHOUT_IP), cluster()).actions
    assert {action.split()[1] for action in actions} == {"ip", "web", "app"}


@table(
    "state, edits",
    {
        "a removal in maintenance": ("stonith-enabled=true += maintenance-mode=true", WITHOUT_IP),
        "a mask without a value": ("", ['fake=one += passwd="******"']),
    },
)
def test_what_apply_refuses_has_no_command(plan, state, edits):
    done = plan(text_with(*edits), cluster(state))
    assert (done.document["outcome"], commands(done)) == ("rejected", [])


@table(
    "edits, actions",
    {
        "no edit": ([], None),
        "a later edit": (["location home ipmi 5: n1"], []),
        "another script": (['"******" => "/usr/local/bin/other"'], ["restart ipmi n1"]),
    },
)
def test_an_export_by_crm_keeps_the_parameter_that_crm_masks(plan, edits, actions):
    """crm prints stars for each parameter whose name begins with "passw", also for password_script."""
    require_crm()
    old = running(WITH_PASSWORD_SCRIPT.read_text())
    export = HOST.run(
        "env",
        f"CIB_file={Path('live.xml').absolute()}",
        "crm",
        "--display=plain",
        "configure",
        "show",
    ).stdout
    done = plan(edited(*edits, text=export), old)
    assert (done.actions, bool(commands(done))) == (actions or [], actions is not None)
    assert plan(edited(*edits, text=export), old, "--fail-on", "change").code == bool(edits)
