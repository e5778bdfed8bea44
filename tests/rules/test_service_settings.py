"""CLU011 and RUN445 on real configuration files. This machine is first the node alice and then bob."""

import json
from pathlib import Path

import pytest

from hadoctor.cli.cluster_input import read_cluster
from hadoctor.collect.probe import takeover
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import destinations
from hadoctor.collect.probe.tasks.setting_digests import digest_settings
from hadoctor.collect.probe.tasks.tuning import is_tuning
from hadoctor.facts import Unknown, serialize
from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.footprint import Destination, Footprint
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.readiness import BoundPort, Need, NeedKind, Readiness
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity
from hadoctor.source import Source
from rules.many_nodes import clu011_service_config_differs as clu011
from rules.many_nodes.run445_service_needs_node import service_needs_node
from tests.scheduler.why.clusters import cib

SECRET = "Medlar-52kRt"
SERVICES = {
    "mysql": (
        "mysql params config={0}/main",
        "[mysqld]\nmax_connections = 90\nskip-name-resolve\n!includedir {0}/conf.d/\n",
    ),
    "redis": ("redis params config={0}/main", f"maxmemory 1gb\nrequirepass {SECRET}\n"),
    "pgsql": (
        "pgsql params config={0}/main pgdata={0}",
        "hba_file = '{0}/hba'\nwork_mem = 4MB\ninclude_dir 'conf.d'\n",
    ),
    "nginx": (
        "nginx params configfile={0}/main",
        "http {{\n  gzip on;\n  include conf.d/*;\n  server {{\n    gzip on;\n  }}\n}}\n",
    ),
}
HBA = "local all postgres peer\nhost app app 10.10.0.0/24 scram-sha-256\n"


class ThisMachine(System):
    def measure(self, kind):
        return Unknown("it has no network file systems that matter")

    def resolve(self, name):
        address = {"alice": "10.10.0.1", "bob": "10.10.0.2"}.get(name.partition(".")[0])
        return (address or "10.10.0.50",)


def interfaces(address):
    shown = [{"ifname": "eth0", "addr_info": [{"local": address, "prefixlen": 24}]}]
    return read_interfaces(Source("ip -j addr", json.dumps(shown).encode()))


def compare(
    folder,
    monkeypatch,
    service,
    first,
    second,
    rule=clu011.service_config_differs,
    *,
    crm="",
    requests=(),
):
    """Returns the findings if the nodes append these texts to the files of a service."""
    primitive, main = (text.format(folder) for text in SERVICES[service])
    cluster = read_cluster([str(cib(folder, f"primitive app {primitive}\n{crm}", settled=False))])
    (folder / "conf.d").mkdir()
    monkeypatch.setattr(takeover, "TESTS_MAX", 0)
    # The servers in these files are not this machine's, so no packet may go to them.
    monkeypatch.setattr(destinations, "knock", lambda endpoints: {})
    ports = tuple(BoundPort("*", port) for port in (81, 82, 443, 9000))
    monkeypatch.setattr(takeover, "bound_ports", lambda _: ports)
    peers = []
    for name, address, added in (("alice", b"10.10.0.1", first), ("bob", b"10.10.0.2", second)):
        own = [name.encode(), address]
        monkeypatch.setattr(takeover, "host_names_and_addresses", lambda _, own=own: own)
        for path in {"main", "hba", *first, *second}:
            base = {"main": main, "hba": HBA}.get(path, "")
            (folder / path).write_text(base + added.get(path, ""))
        local = LocalCluster(cluster.pacemaker, cluster.state(), name)
        saved = serialize.dump(takeover._NodeInspector(ThisMachine(), local).readiness())
        assert SECRET not in repr(saved)
        readiness = serialize.load(Readiness, saved)
        assert readiness.settings["app"].settings
        facts = cluster.facts.with_(
            {
                Readiness: readiness,
                Requests: Requests(tuple(requests)),
                Identity: Identity(name),
                Interfaces: interfaces(address.decode()),
            }
        )
        peer = Peer(name, name, facts, None)
        peer.node = None
        peers.append(peer)
    return list(rule.check(Peers(peers)))


