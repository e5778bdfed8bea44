"""Real services that Pacemaker runs in the lab, set up as in the usual guides, and a client for each.

    with lab.cluster(**options(NGINX, PAF)) as cluster:
        assert NGINX.answers(cluster)
        assert PAF.write(cluster, "4711")
        PAF.fail_over(cluster)
        assert "4711" in PAF.read(cluster)

Each service has a floating address of its own. Clients run on the desk, so they pass the nodes' firewalls.
Nothing here asks hadoctor. `service_layer.sh` shows how the configuration differs from Debian's.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

from . import cib_xml, soundness
from .inside import CommandError, LabError, Result
from .plan import DESK, Plan, four
from .polling import until
from .service_layer import PASSWORD, postgresql_release

if TYPE_CHECKING:
    from .cluster import Cluster
    from .node import Node

LIMIT = 90.0
"""Seconds that a failover may take on a busy machine."""
PATIENCE = 3
"""Seconds that a client waits for its connection."""


class Service:
    """A server in a group with its address. `resource` is the id of its primitive, and `log` is empty if
    it logs to the journal."""

    name: str
    resource: str
    address: str
    port: int
    config: str
    log: str = ""
    agent: str
    timeouts: Mapping[str, int]
    """The agent's own recommendations."""
    intervals: Mapping[str, int] = {"": 10}
    first_primary: Mapping[str, str] = {}
    """Attributes of n1 that spare a new cluster the election of a primary."""
    role = "Started"

    def __repr__(self) -> str:
        return self.name

    def active(self, cluster: Cluster) -> Node:
        """The node on which it runs, or is promoted, according to crm_mon."""
        nodes = self.nodes(cluster, self.role)
        if len(nodes) != 1:
            raise LabError(f"{self.resource} is {self.role.lower()} on {len(nodes)} nodes")
        return nodes[0]

    def standby(self, cluster: Cluster) -> Node:
        """The first of the other nodes."""
        active = self.active(cluster)
        return next(node for node in cluster.nodes if node is not active)

    def nodes(self, cluster: Cluster, role: str) -> list[Node]:
        """The nodes on which crm_mon shows it in this role, with no failure and no pending action."""
        status = soundness.status_of(_witness(cluster))
        return [
            cluster[node.attrib["name"]]
            for one in status.iterfind(f"resources//resource[@id='{self.resource}']")
            if (one.get("role"), one.get("failed"), one.get("pending")) == (role, "false", None)
            for node in one.iterfind("node")
        ]

    def answers(self, cluster: Cluster) -> bool:
        """Whether a client gets a correct answer at the floating address."""
        return self._fetch(cluster, f"http://{self.address}:{self.port}/")

    def problems(self, cluster: Cluster) -> Iterator[str]:
        """Its part of `Cluster.sound`."""
        if not self.answers(cluster):
            yield "clients get no answer"

    def fail_over(self, cluster: Cluster) -> None:
        """Moves it, and all else on its node, by a standby of that node. Returns when all is healthy."""
        old = self.active(cluster)
        standby = ("crm_attribute", "--node", old.uname, "--name", "standby")
        old.run(*standby, "--update", "on", check=True)
        settle(cluster)
        for one in of(cluster.plan):
            one.prepare_return(cluster, old)
        old.run(*standby, "--delete", check=True)
        settle(cluster)
        cluster.wait_sound(LIMIT)

    def prepare_return(self, cluster: Cluster, node: Node) -> None:
        """What an administrator has to do before it can start again on a node that it has left."""

    def parameters(self, plan: Plan) -> dict[str, object]:
        return {}

    def files(self, plan: Plan, node: str) -> dict[str, str]:
        """Its files that depend on the cluster, by path."""
        return {}

    def resources(self, plan: Plan) -> str:
        members = self._before() + self._address() + self._primitive(plan)
        return f'<group id="{self.name}-group">{members}</group>'

    def constraints(self) -> str:
        return ""

    def _before(self) -> str:
        return ""

    def _address(self) -> str:
        parameters = {"ip": self.address, "cidr_netmask": 24}
        timeouts = {"start": 20, "stop": 20, "monitor": 20}
        return cib_xml.primitive(f"{self.name}-ip", "IPaddr2", parameters, timeouts, {"": 30})

    def _primitive(self, plan: Plan) -> str:
        parameters = self.parameters(plan)
        return cib_xml.primitive(
            self.resource, self.agent, parameters, self.timeouts, self.intervals
        )

    def _fetch(self, cluster: Cluster, url: str) -> bool:
        return "It works." in cluster.desk.run("curl", "-fsk", "-m", str(PATIENCE), url).out


