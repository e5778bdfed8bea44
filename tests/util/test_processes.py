"""Programs get SIGTERM first, and end in bounded time whatever they do with it."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest

from hadoctor.collect.probe import programs, system
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.gather import gather
from hadoctor.collect.probe.programs import run_program, stream_output
from hadoctor.collect.remote.agent.questions import Node
from hadoctor.repair.on_node.rollback_timer import RollbackTimer
from hadoctor.util import processes
from hadoctor.util.processes import end_programs
from hadoctor.util.sandbox import Sandbox, SandboxJob

pytestmark = pytest.mark.real
PATIENCE = 60
"""Seconds that a busy machine may need for anything. No test waits this long if it passes."""
RECORDS, IGNORES = "echo TERM > signal; exit", ""


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


class Program:
    """A shell script that runs `on_term` at SIGTERM. `around` may put it into a child."""

    def __init__(self, folder, on_term=RECORDS, around="{}", shell="/bin/sh"):
        self.folder = folder
        script = f"cd {folder}; trap '{on_term}' TERM; echo $$ > pid; echo up; while :; do sleep 0.1; done"
        (folder / "script").write_text(script)
        self.command = (str(shell), "-c", around.format(f". {folder}/script"))

    def _text(self, name):
        path = self.folder / name
        return path.read_text().strip() if path.exists() else ""

    def ready(self):
        wait_until(lambda: self._text("pid"))
        return int(self._text("pid"))

    def start(self):
        process = subprocess.Popen(self.command, stdout=subprocess.DEVNULL, start_new_session=True)
        self.ready()
        return process

    @property
    def state(self):
        with suppress(OSError):
            return Path(f"/proc/{self._text('pid')}/stat").read_text().rpartition(") ")[2][0]
        return "Z"

    def received(self):
        """Waits for its end, and returns the signal that it has recorded."""
        wait_until(lambda: self.state == "Z")
        return self._text("signal")


@pytest.fixture(autouse=True)
def program(tmp_path, monkeypatch):
    monkeypatch.setattr(processes, "GRACE_SECONDS", PATIENCE)
    made = []

    def make(*arguments, **options):
        made.append(Program(tmp_path, *arguments, **options))
        return made[-1]

    yield make
    for left in made:
        if (tmp_path / "pid").exists() and left.state != "Z":
            os.kill(left.ready(), signal.SIGKILL)


@pytest.fixture
def pauses(monkeypatch):
    """The pauses of `end_programs`. Only they advance its clock, so the machine's load does not."""
    made = []

    def sleep(seconds):
        made.append(seconds)
        time.sleep(seconds)

    clock = SimpleNamespace(monotonic=lambda: sum(made), sleep=sleep)
    monkeypatch.setattr(processes, "time", clock)
    return made


IN_CHILD = "sh -c '{}' & wait"


@pytest.mark.parametrize("around", ["{}", IN_CHILD], ids=["the program", "its child"])
def test_there_is_time_to_clean_up(program, pauses, around):
    slow = program(f"sleep 0.2; {RECORDS}", around)
    end_programs([slow.start()])
    assert slow.received() == "TERM"
    assert sum(pauses) < processes.GRACE_SECONDS


def test_a_stopped_program_gets_sigterm(program):
    stopped = program()
    process = stopped.start()
    process.send_signal(signal.SIGSTOP)
    wait_until(lambda: stopped.state == "T")
    end_programs([process])
    assert stopped.received() == "TERM"


@pytest.mark.parametrize(
    ("around", "code"),
    [("{}", -signal.SIGKILL), (IN_CHILD, -signal.SIGTERM)],
    ids=["the program", "its child"],
)
def test_sigkill_follows_the_grace_period(program, pauses, monkeypatch, around, code):
    monkeypatch.setattr(processes, "GRACE_SECONDS", 0.3)
    deaf = program(IGNORES, around)
    process = deaf.start()
    end_programs([process])
    assert sum(pauses) >= processes.GRACE_SECONDS
    assert (deaf.received(), process.wait(PATIENCE)) == ("", code)


@pytest.mark.parametrize(
    ("name", "rpm_grace", "received"),
    [("rpm", PATIENCE, "TERM"), ("rpm", 0.1, ""), ("other", PATIENCE, "")],
    ids=["rpm may finish", "but not forever", "others may not"],
)
def test_rpm_gets_more_time(program, tmp_path, monkeypatch, name, rpm_grace, received):
    monkeypatch.setattr(processes, "GRACE_SECONDS", 0.05)
    monkeypatch.setattr(processes, "RPM_GRACE_SECONDS", rpm_grace)
    seconds = 0.5 if received else PATIENCE / 2
    busy = program(f"sleep {seconds}; {RECORDS}", shell=shutil.copy("/bin/sh", tmp_path / name))
    end_programs([busy.start()])
    assert busy.received() == received


def test_a_program_that_has_exited_keeps_its_exit_code():
    process = subprocess.Popen(["/bin/sh", "-c", "exit 7"], start_new_session=True)
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    end_programs([process])
    assert process.returncode == 7


