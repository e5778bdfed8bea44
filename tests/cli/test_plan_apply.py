"""The commands at the end of a plan. The real tools run them on a CIB in a file, and are the judge."""

import json
import os
import shlex
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from hadoctor.cli import plan_predictor
from hadoctor.cli.cluster_input import ClusterInput
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.remote.route import SshRoute
from hadoctor.command import sh
from hadoctor.facts.node.shell import Shell
from hadoctor.model.corosync import Corosync
from hadoctor.scheduler import simulate
from hadoctor.scheduler.plan import CurrentConfiguration, apply
from hadoctor.scheduler.plan.apply import Terminal
from hadoctor.scheduler.plan.apply.corosync import copy_steps
from hadoctor.scheduler.plan.apply.pacemaker import load_steps
from hadoctor.scheduler.plan.corosync import CorosyncPlan
from hadoctor.scheduler.plan.pacemaker import LoadMode, PacemakerPrediction
from hadoctor.scheduler.plan.pacemaker.predict import PredictionResult
from hadoctor.scheduler.plan.pacemaker.proposed_change import configuration_text
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.xml_output import render
from hadoctor.target import DEFAULT_TARGETS
from tests.required import require_crm
from tests.scheduler.plan.planning import VALIDATOR

DEMO = Path(__file__).parents[2] / "fixtures/demo"
CONF = (DEMO / "corosync.conf").read_text()
NODES = "node 1: n1\nnode 2: n2\n"
RESOURCES = """\
primitive a ocf:pacemaker:Dummy params fake=one op monitor interval=10s
primitive b ocf:pacemaker:Dummy
primitive c ocf:pacemaker:Dummy meta priority=5
group g a b
location home g 50: n1
order last Mandatory: g c
property cib-bootstrap-options: stonith-enabled=false batch-limit=7
rsc_defaults rsc-options: resource-stickiness=100 migration-threshold=3
op_defaults op-options: timeout=60s
"""
BASE = NODES + RESOURCES


def with_records(text, primary):
    """Adds what a cluster and its agents write while this node is the primary."""
    other = {"n1": "n2", "n2": "n1"}[primary]
    return (
        text.replace(f": {primary}\nnode", f": {primary} attributes db-data-status=LATEST\nnode")
        .replace(f": {primary}\nprim", f": {primary} attributes db-data-status=LATEST\nprim")
        .replace("options: stonith", f"options: last-lrm-refresh={primary[1]} stonith")
        + f"property mysql_replication: db_REPL_INFO={primary}\n"
        + f"location drbd-fence-by-{primary} c -inf: {other}\n"
    )


def plan(cli, arguments):
    document = json.loads(cli(f"plan {arguments} --format json").out)
    VALIDATOR.validate(document)
    return document


def commands(steps):
    return [command for step in steps for command in step["commands"]]


class Cluster:
    """A CIB in a file, whose resources are running."""

    def __init__(self, stack, text, name="live.xml"):
        self.stack, self.path = stack, Path(name).absolute()
        Path("start.crm").write_text(text)
        self.run(
            "cibadmin --empty pacemaker-3.2 > $CIB_file && crm configure load update start.crm"
            " && crm_simulate -x $CIB_file -u n1 -u n2 --simulate --save-output started.xml"
            " && mv started.xml $CIB_file"
        )

    def run(self, command, *, succeeds=True):
        here = os.getcwd()
        command = command.replace("/var/lib/hadoctor", here).removeprefix("sudo ")
        done = self.stack.run("sh", "-c", f"cd {here}; export CIB_file={self.path}; {command}")
        assert (done.returncode == 0) is succeeds, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout if succeeds else done.stderr

    def shown(self):
        """Returns the statements that the crm shell prints, in any order of their words. An empty set of
        attributes makes no difference."""
        lines = self.run("crm --display=plain configure show").replace("\\\n", "").splitlines()
        return sorted(sorted(line.removesuffix("attributes").split()) for line in lines)


@pytest.fixture
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


