"""Builds clusters with features that a careless repair can damage: a quorum device, SBD, a ticket, a
replica that needs time, a rule on a transient attribute, a guest, a remote node, unfencing, a real web
server, a unit that requires corosync, a preferred node, a firewall that drops by default, and real
databases."""

from __future__ import annotations

import base64
import re
import subprocess
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

from tests.disks import disks, sbd, show
from tests.required import require

from . import cluster_files, qnetd
from .cib_xml import pairs, preference, unthrottled
from .cluster import Cluster
from .faults import CONF, KEY
from .firewalls import accepting_only
from .inside import LabError
from .lab import Lab
from .plan import DESK, Plan, four
from .polling import until
from .services import MARIADB, NGINX, REDIS, Service
from .state import CIB, TRAPS

TOKEN = 3000
"""This is corosync's default, which survives a busy machine."""
LIMIT = 120.0
AGENT = "/usr/lib/ocf/resource.d/lab/replicated"
DISK = "/dev/lab-sbd"
NO_PAM = {"/etc/ssh/sshd_config.d/no-pam.conf": "UsePAM no\n"}
"""With PAM, each login would start a session and a user's own systemd."""
GUEST, REMOTE = "n98", "n97"
_TRAPS_UNIT = """\
[Unit]
Requires=corosync.service
After=corosync.service

[Service]
ExecStart=/bin/sleep infinity

[Install]
WantedBy=multi-user.target
"""
_DUMMY = 'class="ocf" provider="pacemaker" type="Dummy"'
_SLOW_MONITOR = 'interval="60s"'
_SBD_SETTINGS = f"""\
SBD_DEVICE={DISK}
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_SYNC_RESOURCE_STARTUP=yes
SBD_WATCHDOG_DEV=/dev/null
SBD_OPTS=-R
"""
_QUORUM_DEVICE = f"""\
    device {{
        model: net
        votes: 1
        net {{
            host: {four(DESK, 0)}
            tls: off
        }}
    }}
"""
_TICKET = '<rsc_ticket id="web-at-site" rsc="web" ticket="site" loss-policy="stop"/>'
_WITH_PRIMARY = (
    '<rsc_colocation id="web-with-primary" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted"'
    ' score="INFINITY"/>'
    '<rsc_order id="web-after-primary" first="db-clone" first-action="promote" then="web"'
    ' then-action="start"/>'
)
_WITH_STORAGE = (
    '<rsc_location id="web-with-storage" rsc="web"><rule id="no-storage" score="-INFINITY">'
    '<expression id="no-storage-test" attribute="storage_ok" operation="ne" value="true"/>'
    "</rule></rsc_location>"
)
_WITH_WEB = (
    '<rsc_colocation id="nginx-with-web" rsc="nginx-group" with-rsc="web" score="INFINITY"/>'
)


class Sbd(NamedTuple):
    """The timeouts are in seconds. `reboot_timeout` is the fence device's own, if it has one."""

    watchdog: int = 10
    msgwait: int = 20
    reboot_timeout: int | None = None


SHORT_MSGWAIT = Sbd(msgwait=11, reboot_timeout=19)
"""Fencing works, but it would not with the recommended msgwait of twice the watchdog timeout."""


class Preference(NamedTuple):
    """The group `web` prefers the node with this number. Each resource has a stickiness of 100."""

    number: int
    score: str


class Layout(NamedTuple):
    """The group `web`, with the floating address, depends on the ticket, the primary and the
    attribute. The hosts and the cluster's nodes are called `prefix` and a number.

    nginx runs where `web` does. The resource `vm` stands for the machine of the guest, and `in-guest`
    runs only there. The resource `at-remote` prefers the remote node, and returns to it. `databases` adds
    Redis, and MariaDB on a shared disk; neither depends on `web`."""

    nodes: int = 2
    links: int = 1
    quorum_device: bool = False
    sbd: Sbd | None = None
    ticket: bool = False
    replica: bool = False
    attribute: bool = False
    prefix: str = "n"
    guest: bool = False
    remote: bool = False
    unfencing: bool = False
    nginx: bool = False
    dependent_unit: bool = False
    firewall: bool = False
    preferred: Preference | None = None
    databases: bool = False

    @property
    def services(self) -> tuple[Service, ...]:
        return (NGINX,) * self.nginx + (REDIS, MARIADB) * self.databases

    @property
    def remotes(self) -> tuple[str, ...]:
        return tuple(
            name for name, wanted in ((GUEST, self.guest), (REMOTE, self.remote)) if wanted
        )

    @property
    def hosts(self) -> list[str]:
        return [f"{self.prefix}{number}" for number in range(1, self.nodes + 1)]