def failing_wait(running, error):
    """Returns a wait for a program that fails as soon as the program can record a signal."""

    def wait(process, limit):
        running.ready()
        if process.stdin:
            process.stdin.close()
        raise error

    return wait


TIMEOUT = subprocess.TimeoutExpired("sh", 1)


def test_a_command_at_its_time_limit(program, monkeypatch):
    slow = program()
    monkeypatch.setattr("hadoctor.collect.probe.programs._wait", failing_wait(slow, TIMEOUT))
    assert "did not answer" in run_program(slow.command, 1).why
    assert slow.received() == "TERM"


def test_a_command_at_ctrl_c(program, monkeypatch):
    slow = program()
    monkeypatch.setattr(
        "hadoctor.collect.probe.programs._wait", failing_wait(slow, KeyboardInterrupt())
    )
    with pytest.raises(KeyboardInterrupt):
        run_program(slow.command, PATIENCE)
    assert slow.received() == "TERM"


def test_a_command_whose_output_is_no_longer_read(program):
    endless = program()
    pieces = stream_output(endless.command, PATIENCE)
    next(pieces)
    pieces.close()
    assert endless.received() == "TERM"


def test_the_probes_at_ctrl_c(program):
    slow = program()

    def interrupt():
        slow.ready()
        wait_until(lambda: programs._running)
        raise KeyboardInterrupt

    probe = Probe(str, "slow", lambda _: run_program(slow.command, 2 * PATIENCE))
    with pytest.raises(KeyboardInterrupt):
        gather(system.System(), [probe], while_waiting=interrupt)
    assert slow.received() == "TERM"


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_the_probes_when_a_signal_ends_hadoctor(program, number):
    slow = program()
    script = (
        "import sys\n"
        "from hadoctor.collect.probe import programs, system\n"
        "from hadoctor.collect.probe.declarations import Probe\n"
        "from hadoctor.collect.probe.gather import gather\n"
        "probe = Probe(str, 'slow', lambda _: programs.run_program(tuple(sys.argv[1:]), 600))\n"
        "def report():\n"
        "    while not programs._running: pass\n"
        "    print(flush=True)\n"
        "gather(system.System(), [probe], timeout=600, while_waiting=report)\n"
    )
    command = [sys.executable, "-c", script, *slow.command]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as hadoctor:
        hadoctor.stdout.readline()
        slow.ready()
        hadoctor.send_signal(number)
        assert hadoctor.wait(PATIENCE) == -number
    assert slow.received() == "TERM"


def test_a_remote_command_when_the_connection_is_lost(program):
    slow, node = program(), Node()
    command = ["sh", *slow.command[1:]]
    threading.Thread(target=node.run, args=(command, 2 * PATIENCE), daemon=True).start()
    slow.ready()
    node.finish()
    assert slow.received() == "TERM"


def job(running):
    return SandboxJob(running.command[0], running.command[1:], {}, (), 2 * PATIENCE)


def test_a_simulation_at_its_time_limit(program, monkeypatch):
    slow = program()
    monkeypatch.setattr("hadoctor.util.sandbox._wait", failing_wait(slow, TIMEOUT))
    assert "did not answer" in Sandbox(os.environ, ()).run(job(slow))
    assert slow.received() == "TERM"


def test_a_simulation_when_its_sandbox_closes(program):
    slow, sandbox = program(), Sandbox(os.environ, ())
    threading.Thread(target=sandbox.run, args=(job(slow),), daemon=True).start()
    slow.ready()
    sandbox.close()
    assert slow.received() == "TERM"


def catches_alarm(pid):
    mask = Path(f"/proc/{pid}/status").read_text().partition("SigCgt:")[2].split()[0]
    return int(mask, 16) >> (signal.SIGALRM - 1) & 1


@pytest.mark.parametrize(
    ("on_term", "grace", "received"),
    [(RECORDS, PATIENCE, "TERM"), (IGNORES, 1, "")],
    ids=["it ends", "it ignores SIGTERM"],
)
def test_a_configuration_test_whose_caller_is_gone(program, on_term, grace, received):
    """The process that waits for the test has its own alarm, which the test rings early."""
    slow = program(on_term)
    code = (
        "import os; from hadoctor.collect.probe.tasks import sandbox as i;"
        f"i.TEST_TIMEOUT, i.GRACE_SECONDS = {2 * PATIENCE}, {grace};"
        f"i._continue_in_child(); os.execv('/bin/sh', {slow.command})"
    )
    with subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.DEVNULL) as parent:
        slow.ready()
        wait_until(lambda: catches_alarm(parent.pid))
        # Otherwise the alarm for the time limit could still replace the one for the grace period.
        wait_until(
            lambda: Path(f"/proc/{parent.pid}/stat").read_text().rpartition(") ")[2][0] == "S"
        )
        parent.send_signal(signal.SIGALRM)
        assert slow.received() == received


def test_the_rollback_timer(program):
    waiting, timer = program(), RollbackTimer("id", None, b"")
    timer._process = waiting.start()
    timer.stop()
    assert waiting.received() == "TERM"
