"""A few runs of the installed command, which need neither root nor cluster software."""

import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor import __version__
from tests.cli.test_check import BAD
from tests.distributions import FIXTURES

pytestmark = pytest.mark.installed


def hadoctor(*arguments, folder):
    command = [Path(sys.executable).with_name("hadoctor"), *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        (["--version"], 0, __version__),
        (["check", "--help"], 0, "--unsafe-fixes"),
        (["check", FIXTURES / "tutorial"], 1, "TOT001"),
        (["diagnose", FIXTURES / "pasted/lab-loopback/paste.txt"], 1, "RUN294"),
        (["rule", "COR006"], 0, "COR006"),
    ],
    ids=["version", "help", "check", "diagnose", "rule"],
)
def test_it_answers(tmp_path, arguments, code, text):
    done = hadoctor(*arguments, folder=tmp_path)
    assert (done.returncode, text in done.stdout) == (code, True), done


def test_it_fixes_a_file(tmp_path):
    path = tmp_path / "corosync.conf"
    path.write_text(BAD.read_text())
    hadoctor("check", "--fix", path, folder=tmp_path)
    assert path.read_text() == BAD.read_text().replace('version: "2"', "version: 2")
