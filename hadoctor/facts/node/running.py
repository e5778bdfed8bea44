"""Defines the running configuration of corosync: its map of keys (cmap), from `corosync-cmapctl`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import NOT_COMPARED, STATE, Field, Nature, SymptomTopic, compared
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.network import Sockets
from hadoctor.model.address import parse
from hadoctor.model.clusters import derived_mcastaddr
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync, format_conf
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.option import Option
from hadoctor.model.reload import NODE_PATH, Requires, find_changes
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse as parse_conf

# Corosync 2 stores the members under the name of its ring protocol.
_MEMBER_KEY = re.compile(r"runtime\.(?:totem\.pg\.mrp\.srp\.)?members\.(\d+)\.(\w+)")
_IP = re.compile(r"r\((\d{1,2})\) ip\(([^)\s]+)\)")
_NODE_KEY = re.compile(r"nodelist\.node\.(\d+)\.(\w+)")

FAULTY_RING_KEY = "runtime.totem.pg.mrp.rrp.{}.faulty"
_RING_ADDR_KEY = re.compile(r"nodelist\.node\.(\d+)\.ring(\d)_addr")


class RunningMember(NamedTuple):
    """A node that corosync has seen since it started. `status` is joined or left."""

    nodeid: int
    status: str
    address: str
    """As corosync prints it: r(0) ip(10.0.0.1) r(1) ip(10.0.1.1)."""
    config_version: int = 0
    joins: int = 0
    """How often it has joined."""

    @property
    def addresses(self) -> dict[int, str]:
        """Returns the member's addresses by link."""
        return {int(link): ip for link, ip in _IP.findall(self.address)}


class RunningNode(NamedTuple):
    """A node in the running nodelist. `nodeid` is 0 if unknown."""

    position: int
    """Its index in the keys `nodelist.node.N`."""
    nodeid: int
    name: str
    """Its name in the nodelist, or its first address if it has no name."""
    votes: int = 1


def _comparable_settings(keys: dict[str, str]) -> dict[str, str]:
    """Returns the keys to compare between nodes: without the daemon's state, and without the keys that it
    fills in for its own node."""
    node_specific = ("nodelist.local_node_pos", "bindnetaddr", "totem.nodeid")
    wanted = ("totem.", "quorum.", "nodelist.", "logging.", "system.", "runtime.config.")
    return {
        key: value
        for key, value in keys.items()
        if key.startswith(wanted) and not key.endswith(node_specific)
    }