class Nginx(Service):
    name = resource = agent = "nginx"
    address, port = "10.10.0.101", 80
    config, log = "/etc/nginx/nginx.conf", "/var/log/nginx/error.log"
    timeouts: Mapping[str, int] = {"start": 40, "stop": 60, "monitor": 30}

    def parameters(self, plan: Plan) -> dict[str, object]:
        return {"configfile": self.config}


class Apache(Service):
    name = resource = agent = "apache"
    address, port = "10.10.0.102", 8080
    config, log = "/etc/apache2/apache2.conf", "/var/log/apache2/error.log"
    timeouts: Mapping[str, int] = {"start": 40, "stop": 60, "monitor": 20}

    def parameters(self, plan: Plan) -> dict[str, object]:
        status = f"http://127.0.0.1:{self.port}/server-status"
        return {"configfile": self.config, "statusurl": status}


_HAPROXY = """\
global
    log /dev/log local0
    chroot /var/lib/haproxy
    stats socket /run/haproxy/admin.sock mode 660 level admin
    user haproxy
    group haproxy
    maxconn 200
    daemon

defaults
    log global
    mode http
    option httplog
    timeout connect 5s
    timeout client 50s
    timeout server 50s

frontend shop
    bind :{port} ssl crt {certificate}
    stats uri /stats
    stats auth admin:{password}
    default_backend shops

backend shops
    balance roundrobin
"""
_SHOP = """\
[Unit]
Description=Shop

[Service]
User=www-data
ExecStart=/usr/bin/python3 -m http.server --directory /var/www/html {port}
"""


class Haproxy(Service):
    """A systemd unit that ends TLS, in front of the unit `shop`, which is cloned on all nodes."""

    name = resource = "haproxy"
    agent = "systemd:haproxy"
    address, port = "10.10.0.103", 443
    config = "/etc/haproxy/haproxy.cfg"
    certificate = "/etc/ssl/private/shop.pem"
    backend_port = 9000
    timeouts: Mapping[str, int] = {"start": 100, "stop": 100, "monitor": 100}
    intervals: Mapping[str, int] = {"": 4}

    def answers(self, cluster: Cluster) -> bool:
        return self._fetch(cluster, f"https://{self.address}/")

    def files(self, plan: Plan, node: str) -> dict[str, str]:
        text = _HAPROXY.format(port=self.port, certificate=self.certificate, password=PASSWORD)
        for name in plan.names:
            text += f"    server {name} {four(name, 0)}:{self.backend_port} check rise 1\n"
        unit = _SHOP.format(port=self.backend_port)
        return {self.config: text, "/etc/systemd/system/shop.service": unit}

    def resources(self, plan: Plan) -> str:
        shop = cib_xml.primitive("shop", "systemd:shop", {}, self.timeouts, {"": 30})
        return super().resources(plan) + cib_xml.clone("shop", shop, {"interleave": "true"})


