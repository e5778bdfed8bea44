"""What a node is asked about a failed or hanging action, and what follows from its answers."""

import json
from pathlib import Path

import pytest

from hadoctor.collect.awaited import AwaitedCommands
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe import node
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.log import look_ups
from hadoctor.collect.probe.tasks import action_logs, failure_traces
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting
from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, HIDDEN, MISSING, PathState
from hadoctor.collect.probe.tasks.processes import Process
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt
from hadoctor.collect.probe.world import Mounts
from hadoctor.facts import Unknown
from hadoctor.facts.logs.actions_in_text import with_service
from hadoctor.facts.logs.failed_actions import FailedAction
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.unit_runs import unit_run
from hadoctor.facts.node.cluster import ClusterState, Failure, Observation, Operation, ResourceState
from hadoctor.facts.node.readiness import BoundPort
from hadoctor.facts.node.services import Blocker, Service
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .test_only_reads import FOLDER as RECORDED
from .test_only_reads import Spy
from .worlds import world

START = Failure("app", "start", "n1", 1)
TIMEOUT = START._replace(status="Timed Out")
STOP = START._replace(task="stop")
OWN, REDIS, UNIT = "ocf:site:app", "ocf:heartbeat:redis", "systemd:app"
DISK = "ocf:heartbeat:Filesystem directory=/srv/app"
LOG = "/var/log/redis/redis.log"
READ_ONLY = PathState(FILE, "r", f"{LOG} has the owner root:root and the mode 644")
WITH_LOG = {"read_settings": ((ConfigSetting("logfile", LOG, "redis.conf:1"),),)}
APACHE = BoundPort("*", 80, "apache2", 7)
SILENCE = "neither its agent nor the logs give a reason"


def logged(line, by_service=True):
    return START._replace(logged=(line,), by_service=by_service)


def needs(keyword, value):
    return {"read_units": {"app.service": (ConfigSetting(keyword, value, "its unit"),)}}


@pytest.fixture
def observed(monkeypatch):
    """Returns a function that says what a node with these answers shows about a failure."""

    def observe(
        primitive, failure, paths=(), unit=None, runs=False, mounts=(), port=APACHE, **answers
    ):
        text = f"primitive app {primitive.replace(' ', ' params ', 1)}\n"
        subject = pacemaker_subject(Source("a.crm", text.encode()), "crm", DEFAULT_TARGETS)
        app = ResourceState("app", "", "Started", ("n1",) if runs else ())
        state = ClusterState("n1", resources=(app,), failures=(failure,))
        local = LocalCluster(subject.facts.get(Pacemaker), state, "n1")
        monkeypatch.setattr(look_ups, "local_cluster", lambda *_: local)
        monkeypatch.setattr(look_ups, "bound_ports", lambda _: (port,))
        monkeypatch.setattr(look_ups._Inspector, "_unit_state", lambda _: unit)

        def on_node(task, *arguments):
            if task.__name__ == "inspect_paths":
                return (dict(paths).get(arguments[0][0][0], PathState(FILE, "rwx")),)
            if task.__name__ == "unit_settings":
                return tuple(answers[name] for name in arguments[1] if name in answers)
            return answers.get(task.__name__, Unknown("no answer"))

        machine = world(measures=[Mounts(dict(mounts))])
        machine.on_node = on_node
        return look_ups.with_look_ups(machine, state).failures[0].observed

    return observe


def unit(**fields):
    return {"unit": Service("app", **fields)}


