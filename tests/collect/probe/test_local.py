"""The processes, memory, sockets and CPU times of this machine, tested with real processes and the
kernel."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.world import Mounts, ProcessInfo, ProcessorTimes
from hadoctor.facts import Unknown
from hadoctor.facts.node.capacity import Memory
from hadoctor.facts.node.udp_sockets import Sockets
from tests.collect.probe.frozen import Frozen, Recorder
from tests.lab.polling import until

NAME = "hadoctor-test-long-name"


@contextmanager
def sleeper(folder: Path, *before: str) -> Iterator[subprocess.Popen[bytes]]:
    """A process with a name that the kernel truncates."""
    program = folder / NAME
    program.symlink_to("/bin/sleep")
    process = subprocess.Popen([*before, str(program), "60"])
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def named(machine: Machine) -> tuple[ProcessInfo, ...]:
    found = machine.processes([NAME])
    assert not isinstance(found, Unknown)
    return found


@pytest.mark.real
def test_a_process(tmp_path: Path) -> None:
    machine = Machine()
    with sleeper(tmp_path) as process:
        assert until(lambda: named(machine) and named(machine)[0].arguments, bool)
        (one,) = named(machine)
        assert (one.name, one.pid) == (NAME[:15], process.pid)
        assert one.arguments == (str(tmp_path / NAME), "60")
        assert one.started == pytest.approx(time.time(), abs=30)
        os.kill(process.pid, signal.SIGSTOP)
        assert until(lambda: named(machine)[0].state == "T", bool)
        process.kill()
        # A zombie until it is waited for.
        assert until(lambda: not named(machine), bool)


@pytest.mark.real
@pytest.mark.skipif(os.geteuid() != 0, reason="a process namespace needs root")
def test_a_process_of_a_container(tmp_path: Path) -> None:
    with sleeper(tmp_path, "unshare", "--pid", "--fork", "--kill-child") as process:
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
        assert until(children.read_text, bool)
        comm = Path(f"/proc/{children.read_text().strip()}/comm")
        assert until(lambda: comm.read_text().strip() == NAME[:15], bool)
        assert named(Machine()) == ()


@pytest.mark.real
def test_variables_that_matter() -> None:
    code = "import time; print(flush=True); time.sleep(60)"
    environment = {"COROSYNC_MAIN_CONFIG_FILE": "/srv/a.conf", "PASSWORD": "secret"}
    with subprocess.Popen(
        [sys.executable, "-c", code], env=environment, stdout=subprocess.PIPE
    ) as process:
        assert process.stdout is not None
        process.stdout.readline()
        found = Machine().processes([Path(f"/proc/{process.pid}/comm").read_text().strip()])
        process.kill()
    assert not isinstance(found, Unknown)
    (one,) = (p for p in found if p.pid == process.pid)
    assert one.variables == {"COROSYNC_MAIN_CONFIG_FILE": "/srv/a.conf"}


def test_what_the_kernel_counts() -> None:
    machine = Machine()
    memory, times = machine.measure(Memory), machine.measure(ProcessorTimes)
    assert isinstance(memory, Memory)
    assert 0 < memory.available <= memory.total
    assert isinstance(times, ProcessorTimes)
    assert times.user > 0
    mounts = machine.measure(Mounts)
    assert isinstance(mounts, Mounts)
    assert mounts.types["/proc"] == "proc"


@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
def test_a_socket(address: str) -> None:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as own:
        own.bind((address, 0))
        port = own.getsockname()[1]
        found = Machine().measure(Sockets)
    assert isinstance(found, Sockets)
    assert [(s.address, s.pid) for s in found.on(port)] == [(address, os.getpid())]


@pytest.mark.real
def test_recorded_answers(tmp_path: Path) -> None:
    import json

    recorder = Recorder(Machine())
    with sleeper(tmp_path):
        assert until(lambda: recorder.processes([NAME]), bool)
        known = recorder.processes([NAME])
    memory = recorder.measure(Memory)
    frozen = Frozen(json.loads(recorder.dumped()))
    assert frozen.processes([NAME]) == known
    assert frozen.processes(["corosync"]) == ()
    assert frozen.measure(Memory) == memory
    assert isinstance(frozen.measure(Sockets), Unknown)
