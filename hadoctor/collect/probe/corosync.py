"""Queries the corosync daemon with its tools. They can hang if the daemon is busy, so each has a
time limit."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import command_failure, error_line, run_checked
from hadoctor.collect.probe.counters import counter_increases, sample_twice
from hadoctor.collect.probe.declarations import BundledCommand, Probe
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring, RingAddress, RingAddresses
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState, Voter

IGNORED_PREFIXES = (
    "internal_configuration.",
    "runtime.services.",
    "runtime.connections.",
    "stats.",
)
"""The keys of the cmap that are left out of the fact `RunningMap`."""
SECRET_KEYS = ("totem.key",)
_LINE = re.compile(r"(\S+) \(\w+\) = ?(.*)")
_KNET = re.compile(r"stats\.knet\.node(\d+)\.link(\d+)\.(\w+)")
_VOTER = re.compile(r" *(\d+) +(\d+)(?: +([AVMNWR,]+)(?= ))?(?: .*)?")
"""A member in the output of corosync-quorumtool: its node ID, its votes, and the flags of the quorum
device, if there is one."""
_MEMBERS_HEADING = "Membership information"
_RING = re.compile(r"(?:LINK|RING) ID (\d+)\b")
_PROBLEMS = re.compile(r"problem counter .* to \[(\d+) of")
CFGTOOL_STATUS = ("corosync-cfgtool", "-s")
PING_INTERVAL = 0.8
"""Seconds between two pings of knet with corosync's default timeouts."""
LOOPBACK_MTU = 65535
"""The MTU that knet reports for a node's link to itself."""
STATISTICS = ("corosync-cmapctl", "-m", "stats", "stats.knet.node", "stats.srp.")
"""One command for both the link and the ring statistics, as a connection costs corosync more than the query
does."""


def running_map(world: World) -> RunningMap | Unknown:
    """Returns the keys and values in the running daemon's cmap."""
    result = run_checked(world, "corosync-cmapctl")
    if isinstance(result, Unknown):
        return result
    cmap = read_map(result.out)
    # A running daemon always has keys.
    return cmap if cmap.keys else Unknown("unexpected output of corosync-cmapctl")


def read_map(text: str) -> RunningMap:
    """Reads the output of corosync-cmapctl, with secrets masked."""
    return RunningMap(
        {
            key: "*" * 8 if key in SECRET_KEYS else value
            for key, value in _cmap_entries(text)
            if not key.startswith(IGNORED_PREFIXES)
        }
    )


def _cmap_entries(text: str) -> Iterator[tuple[str, str]]:
    """Yields the key and value of each line of the form `key (type) = value`."""
    for line in text.splitlines():
        match = _LINE.fullmatch(line)
        if match:
            yield match[1], match[2]


def quorum_state(world: World) -> QuorumState | Unknown:
    # A node without quorum gives exit code 2.
    result = run_checked(world, "corosync-quorumtool", "-s", "-i", exit_codes=(0, 2))
    if isinstance(result, Unknown):
        return result
    state = read_quorum(result.out)
    return state or Unknown("corosync-quorumtool -s -i: " + (result.err.strip() or "no answer"))


def read_quorum(text: str) -> QuorumState | None:
    values = _colon_fields(text.partition(_MEMBERS_HEADING)[0])
    if "Quorate" not in values:
        return None
    needed, _, remark = values.get("Quorum", "").partition(" ")
    return QuorumState(
        quorate=values["Quorate"] == "Yes",
        provider=values.get("Quorum provider", ""),
        nodeid=parse_unsigned(values.get("Node ID")),
        ring=values.get("Ring ID", ""),
        expected=parse_unsigned(values.get("Expected votes")),
        highest=parse_unsigned(values.get("Highest expected")),
        total=parse_unsigned(values.get("Total votes")),
        quorum=parse_unsigned(needed),
        blocked="blocked" in remark,
        flags=tuple(values.get("Flags", "").split()),
        voters=read_voters(text),
    )


def read_voters(text: str) -> tuple[Voter, ...]:
    rows = map(_VOTER.fullmatch, text.partition(_MEMBERS_HEADING)[2].splitlines())
    return tuple(
        Voter(parse_unsigned(row[1]), parse_unsigned(row[2]), row[3] or "") for row in rows if row
    )


