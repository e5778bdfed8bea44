"""hadoctor only makes the logins that a resource's agent makes."""

from __future__ import annotations

import socket
import sys
import tempfile
import threading
from xml.sax.saxutils import quoteattr

import pytest

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.probe import replicas
from hadoctor.collect.probe.declarations import is_declared_command
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.logins import postgresql_login, redis_paths
from hadoctor.collect.probe.outage import services
from hadoctor.collect.probe.programs import run_program
from hadoctor.collect.probe.replica_and_controller_state import with_replica_and_controller_state
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import mysql
from hadoctor.collect.probe.tasks.redis import query_redis
from hadoctor.collect.probe.tasks.refusals import redis_refusal
from hadoctor.collect.probe.world import CommandResult, DirectWorld, FileStat
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.replication import CopyState, ReplicaReports
from hadoctor.facts.node.running_services import RunningService
from hadoctor.model.pacemaker.services import service_of
from hadoctor.target import DEFAULT_TARGETS

PASSWORD = "hunter2-Hunter2"
OWN = {"replication_user": "repl", "replication_passwd": PASSWORD}
FOLLOWS = "  Slave_IO_Running: Yes\n Slave_SQL_Running: Yes\n    Last_SQL_Errno: 0\n"
RULE = '<rule id="r" score="0"><expression id="e" attribute="#uname" operation="eq" value="n2"/></rule>'


def cib(agent, parameters, rule=""):
    class_, *provider, type_ = agent.split(":")
    attributes = f'class="{class_}" type="{type_}"'
    if provider:
        attributes += f' provider="{provider[0]}"'
    pairs = "".join(
        f'<nvpair id="db-{name}" name="{name}" value={quoteattr(value)}/>'
        for name, value in parameters.items()
    )
    return (
        '<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">'
        '<configuration><crm_config/><nodes/><resources><clone id="c"><meta_attributes id="m">'
        '<nvpair id="p" name="promotable" value="true"/></meta_attributes>'
        f'<primitive id="db" {attributes}><instance_attributes id="i">{rule}{pairs}'
        "</instance_attributes></primitive></clone></resources><constraints/></configuration></cib>"
    )


class Node(DirectWorld):
    """n2, which has the replica. Every path exists, and each login is recorded."""

    root = answers_instantly = True

    def __init__(self, agent="ocf:heartbeat:mysql", parameters=OWN, rule="", **instance):
        self.cib = cib(agent, parameters, rule)
        self.pacemaker = pacemaker_of(NodeText("cib.xml", self.cib.encode()), DEFAULT_TARGETS)
        self.resource = self.pacemaker.resources["db"]
        instances = (
            ResourceState("db", agent, "Promoted", ("n1",)),
            ResourceState("db", agent, "Unpromoted", ("n2",), **instance),
        )
        self.cluster = ClusterState("n1", resources=instances)
        self.answer = CommandResult(0, FOLLOWS, "")
        self.logins = []

    def stat(self, path):
        return FileStat("other", 0o777, "mysql", "mysql", 0, 0)

    def measure(self, kind):
        return Unknown("no mounts")

    def run(self, *command, limit=0):
        if command[0] == "cibadmin":
            return CommandResult(0, self.cib, "")
        self.logins.append((command, b""))
        return self.answer

    def log_in(self, command, limit, stdin):
        self.logins.append((command, stdin))
        return self.answer

    def ask(self):
        (report,) = replicas.ask_replicas(self.pacemaker, self.cluster, {"n2": self})
        return report


@pytest.fixture
def node(monkeypatch):
    def make(*arguments, **options):
        made = Node(*arguments, **options)
        monkeypatch.setattr(mysql, "find_program", lambda name: f"/usr/bin/{name}")
        monkeypatch.setattr(mysql, "run_program", made.log_in)
        monkeypatch.setattr(replicas, "_failed_logins", {})
        local = LocalCluster(made.pacemaker, made.cluster, "n2")
        monkeypatch.setattr(replicas, "local_cluster", lambda *_: local)
        return made

    return make


def test_a_plain_diagnosis_does_not_log_in_to_mysql(node):
    n2 = node()
    assert replicas.replica_reports(n2) == ReplicaReports(node="n2")
    service = RunningService("db")
    assert services._with_refusal(n2, service, n2.resource, service_of(n2.resource)) == service
    assert n2.logins == []


@pytest.mark.parametrize(
    ("planned", "logins"), [(False, 0), (True, 1)], ids=["the gauges", "planned work"]
)
def test_only_planned_work_logs_in_to_mysql(node, planned, logins):
    n2 = node()
    facts = {
        ClusterState: n2.cluster._replace(in_transition=True),
        ReplicaReports: ReplicaReports(node="n2"),
    }
    settled = with_replica_and_controller_state(
        n2, NodeSnapshot("n2", 0, {}, facts), for_planned_work=planned
    )
    states = [report.state for report in settled.facts[ReplicaReports].reports]
    assert (len(n2.logins), states) == (logins, [CopyState.FOLLOWS] * logins)


