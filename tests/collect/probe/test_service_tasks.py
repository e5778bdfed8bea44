"""What runs on a node to look at its services: on real files, processes and sockets."""

import os
import socket
import time
from pathlib import Path

import pytest

from hadoctor.collect.probe import service_tasks
from hadoctor.collect.probe.service_tasks import ServiceLogs, read_failed_actions, service_processes
from hadoctor.collect.probe.system import System
from hadoctor.facts.logs.failures import FailedAction
from hadoctor.facts.node.traffic import Listener


@pytest.fixture
def quoted(tmp_path, monkeypatch):
    """Returns a function that says what is quoted of a failed start whose parameter `log` names a file."""
    now = time.strftime("%Y-%m-%d %H:%M:%S")
    result = (
        f"{now} n1 pacemaker-controld [7] notice: Result of start operation for db on n1: error\n"
    )
    (tmp_path / "pacemaker").write_text(result)
    monkeypatch.setattr(service_tasks, "PACEMAKER_LOG", str(tmp_path / "pacemaker"))

    def quote(name, *, text=f"{now} 0 [ERROR] the cause\n", mode=0o644, link="", shared=()):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(mode)
        if link:
            (tmp_path / link).symlink_to(tmp_path / name)
        places = ServiceLogs(
            named=(str(tmp_path / (link or name)),), users=("root",), shared=shared
        )
        request = FailedAction("db", "start")._asdict(), f"{now} ", places._asdict()
        (log,) = read_failed_actions(System(), [request])
        return [line.text for line in log.lines]

    return quote


def test_a_log_that_the_cib_names_is_read(quoted):
    assert quoted("error.log") == ["the cause"]


@pytest.mark.parametrize(
    "file",
    [
        {"name": "shadow"},
        {"name": "server.key", "link": "error.log"},
        {"name": "auth.log", "mode": 0o640},
        {"name": "key.log", "text": "error: this file has no times\n"},
    ],
)
def test_other_files_are_not_shown(quoted, file):
    assert quoted(**file) == []


def test_a_mount_that_may_hang_is_not_touched(quoted, tmp_path):
    assert quoted("error.log", shared=(str(tmp_path),)) == []


def test_processes_and_ports_are_found():
    name = Path(f"/proc/{os.getpid()}/comm").read_text().strip()
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        questions = [("", ["no-such-name"], []), ("", [], [port]), ("", [name], [])]
        missing, in_kernel, own = service_processes(System(), questions)
    assert (missing.number, missing.listeners) == (0, ())
    assert in_kernel.listeners == (Listener("tcp", "127.0.0.1", port),)
    assert own.number
    assert not own.frozen