GONE = {"paths": {"/opt/app": PathState(MISSING)}}
MOUNT = Blocker("srv.mount", "failed", last_lines=("Bad value for 'uid'",))
MOUNTED = {"mounts": {"/srv/app": "ext4"}}
SEEN = [
    (UNIT, START, unit(unit_file_state="masked"), "its unit is masked", True),
    (UNIT, START, unit(has_bad_setting=True), "rejects its unit file", True),
    (UNIT, START, unit(blockers=(MOUNT,)), 'srv.mount, which has failed and logged "Bad', False),
    (UNIT, START, unit(blockers=(Blocker("db.service", "masked"),)), "which is masked", True),
    (UNIT, START, unit(unmet_condition=True, unmet_setting="AssertX=1"), "AssertX=1", False),
    (UNIT, START, unit() | needs("program", "/opt/app") | GONE, "/opt/app is missing", True),
    (
        UNIT,
        START,
        unit() | needs("user", "app") | {"account_ids": ({}, {"app": 7})},
        "user app",
        True,
    ),
    (
        UNIT,
        logged("app.service: Control process exited, code=exited, status=1/FAILURE", False),
        {"ExecStartPre": "ExecStartPre=test -d /a", "ExecStart": "ExecStart=app"},
        "its unit has ExecStartPre=test -d /a",
        False,
    ),
    (
        UNIT,
        logged("app.service: start-pre operation timed out. Terminating.", False),
        {"ExecStartPre": "ExecStartPre=sleep 99", "ExecStart": "ExecStart=app"},
        "its unit has ExecStartPre=sleep 99",
        False,
    ),
    (UNIT, TIMEOUT, {"ExecStartPre": "ExecStartPre=sync"}, "its unit has ExecStartPre=sync", False),
    (UNIT, START, {"ExecStart": "ExecStart=app"}, "its unit has ExecStart=app", False),
    (f"{OWN} binary=/opt/app", START, GONE, "its program /opt/app is missing", True),
    (REDIS, START, WITH_LOG | {"paths": {LOG: READ_ONLY}}, "redis cannot write its log", True),
    (f"{OWN} user=a logfile={LOG}", START, {"paths": {LOG: READ_ONLY}}, "a cannot write", False),
    (OWN, logged("cannot bind /run/app/a.sock: No such file"), {}, "/run/app exists now", False),
    (REDIS, logged(f"open {LOG}: Permission denied"), {"paths": {LOG: READ_ONLY}}, "644", False),
    (OWN, logged("bind() to 0.0.0.0:80 failed: Address already in use"), {}, "apache2", False),
    (OWN, TIMEOUT, {"left_processes": ("appd (PID 7)",)}, "left appd (PID 7) running", False),
    (DISK, STOP, MOUNTED | {"folder_users": ("vi (PID 7)",)}, "in use by vi (PID 7)", True),
    (DISK, STOP, {"mounts": {"/srv/app": "xfs", "/srv/app/a": "xfs"}}, "mount /srv/app/a", True),
    (OWN, START, {}, SILENCE, False),
    (REDIS, START, WITH_LOG, SILENCE, False),
    (REDIS, START, WITH_LOG | {"paths": {LOG: PathState(HIDDEN)}}, SILENCE, False),
    (DISK, STOP, {"folder_users": ("vi (PID 7)",)}, SILENCE, False),
]


@pytest.mark.parametrize(("primitive", "failure", "answers", "words", "is_lasting"), SEEN)
def test_what_the_node_shows(observed, primitive, failure, answers, words, is_lasting):
    (seen,) = observed(primitive, failure, **answers)
    assert words in seen.text
    assert seen.is_lasting is is_lasting


@pytest.mark.parametrize(
    ("primitive", "failure", "answers"),
    [
        (OWN, logged("cannot parse the tariffs"), {}),
        (OWN, logged("cannot open /opt/app: No such file"), GONE),
        (
            OWN,
            logged(
                "Can't open PID file /run/app.pid (yet?) after start: No such file or directory"
            ),
            {},
        ),
        ("ocf:heartbeat:pgsql", logged("psql: error: no password supplied", False), {}),
        (OWN, START._replace(node="n2"), {}),
        (OWN, START._replace(task="monitor", code=7), {}),
        (UNIT, logged("cannot parse the tariffs"), {"ExecStart": "ExecStart=app"}),
        (UNIT, START, unit(unit_file_state="masked") | {"runs": True}),
        (UNIT, START, unit() | needs("program", "/opt/app")),
        (UNIT, START, unit() | needs("user", "app")),
        (
            UNIT,
            START,
            unit()
            | needs("workingdirectory", "/run/a")
            | {"paths": {"/run/a": PathState(MISSING)}},
        ),
        (REDIS, logged("bad directive"), WITH_LOG | {"paths": {LOG: READ_ONLY}}),
    ],
)
def test_nothing_is_added_without_need_or_evidence(observed, primitive, failure, answers):
    assert observed(primitive, failure, **answers) == ()


@pytest.mark.parametrize(
    ("port", "configured", "is_lasting"),
    [
        (APACHE, "80", True),
        (APACHE, "8080", False),
        (APACHE._replace(address="127.0.0.1"), "80", False),
        (APACHE._replace(process="nginx"), "80", False),
    ],
)
def test_a_port_stays_taken_while_the_service_still_wants_it(
    observed, port, configured, is_lasting
):
    failure = logged("bind() to 0.0.0.0:80 failed (98: Address already in use)")
    settings = ((ConfigSetting("port", configured, "nginx.conf:1"),),)
    (seen,) = observed("ocf:heartbeat:nginx", failure, port=port, read_settings=settings)
    assert seen.text == f"{port.process} (PID 7) listens on port 80"
    assert seen.is_lasting is is_lasting


def test_a_new_log_needs_a_writable_folder(observed):
    paths = {LOG: PathState(MISSING), "/var/log/redis": PathState(FOLDER, "rx", "it is root's")}
    (seen,) = observed(REDIS, START, paths, **WITH_LOG)
    assert seen.text == "redis cannot write its log: it is root's"


@pytest.mark.parametrize(
    ("primitive", "advice"),
    [
        (OWN, "/usr/lib/ocf/resource.d/site/app"),
        ("ocf:heartbeat:anything binfile=/bin/a", "set its parameter logfile"),
        ("ocf:heartbeat:anything binfile=/bin/a logfile=/a.log", "its program in /a.log"),
    ],
)
def test_silence_names_where_to_look(observed, primitive, advice):
    assert advice in observed(primitive, START)[0].advice


