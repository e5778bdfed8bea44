"""The files that a configuration names, as a node checks them without running a program of the service."""

import pytest

from hadoctor.collect.probe import takeover
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.model.pacemaker.services import ServiceEntry
from tests.scheduler.verdict.test_takeover import ThisMachine

from .test_logins import Node


@pytest.mark.parametrize(
    ("setting", "modes", "expected"),
    [
        ("ssl_cert_file = 'server.crt'", {}, ["data/server.crt"]),
        ("ssl_cert_file = 'server.crt'", {"data/server.crt": 0o644}, []),
        ("ssl_key_file = 'server.key'", {"data/server.key": 0o644}, ["data/server.key"]),
        ("ssl_key_file = 'server.key'", {"data/server.key": 0o600}, []),
        ("external_pid_file = 'server.pid'", {}, []),
        ("cluster_name = 'shop.example'", {}, []),
        ("", {"data": 0o755}, ["data"]),
        ("", {"data": 0o750}, []),
    ],
)
def test_a_database(tmp_path, monkeypatch, setting, modes, expected):
    config, data = tmp_path / "server.conf", tmp_path / "data"
    config.write_text(f"# a database\n{setting}\n")
    data.mkdir(0o700)
    for name, mode in modes.items():
        if name != "data":
            (tmp_path / name).write_text("x")
        (tmp_path / name).chmod(mode)
    entry = ServiceEntry(
        "db",
        config=(str(config),),
        data=(str(data),),
        user=("root",),
        private=("data", "ssl_key_file"),
    )
    monkeypatch.setattr(takeover, "_entry", lambda _: entry)
    monkeypatch.setattr(takeover, "_VOLATILE", ())
    node = Node("ocf:site:db", {})
    local = LocalCluster(node.pacemaker, node.cluster, "n3")
    needs = takeover.needs_without_test(ThisMachine(), local, node.pacemaker.resources["db"])
    unmet = [need.name for need in needs if need.problem and need.name.startswith(str(tmp_path))]
    assert unmet == [f"{tmp_path}/{name}" for name in expected]
