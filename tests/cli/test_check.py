"""`hadoctor check` as a user runs it: exit codes, formats, inputs."""

from __future__ import annotations

import gc
import json
import os
import subprocess
import sys
from pathlib import Path
from shutil import which

import pytest

from hadoctor.cli import main
from tests.cli import here
from tests.daemon.fixtures import CORPUS

GOOD = CORPUS / "good-knet-3n-01.conf"
BAD = CORPUS / "bad-quoted-number.conf"


def hadoctor(
    *arguments: str | Path, stdin: bytes = b"", check: bool = False
) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(
        [sys.executable, "-m", "hadoctor", *map(str, arguments)],
        input=stdin,
        capture_output=True,
        timeout=60,
        check=check,
    )


@pytest.mark.real
@pytest.mark.parametrize(
    ("streams", "code"), [(">/dev/full", 2), (">&-", 1), ("2>&-", 1), ("<&- >&- 2>&-", 1)]
)
def test_streams_that_take_nothing(streams: str, code: int) -> None:
    command = f"{sys.executable} -m hadoctor check {BAD} {streams}"
    done = subprocess.run(["sh", "-c", command], capture_output=True, timeout=60, check=False)
    assert done.returncode == code
    assert b"bug in hadoctor" not in done.stderr
    assert b"ignored" not in done.stderr


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["check", GOOD, "--fail-on", "error"], 0),
        (["check", BAD], 1),
        (["check", BAD, "--exit-zero"], 0),
        (["check", BAD, "--ignore", "COR,TOT,NET,QUO,SEC"], 0),
        (["check", BAD, "--select", "XYZ"], 2),
        (["check", BAD, "--format", "nonsense"], 2),
        (["check", BAD, "--output", "json"], 2),
        (["check", BAD, "--target", "corosync=9"], 2),
        (["check", BAD, "--fail-on", "fatal"], 2),
        (["check", BAD, "--no-such-option"], 2),
        (["check", "/no/such/file"], 3),
        (["check", "/dev/null"], 3),
        (["check", CORPUS / "verdicts.jsonl", BAD], 3),
        (["rule", "COR006"], 0),
        (["rule", "COR999"], 2),
        (["explain", "totem.token"], 0),
        (["explain", "tokn"], 2),
        (["convert", GOOD, "--to", "cmap"], 0),
        (["convert", GOOD, "--to", "nonsense"], 2),
        (["convert", "/no/such/file", "--to", "cmap"], 3),
        (["nonsense"], 2),
        (["--version"], 0),
        (["--help"], 0),
        (["check", "--help"], 0),
    ],
    ids=lambda value: " ".join(map(str, value))[-40:] if isinstance(value, list) else None,
)
def test_exit_codes(arguments: list[str | Path], code: int) -> None:
    done = here.hadoctor(*arguments, cwd=Path.cwd())
    assert done.returncode == code, (done.stdout, done.stderr)
    assert "Traceback" not in done.stderr


def test_convert_names_a_value_that_the_cmap_lacks(cli):
    Path("corosync.conf").write_text("totem {\nversion: 2\ntoken: 5s\n}\n")
    done = cli("convert corosync.conf --to cmap")
    assert (done.code, done.err) == (1, "corosync.conf:3:8: not a number\n")
    done = cli("convert corosync.conf --to json")
    assert (done.code, '"5s"' in done.out) == (0, True)


@pytest.mark.real
def test_standard_input_has_a_name() -> None:
    done = hadoctor(
        "check", "-", "--stdin-name", "a/b.conf", "--format", "brief", stdin=BAD.read_bytes()
    )
    assert done.stdout.startswith(b"a/b.conf:")


@pytest.mark.real
def test_several_outputs(tmp_path: Path) -> None:
    file = tmp_path / "report.json"
    done = hadoctor("check", BAD, "--format", "brief", "--output", f"json={file}")
    report = json.loads(file.read_text())
    assert len(report["findings"]) == len(done.stdout.splitlines())


@pytest.mark.real
def test_a_folder_is_searched(tmp_path: Path) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "a" / "corosync.conf").write_bytes(BAD.read_bytes())
    (tmp_path / "other.conf").write_text("[section]\nkey = value\n")
    done = hadoctor("check", tmp_path, "--format", "json")
    assert [i["path"] for i in json.loads(done.stdout)["inputs"]] == [
        str(tmp_path / "a" / "corosync.conf")
    ]


@pytest.mark.real
def test_a_file_counts_once(tmp_path: Path) -> None:
    file = tmp_path / "corosync.conf"
    file.write_bytes(BAD.read_bytes())
    (tmp_path / "link.conf").symlink_to(file)
    alone = hadoctor("check", "--format", "brief", file)
    again = hadoctor("check", "--format", "brief", file, file, tmp_path / "link.conf", tmp_path)
    assert again.stdout == alone.stdout


