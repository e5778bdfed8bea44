"""Writing files loses nothing: no owner, mode, link or comment, and no half of an update."""

import errno
import fcntl
import os
import shutil
import subprocess
import threading
from pathlib import Path

import pytest

from hadoctor.cli.generate_folder import write_folder
from hadoctor.edit import unsafe_if_comment_is_lost
from hadoctor.finding import Applicability, Edit, Fix
from hadoctor.source import Source
from hadoctor.util.safe_write import write_file

FIXTURES = Path(__file__).parents[2] / "fixtures/writing"
GENERATE = "generate web.toml -o out"


@pytest.fixture(autouse=True)
def inputs(cli, tmp_path):
    shutil.copytree(FIXTURES, tmp_path, dirs_exist_ok=True)


def edit(name, old, new):
    text = Path(name).read_text()
    assert old in text
    Path(name).write_text(text.replace(old, new))


def contents():
    return {path.name: path.read_bytes() for path in Path("out").iterdir()}


def attributes():
    statuses = {path.name: path.stat() for path in Path("out").iterdir()}
    return {name: (info.st_mode, info.st_uid, info.st_gid) for name, info in statuses.items()}


def test_generate_keeps_owners_and_modes(cli):
    assert cli(GENERATE).code == 0
    for path in Path("out").iterdir():
        path.chmod(0o700 if path.suffix == ".sh" else 0o600)
        if os.geteuid() == 0:
            os.chown(path, 1234, 5678)
    before = attributes()
    edit("web.toml", "192.0.2.12", "192.0.2.22")
    assert cli(GENERATE).code == 0
    assert b"192.0.2.22" in contents()["install-beta.sh"]
    assert attributes() == before


def test_a_file_that_gains_a_secret_becomes_private_once(cli):
    assert cli(GENERATE).code == 0
    Path("out/cluster.pcs.sh").chmod(0o755)
    edit("web.toml", 'password_script = "/root/ipmi-password"', 'password = "MadeUp1"')
    assert cli(GENERATE).code == 0
    modes = {name: mode & 0o777 for name, (mode, *_) in attributes().items()}
    assert (modes["cluster.crm"], modes["cluster.pcs.sh"]) == (0o600, 0o700)
    Path("out/cluster.crm").chmod(0o640)
    edit("web.toml", "MadeUp1", "MadeUp2")
    assert cli(GENERATE).code == 0
    assert Path("out/cluster.crm").stat().st_mode & 0o777 == 0o640


@pytest.mark.parametrize("step", ["fsync", "replace"])
@pytest.mark.parametrize("failing_call", [1, 2, 3, 4])
def test_a_full_disk_leaves_all_the_old_files(cli, monkeypatch, step, failing_call):
    assert cli(GENERATE).code == 0
    before, calls, function = contents(), [], getattr(os, step)

    def fail_once(*arguments, **options):
        calls.append(arguments)
        if len(calls) == failing_call:
            raise OSError(errno.ENOSPC, "No space left on device")
        return function(*arguments, **options)

    edit("web.toml", "192.0.2.12", "192.0.2.22")
    monkeypatch.setattr(os, step, fail_once)
    done = cli(GENERATE)
    assert (done.code, "no space left on device" in done.err) == (3, True)
    assert contents() == before
    edit("web.toml", "192.0.2.22", "192.0.2.23")
    assert cli(GENERATE).code == 0


def test_a_second_run_waits_for_the_first():
    os.mkdir("out")
    first_run = os.open("out", os.O_RDONLY)
    fcntl.flock(first_run, fcntl.LOCK_EX)
    seen = []

    def finish_first_run():
        seen.extend(["first run", *os.listdir("out")])
        os.close(first_run)

    threading.Timer(0.05, finish_first_run).start()
    write_folder({"hosts": b""}, "out", secret=frozenset(), input_name=None, key=False)
    assert seen == ["first run"]
    assert "hosts" in contents()


def test_a_safe_fix_keeps_the_comment_of_a_line_that_it_removes(cli):
    cli("check --no-config --fix corosync.conf")
    kept = "    # the auditors need this, ticket 4711\n    debug: off\n    to_syslog: yes\n"
    assert f"logging {{\n{kept}}}" in Path("corosync.conf").read_text()


@pytest.mark.parametrize(
    ("old", "new", "applicability"),
    [
        ("a=1 # why\n", "", Applicability.UNSAFE),
        ("<op><!-- why --></op>", "", Applicability.UNSAFE),
        ("a=1 # why\n", "# why\n", Applicability.SAFE),
        ("rule #uname eq n1", "", Applicability.SAFE),
    ],
)
def test_a_fix_that_deletes_a_comment_is_not_safe(old, new, applicability):
    fix = Fix("change it", (Edit(Source("file", old.encode()).whole, new),))
    assert unsafe_if_comment_is_lost(fix).applicability is applicability


def test_a_fix_does_not_separate_hard_links(cli):
    os.link("corosync.conf", "other-name")
    done = cli("check --no-config --fix corosync.conf")
    assert "has hard links" in done.err
    assert Path("corosync.conf").samefile("other-name")


def test_a_report_is_written_to_all_names_of_its_file():
    os.link("corosync.conf", "other-name")
    write_file("corosync.conf", b"report")
    assert Path("other-name").read_bytes() == b"report"


@pytest.mark.real
def test_patch_applies_the_diff_of_a_path_with_a_space(cli):
    os.mkdir("site a")
    path = Path(shutil.move("corosync.conf", "site a"))
    edit(path, " # the auditors need this, ticket 4711", "")
    edit(path, "token:", "tokn:")
    diff = cli("check --no-config --diff --unsafe-fixes .").out
    subprocess.run(["patch", "--batch", "-p0"], input=diff, text=True, check=True)
    assert "token: 3000" in path.read_text()
