"""`--fix` and `--output` never lose a text, whatever happens to the files in the meantime."""

from __future__ import annotations

import gzip
import json
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.util.safe_write import replace
from tests.cli.test_check import hadoctor
from tests.collect.inputs.test_language import CIB, FACTS, FOREIGN
from tests.daemon.fixtures import CORPUS

pytestmark = pytest.mark.real

BROKEN = (CORPUS / "bad-quoted-number.conf").read_bytes()
FIXED = BROKEN.replace(b'version: "2"', b"version: 2")
CLEAN = (CORPUS / "good-knet-3n-01.conf").read_bytes()
# With a full disk, Python would leave half of a compiled module behind for all later tests.
PROGRAM = (sys.executable, "-B", "-m", "hadoctor", "check", "--no-config", "--fix")


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "corosync.conf"
    path.write_bytes(BROKEN)
    return path


def leftovers(folder: Path) -> list[Path]:
    return list(folder.rglob(".hadoctor-*"))


def full_disk() -> None:
    """A full disk for the program: only the first bytes of a file can be written."""
    resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100))


def test_what_is_not_recognised_is_never_written(tmp_path: Path) -> None:
    texts = {name: data for name, (data, _) in FOREIGN.items()}
    saved = {**FACTS, "texts": {"corosync.conf": {"origin": "/c", "text": BROKEN.decode()}}}
    texts["node1.json"] = json.dumps(saved, sort_keys=True, indent=2).encode()
    texts["grep"] = b"".join(b"%d:%s\n" % x for x in enumerate(BROKEN.split(b"\n"), 1))
    for name, data in texts.items():
        (tmp_path / name).write_bytes(data)
    done = hadoctor("check", "--fix", "--unsafe-fixes", *(tmp_path / name for name in texts))
    assert done.returncode == 3
    assert b"applied" not in done.stderr
    assert {name: (tmp_path / name).read_bytes() for name in texts} == texts


def edited(path: Path) -> None:
    path.write_bytes(BROKEN.replace(b"openssl", b"nss"))


def exchanged(path: Path) -> None:
    path.rename(path.with_name("old"))
    edited(path)


def removed(path: Path) -> None:
    path.unlink()


def made_a_folder(path: Path) -> None:
    path.unlink()
    path.mkdir()


@pytest.mark.parametrize("meanwhile", [edited, exchanged, removed, made_a_folder])
def test_a_file_that_changes_while_the_question_is_open(
    file: Path, meanwhile: Callable[[Path], None]
) -> None:
    command = [*PROGRAM, "--ask", "--select", "COR006", str(file)]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe) as process:
        assert process.stderr is not None
        asked = b""
        while b"[y/n/d]" not in asked:
            asked += os.read(process.stderr.fileno(), 4096)
        meanwhile(file)
        changed = file.read_bytes() if file.is_file() else None
        _, said = process.communicate(b"y\n", timeout=60)
    assert process.returncode == 5
    assert b"corosync.conf" in said
    assert b"applied" not in said
    assert (file.read_bytes() if file.is_file() else None) == changed
    assert not leftovers(file.parent)


@pytest.fixture
def open_folder() -> Iterator[Path]:
    """A folder that another user can also write to."""
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o777)
        yield Path(name)


def test_a_read_only_file_stays(open_folder: Path) -> None:
    """Its folder would allow replacing it. Root can write to every file, so another user tries."""
    path = open_folder / "corosync.conf"
    path.write_bytes(BROKEN)
    path.chmod(0o444)
    if os.geteuid() == 0:
        os.chown(path, 65534, 65534)
    child = os.fork()
    if child == 0:
        try:
            if os.geteuid() == 0:
                os.setuid(65534)
            replace(str(path), FIXED, BROKEN)
        except PermissionError:
            os._exit(13)
        os._exit(0)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 13
    assert path.read_bytes() == BROKEN
    assert not leftovers(open_folder)


def test_what_was_not_written_is_not_counted(file: Path) -> None:
    command = [*PROGRAM, str(file)]
    done = subprocess.run(command, capture_output=True, preexec_fn=full_disk, check=False)
    assert done.returncode == 5, done.stderr
    assert b"cannot be replaced" in done.stderr
    assert b"applied" not in done.stderr
    assert file.read_bytes() == BROKEN
    assert not leftovers(file.parent)


def test_a_file_with_hard_links_is_refused(file: Path, tmp_path: Path) -> None:
    os.link(file, tmp_path / "other")
    done = hadoctor("check", "--fix", file)
    assert (done.returncode, b"has hard links" in done.stderr) == (5, True)
    assert file.read_bytes() == BROKEN
    assert file.samefile(tmp_path / "other")


