"""A remote node gives the same answers as this machine, also under Python 3.6. HADOCTOR_PYTHONS names
further interpreters for the far side, separated by commas."""

import os
import subprocess
import sys
import time

import pytest

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks.digests import file_digests, key_summary
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.tasks.old_logs import read_old_logs
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt, read_log_file
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.tasks.service_needs import check_footprints, inspect_services
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion
from hadoctor.collect.probe.tasks.sudo import refused_by_sudo
from hadoctor.collect.probe.world import SIZE_MAX, Mounts, ProcessorTimes
from hadoctor.collect.remote import route
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts.logs.catalogue import search_keys
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.capacity import Memory
from tests import old_python
from tests.collect.probe.test_client import LOOPBACK, serving
from tests.lab.polling import until

pytestmark = pytest.mark.real
MORE = os.environ.get("HADOCTOR_PYTHONS", "").split(",")
PYTHONS = list(filter(None, (sys.executable, old_python.found(), *MORE)))


@pytest.fixture(params=PYTHONS)
def far(request, ssh, monkeypatch):
    monkeypatch.setattr(route, "PYTHONS", request.param)
    ssh.script("n1", 'printf "Welcome\\nno newline"; TZ=JST-9 sh -c "$command"')
    with connect(SshRoute("n1"), PROBE_AGENT) as connection:
        yield RemoteWorld(connection)


def test_files_and_commands(far, tmp_path):
    folder = tmp_path / "files"
    folder.mkdir()
    (folder / "größe").write_bytes(bytes(range(256)) * 2)
    (folder / "link").symlink_to("größe")
    os.mkfifo(folder / "pipe")
    paths = [str(one) for one in (folder, folder / "none", *folder.iterdir())]

    def answers(world):
        return [
            *(world.each(one, paths) for one in (world.read, world.stat, world.real, world.names)),
            world.reads(paths, 9),
            [world.tail(path, 300) for path in paths],
            [world.on_node(key_summary, path) for path in paths],
            world.stats(paths),
            world.listings([str(tmp_path), *paths]),
            world.on_node(file_digests, paths, 999, [b"n1"]),
            world.on_node(file_excerpts, paths, 999, b"abc"),
            world.on_node(refused_by_sudo, "nobody", ["/usr/bin/id -u*"]),
            world.on_node(timed_resolve, "localhost")[0],
            world.space("/").total,
            world.run("uname", "-a"),
            world.run("uname", "--wrong"),
            world.run("unshare", "sleep", "9", limit=0.1),
            world.run("unshare", "readlink", "/proc/self/fd/1"),
        ]

    assert answers(far) == answers(Machine())


@pytest.fixture
def sleeper():
    with subprocess.Popen(
        ["sleep", "99"], env={"COROSYNC_MAIN_CONFIG_FILE": "/x", "B": "y"}
    ) as one:
        yield one.pid
        one.kill()


def test_the_kernel_as_psutil_sees_it(sleeper, far):
    def seen(world):
        return next(one for one in world.processes(["sleep"]) if one.pid == sleeper)

    near = Machine()
    own = until(lambda: seen(near), lambda one: one.state == "S")
    assert seen(far) == own._replace(started=pytest.approx(own.started, abs=1))
    assert far.measure(Memory).total == near.measure(Memory).total
    assert far.measure(Mounts).types["/proc"] == "proc"
    times = [world.measure(ProcessorTimes).user for world in (near, far, near)]
    assert times == sorted(times)


def test_the_requests_of_a_client(far):
    with serving(b"HTTP/1.1 502 Bad Gateway\r\n\r\n") as (port, _):
        commands = [["true"], ["sh", "-c", "echo password=tangerine7; exit 3"]]
        (passed, failed), (page,) = far.request(commands, [(LOOPBACK, port, False, "")])
    assert (passed.is_refused, failed.is_refused, page.status) == (False, True, 502)
    assert failed.lines == ("password=**********",)


def test_clock_and_time_zone(far, tmp_path):
    assert abs(far.offset.seconds) <= far.offset.error
    now = int(time.time())
    line = time.strftime("%b %d %H:%M:%S in Tokyo, password=", time.gmtime(now + 9 * 3600))
    (tmp_path / "log").write_text(f"{line}abc\nanother line\n")
    found = far.on_node(read_log_file, f"{tmp_path}/log", 0, {"tokyo": 0})
    assert found == LogExcerpt((Record(now, f"{line}***", number=1),), 9 * 3600)


def test_old_logs_come_with_the_zone(far):
    """The far side is this machine, so only a period without any line gives a known answer."""
    found = far.on_node(read_old_logs, search_keys(), [], time.time() + 9e5, 0)
    assert [one.text for one in found.scans if one.text] == []
    assert found.zones[-1][1] == 9 * 3600


def test_a_large_answer_among_small_ones(far, tmp_path):
    (tmp_path / "large").write_bytes(b"\xff" * (SIZE_MAX + 1))
    (tmp_path / "small").write_bytes(b"x")
    found = far.each(far.read, [f"{tmp_path}/large", *[f"{tmp_path}/small"] * 200])
    assert list(map(len, found)) == [SIZE_MAX, *[1] * 200]


def test_the_footprint_of_a_service(far, tmp_path):
    agent = tmp_path / "agent"
    agent.write_text('#!/bin/sh\nTOOL=sed\n"$TOOL" 1d\n')
    question = tuple(ServiceQuestion("far-app", is_running=True, script=str(agent)))
    variables = {"OCF_RESOURCE_INSTANCE": "far-app"}
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env=variables):
        asked = [question], [], [], [], False
        inspected = far.on_node(inspect_services, *asked)
        assert inspected == inspect_services(Machine(), *asked)
    assert ("command", "sed") in [need[:2] for need in inspected.needs["far-app"]]
    missing = {"app": [[["/no/such/program", "", False]]]}
    (need,) = far.on_node(check_footprints, missing, [])["app"]
    assert (need.name, need.problem) == ("/no/such/program", "is missing")
