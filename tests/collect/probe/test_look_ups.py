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
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import action_logs, failure_traces
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting
from hadoctor.collect.probe.tasks.failure_traces import MainProcess
from hadoctor.collect.probe.tasks.paths import (
    FILE,
    FOLDER,
    HIDDEN,
    MISSING,
    PathState,
    is_below,
    similar_paths,
)
from hadoctor.collect.probe.tasks.processes import Connection, Process
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt
from hadoctor.collect.probe.world import Mounts
from hadoctor.command import commands_in
from hadoctor.facts import Unknown
from hadoctor.facts.logs.actions_in_text import with_service
from hadoctor.facts.logs.failed_actions import FailedAction, LoggedLine, LogRecords
from hadoctor.facts.logs.failures import read_action
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.unit_runs import unit_run
from hadoctor.facts.node.action_failures import with_action_log
from hadoctor.facts.node.cluster import ClusterState, Failure, Observation, Operation, ResourceState
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.readiness import BoundPort, Need, NeedKind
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
FAILED_AT, BEFORE, AFTER = 1000.0, 900.0, 1100.0
HOLDER = MainProcess("apache2", "7", BEFORE, "apache2.service", False)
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
        answers = {"epoch_times": (FAILED_AT,), "main_processes": (HOLDER,), **answers}
        text = f"primitive app {primitive.replace(' ', ' params ', 1)}\n{answers.get('crm', '')}"
        subject = pacemaker_subject(Source("a.crm", text.encode()), "crm", DEFAULT_TARGETS)
        app = ResourceState("app", "", "Started", ("n1",) if runs else ())
        failures = (failure, *answers.get("others", ()))
        state = ClusterState("n1", resources=(app, *answers.get("active", ())), failures=failures)
        local = LocalCluster(subject.facts.get(Pacemaker), state, "n1")
        monkeypatch.setattr(look_ups, "local_cluster", lambda *_: local)
        monkeypatch.setattr(look_ups, "bound_ports", lambda _: (port,))
        monkeypatch.setattr(look_ups._Inspector, "_unit_state", lambda _: unit)

        def on_node(task, *arguments):
            if task.__name__ == "inspect_paths":
                if is_below(arguments[0][0][0], arguments[1]):
                    return (PathState(HIDDEN),)
                return (dict(paths).get(arguments[0][0][0], PathState(FILE, "rwx")),)
            if task.__name__ == "unit_settings":
                return tuple(answers[name] for name in arguments[1] if name in answers)
            if task.__name__ == "main_processes" and not arguments[0]:
                return ()
            return answers.get(task.__name__, Unknown("no answer"))

        machine = world(measures=[Mounts(dict(mounts))])
        machine.on_node = on_node
        machine.now = lambda: answers.get("now", FAILED_AT + 10)
        return (
            look_ups.with_look_ups(machine, state, {"app": answers.get("tests", ())})
            .failures[0]
            .observed
        )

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
    (OWN, logged("bind() to 0.0.0.0:80 failed: Address already in use"), {}, "apache2", True),
    (OWN, TIMEOUT, {"left_processes": ("appd (PID 7)",)}, "left appd (PID 7) running", False),
    (DISK, STOP, MOUNTED | {"folder_users": ("vi (PID 7)",)}, "in use by vi (PID 7)", True),
    (DISK, STOP, {"mounts": {"/srv/app": "xfs", "/srv/app/a": "xfs"}}, "mount /srv/app/a", True),
    (OWN, START, {}, SILENCE, False),
    (REDIS, START, WITH_LOG, SILENCE, False),
    (REDIS, START, WITH_LOG | {"paths": {LOG: PathState(HIDDEN)}}, SILENCE, False),
    (DISK, STOP, {"folder_users": ("vi (PID 7)",)}, SILENCE, False),
]


def test_the_command_of_a_unit_explains_no_job_that_systemd_has_refused(observed):
    refused = START._replace(reason="Unable to invoke systemd DBus method")
    assert not any(
        "ExecStart" in seen.text for seen in observed(UNIT, refused, ExecStart="ExecStart=a")
    )