def test_runs_at_once(file: Path) -> None:
    runs = [subprocess.Popen([*PROGRAM, file], stdout=-3, stderr=-3) for _ in range(4)]
    assert {run.wait(60) for run in runs} <= {1, 5}
    assert file.read_bytes() == FIXED
    assert not leftovers(file.parent)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_a_signal_leaves_whole_files_and_tells_their_number(number: int, tmp_path: Path) -> None:
    files = [tmp_path / f"{n:03}" / "corosync.conf" for n in range(300)]
    for path in files:
        path.parent.mkdir()
        path.write_bytes(BROKEN)
    # nohup has SIGHUP ignored, which children inherit.
    process = subprocess.Popen(
        [*PROGRAM, tmp_path],
        stderr=subprocess.PIPE,
        stdout=-3,
        preexec_fn=lambda: signal.signal(number, signal.SIG_DFL),
    )
    until = time.monotonic() + 60
    while files[3].read_bytes() == BROKEN and time.monotonic() < until:
        time.sleep(0.001)
    process.send_signal(number)
    _, said = process.communicate(timeout=60)
    assert process.returncode == 128 + number
    texts = [path.read_bytes() for path in files]
    assert set(texts) == {BROKEN, FIXED}
    told = re.search(rb"changed (\d+) files", said)
    assert told is not None, said
    assert int(told[1]) == texts.count(FIXED)
    assert not leftovers(tmp_path)


LARGE = b"#" * SIZE_MAX + b"\ntotem {\n}\n"


@pytest.mark.parametrize(
    ("given", "printed", "code", "options"),
    [
        (BROKEN, FIXED, 1, ()),
        (BROKEN, FIXED, 1, ("--format", "json")),
        (CLEAN, CLEAN, 0, ("--fail-on", "error")),
        (b"", b"", 3, ()),
        (b'{"a": 1,}', b'{"a": 1,}', 3, ()),
        (gzip.compress(CIB, mtime=0), gzip.compress(CIB, mtime=0), 1, ()),
        (LARGE, LARGE, 3, ()),
        (BROKEN, BROKEN, 2, ("--select", "XYZ999")),
    ],
    ids=["fixed", "json", "clean", "empty", "foreign", "gzip", "large", "usage"],
)
def test_standard_input_comes_out(
    given: bytes, printed: bytes, code: int, options: tuple[str, ...]
) -> None:
    done = hadoctor("check", "--no-config", "--fix", *options, "-", stdin=given)
    assert done.stdout == printed
    assert done.returncode == code, done.stderr
    assert done.stderr


def test_standard_input_is_not_written_to_the_file_of_its_name(file: Path) -> None:
    done = hadoctor("check", "--fix", "--stdin-name", file, "-", stdin=BROKEN + b"# x\n")
    assert done.stdout == FIXED + b"# x\n"
    assert file.read_bytes() == BROKEN


def test_line_ends_stay(tmp_path: Path) -> None:
    path = tmp_path / "cib.xml"
    text = (CORPUS.parent / "crm" / "cluster-web-vip-two-nodes.crm").read_text()
    xml = hadoctor("convert", "-", "--to", "cib", "--stdin-name", "a.crm", stdin=text.encode())
    path.write_bytes(xml.stdout.replace(b"\n", b"\r\n"))
    done = hadoctor("check", "--fix", "--unsafe-fixes", "-v", path)
    assert b"changed 1 file" in done.stderr
    after = path.read_bytes()
    assert after.count(b"\n") == after.count(b"\r\n") > xml.stdout.count(b"\n")


@pytest.mark.parametrize("old", [b"the old report\n", None])
def test_a_report_that_cannot_be_written_keeps_the_old_one(old: bytes | None, file: Path) -> None:
    report = file.with_name("report.json")
    if old is not None:
        report.write_bytes(old)
    command = [*PROGRAM[:-1], "--output", f"json={report}", str(file)]
    done = subprocess.run(command, capture_output=True, preexec_fn=full_disk, check=False)
    assert done.returncode == 2, done.stderr
    assert b"cannot write" in done.stderr
    assert (report.read_bytes() if report.exists() else None) == old
    assert not leftovers(file.parent)


def test_a_report_does_not_replace_its_input(file: Path) -> None:
    assert hadoctor("check", "--output", f"json={file}", file).returncode == 2
    assert file.read_bytes() == BROKEN


@pytest.mark.parametrize("target", ["/dev/null", "/dev/stdout", "/dev/stderr"])
def test_a_report_can_go_to_a_device(target: str, file: Path) -> None:
    done = hadoctor("check", "--output", f"json={target}", file)
    assert done.returncode == 1, done.stderr
    assert (b'"schema": 1' in done.stdout + done.stderr) == (target != "/dev/null")
