"""What happens when a node is lost, and whether the others can take over. The states come from the real
scheduler, and the needs from the real files of this machine."""

import socket
import subprocess

import pytest

from hadoctor.cli.cluster_input import read_cluster
from hadoctor.collect.probe import takeover
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.takeover import _NodeInspector
from hadoctor.collect.probe.tasks import resource_processes
from hadoctor.facts import Unknown, serialize
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.failover import OutageCause
from hadoctor.facts.node.readiness import BoundPort, NeedKind, Readiness
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.verdict.takeovers import check_takeovers
from tests.scheduler.verdict import available
from tests.scheduler.why.clusters import cib

HOME = "location home app 100: alice"
SHARED = "primitive fs Filesystem params device={0}/disk directory={0}/shared fstype=ext4; group g fs app"


@pytest.fixture(autouse=True)
def scheduler():
    available.require()


class ThisMachine(System):
    def measure(self, kind):
        return Unknown("it has no network file systems that matter")


def failover(folder, text, on_bob=lambda: None, attributes=()):
    """The loss of alice. This machine is alice until `on_bob` has changed it, and then bob."""
    path = cib(folder, text.format(folder))
    for attribute in attributes:
        path.write_bytes(cib_xml.with_attribute(path.read_bytes(), *attribute))
    cluster = read_cluster([str(path)])
    state = cluster.state()._replace(dc="alice", quorate=True)
    readiness = {}
    for name in ("alice", "bob"):
        local = LocalCluster(cluster.pacemaker, state, name)
        found = _NodeInspector(ThisMachine(), local).readiness()
        readiness[name] = serialize.load(Readiness, serialize.dump(found))
        on_bob() if name == "alice" else None
    with Scheduler(60) as simulator:
        facts = cluster.facts.with_({ClusterState: state})
        return check_takeovers(simulator, facts, readiness, ["alice"]).failovers[0]


@pytest.fixture
def files(tmp_path, monkeypatch):
    # What is in /tmp counts as created by the service.
    monkeypatch.setattr(takeover, "_VOLATILE", ())
    (tmp_path / "shared").mkdir()
    (tmp_path / "app.conf").write_text(
        f"certificate {tmp_path}/site.pem\nroot {tmp_path}/link/www\n"
    )
    (tmp_path / "link").symlink_to("shared")
    (tmp_path / "shared/www").mkdir()
    for name in ("site.pem", "disk", "shared/data"):
        (tmp_path / name).write_text("x")
    return tmp_path


APP = "primitive app Dummy params config={0}/app.conf data={0}/shared/data other=/no/where"
APP += f"; {SHARED}; {HOME}"


@pytest.mark.real
def test_a_standby_lacks_the_shared_files(files):
    result = failover(files, APP, lambda: (files / "shared").rename(files / "unmounted"))
    assert [target[:2] for target in result.targets] == [("fs", "bob"), ("app", "bob")]
    assert result.works is True


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "kind", "origin"),
    [("site.pem", NeedKind.FILE, "app.conf:1"), ("disk", NeedKind.DEVICE, "device")],
)
def test_what_only_the_standby_lacks(files, name, kind, origin):
    result = failover(files, APP, (files / name).unlink)
    ((_, node, need, active),) = result.obstacles
    assert (node, active, need.kind, need.name) == ("bob", "alice", kind, str(files / name))
    assert need.origin.endswith(origin)
    assert result.works is False


@pytest.mark.real
@pytest.mark.parametrize("name", ["httpd", "configfile"])
def test_the_cib_cannot_choose_what_root_runs(files, name):
    (files / "nginx").write_text("#!/bin/sh\necho unknown directive >&2; exit 1\n")
    (files / "nginx").chmod(0o777)
    chosen = {"httpd": "/usr/bin/false", "configfile": "{0}/app.conf", name: "{0}/nginx"}
    parameters = " ".join(map("=".join, chosen.items()))
    result = failover(files, f"primitive app nginx params {parameters}; {HOME}")
    assert not result.obstacles
    assert "the CIB names" in result.unchecked[0]
    assert result.works is None


