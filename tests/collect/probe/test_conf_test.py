"""While corosync is down, `corosync -t` says whether a start can work."""

import shutil
import subprocess

import pytest

from hadoctor.collect.probe.conf_test import quiet_check_command, with_conf_test
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services
from hadoctor.target import DEFAULT_TARGETS
from tests.required import require

from .worlds import CONF, world

TEST = "\0".join(quiet_check_command(DEFAULT_TARGETS.corosync))


def rejected(text):
    return 8, "", f"parser error: /tmp/hadoctor-test.a1B2c3/{text}\n"


@pytest.mark.parametrize(
    ("answer", "options", "error"),
    [
        ((0, "", "notice  [MAIN  ] Corosync Cluster Engine exiting normally"), "", ""),
        (rejected("uidgid.d/a:3: no group"), "", "/etc/corosync/uidgid.d/a:3: no group"),
        (rejected("stdin:3: Invalid cipher"), "", "/etc/corosync/corosync.conf:3: Invalid cipher"),
        (rejected("stdin:22: Missing closing brace"), "", "corosync.conf: Missing closing brace"),
        (rejected("stdin:3: Invalid cipher"), '#COROSYNC_OPTIONS="-c /a"', "Invalid cipher"),
        (rejected("stdin:3: Invalid cipher"), 'COROSYNC_OPTIONS="-c /a"', None),
        ((127, "", "corosync: not found"), "", None),
        ({"unknown": "no answer"}, "", None),
    ],
)
def test_its_answer_becomes_a_fact(answer, options, error):
    commands = {"corosync -v": "Corosync Cluster Engine, version '3.1.7'", TEST: answer}
    machine = FailureRecordingWorld(world({"/etc/default/corosync": options}, commands))
    found = with_conf_test(machine, {Stack: Stack(), Services: Services()}).conf_error
    assert found.endswith(error) if error else found == error


@pytest.mark.real
@pytest.mark.parametrize(("group", "code"), [("root", 0), ("", 8)])
def test_corosync_also_reads_the_files_beside_its_configuration(tmp_path, group, code):
    require(None if shutil.which("corosync") else "corosync is not installed")
    (tmp_path / "corosync.conf").write_text(CONF.replace("10.0.0.", "127.0.0."))
    (tmp_path / "uidgid.d").mkdir()
    (tmp_path / "uidgid.d/a").write_text(f"uidgid {{\ngid: {group}\n}}\n")
    command = quiet_check_command(DEFAULT_TARGETS.corosync, str(tmp_path / "corosync.conf"))
    result = subprocess.run(command, capture_output=True, check=False)
    assert result.returncode == code, result.stderr