@contextmanager
def built(lab: Lab, layout: Layout, *, ssh: bool = False) -> Iterator[Cluster]:
    """Yields a healthy cluster with a desk. Its daemons start only once, with all features in place.
    With `ssh`, root can log in from node to node."""
    with ExitStack() as stack:
        disk = stack.enter_context(disks(1))[0] if layout.sbd else None
        plan = Plan(nodes=layout.nodes, links=layout.links, token=TOKEN, stack=lab.stack.name)
        options = {"links": layout.links, "token": TOKEN, "remotes": layout.remotes, "ssh": ssh}
        options["services"] = tuple(service.name for service in layout.services)
        cluster = stack.enter_context(blank(lab, layout.hosts, _files(layout, plan), **options))
        units = ["corosync", "pacemaker"]
        if layout.firewall:
            units.insert(0, "nftables")
        if layout.dependent_unit:
            units.append(TRAPS)
        if layout.sbd and disk:
            sbd(disk, f"-1{layout.sbd.watchdog}", f"-4{layout.sbd.msgwait}", "create")
            stack.enter_context(_attached(cluster, disk))
        if layout.quorum_device:
            require(qnetd.why_not())
            cluster.desk.sh("mkdir -p /run/corosync-qnetd; corosync-qnetd -s off", check=True)
            units.append("corosync-qdevice")
        key = base64.b64encode(cluster_files.authkey()).decode()
        everywhere(
            cluster,
            f"echo {key} | base64 -d > {KEY}; chmod 400 {KEY}; chmod 755 {AGENT};"
            f" {_enabling(*units, *['sbd'] * bool(disk))}; systemctl start {' '.join(units)}",
        )
        if layout.ticket:
            _grant_ticket(cluster)
        cluster.wait_sound(LIMIT)
        yield cluster


@contextmanager
def blank(lab: Lab, hosts: list[str], files: dict[str, str], **options: Any) -> Iterator[Cluster]:
    """Yields hosts with these names, on which no daemon of the cluster runs. The desk knows the names,
    and can log in everywhere under any name or address."""
    names = {f"n{number}:/etc/hostname": f"{host}\n" for number, host in enumerate(hosts, 1)}
    kind = {"blank": True, "full": True, "pacemaker": True, "desk": True}
    with lab.cluster(wait=False, nodes=len(hosts), files=names | files, **kind, **options) as made:
        made.desk.write("/etc/hosts", _host_table(hosts, made.plan.remotes))
        for machine in (*made.nodes, made.desk):
            machine.sh("sed -i '2,$d; s/^[^ ]*/*/' /root/.ssh/known_hosts", check=True)
        yield made


def everywhere(cluster: Cluster, script: str) -> None:
    """Runs a script on all nodes at the same time. Each of its commands must succeed."""
    with ThreadPoolExecutor(len(cluster.nodes)) as pool:
        strict = f"set -e; {script}"
        list(pool.map(lambda node: node.sh(strict, timeout=LIMIT, check=True), cluster.nodes))


@contextmanager
def _attached(cluster: Cluster, disk: str) -> Iterator[None]:
    """A node boots with an empty /dev, so it gets the disk again after each fencing. sbd waits for it."""
    boots = {node.pid for node in cluster.nodes}
    show(boots, disk, DISK)
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(0.3):
            for boot in {node.pid for node in cluster.nodes} - boots - {None}:
                boots.add(boot)
                with suppress(subprocess.CalledProcessError):
                    show([boot], disk, DISK)

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        ended.set()
        watcher.join()


