"""Settings: found in parent folders, and every mistake is reported with its place."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.engine.config import ConfigError, find, load
from hadoctor.finding import Severity
from hadoctor.target import Targets
from tests.cli.test_check import hadoctor
from tests.daemon.fixtures import CORPUS

ROOT = Path(__file__).parents[2]
BAD = CORPUS / "bad-quoted-number.conf"


def test_found_upwards(tmp_path: Path) -> None:
    inner = tmp_path / "a" / "b"
    inner.mkdir(parents=True)
    (tmp_path / "pyproject.toml").write_text("[tool.hadoctor]\nignore = ['COR']\n")
    (tmp_path / "a" / "pyproject.toml").write_text("[tool.other]\n")
    assert find(str(inner)) == str(tmp_path / "pyproject.toml")
    (tmp_path / "a" / "hadoctor.toml").write_text("")
    assert find(str(inner)) == str(tmp_path / "a" / "hadoctor.toml")


def test_everything(tmp_path: Path) -> None:
    file = tmp_path / "hadoctor.toml"
    file.write_text(
        """\
select = ["COR", "SEC"]
ignore = ["COR030"]
severity = { SEC001 = "error" }
target = { corosync = "3.0", pacemaker = "3.0" }
per-file-ignores = { "lab/*" = ["SEC"] }
"""
    )
    config = load(str(file))
    assert config.select == ("COR", "SEC")
    assert config.severity == {"SEC001": Severity.ERROR}
    assert config.targets == Targets().with_("corosync", "3.0").with_("pacemaker", "3.0")
    assert config.per_file_ignores == {"lab/*": ("SEC",)}


@pytest.mark.real
@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("ignor = []", "did you mean 'ignore'"),
        ("ignore = 'COR'", "list of codes"),
        ("severity = { SEC001 = 'fatal' }", "not 'fatal'"),
        ("target = { corosync = '9' }", "2.4, 3.0, 3.1, 3.2, next or an exact version"),
        ("target = { sbd = '2.1' }", "target must be"),
        ("target = { pacemaker = ['2.1'] }", "target.pacemaker must be 2.0, 2.1, 3.0 or"),
        ("x = \ny = 1", "line 1"),
    ],
)
def test_mistakes(tmp_path: Path, text: str, said: str) -> None:
    file = tmp_path / "hadoctor.toml"
    file.write_text(text)
    with pytest.raises(ConfigError, match=said):
        load(str(file))
    done = hadoctor("check", BAD, "--config", file)
    assert done.returncode == 2
    assert said.encode() in done.stderr


@pytest.mark.real
def test_used_by_check(tmp_path: Path) -> None:
    file = tmp_path / "hadoctor.toml"
    file.write_text('severity = { COR006 = "info" }\nselect = ["COR006"]\n')
    done = hadoctor("check", BAD, "--config", file, "--format", "json")
    assert [f["severity"] for f in json.loads(done.stdout)["findings"]] == ["info"]
    file.write_text('per-file-ignores = { "bad-*" = ["COR", "SEC", "TOT", "QUO", "NET"] }\n')
    assert hadoctor("check", BAD, "--config", file).returncode == 0
    assert hadoctor("check", BAD, "--config", file, "--no-config").returncode == 1


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_as_editors_on_windows_save_it(encoding: str, tmp_path: Path) -> None:
    file = tmp_path / "hadoctor.toml"
    file.write_bytes('ignore = ["COR030"]  # später\r\n'.encode(encoding))
    assert load(str(file)).ignore == ("COR030",)


@pytest.mark.real
def test_a_folder_that_is_gone_has_no_settings(tmp_path: Path) -> None:
    folder = tmp_path / "gone"
    folder.mkdir()
    command = f'rmdir "$1"; exec {sys.executable} -m hadoctor check --select COR006 {BAD}'
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    done = subprocess.run(
        ["sh", "-c", command, "sh", folder],
        cwd=folder,
        env=environment,
        capture_output=True,
        check=False,
    )
    assert done.returncode == 1, done.stderr
