"""The playbooks of the manual, as far as they can be tried without a cluster."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests import required

from .pages import ROOT

PLAYBOOKS = ROOT / "packaging/ansible"


@pytest.mark.real
@pytest.mark.parametrize(
    ("status", "settings", "last"),
    [(0, [], ["systemctl stop pacemaker corosync"]), (1, ["--config", "/site's  own.toml"], [])],
)
def test_a_node_is_only_stopped_if_the_drill_passes(tmp_path, status, settings, last) -> None:
    required.require(None if shutil.which("ansible-playbook") else "ansible-core is not installed")
    log = tmp_path / "log"
    # The failure of systemctl ends the run before the reboot.
    text = f'#!/bin/sh\necho "${{0##*/}} $*" >> {log}\n'
    text += "case $1 in drill) exit $STATUS;; stop) exit 1;; esac\n"
    for name in ("hadoctor", "systemctl"):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    options = {"nodes": "all", "update": "false", "ansible_become": False}
    options |= {"ansible_python_interpreter": sys.executable, "ansible_pipelining": True}
    options |= {"hadoctor_options": settings} if settings else {}
    hosts = tmp_path / "inventory"
    hosts.write_text("n1 ansible_host=127.0.0.2 ansible_user=admin\nn2 ansible_host=127.0.0.3\n")
    playbook = PLAYBOOKS / "rolling-update.yml"
    folders = dict.fromkeys(("HOME", "ANSIBLE_REMOTE_TEMP"), str(tmp_path))
    path = f"{tmp_path}:{os.environ['PATH']}"
    ran = subprocess.run(
        [
            "ansible-playbook",
            "-i",
            hosts,
            "-clocal",
            "--limit=n1",
            "-e",
            json.dumps(options),
            playbook,
        ],
        env={"PATH": path, "LC_ALL": "C.UTF-8", "STATUS": str(status), **folders},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    )
    on = "--on admin@127.0.0.2,127.0.0.3"
    drill = " ".join(["hadoctor drill n1", on, *settings, "--keep-standby --yes"])
    assert log.read_text().splitlines()[2:] == [drill, *last], ran
    assert ran.returncode == 2
    assert f"changed={len(last)} ".encode() in ran.stdout


@pytest.mark.real
def test_a_template_in_a_finding_stays_text(tmp_path) -> None:
    required.require(None if shutil.which("ansible-playbook") else "ansible-core is not installed")
    program = tmp_path / "hadoctor"
    program.write_text("#!/bin/sh\necho 'HADOCTOR WARNING - {{ 6 * 7 }} | errors=0'; exit 1\n")
    program.chmod(0o755)
    options = {"hadoctor_command": str(program), "hadoctor_reports": str(tmp_path), "cluster": "c"}
    folders = dict.fromkeys(("HOME", "ANSIBLE_REMOTE_TEMP"), str(tmp_path))
    subprocess.run(
        ["ansible-playbook", "-i", "n1,", "-e", json.dumps(options), PLAYBOOKS / "diagnose.yml"],
        env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **folders},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=True,
    )
    assert (tmp_path / "summary.txt").read_text() == "c: WARNING - (( 6 * 7 ))\n"