def _enabling(*units: str) -> str:
    """With the unit's file instead of its name, systemctl does not also run the slow update-rc.d."""
    return "systemctl enable " + " ".join(f"/lib/systemd/system/{unit}.service" for unit in units)


def _grant_ticket(cluster: Cluster) -> None:
    """The first election would erase a ticket that is granted before it."""
    first = cluster.nodes[0]
    status = until(lambda: first.run("crm_mon", "-1").out, lambda said: "Online:" in said, LIMIT)
    if "Online:" not in status:
        raise LabError(f"no node is online: {status}")
    first.run("crm_ticket", "--ticket", "site", "--grant", "--force", check=True)


def _host_table(hosts: list[str], remotes: Sequence[str]) -> str:
    lines = [f"{four(f'n{number}', 0)} {host}\n" for number, host in enumerate(hosts, 1)]
    lines += [f"{four(name, 0)} {name}\n" for name in remotes]
    return "127.0.0.1 localhost\n::1 localhost\n" + "".join(lines)


def _files(layout: Layout, plan: Plan) -> dict[str, str]:
    conf = cluster_files.corosync_conf(plan).replace("name: n", f"name: {layout.prefix}")
    if layout.quorum_device:
        conf = conf.replace("    two_node: 1\n", "")
        device = _QUORUM_DEVICE
        if layout.nodes % 2:
            device = device.replace("        votes: 1\n", "").replace(
                "tls: off", "tls: off\n            algorithm: lms"
            )
        conf = conf.replace("corosync_votequorum\n", f"corosync_votequorum\n{device}")
    files = {
        CONF: conf,
        CIB: _cib(layout, plan),
        AGENT: Path(__file__).with_name("replicated.sh").read_text(encoding="utf-8"),
        "/etc/hosts": _host_table(layout.hosts, layout.remotes),
        **NO_PAM,
    }
    if layout.sbd:
        files["/etc/default/sbd"] = _SBD_SETTINGS
    if layout.dependent_unit:
        files[f"/lib/systemd/system/{TRAPS}.service"] = _TRAPS_UNIT
    if layout.firewall:
        open_ports = ("udp dport 5405-5406", f"tcp dport {{ {NGINX.port}, 2224, 3121 }}")
        files["/etc/nftables.conf"] = accepting_only(*open_ports)
    return files