REMOVALS = (
    BASE.replace("group g a b", "group g a")
    .replace("primitive b ocf:pacemaker:Dummy\n", "primitive d ocf:pacemaker:Dummy\n")
    .replace("location home g 50: n1\n", "")
    .replace(" meta priority=5", "")
    .replace(" batch-limit=7", " cluster-delay=70s")
    .replace(" migration-threshold=3", "")
    .replace("op_defaults op-options: timeout=60s\n", "")
    .replace("fake=one", "fake=Plugh7x")
)
FILES = {
    "written by hand": REMOVALS,
    "exported before a failover": with_records(REMOVALS, "n1"),
    "without nodes": REMOVALS.removeprefix(NODES),
    "without one node": REMOVALS.replace("node 2: n2\n", ""),
}


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "shell"),
    [
        ("written by hand", Shell.CRM),
        ("exported before a failover", Shell.CRM),
        ("without nodes", Shell.CRM),
        ("without one node", Shell.CRM),
        ("written by hand", Shell.PCS),
        ("exported before a failover", Shell.PCS),
    ],
)
def test_the_commands_produce_the_file_and_keep_the_records(
    cli, here, each_stack, monkeypatch, name, shell
):
    require_crm()
    monkeypatch.setattr(ClusterInput, "shell", shell)
    cluster, text = Cluster(each_stack, with_records(BASE, "n2")), FILES[name]
    if shell is Shell.PCS:
        text = Cluster(each_stack, text, "other.xml").run("cibadmin --query --scope configuration")
    Path("new").write_text(text)
    before = cluster.shown()
    document = plan(cli, "new --against live.xml --load replace")
    assert "db-data-status" not in json.dumps(document["pacemaker"])
    assert "Plugh7x" not in json.dumps(document["apply"])

    for command in commands(document["apply"]["steps"]):
        cluster.run(command)
    assert cluster.shown() == Cluster(each_stack, with_records(REMOVALS, "n2"), "other.xml").shown()
    assert "lrm_rsc_op" in cluster.path.read_text(), "the status stays"
    drift = cli("plan new --against live.xml --load replace --fail-on change")
    assert drift.code == (name == "without one node"), drift.out

    for command in commands(document["apply"]["way_back"]):
        cluster.run(command)
    assert cluster.shown() == before


@pytest.mark.real
def test_a_part_is_added(cli, here, each_stack):
    require_crm()
    cluster = Cluster(each_stack, with_records(BASE, "n2"))
    part = "primitive d ocf:pacemaker:Dummy\n"
    Path("part.crm").write_text(part)
    for command in commands(plan(cli, "part.crm --against live.xml")["apply"]["steps"]):
        cluster.run(command)
    expected = Cluster(each_stack, with_records(BASE + part, "n2"), "other.xml")
    assert cluster.shown() == expected.shown()


@pytest.mark.real
@pytest.mark.parametrize(
    "mishap",
    [
        "crm_attribute --name maintenance-mode --update true",
        "echo nonsense >> new.crm",
        "sed -i s/stonith-enabled=false// new.crm",
    ],
    ids=["the cluster changes", "crm rejects the syntax", "crm declines to commit"],
)
def test_nothing_is_committed_after_a_failure(cli, here, each_stack, mishap):
    require_crm()
    cluster = Cluster(each_stack, BASE)
    Path("new.crm").write_text(REMOVALS)
    steps = plan(cli, "new.crm --against live.xml")["apply"]["steps"]
    cluster.run(mishap)
    before = cluster.path.read_text()
    for command in commands(steps):
        cluster.run(command, succeeds=False)
    assert cluster.path.read_text() == before


STALE = "The CIB has changed since this plan. Run hadoctor plan again.\n"


@pytest.mark.real
@pytest.mark.parametrize("shell", [Shell.CRM, Shell.PCS])
def test_an_edit_between_the_commands_is_kept(cli, here, each_stack, monkeypatch, shell):
    require_crm()
    monkeypatch.setattr(ClusterInput, "shell", shell)
    cluster = Cluster(each_stack, BASE)
    Path("new.crm").write_text(REMOVALS)
    prepare, commit = commands(plan(cli, "new.crm --against live.xml")["apply"]["steps"])
    cluster.run(prepare)
    cluster.run("crm_resource --resource a --set-parameter fake --parameter-value colleague")
    before = cluster.path.read_text()
    assert cluster.run(commit, succeeds=False) == STALE
    assert cluster.path.read_text() == before


