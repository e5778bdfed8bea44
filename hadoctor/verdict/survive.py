"""Would a cluster survive the loss of a node? Simulates one configuration, node by node.

First the scheduler decides where everything runs with all nodes online. Starting there, each node
is lost in turn, as in a power failure: if fencing is on, it is fenced first. If the other nodes
have quorum, they then start its resources. A simulation covers one transition; it is repeated until
the cluster has settled.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.cib.schemas import NAMES, first_with_schema
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values, watchdog
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element
from hadoctor.target import leading_release
from hadoctor.verdict import quorum
from hadoctor.verdict.fencing import Fencing
from hadoctor.verdict.lean import lean
from hadoctor.verdict.moves import moves, placement, together, totals, without
from hadoctor.verdict.reasons import Reasons
from hadoctor.verdict.settle import Rested, down, settle, settle_quickly
from hadoctor.verdict.simulate import NAME, Scheduler, SchedulerError
from hadoctor.verdict.start import Start, start
from hadoctor.verdict.state import State
from hadoctor.verdict.types import Down, Loss, Verdict

LIMIT = 60.0
"""Seconds for one configuration."""
LARGE = 20
"""From this many primitives on, an extra run for planning and parallel runs save time."""


class Configuration(NamedTuple):
    """The configuration to simulate."""

    path: str
    pacemaker: Pacemaker
    corosync: Corosync | None
    """The corosync.conf of the same cluster."""
    cib: Element | None
    """The `<cib>` element, if the XML has one."""
    schemas: tuple[str, ...]
    """The names of the schemas to try, the right one first."""
    running: tuple[tuple[str, str], ...] = ()
    """Resources and the nodes where they run now, if the configuration comes from a node."""


def judge(configuration: Configuration, limit: float = LIMIT) -> Verdict:
    path = configuration.path
    pacemaker = configuration.pacemaker
    quick = lean(pacemaker.configuration, pacemaker.target)
    first = start(pacemaker, configuration.corosync, configuration.cib, quick)
    if not first.nodes:
        return Verdict(path, unchecked="it has no nodes")
    try:
        with Scheduler(limit) as scheduler:
            return _Judge(configuration, scheduler, first).verdict()
    except SchedulerError as error:
        return Verdict(path, unchecked=str(error))


class _Judge:
    def __init__(self, configuration: Configuration, scheduler: Scheduler, first: Start) -> None:
        self.given = configuration
        self.pacemaker = configuration.pacemaker
        self.corosync = configuration.corosync
        self.scheduler = scheduler
        self.first = first
        self.large = len(self.pacemaker.primitives) >= LARGE
        self.running = [(id_, node) for id_, node in configuration.running if node in first.nodes]
        self.fencing = Fencing(self.pacemaker, first.nodes)
        self.options = ("--watchdog=true",) if self.fencing.watchdog else ()

    def verdict(self) -> Verdict:
        version = self.scheduler.version()
        before = self._start(version)
        # If nothing runs, nothing can be lost.
        nodes = self.first.nodes if self._running(before.state) else ()
        if self.large:
            losses = self.scheduler.in_parallel(lambda own, n: self._loss(own, n, before), nodes)
        else:
            losses = [self._loss(self.scheduler, node, before) for node in nodes]
        return Verdict(
            self.given.path,
            f"{NAME} {version}".strip(),
            nodes=self.first.nodes,
            never=self._never(before.state),
            losses=tuple(losses),
            assumed=tuple(self._assumed(before)),
            placement=placement(before.state, self.pacemaker),
        )

    # The start

    def _start(self, version: str) -> Rested:
        """If the text names no schema, the newest one may be too new for the scheduler."""
        first_error: SchedulerError | None = None
        series = leading_release(version)[:2]
        started = [f"--op-inject={id_}_start_0@{node}=0" for id_, node in self.running]
        for schema in self.given.schemas:
            if series and schema in NAMES and first_with_schema(schema)[:2] > series:
                continue
            try:
                return self._rest(self.scheduler, self.first.cib(schema), *started)
            except SchedulerError as error:
                first_error = first_error or error
        raise first_error or SchedulerError(
            f"{NAME} {version} is too old for schema '{self.given.schemas[0]}'"
        )

    def _rest(
        self, scheduler: Scheduler, cib: bytes, *event: str, options: tuple[str, ...] = ()
    ) -> Rested:
        """The cluster after an event."""
        after = settle_quickly if self.large else settle
        return after(scheduler, cib, *event, options=(*self.options, *options))

    def _never(self, state: State) -> tuple[Down, ...]:
        reasons = Reasons(self.pacemaker, state, self._idle())
        placed = totals(state, self.pacemaker)
        idle = [id_ for id_, where in placed.items() if not where.nodes]
        found = [Down(name, reasons.why(id_)) for name, id_ in self._named(idle)]
        for id_, where in placed.items():
            resource = self.pacemaker.resources[id_]
            promotable = resource.kind == "primitive" and resource.promotable is True
            if promotable and where.nodes and not where.promoted:
                found.append(Down(id_, reasons.why(id_, unpromoted=True)))
        return tuple(found)

    def _named(self, ids: list[str]) -> list[tuple[str, str]]:
        return list(together(ids, self.pacemaker).items())

    def _idle(self) -> str:
        """Why the cluster starts nothing at all; empty if it does."""
        for name in ("maintenance-mode", "stop-all-resources"):
            setting = self.pacemaker.property(name)
            if setting is not None and values.boolean(setting.value or "") is True:
                return f"{name} is on"
        if self.fencing.on and not self.fencing.possible:
            return "fencing is on but there is no fence device, so the cluster starts nothing"
        return ""

    # The loss of a node

    def _loss(self, scheduler: Scheduler, node: str, before: Rested) -> Loss:
        left = quorum.rest(node, len(self.first.nodes), self.corosync)
        notes: list[str] = []
        unfenced = self.fencing.why_not(node) if self.fencing.on and self.fencing.possible else ""
        try:
            if unfenced or len(self.first.nodes) == 1:
                after = Rested(without(before.state, node), b"", frozenset(), True)
            else:
                options = () if left.quorate else ("--quorum=false",)
                after = self._rest(scheduler, before.cib, f"--node-fail={node}", options=options)
        except SchedulerError as error:
            return Loss(node, unchecked=str(error))
        whole = self._idle()
        if unfenced:
            whole = f"{node} cannot be fenced ({unfenced}), so it may still be running"
            notes.append(whole)
        elif not left.quorate and len(self.first.nodes) > 1:
            policy = self._policy()
            said = f"the remaining nodes have no quorum ({left.votes}; no-quorum-policy={policy})"
            notes.append(said)
            whole = whole or ("" if policy == "ignore" else said)
        if not after.at_rest:
            notes.append("the cluster never settles: there are always new actions")
        return Loss(
            node,
            moves(before.state, after.state, self.pacemaker),
            down(before.state, after.state, self.pacemaker, whole),
            running=self._running(after.state),
            fenced=node in after.fenced,
            quorum=left.quorate,
            notes=tuple(notes),
            placement=placement(after.state, self.pacemaker),
        )

    def _running(self, state: State) -> int:
        """The number of running resources, without fence devices."""
        return sum(
            bool(where.nodes) and not self.pacemaker.resources[id_].is_fencing
            for id_, where in totals(state, self.pacemaker).items()
        )

    def _policy(self) -> str:
        setting = self.pacemaker.property("no-quorum-policy")
        return (setting.value or "stop") if setting is not None else "stop"

    def _assumed(self, before: Rested) -> Iterator[str]:
        said = quorum.assumed(len(self.first.nodes), self.corosync)
        if said:
            yield said
        if not self.fencing.on and len(self.first.nodes) > 1:
            yield (
                "a lost node is really down: without fencing that is uncertain,"
                " and its resources may run twice"
            )
        if self.fencing.watchdog and watchdog.runs(self.pacemaker) is None:
            yield "SBD runs on every node"
        if self.running:
            yield "resources other than clones begin where they run now"
        yield from self.first.assumed
        if not before.at_rest:
            yield (
                "an initial state that never settles:"
                " even with all nodes online, there are always new actions"
            )
