"""Maintenance does not end while systemd supervises a service that has an OCF agent."""

import pytest

from hadoctor.repair.gate import end_of_maintenance
from hadoctor.repair.work.step import Harm
from tests.repair.fake_cluster import POWER, Resource
from tests.repair.tables import table

from .test_end_of_maintenance import UNMANAGED, WEB, commands, judge, pair
from .test_untracked_processes import (
    APACHE,
    BEFORE_PACEMAKER,
    DEBIAN,
    LIKE_THE_AGENT,
    MYSQL,
    NGINX,
    NGINX_PID,
    Process,
    with_processes,
)

__all__ = ["judge"]
AGENTS = "/usr/lib/ocf/resource.d/heartbeat"
REDIS = Resource("db", "12", "ocf:heartbeat:redis", promoted="1", flags=UNMANAGED)
REDIS_PID = {"/var/run/redis/redis-server.pid": "70\n"}
PGSQL = Resource("web", "1", "ocf:heartbeat:pgsql", flags=UNMANAGED)
POSTMASTER_PID = "/var/lib/pgsql/data/postmaster.pid"
NAMED = Resource("web", "1", "ocf:heartbeat:named", flags=UNMANAGED)
IN_UNIT = NGINX._replace(unit="nginx.service")


@pytest.fixture(autouse=True)
def main_pids(monkeypatch):
    pids = {"named.service": "70", "tomcat9.service": "70", "shop.service": "70"}
    pids |= {"pacemaker.service": "5", "nfs-server.service": "70"}

    def show_units(_world, units, _properties):
        return {unit: {"MainPID": pids.get(unit, "0")} for unit in units}

    monkeypatch.setattr("hadoctor.repair.observe.supervised_processes.show_units", show_units)


def stop(unit, node="n1"):
    return f"systemctl stop {unit}    # on {node}"


@table("resource, command, unit, files, is_refused", {
    "nginx": (WEB, "nginx", "nginx.service", {NGINX_PID: "70"}, True),
    "nginx that the agent has started": (WEB, "nginx", "pacemaker.service", {NGINX_PID: "70"}, False),
    "nginx from a shell": (WEB, "nginx", "session-1.scope", {NGINX_PID: "70"}, False),
    "nginx in the site's own unit": (WEB, "nginx", "shop.service", {NGINX_PID: "70"}, True),
    "nginx with the agent's command line": (WEB, LIKE_THE_AGENT.command, "nginx.service", {}, True),
    "Apache": (APACHE, "apache2", "apache2.service", DEBIAN | {"/run/apache2/apache2.pid": "70"}, True),
    "MariaDB": (MYSQL, "mariadbd", "mariadb.service", {"/var/run/mysqld/mysqld.pid": "70"}, True),
    "PostgreSQL": (PGSQL, "postgres", "postgresql@15-main.service", {POSTMASTER_PID: "70\n/data\n"}, True),
    "PostgreSQL with other data": (PGSQL, "postgres", "postgresql@15-other.service", {}, False),
    "a service of which only the unit is known": (NAMED, "named", "named.service", {}, True),
})  # fmt: skip
def test_a_service_in_a_unit(resource, command, unit, files, is_refused, judge):
    process = Process(command, unit=unit)
    prediction = judge(with_processes(pair(resource, POWER), "n1", process, files=files))
    assert commands(prediction) == ([stop(unit), "web1"] if is_refused else [])
    assert bool(prediction.objections) is is_refused


