"""The output of `hadoctor check` fits on a few screens of 80 columns and 24 lines."""

from __future__ import annotations

import os
import pty
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from hadoctor import check
from hadoctor.finding import Severity
from hadoctor.report.fold import fold
from hadoctor.report.human import render
from tests.cli.test_check import hadoctor
from tests.report.terminal import terminal

FIXTURES = Path(__file__).parents[2] / "fixtures"
ROWS, COLUMNS = 24, 80


def on_a_terminal(folder: Path, *arguments: str) -> str:
    """The program's output to a terminal."""
    main, terminal = pty.openpty()
    import fcntl
    import struct
    import termios

    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", ROWS, COLUMNS, 0, 0))
    env = {k: v for k, v in os.environ.items() if k not in ("COLUMNS", "NO_COLOR")}
    program = subprocess.Popen(
        [sys.executable, "-m", "hadoctor", "check", *arguments],
        cwd=folder,
        stdout=terminal,
        env=env | {"TERM": "xterm-256color", "PYTHONPATH": str(FIXTURES.parent)},
    )
    os.close(terminal)
    data = b"".join(_read(main))
    os.close(main)
    assert program.wait() == 1
    return data.decode().replace("\r\n", "\n")


def _read(terminal: int) -> Iterator[bytes]:
    while True:
        try:
            data = os.read(terminal, 65536)
        except OSError:  # the program has closed it
            return
        if not data:
            return
        yield data


@pytest.mark.real
def test_a_terminal_gets_colours_links_and_whole_words() -> None:
    sent = on_a_terminal(FIXTURES / "readme", "corosync.conf")
    assert "\x1b[1;31m" in sent
    assert re.search(r"\x1b]8;;file://\S+/cor006_\w+\.py\x1b\\\x1b\[1mCOR006", sent)
    lines = re.sub(r"\x1b\[[0-9;]*m|\x1b\]8;;.*?\x1b\\", "", sent).splitlines()
    assert max(map(len, lines)) <= COLUMNS
    piped = hadoctor("check", FIXTURES / "readme" / "corosync.conf", "--full").stdout.decode()
    assert "COR006 token" in piped
    assert "\x1b" not in piped


@pytest.mark.parametrize(("findings", "screens"), [(2, 1), (5, 2), (9, 2), (12, 2), (40, 2)])
def test_it_fits(findings: int, screens: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """The findings come from real files: the worst ones of some, as many as needed."""
    monkeypatch.chdir(FIXTURES)
    report = check(map(str, sorted(Path("corpus/crm").glob("gen-0[3-5]*.crm"))))
    worst = [one.reported for one in fold(report.findings) if one.reported.severity > Severity.INFO]
    stream = terminal(monkeypatch, COLUMNS)
    render(report._replace(findings=tuple(worst[:findings])), stream)
    lines = stream.getvalue().splitlines()
    counts = next(line for line in lines if "target:" in line)
    assert sum(map(int, re.findall(r"(\d+) (?:error|warning)", counts))) == findings
    assert max(map(len, lines)) <= COLUMNS
    # The prompt and the command take one line each.
    assert len(lines) <= screens * ROWS - 2, "\n".join(lines)
