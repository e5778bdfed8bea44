"""Maintenance does not end over a process that was started outside the cluster, and that its agent cannot
stop."""

from typing import NamedTuple

import pytest

from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.repair.gate import end_of_maintenance
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.history import RecordedOperation
from tests.repair.fake_cluster import POWER, Resource
from tests.repair.tables import table

from .test_end_of_maintenance import UNMANAGED, WEB, commands, judge, pair

__all__ = ["judge"]
NOW, BEFORE_PACEMAKER = 999.0, 0.0
NGINX_CONF, NGINX_PID = "/etc/nginx/nginx.conf", "/run/web.pid"
STOP_AND_PROBE = ["kill 70    # on n1", "web1"]


class Process(NamedTuple):
    command: str
    pid: int = 70
    parent: int = 1
    unit: str = "session-1.scope"
    started: float = NOW


def with_processes(cluster, node, *processes, files=None):
    """Adds processes and files to a node. Its nginx.conf has the PID file `NGINX_PID`."""
    world = cluster.nodes[node]
    world.files[NGINX_CONF] = f"# pid /run/old.pid;\nuser www-data; pid {NGINX_PID};\n".encode()
    infos = []
    for process in processes:
        arguments = tuple(process.command.split())
        name = arguments[0].rpartition("/")[2].rstrip(":")
        infos.append(ProcessInfo(name, process.pid, arguments, started=process.started))
        world.files[f"/proc/{process.pid}/stat"] = f"0 ({name}) S {process.parent} 0".encode()
        world.files[f"/proc/{process.pid}/comm"] = f"{name}\n".encode()
        world.files[f"/proc/{process.pid}/cgroup"] = f"0::/a.slice/{process.unit}\n".encode()
    world.files.update({path: text and text.encode() for path, text in (files or {}).items()})
    daemons = world.processes
    world.processes = lambda names: (
        *daemons(names),
        *(item for item in infos if item.name in names),
    )
    return cluster


NGINX = Process("nginx: master process nginx -c /tmp/other.conf")
WORKER = Process("nginx: worker process", pid=71, parent=70)
LIKE_THE_AGENT = Process(f"nginx: master process /usr/sbin/nginx -c {NGINX_CONF}")
STRICT_WEB = WEB._replace(on_fail="fence")


@table("resource, processes, files, steps", {
    "the PID file is missing": (WEB, [NGINX, WORKER], {}, STOP_AND_PROBE),
    "the PID file is stale": (WEB, [NGINX], {NGINX_PID: "12\n"}, STOP_AND_PROBE),
    "the PID file has the process": (STRICT_WEB, [NGINX, WORKER], {NGINX_PID: "70\n"}, []),
    "it has one of two instances": (WEB, [NGINX, NGINX._replace(pid=80)], {NGINX_PID: "80"}, []),
    "the agent stops it by its command line": (WEB, [LIKE_THE_AGENT], {}, []),
    "but the failed monitor would fence first": (STRICT_WEB, [LIKE_THE_AGENT], {}, STOP_AND_PROBE),
    "it only stops one of two": (
        WEB, [LIKE_THE_AGENT, NGINX._replace(pid=80)], {},
        ["kill 70    # on n1", "kill 80    # on n1", "web1"]),
    "systemd has started it": (
        WEB, [NGINX._replace(unit="nginx.service")], {}, ["systemctl stop nginx.service    # on n1", "web1"]),
    "cron has started it": (WEB, [NGINX._replace(unit="cron.service")], {}, STOP_AND_PROBE),
    "the default PID file has it": (WEB, [NGINX], {NGINX_CONF: "user a;", "/run/nginx.pid": "70"}, []),
    "the default PID file is missing": (WEB, [NGINX], {NGINX_CONF: "user a;"}, STOP_AND_PROBE),
    "the PID file is relative": (WEB, [NGINX], {NGINX_CONF: "pid logs/a.pid;"}, []),
    "the configuration cannot be read": (WEB, [NGINX], {NGINX_CONF: None}, []),
    "the resource is not running at all": (WEB, [], {}, []),
    "the resource stays stopped": (WEB._replace(on=""), [NGINX], {}, []),
})  # fmt: skip
def test_nginx_on_its_own_node(resource, processes, files, steps, judge):
    prediction = judge(with_processes(pair(resource, POWER), "n1", *processes, files=files))
    assert (commands(prediction), bool(prediction.objections)) == (steps, bool(steps))


def test_a_pid_file_that_cannot_be_read_proves_nothing(judge):
    assert not judge(
        with_processes(pair(WEB).on("1", unreadable=(NGINX_PID,)), "n1", NGINX)
    ).objections


def test_the_process_of_another_resource_is_left_alone(judge):
    other = WEB._replace(id="other", parameters={"configfile": "/tmp/other.conf"})
    files = {"/tmp/other.conf": "pid /run/other.pid;", "/run/other.pid": "70"}
    assert not judge(with_processes(pair(WEB, other), "n1", NGINX, files=files)).objections


def test_the_restart_of_a_process_that_the_agent_can_stop_is_named(judge):
    prediction = judge(with_processes(pair(WEB), "n1", LIKE_THE_AGENT))
    assert any("will restart web" in item.text for item in prediction.unchecked)