@compared(
    "running corosync",
    SymptomTopic.NETWORK | SymptomTopic.DAEMONS,
    keys=Field("{}", convert=_comparable_settings),
)
class RunningMap(NamedTuple):
    """The cmap of the running corosync: its keys with their values as text, without statistics (services,
    clients). Secrets are replaced by asterisks."""

    keys: dict[str, str]

    @property
    def members(self) -> tuple[RunningMember, ...]:
        """Returns the nodes that corosync has seen, sorted by node ID."""
        by_id: dict[int, dict[str, str]] = {}
        for key, value in self.keys.items():
            match = _MEMBER_KEY.fullmatch(key)
            if match:
                by_id.setdefault(int(match[1]), {})[match[2]] = value
        return tuple(
            RunningMember(
                nodeid,
                keys.get("status", ""),
                keys.get("ip", "").strip(),
                parse_unsigned(keys.get("config_version")),
                parse_unsigned(keys.get("join_count")),
            )
            for nodeid, keys in sorted(by_id.items())
        )

    @property
    def member_ids(self) -> frozenset[int]:
        """Returns the IDs of the current members."""
        return frozenset(member.nodeid for member in self.members if member.status == "joined")

    @property
    def nodes(self) -> tuple[RunningNode, ...]:
        """Returns the running nodelist."""
        positions = {int(match[1]) for key in self.keys if (match := _NODE_KEY.fullmatch(key))}
        return tuple(map(self._node, sorted(positions)))

    @property
    def local_node(self) -> RunningNode | None:
        """Returns this node's entry in the running nodelist."""
        position = self.keys.get("nodelist.local_node_pos", "")
        start = f"nodelist.node.{position}."
        match = next((_NODE_KEY.fullmatch(key) for key in self.keys if key.startswith(start)), None)
        return self._node(int(match[1])) if match else None

    def _node(self, position: int) -> RunningNode:
        nodeid, name, address, votes = (
            self.keys.get(f"nodelist.node.{position}.{key}")
            for key in ("nodeid", "name", "ring0_addr", "quorum_votes")
        )
        name = name or address or f"node {'?' if nodeid is None else nodeid}"
        return RunningNode(
            position, parse_unsigned(nodeid), name, 1 if votes is None else parse_unsigned(votes)
        )

    @property
    def local_nodeid(self) -> int:
        """Returns the ID of this node; 0 if unknown."""
        node = self.local_node
        reported = parse_unsigned(self.keys.get("runtime.votequorum.this_node_id"))
        return reported or (node.nodeid if node is not None else 0)

    def member(self, nodeid: int) -> RunningMember | None:
        return next((member for member in self.members if member.nodeid == nodeid), None)

    def name(self, nodeid: int) -> str:
        """Returns the name of a node for messages."""
        return next((node.name for node in self.nodes if node.nodeid == nodeid), f"node {nodeid}")

    def owner(self, address: str) -> RunningNode | None:
        """Returns the node that has this address, as written in the nodelist."""
        positions = {
            match[1]
            for key, value in self.keys.items()
            if value == address and (match := _RING_ADDR_KEY.fullmatch(key))
        }
        return next((node for node in self.nodes if str(node.position) in positions), None)

    @property
    def links(self) -> tuple[int, ...]:
        """Returns the numbers of the links that have addresses in the nodelist."""
        return tuple(
            sorted({int(match[2]) for key in self.keys if (match := _RING_ADDR_KEY.fullmatch(key))})
        )

    def addresses(self, node: RunningNode) -> dict[int, str]:
        """Returns the addresses of a node by link, as written in the nodelist."""
        # corosync supports at most eight links.
        keys = {link: f"nodelist.node.{node.position}.ring{link}_addr" for link in range(8)}
        return {link: self.keys[key] for link, key in keys.items() if key in self.keys}

    @property
    def _is_corosync_2(self) -> bool:
        """Returns whether this is corosync 2, the only release with these keys."""
        return any(key.startswith("runtime.totem.pg.") for key in self.keys)

    @property
    def faulty_by_ring(self) -> dict[int, bool]:
        """Returns, for each ring of corosync 2, whether it is marked as faulty."""
        keys = {ring: FAULTY_RING_KEY.format(ring) for ring in (0, 1)}
        return {ring: self.keys[key] == "1" for ring, key in keys.items() if key in self.keys}

    @property
    def transport(self) -> str:
        return self.keys.get("totem.transport", "udp" if self._is_corosync_2 else "knet")

    @property
    def multicast_address(self) -> str:
        """Returns the multicast address of the first link; empty if the transport uses none."""
        group = self.keys.get("totem.interface.0.mcastaddr", "")
        return group if group and self.transport == "udp" else ""

    @property
    def encrypts(self) -> bool:
        """Returns whether corosync uses its authkey."""
        settings = (self.keys.get(f"totem.{name}") for name in ("crypto_hash", "secauth"))
        return any(setting not in (None, "none", "off") for setting in settings)

    def port(self, link: int) -> int:
        configured = parse_unsigned(self.keys.get(f"totem.interface.{link}.mcastport"))
        # By default, corosync 3 uses one port for each link, and corosync 2 the same port for both rings.
        return configured or DEFAULT_PORT + (0 if self._is_corosync_2 else link)

    def ping_interval(self, link: int) -> float:
        """Returns the seconds between two pings of knet; 0 if unknown."""
        key = f"runtime.config.totem.interface.{link}.knet_ping_interval"
        return parse_unsigned(self.keys.get(key)) / 1000

    def line(self, key: str) -> str:
        """Returns a key with its value, as corosync-cmapctl shows them but without the type."""
        return f"{key} = {self.keys.get(key, '')}"


def parse_unsigned(text: str | None) -> int:
    """Parses an unsigned integer; returns 0 for any other text."""
    return int(text) if text and text.isdecimal() and len(text) < 20 else 0


def own_interfaces(running: RunningMap, interfaces: Interfaces) -> dict[int, Interface]:
    """Returns, for each link, the interface that has corosync's address."""
    member = running.member(running.local_nodeid)
    if member is None:
        return {}
    by_name = {interface.name: interface for interface in interfaces.interfaces}
    by_link = {}
    for link, text in member.addresses.items():
        local = interfaces.find_address(parse(text))
        if local is not None and local.interface in by_name:
            by_link[link] = by_name[local.interface]
    return by_link