@pytest.mark.real
@pytest.mark.parametrize(
    ("service", "path", "line", "place"),
    [
        ("mysql", "conf.d/a.cnf", "[mysqld]\ninnodb_page_size = 8k", "conf.d/a.cnf:2"),
        ("mysql", "conf.d/a.cnf", "[mariadb]\nskip-networking", "conf.d/a.cnf:2"),
        ("redis", "main", "maxmemory 512kb", "main:3"),
        ("pgsql", "postgresql.auto.conf", "default_transaction_read_only = 'on'", "auto.conf:1"),
        ("pgsql", "hba", "host shop shop 10.10.0.0/24 md5", "hba:3"),
        ("nginx", "conf.d/a", "gzip on;", "main:5"),
        ("nginx", "conf.d/a", "proxy_pass http://127.0.0.1:81;", "conf.d/a:1"),
    ],
)
def test_a_line_of_one_node(tmp_path, monkeypatch, service, path, line, place):
    (finding,) = compare(tmp_path, monkeypatch, service, {}, {path: line})
    assert f"'{line.splitlines()[-1].split()[0]}'" in finding.message
    names = [at.source.name for at in (finding.at, *(note.at for note in finding.notes))]
    assert any(name.startswith("bob:") and name.endswith(place) for name in names), names


@pytest.mark.real
@pytest.mark.parametrize(
    ("service", "path", "first", "second", "differs"),
    [
        (
            "mysql",
            "main",
            "server-id = 1\nlog-bin = alice-bin",
            "server_id=2\nlog_bin=bob-bin",
            False,
        ),
        ("mysql", "main", "bind-address = 10.10.0.1", "bind-address = 10.10.0.2", False),
        ("mysql", "main", "bind-address = 10.10.0.1", "bind-address = 127.0.0.1", True),
        ("mysql", "main", f"[client]\nport=1\npassword={SECRET}", "", False),
        (
            "mysql",
            "main",
            "max_connections = 5",
            "max_connections=7\nmax-connections='5' # x",
            False,
        ),
        ("mysql", "main", "skip_name_resolve = ON", "", False),
        ("mysql", "main", "key_buffer_size = 1M", "key_buffer_size = 9M", True),
        ("redis", "main", "", "requirepass other", False),
        ("redis", "main", f"masterauth {SECRET}", None, False),
        ("redis", "main", f"masterauth {SECRET}", f"masterauth {SECRET}\nrequirepass old", True),
        ("pgsql", "main", "cluster_name = 'a'", "primary_conninfo = 'a=b'", False),
        (
            "pgsql",
            "hba",
            "host all all 10.10.0.2/32 trust",
            "host all all 10.10.0.1/32 trust",
            False,
        ),
        ("nginx", "conf.d/a", "server 10.10.0.1:1;\nserver 10.10.0.2:2;", None, False),
        ("nginx", "conf.d/a", "server 10.10.0.50:1;", "server 10.10.0.51:1;", True),
    ],
)
def test_what_counts_as_a_difference(tmp_path, monkeypatch, service, path, first, second, differs):
    second = first if second is None else second
    findings = compare(tmp_path, monkeypatch, service, {path: first}, {path: second})
    assert [type(finding) for finding in findings] == [Finding] * differs