@pytest.mark.parametrize("agent", ["ocf:heartbeat:mysql", "ocf:heartbeat:mariadb"])
@pytest.mark.parametrize(
    ("parameters", "user", "password"),
    [
        pytest.param(OWN, "repl", PASSWORD, id="its own"),
        pytest.param({}, "root", "", id="the agent's default"),
        pytest.param({"replication_passwd": PASSWORD}, "root", PASSWORD, id="root's password"),
        pytest.param({**OWN, "test_user": "t", "test_passwd": "x"}, "repl", PASSWORD, id="two"),
        pytest.param({"replication_passwd": 'a"#\\b'}, "root", 'a\\"#\\\\b', id="quoted"),
    ],
)
def test_mysql_gets_the_credentials_of_the_agent(node, agent, parameters, user, password):
    n2 = node(agent, parameters)
    assert n2.ask().state is CopyState.FOLLOWS
    ((command, stdin),) = n2.logins
    assert stdin.decode() == f'[client]\nuser="{user}"\npassword="{password}"\n'
    assert command[1] == "--defaults-file=/dev/stdin"
    assert "--socket=/var/run/mysqld/mysqld.sock" in command
    assert PASSWORD not in str(command)


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"agent": "systemd:mariadb"}, "how its agent logs in"),
        ({"rule": RULE}, "depends on a rule"),
        ({"parameters": {**OWN, "replication_passwd": "lrm://"}}, "cibsecret"),
        ({"parameters": {**OWN, "replication_passwd": "two words"}}, "white space"),
        ({"parameters": {**OWN, "replication_user": ""}}, "cannot be read"),
        ({"parameters": {**OWN, "socket": "-h elsewhere"}}, "not a plain path"),
        ({"failed": True}, "has failed"),
        ({"managed": False}, "does not manage"),
    ],
)
def test_no_login_to_mysql_that_may_fail(node, options, reason):
    n2 = node(**options)
    report = n2.ask()
    assert (n2.logins, report.state) == ([], CopyState.UNKNOWN)
    assert reason in report.text


@pytest.mark.parametrize("text", ["", "<cib/>"], ids=["no CIB", "the pairs are gone"])
def test_root_is_no_substitute_for_unreadable_credentials(node, text):
    n2 = node()
    n2.cib = text
    assert "cannot be read" in n2.ask().text
    assert n2.logins == []


@pytest.mark.parametrize(
    ("number", "logins"), [(1045, 1), (2002, 3)], ids=["access denied", "the server is down"]
)
def test_a_rejected_login_is_not_repeated(node, number, logins):
    n2 = node()
    n2.answer = CommandResult(1, "", f"ERROR {number} (28000): {PASSWORD}\n")
    (report,) = {n2.ask() for _ in range(3)}
    assert (len(n2.logins), report.state) == (logins, CopyState.UNKNOWN)
    assert f"error {number}" in report.text
    assert PASSWORD not in repr(report)


@pytest.mark.parametrize(("runs", "state"), [("Yes", CopyState.FOLLOWS), ("No", CopyState.BROKEN)])
def test_a_new_mysql_is_asked_in_its_own_words(node, monkeypatch, runs, state):
    def server(command, limit, stdin):
        if command[-1] != "--execute=SHOW REPLICA STATUS":
            return CommandResult(1, "", "ERROR 1064 (42000): You have an error\n")
        return CommandResult(0, f" Replica_IO_Running: {runs}\nReplica_SQL_Running: Yes\n", "")

    n2 = node()
    monkeypatch.setattr(mysql, "run_program", server)
    report = n2.ask()
    assert (report.state, report.source) == (state, "SHOW REPLICA STATUS")


def test_a_query_that_the_server_lacks_is_not_a_failed_login(node):
    n2 = node()
    n2.answer = CommandResult(1, "", "ERROR 1064 (42000): You have an error in your SQL syntax\n")
    report = n2.ask()
    assert report.state == CopyState.UNKNOWN
    assert "no longer has SHOW SLAVE STATUS" in report.text


@pytest.mark.parametrize(
    ("status", "text"),
    [
        (FOLLOWS.replace("IO_Running: Yes", "IO_Running: Connecting"), "IO thread is not running"),
        (FOLLOWS.replace("SQL_Running: Yes", "SQL_Running: No"), "SQL thread is not running"),
        ("", "follows no primary"),
    ],
    ids=["no connection", "an SQL error", "no status"],
)
def test_a_broken_mysql_replica(node, status, text):
    n2 = node()
    n2.answer = CommandResult(0, status, "")
    report = n2.ask()
    assert report.state is CopyState.BROKEN
    assert text in report.text