@pytest.mark.parametrize(("primitive", "failure", "answers", "words", "is_lasting"), SEEN)
def test_what_the_node_shows(observed, primitive, failure, answers, words, is_lasting):
    (seen,) = observed(primitive, failure, **answers)
    assert words in seen.text
    assert seen.is_lasting is is_lasting


@pytest.mark.parametrize(
    ("primitive", "failure", "answers"),
    [
        (OWN, logged("cannot parse the tariffs"), {}),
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


NGINX, CONF = "ocf:heartbeat:nginx", "/etc/nginx/nginx.conf"
NO_FILE = logged("cannot open /opt/app: No such file")
NO_FOLDER = logged('could not create lock file "/run/db/.s.lock": No such file or directory')
NO_SOCKET = logged("cannot connect to /run/db/db.sock: No such file or directory")
NO_MOUNT_POINT = START._replace(
    reason="Couldn't find directory  [/srv/app] to use as a mount point"
)
DENIED = logged(f"open {LOG}: Permission denied")
IN_USE = logged("bind() to 0.0.0.0:80 failed (98: Address already in use)")
PORT_LAST = logged("cannot bind socket (Address already in use) for [10.10.0.100:80]")
TYPO = logged(f'nginx: [emerg] unknown directive "lisen" in {CONF}:84')
NO_HOST = logged(f'nginx: [emerg] host not found in upstream "shop" in {CONF}:84')
PASSES = Need(NeedKind.TEST, "nginx -t")
FAILS = PASSES._replace(problem="fails", prevents_start=True, lines=(f"bad in {CONF}:90",))
COPY = HOLDER._replace(name="nginx", unit="", is_from_agent=True)
AFTER_VOLUME = {"crm": "primitive lv ocf:heartbeat:LVM-activate\ngroup g lv app\n"}
LASTING, CORRECTED, OPEN = (True, False), (False, True), (False, False)


def missing(path):
    return {"paths": {path: PathState(MISSING)}}


def made(path, time):
    return {"paths": {path: PathState(FILE, "rw", changed=time)}}


def settings(changed, *pairs):
    pairs = (*pairs, ("changed", str(changed)))
    return {"read_settings": (tuple(ConfigSetting(*pair, CONF) for pair in pairs),)}


def held_by(process):
    return {"main_processes": (process,)}


RETESTS = {
    "a file is still missing": (OWN, NO_FILE, GONE, "/opt/app is still missing", LASTING),
    "a folder in /run": (OWN, NO_FOLDER, missing("/run/db"), "/run/db is still missing", LASTING),
    "it was created": (OWN, NO_FILE, made("/opt/app", AFTER), "/opt/app exists now", CORRECTED),
    "it was always there": (OWN, NO_FILE, made("/opt/app", BEFORE), "exists now", OPEN),
    "the time of the failure is unknown": (
        OWN,
        NO_FILE,
        made("/opt/app", AFTER) | {"epoch_times": (0,)},
        "exists now",
        OPEN,
    ),
    "a start may create it": (OWN, NO_FILE._replace(task="monitor"), GONE, "still missing", OPEN),
    "the service may have another file now": (
        NGINX,
        NO_FILE,
        GONE | settings(AFTER),
        "has changed since",
        OPEN,
    ),
    "the changed settings still name it": (
        NGINX,
        NO_FILE,
        GONE | settings(AFTER, ("include", "/opt/app")),
        "still missing",
        LASTING,
    ),
    "a mount point is missing": (
        DISK,
        NO_MOUNT_POINT,
        missing("/srv/app"),
        "/srv/app is still",
        LASTING,
    ),
    "it is back": (DISK, NO_MOUNT_POINT, made("/srv/app", AFTER), "/srv/app exists now", CORRECTED),
    "access is still denied": (
        REDIS,
        DENIED,
        {"paths": {LOG: READ_ONLY._replace(access="")}},
        "has the owner",
        LASTING,
    ),
    "access was granted": (REDIS, DENIED, made(LOG, AFTER), "has access", CORRECTED),
    "a port is held": (NGINX, IN_USE, {}, "apache2 (PID 7) listens on port 80", LASTING),
    "the error names it last": (OWN, PORT_LAST, {}, "apache2 (PID 7) listens on port 80", LASTING),
    "a copy was left": (NGINX, IN_USE, held_by(COPY), "nginx (PID 7) listens", LASTING),
    "a copy was started since": (
        NGINX,
        IN_USE,
        held_by(COPY._replace(started=AFTER)),
        "nginx (PID 7)",
        OPEN,
    ),
    "its own unit has the port": (
        UNIT,
        IN_USE,
        held_by(HOLDER._replace(unit="app.service")),
        "listens",
        OPEN,
    ),
    "the service may have another port now": (
        NGINX,
        IN_USE,
        settings(AFTER, ("port", "8080")),
        "has changed since",
        OPEN,
    ),
    "the changed settings still name the port": (
        NGINX,
        IN_USE,
        settings(AFTER, ("port", "80")),
        "listens",
        LASTING,
    ),
    "the port is free": (
        NGINX,
        IN_USE,
        {"port": APACHE._replace(port=22)},
        "port 80 is free now",
        CORRECTED,
    ),
    "a rejected file is unchanged": (NGINX, TYPO, made(CONF, BEFORE), "has not changed", LASTING),
    "it was edited, but not tested": (NGINX, TYPO, made(CONF, AFTER), "has changed since", OPEN),
    "its test passes": (
        NGINX,
        TYPO,
        made(CONF, AFTER) | {"tests": (PASSES,)},
        "test passes now",
        CORRECTED,
    ),
    "another of its files has changed": (
        NGINX,
        TYPO,
        made(CONF, BEFORE) | settings(AFTER),
        "its configuration has changed since",
        (False, False),
    ),
    "the test outranks the edit": (
        NGINX,
        TYPO,
        made(CONF, AFTER) | {"tests": (FAILS,)},
        "test still fails",
        LASTING,
    ),
}


@pytest.mark.parametrize(
    ("primitive", "failure", "answers", "words", "state"), RETESTS.values(), ids=RETESTS
)
def test_the_present_state_decides(observed, primitive, failure, answers, words, state):
    (seen,) = observed(primitive, failure, **answers)
    assert words in seen.text
    assert (seen.is_lasting, seen.is_gone) == state


UNDECIDED = {
    "an earlier resource may create the path": (OWN, NO_FILE, GONE | AFTER_VOLUME),
    "an earlier resource may take the port": (
        OWN,
        IN_USE,
        AFTER_VOLUME | {"port": APACHE._replace(port=22)},
    ),
    "a socket has gone with its server": (OWN, NO_SOCKET, made("/run/db", AFTER)),
    "the port is held on another address": (
        OWN,
        PORT_LAST,
        {"port": APACHE._replace(address="127.0.0.1")},
    ),
    "the line depends on the network": (NGINX, NO_HOST, made(CONF, BEFORE)),
    "the test does not reach the error": (NGINX, TYPO, made(CONF, BEFORE) | {"tests": (PASSES,)}),
}


@pytest.mark.parametrize(("primitive", "failure", "answers"), UNDECIDED.values(), ids=UNDECIDED)
def test_a_state_that_proves_nothing_is_not_reported(observed, primitive, failure, answers):
    assert observed(primitive, failure, **answers) == ()


HOLDERS = {
    "a unit": (HOLDER, "stop and disable apache2.service"),
    "a copy of the service": (COPY, "end nginx (PID 7), which may be left over from this resource"),
    "a program that somebody has started": (HOLDER._replace(unit=""), "end apache2 (PID 7), or"),
    "another resource": (COPY._replace(name="envoy"), "use another port, or end envoy"),
    "systemd": (HOLDER._replace(name="systemd", pid="1", unit=""), "the socket unit"),
}


@pytest.mark.parametrize(("holder", "advice"), HOLDERS.values(), ids=HOLDERS)
def test_the_advice_fits_the_process(observed, holder, advice):
    assert advice in observed(NGINX, IN_USE, **held_by(holder))[0].advice


@pytest.mark.parametrize(
    ("holder", "is_kept"),
    [(COPY, True), (COPY._replace(unit="nginx.service"), True), (HOLDER, False)],
    ids=["an instance", "an instance in a unit", "another program"],
)
def test_a_process_that_may_be_a_primary_is_left_running(observed, holder, is_kept):
    clone = {"crm": "clone replicas app meta promotable=true"}
    advice = observed(NGINX, IN_USE, **held_by(holder), **clone)[0].advice
    assert ("leave it running" in advice, "stop" in advice or "kill" in advice) == (
        is_kept,
        not is_kept,
    )


@pytest.mark.parametrize(("node", "may_kill"), [("n1", False), ("n2", True)])
def test_the_process_of_another_resource_is_never_killed(observed, node, may_kill):
    other = {"crm": "primitive admin nginx", "active": [ResourceState("admin", "", "", (node,))]}
    advice = observed(NGINX, IN_USE, **held_by(COPY), **other)[0].advice
    assert ("kill 7" in advice, "the resource admin" in advice) == (may_kill, not may_kill)


def test_a_worker_stands_for_its_main_process(monkeypatch):
    processes = [
        process("3", "1", 1, "sshd", "ssh"),
        process("4", "1", 2, "nginx", "nginx"),
        process("5", "4", 3, "nginx", "nginx"),
        process("6", "3", 4, "nc", "ssh"),
    ]
    monkeypatch.setattr(failure_traces, "all_processes", lambda: processes)
    found = failure_traces.main_processes(world({"/proc/uptime": "100.0 1.0"}), [5, 4, 6])
    assert [(main.pid, main.unit) for main in found] == [("6", ""), ("4", "nginx.service")]


EARLIER = {
    "a resource that it needs": ("group g db app", "n1", "09:59:50", "'db', which it needs"),
    "a later member of its group": ("group g app db", "n1", "09:59:50", "'db', in its group"),
    "an unrelated resource": ("", "n1", "09:59:50", SILENCE),
    "on another node": ("group g db app", "n2", "09:59:50", SILENCE),
    "hours before": ("group g db app", "n1", "07:00:00", SILENCE),
    "afterwards": ("group g db app", "n1", "10:00:10", SILENCE),
}


@pytest.mark.parametrize(("group", "node", "time", "words"), EARLIER.values(), ids=EARLIER)
def test_an_earlier_failure_is_named(observed, group, node, time, words):
    other = Failure("db", "monitor", node, 7, when=f"2027-01-04 {time}Z")
    failure = START._replace(when="2027-01-04 10:00:00Z")
    (seen,) = observed(OWN, failure, crm=f"primitive db ocf:site:db\n{group}\n", others=(other,))
    assert words in seen.text


def test_an_agent_that_has_logged_anything_is_not_called_silent(observed):
    lines = (
        "pacemaker-execd [5] (log_execute) info: executing - rsc:app action:start call_id:7",
        "app(app)[9]:    INFO: asking the licence server",
        "app(app)[9]:    INFO: no licence is left",
        "pacemaker-controld [6] notice: Result of start operation for app on n1: error",
        "app(app)[10]:    INFO: stopping",
    )
    records = LogRecords("pacemaker.log", [Record(100, line) for line in lines])
    log = read_action(FailedAction("app", "start", 100), records, LogRecords("journal", ()))
    failure = with_action_log(START, log)
    assert failure.last_line == "no licence is left"
    assert observed(OWN, failure) == ()


def test_a_new_log_needs_a_writable_folder(observed):
    paths = {LOG: PathState(MISSING), "/var/log/redis": PathState(FOLDER, "rx", "it is root's")}
    (seen,) = observed(REDIS, START, paths, **WITH_LOG)
    assert seen.text == "redis cannot write its log: it is root's"


@pytest.mark.parametrize(
    ("primitive", "advice"),
    [
        ("ocf:heartbeat:anything binfile=/bin/a", "set its parameter logfile"),
        ("ocf:heartbeat:anything binfile=/bin/a logfile=/a.log", "its program in /a.log"),
    ],
)
def test_silence_names_where_to_look(observed, primitive, advice):
    assert advice in observed(primitive, START)[0].advice


@pytest.mark.parametrize("failure", [START, TIMEOUT])
def test_silence_never_ends_with_the_source_of_the_agent(observed, failure):
    (seen,) = observed(OWN, failure)
    assert (seen.is_silence, commands_in(seen.advice)) == (True, [])


NO_CERTIFICATE = Need(NeedKind.FILE, "/data/server.crt", "app.conf:7", "is missing")


@pytest.mark.parametrize(
    ("failure", "need", "answers", "is_named"),
    [
        (START, NO_CERTIFICATE, {}, True),
        (START, NO_CERTIFICATE._replace(lines=("it has the mode 777",)), {}, True),
        (START, NO_CERTIFICATE._replace(problem=""), {}, False),
        (START, NO_CERTIFICATE._replace(kind=NeedKind.PROGRAM), {}, False),
        (START, NO_CERTIFICATE._replace(alternatives=("/a", "/b")), {}, False),
        (START, NO_CERTIFICATE, AFTER_VOLUME, False),
        (logged("cannot parse the tariffs"), NO_CERTIFICATE, {}, False),
        (START._replace(task="monitor"), NO_CERTIFICATE, {}, False),
    ],
)
def test_a_silent_start_gets_the_checks_of_a_takeover(observed, failure, need, answers, is_named):
    seen = observed(OWN, failure, tests=(need,), **answers)
    assert any(need.name in item.text and need.name in item.advice for item in seen) is is_named
    assert not any(item.is_lasting for item in seen)


def test_a_missing_path_names_its_parameter_and_similar_paths(observed):
    answers = GONE | {"similar_paths": ("/opt/app2",)}
    (seen,) = observed(f"{OWN} home=/opt/app", NO_FILE, **answers)
    assert ("/opt/app2" in seen.text, "parameter home" in seen.advice) == (True, True)


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("by-id/scsi-3600a", ["by-id/scsi-3600b"]),
        ("by-ip/scsi-3600b", ["by-id/scsi-3600b"]),
        ("by-ip/other", []),
        ("by-id/nvme", []),
        ("by-id/scsi-3600b", []),
        ("mounted/filf", []),
    ],
)
def test_similar_paths(tmp_path, path, expected):
    for name in "by-id/scsi-3600b", "mounted/file":
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).touch()
    found = similar_paths(System(), f"{tmp_path}/{path}", [f"{tmp_path}/mounted"])
    assert found == tuple(f"{tmp_path}/{name}" for name in expected)