@pytest.mark.real
def test_pasting_the_commands_again_keeps_the_way_back(cli, here, each_stack):
    require_crm()
    cluster = Cluster(each_stack, BASE)
    before = cluster.shown()
    Path("new.crm").write_text(REMOVALS)
    steps = plan(cli, "new.crm --against live.xml")["apply"]
    for command in commands(steps["steps"]):
        cluster.run(command)
    saved = {path: path.read_text() for path in Path().glob("plan-*/*")}
    Path("new.crm").write_text(BASE)
    for command in commands(steps["steps"]):
        assert cluster.run(command, succeeds=False) == STALE
    assert {path: path.read_text() for path in Path().glob("plan-*/*")} == saved
    for command in commands(steps["way_back"]):
        cluster.run(command)
    assert cluster.shown() == before

    cluster.path.unlink()
    assert STALE not in cluster.run(commands(steps["steps"])[0], succeeds=False)


@pytest.mark.real
def test_an_update_of_a_node_has_no_commands(cli, here, each_stack):
    require_crm()
    Cluster(each_stack, BASE.replace("node 2: n2", "node 2: n2 attributes standby=on"))
    Path("part.crm").write_text("node 2: n2 attributes site=b\n")
    steps = plan(cli, "part.crm --against live.xml")["apply"]
    assert commands(steps["steps"] + steps["way_back"]) == []
    assert "--load replace" in steps["steps"][0]["text"]


def text_of(path, notation):
    source = Source(path, Path(path).read_bytes())
    return configuration_text(pacemaker_subject(source, notation, DEFAULT_TARGETS))


def steps_for(old, new, notation="crm", head='epoch="8"', mode=LoadMode.REPLACE):
    """Returns the steps for a change, without a scheduler."""
    Path("old").write_text(old)
    configuration = render(text_of("old", "crm").pacemaker.configuration, 0)
    Path("old").write_text(f"<cib {head}>{configuration}<status/></cib>")
    Path("new").write_text(new)
    before, after = text_of("old", "cib"), text_of("new", notation)
    result = PredictionResult(
        PacemakerPrediction(mode),
        before.pacemaker.configuration,
        after.pacemaker.configuration,
    )
    return load_steps(after, before, result, Shell.CRM, Terminal(), "")


@pytest.mark.parametrize(
    ("old", "new", "ended"),
    [
        ("batch-limit=7", "maintenance-mode=on", "the cluster out of maintenance"),
        ("node 2: n2", "node 2: n2 attributes standby=on", "n2 out of standby"),
        ("node 2: n2", "node 2: n2 attributes maintenance=true", "n2 out of maintenance"),
        ("priority=5", "is-managed=false", "c out of maintenance"),
    ],
)
def test_the_end_of_a_pause_is_announced(here, old, new, ended):
    paused, warning = BASE.replace(old, new), f"The next command will take {ended}."
    assert steps_for(paused, BASE).steps[-2].text == warning
    assert steps_for(BASE, paused).way_back[0].text == warning
    assert all(step.commands for step in steps_for(paused, paused).steps)


@pytest.mark.parametrize(
    ("new", "options", "reason"),
    [
        (BASE.replace("fake=one", 'password="******"'), {}, "masked values"),
        (BASE.replace("fake=one", 'url="db://me:***@host"'), {}, "masked values"),
        (BASE.replace("node 2:", "node 7:"), {}, "different IDs"),
        ("node n2 utilization cpu=2\n", {"mode": LoadMode.UPDATE}, "Remove the node lines"),
        (BASE, {"head": ""}, "--all or --on"),
        ("Cluster Name: lab\nResources:\n", {"notation": "pcs-config"}, "can only load"),
    ],
)
def test_a_file_that_cannot_be_loaded_has_no_commands(here, new, options, reason):
    (remark,), way_back = steps_for(BASE, new, **options)
    assert (remark.commands, way_back) == ((), ())
    assert reason in remark.text