class Database(Service):
    """A service that stores values."""

    def write(self, cluster: Cluster, value: str) -> bool:
        """Stores a word; true if the server has confirmed it."""
        return self.ask(cluster, f"INSERT INTO writes VALUES ('{value}')").code == 0

    def read(self, cluster: Cluster, node: Node | None = None) -> set[str]:
        """All stored words, at the floating address or on one node. Raises an error without an answer."""
        return self._words(cluster, "SELECT value FROM writes", node)

    def answers(self, cluster: Cluster) -> bool:
        return self.ask(cluster, "SELECT count(*) FROM writes").code == 0

    def ask(self, cluster: Cluster, query: str, node: Node | None = None) -> Result:
        """Runs its client, against the floating address or one node."""
        argv = self._client(node.address() if node else self.address, query)
        passwords = dict.fromkeys(("PGPASSWORD", "MYSQL_PWD", "REDISCLI_AUTH"), PASSWORD)
        return cluster.desk.run(*argv, env=passwords, timeout=2 * PATIENCE)

    def _words(self, cluster: Cluster, query: str, node: Node | None) -> set[str]:
        done = self.ask(cluster, query, node)
        if done.code != 0:
            raise CommandError(self.name, [query], done)
        return set(done.out.split())

    def _client(self, host: str, query: str) -> list[str]:
        raise NotImplementedError


class Mariadb(Database):
    """Its data is on a disk that all nodes share, which the resource `mariadb-fs` mounts."""

    name = resource = "mariadb"
    agent = "mysql"
    address, port = "10.10.0.104", 3306
    config, log = "/etc/mysql/mariadb.conf.d/90-cluster.cnf", "/var/log/mysql/error.log"
    device, directory = "/dev/disk/by-id/scsi-shared", "/srv/db"
    timeouts: Mapping[str, int] = {"start": 120, "stop": 120, "monitor": 30}

    def parameters(self, plan: Plan) -> dict[str, object]:
        return {"datadir": f"{self.directory}/mysql", "log": self.log}

    def _before(self) -> str:
        parameters = {"device": self.device, "directory": self.directory, "fstype": "ext4"}
        timeouts = {"start": 60, "stop": 60, "monitor": 40}
        return cib_xml.primitive("mariadb-fs", "Filesystem", parameters, timeouts, {"": 20})

    def _client(self, host: str, query: str) -> list[str]:
        return [
            "mariadb",
            f"--connect-timeout={PATIENCE}",
            "-NBh",
            host,
            "-uapp",
            "app",
            "-e",
            query,
        ]


class Replicated(Database):
    """A promotable clone, whose address follows the primary."""

    role = "Promoted"
    meta: Mapping[str, object] = {"promotable": "true", "notify": "true"}

    def replicas(self, cluster: Cluster) -> int:
        """How many replicas follow the primary, according to the primary."""
        raise NotImplementedError

    def score(self, cluster: Cluster, node: Node) -> str:
        """The promotion score that the agent has given a node; empty if there is none."""
        path = f"node_attributes/node[@name='{node.name}']/*[@name='master-{self.resource}']"
        found = soundness.status_of(_witness(cluster)).find(path)
        return "" if found is None else found.attrib["value"]

    def problems(self, cluster: Cluster) -> Iterator[str]:
        if (following := self.replicas(cluster)) != cluster.plan.nodes - 1:
            yield f"{following} replicas follow the primary"
        elif sum(self.score(cluster, node).isdigit() for node in cluster.nodes) < min(
            2, cluster.plan.nodes
        ):
            yield "no replica can be promoted"

    def resources(self, plan: Plan) -> str:
        return cib_xml.clone(self.resource, self._primitive(plan), self.meta) + self._address()

    def constraints(self) -> str:
        """The address stays until the demotion has ended, so that the replica gets the last writes."""
        clone, address = f"{self.resource}-clone", f"{self.name}-ip"
        order = f'first="{clone}" then="{address}" symmetrical="false" kind="Mandatory"'
        return (
            f'<rsc_colocation id="{address}-with-primary" rsc="{address}" with-rsc="{clone}"'
            ' with-rsc-role="Promoted" score="INFINITY"/>'
            f'<rsc_order id="{address}-start-order" {order} first-action="promote" then-action="start"/>'
            f'<rsc_order id="{address}-stop-order" {order} first-action="demote" then-action="stop"/>'
        )