@pytest.mark.real
def test_a_program_gets_its_input_as_a_private_file():
    script = "import os; print(open('/dev/stdin').read(), os.stat('/dev/stdin').st_mode & 0o77)"
    assert run_program((sys.executable, "-ISc", script), 60, stdin=b"secret").out == "secret 0\n"


PGSQL, PAF = "ocf:heartbeat:pgsql", "ocf:heartbeat:pgsqlms"


@pytest.mark.parametrize(
    ("agent", "parameters", "words"),
    [
        (PGSQL, {}, "--reuid=postgres --dbname=template1 --port=5432"),
        (PGSQL, {"pgdba": "dba", "pgdb": "shop"}, "--reuid=dba --dbname=shop"),
        (PGSQL, {"pghost": "/a", "socketdir": "/b"}, "--host=/a"),
        (PGSQL, {"monitor_user": "watcher", "monitor_password": PASSWORD}, "--reuid=postgres"),
        (
            PAF,
            {"system_user": "dba", "pgport": "5433"},
            "--reuid=dba --dbname=postgres --port=5433",
        ),
    ],
)
def test_postgresql_is_asked_as_by_its_agent(node, agent, parameters, words):
    n2 = node(agent, parameters)
    replicas.with_required_replicas(ReplicaReports(), n2)
    command, _ = n2.logins[0]
    assert {*words.split()} <= {*command}
    assert is_declared_command(" ".join(command))


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"agent": "systemd:postgresql"}, "how its agent logs in"),
        ({"parameters": {"pgdba": "dba"}, "rule": RULE}, "depends on a rule"),
        ({"parameters": {"pghost": "192.0.2.1"}}, "over the network"),
        ({"parameters": {"monitor_user": "postgres", "monitor_password": "x"}}, "with a password"),
        ({"parameters": {"pgdb": "host=elsewhere"}}, "unusual name"),
        ({"failed": True}, "has failed"),
    ],
)
def test_no_login_to_postgresql_that_may_fail(node, options, reason):
    n2 = node(**{"agent": PGSQL, "parameters": {}, **options})
    replicas.with_required_replicas(ReplicaReports(), n2)
    assert n2.logins == []
    assert reason in postgresql_login(n2.resource, n2.cluster, "n2").why


@pytest.mark.parametrize(
    ("agent", "rule", "config"),
    [
        pytest.param("ocf:heartbeat:redis", "", "/etc/a.conf", id="the agent's file"),
        pytest.param("ocf:heartbeat:redis", RULE, None, id="a rule chooses the file"),
        pytest.param("systemd:redis", "", None, id="a unit does not log in"),
    ],
)
def test_the_file_with_the_password_of_redis(agent, rule, config):
    assert redis_paths(Node(agent, {"config": "/etc/a.conf"}, rule).resource)[1] == config


def test_the_password_of_redis_only_goes_to_the_agents_socket():
    n2, asked = Node("ocf:heartbeat:redis", {"rundir": "/run/a", "config": "/etc/a.conf"}), []
    n2.on_node = lambda *arguments: asked.append(arguments)
    services._ask_redis(n2, n2.resource, service_of(n2.resource))
    assert asked == [(redis_refusal, "/run/a/redis.sock", "/etc/a.conf")]


@pytest.mark.parametrize(
    ("setting", "is_known", "logins"),
    [
        pytest.param(f"requirepass {PASSWORD}", True, 1, id="the agent's password"),
        pytest.param(f"requirepass {PASSWORD}", False, 0, id="the agent's file is unknown"),
        pytest.param("include other.conf", True, 0, id="no password in the file"),
        pytest.param(r'requirepass "a\x41"', True, 0, id="an escape sequence"),
    ],
)
def test_redis_gets_no_guessed_password(tmp_path, setting, is_known, logins):
    config, received = tmp_path / "redis.conf", []
    config.write_text(f"{setting}\n")

    def refuse(listener):
        with listener.accept()[0] as client:
            while request := client.recv(1000):
                received.append(request)
                client.sendall(b"-NOAUTH Authentication required.\r\n")

    # The path of a unix socket is limited to about 100 bytes.
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{folder}/s")
        listener.listen()
        server = threading.Thread(target=refuse, args=(listener,), daemon=True)
        server.start()
        reply = query_redis(System(), f"{folder}/s", str(config) if is_known else None, b"PING")
        server.join()
    assert "needs a password" in reply.why
    assert sum(b"AUTH" in request for request in received) == logins
