"""Faults of the real services, made as an administrator would make them, and checked without hadoctor."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from enum import Enum
from typing import NamedTuple

from tests.tiers import typical

from . import soundness
from .cluster import Cluster
from .node import Node
from .polling import until
from .services import (
    APACHE,
    HAPROXY,
    LIMIT,
    MARIADB,
    NGINX,
    PAF,
    PGSQL,
    REDIS,
    Postgresql,
    Replicated,
    Service,
    settle,
)


class Kind(Enum):
    TYPO = "its restart fails because of its configuration"
    STOPPED = "it ends behind Pacemaker's back, and the next monitor fails"
    LATENT = "it runs, but could not start on the standby"
    REPLICATION = "the replica no longer follows the primary"
    PORT = "it runs, but clients get no answer"


Step = str | Callable[[Cluster, Node], object]
"""A shell script for the node with the fault, or a function of the cluster and that node."""


class Fault(NamedTuple):
    """`cause`: a pattern for what a diagnosis must say. A latent fault is on the standby, and all others
    are on the active node, unless `on_standby`."""

    name: str
    kind: Kind
    service: Service
    cause: str
    make: Step
    undo: Step
    on_standby: bool = False
    typical: bool = False


@contextmanager
def present(cluster: Cluster, fault: Fault) -> Iterator[Node]:
    """Yields the node with the fault when it has had its effect. Afterwards the cluster is healthy."""
    node = make(cluster, fault)
    try:
        yield node
    finally:
        _take(fault.undo, cluster, node)
        clean_up(cluster)


def make(cluster: Cluster, fault: Fault) -> Node:
    """Makes the fault, waits for its effect, and returns its node."""
    service = fault.service
    on_standby = fault.on_standby or fault.kind is Kind.LATENT
    node = service.standby(cluster) if on_standby else service.active(cluster)
    _take(fault.make, cluster, node)
    if fault.kind is Kind.TYPO:
        restart = ("crm_resource", "--restart", "--resource", service.resource)
        only_there = ("--node", node.name) if isinstance(service, Replicated) else ()
        node.run(*restart, *only_there, timeout=LIMIT)
    if fault.kind in (Kind.TYPO, Kind.STOPPED):
        assert until(lambda: failed(cluster, node), bool, LIMIT), "no action has failed"
        settle(cluster)
    if fault.kind is Kind.REPLICATION:
        assert isinstance(service, Replicated)
        assert until(lambda: service.replicas(cluster), lambda count: not count) == 0
        if isinstance(service, Postgresql):
            # Its agent notices it at its next monitor.
            replica = service.standby(cluster)
            assert until(lambda: service.score(cluster, replica).startswith("-"), bool)
    # Apache's agent answers a typo with "not configured", after which Pacemaker tries no other node.
    is_down = fault.kind is Kind.PORT or (fault.kind is Kind.TYPO and service is APACHE)
    as_expected = until(lambda: service.answers(cluster) != is_down, bool)
    assert as_expected, node.run("crm_mon", "--one-shot", "--inactive").out
    return node


def failed(cluster: Cluster, node: Node) -> list[str]:
    """The actions that have failed on a node, e.g. "nginx_start_0"."""
    failures = soundness.status_of(cluster.nodes[0]).iterfind("failures/failure")
    return [one.attrib["op_key"] for one in failures if one.get("node") == node.name]


def fails_to_take_over(cluster: Cluster, service: Service) -> bool:
    """Whether an action fails when the service is moved to its standby. It then returns."""
    standby = service.standby(cluster)
    group = ("--resource", f"{service.name}-group")
    standby.run("crm_resource", "--move", *group, "--node", standby.name, check=True)
    settle(cluster)
    standby.run("crm_resource", "--clear", *group, check=True)
    return bool(failed(cluster, standby))


def clean_up(cluster: Cluster) -> None:
    for node in cluster.nodes:
        node.run("systemctl", "reset-failed", check=True)
    if any(failed(cluster, node) for node in cluster.nodes):
        cluster.nodes[0].run("crm_resource", "--cleanup", timeout=LIMIT, check=True)
    settle(cluster)
    cluster.wait_sound(LIMIT)


def _take(step: Step, cluster: Cluster, node: Node) -> None:
    if isinstance(step, str):
        node.sh(f"set -e; {step}", timeout=LIMIT, check=True)
    else:
        step(cluster, node)


def _edit(path: str, change: str) -> tuple[str, str]:
    """A change by sed that must have an effect, and its undoing."""
    kept = f"/root/{path.rpartition('/')[2]}"
    script = (
        f"cp {path} {kept}; sed -i {shlex.quote(change)} {path}; cmp -s {path} {kept} && exit 1; :"
    )
    return script, f"cp {kept} {path}"


def _remove(path: str) -> tuple[str, str]:
    return f"mv {path} /root/removed", f"mv /root/removed {path}"


def _close(port: int, source: str = "0.0.0.0/0") -> tuple[str, str]:
    rule = f"INPUT -s {source} -p tcp --dport {port} ! -i lo -j DROP"
    return f"iptables -I {rule}", f"iptables -D {rule}"


_REPLICAS = "10.10.0.0/28"
"""The nodes' own addresses, without that of the desk."""
_REDIS = (
    f"export REDISCLI_AUTH=$(sed -n 's/^requirepass //p' {REDIS.config});"
    " redis() { redis-cli -e -s /run/redis/redis.sock $@; }"
)
_BY_HAND = "outside the cluster"
_BLOCKED = r"does not follow the primary|\b{}\b"
_DISCONNECT = "SELECT pg_terminate_backend(pid) FROM pg_stat_replication"