def test_no_other_device_is_similar():
    assert similar_paths(System(), "/dev/nulls", []) == ()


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
    monkeypatch.setattr(
        look_ups, "with_look_ups", lambda _, state, *facts: calls.append(state) or state
    )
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


def test_any_failure_keeps_the_connection_that_its_action_had():
    memory, seen = AwaitedCommands(), Observation("no answer", is_about_connection=True)
    pending = Operation("app", "start", "n1", 9, observed=(Observation("another thing"), seen))
    for fields in {"pending_operations": (pending,)}, {"failures": (START, STOP)}:
        snapshot = NodeSnapshot("n1", 0.0, {}, {ClusterState: ClusterState("n1", **fields)})
        state = memory.recall(snapshot).facts[ClusterState]
    assert [failure.observed for failure in state.failures] == [(seen,), ()]


def test_only_the_outgoing_connections_of_an_action_count(monkeypatch):
    outgoing = Connection(("10.0.0.1", 40000), ("10.0.0.9", 443), False)
    connections = {
        "8": outgoing,
        "6": Connection(("10.0.0.1", 80), ("10.0.0.7", 50000), True),
        "9": outgoing._replace(remote=("10.0.0.8", 443)),
    }
    replaced = {
        "all_processes": lambda: [*AGENT, process("8", "7", 99), process("9", "1", 99)],
        "instance_of": lambda _: "app",
        "socket_inodes": lambda pid: {pid},
        "listening_sockets": lambda _: [("1", Listener("tcp", "0.0.0.0", 80))],
        "open_connections": lambda _: connections.items(),
    }
    for name, value in replaced.items():
        monkeypatch.setattr(failure_traces, name, value)
    assert failure_traces.action_connections(world(), "app", "/agent", "") == (outgoing,)


