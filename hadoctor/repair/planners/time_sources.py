"""Gives chronyd the time sources with which the other nodes are synchronised. The clock does not jump."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.clock.steps import CHRONY_FOLDERS, files_in
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.time_sync import Clock, Synchronization
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.distributions import CHRONY_FILES
from hadoctor.phrase import listed
from hadoctor.repair.planners.clock import NO_STEP, SLEW_RISK
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.planners.sound_peers import Peer, SoundPeers
from hadoctor.repair.planners.systemd import and_reload
from hadoctor.repair.step import (
    FINDS_TIME,
    NO_EVENT,
    NO_OP,
    Run,
    WriteFile,
)

_SOURCE_FOLDER = "/etc/chrony/sources.d"
_SOURCE_LINE = re.compile(r"(?mi)^[ \t]*(server|pool)[ \t]+(\S+)([^\n]*)")
_PLAIN_SOURCE = re.compile(r"\w[\w.:%-]*(?: [\w.-]+)*", re.ASCII)
_STEPS_AT_START = re.compile(r"(?mi)^[ \t]*initstepslew\b")
_SERVES_OWN_CLOCK = tuple(re.compile(rf"(?mi)^[ \t]*{word}\b") for word in ("local", "allow"))
_TOLERATED_OFFSET = 0.5
_TAG = "# hadoctor:"
_AWAIT_SOURCE = Run(
    ("chronyc", "waitsync", "40", "0", "0", "1"), NO_EVENT, NO_OP, limit=60.0, undo_is_harmless=True
)
"""Fails unless chronyd selects a source within 40 s. The rules do not judge a daemon at its start."""


class _Source(NamedTuple):
    directive: str
    host: str
    options: tuple[str, ...] = ()
    """Its options except iburst, which only speeds up the start."""

    def __str__(self) -> str:
        return " ".join((self.directive, self.host, "iburst", *self.options))


@repairs("TIM007")
def set_sources_online(context: Context, clock: Clock) -> Repairs:
    if clock.state is not None and clock.state.offline:
        online = Run(
            ("chronyc", "online"), FINDS_TIME, ("chronyc", "offline"), undo_is_harmless=True
        )
        burst = Run(("chronyc", "burst", "4/8"), FINDS_TIME, NO_OP, undo_is_harmless=True)
        yield context.repair(
            "set chronyd's time sources online",
            NO_STEP,
            online,
            burst,
            _AWAIT_SOURCE,
            risk=SLEW_RISK,
            needs_terminal=True,
        )


@repairs("TIM003")
def use_sources_of_peers(
    context: Context,
    clock: Clock,
    interfaces: Interfaces | Unknown,
    cluster: ClusterContext,
    peers: SoundPeers,
) -> Repairs:
    state = clock.state
    if [daemon.kind for daemon in clock.running] != ["chrony"] or state is None or state.offline:
        return
    own_names = {cluster.local}
    if isinstance(interfaces, Interfaces):
        own_names.update(str(address.literal) for address in interfaces.addresses)
    agreed, unit = peers.agreed(partial(_working_sources, own_names)), clock.running[0].unit
    files = _chrony_files(context.world) if agreed else {}
    if not agreed or not unit or not files.keys() & {*CHRONY_FILES}:
        return
    # New sources do not correct a wrong clock at once, and initstepslew would make it jump.
    needs_right_clock = context.with_code("TIM008") or steps_at_start(context.world)
    if needs_right_clock and not peers.clock_is_within(_TOLERATED_OFFSET):
        return
    wanted, names = agreed
    if not _can_help(wanted, _sources_in(files), state):
        return
    yield context.repair(
        f"use the time sources of {listed(names)}: {listed(sorted(item.host for item in wanted))}",
        *and_reload(
            NO_STEP.do,
            *and_reload(("systemctl", "restart", unit), *_edits(files, wanted), events=FINDS_TIME),
            events=NO_EVENT,
        ),
        _AWAIT_SOURCE,
        risk=SLEW_RISK,
        settle_seconds=20.0,
        needs_terminal=True,
    )


def steps_at_start(world: World) -> bool:
    """Returns whether chronyd may step the clock at its start, before anybody can forbid that."""
    return any(map(_STEPS_AT_START.search, _chrony_files(world).values()))


def _can_help(wanted: frozenset[_Source], own: frozenset[_Source], state: Synchronization) -> bool:
    """Returns whether chronyd lacks a wanted source, or gets answers from one that is not wanted."""
    addresses = {source.host for source in wanted if isinstance(parse(source.host), IpLiteral)}
    has_none = state.sources == 0 and not state.unresolved_names
    is_outdated = has_none or not addresses <= {*state.servers}
    return not wanted <= own or is_outdated or (own != wanted and bool(state.reachable))


def _working_sources(own_names: set[str], peer: Peer) -> frozenset[_Source] | None:
    """Returns the sources of a peer whose clock is right. A source that is the faulty node is left out, and
    so is one with a key, which the faulty node may lack."""
    clock = peer.facts.get(Clock)
    if isinstance(clock, Unknown) or (state := clock.state) is None or not state.follows_source:
        return None
    if abs(state.offset or 0.0) > _TOLERATED_OFFSET or state.source in own_names:
        return None
    files = _chrony_files(peer.world()) if state.command.startswith("chronyc") else {}
    if state.sources == 0:
        serves = all(any(map(line.search, files.values())) for line in _SERVES_OWN_CLOCK)
        sources = frozenset([_Source("server", peer.name)] if serves else [])
    elif state.reachable == 0:
        return None
    else:  # The sources of other daemons, or those from DHCP, are only known by their addresses.
        sources = _sources_in(files) or frozenset(_Source("server", host) for host in state.servers)
    usable = frozenset(
        source
        for source in sources
        if source.host not in own_names
        and "key" not in source.options
        and _PLAIN_SOURCE.fullmatch(" ".join((source.host, *source.options)))
    )
    return usable or None


def _chrony_files(world: World) -> dict[str, str]:
    paths = (
        *CHRONY_FILES,
        *files_in(world, CHRONY_FOLDERS, ".conf"),
        *files_in(world, [_SOURCE_FOLDER], ".sources"),
    )
    contents = {path: world.read(path) for path in paths}
    return {
        path: data.decode("latin-1") for path, data in contents.items() if isinstance(data, bytes)
    }


def _source(line: re.Match[str]) -> _Source:
    options = (word for word in line[3].split() if word != "iburst")
    return _Source(line[1].lower(), line[2], tuple(options))


def _sources_in(files: dict[str, str]) -> frozenset[_Source]:
    return frozenset(
        _source(line) for text in files.values() for line in _SOURCE_LINE.finditer(text)
    )


def _edits(files: dict[str, str], wanted: frozenset[_Source]) -> Iterator[WriteFile]:
    """Comments out the other sources, and adds the missing ones to the first file, which is the main one."""
    added = "".join(f"{source}\n" for source in sorted(wanted - _sources_in(files)))
    for number, (path, text) in enumerate(files.items()):
        after = _SOURCE_LINE.sub(
            lambda line: line[0] if _source(line) in wanted else f"{_TAG} {line[0]}", text
        )
        if added and number == 0:
            separator = "" if not after or after.endswith("\n") else "\n"
            after += f"{separator}{_TAG} the sources of the other nodes\n{added}"
        if after != text:
            yield WriteFile(path, text.encode("latin-1"), after.encode("latin-1"))
