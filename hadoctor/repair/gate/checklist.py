"""Collects the unmet preconditions of all events that the steps of one change can cause."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.command import instruction, mentioned, sh
from hadoctor.repair.gate.preconditions import PRECONDITIONS, EventContext
from hadoctor.repair.gate.prediction import Concern, Join, Prediction, Risk, Unchecked
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import Action, Execute, nodes_of
from hadoctor.repair.work.refusal import Unmet, or_from_a_workstation
from hadoctor.repair.work.step import Argv, ClusterEvent, Events, Run, Step
from hadoctor.repair.work.step_events import step_events

_BY_HAND = ("If you know that it is safe, do it manually.",)
_CONNECT = (instruction("Find out why", or_from_a_workstation(sh("hadoctor diagnose --all"))),)


class Checklist:
    def __init__(
        self, access: NodeAccess, status: ClusterStatus, firewalled: frozenset[str]
    ) -> None:
        self._access = access
        self._status = status
        self._firewalled = firewalled
        self._found: list[Concern] = []
        self._events: set[ClusterEvent] = set()

    def action(
        self,
        action: Action,
        model: QuorumModel,
        in_maintenance: bool = False,
        only: Events | None = None,
    ) -> None:
        """Checks an action of a rollout, or `only` some of its events."""
        events = step_events(action) if only is None else only
        if events is None:
            self.unknown(action.do if isinstance(action, Execute) else (type(action).__name__,))
        elif events:
            context = EventContext(self._access, self._status, model, action, nodes_of(action))
            self._check(events, context._replace(in_maintenance=in_maintenance))

    def printed(self, action: Action, model: QuorumModel, events: Events) -> None:
        """Checks an action that a person types. Its commands check what needs ssh."""
        earlier = len(self._found)
        self.action(action, model, only=events)
        new = self._found[earlier:]
        self._found[earlier:] = (
            item for item in new if isinstance(item, Unmet) and not item.needs_ssh
        )

    def steps(self, node: str, steps: tuple[Step, ...], model: QuorumModel) -> None:
        """Checks the steps of a repair."""
        commands = tuple(step.do for step in steps if isinstance(step, Run))
        # The many rules of one firewall all have the same effect.
        distinct: dict[object, Step] = {}
        for step in steps:
            is_unit = isinstance(step, Run) and step.do[0] == "systemctl"
            distinct.setdefault(step if is_unit else step_events(step), step)
        for step in distinct.values():
            if (events := step_events(step)) is None:
                self.unknown((type(step).__name__,))
            elif events:
                self._check(
                    events,
                    EventContext(
                        access=self._access,
                        status=self._status,
                        model=model,
                        step=step,
                        nodes=(node,),
                        commands=commands,
                    ),
                )

    def add(self, results: Iterable[Concern]) -> None:
        self._found += results

    def unknown(self, command: Argv) -> None:
        self._found.append(
            Unmet(
                f"it is not known what this does to the cluster: {mentioned(sh('{}', command))}",
                _BY_HAND,
            )
        )

    def added_to(self, prediction: Prediction) -> Prediction:
        found = dict.fromkeys(self._found)
        unmet = tuple(item for item in found if isinstance(item, Unmet))
        checked = Prediction(
            objections=tuple(item.why for item in unmet),
            unmet=unmet,
            unchecked=tuple(item for item in found if isinstance(item, Unchecked)),
            joins=tuple(item for item in found if isinstance(item, Join)),
            checked_events=frozenset(self._events),
        )
        return prediction.plus(checked).with_risks(item for item in found if isinstance(item, Risk))

    def _check(self, events: Events, context: EventContext) -> None:
        status = self._status
        if lost := [name for name in context.nodes if name not in status.nodes]:
            self._found.append(
                Unmet(status.lost.get(lost[0], f"{lost[0]} does not answer"), _CONNECT)
            )
            return
        for event in events:
            self._found += PRECONDITIONS[event](context._replace(firewalled=self._firewalled))
            self._events.add(event)
