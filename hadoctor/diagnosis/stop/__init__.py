"""Says what the standby, stop or loss of nodes does. This module has the question and the answer.

* `judge` is the one function that answers, for `plan --stop`, the verdict, the gauges, drills and the gate.
* `preconditions` says whether the state of the cluster allows an answer, and a drill.
* `takeover` says whether the remaining nodes can serve the resources.
* `requests` says which services were tried where they would serve.
* `skipped_requests` finds the site's requests that the settings in use lack.
* `fencing` says whether the remaining nodes can still fence.
* `loss` asks for the verdict, which knows only a configuration.
* `plan` adds the commands that `plan --stop` prints.
* `proxmox` answers `plan --stop` for Proxmox VE, which has no scheduler to ask.
* `standby_commands` and `request_commands` have those that programs get in place of a drill."""

from __future__ import annotations

from collections.abc import Mapping
from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.probe.pacemaker import IDLE
from hadoctor.command import Command, joined
from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.reboot import Reboot
from hadoctor.diagnosis.service_faults import service_faults
from hadoctor.engine import Unmet
from hadoctor.facts import Facts
from hadoctor.facts.fence_verdicts import FenceVerdict
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Reported
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.objection import Objection
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.remaining_quorum import RemainingQuorum
from hadoctor.scheduler.situation import Situation

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute


class ResourceChange(NamedTuple):
    """What a stop does to a primitive or bundle."""

    resource: str
    action: str
    """move, promote, restart, down, unmanaged, or continue for a clone that only loses an instance."""
    nodes: tuple[str, ...] = ()
    """The nodes that take over, or on which it goes on running."""
    obstacles: tuple[Objection, ...] = ()
    """Why it would not work there."""
    unknown: tuple[str, ...] = ()
    """Why that cannot be told."""
    unchecked: tuple[str, ...] = ()
    """The parts of the check that are impossible before the move."""
    replica_current: bool | None = None
    doubts: tuple[str, ...] = ()
    """Signs that the move may fail."""
    notes: tuple[str, ...] = ()
    """The differences between the nodes that give no reason for doubt."""
    is_tried: bool = False
    """Whether it has answered a request there."""

    @property
    def can_take_over(self) -> bool | None:
        if self.obstacles or not self.nodes:
            return False
        return None if self.unknown or self.doubts else True


class StopAnswer(IntEnum):
    YES = 0
    MOVES = 1
    """Yes, but resources move or restart, with a short outage."""
    UNKNOWN = 2
    UNSAFE = 3


class StopCommand(NamedTuple):
    command: Command
    node: str = ""
    """The node on which to type it; empty for any member."""


class StopPlan(NamedTuple):
    """The answer to whether nodes may be stopped, with its reasons."""

    nodes: tuple[str, ...]
    live: bool
    objections: tuple[Objection, ...] = ()
    unknown: tuple[str, ...] = ()
    """What would have to be known for a yes."""
    quorum: RemainingQuorum | None = None
    """None if it is unknown whether the other nodes keep quorum."""
    can_fence: bool | None = None
    fencing: str = ""
    changes: tuple[ResourceChange, ...] = ()
    reboots: tuple[Reboot, ...] = ()
    moves_back: tuple[Move, ...] = ()
    restarted_on_return: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    unchecked: tuple[str, ...] = ()
    assumed: tuple[str, ...] = ()
    requests: Requests = Requests()
    tried: tuple[str, ...] = ()
    """The services that have answered a request where they would serve after the stop."""
    untried: tuple[str, ...] = ()
    """The other services."""
    guest_commands: tuple[StopCommand, ...] = ()
    """On Proxmox VE, these move the HA guests away, and a person waits for that before `stop_commands`."""
    stop_commands: tuple[StopCommand, ...] = ()
    unattended_stop_commands: tuple[StopCommand, ...] = ()
    """The commands for programs. They ask nothing, and need no hadoctor on a node."""
    unattended_drills: tuple[StopCommand, ...] = ()
    retreat_commands: tuple[StopCommand, ...] = ()
    """The commands that bring the services back if one of `unattended_stop_commands` fails."""
    return_commands: tuple[StopCommand, ...] = ()
    next_command: StopCommand | None = None
    """The command that helps if the answer is not yes."""
    handover: Handover | None = None
    """The scheduler's prediction; None if the state allows none."""
    down_now: tuple[str, ...] = ()
    """The services that are meant to run, but are down or have no primary before the stop."""
    plugs: tuple[FenceVerdict, ...] = ()
    """The results of --probe-fencing."""
    is_proxmox: bool = False

    @property
    def answer(self) -> StopAnswer:
        if self.objections or self.unknown:
            return StopAnswer.UNSAFE if self.objections else StopAnswer.UNKNOWN
        moves = any(change.action != "continue" for change in self.changes)
        return StopAnswer.MOVES if moves else StopAnswer.YES

    @property
    def is_tried(self) -> bool:
        """Returns whether requests support a yes, and not only the lack of obstacles."""
        return self.answer <= StopAnswer.MOVES and bool(self.tried) and not self.untried

    @property
    def outcome(self) -> PlanOutcome:
        known = {StopAnswer.YES: PlanOutcome.HARMLESS, StopAnswer.UNKNOWN: PlanOutcome.INCOMPLETE}
        return known.get(self.answer, PlanOutcome.DISRUPTIVE)


class ExaminedCluster(NamedTuple):
    """All that is known about a cluster."""

    situation: Situation
    state: ClusterState
    facts: Facts
    """The facts of the node or file that `situation` comes from."""
    nodes: Mapping[str, ExaminedNode]
    """The examined nodes, by Pacemaker's names."""
    shell: Shell = Shell.CRM
    live: bool = True
    source_options: tuple[str, ...] = ("--all",)
    """The options with which hadoctor reaches all nodes."""
    controller: str = IDLE
    """The state of the designated controller; empty if it does not answer."""
    findings: tuple[Reported, ...] = ()
    """The findings that the user's settings show."""
    unfit_replicas: Mapping[tuple[str, str], str] | None = None
    """Why copies must not be promoted, by resource and node, if that is newer than `facts`."""
    unloaded_requests: tuple[str, ...] = ()
    """Why files that may have requests of the site were not loaded."""
    config_options: tuple[str, ...] = ()
    """The options that name the user's settings, and so the site's requests."""
    route: SshRoute | None = None
    """For a drill with --on, the route to the node that runs it."""
    needs_fence_test: bool = False
    """Whether the user has asked for --probe-fencing."""

    @property
    def on_options(self) -> tuple[str, ...]:
        """Returns --on with its value; nothing if hadoctor runs on a node."""
        return self.source_options if "--on" in self.source_options else ()

    def typed(self, *commands: Command) -> Command:
        """Returns commands for a node as one line for the user, who may be on another computer."""
        return joined(" && ", map(self.route.typed, commands) if self.route else commands)

    def service_faults(self) -> list[Unmet]:
        # The configuration is whole here, so even a pasted status shows what is missing.
        state = self.state._replace(missing_parts=())
        facts = self.facts.with_({Pacemaker: self.situation.pacemaker, ClusterState: state})
        nodes = (facts, *(node.facts for node in self.nodes.values()))
        return [*service_faults(facts, nodes, self.findings)]

    def has_transient_standby(self, node: str) -> bool:
        return cib_xml.STANDBY in cib_xml.attributes(self.situation.cib, node)

    def end_of_standby(self, node: str) -> tuple[Command, ...]:
        if self.has_transient_standby(node):
            return self.shell.end_transient(node, cib_xml.STANDBY)
        return (self.shell.online(node),)
