"""Decides whether hadoctor may log in to a database, and how.

A failed login can lock an account. So hadoctor only makes the login that the resource's agent makes in its
monitor. Where that login is uncertain, it makes none.

It is uncertain if one of its parameters depends on a rule. For MySQL and PostgreSQL, it also is if the
instance has failed or is unmanaged, if cibsecret has the password, or if the agent `pgsql` uses TCP or a
password for the database's account."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text

PATH = r"/[\w./+-]{1,250}"
PSQL_VALUES = {
    "user": r"[a-z_][\w-]{0,31}",
    "folder": PATH,
    "port": r"\d{1,5}",
    "database": r"\w[\w-]{0,62}",
}
"""The patterns for the values on the command line of psql."""
_MYSQL_SOCKET = "/var/run/mysqld/mysqld.sock"


class MysqlLogin(NamedTuple):
    """The arguments of `mysql.mysql_replica_status`."""

    socket: str
    user_pair: str
    password_pair: str


class PostgresqlLogin(NamedTuple):
    user: str
    folders: tuple[str, ...]
    """The folders that may have the socket."""
    port: str
    database: str


def mysql_login(resource: Resource, cluster: ClusterState, node: str) -> MysqlLogin | Unknown:
    if not is_agent(resource, "ocf:heartbeat:mysql", "ocf:heartbeat:mariadb"):
        return _no_login("it is unknown how its agent logs in")
    credentials = ("replication_user", "replication_passwd")
    if why := _why_uncertain(resource, cluster, node, ("socket", *credentials)):
        return _no_login(why)
    pairs = []
    for name in credentials:
        setting = resource.param(name)
        if setting is None or setting.value is None:
            pairs.append("")
        elif pair := setting.pair.get("id-ref") or setting.pair.get("id"):
            pairs.append(pair)
        else:
            return _no_login(f"{name} has no id in the CIB")
    socket = setting_text(resource.param("socket")) or _MYSQL_SOCKET
    if not re.fullmatch(PATH, socket):
        return _no_login("its socket is not a plain path")
    return MysqlLogin(socket, *pairs)


def postgresql_login(
    resource: Resource, cluster: ClusterState, node: str
) -> PostgresqlLogin | Unknown:
    """Both agents ask about replication as the server's account."""
    is_paf = is_agent(resource, "ocf:heartbeat:pgsqlms")
    if not (is_paf or is_agent(resource, "ocf:heartbeat:pgsql")):
        return _no_login("it is unknown how its agent logs in")
    names = ("pgdba", "system_user", "pghost", "socketdir", "pgport", "pgdb", "monitor_user")
    if why := _why_uncertain(resource, cluster, node, names):
        return _no_login(why)
    service = service_of(resource)
    user, port = service.user[0], service.ports[0]
    host = setting_text(resource.param("pghost")) or setting_text(resource.param("socketdir"))
    if host and not host.startswith("/"):
        return _no_login("its agent logs in over the network")
    if not is_paf and setting_text(resource.param("monitor_user")) == user:
        return _no_login("its agent logs in with a password")
    database = "postgres" if is_paf else setting_text(resource.param("pgdb")) or "template1"
    folders = (host,) if host else service.socket
    values = {"user": user, "folder": host or "/tmp", "port": port, "database": database}
    if not all(re.fullmatch(PSQL_VALUES[name], value) for name, value in values.items()):
        return _no_login("its account, socket or database has an unusual name")
    return PostgresqlLogin(user, folders, port, database)


def redis_paths(resource: Resource) -> tuple[str, str | None]:
    """Returns the agent's socket, and the file from which it takes the password. The file is empty for the
    agent's default, and None if it is unknown."""
    folder = setting_text(resource.param("rundir")) or "/var/run/redis"
    name = setting_text(resource.param("socket_name")) or "redis.sock"
    is_known = is_agent(resource, "ocf:heartbeat:redis") and not _set_by_rules(
        resource, ("rundir", "socket_name", "config")
    )
    return f"{folder}/{name}", setting_text(resource.param("config")) if is_known else None


def _why_uncertain(
    resource: Resource, cluster: ClusterState, node: str, parameters: tuple[str, ...]
) -> str:
    """Returns why the login with these parameters may fail on a node; empty if the agent's works."""
    if names := _set_by_rules(resource, parameters):
        return f"{names[0]} depends on a rule"
    for instance in cluster.resources:
        if without_instance_number(instance.id) == resource.id and node in instance.nodes:
            if instance.failed:
                return "it has failed"
            if not instance.managed:
                return "the cluster does not manage it, so its credentials may be outdated"
    return ""


def _set_by_rules(resource: Resource, parameters: tuple[str, ...]) -> list[str]:
    return [
        name
        for name in parameters
        if any(owner.own_params.depends_on_rule(name) for owner in resource.self_and_ancestors)
    ]


def _no_login(why: str) -> Unknown:
    return Unknown(why, Missing.NOT_SUPPORTED)
