"""Gives a running time service sources that it can use: corrects its files, or copies from the peers.

These are left to a person:

* OpenNTPD, and a daemon that its usual unit has not started;
* sources in files outside /etc, or in files that ntpd reads through `includefile`;
* a node that is synchronised with a source that has the wrong time."""

from __future__ import annotations

import re
from functools import partial

from hadoctor.collect.probe.clock.chrony import selected_source_name
from hadoctor.collect.probe.clock.files import files_in_use, read_files
from hadoctor.collect.probe.clock.ntpd import polls_a_pool, reference_id
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.time_sync import Clock, Synchronization
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.time_services import (
    CHRONY,
    TIME_SERVICES,
    ConfiguredSource,
    TimeService,
    numbered_lines,
    path_to_edit,
    respelt_source,
    sources_in,
    sources_of,
    with_lines,
    with_sources,
    without_obstacles,
)
from hadoctor.phrase import listed
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.plan.planners.clock import NO_STEP, SLEW_RISK
from hadoctor.repair.plan.planners.systemd import and_reload
from hadoctor.repair.work.step import FINDS_TIME, NO_EVENT, NO_OP, Run, WriteFile

_PLAIN_SOURCE = re.compile(r"\w[\w.:%-]*(?: [\w.-]+)*", re.ASCII)
_STEPS_AT_START = re.compile(r"(?mi)^[ \t]*initstepslew\b")
_SERVES_OWN_CLOCK = tuple(re.compile(rf"(?mi)^[ \t]*{word}\b") for word in ("local", "allow"))
_TOLERATED_OFFSET = 0.5
Sources = frozenset[ConfiguredSource]


def _await_source(service: TimeService) -> list[Run]:
    step = Run(service.wait, NO_EVENT, NO_OP, limit=60.0, undo_is_harmless=True)
    return [step] if service.wait else []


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
            *_await_source(CHRONY),
            risk=SLEW_RISK,
            is_proposed=True,
        )