@pytest.fixture
def facts(write, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    directory = write({"corosync.conf": CONF.replace("token: 3000", "token: 5000")})
    shutil.copytree(DEMO / "before", directory / "facts")


def test_each_node_gets_a_backup_and_a_copy(cli, facts):
    steps = plan(cli, "corosync.conf --against facts")["apply"]
    *copies, activation = commands(steps["steps"])
    *restores, second_activation = commands(steps["way_back"])
    assert [shlex.split(copy)[-3:-1] for copy in copies[::2]] == [
        ["umask 077; cat > hadoctor-corosync.conf", "<"]
    ] * 2
    for node, copy, restore in zip(("n1", "n2"), copies[1::2], restores, strict=True):
        assert shlex.split(copy)[2] == shlex.split(restore)[2] == node
        assert restore.split()[-2] in copy, "the backup"
    assert "exit with 1 even though the file is active" in steps["steps"][-1]["text"]
    assert activation == second_activation == "hadoctor diagnose --fix --on n1,n2"


@pytest.mark.parametrize("form", ["human", "markdown"])
def test_each_command_has_a_row_of_its_own(cli, facts, monkeypatch, form):
    monkeypatch.setattr(apply, "time", SimpleNamespace(strftime=lambda _: "today"))
    steps = plan(cli, "corosync.conf --against facts")["apply"]
    rows = cli(f"plan corosync.conf --against facts --format {form}").out.splitlines()
    expected = commands(steps["steps"] + steps["way_back"])
    assert [row.strip() for row in rows if row.strip() in expected] == expected


@pytest.mark.parametrize("line", ["token: 9000", r"token: 3000\nno key!: 1"])
def test_only_the_file_of_a_node_that_differs_is_replaced(cli, facts, line):
    path = Path("facts/n2.json")
    Path("corosync.conf").write_text(json.loads(path.read_text())["texts"]["corosync.conf"]["text"])
    assert plan(cli, "corosync.conf --against facts")["apply"]["steps"] == []
    path.write_text(path.read_text().replace("token: 3000", line))
    (step,) = plan(cli, "corosync.conf --against facts --fail-on change")["apply"]["steps"]
    assert ["n2" in command.split() for command in step["commands"]] == [True, True]


def test_a_new_node_gets_the_account_of_the_others(here, write):
    write({"new.conf": CONF})
    new, old = (
        Corosync(parse(source, DEFAULT_TARGETS.corosync), DEFAULT_TARGETS.corosync)
        for source in (Source("new.conf", CONF.encode()), Source("old", b"totem {\n}\n"))
    )
    current = CurrentConfiguration("", ())
    change = CorosyncPlan(before=old, after=new)
    copy, activation = copy_steps(change, current, ["me@n8,me@n9"], lambda *_: "").steps
    assert "numbered steps" in activation.text
    assert {command.split()[1] for command in copy.commands[::2]} == {"me@n1", "me@n2"}


THREE_NODES = CONF.replace(
    "nodelist {", "nodelist {\nnode {\nname: n3\nnodeid: 3\nring0_addr: 10.10.0.3\n}"
)
SAMPLE = """\
totem {
    version: 2
    cluster_name: debian
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 127.0.0.1
    }
}
"""
"""Debian's sample file, for a cluster whose first node has the name in it."""


def test_the_removal_of_a_node_has_no_commands(cli, write):
    write({"new.conf": CONF, "old.conf": THREE_NODES})
    steps = plan(cli, "new.conf --against old.conf")["apply"]
    assert commands(steps["steps"] + steps["way_back"]) == []
    assert "removes n3" in steps["steps"][0]["text"]
    assert "plan --stop" in steps["steps"][0]["text"]


@pytest.mark.real
def test_no_node_is_added_before_a_fence_device_that_has_no_commands(cli, write):
    part = "node 3: n3\nprimitive fence-n3 stonith:fence_dummy params pcmk_host_list=n3\n"
    directory = write({"new.conf": THREE_NODES.replace("two_node: 1", ""), "part.crm": part})
    shutil.copytree(DEMO / "before", directory / "facts")
    steps = plan(cli, "new.conf part.crm --against facts --load update")["apply"]
    assert commands(steps["steps"] + steps["way_back"]) == []
    assert "run plan again for corosync.conf" in steps["steps"][-1]["text"]


def steps_with_third_host(cli, monkeypatch, its_file):
    """Returns the steps that add n3, as if hadoctor had reached each host as admin@HOST.example."""
    text = Path("facts/n2.json").read_text()
    saved = json.loads(text.replace("n2", "n3").replace("10.10.0.2", "10.10.0.3"))
    saved["texts"]["corosync.conf"]["text"] = its_file
    Path("facts/n3.json").write_text(json.dumps(saved))
    Path("corosync.conf").write_text(THREE_NODES)

    def over_ssh(change, current, *others):
        members = current.snapshots.members
        results = [
            SimpleNamespace(name=member.name, route=SshRoute(f"admin@{member.name}.example"))
            for member in members
        ]
        snapshots = SimpleNamespace(pasted=False, members=members, ssh_results=results)
        return copy_steps(change, current._replace(snapshots=snapshots), *others)

    monkeypatch.setattr(plan_predictor, "copy_steps", over_ssh)
    return plan(cli, "corosync.conf --against facts")["apply"]["steps"]


def test_the_name_in_the_sample_file_is_ignored(cli, facts, monkeypatch):
    uploads = commands(steps_with_third_host(cli, monkeypatch, SAMPLE))[::2]
    assert sorted(upload.split()[1] for upload in uploads) == [
        f"admin@{name}.example" for name in ("n1", "n2", "n3")
    ]


def test_two_hosts_with_one_name_have_no_commands(cli, facts, monkeypatch):
    (remark,) = steps_with_third_host(cli, monkeypatch, CONF.replace("10.10.0.2", "10.10.0.3"))
    assert remark["commands"] == []
    assert "several hosts have the name n2" in remark["text"]


@pytest.mark.parametrize(
    "token", ["token: many", "token: 5000\nkey: ********"], ids=["rejected", "masked"]
)
def test_a_corosync_conf_that_would_do_harm_has_no_commands(cli, facts, token):
    Path("corosync.conf").write_text(CONF.replace("token: 3000", token))
    steps = plan(cli, "corosync.conf --against facts")["apply"]
    assert commands(steps["steps"] + steps["way_back"]) == []


@pytest.mark.real
def test_a_rejected_configuration_has_no_commands(cli, write):
    write({"new.crm": (DEMO / "cluster.crm").read_text() + "location l gone 5: n1\n"})
    document = plan(cli, f"new.crm {DEMO / 'new.conf'} --against {DEMO / 'before'} --load replace")
    assert (document["outcome"], document["apply"]["steps"]) == ("rejected", [])


def test_a_part_that_is_not_predicted_withholds_all_commands(cli, facts):
    document = plan(cli, f"corosync.conf {DEMO / 'cluster.crm'} --against facts")
    assert (document["outcome"], document["apply"]["steps"]) == ("incomplete", [])


@pytest.mark.parametrize(
    ("route", "is_under_sudo", "expected"),
    [
        (None, False, "true"),
        (None, True, "sudo true"),
        (SshRoute("admin@n1"), False, "ssh admin@n1 'sudo true'"),
        (SshRoute("n2"), True, "sudo ssh n2 true"),
        (SshRoute("n2", account="me", password="x"), True, "ssh -t me@n2 'sudo true'"),
    ],
)
def test_a_command_has_the_login_that_hadoctor_has_used(
    monkeypatch, route, is_under_sudo, expected
):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(apply, "sudo_account", lambda: is_under_sudo)
    assert Terminal(route).as_root(sh("true")) == expected
