"""`--fix`, `--diff`, `--ask`: what is written, and that nothing else in the file changes. Tests for
data loss are in test_fix_loses_nothing.py."""

from __future__ import annotations

import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cli.test_check import hadoctor
from tests.daemon.fixtures import CORPUS

pytestmark = pytest.mark.real

README = Path(__file__).parents[2] / "fixtures" / "readme"
BROKEN = (CORPUS / "bad-quoted-number.conf").read_bytes()


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "corosync.conf"
    path.write_bytes(BROKEN)
    path.chmod(0o640)
    return path


def test_fix_writes_and_a_second_run_changes_nothing(file: Path) -> None:
    hadoctor("check", "--fix", file)
    once = file.read_bytes()
    assert once == BROKEN.replace(b'version: "2"', b"version: 2")
    hadoctor("check", "--fix", file)
    assert file.read_bytes() == once


@pytest.mark.parametrize("number", ["1" + "0" * 20, "0" * 20 + "9" * 20])
def test_a_number_that_is_too_large_has_no_fix(file: Path, number: str) -> None:
    file.write_text(f"totem {{\n    version: 2\n    config_version: {number}\n}}\n")
    report = hadoctor("check", "--select", "COR006", file).stdout
    assert b"config_version must be an integer" in report
    assert b"--fix" not in report


def test_diff_writes_nothing_and_tells_by_its_exit_code(file: Path) -> None:
    done = hadoctor("check", "--diff", file)
    assert done.returncode == 1
    assert b"+    version: 2\n" in done.stdout
    assert file.read_bytes() == BROKEN
    hadoctor("check", "--fix", file)
    assert hadoctor("check", "--diff", file).returncode == 0


def test_an_error_without_a_fix_is_not_clean(file: Path) -> None:
    file.write_bytes((CORPUS / "good-knet-3n-01.conf").read_bytes())
    assert hadoctor("check", "--diff", file).returncode == 0
    copy = file.with_name("cib.crm")
    copy.write_text("property stonith-enabled=false no-quorum-policy=ignore\nnode a\nnode b\n")
    done = hadoctor("check", "--diff", copy)
    assert (done.returncode, b"+++" in done.stdout) == (1, False)
    assert hadoctor("check", "--diff", "--exit-zero", copy).returncode == 0


def test_no_option_is_ignored_silently(file: Path) -> None:
    done = hadoctor("check", "--ask", file)
    assert (done.returncode, done.stdout) == (2, b"")
    assert b"--ask" in done.stderr
    assert b"--unsafe-fixes has no effect" in hadoctor("check", "--unsafe-fixes", file).stderr
    assert file.read_bytes() == BROKEN


def test_what_the_settings_ignore_is_not_fixed(file: Path) -> None:
    settings = file.with_name("hadoctor.toml")
    settings.write_text(f'per-file-ignores = {{ "{file}" = ["COR006"] }}\n')
    hadoctor("check", "--config", settings, "--fix", file)
    assert file.read_bytes() == BROKEN


@pytest.mark.parametrize("end", [b"\n", b""])
def test_patch_takes_the_difference(file: Path, end: bytes) -> None:
    file.write_bytes(b'totem {\n\tversion: "2"\n}' + end)
    shown = hadoctor("check", "--diff", "--select", "COR006", file).stdout
    hunk = b'@@ -1,3 +1,3 @@\n totem {\n-\tversion: "2"\n+\tversion: 2\n }\n'
    assert hunk + (b"" if end else b"\\ No newline at end of file\n") in shown
    assert (b"No newline" in shown) != bool(end)


@pytest.mark.parametrize(("answer", "changed"), [(b"y\n", True), (b"n\n", False), (b"", False)])
def test_ask(file: Path, answer: bytes, changed: bool) -> None:
    hadoctor("check", "--fix", "--ask", "--select", "COR006", file, stdin=answer)
    assert (file.read_bytes() != BROKEN) is changed


def test_ask_once_about_a_misspelt_option(tmp_path: Path) -> None:
    """Without `two_node`, another rule would add it."""
    conf = tmp_path / "corosync.conf"
    conf.write_bytes((README / "corosync.conf").read_bytes())
    only = ("--select", "COR005,QUO001", "--unsafe-fixes")
    done = hadoctor("check", "--fix", "--ask", *only, conf, stdin=b"y\nn\n")
    assert b"COR005" in done.stderr + done.stdout
    assert b"QUO001" not in done.stderr + done.stdout
    assert conf.read_text().count("two_node:") == 1


def test_ask_shows_the_change(file: Path) -> None:
    done = hadoctor("check", "--fix", "--ask", "--select", "COR006", file, stdin=b"d\ny\n")
    assert b"+    version: 2" in done.stderr
    assert file.read_bytes() != BROKEN


def test_mode_and_links_stay(file: Path, tmp_path: Path) -> None:
    link = tmp_path / "link.conf"
    link.symlink_to(file)
    hadoctor("check", "--fix", link)
    assert link.is_symlink()
    assert file.read_bytes() != BROKEN
    assert file.stat().st_mode & 0o7777 == 0o640
    assert sorted(p.name for p in tmp_path.iterdir()) == ["corosync.conf", "link.conf"]


def test_attributes_stay(file: Path) -> None:
    try:
        os.setxattr(file, "user.note", b"kept")
    except OSError:
        pytest.skip("this file system has no attributes")
    hadoctor("check", "--fix", file)
    assert file.read_bytes() != BROKEN
    assert os.getxattr(file, "user.note") == b"kept"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_owner_stays(file: Path) -> None:
    os.chown(file, 12345, 23456)
    hadoctor("check", "--fix", file)
    assert (file.stat().st_uid, file.stat().st_gid) == (12345, 23456)


def test_more_fixes_than_findings_are_listed(file: Path) -> None:
    """In two formats. Findings that were not listed before take the place of fixed ones."""
    node = b"    node {\n        name: a\n    }%s\n"
    file.write_bytes(b"nodelist {\n" + (node % b"," + node % b";") * 1500 + b"}\n")
    done = subprocess.run(
        [sys.executable, "-m", "hadoctor", "check", "--fix", file],
        capture_output=True,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_CPU, (30, 30)),
        check=False,
    )
    assert done.returncode == 1, done.stderr[-500:]
    assert file.read_bytes() == b"nodelist {\n" + (node % b"") * 3000 + b"}\n"