@repairs("TIM003")
def correct_sources(
    context: Context,
    clock: Clock,
    interfaces: Interfaces | Unknown,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    state = clock.state
    if len(clock.running) != 1 or state is None or state.offline:
        return
    daemon, service = clock.running[0], TIME_SERVICES[clock.running[0].kind]
    # A change outside /etc would not last: such files belong to a package or to the DHCP client.
    before = {
        path: text
        for path, text in files_in_use(context.world, service).items()
        if path_to_edit(service, path).startswith("/etc/")
    }
    has_main_file = any(path_to_edit(service, path) in service.files for path in before)
    if not daemon.unit or daemon.runs_outside_unit or not has_main_file:
        return
    rejected = {(item.path, item.line) for item in daemon.rejected_lines}
    respelt = {
        (path, number): respelt_source(service, line)
        for path, number, line in numbered_lines(before)
        if (path, number) in rejected
    }
    files, title = with_lines(before, respelt), f"correct the configuration of {daemon.unit}"
    own_names = {cluster.local}
    if isinstance(interfaces, Interfaces):
        own_names.update(str(address.literal) for address in interfaces.addresses)
    agreed = peers.agreed(partial(_working_sources, service, own_names))
    is_blocked = (
        any(item.path in before for item in daemon.obstacles) and not state.sources_disagree
    )
    if files != before:
        files = without_obstacles(service, files)
    elif is_blocked and state.reachable:
        files = without_obstacles(service, files, state.reachable, state.silent_sources)
    elif agreed and _can_help(agreed[0], sources_in(service, files), state):
        # New sources do not correct a wrong clock at once, and initstepslew would make it jump.
        may_step = service.can_forbid_steps and steps_at_start(context.world)
        if (context.with_code("TIM008") or may_step) and not peers.clock_is_within(
            _TOLERATED_OFFSET
        ):
            return
        wanted, names = agreed
        files = without_obstacles(service, with_sources(service, files, wanted))
        title = f"use the time sources of {listed(names)}: {listed(sorted(item.host for item in wanted))}"
    elif is_blocked:
        files = without_obstacles(service, files)
    else:
        return
    edits = (
        _edit(service, path, before[path], text)
        for path, text in files.items()
        if text != before[path]
    )
    steps = and_reload(("systemctl", "restart", daemon.unit), *edits, events=FINDS_TIME)
    yield context.repair(
        title,
        *(and_reload(NO_STEP.do, *steps, events=NO_EVENT) if service.can_forbid_steps else steps),
        *_await_source(service),
        risk=SLEW_RISK if service.can_forbid_steps else "",  # The gate names the risk of a jump.
        settle_seconds=20.0 if service.wait else 45.0,
        is_proposed=True,
    )


def _edit(service: TimeService, path: str, before: str, after: str) -> WriteFile:
    target = path_to_edit(service, path)
    existing = before.encode("latin-1") if target == path else None
    return WriteFile(target, existing, after.encode("latin-1"))


def steps_at_start(world: World) -> bool:
    """Returns whether chronyd may step the clock at its start, before anybody can forbid that."""
    texts = read_files(world, CHRONY).values()
    return any(isinstance(text, Unknown) or _STEPS_AT_START.search(text) for text in texts)


def _can_help(wanted: Sources, own: Sources, state: Synchronization) -> bool:
    """Returns whether the daemon lacks a wanted source, or gets answers from one that is not wanted."""
    addresses = {source.host for source in wanted if isinstance(parse(source.host), IpLiteral)}
    has_none = state.sources == 0 and not state.unresolved_names
    is_outdated = has_none or not addresses <= {*state.servers, *state.candidates}
    return not wanted <= own or is_outdated or (own != wanted and bool(state.reachable))


def _working_sources(service: TimeService, own_names: set[str], peer: Peer) -> Sources | None:
    """Returns the sources of a peer whose clock is right, as `service` can use them. A source that is the
    faulty node is left out, and so is one with a key, which the faulty node may lack. The peer must follow
    one of the rest, as nothing else shows that they work."""
    clock = peer.facts.get(Clock)
    if isinstance(clock, Unknown) or (state := clock.state) is None or not state.follows_source:
        return None
    if (
        abs(state.offset or 0.0) > _TOLERATED_OFFSET
        or state.source in own_names
        or len(clock.running) != 1
    ):
        return None
    theirs = TIME_SERVICES[clock.running[0].kind]
    world = peer.world()
    files = files_in_use(world, theirs)
    if state.sources == 0:
        serves = all(any(map(line.search, files.values())) for line in _SERVES_OWN_CLOCK)
        sources = {ConfiguredSource("server", peer.name)} if serves else set()
    elif state.reachable == 0:
        return None
    else:  # Built-in sources are not in the files, and those from DHCP may not be.
        hosts = state.candidates or [
            host for host in state.servers if isinstance(parse(host), IpLiteral)
        ]
        sources = {*sources_in(theirs, files)} or {
            ConfiguredSource("server", host) for host in hosts
        }
    # Each daemon has its own options, and a source must not lose these.
    essential = {"key"} if theirs is service else {"key", "nts", "noselect", "port"}
    usable = {
        source
        for source in sources
        if source.host not in own_names
        and essential.isdisjoint(source.options)
        and _PLAIN_SOURCE.fullmatch(" ".join((source.host, *source.options)))
    }
    if state.sources != 0 and usable.isdisjoint(_followed(world, theirs, state, sources)):
        return None
    lines = (
        (source if theirs is service else source._replace(options=())).line_for(service)
        for source in usable
    )
    return frozenset(source for line in lines for source in sources_of(service, line)) or None


def _followed(
    world: World, service: TimeService, state: Synchronization, sources: set[ConfiguredSource]
) -> set[ConfiguredSource]:
    """Returns those of the configured sources from which the running daemon gets its time."""
    name = selected_source_name(world) if service is CHRONY else ""
    if named := {source for source in sources if source.host in (name, state.source)}:
        return named
    if resolved := {source for source in sources if _resolves_to(world, source.host, state.source)}:
        return resolved
    # A pool resolves differently each time, and ntpd does not say from which pool a server has come.
    follows_server = isinstance(parse(state.source), IpLiteral)
    if service is TIME_SERVICES["ntp"] and follows_server and polls_a_pool(world):
        return {source for source in sources if source.directive == "pool"}
    return set()


def _resolves_to(world: World, host: str, followed: str) -> bool:
    addresses = world.resolve(host)
    if isinstance(addresses, Unknown):
        return False
    return any(followed in (address, reference_id(address)) for address in addresses)
