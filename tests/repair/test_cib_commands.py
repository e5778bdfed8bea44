"""The commands that procedures print for the CIB, run with the real crm, pcs and Pacemaker's tools."""

from __future__ import annotations

import os
import shutil
import subprocess
import xml.etree.ElementTree as ET

import pytest

from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import Shell, shell_of
from hadoctor.repair.work.cib_commands import patch_instructions, shell_commands
from hadoctor.repair.work.cib_patch import patch_steps
from tests.examples import check
from tests.required import require, require_crm
from tests.shell.available import QUICK_START

STANDBY = '<nvpair id="s" name="standby" value="on"/>'
DELAY = '<nvpair id="d" name="cluster-delay" value="61s"/>'
STOPPED = '<nvpair id="t" name="target-role" value="Stopped"/>'
BAN = '<rsc_location id="cli-ban-a-on-n1" rsc="a" node="n1" score="-INFINITY"/>'
MONITOR = '<op id="m" name="monitor" interval="10s" enabled="false"/>'
CIB = f"""<cib validate-with="pacemaker-3.9" crm_feature_set="3.0.14"
admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">{DELAY}
<nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="nodes-1">{STANDBY}</instance_attributes></node>
</nodes><resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="a-own"><nvpair id="p" name="passwd" value="sesame"/></instance_attributes>
<meta_attributes id="a-meta_attributes">{STOPPED}</meta_attributes><operations>{MONITOR}</operations>
</primitive></resources><constraints>{BAN}</constraints></configuration><status/></cib>"""
BY_NAME = [
    ("61s", "62s"),
    (STANDBY, ""),
    (STOPPED, ""),
    (STOPPED, STOPPED + '<nvpair id="new" name="priority" value="1"/>'),
    (BAN, ""),
]
BY_ID = [
    (DELAY, ""),
    ("cluster-delay", "dc-deadtime"),
    ("10s", "20s"),
    (' enabled="false"', ""),
    (MONITOR, MONITOR + '<op id="new" name="stop" interval="0"/>'),
    ("</constraints>", '</constraints><op_defaults><meta_attributes id="o"/></op_defaults>'),
]


@pytest.fixture
def typed(tmp_path):
    """Runs commands on a file with the CIB, and returns its settings."""
    for program in ("crm", "pcs", "cibadmin"):
        require(None if shutil.which(program) else f"{program} is not installed")
    path = tmp_path / "cib.xml"
    path.write_text(CIB)
    editor = tmp_path / "editor"
    editor.write_text('#!/bin/sh\nnew=$(sed s/61s/62s/ "$1"); echo "$new" > "$1"\n')
    editor.chmod(0o755)
    env = {**os.environ, "CIB_file": str(path), "EDITOR": str(editor), "HOME": str(tmp_path)}
    env |= QUICK_START

    keyboard, terminal = os.openpty()  # crmsh opens an editor only on a terminal

    def run(*lines):
        for line in lines:
            if line.startswith("crm "):
                require_crm()
            script = f'pcs() {{ command pcs -f "$CIB_file" "$@"; }}; {line}'
            subprocess.run(["bash", "-c", script], env=env, check=True, stdin=terminal, timeout=120)
        return settings(path.read_text())

    yield run
    os.close(keyboard)
    os.close(terminal)


def settings(cib):
    """Without ids and empty sets."""
    return sorted(
        (one.tag, sorted(pair for pair in one.items() if pair[0] != "id"))
        for one in ET.fromstring(cib).find("configuration").iter()
        if not one.tag.endswith("_attributes")
    )


CHANGES = [(shell, one) for shell in Shell for one in BY_NAME] + [
    (Shell.NONE, one) for one in BY_ID
]
CHANGES.remove((Shell.CRM, (STANDBY, "")))  # It needs a running cluster; the lab types it.


@pytest.mark.real
@pytest.mark.parametrize(("shell", "change"), CHANGES)
def test_a_change_and_its_undo(typed, shell, change):
    after = CIB.replace(*change)
    patch, _ = patch_steps(CIB.encode(), after.encode())
    (command,) = shell_commands(patch.do, CIB.encode(), shell)
    assert shell is Shell.NONE or command.startswith(f"{shell.value} ")
    assert typed(command) == settings(after)
    assert typed(*shell_commands(patch.undo, after.encode(), Shell.NONE)) == settings(CIB)


@pytest.mark.real
@pytest.mark.parametrize("shell", Shell)
def test_the_editor(typed, shell):
    assert typed(shell.edit) == settings(CIB.replace("61s", "62s"))


@pytest.mark.real
@pytest.mark.parametrize("shell", Shell)
def test_clear(typed, shell):
    assert typed(shell.clear_move("a")) == settings(CIB.replace(BAN, ""))


def test_an_undo_only_sets_a_standby_after_a_check():
    before, after = CIB.encode(), CIB.replace(STANDBY, "").encode()
    *_, undo = patch_instructions(patch_steps(before, after)[0], before, after, Shell.CRM)
    assert undo.startswith("hadoctor plan --stop=n1 --all --fail-on unsafe && crm_standby")


@pytest.mark.parametrize("change", [("sesame", "other"), ("cli-ban-a-on-n1", "never")])
def test_passwords_and_replacements_need_the_editor(change):
    before, after = CIB.encode(), CIB.replace(*change).encode()
    first, *_ = patch_instructions(patch_steps(before, after)[0], before, after, Shell.CRM)
    assert first.strip() == Shell.CRM.edit


@pytest.mark.parametrize(
    ("system", "crmsh", "pcs", "shell"),
    [
        ("rhel", "4.6", True, Shell.PCS),
        ("sles", "4.6", True, Shell.CRM),
        ("rhel", "4.6", False, Shell.CRM),
        ("debian", None, True, Shell.PCS),
        ("rhel", None, False, Shell.NONE),
    ],
)
def test_the_installed_shell(system, crmsh, pcs, shell):
    assert shell_of(Identity("n1", os_id=system, crmsh=crmsh, pcs=pcs)) is shell
    assert shell_of(Unknown("a file")) is Shell.CRM


def test_rules_use_the_installed_shell(tmp_path):
    facts = '{"Identity": {"hostname": "n1", "os_id": "rhel", "pcs": true}}'
    report = check(CIB, name="cib.xml", folder=tmp_path, facts=facts)
    (found,) = (one.finding for one in report.findings if one.code == "CON002")
    assert "pcs resource clear a" in found.why


def test_a_cluster_that_pcs_has_set_up_gets_pcs_while_that_is_installed():
    host = Identity("n1", os_id="debian", crmsh="4.4", pcs=True, pcs_knows_hosts=True)
    assert shell_of(host) is Shell.PCS
    assert shell_of(host._replace(pcs=False)) is Shell.CRM