class Voter(NamedTuple):
    """A member. `nodeid` 0 is the quorum device."""

    nodeid: int
    votes: int
    device: str = ""
    """The state of the quorum device as this member sees it: A (alive), V (voting), NMW (not master wins)
    and their opposites NA, NV, MW; NR if none is registered. Empty without a quorum device."""

    @property
    def lacks_device_daemon(self) -> bool:
        """Returns whether the quorum device's daemon on a node is missing or does not answer."""
        return self.nodeid != 0 and bool({"NR", "NA"} & set(self.device.split(",")))


@compared(
    "quorum",
    other_fields=NOT_COMPARED,
    provider="provider",
    quorate=STATE,
    expected=Field("expected votes", Nature.STATE),
    total=Field("votes", Nature.STATE),
)
class QuorumState(NamedTuple):
    """The state of votequorum. `expected`, `highest`, `total` and `quorum` count votes."""

    quorate: bool
    provider: str = "corosync_votequorum"
    nodeid: int = 0
    """The ID of this node."""
    ring: str = ""
    """The ring ID, e.g. 1.2f: its leader and a number that increases."""
    expected: int = 0
    highest: int = 0
    """The highest number of votes that was ever expected."""
    total: int = 0
    quorum: int = 0
    """The number of votes needed."""
    blocked: bool = False
    """Whether activity is blocked."""
    flags: tuple[str, ...] = ()
    """2Node, Quorate, WaitForAll, LastManStanding, AutoTieBreaker, AllowDownscale, Qdevice."""
    voters: tuple[Voter, ...] = ()

    def device_votes_for(self, nodeid: int) -> int:
        """Returns the votes that the quorum device gives to a node."""
        # The device is the voter with node ID 0. It counts if it is alive (A) and votes (V).
        flags = (voter.device.split(",") for voter in self.voters if voter.nodeid == nodeid)
        has_device = any({"A", "V"} <= set(own) for own in flags)
        return sum(voter.votes for voter in self.voters if not voter.nodeid and has_device)

    @property
    def missing_node_votes(self) -> int:
        """Returns the number of missing votes of nodes; 0 if all missing votes may belong to a quorum
        device."""
        missing = max(0, self.expected - self.total)
        device = "Qdevice" in self.flags or any(voter.nodeid == 0 for voter in self.voters)
        if not device or any(voter.nodeid == 0 and voter.votes for voter in self.voters):
            return missing
        # A quorum device exists, but is not shown as voting, so some of the missing votes may be its own.
        # The device has one vote, or one less than the nodes. A node is certainly missing only if more votes
        # are missing than the device can have; one of them is then attributed to the device. If no voters are
        # listed, it is unknown whose votes are missing.
        node_votes = sum(voter.votes for voter in self.voters)
        return missing - 1 if node_votes and missing > max(1, node_votes - 1) else 0


class Voters(NamedTuple):
    """The members, which `pvecm nodes` shows without the state of quorum."""

    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> Voters | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Voters(state.voters)


@compared("quorum device", SymptomTopic.NETWORK, state=STATE)
class QdeviceState(NamedTuple):
    """The state of the quorum device's daemon, from `corosync-qdevice-tool -s`."""

    model: str
    """Net, or empty."""
    state: str
    """Connected, Connecting, Disconnected …"""
    host: str = ""
    """The server with its port."""
    algorithm: str = ""

    @property
    def out_of_reach(self) -> bool:
        """Returns whether its server cannot be reached. A connected server may have good reasons not to
        vote."""
        return bool(self.state) and self.state.lower() != "connected"


class QdeviceHealth(NamedTuple):
    """The facts that show whether the quorum device votes: the state of its daemon, and the list of
    members."""

    device: QdeviceState | None
    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> QdeviceHealth | Unknown:
        device, voters = facts.get(QdeviceState), facts.get(Voters)
        if isinstance(voters, Unknown):
            return voters if isinstance(device, Unknown) else QdeviceHealth(device, ())
        return QdeviceHealth(None if isinstance(device, Unknown) else device, voters.voters)