def test_the_journal_is_read_for_the_programs_that_an_agent_names(monkeypatch):
    programs = "ledgerd", "backup", "sshd", "crm_attribute", "other", "worker"
    records = tuple(Record(9, f"{name}: error", name) for name in programs)
    monkeypatch.setattr(action_logs, "read_journal", lambda *_: LogExcerpt(records, 0))
    machine = world({"/agent": "# like backup\n/opt/ledgerd -d; pidof sshd; crm_attribute -q\n"})
    action = FailedAction("app", "start", script="/agent", parameters=("worker",))
    assert sorted(action_logs.programs_of_agent(machine, action, 10)) == ["ledgerd", "worker"]
    assert with_service(action, "ocf:heartbeat:named").processes == ("named",)


def test_all_processes_that_hold_a_port_are_named(observed):
    workers = tuple(COPY._replace(pid=pid) for pid in "789")
    (seen,) = observed(NGINX, IN_USE, main_processes=workers)
    assert seen.text == "nginx (PIDs 7, 8 and 9) listen on port 80"
    assert seen.advice.endswith(": kill 7 8 9")


@pytest.mark.parametrize(("changed", "is_old"), [(AFTER, True), (BEFORE, False)])
def test_an_error_is_old_if_the_configuration_has_changed_since(observed, changed, is_old):
    failure = START._replace(reason="Failed to access httpd status page.")
    seen = observed(NGINX, failure, **settings(changed))
    assert any(item.text.startswith("that error is old") for item in seen) is is_old
    assert not any(item.is_lasting or item.is_gone for item in seen)


