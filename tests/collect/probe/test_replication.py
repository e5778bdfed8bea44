"""Replicas are judged by what real Redis servers on loopback say."""

from __future__ import annotations

import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from hadoctor.collect.inputs.pacemaker import from_crm
from hadoctor.collect.probe.replicas import ask_replicas, read_standby_names
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks.redis import redis_min_replicas, redis_replication
from hadoctor.collect.remote import route
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.replication import read_replications, why_not_rejoining
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests import old_python, required
from tests.collect.remote.standin import StandIn
from tests.lab.polling import until

PASSWORD = "hunter2-Hunter2"
CLONE = "clone c db meta promotable=true"


def configured(primitive: str, clone: str = CLONE) -> Pacemaker:
    text = f"primitive db {primitive}\n{clone}\n"
    return from_crm(Source("cib.crm", text.encode()), DEFAULT_TARGETS)[1]


def running(*roles: str) -> ClusterState:
    """The roles are those of n1, n2 and so on."""
    instances = (
        ResourceState("db", "ocf:heartbeat:redis", role, (f"n{number}",))
        for number, role in enumerate(roles, 1)
    )
    return ClusterState("n1", resources=tuple(instances))


def unfit_replicas(pacemaker: Pacemaker, cluster: ClusterState, worlds: Any) -> dict[Any, str]:
    reports = ask_replicas(pacemaker, cluster, worlds)
    return read_replications(cluster, pacemaker, None, reports).objections()


class Server(System):
    """This is a node with a Redis server. Node nX has the address 127.0.0.X."""

    def __init__(self, folder: Path, number: int, settings: str) -> None:
        super().__init__()
        self.folder, self.address = folder / f"n{number}", f"127.0.0.{number}"
        self.folder.mkdir()
        with socket.create_server((self.address, 0)) as unused:
            self.port = unused.getsockname()[1]
        self.config = self.folder / "redis.conf"
        self.config.write_text(
            f"bind {self.address}\nport {self.port}\nbind-source-addr {self.address}\n"
            f'unixsocket {self.folder}/redis.sock\nsave ""\nrepl-diskless-sync-delay 0\n'
            f"requirepass {PASSWORD}\n{settings}\n"
        )
        self.process = subprocess.Popen(
            ["redis-server", self.config], cwd=self.folder, stdout=subprocess.DEVNULL
        )

    def resolve(self, name: str) -> tuple[str, ...]:
        return (f"127.0.0.{name[1:]}",)

    def on_node(self, task: Callable[..., Any], *arguments: Any) -> Any:
        """Each server has its own folder in place of the one that the CIB names."""
        return task(self, *(path.replace("/NODE", str(self.folder)) for path in arguments))

    def command(self, *words: str) -> str:
        client = ["redis-cli", "-s", f"{self.folder}/redis.sock", *words]
        environment = {"REDISCLI_AUTH": PASSWORD, "PATH": "/usr/bin:/usr/local/bin"}
        return subprocess.run(client, env=environment, capture_output=True, text=True).stdout

    def wait_for(self, text: str) -> None:
        assert text in until(lambda: self.command("info"), lambda shown: text in shown, 20)


class Servers(dict[str, Server]):
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def start(self, follows: Server | None = None, masterauth: str = PASSWORD) -> Server:
        settings = f"replicaof {follows.address} {follows.port}" if follows else ""
        server = Server(self.folder, len(self) + 1, f"{settings}\nmasterauth {masterauth}")
        self[server.folder.name] = server
        server.wait_for("role:")
        if follows and masterauth == PASSWORD:
            server.wait_for("master_link_status:up")
            follows.wait_for(f"ip={server.address},port={server.port},state=online")
        return server

    def why_unfit(self, *asked: str, replicas: int = 1) -> dict[str, str]:
        pacemaker = configured("redis params rundir=/NODE config=/NODE/redis.conf")
        cluster = running("Promoted", *["Unpromoted"] * replicas)
        unfit = unfit_replicas(pacemaker, cluster, {name: self[name] for name in asked})
        assert PASSWORD not in repr(unfit)
        return {node: why for (_, node), why in unfit.items()}


@pytest.fixture
def servers() -> Iterator[Servers]:
    required.require(None if shutil.which("redis-server") else "needs redis-server")
    # The path of a unix socket is limited to about 100 bytes.
    with tempfile.TemporaryDirectory() as folder:
        started = Servers(Path(folder))
        yield started
        for server in started.values():
            server.process.kill()
            server.process.wait()


@pytest.mark.real
def test_a_current_replica_is_fit(servers: Servers) -> None:
    primary = servers.start()
    servers.start(primary)
    primary.command("set", "key", "value")
    for asked in (["n1"], ["n2"], ["n1", "n2"]):
        assert until(partial(servers.why_unfit, *asked), lambda unfit: not unfit, 5) == {}
    assert "neither it nor its primary" in servers.why_unfit()["n2"]


@pytest.mark.real
@pytest.mark.parametrize("number", [0, 2])
def test_the_replicas_that_redis_requires(servers: Servers, number: int) -> None:
    server = servers.start()
    server.command("config", "set", "min-replicas-to-write", str(number))
    assert ("NOREPLICAS" in server.command("set", "key", "value")) == bool(number)
    assert server.on_node(redis_min_replicas, "/NODE/redis.sock", "/NODE/redis.conf") == number


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("\n", (0, ())),
        ("*", (1, ("*",))),
        ('N1, "db-2"', (1, ("n1", "db-2"))),
        ("2 (a,b)", (2, ("a", "b"))),
        ("ANY 2(a, b, c)", (2, ("a", "b", "c"))),
    ],
)
def test_synchronous_standby_names(value, expected):
    assert read_standby_names(value) == expected


