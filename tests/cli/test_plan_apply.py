"""The end of a plan: the one command that applies the files, or why `apply` would refuse them."""

import json
import shlex
import shutil
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from tests.repair.tables import table
from tests.scheduler.plan.planning import VALIDATOR

DEMO = Path(__file__).parents[2] / "fixtures/demo"
CONF = (DEMO / "corosync.conf").read_text()
NEW_CONF = CONF.replace("token: 3000", "token: 5000")
THREE_NODES = CONF.replace(
    "nodelist {", "nodelist {\nnode {\nname: n3\nnodeid: 3\nring0_addr: 10.10.0.3\n}"
)


def plan(cli, arguments):
    document = json.loads(cli(f"plan {arguments} --format json").out)
    VALIDATOR.validate(document)
    assert document["apply"]["way_back"] == []
    return document


def commands(document):
    return [command for step in document["apply"]["steps"] for command in step["commands"]]


@pytest.fixture
def demo(write):
    """The saved facts of a cluster, and a corosync.conf with another token."""
    shutil.copytree(DEMO / "before", write({"corosync.conf": NEW_CONF}) / "facts")


@pytest.fixture
def facts(demo, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())


@table(
    "arguments, expected",
    {
        "a file": ("corosync.conf", "corosync.conf --all"),
        "a directory": ("web", "web --all"),
        "a check for drift": ("corosync.conf --fail-on change", "corosync.conf --all"),
        "without settings": ("web --no-config", "web --all --no-config"),
        "other settings": ("web --config my.toml", "web --all --config my.toml"),
    },
)
def test_the_command_has_the_same_files_and_settings(cli, facts, write, arguments, expected):
    write({"web/corosync.conf": NEW_CONF, "my.toml": ""})
    assert commands(plan(cli, f"{arguments} --against facts")) == [f"hadoctor apply {expected}"]


def test_a_path_stays_one_word(cli, facts, write):
    write({"it's;new.conf": NEW_CONF})
    (command,) = commands(plan(cli, "it's;new.conf --against facts"))
    assert shlex.split(command) == ["hadoctor", "apply", "it's;new.conf", "--all"]


@pytest.mark.parametrize("form", ["human", "markdown"])
def test_the_command_has_a_row_of_its_own(cli, facts, form):
    rows = cli(f"plan corosync.conf --against facts --format {form}").out.splitlines()
    commands_in_rows = [row.strip() for row in rows if "hadoctor apply" in row]
    assert commands_in_rows == ["hadoctor apply corosync.conf --all"]


@pytest.mark.parametrize("line", ["token: 9000", r"token: 3000\nno key!: 1"])
def test_one_node_that_differs_is_enough(cli, facts, line):
    path = Path("facts/n2.json")
    Path("corosync.conf").write_text(json.loads(path.read_text())["texts"]["corosync.conf"]["text"])
    assert plan(cli, "corosync.conf --against facts")["apply"]["steps"] == []
    path.write_text(path.read_text().replace("token: 3000", line))
    document = plan(cli, "corosync.conf --against facts --fail-on change")
    assert commands(document) == ["hadoctor apply corosync.conf --all"]


def test_a_comparison_of_two_files_has_no_command(cli, write):
    write({"new.conf": NEW_CONF, "old.conf": CONF})
    assert plan(cli, "new.conf --against old.conf")["apply"]["steps"] == []


@table(
    "text",
    {
        "a node joins": THREE_NODES.replace("two_node: 1", ""),
        "a node is replaced": NEW_CONF.replace("name: n2", "name: n3"),
        "another cluster": NEW_CONF.replace("cluster_name: ", "cluster_name: other-"),
        "a key in the file": NEW_CONF.replace("token: 5000", f"token: 5000\nkey: {'ab' * 64}"),
    },
)
def test_a_corosync_conf_that_apply_refuses_has_only_the_reason(cli, facts, text):
    Path("corosync.conf").write_text(text)
    document = plan(cli, "corosync.conf --against facts")
    assert document["apply"]["steps"]
    assert commands(document) == []


@table("lines", {"no number": "token: many", "no key to keep": "token: 5000\nkey: ******"})
def test_a_rejected_corosync_conf_has_no_command(cli, facts, lines):
    Path("corosync.conf").write_text(CONF.replace("token: 3000", lines))
    document = plan(cli, "corosync.conf --against facts")
    assert (document["outcome"], commands(document)) == ("rejected", [])


def test_a_part_that_is_not_predicted_withholds_the_command(cli, facts):
    document = plan(cli, f"corosync.conf {DEMO / 'cluster.crm'} --against facts")
    assert (document["outcome"], document["apply"]["steps"]) == ("incomplete", [])


@pytest.mark.real
def test_a_rejected_configuration_has_no_command(cli, demo, write):
    write({"new.crm": (DEMO / "cluster.crm").read_text() + "location l gone 5: n1\n"})
    document = plan(cli, "new.crm corosync.conf --against facts --load replace")
    assert (document["outcome"], commands(document)) == ("rejected", [])


@pytest.mark.real
def test_a_new_node_with_its_fence_device_has_no_command(cli, demo, write):
    part = "node 3: n3\nprimitive fence-n3 stonith:fence_dummy params pcmk_host_list=n3\n"
    write({"new.conf": THREE_NODES.replace("two_node: 1", ""), "part.crm": part})
    document = plan(cli, "new.conf part.crm --against facts --load update")
    assert document["apply"]["steps"]
    assert commands(document) == []


@pytest.mark.real
def test_both_files_have_one_command_without_a_secret(cli, demo, write):
    write({"part.crm": "primitive d ocf:pacemaker:Dummy params passwd=Plugh7x\n"})
    document = plan(cli, "corosync.conf part.crm --against facts --load update")
    assert commands(document) == ["hadoctor apply corosync.conf part.crm --all --load update"]
    assert "Plugh7x" not in json.dumps(document)