def _colon_fields(text: str) -> dict[str, str]:
    pairs = (line.partition(":")[::2] for line in text.splitlines() if ":" in line)
    return {name.strip(): value.strip() for name, value in pairs}


def knet_links(world: World) -> KnetLinks | Unknown:
    """Returns the state of each knet link. It reads the counters twice, to find the current latency and
    links that work in one direction only."""
    before, after, _ = sample_twice(world, lambda: link_states(best_effort(world)))
    if isinstance(before, Unknown) or isinstance(after, Unknown):
        return after
    earlier = {(link.nodeid, link.link): link for link in before.links}
    # A link that is down gets time for another ping, which `_is_one_way` needs to see.
    if not all(link.connected for link in after.links):
        world.pause(PING_INTERVAL)
        later = link_states(best_effort(world))
        after = after if isinstance(later, Unknown) else later
    return KnetLinks(
        tuple(
            link._replace(
                latency_now=latency_between(earlier[link.nodeid, link.link], link),
                one_way=_is_one_way(earlier[link.nodeid, link.link], link),
            )
            if (link.nodeid, link.link) in earlier
            else link
            for link in after.links
        )
    )


def _is_one_way(before: LinkState, after: LinkState) -> bool:
    """Returns whether the peer's pings arrive on a link that is down, while our pings get no answer."""
    return (
        not after.connected
        and after.pings_received > before.pings_received
        and after.pongs == before.pongs
    )


WITHOUT_KNET = Unknown("no knet statistics: corosync uses another transport")


def link_states(world: World) -> KnetLinks | Unknown:
    result = run_checked(world, *STATISTICS)
    if isinstance(result, Unknown):
        is_corosync_2 = result.kind is Missing.NOT_SUPPORTED
        return (
            result._replace(why="corosync 2 has no statistics of single links")
            if is_corosync_2
            else result
        )
    return read_links(result.out) or WITHOUT_KNET