def test_a_change_next_to_the_data_does_not_make_an_error_old(observed):
    changed = ConfigSetting("changed", str(AFTER), "/var/lib/pgsql/data/postgresql.conf")
    failure = START._replace(reason="Failed to access httpd status page.")
    seen = observed(NGINX, failure, read_settings=((changed,),))
    assert not any(item.is_outdated for item in seen)


@pytest.mark.parametrize("state", ["active", "inactive"])
def test_a_replica_that_systemd_has_started(observed, monkeypatch, state):
    shown = {"redis.service": {"Id": "redis-server.service", "ActiveState": state}}
    monkeypatch.setattr(look_ups, "show_units", lambda *_: shown)
    seen = observed(REDIS, START, crm="clone replicas app meta promotable=true")
    advice = [item.advice for item in seen if "outside the cluster" in item.text]
    assert len(advice) == (state == "active")
    assert all(text.index("back up") < text.index("systemctl stop redis-server") for text in advice)


@pytest.mark.parametrize(("age", "is_said"), [(10, False), (720, True)])
def test_an_error_that_was_not_tested_again_has_its_age(observed, age, is_said):
    failure = logged("IPv4 address collision 10.0.0.100 [DAD]")
    seen = observed("ocf:heartbeat:IPaddr2", failure, now=FAILED_AT + age)
    assert any(item.is_untested and "12 min" in item.text for item in seen) is is_said