def _cib(layout: Layout, plan: Plan) -> str:
    resources, constraints = "", _TICKET * layout.ticket
    # A cluster with a history has a newer CIB than a node that was just installed.
    cib = cluster_files.cib(plan._replace(fencing=not layout.sbd)).replace(
        'epoch="1"', 'epoch="99"'
    )
    cib = re.sub(r'node="n(\d)"', rf'node="{layout.prefix}\1"', cib)
    if layout.prefix != "n":
        mapped = rf'name="pcmk_host_map" value="{layout.prefix}\1:n\1"'
        cib = re.sub(r'name="pcmk_host_list" value="n(\d)"', mapped, cib)
    if layout.sbd:
        cib = cib.replace('"stonith-enabled" value="false"', '"stonith-enabled" value="true"')
        values = {"devices": DISK, "pcmk_host_list": " ".join(layout.hosts), "pcmk_delay_max": "2s"}
        if layout.sbd.reboot_timeout:
            values["pcmk_reboot_timeout"] = f"{layout.sbd.reboot_timeout}s"
        resources += _primitive(
            "fence-sbd", 'class="stonith" type="fence_sbd"', values, 'interval="600s"'
        )
    if layout.replica:
        monitors = ('interval="10s" role="Promoted"', 'interval="4s" role="Unpromoted"')
        database = _primitive("db", 'class="ocf" provider="lab" type="replicated"', {}, *monitors)
        promotable = pairs("meta_attributes", "db-clone", {"promotable": "true"})
        resources += f'<clone id="db-clone">{promotable}{database}</clone>'
        constraints += _WITH_PRIMARY
    if layout.attribute:
        agent = 'class="ocf" provider="pacemaker" type="attribute"'
        values = {"name": "storage_ok", "active_value": "true", "inactive_value": "false"}
        storage = _primitive("storage", agent, values, 'interval="10s"')
        resources += f'<clone id="storage-clone">{storage}</clone>'
        constraints += _WITH_STORAGE
    if layout.nginx:
        # The agent's monitor is expensive, and the judge has a client of its own.
        resources += NGINX.resources(plan).replace('interval="10s"', _SLOW_MONITOR)
        constraints += _WITH_WEB
    if layout.databases:
        resources += REDIS.resources(plan) + MARIADB.resources(plan)
        constraints += REDIS.constraints()
        cib = unthrottled(cib)
    if layout.preferred:
        number, score = layout.preferred
        constraints += preference("web", f"{layout.prefix}{number}", score)
    if layout.guest:
        connection = {"remote-node": GUEST, "remote-addr": four(GUEST, 0)}
        resources += _primitive("vm", _DUMMY, {}, _SLOW_MONITOR, meta=connection)
        resources += _primitive("in-guest", _DUMMY, {}, _SLOW_MONITOR)
        constraints += _banned("in-guest", "#uname", "ne", GUEST)
        if layout.unfencing:
            # Pacemaker fences a guest without a device, but needs one to unfence it.
            resources += _fence_device(GUEST)
    if layout.remote:
        resources += _remote_node()
        constraints += f'<rsc_location id="prefers" rsc="at-remote" node="{REMOTE}" score="500"/>'
    cib = cib.replace("</resources>", f"{resources}</resources>")
    if layout.remotes:
        for name in re.findall(r'<(?:group|clone) id="([^"]+)"', cib):
            constraints += _banned(name, "#kind", "ne", "cluster")
        # A clone would otherwise have stopped instances for the remote nodes.
        cib = re.sub(r'<clone id="([^"]+)">', lambda tag: tag[0] + _clone_max(tag[1], layout), cib)
    if layout.unfencing:
        cib = re.sub(r'<primitive id="([^"]+)" class="stonith"[^>]*>', _providing_unfencing, cib)
    return cib.replace("</constraints>", f"{constraints}</constraints>")


def _remote_node() -> str:
    agent = 'class="ocf" provider="pacemaker" type="remote"'
    connection = _primitive(REMOTE, agent, {"server": four(REMOTE, 0)}, 'interval="30s"')
    # Without the recommended timeouts, each run would also repair those.
    timeouts = "".join(
        f'<op id="{REMOTE}-{task}" name="{task}" interval="0s" timeout="60s"/>'
        for task in ("start", "stop", "migrate_to", "migrate_from")
    )
    return (
        connection.replace("<operations>", f"<operations>{timeouts}")
        + _fence_device(REMOTE)
        + _primitive("at-remote", _DUMMY, {}, _SLOW_MONITOR)
    )


def _fence_device(target: str) -> str:
    agent = 'class="stonith" type="fence_lab"'
    return _primitive(f"fence-{target}", agent, {"pcmk_host_list": target}, _SLOW_MONITOR)


def _banned(resource: str, attribute: str, operation: str, value: str) -> str:
    name = f"{resource}-ban"
    return (
        f'<rsc_location id="{name}" rsc="{resource}" resource-discovery="never">'
        f'<rule id="{name}-rule" score="-INFINITY"><expression id="{name}-test"'
        f' attribute="{attribute}" operation="{operation}" value="{value}"/></rule></rsc_location>'
    )


def _clone_max(clone: str, layout: Layout) -> str:
    return pairs("meta_attributes", f"{clone}-size", {"clone-max": layout.nodes})


def _providing_unfencing(tag: re.Match[str]) -> str:
    return tag[0] + pairs("meta_attributes", tag[1], {"provides": "unfencing"})


def _primitive(
    name: str,
    agent: str,
    values: dict[str, str],
    *monitors: str,
    meta: dict[str, str] | None = None,
) -> str:
    operations = "".join(
        f'<op id="{name}-monitor-{number}" name="monitor" timeout="20s" {monitor}/>'
        for number, monitor in enumerate(monitors)
    )
    parameters = pairs("instance_attributes", name, values) + pairs(
        "meta_attributes", name, meta or {}
    )
    return f'<primitive id="{name}" {agent}>{parameters}<operations>{operations}</operations></primitive>'