class Redis(Replicated):
    name = resource = agent = "redis"
    address, port = "10.10.0.105", 6379
    config, log = "/etc/redis/redis.conf", "/var/log/redis/redis-server.log"
    timeouts: Mapping[str, int] = {
        **dict.fromkeys(("start", "stop", "promote", "demote"), 120),
        "notify": 90,
        "monitor": 60,
    }
    intervals: Mapping[str, int] = {"Promoted": 20, "Unpromoted": 60}

    def write(self, cluster: Cluster, value: str) -> bool:
        return self.ask(cluster, f"SADD writes {value}").code == 0

    def read(self, cluster: Cluster, node: Node | None = None) -> set[str]:
        return self._words(cluster, "SMEMBERS writes", node)

    def answers(self, cluster: Cluster) -> bool:
        return "role:master" in self.ask(cluster, "INFO replication").out

    def replicas(self, cluster: Cluster) -> int:
        return self.ask(cluster, "INFO replication").out.count("state=online")

    def _client(self, host: str, query: str) -> list[str]:
        return ["redis-cli", "-e", "-h", host, *query.split()]


class Postgresql(Replicated):
    """Debian's cluster `main`, with streaming replication from the floating address."""

    address, port = "10.10.0.106", 5432
    release = postgresql_release()
    programs = f"/usr/lib/postgresql/{release}/bin"
    data = f"/var/lib/postgresql/{release}/main"
    config = f"/etc/postgresql/{release}/main/postgresql.conf"
    hba = f"/etc/postgresql/{release}/main/pg_hba.conf"
    log = f"/var/log/postgresql/postgresql-{release}-main.log"

    def replicas(self, cluster: Cluster) -> int:
        return self.ask(cluster, "SELECT state FROM pg_stat_replication").out.count("streaming")

    def as_postgres(self, node: Node, *queries: str) -> str:
        """Runs queries on a node as the superuser."""
        client = ("runuser", "-u", "postgres", "--", f"{self.programs}/psql", "-XAtq")
        return node.run(*client, stdin=";\n".join(queries), timeout=30, check=True).out.strip()

    def rebuild(self, node: Node) -> None:
        """Replaces the data of a stopped instance by a copy from the primary."""
        copy = f"{self.programs}/pg_basebackup -h {self.address} -D {self.data} -c fast --no-sync"
        node.sh(f"rm -r {self.data} && runuser -u postgres -- {copy}", timeout=60, check=True)

    def _client(self, host: str, query: str) -> list[str]:
        server = f"host={host} user=app dbname=app sslmode=disable connect_timeout={PATIENCE}"
        return [f"{self.programs}/psql", "-XAtq", "-c", query, server]


class Pgsql(Postgresql):
    """As in the ClusterLabs wiki, with synchronous replication."""

    name = resource = agent = "pgsql"
    lock = "/var/lib/postgresql/tmp/PGSQL.lock"
    timeouts: Mapping[str, int] = {**Redis.timeouts, "monitor": 30}
    intervals: Mapping[str, int] = {"Promoted": 5, "Unpromoted": 10}

    def parameters(self, plan: Plan) -> dict[str, object]:
        return {
            "pgctl": f"{self.programs}/pg_ctl",
            "psql": f"{self.programs}/psql",
            "pgdata": self.data,
            "config": self.config,
            "logfile": self.log,
            "socketdir": "/var/run/postgresql",
            "tmpdir": self.lock.rpartition("/")[0],
            "rep_mode": "sync",
            "node_list": " ".join(plan.names),
            "master_ip": self.address,
            "restore_command": "false",
            "xlog_check_count": 0,
        }

    def prepare_return(self, cluster: Cluster, node: Node) -> None:
        if node.run("test", "-e", self.lock).code == 0:
            self.rebuild(node)
            node.run("rm", self.lock, check=True)