COMPARED_PREFIXES = ("totem.", "nodelist.", "quorum.", "logging.", "system.", "nozzle.")
RUNNING_SOURCE = "the running corosync"
"""The source name of a configuration that was generated from the running cmap."""
SECRET_KEYS = ("totem.key",)
_GENERATED_KEY = re.compile(
    r"totem\.interface\.\d+\.member\..*|totem\.(?:nodeid|config_path)|nodelist\.local_node_pos"
    r"|nodelist\.node\.\d+\.nodeid|quorum\.cancel_wait_for_all"
)
"""Keys that the daemon or a command writes, although the file does not have them."""
_HOST_SPECIFIC_KEY = re.compile(r"totem\.interface\.\d+\.bindnetaddr|totem\.nodeid")
_MULTICAST_KEY = re.compile(r"totem\.interface\.(\d+)\.(mcastport|mcastaddr)")
_ANY_NODE_KEY = re.compile(r"nodelist\.node\.(\d+)\.(.+)")


class Difference(NamedTuple):
    """A key whose running value differs from the file. `running` or `written` is None if that side lacks
    the key."""

    key: str
    running: str | None
    written: str | None
    entry: Entry | None
    """Its place in the file."""
    option: Option | None
    """None for an unknown key."""
    required_action: Requires = Requires.RELOAD
    """The action, such as a reload or a restart, that makes the daemon use the value in the file."""

    @property
    def reloadable(self) -> bool:
        return self.required_action <= Requires.RELOAD

    def __str__(self) -> str:
        if self.running is None:
            return f"{self.key} '{self.written}' is only in the file"
        if self.written is None:
            return f"{self.key} '{self.running}' is no longer in the file"
        return f"{self.key} is '{self.running}', but '{self.written}' in the file"


def differences(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None = None
) -> tuple[Difference, ...]:
    """Returns the differences between the running corosync and its file, each with the action that would
    apply the value in the file."""
    changed = _compare_keys(corosync, running, sockets)
    if not changed:
        return ()
    needs: dict[str, Requires] = {}
    for edit in find_changes(_with_running_values(corosync, changed), corosync):
        # A node may have another position in the file than in the cmap, so its keys cannot be matched. All
        # changes of nodes share one entry, with the strongest action.
        key = NODE_PATH if edit.node else edit.key
        # A change between a name and an address may be the same address, so no more than a reload is asked
        # for.
        needs[key] = max(
            Requires.RELOAD if edit.involves_host_name else edit.required_action,
            needs.get(key, Requires.NOTHING),
        )

    def with_needs(difference: Difference) -> Difference:
        need = needs.get(NODE_PATH if _ANY_NODE_KEY.fullmatch(difference.key) else difference.key)
        if not need and difference.option and not difference.option.reloadable:
            # The change has no effect on the daemon. But a reload may keep the old value of such an option
            # in the cmap, so only a restart removes the difference.
            device = difference.key.startswith("quorum.device.")
            need = Requires.DEVICE_RESTART if device else Requires.ROLLING_RESTART
        return difference._replace(required_action=need or Requires.RELOAD)

    return tuple(map(with_needs, changed))


def running_configuration(
    corosync: Corosync,
    running: RunningMap,
    sockets: Sockets | Unknown,
    quorum: QuorumState | Unknown,
) -> Corosync:
    """Returns the configuration that the daemon runs with. `corosync` is its file, which supplies the
    values that the daemon does not show."""
    changed = _compare_keys(corosync, running, sockets)
    stored = _with_running_values(corosync, changed) if changed else corosync
    if isinstance(quorum, Unknown) or not quorum.flags or not stored.votes.uses_votequorum:
        return stored
    # A reload stores these options in the cmap, but votequorum keeps its old behaviour. The flags of
    # corosync-quorumtool show which values are really in effect.
    votes = stored.votes
    flags = (
        ("wait_for_all", "WaitForAll", votes.wait_for_all),
        ("last_man_standing", "LastManStanding", votes.last_man_standing),
        ("auto_tie_breaker", "AutoTieBreaker", votes.tie_breaking),
        ("allow_downscale", "AllowDownscale", votes.allow_downscale),
    )
    # The options whose stored value is not in effect. The opposite value is the running one.
    unused = tuple(
        Difference(f"quorum.{key}", str(int(not on)), None, None, None)
        for key, flag, on in flags
        if on != (flag in quorum.flags)
    )
    return _with_running_values(stored, unused) if unused else stored


