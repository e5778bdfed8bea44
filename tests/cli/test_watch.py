"""What users see while they wait: `diagnose --watch`, and the progress line."""

from __future__ import annotations

import io
import os
import select
import subprocess
import sys
from contextlib import suppress
from types import SimpleNamespace

import pytest

import hadoctor
from hadoctor.cli.diagnose_watch import run_watch
from hadoctor.cli.options import Options
from hadoctor.cli.prompts import show_prompt
from hadoctor.command import instruction, sh
from hadoctor.report.terminal import write_terminal
from tests.cli.test_check import BAD, GOOD


def test_a_pipe_gets_only_changes(capsys, monkeypatch):
    events = iter([GOOD, BAD, BAD, SystemExit(3), GOOD, KeyboardInterrupt()])

    def poll(collector, progress):
        if isinstance(event := next(events), BaseException):
            raise event
        return SimpleNamespace(report=hadoctor.check(str(event), settings={"select": ["COR006"]}))

    monkeypatch.setattr("hadoctor.cli.diagnose_watch.Collector.poll", poll)
    monkeypatch.setattr("hadoctor.cli.diagnose_watch.write_report", lambda *_: print("board"))
    monkeypatch.setattr("hadoctor.cli.diagnose_watch.write_outputs", lambda *_: None)
    with pytest.raises(SystemExit) as ended:
        run_watch(Options(no_config=True), None, 0)
    words = [word for word in capsys.readouterr().out.split() if word in ("board", "new:", "gone:")]
    assert (ended.value.code, words) == (0, ["board", "new:", "board", "gone:", "board"])


@pytest.mark.parametrize("more", ["--fix", "bundle.tar", "--interval 0"])
def test_what_cannot_be_watched(cli, more):
    assert cli(f"diagnose --watch {more}").code == 2


ERASED = b"\r\033[1A\033[2K"
"""How rich removes a transient line."""


def read_screen(screen: int) -> bytes:
    """Reads all output of a pseudo-terminal whose other side is closed, and closes it."""
    shown = b""
    with open(screen, "rb", buffering=0) as stream, suppress(OSError):
        while chunk := stream.read(4096):
            shown += chunk
    return shown


@pytest.mark.real
def test_progress_goes_on_across_steps_but_not_during_a_question():
    script = """if True:
        import os, signal, time
        from hadoctor.cli.progress import progress_paused, showing_progress
        with showing_progress("outer"):
            with showing_progress("inner"):
                signal.pause()
            with progress_paused():
                os.write(2, b"keep?")
                time.sleep(1.2)
                os.write(2, b"yes")
            signal.pause()
        """
    screen, terminal = os.openpty()
    env = os.environ | {"TERM": "xterm"}
    subprocess.run([sys.executable, "-c", script], stderr=terminal, env=env, timeout=60, check=True)
    os.close(terminal)
    before, after = read_screen(screen).split(b"keep?yes")
    assert before.endswith(ERASED)
    assert (b"outer (" in before, b"outer (" in after, b"inner" in before) == (True, True, False)


@pytest.mark.real
def test_a_slow_check_shows_progress(tmp_path):
    os.mkfifo(slow := tmp_path / "corosync.conf")
    screen, terminal = os.openpty()
    command = [sys.executable, "-m", "hadoctor", "check", slow, "--select", "COR006"]
    with subprocess.Popen(command, stderr=terminal, env=os.environ | {"TERM": "xterm"}) as process:
        with slow.open("wb") as stream:
            assert select.select([screen], [], [], 60)[0]
            assert b"checking (" in os.read(screen, 4096)
            stream.write(BAD.read_bytes())
        assert process.wait() == 1
    os.close(terminal)
    assert read_screen(screen).endswith(ERASED)


@pytest.mark.real
def test_progress_takes_text_literally_and_survives_a_lost_terminal():
    script = """if True:
        import sys
        from hadoctor.cli.progress import counting_progress
        with counting_progress() as advance:
            advance("[/b] ocf:heartbeat:IPaddr2", 2)
            assert (sys.stdout, sys.stderr) == (sys.__stdout__, sys.__stderr__)
            sys.stdin.read()
            advance("n2", 2)
        """
    screen, terminal = os.openpty()
    command, env = [sys.executable, "-c", script], os.environ | {"TERM": "xterm", "COLUMNS": "80"}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=terminal, env=env) as process:
        os.close(terminal)
        shown = os.read(screen, 4096)
        os.close(screen)
    assert b"checked 1 of 2 ([/b] ocf:heartbeat:IPaddr2)" in shown
    assert process.returncode == 0


def test_a_prompt_is_wrapped_between_words(monkeypatch):
    monkeypatch.setenv("COLUMNS", "20")
    monkeypatch.setenv("TERM", "xterm")
    screen, terminal = os.openpty()
    with open(terminal, "w", encoding="utf-8") as stream:
        show_prompt("restart [/b] with ocf:heartbeat:Filesystem now? [y/N]", stream)
    assert read_screen(screen) == (
        b"restart [/b] with\r\n    ocf:heartbeat:Filesystem\r\n    now? [y/N] "
    )


@pytest.mark.real
def test_an_error_is_wrapped_between_words_only_on_a_terminal():
    command = [sys.executable, "-m", "hadoctor", "check", "--select", "ZZZ9", BAD]
    env = os.environ | {"TERM": "xterm", "COLUMNS": "30"}
    piped = subprocess.run(command, capture_output=True, env=env).stderr
    screen, terminal = os.openpty()
    subprocess.run(command, stderr=terminal, env=env)
    os.close(terminal)
    shown = read_screen(screen)
    assert max(map(len, shown.splitlines())) <= 30 < max(map(len, piped.splitlines()))
    assert shown.split() == piped.split()


@pytest.mark.real
def test_a_command_that_is_wider_than_the_terminal_can_be_pasted():
    undo = sh("hadoctor undo --on first-node,second-node --stop-cluster lab")
    stream = io.StringIO()
    write_terminal([[("plain", instruction("to undo it", undo))]], stream, pipe_width=40)
    text = stream.getvalue()
    assert text.startswith("to undo it:\n")
    command = text.partition("hadoctor")[2]
    printed = subprocess.check_output(["sh", "-c", f"echo {command}"], text=True)
    assert printed == "undo --on first-node,second-node --stop-cluster lab\n"