@pytest.mark.real
def test_a_replica_with_a_wrong_masterauth(servers: Servers) -> None:
    primary = servers.start()
    servers.start(primary, masterauth="old")
    assert servers.why_unfit("n1") == {"n2": "the primary has no replica online"}
    assert "master_link_status:down" in servers.why_unfit("n2")["n2"]
    assert "master_link_status:down" in servers.why_unfit("n1", "n2")["n2"]

    servers.start(primary)
    assert "with an address of n2" in servers.why_unfit("n1")["n2"]
    assert list(servers.why_unfit("n1", replicas=2)) == ["n2"]


@pytest.mark.real
def test_a_replica_that_waits_for_its_first_copy(servers: Servers) -> None:
    primary, replica = servers.start(), servers.start()
    assert "role:master" in servers.why_unfit("n2")["n2"]
    primary.command("set", "key", "value")
    primary.command("config", "set", "rdb-key-save-delay", "5000000")
    replica.command("replicaof", primary.address, str(primary.port))
    replica.wait_for("master_sync_in_progress:1")
    assert "still copying" in servers.why_unfit("n2")["n2"]
    assert "still sending its data" in servers.why_unfit("n1")["n2"]


@pytest.mark.real
def test_a_replica_of_another_server(servers: Servers) -> None:
    _, replica, stranger = servers.start(), servers.start(), servers.start()
    replica.command("replicaof", stranger.address, str(stranger.port))
    replica.wait_for("master_link_status:up")
    assert "another server" in servers.why_unfit("n1", "n2")["n2"]


@pytest.mark.real
def test_a_replica_that_is_behind(servers: Servers) -> None:
    primary = servers.start()
    replica = servers.start(primary)
    primary.command("set", "key", "old")
    primary.command("wait", "1", "3000")
    replica.command("client", "pause", "20000", "write")
    primary.command("set", "key", "new")
    assert "bytes behind" in servers.why_unfit("n1", "n2")["n2"]


@pytest.mark.real
@pytest.mark.parametrize(("hung", "other"), [("n1", "n2"), ("n2", "n1")])
def test_a_server_that_hangs(
    servers: Servers, monkeypatch: pytest.MonkeyPatch, hung: str, other: str
) -> None:
    servers.start(servers.start())
    monkeypatch.setattr("hadoctor.collect.probe.replicas.PRIMARY_SILENCE_MAX", 2)
    servers[hung].process.send_signal(signal.SIGSTOP)
    assert "did not answer within 2 s" in servers.why_unfit(hung)["n2"]
    assert "not heard from" in until(lambda: servers.why_unfit(other), bool, 9)["n2"]


@pytest.mark.real
def test_the_password_and_a_stopped_server(servers: Servers) -> None:
    replica = servers.start(servers.start())
    replica.config.write_text(f'requirepass old\n  requirepass "{PASSWORD}" \n')
    assert servers.why_unfit("n2") == {}
    replica.config.write_text(f"requirepass {PASSWORD}x\n")
    assert "needs a password" in servers.why_unfit("n2")["n2"]
    replica.process.kill()
    replica.process.wait()
    assert "Connection refused" in servers.why_unfit("n2")["n2"]


@pytest.mark.real
@pytest.mark.parametrize("old", [False, True])
def test_over_ssh(
    servers: Servers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, old: bool
) -> None:
    primary = servers.start()
    replica = servers.start(primary)
    monkeypatch.setattr(route, "PYTHONS", old_python.needed() if old else sys.executable)
    StandIn(tmp_path, monkeypatch).script("n1")
    with connect(SshRoute("n1"), PROBE_AGENT) as connection:
        far = RemoteWorld(connection)
        answers = [
            far.on_node(redis_replication, f"{folder}/redis.sock", str(replica.config))
            for folder in (primary.folder, replica.folder, tmp_path)
        ]
    assert list(answers[0].online) == [replica.address]
    assert answers[1].linked
    assert "redis.sock" in answers[2].why


def test_other_clusters_ask_nothing() -> None:
    unusable: Any = {"n1": None, "n2": None}
    cluster = running("Promoted", "Unpromoted")
    assert unfit_replicas(configured("ocf:pacemaker:Stateful"), cluster, unusable) == {}
    assert unfit_replicas(configured("redis"), running("Promoted", "Stopped"), unusable) == {}


def test_the_old_names_of_the_roles() -> None:
    unfit = unfit_replicas(configured("redis", "ms c db"), running("Master", "Slave"), {})
    assert list(unfit) == [("db", "n2")]


@pytest.mark.parametrize(
    ("primitive", "named"),
    [
        ("ocf:suse:SAPHana", "AUTOMATED_REGISTER"),
        ("ocf:heartbeat:SAPHana params AUTOMATED_REGISTER=false", "AUTOMATED_REGISTER"),
        ("ocf:heartbeat:SAPHanaController", "AUTOMATED_REGISTER"),
        ("ocf:suse:SAPHanaController params AUTOMATED_REGISTER=True", ""),
        ("pgsql params rep_mode=sync", "/var/lib/pgsql/tmp/PGSQL.lock"),
        ("pgsql params rep_mode=async tmpdir=/srv", "/srv/PGSQL.lock"),
        ("pgsql params rep_mode=slave", ""),
        ("pgsql", ""),
        ("redis", ""),
    ],
)
def test_a_former_primary_that_stays_down(primitive: str, named: str) -> None:
    why = why_not_rejoining(configured(primitive).resources["db"])
    assert named in why
    assert bool(why) == bool(named)
    assert why_not_rejoining(configured(primitive, clone="").resources["db"]) == ""
