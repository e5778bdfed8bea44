"""A command that a look-up has found has no secret, whether it stays on the node or is sent over ssh."""

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.inputs.snapshot_secrets import mask_messages
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.log import look_ups
from hadoctor.collect.probe.tasks import failure_traces
from hadoctor.collect.probe.tasks.processes import Process
from hadoctor.collect.probe.world import Mounts
from hadoctor.collect.remote.agent.task_masking import MASKING_BY_TASK
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, Failure, Operation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.masks import Masks

from .worlds import world

IN_CIB = "zebra-crossing-at-noon"
CIB_TEXT = f'<cib><nvpair id="a" name="password" value="{IN_CIB}"/></cib>'.encode()
COMMANDS = {
    "an argument without an option": ("/opt/bin/connect db hunter2", "hunter2"),
    "an argument before the first option": ("/opt/bin/connect hunter2 --wait", "hunter2"),
    "a plain word after an option": ("/opt/bin/connect --wait swordfish", "swordfish"),
    "a named option": ("/opt/bin/connect --password hunter2", "hunter2"),
    "a login": ("curl -u me:hunter2 x", "hunter2"),
    "behind a wrapper": ("/usr/bin/timeout 60 /opt/bin/connect hunter2", "hunter2"),
    "the second command of a shell": ("/bin/sh -c cd /srv; connect hunter2", "hunter2"),
    "after a cluster command": ("/bin/sh -c systemctl start a && connect hunter2", "hunter2"),
    "a secret with a separator": ("/opt/bin/connect tiger;hunter2", "hunter2"),
    "the CIB's password where the line is cut": (f"/bin/ls /srv/{'a/' * 37} {IN_CIB}", "zebra"),
}


@pytest.fixture
def machine(monkeypatch, command):
    """Returns a node on which the unit app has this command, and runs it."""
    shown = f"{{ path={command.split()[0]} ; argv[]={command} ; ignore_errors=no ; pid=0 }}"
    process = Process(1, "8", "a", "S", "0::/system.slice/app.service\n", "1")
    properties = {"app.service": [("ExecStart", shown)]}
    monkeypatch.setattr(failure_traces, "show_properties", lambda *_: properties)
    monkeypatch.setattr(failure_traces, "all_processes", lambda: [process])
    monkeypatch.setattr(failure_traces, "arguments_of", lambda _: command.split())
    return world({"/proc/uptime": "100.0 1.0"}, measures=[Mounts({})])


def facts_after_look_ups(monkeypatch, machine):
    """Returns the state as every format and the saved facts get it."""
    source = Source("a.crm", b"primitive app systemd:app\n")
    pacemaker = pacemaker_subject(source, "crm", DEFAULT_TARGETS).facts.get(Pacemaker)
    state = ClusterState(
        "n1",
        failures=(Failure("app", "start", "n1", 1),),
        pending_operations=(Operation("app", "start", "n1", 20),),
    )
    cib = NodeText("cib", CIB_TEXT)
    monkeypatch.setattr(look_ups, "local_cluster", lambda *_: LocalCluster(pacemaker, state, "n1"))
    monkeypatch.setattr(look_ups, "read_cib", lambda _: cib)
    monkeypatch.setattr(look_ups._Inspector, "_unit_state", lambda _: None)
    tasks = (failure_traces.awaited_command, failure_traces.unit_settings)
    machine.on_node = lambda task, *rest: task(machine, *rest) if task in tasks else Unknown("")
    facts = {ClusterState: look_ups.with_look_ups(machine, state)}
    return mask_messages(NodeSnapshot("n1", 0.0, {CIB: cib}, facts)).facts[ClusterState]


@pytest.mark.parametrize(("command", "secret"), COMMANDS.values(), ids=COMMANDS)
def test_the_facts_have_the_program_but_no_secret(monkeypatch, machine, command, secret):
    state = facts_after_look_ups(monkeypatch, machine)
    for text in state.pending_operations[0].awaited, state.failures[0].observed[0].text:
        assert command.split()[0] in text
        assert secret not in text


@pytest.mark.parametrize(("command", "secret"), COMMANDS.values(), ids=COMMANDS)
def test_no_secret_leaves_the_node(machine, command, secret):
    questions = {
        failure_traces.awaited_command: ("app", "", "app.service", 20),
        failure_traces.unit_settings: ("app.service", ["ExecStart"]),
    }
    for task, arguments in questions.items():
        (sent,) = MASKING_BY_TASK[task](task(machine, *arguments), Masks([CIB_TEXT]))
        assert command.split()[0] in sent
        assert secret not in sent


@pytest.mark.parametrize(
    "command", ["/bin/sleep 611", "/usr/bin/test -d /srv/spool", "/opt/bin/import /srv/a.csv"]
)
def test_paths_and_the_arguments_of_known_programs_stay(monkeypatch, machine, command):
    state = facts_after_look_ups(monkeypatch, machine)
    assert state.pending_operations[0].awaited == f'"{command}"'


SERVERS = {
    "a URL": ("curl -s -o /dev/null http://127.0.0.1:8471/hunter2?key=hunter2", "127.0.0.1:8471"),
    "with a login": ("curl https://hunter2:hunter2@db.example/x", "db.example:443"),
    "in an option": ("wait --url=redis://[fd00::1]:6379/0", "[fd00::1]:6379"),
    "an address": ("curl -u hunter2:1234 10.0.0.5:81/hunter2", "10.0.0.5:81"),
    "a password with a slash": ("curl http://hunter2:12/34@db.example/", ""),
    "a password with a blank": ("curl http://hunter2:12 34@db.example/", ""),
    "a port of its own": ("pg_isready -h 10.0.0.9 -p 5433", "10.0.0.9:5433"),
    "its own address": ("app --listen 127.0.0.1:8000 --bind-address=0.0.0.0", ""),
    "a secret like an address": ("app --password 10.20.30.40 --token=https://hunter2/x", ""),
    "a host in the query": ("curl http://a.example/?to=http://hunter2/", "a.example:80"),
}


@pytest.mark.parametrize(("command", "server"), SERVERS.values(), ids=SERVERS)
def test_a_command_that_hangs_shows_its_server_and_no_more(monkeypatch, machine, command, server):
    awaited = facts_after_look_ups(monkeypatch, machine).pending_operations[0].awaited
    assert awaited.partition(", whose command names ")[2] == server
    assert "hunter2" not in awaited
    answer = failure_traces.awaited_command(machine, "app", "", "app.service", 20)
    sent = MASKING_BY_TASK[failure_traces.awaited_command](answer, Masks([]))
    assert "hunter2" not in str(sent)
    assert failure_traces.masked_awaited(sent, Masks([]))[1:] == ((server,) if server else ())


@pytest.mark.parametrize("command", ["/usr/bin/python3 /opt/migrate.py --to http://db/x"])
def test_the_script_stays_next_to_its_server(monkeypatch, machine, command):
    awaited = facts_after_look_ups(monkeypatch, machine).pending_operations[0].awaited
    assert awaited == "/usr/bin/python3 /opt/migrate.py, whose command names db:80"