def test_a_process_that_is_older_than_the_start_of_the_resource_is_a_risk(judge):
    prediction = judge(with_processes(pair(WEB), "n1", NGINX._replace(started=BEFORE_PACEMAKER)))
    assert (prediction.objections, Harm.SECOND_INSTANCE in prediction.harms) == ((), True)


@table("started, steps", {
    "it is newer than Pacemaker": (600.0, ["kill 70    # on n1"]),
    "it has run since the boot": (BEFORE_PACEMAKER, []),
})  # fmt: skip
def test_a_probe_that_has_missed_the_process_does_not_excuse_it(started, steps, judge):
    cluster = with_processes(pair(WEB._replace(on="")), "n1", NGINX._replace(started=started))
    assert commands(judge(cluster, WEB)) == steps


@table("task, is_refused", {"a start": ("start", False), "a promotion": ("promote", True)})
def test_only_a_later_start_shows_that_a_process_is_another_instance(
    task, is_refused, judge, monkeypatch
):
    history = {("web", "n1"): RecordedOperation(task, "0", "", time=700.0)}
    monkeypatch.setattr(end_of_maintenance, "last_operations", lambda _: history)
    prediction = judge(with_processes(pair(WEB), "n1", NGINX._replace(started=600.0)))
    assert bool(prediction.objections) is is_refused


@pytest.mark.parametrize("process", [NGINX, LIKE_THE_AGENT])
def test_on_another_node_no_agent_would_be_asked_to_stop_it(process, judge):
    prediction = judge(with_processes(pair(WEB), "n2", process))
    assert commands(prediction) == ["kill 70    # on n2", "web2"]


APACHE = Resource("web", "1", "ocf:heartbeat:apache", flags=UNMANAGED)
MYSQL = Resource("web", "1", "ocf:heartbeat:mysql", flags=UNMANAGED)
DEBIAN = {"/etc/apache2/apache2.conf": "PidFile ${APACHE_PID_FILE}"}
RED_HAT = {"/etc/httpd/conf/httpd.conf": "Listen 80"}


@table("resource, command, files, is_refused", {
    "Apache on Debian": (APACHE, "apache2 -k start", DEBIAN | {"/run/apache2/apache2.pid": "70"}, False),
    "without its PID file": (APACHE, "apache2 -k start", DEBIAN, True),
    "Apache with the agent's default": (APACHE, "httpd", RED_HAT | {"/run/httpd-web.pid": "70"}, False),
    "with the unit's PID file": (APACHE, "httpd", RED_HAT | {"/run/httpd/httpd.pid": "70"}, True),
    "MariaDB with the default": (MYSQL, "mariadbd", {"/var/run/mysqld/mysqld.pid": "70"}, False),
    "the agent has another file": (
        MYSQL._replace(parameters={"pid": "/run/a.pid"}), "mariadbd", {"/var/run/mysqld/mysqld.pid": "70"},
        True),
})  # fmt: skip
def test_the_pid_files_of_other_agents(resource, command, files, is_refused, judge):
    prediction = judge(with_processes(pair(resource), "n1", Process(command), files=files))
    assert bool(prediction.objections) is is_refused


SERVER = "/usr/bin/python3 -m http.server 9000"


@table("unit, state, process, is_refused", {
    "a known service outside its unit": ("nginx", "inactive", NGINX, True),
    "its unit has failed": ("nginx", "failed", NGINX, True),
    "its unit is active": ("nginx", "active", NGINX, False),
    "it is left over inside its unit": ("nginx", "inactive", NGINX._replace(unit="nginx.service"), False),
    "an instance of its unit": ("nginx", "inactive", NGINX._replace(unit="nginx@a.service"), False),
    "the command of any other unit": ("shop", "inactive", Process("python3 -m http.server 9000"), True),
    "another script of that interpreter": ("shop", "inactive", Process("python3 backup.py"), False),
})  # fmt: skip
def test_a_systemd_resource(unit, state, process, is_refused, judge, monkeypatch):
    command = f"{{ path=/usr/bin/python3 ; argv[]={SERVER} $OPTIONS ; ignore_errors=no }}"
    shown = {f"{unit}.service": {"ActiveState": state, "ExecStart": command}}
    monkeypatch.setattr("hadoctor.repair.observe.untracked_processes.show_units", lambda *_: shown)
    resource = Resource("web", "1", f"systemd:{unit}", flags=UNMANAGED)
    prediction = judge(with_processes(pair(resource), "n1", process))
    assert commands(prediction) == (STOP_AND_PROBE if is_refused else [])


@table("is_primary, steps", {
    "the agent can reach it": (True, ["echo 70 > /var/run/redis/redis-server.pid    # on n1"]),
    "the agent cannot": (None, []),
})  # fmt: skip
def test_a_primary_is_never_stopped(is_primary, steps, judge, monkeypatch):
    monkeypatch.setattr(end_of_maintenance, "runs_as_primary", lambda *_: is_primary)
    redis = Resource("db", "12", "ocf:heartbeat:redis", promoted="1", flags=UNMANAGED)
    prediction = judge(with_processes(pair(redis), "n1", Process("redis-server *:6379")))
    assert commands(prediction) == steps
    assert "the only copy of recent writes" in prediction.unmet[0].way_forward[0]
