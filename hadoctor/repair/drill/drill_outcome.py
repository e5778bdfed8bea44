"""Defines the result of a drill."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.probe.outage.meter import DrillOutage
from hadoctor.command import sh
from hadoctor.facts.node.cluster import Failure
from hadoctor.facts.node.requests import Outcome, Requests
from hadoctor.repair.drill.drill_failures import OwnFailure
from hadoctor.repair.on_node.agent_result import DrillResult
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.stopped import DownResource


class DrillPhase(NamedTuple):
    """A part of a drill: putting the node on standby, bringing it back, or moving resources back."""

    seconds: float
    move_times: Mapping[Move, float | None]
    """The moves, each with the seconds from the change until its arrival, if that was observed."""
    down: tuple[DownResource, ...]
    """Resources that ran before the drill and are now down."""
    failures: tuple[Failure, ...] = ()
    requests: Requests = Requests()
    """What the services have answered at its end."""


class DrillOutcome(NamedTuple):
    node: str
    away: DrillPhase | None = None
    """The standby phase, and in `back` the return from it. Each is None if the drill did not get that far."""
    back: DrillPhase | None = None
    gaps: tuple[DrillOutage, ...] = ()  # the measured outages of each probed address or port
    elsewhere: tuple[Move, ...] = ()
    """Resources that ended up on another node than before."""
    aborted: str = ""
    """Why it was aborted; the node was brought back online."""
    refused: str = ""
    """Why it was refused, so that nothing was changed."""
    stuck: str = ""
    """Why the node could not be brought back online."""
    problems: tuple[str, ...] = ()
    unexamined: Mapping[str, str] = {}
    """The nodes that were not examined, each with the reason."""
    home: DrillPhase | None = None
    """The phase in which resources that did not work on their new node were moved back."""
    seconds_until_back: float = 0.0
    """From the beginning of the standby to the end of that phase."""
    answering_again: tuple[DrillOutage, ...] = ()
    """The addresses and ports that were silent until those moves."""
    untried: tuple[str, ...] = ()
    """The services that the drill has interrupted, and that no request has shown to work meanwhile."""
    end_of_standby: str = ""
    """If the node is left on standby, the command that ends it."""
    doubts: tuple[str, ...] = ()
    """What may still go wrong when that node stops."""
    restarted: tuple[str, ...] = ()
    """The resources that were down until the drill cleared its failures."""
    cleared: tuple[OwnFailure, ...] = ()
    not_cleared: tuple[OwnFailure, ...] = ()
    still_down: tuple[DownResource, ...] = ()
    """What served before the drill, and does not at its very end."""
    bring_back: tuple[str, ...] = ()
    """The commands that bring it back, in their order."""
    on_options: tuple[str, ...] = ()
    """--on with its value, for the commands that the report suggests."""
    is_held: bool = False
    """Whether the standby was left on purpose, because its end could do harm. `stuck` says why."""
    consequences: frozenset[str] = frozenset()
    """Those of the problems that only repeat what a failed action has taken down."""

    @property
    def brought_back(self) -> tuple[Move, ...]:
        return tuple(self.home.move_times) if self.home else ()

    @property
    def causes(self) -> list[str]:
        return [problem for problem in self.problems if problem not in self.consequences]

    @property
    def way_back(self) -> str:
        """Returns the commands that move the services back, in case clients are refused after a pass."""
        if not (self.passed and self.away and (self.untried or self.end_of_standby)):
            return ""
        hosts = sorted({node for move in self.elsewhere for node in move.to} - {self.node})
        commands = []
        if self.end_of_standby:
            commands.append(self.end_of_standby)
            commands.append(sh("hadoctor diagnose {}", [*self.on_options, "--wait", "600"]))
        drill = sh("hadoctor {}", ["drill", *self.on_options])
        commands += (sh("{} -- {}", drill, node) for node in hosts)
        return " && ".join(commands)

    @property
    def has_tried_requests(self) -> bool:
        results = self.away.requests.of_clients if self.away else ()
        return any(result.outcome is not Outcome.NOT_TRIED for result in results)

    @property
    def passed(self) -> bool:
        return not (self.aborted or self.refused or self.stuck or self.problems)

    @property
    def result(self) -> DrillResult:
        if self.aborted:
            return DrillResult.ABORTED
        return DrillResult.PASSED if self.passed else DrillResult.FAILED