def _postgresql_replication(service: Postgresql) -> Iterator[Fault]:
    reject, accept = _edit(service.hba, "/^host replication postgres/s/trust/reject/")
    close, reopen = _close(service.port, _REPLICAS)

    def then_disconnect(script: str) -> Step:
        def step(_: Cluster, node: Node) -> None:
            node.sh(f"set -e; {script}", check=True)
            service.as_postgres(
                node, "SELECT pg_reload_conf()", "SELECT pg_sleep(0.3)", _DISCONNECT
            )

        return step

    def remove_wal(cluster: Cluster, node: Node) -> None:
        """The primary writes more than wal_keep_size while the replica is away."""
        _take(then_disconnect(reject), cluster, node)
        fill = ("SELECT pg_logical_emit_message(false, '', '')", "SELECT pg_switch_wal()")
        service.as_postgres(node, *fill * 12, "CHECKPOINT", "CHECKPOINT")
        _take(then_disconnect(accept), cluster, node)

    def rebuild(cluster: Cluster, _: Node) -> None:
        replica = service.standby(cluster)
        where = ("--resource", f"{service.resource}-clone", "--node", replica.name)
        replica.run("crm_resource", "--ban", *where, check=True)
        settle(cluster)
        service.rebuild(replica)
        replica.run("crm_resource", "--clear", *where, check=True)

    for name, cause, *steps in (
        (
            "replica-rejected",
            "pg_hba.conf rejects",
            then_disconnect(reject),
            then_disconnect(accept),
        ),
        ("wal-removed", "has already been removed", remove_wal, rebuild),
        ("replica-blocked", _BLOCKED.format(service.port), then_disconnect(close), reopen),
    ):
        yield Fault(f"{service.name}-{name}", Kind.REPLICATION, service, cause, *steps)


