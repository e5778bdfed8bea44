"""What runs on a node to look at its services: on real files, processes and sockets."""

import os
import shutil
import socket
import subprocess
import time
from pathlib import Path

import pytest

from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import action_logs
from hadoctor.collect.probe.tasks.action_logs import ServiceLogs, read_failed_actions
from hadoctor.collect.probe.tasks.processes import service_processes
from hadoctor.collect.probe.tasks.redis import query_redis
from hadoctor.collect.probe.tasks.refusals import (
    RefusalPatterns,
    is_out_of_memory,
    lasting_refusal,
    read_refusal,
    redis_refusal,
)
from hadoctor.facts.logs.failed_actions import FailedAction, LogRecords
from hadoctor.facts.logs.records import Record, read_text_log
from hadoctor.facts.node.listeners import Listener
from hadoctor.model.pacemaker.services import catalogue_entry

LOGS = Path(__file__).parents[3] / "fixtures/services"


@pytest.fixture
def quoted(tmp_path, monkeypatch):
    """Returns a function that says what is quoted of a failed start whose parameter `log` names a file."""
    now = time.strftime("%Y-%m-%d %H:%M:%S")
    result = (
        f"{now} n1 pacemaker-controld [7] notice: Result of start operation for db on n1: error\n"
    )
    (tmp_path / "pacemaker").write_text(result)
    monkeypatch.setattr(action_logs, "PACEMAKER_LOG", str(tmp_path / "pacemaker"))

    def quote(name, *, text=f"{now} 0 [ERROR] the cause\n", mode=0o644, link="", shared=()):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(mode)
        if link:
            (tmp_path / link).symlink_to(tmp_path / name)
        places = ServiceLogs(
            paths_from_cib=(str(tmp_path / (link or name)),), users=("root",), shared_mounts=shared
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
    assert (missing.process_count, missing.listeners) == (0, ())
    assert in_kernel.listeners == (Listener("tcp", "127.0.0.1", port),)
    assert own.process_count
    assert not own.frozen


def patterns_of(unit):
    entry = catalogue_entry(f"systemd:{unit}")
    return RefusalPatterns(entry.refuses, entry.recovers, entry.refusal_reasons)


@pytest.mark.parametrize(
    ("later", "refuses"),
    [
        ("", True),
        ("Server other/n1 is UP, reason: Layer7 check passed, code: 200", True),
        ("Server shops/n1 is UP, reason: Layer7 check passed, code: 200", False),
        ("[NOTICE]   (264) : New worker (300) forked", False),
    ],
)
def test_a_backend_without_servers_counts_until_it_recovers(later, refuses):
    text = (LOGS / "haproxy-without-servers.log").read_text()
    text += f"Dec 28 08:34:00 n1 haproxy[292]: {later}\n"
    log = LogRecords("journal", list(read_text_log(text, {"": 0}, 1798450000, 0)))
    lines = lasting_refusal(log, patterns_of("haproxy"), 0)
    assert bool(lines) == refuses
    if refuses:
        assert lines[0].text == "backend shops has no server available!"
        assert "Layer7 wrong status, code: 404" in lines[1].text
        assert not lasting_refusal(log, patterns_of("haproxy"), lines[0].time + 1)


@pytest.mark.skipif(not shutil.which("redis-server"), reason="needs Redis")
@pytest.mark.real
def test_redis_refuses_writes_when_it_cannot_save(tmp_path):
    path, log, data = str(tmp_path / "s"), tmp_path / "redis.log", tmp_path / "data"
    data.mkdir()
    options = ["--port", "0", "--unixsocket", path, "--dir", data, "--logfile", log]

    def wait_for(condition):
        deadline = time.monotonic() + 30
        while not condition():
            assert time.monotonic() < deadline
            time.sleep(0.05)

    with subprocess.Popen(["redis-server", *options, "--save", "3600 1"]) as server:
        try:
            wait_for(lambda: log.exists() and "eady to accept" in log.read_text())
            assert redis_refusal(System(), path, "") == ""
            for limit, is_refusing in ((b"1", True), (b"0", False)):
                query_redis(System(), path, "", b"CONFIG", b"SET", b"maxmemory", limit)
                reply = query_redis(System(), path, "", b"SET", b"key", b"value")
                assert reply.startswith(b"-OOM") is is_refusing
                assert ("OOM" in redis_refusal(System(), path, "")) is is_refusing
            data.rmdir()
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(path)
                client.sendall(b"BGSAVE\r\n")
                wait_for(lambda: "MISCONF" in redis_refusal(System(), path, ""))
        finally:
            server.kill()
    log.chmod(0o644)
    places = ServiceLogs(paths_from_cib=(str(log),))._asdict()
    lines = read_refusal(System(), "", 60, places, list(patterns_of("redis")))
    assert lines[1].text.startswith("Failed opening the temp RDB file")


@pytest.mark.parametrize(
    ("changes", "is_full"),
    [
        ({}, True),
        ({"maxmemory": 0}, False),
        ({"maxmemory": 9000}, False),
        ({"mem_not_counted_for_evict": 2000}, False),
        ({"maxmemory_policy": "allkeys-lru"}, False),
        ({"role": "slave"}, False),
    ],
)
def test_when_redis_has_no_memory_for_a_write(changes, is_full):
    fields = {"role": "master", "used_memory": 5000, "maxmemory": 4000}
    fields |= {"maxmemory_policy": "noeviction", **changes}
    info = "".join(f"{name}:{value}\r\n" for name, value in fields.items())
    assert is_out_of_memory(info.encode()) is is_full


@pytest.mark.parametrize(
    ("agent", "line", "is_rejection"),
    [
        ("pgsqlms", 'FATAL:  no pg_hba.conf entry for host "10.0.0.9", user "app"', True),
        ("pgsql", 'FATAL:  role "app" is not permitted to log in', True),
        ("pgsql", "ERROR:  cannot execute INSERT in a read-only transaction", True),
        ("pgsqlms", 'FATAL:  pg_hba.conf rejects replication connection for host "n1"', False),
        ("pgsql", "FATAL:  the database system is starting up", False),
        (
            "mysql",
            "[Warning] Aborted connection 0 to db: 'unconnected' (Too many connections)",
            True,
        ),
        ("mysql", "[Warning] Access denied for user 'app'@'10.0.0.9'", True),
        ("mysql", "[Warning] Access denied for user 'root'@'localhost'", False),
    ],
)
def test_which_lines_turn_one_client_away(agent, line, is_rejection):
    patterns = RefusalPatterns(catalogue_entry(f"ocf:heartbeat:{agent}").rejects, (), ())
    log = LogRecords("log", [Record(10.0, line)])
    assert bool(lasting_refusal(log, patterns, 0)) is is_rejection
