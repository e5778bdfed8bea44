"""Any name arrives as one word, in each shell that reads the command."""

from __future__ import annotations

import os
import shutil
import subprocess

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.command import as_word, sh
from hadoctor.facts.node.shell import Shell
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.file_copy import fetch, send
from hadoctor.repair.work.procedure import Procedure
from hadoctor.report.repairs import plan_object
from tests.commands.bash import started
from tests.required import require

NAMES = st.lists(st.sampled_from([*"a $`'\"\\\n\t;*!#~{}-é\u202e\udcff", "$(hit)", "$f"])).map(
    "".join
)
ODD = "x$(hit) 'y"


@pytest.mark.real
@settings(max_examples=50, deadline=None)
@given(NAMES)
def test_a_name_is_one_word(name):
    show = sh("show {}", name)
    command = sh("{}; ssh root@{} {}    # {}", show, name, as_word(show), name)
    assert command.isprintable()
    assert started(command) == [["show", name], ["ssh", "--", f"root@{name}"], ["show", name]]


@pytest.mark.real
@pytest.mark.parametrize(
    "name", ["$(hit) passwd=x' $(hit) '", "passwd='\"x' $(hit)", "passwd=a'b c"]
)
def test_masking_a_secret_leaves_the_quotes(name):
    line = sh("show {0} {1} && show {0}    # {1}", name, "' $(hit)")
    (shown,) = plan_object(Plan((), (Procedure("", (), "", (line,)),)))["protocols"][0]["lines"]
    assert shown != f"$ {line}"
    assert {one[0] for one in started(shown.removeprefix("$ "))} == {"show"}


def test_ordinary_names_stay_plain():
    stop = sh("systemctl stop -- {}", ["pacemaker", "a@b.service"])
    assert stop == "systemctl stop pacemaker a@b.service"
    assert fetch("n1", "/k", "/k.new") == "scp -p root@n1:/k /k.new"


def test_a_name_is_not_an_option():
    assert sh("systemctl stop -- {}", "-.mount") == "systemctl stop -- -.mount"


def test_a_value_stays_with_its_option_of_pacemaker():
    assert [*Shell.CRM.standby_commands("-n1")] == [
        "crm_standby --node=-n1 --update on",
        "crm_attribute --node=-n1 --name standby --lifetime reboot --delete",
    ]
    assert sh("crm_mon --one-shot; ifup --force {}", "-a") == "crm_mon --one-shot; ifup --force -a"


@pytest.mark.real
def test_pacemaker_stores_a_value_that_begins_with_a_dash(tmp_path):
    require(None if shutil.which("crm_resource") else "crm_resource is not installed")
    cib = tmp_path / "cib.xml"
    cib.write_text(
        '<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0"><configuration>'
        '<crm_config/><nodes/><resources><primitive id="fence" class="stonith" type="fence_virt"/>'
        "</resources><constraints/></configuration><status/></cib>"
    )
    command = Shell.NONE.set_fence_parameter("fence", "pcmk_host_list", "-zq n2")
    subprocess.run(command, shell=True, check=True, env={**os.environ, "CIB_file": str(cib)})
    assert 'value="-zq n2"' in cib.read_text()


@pytest.mark.real
def test_scp_reaches_an_ipv6_address():
    assert started(send("fd00::1", "/k")) == [["scp", "-p", "/k", "root@[fd00::1]:/k"]]


@pytest.mark.real
@pytest.mark.parametrize("copy", [send("n1", ODD), fetch("n1", ODD, ODD)])
def test_scp_gets_no_unusual_path(copy):
    programs = started(copy)
    assert ["install", "-m", "600", "/dev/stdin", ODD] in [one[:5] for one in programs]
    assert not {"scp", "hit"} & {one[0] for one in programs}


@pytest.mark.real
@pytest.mark.parametrize("shell", Shell)
def test_crm_gets_no_unusual_name(shell):
    tool = ["crm_standby", "--node", ODD]
    transient = [
        "crm_attribute",
        "--node",
        ODD,
        "--name",
        "standby",
        "--lifetime",
        "reboot",
        "--delete",
    ]
    assert started(shell.standby(ODD)) == [[*tool, "--update", "on"], transient]
    xpath = """//constraints/*[@id=concat("a", '"', "b")]"""
    assert started(shell.delete_constraint('a"b')) == [["cibadmin", "--delete", "--xpath", xpath]]
