"""What users see while they wait: `diagnose --watch`, and the progress line."""

from __future__ import annotations

import os
import select
import subprocess
import sys
from types import SimpleNamespace

import pytest

import hadoctor
from hadoctor.cli.diagnose import run_watch
from hadoctor.cli.options import Options
from tests.cli.test_check import BAD, GOOD


def test_a_pipe_gets_only_changes(capsys, monkeypatch):
    events = iter([GOOD, BAD, BAD, SystemExit(3), GOOD, KeyboardInterrupt()])

    def look(looker, progress):
        if isinstance(event := next(events), BaseException):
            raise event
        return SimpleNamespace(report=hadoctor.check(str(event), settings={"select": ["COR006"]}))

    monkeypatch.setattr("hadoctor.cli.diagnose.Looker.look", look)
    monkeypatch.setattr("hadoctor.cli.diagnose.write", lambda *_: print("board"))
    monkeypatch.setattr("hadoctor.cli.diagnose.write_outputs", lambda *_: None)
    with pytest.raises(SystemExit) as ended:
        run_watch(Options(no_config=True), None, 0)
    words = [word for word in capsys.readouterr().out.split() if word in ("board", "new:", "gone:")]
    assert (ended.value.code, words) == (0, ["board", "new:", "board", "gone:", "board"])


@pytest.mark.parametrize("more", ["--fix", "bundle.tar", "--interval 0"])
def test_what_cannot_be_watched(cli, more):
    assert cli(f"diagnose --watch {more}").code == 2


def test_progress_goes_on_across_steps_but_not_during_a_question():
    script = """if True:
        import os, signal, time
        from hadoctor.cli.terminal import paused, working
        with working("outer"):
            with working("inner"):
                signal.pause()
            with paused():
                os.write(2, b"keep?")
                time.sleep(1.2)
                os.write(2, b"yes")
            signal.pause()
        """
    screen, terminal = os.openpty()
    env = os.environ | {"TERM": "xterm"}
    subprocess.run([sys.executable, "-c", script], stderr=terminal, env=env, timeout=60, check=True)
    os.write(terminal, b"\n")
    with open(screen, "rb") as stream:
        before, after = stream.readline().split(b"keep?yes")
    os.close(terminal)
    assert (b"outer (" in before, b"outer (" in after, b"inner" in before) == (True, True, False)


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
    assert os.read(screen, 4096).endswith(b"\r\033[K")
    os.close(screen)