def latency_between(before: LinkState, after: LinkState) -> int:
    """Returns the mean latency between two readings of a link, in microseconds, or 0 if it is unknown.

    knet only reports a running average. Until it has its maximum number of samples, that is the mean of all
    round trips, so the new ones follow from the difference of the totals. From then on, each round trip
    moves the average by 1/samples of its distance from it, which the second formula reverses."""
    count = after.pongs - before.pongs
    if count <= 0 or after.samples <= 0:
        return 0
    if after.samples == before.samples + count:
        total = after.latency * after.samples - before.latency * before.samples
        return max(0, total // count)
    if after.samples == before.samples:
        return max(0, before.latency + (after.latency - before.latency) * after.samples // count)
    return 0


def read_links(text: str) -> KnetLinks | None:
    counters: dict[tuple[int, int], dict[str, int]] = {}
    for key, value in _cmap_entries(text):
        match = _KNET.fullmatch(key)
        if match:
            counters.setdefault((int(match[1]), int(match[2])), {})[match[3]] = parse_unsigned(
                value
            )
    if not counters:
        return None
    states = [
        LinkState(
            nodeid=node,
            link=link,
            connected=bool(keys.get("connected")),
            enabled=bool(keys.get("enabled", 1)),
            mtu=keys.get("mtu", 0),
            ups=keys.get("up_count", 0),
            downs=keys.get("down_count", 0),
            latency=keys.get("latency_ave", 0),
            latency_max=keys.get("latency_max", 0),
            pings=keys.get("tx_ping_packets", 0),
            pongs=keys.get("rx_pong_packets", 0),
            samples=keys.get("latency_samples", 0),
            pings_received=keys.get("rx_ping_packets", 0),
        )
        for (node, link), keys in sorted(counters.items())
        if keys.get("mtu") != LOOPBACK_MTU
    ]
    return KnetLinks(tuple(states))


def ring_counters(world: World) -> Ring | Unknown:
    """Returns totem's counters, with the number of retransmissions between two readings."""
    before, after, seconds = sample_twice(world, lambda: _sample_ring(best_effort(world)))
    if isinstance(before, Unknown) or isinstance(after, Unknown):
        return after
    # `counter_increases` handles a reset of the counter. It takes counters by name, and this single one
    # needs none.
    increase = counter_increases({"": before.retransmitted}, {"": after.retransmitted})
    return after._replace(recently_retransmitted=increase[""], seconds=seconds)


def _sample_ring(world: World) -> Ring | Unknown:
    output = query_statistics(world)
    return output if isinstance(output, Unknown) else read_ring(output)


def query_statistics(world: World) -> str | Unknown:
    """Returns the output with the statistics of totem, and of knet's links if there are any."""
    result = run_checked(world, *STATISTICS)
    if isinstance(result, Unknown) and result.kind is Missing.NOT_SUPPORTED:
        # Corosync 2 stores them in the map itself.
        result = run_checked(world, "corosync-cmapctl", "runtime.totem.pg.mrp.srp.")
    if isinstance(result, Unknown):
        return result
    return result.out if ".srp." in result.out else Unknown("corosync has no totem counters")


def read_ring(text: str) -> Ring:
    values = {
        key.rpartition(".")[2]: parse_unsigned(value)
        for key, value in _cmap_entries(text)
        if ".srp." in key
    }
    return Ring(
        values.get("continuous_gather", 0),
        bool(values.get("firewall_enabled_or_nic_failure")),
        values.get("operational_token_lost", 0),
        values.get("mcast_retx", 0),
        token_age=values.get("time_since_token_last_received", 0),
    )


def ring_addresses(world: World) -> RingAddresses | Unknown:
    # Corosync 2 exits with 1 if a ring is faulty.
    result = run_checked(world, *CFGTOOL_STATUS, exit_codes=(0, 1))
    if isinstance(result, Unknown):
        return result
    status = read_addresses(result.out)
    if not result.ok and not any(link.faulty for link in status.links):
        return command_failure(world, CFGTOOL_STATUS, error_line(result))
    return status if any(status) else Unknown("unexpected output of corosync-cfgtool")


def read_addresses(text: str) -> RingAddresses:
    entries: list[RingAddress] = []
    for line in text.splitlines():
        match = _RING.match(line)
        name, _, value = line.partition("=")
        if match:
            entries.append(RingAddress(int(match[1]), ""))
        elif entries and name.strip() in ("addr", "id"):
            entries[-1] = entries[-1]._replace(address=value.strip())
        elif entries and name.strip() == "status":
            problems = _PROBLEMS.search(value)
            entries[-1] = entries[-1]._replace(
                faulty="FAULTY" in value, problems=parse_unsigned(problems[1]) if problems else 0
            )
    return RingAddresses(tuple(entries))


def qdevice_state(world: World) -> QdeviceState | Unknown:
    result = run_checked(world, "corosync-qdevice-tool", "-s")
    if isinstance(result, Unknown):
        return result
    state = read_qdevice(result.out)
    return state if any(state) else Unknown("unexpected output of corosync-qdevice-tool")


def read_qdevice(text: str) -> QdeviceState:
    values = _colon_fields(text)
    return QdeviceState(
        values.get("Model", ""),
        values.get("State", ""),
        values.get("QNetd host", ""),
        values.get("Algorithm", ""),
    )


READS = (
    r"corosync-cmapctl [\w.]+",
    " ".join(STATISTICS),
    BundledCommand("corosync-cmapctl", ") = "),
    BundledCommand("corosync-cfgtool -s", " ID ", ("crm_corosync_status",)),
    BundledCommand(
        "corosync-quorumtool -s -i",
        "Quorate:",
        ("corosync-quorumtool_-s.*", "Quorum_status", "crm_corosync_status"),
    ),
    BundledCommand(
        "corosync-qdevice-tool -s", "State:", ("Qdevice_status", "pcs_quorum_device_status.*")
    ),
)
"""The commands and files that these probes may read: see `declarations`."""
PROBES = (
    Probe(RunningMap, "corosync's map", running_map, runs_on_bundles=True),
    Probe(QuorumState, "quorum", quorum_state, runs_on_bundles=True),
    Probe(KnetLinks, "links", knet_links, pauses=True, runs_on_bundles=True),
    Probe(Ring, "ring", ring_counters, pauses=True, runs_on_bundles=True),
    Probe(RingAddresses, "addresses of the links", ring_addresses, runs_on_bundles=True),
    Probe(QdeviceState, "quorum device", qdevice_state, runs_on_bundles=True),
)
