"""`hadoctor.check_text`."""

import json
import subprocess
import sys

import pytest

import hadoctor
from tests.cli.lsp.client import CONF


@pytest.mark.real
def test_an_unsaved_text_is_checked_like_its_file(tmp_path):
    file = tmp_path / "corosync.conf"
    (tmp_path / "hadoctor.toml").write_text('profile = "strict"\nignore = ["QUO"]')
    (tmp_path / "hosts").write_text("127.0.1.1 node1\n")
    text = CONF.replace("10.0.0.1", "node1")
    report = hadoctor.check_text(text, str(file))
    file.write_text(text)
    command = [sys.executable, "-m", "hadoctor", "check", "--format", "json", file]
    saved = json.loads(subprocess.run(command, capture_output=True).stdout)["findings"]
    assert saved
    assert [(found.code, found.severity.word) for found in report.findings] == [
        (found["code"], found["severity"]) for found in saved
    ]


def test_only_check_text_reads_the_settings(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "hadoctor.toml").write_text("ignor = []")
    assert hadoctor.check(text=CONF, name="corosync.conf").findings
    with pytest.raises(ValueError, match="unknown setting"):
        hadoctor.check_text(CONF)