def _redis_replication() -> Iterator[Fault]:
    def fault(name: str, cause: str, *steps: str, on_standby: bool = True) -> Fault:
        scripts = (f"{_REDIS}; {step}" for step in steps)
        return Fault(f"redis-{name}", Kind.REPLICATION, REDIS, cause, *scripts, on_standby)

    password = "redis config set masterauth"
    old = f"{password} old-password; redis client kill type master"
    yield typical(fault("old-masterauth", "WRONGPASS", old, f"{password} $REDISCLI_AUTH"))
    follow = "redis replicaof $(crm_attribute --name redis_REPL_INFO --query --quiet)"
    yield fault("wrong-port", "6380|Connection refused", f"{follow} 6380", f"{follow} {REDIS.port}")
    close, reopen = _close(REDIS.port, _REPLICAS)
    block = f"{close}; redis client kill type replica"
    yield fault("replica-blocked", _BLOCKED.format(REDIS.port), block, reopen, on_standby=False)


_NGINX_TYPO = _edit(NGINX.config, "s/sendfile on/sendfiles on/")
_HAPROXY_TYPO = _edit(HAPROXY.config, "s/balance roundrobin/balanse roundrobin/")
_APACHE_TYPO = _edit(APACHE.config, "s/^KeepAlive On/KeepAlife On/")
_MARIADB_TYPO = _edit(MARIADB.config, "$a max_conections=500")
_OTHER_UID = tuple(
    f"{step}; chown -R mysql /run/mysqld /var/log/mysql"
    for step in _edit("/etc/passwd", "s/^mysql:x:[0-9]*/mysql:x:977/")
)
_PORT_TAKEN = (
    f"systemd-run --unit=dashboard /usr/bin/python3 -m http.server --directory /mnt {NGINX.port};"
    f" until ss -Hltn sport = {NGINX.port} | grep -q .; do sleep 0.1; done",
    "systemctl stop dashboard",
)

FAULTS = (
    Fault("nginx-typo", Kind.TYPO, NGINX, 'unknown directive "sendfiles"', *_NGINX_TYPO),
    Fault("haproxy-typo", Kind.TYPO, HAPROXY, "unknown keyword 'balanse'", *_HAPROXY_TYPO),
    Fault("apache-typo", Kind.TYPO, APACHE, "Invalid command 'KeepAlife'", *_APACHE_TYPO),
    Fault("mariadb-typo", Kind.TYPO, MARIADB, "unknown variable 'max_conections", *_MARIADB_TYPO),
    Fault("haproxy-stopped", Kind.STOPPED, HAPROXY, _BY_HAND, "systemctl stop haproxy", ":"),
    Fault("nginx-stopped", Kind.STOPPED, NGINX, "not running", "nginx -s stop", ":"),
    Fault(
        "mariadb-stopped",
        Kind.STOPPED,
        MARIADB,
        _BY_HAND,
        "mariadb-admin shutdown",
        ":",
    ),
    Fault(
        "haproxy-no-certificate",
        Kind.LATENT,
        HAPROXY,
        HAPROXY.certificate,
        *_remove(HAPROXY.certificate),
    ),
    Fault("nginx-latent-typo", Kind.LATENT, NGINX, 'unknown directive "sendfiles"', *_NGINX_TYPO),
    Fault("nginx-port-taken", Kind.LATENT, NGINX, rf"port {NGINX.port}\b", *_PORT_TAKEN),
    Fault("apache-no-program", Kind.LATENT, APACHE, "apache2", *_remove("/usr/sbin/apache2")),
    Fault("mariadb-latent-typo", Kind.LATENT, MARIADB, "max_conections", *_MARIADB_TYPO),
    Fault("mariadb-other-uid", Kind.LATENT, MARIADB, r"\b977\b", *_OTHER_UID),
    *_redis_replication(),
    *_postgresql_replication(PAF),
    *_postgresql_replication(PGSQL),
    Fault("haproxy-port-closed", Kind.PORT, HAPROXY, rf"\b{HAPROXY.port}\b", *_close(HAPROXY.port)),
    Fault("nginx-port-closed", Kind.PORT, NGINX, rf"\b{NGINX.port}\b", *_close(NGINX.port)),
    Fault("mariadb-port-closed", Kind.PORT, MARIADB, rf"\b{MARIADB.port}\b", *_close(MARIADB.port)),
)
BY_NAME = {fault.name: fault for fault in FAULTS}