def test_an_error_that_was_tested_again_has_none(observed):
    failure = logged("bind() to 0.0.0.0:80 failed (98: Address already in use)")
    seen = observed("ocf:heartbeat:nginx", failure, now=FAILED_AT + 720)
    assert seen
    assert not any(item.is_untested for item in seen)


@pytest.mark.parametrize(("failure", "is_quoted"), [(START, True), (logged("bad key"), False)])
def test_without_an_error_the_lines_of_any_level_are_quoted(observed, failure, is_quoted):
    lines = (LoggedLine("licence ends today", "/var/log/app/run.log"),)
    seen = observed(OWN, failure, gained_lines=lines)
    advice = [item.advice for item in seen if "licence ends today" in item.text]
    commands = [command for text in advice for command in commands_in(text)]
    assert commands == ["tail -n 30 /var/log/app/run.log"] * is_quoted


@pytest.mark.parametrize(("line", "is_lasting"), [("key values mismatch", True), ("other", False)])
def test_an_error_that_the_configuration_test_repeats_is_still_there(observed, line, is_lasting):
    test = Need(NeedKind.TEST, "nginx -t", problem="fails", lines=(f"{line} failed",))
    seen = observed("ocf:heartbeat:nginx", logged("key values mismatch failed"), tests=(test,))
    assert any(item.is_lasting for item in seen) is is_lasting