@pytest.mark.real
def test_a_language_is_known_by_its_text(tmp_path: Path) -> None:
    crm, cib, other = tmp_path / "a", tmp_path / "b", tmp_path / "c"
    crm.write_text("primitive a ocf:heartbeat:Dummy\nproperty stonith-enabled=false\n")
    cib.write_text('<cib validate-with="pacemaker-3.9"><configuration/></cib>\n')
    other.write_text("<html></html>\n")
    done = hadoctor("check", "--format", "json", crm, cib, other)
    assert done.returncode == 3
    inputs = json.loads(done.stdout)["inputs"]
    assert [i["kind"] for i in inputs] == ["crm", "cib", "unknown"]
    assert "a web page (<html>), not a configuration" in inputs[2]["error"]


@pytest.mark.real
def test_a_closed_pipe_is_no_error(tmp_path: Path) -> None:
    command = f"{sys.executable} -m hadoctor check {CORPUS} | head -n 1"
    done = subprocess.run(["bash", "-c", command], capture_output=True, timeout=120)
    assert b"Traceback" not in done.stderr
    assert b"Broken" not in done.stderr


@pytest.mark.real
@pytest.mark.parametrize("format_", ["human", "json-lines"])
def test_a_closed_pipe_changes_neither_the_exit_code_nor_other_outputs(format_, tmp_path) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    report = tmp_path / "report.json"
    command = [sys.executable, "-m", "hadoctor", "check", BAD, "--format", format_]
    with open(writer) as pipe:
        done = subprocess.run([*command, "--output", f"json={report}"], stdout=pipe, timeout=120)
    assert done.returncode == 1
    assert json.loads(report.read_text())["findings"]


@pytest.mark.real
def test_names_of_files_may_be_odd(tmp_path: Path) -> None:
    file = tmp_path / "corosync\x1b[2J\udcff.conf"
    try:
        file.write_bytes(BAD.read_bytes())
    except OSError:
        pytest.skip("this file system does not take such names")
    for format_ in ("human", "brief", "json"):
        done = hadoctor("check", file, "--format", format_)
        assert done.returncode == 1, done.stderr
        assert b"\x1b" not in done.stdout


def with_closed(path: Path, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    """The program, run by somebody who may not read this file or folder."""
    command = [sys.executable, "-m", "hadoctor", *map(str, arguments)]
    path.chmod(0)
    if os.geteuid() == 0:  # root without the right to read everything
        if not which("setpriv"):
            pytest.skip("needs setpriv")
        os.chown(path, 65534, 65534)
        command = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", *command]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    path.chmod(0o700)
    return done


@pytest.mark.real
@pytest.mark.parametrize("closed", ["corosync", "corosync/corosync.conf"])
@pytest.mark.parametrize("given", ["", "corosync", "corosync/corosync.conf"])
def test_what_may_not_be_read_is_not_called_missing(
    closed: str, given: str, tmp_path: Path
) -> None:
    (tmp_path / "corosync").mkdir()
    (tmp_path / "corosync" / "corosync.conf").write_bytes(GOOD.read_bytes())
    done = with_closed(tmp_path / closed, "check", tmp_path / given)
    assert done.returncode == 3, done.stderr
    assert "not checked: " in done.stdout
    assert "permission denied" in done.stdout
    assert "no corosync.conf" not in done.stdout


def test_ctrl_c_during_the_first_imports_gives_no_traceback(monkeypatch):
    def interrupted():
        raise KeyboardInterrupt

    monkeypatch.setattr("hadoctor.cli.pipes.ignore_broken_pipes", interrupted)
    with pytest.raises(SystemExit) as ended:
        main(["--version"])
    gc.enable()
    assert ended.value.code == 130


PLACES_OF_CTRL_C = {
    "weakref callback": "lock = set(); reference = weakref.ref(lock, interrupt); del lock",
    "finalizer": "type('File', (), {'__del__': interrupt})()",
    "new class": "type('Owner', (), {'field': type('Field', (), {'__set_name__': interrupt})()})",
}
COMMAND_THAT_WAITS = """
import signal, time, weakref
import hadoctor.cli

def interrupt(*_):
    signal.raise_signal(signal.SIGINT)

def command(_arguments):
    {}
    time.sleep(20)

hadoctor.cli._run = command
hadoctor.cli.main()
"""
"""The sleep stands for the rest of a command. It runs to its end only if Ctrl-C is lost."""


def run_command_that_waits(statement):
    program = COMMAND_THAT_WAITS.format(statement)
    return subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)


@pytest.mark.real
@pytest.mark.parametrize("place", PLACES_OF_CTRL_C)
def test_ctrl_c_ends_the_command_where_python_would_drop_or_wrap_it(place):
    done = run_command_that_waits(PLACES_OF_CTRL_C[place])
    assert (done.returncode, done.stderr) == (130, "")


@pytest.mark.real
def test_another_error_in_a_finalizer_is_still_shown():
    done = run_command_that_waits("type('File', (), {'__del__': lambda _: 1 / 0})(); return")
    assert done.returncode == 0
    assert "ZeroDivisionError" in done.stderr