@pytest.mark.real
@pytest.mark.parametrize(
    ("text", "needed"),
    [
        ("proxy_pass http://10.10.0.1:9000;", ["alice"]),
        ("fastcgi_pass bob:9000;", ["bob"]),
        ("proxy_pass https://alice.example.com/app;", ["alice"]),
        ("upstream app {\nserver 10.10.0.2:81;\nserver 10.10.0.2:82;\n}\nserver {\n}", ["bob"]),
        ("upstream app {\nserver 10.10.0.1:81;\nserver 10.10.0.2:81 backup;\n}", []),
        ("upstream app {\nserver alice:81;\nserver app.example.com;\n}", []),
        ("proxy_pass http://app/alice/;", []),
        ("proxy_pass http://alice-db;", []),
        ("proxy_pass http://127.0.0.1:9000;", []),
        ("allow 10.10.0.1;", []),
        ("upstream app {\nserver 10.10.0.1;\n}", ["alice"]),
        # Nothing listens there.
        ("proxy_pass http://10.10.0.1:7;", []),
    ],
)
def test_a_backend_on_one_node(tmp_path, monkeypatch, text, needed):
    files = {"conf.d/a": text}
    findings = compare(tmp_path, monkeypatch, "nginx", files, files, service_needs_node)
    assert [name for finding in findings for name in finding.data.needed] == needed


CACHE = BoundPort("*", 6379)
AS_RESOURCE = {"cache": (Need(NeedKind.PORT, "6379", value="0.0.0.0"),)}


@pytest.mark.real
@pytest.mark.parametrize(
    ("address", "alice", "bob", "needed"),
    [
        ("10.10.0.2", {}, {"ports": (CACHE,)}, ["bob"]),
        ("10.10.0.2", {"ports": (CACHE,)}, {"ports": (CACHE,)}, ["bob"]),
        ("10.10.0.2", {}, {"ports": (CACHE,), "needs": AS_RESOURCE}, []),
        ("10.10.0.1", {"ports": (CACHE,)}, {}, ["alice"]),
        ("10.10.0.1", {"ports": (CACHE,)}, {"ports": (CACHE,)}, []),
        ("10.10.0.50", {"ports": (CACHE,)}, {"ports": (CACHE,)}, []),
    ],
)
def test_a_connection_that_ends_on_one_node(tmp_path, address, alice, bob, needed):
    """The service runs on alice, and no file names its server."""
    cluster = read_cluster([str(cib(tmp_path, "primitive app Dummy", settled=False))])
    footprints = {"app": Footprint(destinations=(Destination(address, 6379, address),))}
    nodes = {"10.10.0.1": Readiness("alice", footprints=footprints, **alice)}
    nodes["10.10.0.2"] = Readiness("bob", **bob)
    peers = []
    for own, readiness in nodes.items():
        name = readiness.node
        known = {Readiness: readiness, Identity: Identity(name), Interfaces: interfaces(own)}
        peers.append(Peer(name, name, cluster.facts.with_(known), None))
        peers[-1].node = None
    findings = list(service_needs_node.check(Peers(peers)))
    assert all(f"the server {address}:6379, which" in finding.message for finding in findings)
    assert [name for finding in findings for name in finding.data.needed] == needed


@pytest.mark.real
@pytest.mark.parametrize(
    ("first", "second", "only_tuning"),
    [
        ("", "work_mem = 8MB", True),
        ("max_connections = 200", "max_connections = 100", False),
        ("max_connections = 200", "max_connections = 4", False),
        ("", "work_mem = 8MB\nport = 5433", False),
    ],
)
def test_a_difference_in_tuning(tmp_path, monkeypatch, first, second, only_tuning):
    (finding,) = compare(tmp_path, monkeypatch, "pgsql", {"main": first}, {"main": second})
    assert finding.data.is_tuning is only_tuning
    assert finding.severity is (Severity.INFO if only_tuning else None)


@pytest.mark.real
@pytest.mark.parametrize("on_bob", [Outcome.ANSWERED, Outcome.NOT_TRIED])
def test_a_passed_request_cancels_no_difference(tmp_path, monkeypatch, on_bob):
    requests = [
        RequestResult("app", Outcome.ANSWERED, node="alice"),
        RequestResult("app", on_bob, node="bob"),
    ]
    second = {"hba": "host shop shop 10.10.0.0/24 md5"}
    (finding,) = compare(tmp_path, monkeypatch, "pgsql", {}, second, requests=requests)
    assert finding.severity is None