def _with_running_values(corosync: Corosync, changed: tuple[Difference, ...]) -> Corosync:
    """Returns the configuration of the file with the running values of the `changed` keys."""
    keys: dict[str, str | None] = {
        key: _cmap_text(entry) for key, entry in corosync.cmap.entries.items()
    }
    keys.update((difference.key, difference.running) for difference in changed)
    text = format_conf(
        {key: value for key, value in keys.items() if value is not None}, corosync.target
    )
    return Corosync(parse_conf(Source(RUNNING_SOURCE, text), corosync.target), corosync.target)


def _compare_keys(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None
) -> tuple[Difference, ...]:
    keys = running.keys
    if isinstance(sockets, Sockets):
        keys = {**keys, **dict(_listening_ports(corosync, running, sockets))}
    written = {
        key: entry
        for key, entry in corosync.cmap.entries.items()
        if key.startswith(COMPARED_PREFIXES)
    }
    not_stored = corosync.cmap.unstored_paths
    same_nodes = _unordered_nodes(running.keys) == _unordered_nodes(
        {key: _cmap_text(entry) for key, entry in written.items()}
    )
    changed: list[Difference] = []
    for key in sorted(written.keys() | keys.keys()):
        if (
            not key.startswith(COMPARED_PREFIXES)
            or key in SECRET_KEYS
            or _HOST_SPECIFIC_KEY.fullmatch(key)
        ):
            continue
        if same_nodes and _ANY_NODE_KEY.fullmatch(key):
            continue
        entry, value = written.get(key), keys.get(key)
        if entry is None and (_GENERATED_KEY.fullmatch(key) or key in not_stored):
            continue
        text = None if entry is None else _cmap_text(entry)
        if text != value and not _is_link_default(corosync, key, value):
            section, _, name = re.sub(r"\.\d+(?=\.)", "", key).rpartition(".")
            option = entry.option if entry else corosync.schema.option(section, name)
            changed.append(Difference(key, value, text, entry, option))
    return tuple(changed)


def _listening_ports(
    corosync: Corosync, running: RunningMap, sockets: Sockets
) -> Iterator[tuple[str, str]]:
    """Yields the port on which the daemon listens for each link, as a cmap key with its value."""
    member = running.member(running.local_nodeid)
    addresses = member.addresses if member is not None else {}
    for link in corosync.links:
        address = addresses.get(link.number, "")
        ports = {
            socket.port
            for socket in sockets.udp
            if socket.process == "corosync" and socket.address == address
        }
        # A socket can be matched to a link only if no other link has its address. If the configured port is
        # not among corosync's, udp listens on the highest (it also opens the port below). Otherwise the
        # lowest is taken, as udpu also sends from random high ports.
        if ports and link.port and list(addresses.values()).count(address) == 1:
            usual = max(ports) if corosync.transport == "udp" else min(ports)
            port = link.port if link.port in ports else usual
            yield f"totem.interface.{link.number}.mcastport", str(port)


def _is_link_default(corosync: Corosync, key: str, value: str | None) -> bool:
    """Returns whether the daemon would choose this value for a link itself. Some releases store it."""
    match = _MULTICAST_KEY.fullmatch(key)
    link = next((link for link in corosync.links if match and str(link.number) == match[1]), None)
    if match is None or link is None:
        return False
    if match[2] == "mcastport":
        return value == str(link.port or DEFAULT_PORT + link.number)
    if link.mcastaddr or value is None:
        return False
    group = derived_mcastaddr(
        corosync.text("totem.cluster_name") or "", link.number, 6 if ":" in value else 4
    )
    # Any multicast address counts as the default if it is not used, or if the derived one is unknown.
    return corosync.transport != "udp" or bool(link.broadcast) or group in (None, parse(value))


def _cmap_text(entry: Entry) -> str:
    """Returns the value of an entry as corosync-cmapctl prints it."""
    if isinstance(entry.value, int):
        return str(entry.value)
    return entry.value.encode("latin-1", "replace").decode("utf-8", "replace")


def _unordered_nodes(keys: Mapping[str, str]) -> list[tuple[tuple[str, str], ...]]:
    """Returns the keys of each node in a form that does not depend on the order of the nodes."""
    nodes: dict[str, dict[str, str]] = {}
    for key, value in keys.items():
        match = _ANY_NODE_KEY.fullmatch(key)
        if match:
            nodes.setdefault(match[1], {})[match[2]] = value
    return sorted(tuple(sorted(node.items())) for node in nodes.values())