@table("agent, unit, text, is_refused", {
    "nfsserver": ("nfsserver", "nfs-server.service", "\tsystemctl $cmd $svc\n", False),
    "an agent that starts the unit": ("named", "named.service", "systemctl start named\n", False),
    "one that only asks about it": ("named", "named.service", "systemctl is-active named\n", True),
    "one with a comment": ("named", "named.service", "# not: systemctl start named\n", True),
    "one that only starts instances": ("tomcat", "tomcat9.service", "systemctl $@ tomcat@${NAME}\n", True),
})  # fmt: skip
def test_an_agent_may_use_the_unit_itself(agent, unit, text, is_refused, judge):
    cluster = pair(NAMED._replace(agent=f"ocf:heartbeat:{agent}"))
    with_processes(cluster, "n1", Process("daemon", unit=unit), files={f"{AGENTS}/{agent}": text})
    assert bool(judge(cluster).objections) is is_refused


@table("started, files, is_refused", {
    "the agent has its PID": (BEFORE_PACEMAKER, {NGINX_PID: "70"}, True),
    "it may be another instance": (BEFORE_PACEMAKER, {}, False),
})  # fmt: skip
def test_a_unit_that_has_run_since_the_boot(started, files, is_refused, judge):
    cluster = with_processes(pair(WEB), "n1", IN_UNIT._replace(started=started), files=files)
    assert bool(judge(cluster).objections) is is_refused


def test_an_old_unit_without_a_known_pid_file_is_a_risk(judge):
    process = Process("named", unit="named.service", started=BEFORE_PACEMAKER)
    prediction = judge(with_processes(pair(NAMED, POWER), "n1", process))
    assert (prediction.objections, Harm.FENCING in prediction.harms) == ((), True)


def test_a_unit_beside_the_agents_own_process_is_left_alone(judge):
    own = NGINX._replace(pid=80, unit="pacemaker.service")
    cluster = with_processes(pair(WEB), "n1", IN_UNIT, own, files={NGINX_PID: "80"})
    assert not judge(cluster).objections


def test_a_unit_on_another_node_is_stopped_and_not_probed(judge):
    prediction = judge(with_processes(pair(WEB), "n2", IN_UNIT, files={NGINX_PID: "70"}))
    assert commands(prediction) == [stop("nginx.service", "n2")]


@pytest.mark.parametrize("files", [REDIS_PID, {}], ids=["in the PID file", "not in it"])
def test_a_primary_is_neither_probed_nor_left_in_its_unit(files, judge, monkeypatch):
    monkeypatch.setattr(end_of_maintenance, "runs_as_primary", lambda *_: True)
    process = Process("redis-server *:6379", unit="redis-server.service")
    prediction = judge(with_processes(pair(REDIS), "n1", process, files=files))
    assert commands(prediction) == [stop("redis-server.service")]


@table("others, is_refused", {
    "it is the only resource": ([], False),
    "that process may be another resource's": ([NAMED._replace(id="dns")], True),
})  # fmt: skip
def test_a_unit_beside_the_process_of_an_agent_with_an_unknown_pid_file(others, is_refused, judge):
    own = Process("named", 80, unit="pacemaker.service")
    cluster = pair(NAMED, *others, POWER)
    prediction = judge(with_processes(cluster, "n1", Process("named", unit="named.service"), own))
    assert bool(prediction.objections or Harm.FENCING in prediction.harms) is is_refused


@table("primaries, expected", {
    "it is still a replica": (["n1"], [stop("redis-server.service", "n2")]),
    "it has taken over": (["n2"], ["db2", "db1"]),
    "both are primaries": (["n1", "n2"], [stop("redis-server.service", "n2")]),
})  # fmt: skip
def test_a_manual_switchover_is_recorded_before_its_unit_stops(
    primaries, expected, judge, monkeypatch
):
    cluster = pair(REDIS, POWER)
    for node, unit in (("n1", "pacemaker.service"), ("n2", "redis-server.service")):
        with_processes(cluster, node, Process("redis-server *:6379", unit=unit), files=REDIS_PID)
    worlds = [cluster.nodes[name] for name in primaries]
    monkeypatch.setattr(
        end_of_maintenance, "runs_as_primary", lambda _, on: any(on is item for item in worlds)
    )
    assert commands(judge(cluster)) == expected
