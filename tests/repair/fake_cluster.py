"""A made-up cluster whose nodes answer queries as the real programs do, without any process.

The nodes are n1, n2 and so on, and a string of digits stands for several of them. For example,
`Cluster("12|3", down="4").on("1", hangs="crm_mon")` has two partitions, a fourth node without daemons,
and a crm_mon on n1 that does not answer. The cluster never reacts by itself: a test changes it."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from hashlib import md5
from typing import NamedTuple

from hadoctor.collect.probe.world import CommandResult, DirectWorld, FileStat, ProcessInfo
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, poll
from hadoctor.repair.on_node.fallback import START_UNIT
from hadoctor.repair.work.actions import CONF, COROSYNC, PACEMAKER
from hadoctor.target import DEFAULT_TARGETS

KEY, OTHER_KEY = bytes(range(256)), bytes(reversed(range(256)))
SYSTEMD = "/run/systemd/system"
ENCRYPTED = "crypto_cipher: aes256, crypto_hash: sha256"
TWO_NODE = "two_node: 1"
QDEVICE = "device {, model: net, votes: 1, net {, host: 10.0.9.9, algorithm: ffsplit, }, }"
_PROCESSES = {PACEMAKER: "pacemakerd"}


def names(digits: str) -> tuple[str, ...]:
    return tuple(f"n{digit}" for digit in digits)


def conf(size: int = 3, quorum="", *, totem=ENCRYPTED, links=1, votes="") -> bytes:
    """Returns a corosync.conf. Commas separate its lines, and `votes` has a digit for each node."""
    lines = ["totem {", "version: 2", "cluster_name: test", totem, "}", "nodelist {"]
    for nodeid, weight in enumerate(votes or "1" * size, 1):
        lines += ["node {", f"name: n{nodeid}", f"nodeid: {nodeid}", f"quorum_votes: {weight}"]
        lines += [*(f"ring{link}_addr: 10.0.{link}.{nodeid}" for link in range(links)), "}"]
    lines += ["}", "quorum {", "provider: corosync_votequorum", quorum, "}", ""]
    return "\n".join(lines).replace(", ", "\n").encode()


class Resource(NamedTuple):
    id: str
    on: str = "1"
    agent: str = "ocf:heartbeat:Dummy"
    promoted: str | None = None
    """None unless it is promotable."""
    clone: bool = False
    parameters: Mapping[str, str] = {}
    flags: Mapping[str, str] = {}
    """Its attributes in the XML of crm_mon, such as blocked and managed."""
    on_fail: str = ""
    """If set, it has a monitor with that setting."""

    @property
    def is_cloned(self) -> bool:
        return self.clone or self.promoted is not None


APP = Resource("app")
DATABASE = Resource("db", "12", "ocf:heartbeat:pgsql", promoted="1")
POWER = Resource("power", "2", "stonith:fence_dummy", parameters={"pcmk_host_list": "n1 n2 n3"})


@dataclass
class Node(DirectWorld):
    """A node, which is also the `World` that reads it."""

    cluster: Cluster = field(repr=False)
    nodeid: int
    uname: str
    """Its name in Pacemaker."""
    side: int
    """The nodes on one side of a split are one partition."""
    daemons: str
    files: dict[str, bytes | None]
    loaded: bytes
    """The corosync.conf that its corosync runs with."""
    reachable: bool = True
    hangs: str = ""
    """The programs that do not answer."""
    answers: dict[str, str] = field(default_factory=dict)
    """The output of further commands. Any other command fails."""
    dead_links: tuple[int, ...] = ()
    device: str = "A,V,NMW"
    disks: str = ""
    attributes: dict[str, str] = field(default_factory=dict)
    """Its transient attributes."""
    permanent: dict[str, str] = field(default_factory=dict)
    """Its attributes in the configuration."""
    flags: str = ""
    """What crm_mon says about it: unclean, pending, shutdown or maintenance."""
    epoch: int = 1
    unreadable: tuple[str, ...] = ()
    written: dict[str, float] = field(default_factory=dict)
    """When these files were written."""
    links: dict[str, str] = field(default_factory=dict)
    root = True

    def runs(self, daemon: str) -> bool:
        return daemon in self.daemons.split()

    @property
    def members(self) -> list[Node]:
        nodes = self.cluster.nodes.values()
        return [node for node in nodes if node.side == self.side and node.runs(COROSYNC)]

    def now(self) -> float:
        return 1000.0

    def read(self, path: str, size: int = 0) -> bytes | Unknown:
        if path in self.unreadable:
            return Unknown(f"{path}: permission denied", Missing.NO_PERMISSION)
        data = self.files.get(path)
        return Unknown(f"{path} does not exist", Missing.NO_FILE) if data is None else data

    tail = read

    def content(self, path: str) -> Iterator[bytes]:
        yield self.files[path]

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        if folder in self.unreadable:
            return Unknown(f"{folder}: permission denied", Missing.NO_PERMISSION)
        parts = (path.rpartition("/") for path, data in self.files.items() if data is not None)
        return tuple(name for parent, _, name in parts if parent == folder) or Unknown(
            f"{folder} does not exist", Missing.NO_FILE
        )

    def stat(self, path: str) -> FileStat | Unknown:
        data = self.read(path)
        state = FileStat("file", 0o644, "root", "root", 1, self.written.get(path, 0))
        return data if isinstance(data, Unknown) else state

    def real(self, path: str) -> str:
        return self.links.get(path, path)

    def measure(self, kind: type) -> Unknown:
        return Unknown("not measured")

    def processes(self, wanted) -> tuple[ProcessInfo, ...] | Unknown:
        if not self.reachable:
            return Unknown("no route to host")
        titles = [(_PROCESSES.get(daemon, daemon),) for daemon in self.daemons.split()]
        titles += [("sbd", "watcher:", disk) for disk in self.disks.split()]
        started = self.now() - self.cluster.uptime
        found = (ProcessInfo(title[0][:15], 1, title, started=started) for title in titles)
        return tuple(process for process in found if process.name in wanted)

    def run(self, *command: str, limit: float = 0) -> CommandResult | Unknown:
        if command[0] in self.hangs.split():
            return Unknown(f"{command[0]} timed out")
        out = self.answers.get(" ".join(command), self._output(command))
        return CommandResult(1, "", "failed") if out is None else CommandResult(0, out, "")

    def _output(self, command: tuple[str, ...]) -> str | None:
        if command[:2] == ("systemctl", "show") and "InvocationID" in command[3]:
            return "\n".join(f"Id={unit}\n" for unit in command[4:])
        if command == ("systemctl", "is-active", START_UNIT):
            return "inactive"
        programs = {"ip -j": _addresses}
        if self.runs(COROSYNC):
            programs |= {"corosync-quorumtool -s": _quorum, "corosync-cmapctl": _cmap}
            programs["corosync-cmapctl -m"] = _link_statistics
        if self.runs(PACEMAKER):
            programs |= {"crm_mon -1": _crm_mon, "cibadmin --query": _cib}
            programs["crmadmin --status"] = lambda node: node.cluster.controller
        program = programs.get(" ".join(command[:2]))
        return program(self) if program else None


class Cluster:
    """`partitions` are separated by bars. `settings` are the arguments of `conf`."""

    def __init__(self, partitions="123", *, down="", daemons="corosync pacemaker", **settings):
        sides = {digit: side for side, part in enumerate(partitions.split("|")) for digit in part}
        self.conf = conf(len(sides) + len(down), **settings)
        self.nodes: dict[str, Node] = {}
        for digit in sorted([*sides, *down]):
            files = {CONF: self.conf, AUTHKEY: KEY, SYSTEMD: b""}
            running = daemons if digit in sides else ""
            self.nodes[f"n{digit}"] = Node(
                self, int(digit), f"n{digit}", sides.get(digit, 0), running, files, self.conf
            )
        self.resources: tuple[Resource, ...] = ()
        self.constraints = ""
        self.properties: dict[str, str] = {}
        self.tickets: tuple[str, ...] = ()
        self.failures: tuple[tuple[str, str, str], ...] = ()  # resource, task and node
        self.has_dc, self.controller, self.uptime = True, "S_IDLE", 500.0

    def on(self, digits: str, **changes) -> Cluster:
        """Changes fields of these nodes. A dictionary is merged, and `also` adds daemons."""
        also = changes.pop("also", "")
        for name in names(digits):
            _update(self.nodes[name], changes)
            self.nodes[name].daemons += f" {also}"
        return self

    def having(self, **changes) -> Cluster:
        _update(self, changes)
        return self

    def running(self, *resources: Resource) -> Cluster:
        """Sets the resources. The agent of a promotable one offers each instance for promotion."""
        self.resources = resources
        for resource in resources:
            if resource.promoted is not None:
                self.on(resource.on, attributes={f"master-{resource.id}": "50"})
                self.on(resource.promoted, attributes={f"master-{resource.id}": "100"})
        return self

    @property
    def access(self) -> NodeAccess:
        routes, targets = dict.fromkeys(self.nodes), dict.fromkeys(self.nodes, DEFAULT_TARGETS)
        return NodeAccess(self.nodes.__getitem__, routes, targets)

    @property
    def status(self) -> ClusterStatus:
        return poll(self.access, self.nodes)

    @property
    def gate(self) -> Gate:
        return Gate(self.access, self.nodes)


def corosync_only(partitions="123", **settings) -> Cluster:
    """Returns a cluster without Pacemaker, for which the gate needs no scheduler."""
    return Cluster(partitions, daemons=COROSYNC, **settings)


def _update(target: object, changes: Mapping[str, object]) -> None:
    for name, value in changes.items():
        old = getattr(target, name)
        setattr(target, name, old | value if isinstance(old, dict) else value)


# The output of corosync's tools.


@cache
def _settings(text: bytes) -> dict[str, str]:
    return {
        key: entry.text for key, entry in parse_conf(text, DEFAULT_TARGETS).cmap.entries.items()
    }


def _cmap(node: Node) -> str:
    return "\n".join(f"{key} (str) = {value}" for key, value in _settings(node.loaded).items())


def _links(node: Node) -> list[int]:
    return [link for link in range(8) if f"ring{link}_addr".encode() in node.loaded]


def _addresses(node: Node) -> str:
    def interface(link: int) -> dict[str, object]:
        address = {"family": "inet", "local": f"10.0.{link}.{node.nodeid}", "prefixlen": 24}
        return {
            "ifindex": link + 2,
            "ifname": f"eth{link}",
            "flags": ["UP", "LOWER_UP"],
            "addr_info": [address],
        }

    return json.dumps([interface(link) for link in _links(node)])


def _link_statistics(node: Node) -> str:
    if _settings(node.loaded).get("totem.transport", "knet") != "knet":
        return ""
    members = {member.nodeid for member in node.members}
    return "\n".join(
        f"stats.knet.node{peer.nodeid}.link{link}.connected (u8) = "
        + str(int(peer.nodeid in members and link not in node.dead_links + peer.dead_links))
        for peer in node.cluster.nodes.values()
        for link in _links(node)
        if peer is not node
    )


def _quorum(node: Node) -> str:
    """Counts as votequorum(5) describes it: more than half of the expected votes, or one with two_node."""
    settings = _settings(node.loaded)
    votes = [int(value) for key, value in settings.items() if key.endswith(".quorum_votes")]
    votes = votes or [1] * len(node.cluster.nodes)
    device = int(settings.get("quorum.device.votes", 0))
    two_node = settings.get("quorum.two_node") == "1"
    waits = settings.get("quorum.wait_for_all", str(int(two_node))) == "1"
    needed = 1 if two_node else (sum(votes) + device) // 2 + 1
    total = sum(votes[member.nodeid - 1] for member in node.members)
    total += device if node.device.startswith("A,V") else 0
    flags = {"2Node": two_node, "WaitForAll": waits, "Qdevice": device}
    flags["LastManStanding"] = "quorum.last_man_standing" in settings
    flags["AutoTieBreaker"] = "quorum.auto_tie_breaker" in settings
    rows = [
        f"{member.nodeid} {votes[member.nodeid - 1]} {member.device if device else ''} {member.uname}"
        for member in node.members
    ]
    return "\n".join(
        [
            f"Node ID: {node.nodeid}",
            f"Ring ID: {node.members[0].nodeid}.5",
            f"Quorate: {'Yes' if total >= needed else 'No'}",
            f"Expected votes: {sum(votes) + device}",
            f"Total votes: {total}",
            f"Quorum: {needed}",
            f"Flags: {' '.join(flag for flag, is_set in flags.items() if is_set)}",
            "Membership information",
            *rows,
            f"0 {device} Qdevice" if device else "",
        ]
    )


# The output of Pacemaker's tools.


def _tag(tag: str, /, *children: str, **attributes: object) -> str:
    pairs = "".join(f' {name}="{value}"' for name, value in attributes.items())
    return f"<{tag}{pairs}>{''.join(children)}</{tag}>"


def nvset(tag: str, id_: str, values: Mapping[str, str]) -> str:
    pairs = (_tag("nvpair", id=f"{id_}-{name}", name=name, value=values[name]) for name in values)
    return _tag(tag, *pairs, id=id_)


def _online(node: Node) -> list[int]:
    return [member.nodeid for member in node.members if member.runs(PACEMAKER)] or [node.nodeid]


def _is_quorate(node: Node) -> bool:
    return node.runs(COROSYNC) and "Quorate: Yes" in _quorum(node)


def _properties(cluster: Cluster) -> dict[str, str]:
    has_device = any(resource.agent.startswith("stonith") for resource in cluster.resources)
    return {"stonith-enabled": str(has_device).lower()} | cluster.properties


def _crm_mon(node: Node) -> str:
    cluster, online = node.cluster, _online(node)
    dc = _tag(
        "current_dc",
        present=str(cluster.has_dc).lower(),
        name=cluster.nodes[f"n{online[0]}"].uname,
        with_quorum=str(_is_quorate(node)).lower(),
    )
    nodes, attributes = [], []
    for peer in cluster.nodes.values():
        flags = dict.fromkeys(peer.flags.split(), "true")
        flags["online"] = str(peer.nodeid in online).lower()
        flags["standby"] = str(peer.attributes.get("standby") == "on").lower()
        nodes.append(_tag("node", name=peer.uname, id=peer.nodeid, **flags))
        pairs = (_tag("attribute", name=key, value=value) for key, value in peer.attributes.items())
        attributes.append(_tag("node", *pairs, name=peer.uname))
    failures = (
        _tag("failure", op_key=f"{resource}_{task}_0", task=task, node=name, exitcode=1)
        for resource, task, name in cluster.failures
    )
    return _tag(
        "pacemaker-result",
        _tag("summary", dc, _tag("cluster_options", **_properties(cluster))),
        _tag("nodes", *nodes),
        _tag("resources", *(_resource_state(cluster, item) for item in cluster.resources)),
        _tag("node_attributes", *attributes),
        _tag("failures", *failures),
    )


def _resource_state(cluster: Cluster, resource: Resource) -> str:
    def instance(role: str, *nodes: str) -> str:
        places = (_tag("node", name=cluster.nodes[name].uname) for name in nodes)
        known = {"id": resource.id, "resource_agent": resource.agent, "role": role}
        return _tag("resource", *places, **known, **resource.flags)

    def role(digit: str) -> str:
        if resource.promoted is None:
            return "Started"
        return "Promoted" if digit in resource.promoted else "Unpromoted"

    instances = [instance(role(digit), f"n{digit}") for digit in resource.on]
    states = "".join(instances) or instance("Stopped")
    return _tag("clone", states, id=f"{resource.id}-clone") if resource.is_cloned else states


def _agent(resource: Resource) -> dict[str, str]:
    parts = resource.agent.split(":")
    keys = ("class", "provider", "type") if len(parts) == 3 else ("class", "type")
    return dict(zip(keys, parts, strict=True))


def _definition(resource: Resource) -> str:
    parameters = nvset("instance_attributes", f"{resource.id}-parameters", resource.parameters)
    monitor = {"id": f"{resource.id}-monitor", "name": "monitor", "interval": "10s"}
    if resource.on_fail:
        parameters += _tag("operations", _tag("op", **monitor, **{"on-fail": resource.on_fail}))
    primitive = _tag("primitive", parameters, id=resource.id, **_agent(resource))
    if not resource.is_cloned:
        return primitive
    promotable = {"promotable": str(resource.promoted is not None).lower()}
    meta = nvset("meta_attributes", f"{resource.id}-meta", promotable)
    return _tag("clone", meta, primitive, id=f"{resource.id}-clone")


def _node_definition(node: Node) -> str:
    attributes = nvset("instance_attributes", f"node-{node.nodeid}", node.permanent)
    return _tag("node", attributes, id=node.nodeid, uname=node.uname)


def _history(node: Node) -> Iterator[str]:
    """Yields the last operation of each resource, so that the scheduler finds nothing left to do."""
    for resource in node.cluster.resources:
        task, code = ("start", 0) if str(node.nodeid) in resource.on else ("monitor", 7)
        if str(node.nodeid) in (resource.promoted or ""):
            task = "promote"
        pairs = "".join(f' {name}="{value}"' for name, value in sorted(resource.parameters.items()))
        key = f"1:1:{code}:00000000-0000-0000-0000-000000000000"
        result = {"call-id": 1, "rc-code": code, "op-status": 0, "interval": 0}
        result |= {"transition-key": key, "transition-magic": f"0:{code};{key}"}
        result["op-digest"] = md5(f" <parameters{pairs}/>\n".encode()).hexdigest()
        operation = _tag(
            "lrm_rsc_op",
            id=f"{resource.id}_last_0",
            operation_key=f"{resource.id}_{task}_0",
            operation=task,
            **result,
        )
        if (resource.id, "start", node.uname) in node.cluster.failures:
            operation += _failed_start(resource, result)
        yield _tag("lrm_resource", operation, id=resource.id, **_agent(resource))


def _failed_start(resource: Resource, last: Mapping[str, object]) -> str:
    """Returns the entry of an earlier start. Where the resource does not run, its error is a hard one."""
    key, code = "1:0:0:00000000-0000-0000-0000-000000000000", 5 if last["rc-code"] else 1
    result = {**last, "call-id": 0, "rc-code": code, "transition-key": key}
    result["transition-magic"] = f"0:{code};{key}"
    id_, operation_key = f"{resource.id}_last_failure_0", f"{resource.id}_start_0"
    return _tag("lrm_rsc_op", id=id_, operation_key=operation_key, operation="start", **result)


def _node_state(node: Node, *, online: bool) -> str:
    id_ = node.nodeid
    if not online:
        expected = "member" if "unclean" in node.flags else "down"
        state = {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": expected}
        return _tag("node_state", id=id_, uname=node.uname, **state)
    attributes = nvset("instance_attributes", f"status-{id_}", node.attributes)
    return _tag(
        "node_state",
        _tag("transient_attributes", attributes, id=id_),
        _tag("lrm", _tag("lrm_resources", *_history(node)), id=id_),
        id=id_,
        uname=node.uname,
        in_ccm="true",
        crmd="online",
        join="member",
        expected="member",
    )


def _cib(node: Node) -> str:
    cluster, online = node.cluster, _online(node)
    peers = cluster.nodes.values()
    configuration = _tag(
        "configuration",
        _tag("crm_config", nvset("cluster_property_set", "options", _properties(cluster))),
        _tag("nodes", *map(_node_definition, peers)),
        _tag("resources", *map(_definition, cluster.resources)),
        _tag("constraints", cluster.constraints),
        _tag("rsc_defaults", nvset("meta_attributes", "defaults", {"resource-stickiness": "1"})),
    )
    tickets = (_tag("ticket_state", id=ticket, granted="true") for ticket in cluster.tickets)
    states = (_node_state(peer, online=peer.nodeid in online) for peer in peers)
    return _tag(
        "cib",
        configuration,
        _tag("status", *states, _tag("tickets", *tickets)),
        **{"validate-with": "pacemaker-3.0", "crm_feature_set": "3.1.0", "dc-uuid": online[0]},
        epoch=node.epoch,
        admin_epoch=0,
        num_updates=0,
        **{"have-quorum": int(_is_quorate(node))},
    )