@pytest.mark.real
@pytest.mark.parametrize(
    ("statement", "cause"),
    [
        ("location l app -inf: bob", OutageCause.INTENDED),
        ("location cli-ban-app-on-bob app -inf: bob", OutageCause.LEFTOVER),
        ("location l app rule -inf: defined uplink and uplink lt 1", OutageCause.OTHER),
    ],
)
def test_a_resource_that_has_nowhere_to_go(tmp_path, statement, cause):
    text = f"primitive app Dummy; {HOME}; {statement}"
    (lost,) = failover(tmp_path, text, attributes=[("bob", "uplink", "0")]).down
    assert (lost.resource, lost.cause) == ("app", cause)
    assert cause is not OutageCause.OTHER or "uplink is" in lost.why


@pytest.mark.real
@pytest.mark.parametrize(("score", "works"), [("1000", True), ("-1000", False)])
def test_a_promotion(tmp_path, score, works):
    text = "primitive db pgsqlms; clone app db meta promotable=true; location l app role=Promoted 5: alice"
    assert failover(tmp_path, text, attributes=[("bob", "master-db", score)]).works is works


@pytest.mark.parametrize(
    ("used", "wanted", "blocks"),
    [
        ("0.0.0.0", "10.0.0.9", True),
        ("127.0.0.1", "10.0.0.9", False),
        ("*", "::", True),
        ("::", "0.0.0.0", False),
    ],
)
@pytest.mark.real
def test_a_port_in_use(used, wanted, blocks):
    assert BoundPort(used, 80).blocks(wanted, "80") is blocks


@pytest.mark.real
def test_a_port_that_the_standby_does_not_configure(files, monkeypatch):
    monkeypatch.setattr(resource_processes, "unit_of", lambda _: "")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = str(server.getsockname()[1])
        variables = {"OCF_RESOURCE_INSTANCE": "app"}
        service = subprocess.Popen(
            ["/bin/cat"], stdin=subprocess.PIPE, env=variables, pass_fds=[server.fileno()]
        )
    with service:
        (files / "app.conf").write_text(f"listen {port};\n")

        def on_bob():
            service.communicate()
            (files / "app.conf").write_text("listen 1;\n")

        text = f"primitive app anything params binfile=/bin/cat config={{0}}/app.conf; {HOME}"
        (obstacle,) = failover(files, text, on_bob).obstacles
    assert obstacle.need[:3] == (NeedKind.PORT, port, f"{files}/app.conf:1")


@pytest.mark.real
@pytest.mark.parametrize(
    ("line", "missing"),
    [
        ("bind 192.0.2.77:8404", ["192.0.2.77"]),
        ("bind 127.0.0.1 192.0.2.77 -192.0.2.78", ["192.0.2.77"]),
        ("listen_addresses = 'localhost,192.0.2.77'", ["192.0.2.77"]),
        ("bind_address = 192.0.2.77", ["192.0.2.77"]),
        ("listen [2001:db8::77]:80;", ["2001:db8::77"]),
        ("bind 192.0.2.77:80 transparent", []),
        ("bind 0.0.0.0:80,192.0.2.9:80,:::80", []),
    ],
)
def test_an_address_that_the_standby_does_not_have(files, line, missing):
    text = f"{APP}; primitive ip IPaddr2 params ip=192.0.2.9"
    result = failover(files, text, lambda: (files / "app.conf").write_text(line))
    assert [obstacle.need.name for obstacle in result.obstacles] == missing


@pytest.mark.real
@pytest.mark.parametrize("name", ["tmpdir", "innodb-tmpdir", "innodb_log_group_home_dir"])
def test_a_folder_that_the_server_does_not_create(files, name):
    (files / "work").mkdir()
    (files / "my.cnf").write_text(f"[mysqld]\n{name} = {files}/work\n")
    text = f"primitive app mysql params config={{0}}/my.cnf user=root; {HOME}"
    (obstacle,) = failover(files, text, (files / "work").rmdir).obstacles
    assert obstacle.need[1:4] == (f"{files}/work", f"{files}/my.cnf:2", "is missing")