class Paf(Postgresql):
    """As in the quick start of PostgreSQL Automatic Failover, but for the timeout of the monitor. The
    quick start's 10 s run out on an overloaded machine."""

    name, resource, agent = "paf", "pgsqld", "pgsqlms"
    timeouts: Mapping[str, int] = {
        **dict.fromkeys(("start", "stop", "notify"), 60),
        "promote": 30,
        "demote": 120,
        "monitor": 60,
    }
    intervals: Mapping[str, int] = {"Promoted": 5, "Unpromoted": 16}
    first_primary: Mapping[str, str] = {"master-pgsqld": "1001"}

    def parameters(self, plan: Plan) -> dict[str, object]:
        folder = self.config.rpartition("/")[0]
        return {"bindir": self.programs, "pgdata": folder, "datadir": self.data}

    def files(self, plan: Plan, node: str) -> dict[str, str]:
        path = self.config.replace("postgresql.conf", "conf.d/replication.conf")
        return {
            path: f"primary_conninfo = 'host={self.address} application_name={node}'\n"
            f"logging_collector = on\nlog_directory = '/var/log/postgresql'\n"
            f"log_filename = '{self.log.rpartition('/')[2]}'\n"
        }


NGINX, APACHE, HAPROXY, MARIADB = Nginx(), Apache(), Haproxy(), Mariadb()
REDIS, PGSQL, PAF = Redis(), Pgsql(), Paf()
BY_NAME = {one.name: one for one in (NGINX, APACHE, HAPROXY, MARIADB, REDIS, PGSQL, PAF)}


def options(*services: Service) -> dict[str, Any]:
    """The options of a `Plan` with these services, in which hadoctor has nothing to criticize.
    They include `ssh`, as a node can only check a service's standby by logging in there."""
    kind = dict.fromkeys(("full", "pacemaker", "ssh", "chrony", "desk"), True)
    return {**kind, "links": 2, "token": 3000, "services": tuple(one.name for one in services)}


def of(plan: Plan) -> list[Service]:
    return [BY_NAME[name] for name in plan.services]


def ports(plan: Plan) -> list[int]:
    """The TCP ports that the nodes' firewalls must accept."""
    backends = [HAPROXY.backend_port] if HAPROXY.name in plan.services else []
    return [one.port for one in of(plan)] + backends


def files(plan: Plan, node: str) -> dict[str, str]:
    if node == DESK or not plan.services:
        return {}
    # With PAM, each login would start a session and a user's own systemd.
    found = {"/etc/ssh/sshd_config.d/no-pam.conf": "UsePAM no\n"}
    for one in of(plan):
        found |= one.files(plan, node)
    return found


def problems(cluster: Cluster) -> list[str]:
    """What is wrong with the services of a cluster whose resources all run."""
    if not cluster.plan.services:
        return []
    found = [f"{one.name}: {text}" for one in of(cluster.plan) for text in one.problems(cluster)]
    script = "crmadmin --quiet --status $(crmadmin --quiet --dc_lookup) 2>&1"
    state = cluster.nodes[0].sh(script).out.strip()
    return found if "S_IDLE" in state else [*found, f"Pacemaker is not idle: {state}"]


def settle(cluster: Cluster) -> None:
    """Waits until Pacemaker has nothing left to do."""
    _witness(cluster).run("crm_resource", "--wait", timeout=LIMIT, check=True)


def _witness(cluster: Cluster) -> Node:
    """A node on which Pacemaker answers, as one may have been fenced."""

    def answering() -> Node | None:
        running = (node for node in cluster.nodes if node.pid)
        return next(
            (one for one in running if one.run("cibadmin", "-Q", "-o", "nodes").code == 0), None
        )

    node = until(answering, bool)
    if node is None:
        raise LabError("Pacemaker runs on no node")
    return node