@pytest.mark.real
@pytest.mark.parametrize("crm", ["", "clone app-clone app meta promotable=true"])
@pytest.mark.parametrize(
    ("service", "line"),
    [
        ("mysql", "read_only = 1"),
        ("redis", "replicaof alice 6379"),
        ("pgsql", "synchronous_standby_names = 'alice'"),
    ],
)
def test_only_replicas_may_differ_in_their_role(tmp_path, monkeypatch, crm, service, line):
    findings = compare(tmp_path, monkeypatch, service, {}, {"main": line}, crm=crm)
    assert len(findings) == (0 if crm else 1)


@pytest.mark.real
def test_the_fix_shows_the_line_in_effect_on_each_node(tmp_path, monkeypatch):
    first = {"conf.d/a.cnf": "[mysqld]\nbind-address = 0.0.0.0"}
    second = first | {"conf.d/z.cnf": "[mysqld]\n\nbind-address = 127.0.0.1"}
    (finding,) = compare(tmp_path, monkeypatch, "mysql", first, second)
    assert finding.fix.title.endswith(
        f"on alice: sed -n 2p {tmp_path}/conf.d/a.cnf; on bob: sed -n 3p {tmp_path}/conf.d/z.cnf"
    )


@pytest.mark.parametrize(
    ("name", "harmless", "harmful"),
    [
        ("worker_processes", "auto", "0"),
        ("worker_processes", "1", "9999"),
        ("shared_buffers", "64MB", "99999GB"),
        ("innodb_buffer_pool_size", "64M", "64X"),
        ("KeepAliveTimeout", "5", "never"),
    ],
)
def test_an_amount_is_tuning_unless_it_is_extreme(name, harmless, harmful):
    assert (is_tuning(name, harmless), is_tuning(name, harmful)) == (True, False)


@pytest.mark.parametrize(
    "line",
    [
        "worker_connections 512",
        "max-connections 32",
        "maxconn 2000",
        "maxclients 10000",
        "MaxRequestWorkers 150",
        "thread_pool_max_threads 100",
        "LimitNOFILE 65536",
        "maxmemory 256mb",
        "MemoryMax 2G",
        "max_binlog_cache_size 8M",
        "proxy_buffer_size 1m",
        "temp_buffers 8MB",
        "timeout server 30s",
        "statement_timeout 5min",
    ],
)
def test_a_limit_that_can_refuse_a_client_is_not_tuning(line):
    assert not is_tuning(*line.split(" ", 1))


def test_a_log_level_is_tuning_but_other_numbers_are_not():
    assert is_tuning("LogLevel", "debug")
    others = {
        "listen": "8080",
        "return": "503",
        "innodb_page_size": "8m",
        "client_max_body_size": "1m",
        "superuser_reserved_connections": "99",
        "min-replicas-to-write": "1",
        "log_bin": "1",
    }
    assert [name for name, value in others.items() if is_tuning(name, value)] == []


def test_the_environment_of_a_unit(tmp_path: Path) -> None:
    drop_in, defaults = tmp_path / "override.conf", tmp_path / "haproxy"
    drop_in.write_text('[Service]\nDescription=a\nEnvironment="CONFIG=/a.cfg"\nLimitNOFILE=9\n')
    defaults.write_text(f'NODE_ID=1\nexport CONFIG="/b.cfg"\nDB_PASS={SECRET}\n{SECRET}\n')
    service = ((), (str(drop_in), str(defaults)), (), (), ())
    ((settings, unread),) = digest_settings(System(), [service], [], [])
    lines = [(setting.name, Path(setting.place).name) for setting in settings]
    assert lines == [
        ("CONFIG", "haproxy:2"),
        ("LimitNOFILE", "override.conf:4"),
        ("DB_PASS", "haproxy:3"),
    ]
    assert not unread
    defaults.write_text(defaults.read_text().replace(SECRET, "other"))
    assert digest_settings(System(), [service], [], []) == ((settings, ()),)
