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


def test_the_manual_shows_the_rolling_update() -> None:
    playbook = (PLAYBOOKS / "rolling-update.yml").read_text()
    assert f"```yaml\n{playbook}```" in (ROOT / "docs/maintenance.md").read_text()


FAKE_HADOCTOR = """\
#!/bin/sh
case "$*" in
*--fail-on*) status=200 ;;
plan*) status=$STATUS ;;
*) exit ;;
esac
echo '{"stop": {"if_refused": [], "requests": [{"outcome": "answered", "status": '$status'}]}}'
"""


@pytest.mark.real
@pytest.mark.parametrize(("status", "last"), [(200, "systemctl stop"), (404, "--delete")])
def test_a_node_is_only_stopped_if_the_requests_fare_as_before(tmp_path, status, last) -> None:
    required.require(None if shutil.which("ansible-playbook") else "ansible-core is not installed")
    log = tmp_path / "log"
    # The failure of systemctl ends the run before the reboot.
    record = f'#!/bin/sh\necho "${{0##*/}} $*" >> {log}; test "${{0##*/}}" != systemctl\n'
    programs = dict.fromkeys(("crm_standby", "crm_resource", "systemctl"), record)
    for name, text in {**programs, "hadoctor": FAKE_HADOCTOR}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    options = {"nodes": "all", "update": "false", "tries": 1, "ansible_become": False}
    options |= {"ansible_python_interpreter": sys.executable, "ansible_pipelining": True}
    playbook = PLAYBOOKS / "rolling-update.yml"
    folders = dict.fromkeys(("HOME", "ANSIBLE_REMOTE_TEMP"), str(tmp_path))
    path = f"{tmp_path}:{os.environ['PATH']}"
    ran = subprocess.run(
        ["ansible-playbook", "-i", "n1,", "-c", "local", "-e", json.dumps(options), playbook],
        env={"PATH": path, "LC_ALL": "C.UTF-8", "STATUS": str(status), **folders},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    )
    standby, wait, end = log.read_text().splitlines()
    assert ("--update on" in standby, "--wait" in wait, last in end) == (True, True, True), ran
    assert ran.returncode == 2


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