def test_a_line_of_the_agent_does_not_replace_the_output_of_its_program(observed):
    primitive, line = "ocf:heartbeat:anything binfile=/bin/a", "app: /bin/a could not be started"
    assert "logfile" in observed(primitive, logged(line, by_service=False))[0].advice
    assert observed(primitive, logged(line)) == ()


def test_a_unit_that_hangs_is_not_blamed_for_its_previous_run():
    lines = "Starting app...", "app.service: Failed with result 'exit-code'.", "Starting app..."
    records = [Record(10 * n, f"systemd: {line}", "systemd") for n, line in enumerate(lines, 1)]
    assert unit_run(FailedAction("app", "start", timed_out=True), records, 50) == (records[2:], "")


@pytest.mark.parametrize(("name", "is_asked"), [("sound", False), ("trouble", True)])
def test_a_sound_cluster_is_asked_nothing_more(monkeypatch, name, is_asked):
    calls = []
    monkeypatch.setattr(look_ups, "with_look_ups", lambda _, state: calls.append(state) or state)
    spy = Spy(json.loads(Path(RECORDED, f"cluster-{name}.json").read_text(encoding="utf-8")))
    node.probe_node(spy)
    assert bool(calls) is is_asked
    assert not [command for command in spy.asked if "corosync -t" in command]


def process(pid, parent, started, name="sh", unit="pacemaker"):
    return Process(started, pid, name, "S", f"0::/system.slice/{unit}.service\n", parent)


AGENT = [process("5", "1", 0, "pacemaker-execd"), process("6", "5", 80), process("7", "6", 80)]
COMMANDS = {"6": ["sh", "/agent"], "7": ["sh", "/agent"], "8": ["curl", "-u", "me:hunter2", "x"]}


@pytest.mark.parametrize(
    ("last", "resource", "unit", "is_found"),
    [
        (process("8", "7", 82), "app", "", True),
        (process("8", "7", 99), "app", "", False),
        (process("8", "1", 82), "app", "", False),
        (process("8", "7", 82), "other", "", False),
        (process("8", "1", 82, unit="app"), "app", "app.service", True),
    ],
)
def test_only_an_old_child_is_what_an_action_waits_for(monkeypatch, last, resource, unit, is_found):
    monkeypatch.setattr(failure_traces, "all_processes", lambda: [*AGENT, last])
    monkeypatch.setattr(failure_traces, "arguments_of", lambda item: COMMANDS[item.pid])
    monkeypatch.setattr(failure_traces, "instance_of", lambda _: "app")
    machine = world({"/proc/uptime": "100.0 1.0"})
    awaited = failure_traces.awaited_command(machine, resource, "/agent", unit, 20)
    assert [command[:4] for command in awaited] == (["curl"] if is_found else [])


def test_a_unit_setting_has_no_command_that_may_fail(monkeypatch):
    command = "{{ path=/bin/{0} ; argv[]=/bin/{0} --password hunter2 ; ignore_errors={1} ; pid=0 }}"
    shown = [("ExecStartPre", command.format(*pair)) for pair in (("a", "no"), ("b", "yes"))]
    monkeypatch.setattr(failure_traces, "show_properties", lambda *_: {"app.service": shown})
    (line,) = failure_traces.unit_settings(world(), "app.service", ["ExecStartPre"])
    assert line.startswith("ExecStartPre=/bin/a --password")


def test_a_timeout_keeps_what_an_earlier_diagnosis_saw():
    memory = AwaitedCommands()

    def recalled(**fields):
        snapshot = NodeSnapshot("n1", 0.0, {}, {ClusterState: ClusterState("n1", **fields)})
        return [
            failure.observed for failure in memory.recall(snapshot).facts[ClusterState].failures
        ]

    recalled(pending_operations=(Operation("app", "start", "n1", 9, awaited='"curl x"'),))
    silent = TIMEOUT._replace(observed=(Observation(SILENCE, is_silence=True),))
    (seen,), *others = recalled(failures=(silent, START, TIMEOUT._replace(node="n2")))
    assert (seen.text, others) == ('it waited for "curl x"', [(), ()])


def test_the_journal_is_read_for_the_programs_that_an_agent_names(monkeypatch):
    programs = "ledgerd", "backup", "sshd", "crm_attribute", "other", "worker"
    records = tuple(Record(9, f"{name}: error", name) for name in programs)
    monkeypatch.setattr(action_logs, "read_journal", lambda *_: LogExcerpt(records, 0))
    machine = world({"/agent": "# like backup\n/opt/ledgerd -d; pidof sshd; crm_attribute -q\n"})
    action = FailedAction("app", "start", script="/agent", parameters=("worker",))
    assert sorted(action_logs._programs_of_agent(machine, action, 10)) == ["ledgerd", "worker"]
    assert with_service(action, "ocf:heartbeat:named").processes == ("named",)
