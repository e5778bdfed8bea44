"""A simulated cluster, which takes a series of commits and collects the effects of each."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.descriptions import describe_edit, place_of_edit
from hadoctor.model.versions.edits import split_into_edits
from hadoctor.model.versions.parts import ObjectPart, apply_parts, config_objects, with_unique_ids
from hadoctor.phrase import listed
from hadoctor.scheduler.plan.pacemaker import (
    ActionCause,
    ActionKind,
    ConfigurationEdit,
    Effects,
    Orphan,
    PredictedAction,
    PredictionNote,
)
from hadoctor.scheduler.plan.pacemaker.action_causes import (
    EditSet,
    SearchLimitError,
    describe_dependencies,
    find_causes,
)
from hadoctor.scheduler.plan.pacemaker.reaction import (
    Reaction,
    instance_parameters,
    simulate_reaction,
)
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus
from hadoctor.scheduler.simulate import Scheduler, SchedulerError, TooSlowError
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

RESERVED_SECONDS = 20.0
"""The time in seconds that the search for causes leaves for the remaining commits."""
MAINTENANCE_SETTINGS = {"maintenance-mode": True, "maintenance": True, "is-managed": False}
"""The settings and values that keep the cluster from acting."""


class SimulatedCluster:
    """A simulated cluster that takes one commit after the other, and collects their effects."""

    def __init__(self, scheduler: Scheduler, pacemaker: Pacemaker, status: SimulatedStatus) -> None:
        self._scheduler = scheduler
        self.pacemaker, self.status = pacemaker, status
        self._initial = pacemaker, status.copy()
        self._last_managed = None if any(_maintenance_pairs(pacemaker.configuration)) else pacemaker
        """The last configuration in which nothing was in maintenance or unmanaged; None if there was none
        yet."""
        self._edit_spans: dict[ObjectPart, Span] = {}
        """The command that changed each part, over all commits."""
        self._removals: dict[str, ConfigurationEdit] = {}
        """The edit that removed each resource, over all commits."""
        self._unchanged = simulate_reaction(scheduler, status, pacemaker, pacemaker)
        """What the cluster does without any change."""
        self.pending = tuple(self._unchanged.actions)
        """The actions that the cluster would take without any change."""
        self.commits: list[Effects] = []
        # The next four lists have what the real program would refuse, what cannot be predicted, the
        # warnings, and the assumptions that the prediction rests on.
        self.rejected: list[PredictionNote] = []
        self.unknown: list[PredictionNote] = []
        self.warnings: list[PredictionNote] = []
        self.assumed: list[str] = []

    def state(self) -> ClusterState:
        """Returns the state of the cluster after its next transition."""
        return self._scheduler.run(self.status.cib(self.pacemaker)).state

    def commit(
        self,
        configuration: Element,
        edit_spans: Mapping[ObjectPart, Span],
        status_edit: ConfigurationEdit | None = None,
    ) -> None:
        """Simulates a new configuration, and appends its effects to `commits`.

        `edit_spans` maps each changed part to the command that changed it. `status_edit` describes a change
        that was made to the status instead."""
        old, new = self.pacemaker, self._build_model(with_unique_ids(configuration))
        reaction = simulate_reaction(self._scheduler, self.status, old, new)
        # Actions that were pending before the change only overlap with the first commit.
        pending = () if self.commits else self.pending
        if repeated := self._repeated_reaction(self._unchanged, old, new) if pending else None:
            self.status, reaction, pending = self._unchanged.status, repeated, ()
        self._edit_spans |= edit_spans
        base = old
        if not any(_maintenance_pairs(new.configuration)):
            # At the end of maintenance, the causes are among the edits that were made during it.
            base, self._last_managed = self._last_managed or old, new
        self.warnings += _rename_warnings(old, new, reaction.actions)
        effects = self._explain_reaction(
            self.status,
            base,
            new,
            reaction,
            pending,
            edit_spans if base is old else self._edit_spans,
        )
        if status_edit is not None:
            cause = ActionCause((status_edit,), effects.actions, {})
            effects = (
                Effects(effects.actions, (cause,))
                if cause.actions
                else Effects((), (), (status_edit,))
            )
        self.commits.append(effects)
        self.pacemaker, self.status = new, reaction.status

    def after_maintenance(self) -> Effects:
        """Returns the actions that the change adds to the end of maintenance, and that have not run yet."""
        if not any(_maintenance_pairs(self.pacemaker.configuration)):
            return Effects()
        initial, status = self._initial
        old, new = (
            self._build_model(without_maintenance_settings(model.configuration))
            for model in (initial, self.pacemaker)
        )
        unchanged = simulate_reaction(self._scheduler, status, old, old)
        if repeated := self._repeated_reaction(unchanged, old, new):
            return self._explain_reaction(
                unchanged.status, old, new, repeated, (), self._edit_spans
            )
        reaction = simulate_reaction(self._scheduler, self.status, old, new)
        pending = tuple(unchanged.actions)
        return self._explain_reaction(self.status, old, new, reaction, pending, self._edit_spans)

    def note_orphans(self, deferred: Effects) -> tuple[Orphan, ...]:
        """Returns the removed resources that still run after the last commit, and warns about each.

        Those that stop with the `deferred` effects do not count, and neither do fence devices."""
        if not self._removals:
            return ()
        stopping = {
            without_instance_number(action.resource)
            for action in (*deferred.actions, *self.pending)
            if action.kind is ActionKind.STOP
        }
        running = _running_orphans(self.state())
        if running.keys() - self._removals.keys():
            # The parts of a bundle have no edit of their own, so only the old state tells whose they are.
            initial, status = self._initial
            stopping.update(_running_orphans(self._scheduler.run(status.cib(initial)).state))
        orphans = tuple(
            Orphan(name, tuple(nodes))
            for name, nodes in running.items()
            if name not in stopping and name not in self.pacemaker.resources
        )
        for name, nodes in orphans:
            edit = self._removals.get(name)
            text = (
                f"'{name}' will leave the configuration, but keep running on {listed(nodes)},"
                " where nothing will recover or move it; stop it first"
            )
            self.warnings.append(PredictionNote(text, edit.at if edit else None))
        edits = {self._removals[name] for name, _ in orphans if name in self._removals}
        self.commits = [_as_causes(effects, edits) for effects in self.commits]
        return orphans

    def _repeated_reaction(
        self, unchanged: Reaction, old: Pacemaker, new: Pacemaker
    ) -> Reaction | None:
        """Simulates the change after the pending actions have run, and returns that reaction if it repeats
        one of them; otherwise None.

        Pending actions are not blamed on the change, so a pending restart would hide a restart that the
        change causes too. The pending one may not even be real: if a support bundle has replaced names in
        the parameters, they no longer fit the digests in the status."""
        pending = {action for action in unchanged.actions if action.kind.interrupts_service}
        if not pending or not unchanged.settled:
            return None
        reaction = simulate_reaction(self._scheduler, unchanged.status, old, new)
        return reaction if pending.intersection(reaction.actions) else None

    def _build_model(self, configuration: Element) -> Pacemaker:
        return Pacemaker(configuration, self.pacemaker.target, notation="cib")

    def _explain_reaction(
        self,
        status: SimulatedStatus,
        old: Pacemaker,
        new: Pacemaker,
        reaction: Reaction,
        pending: tuple[PredictedAction, ...],
        edit_spans: Mapping[ObjectPart, Span],
    ) -> Effects:
        """Returns the actions of a reaction other than `pending`, with the edits that cause them."""
        self.assumed += reaction.assumed
        if not reaction.settled:
            self.unknown.append(
                PredictionNote(
                    "the cluster will never settle: the scheduler keeps planning new actions"
                )
            )
        actions = tuple(action for action in reaction.actions if action not in pending)
        before, after = config_objects(old.configuration), config_objects(new.configuration)
        # An edit is one difference as the user sees it. It consists of the changed parts of objects.
        parts_by_edit = split_into_edits(before, after)
        described = [
            ConfigurationEdit(
                describe_edit(parts, before, after),
                place_of_edit(parts, before, after, edit_spans),
            )
            for parts in parts_by_edit
        ]
        removed = old.resources.keys() - new.resources.keys()
        for edit, edited_parts in zip(described, parts_by_edit, strict=True):
            for name in removed.intersection(part.key.name for part in edited_parts):
                self._removals.setdefault(name, edit)
        transitions = 1 + max(reaction.actions.values(), default=0)

        def actions_caused_by(chosen: EditSet) -> Mapping[PredictedAction, int]:
            """Returns the actions that follow if only the chosen edits are made."""
            if self._scheduler.seconds_left < RESERVED_SECONDS:
                raise SearchLimitError
            parts = (part for number in sorted(chosen) for part in parts_by_edit[number])
            variant = self._build_model(apply_parts(before, after, parts, old.configuration))
            try:
                return simulate_reaction(self._scheduler, status, old, variant, transitions).actions
            except TooSlowError:
                raise SearchLimitError from None
            except SchedulerError:  # These edits are not valid without others.
                return {}

        def cause(
            chosen: EditSet, caused: list[PredictedAction], *, minimal: bool = True
        ) -> ActionCause:
            edited = {part.key.name for number in chosen for part in parts_by_edit[number]}
            return ActionCause(
                tuple(described[number] for number in sorted(chosen)),
                tuple(caused),
                describe_dependencies({action.resource for action in caused}, edited, new),
                # `reaction.actions` has the number of each action's transition, and the first is 0.
                frozenset(action for action in caused if reaction.actions[action]),
                minimal,
            )

        by_edits, harmless = find_causes(len(parts_by_edit), actions, actions_caused_by)
        causes = [cause(chosen, by_edits[chosen]) for chosen in sorted(by_edits, key=sorted)]
        all_edits = frozenset(range(len(parts_by_edit)))
        unexplained = [
            action
            for action in actions
            if not any(action in caused for caused in by_edits.values())
        ]
        untried = all_edits.difference(harmless, *by_edits)
        if unexplained or untried:
            causes.append(cause(all_edits if unexplained else untried, unexplained, minimal=False))
        return Effects(
            actions, tuple(causes), tuple(described[number] for number in sorted(harmless))
        )


def _running_orphans(state: ClusterState) -> dict[str, list[str]]:
    """Returns the nodes of each active resource that the configuration lacks, except for fence devices."""
    nodes: dict[str, list[str]] = {}
    for instance in state.resources:
        if instance.orphaned and instance.active and not instance.agent.startswith("stonith:"):
            nodes.setdefault(without_instance_number(instance.id), []).extend(instance.nodes)
    return nodes


def _as_causes(effects: Effects, edits: Collection[ConfigurationEdit]) -> Effects:
    """Returns the effects with these edits as causes without an action, and no longer as harmless."""
    causes = (ActionCause((edit,), (), {}) for edit in effects.harmless if edit in edits)
    return effects._replace(
        causes=(*effects.causes, *causes),
        harmless=tuple(edit for edit in effects.harmless if edit not in edits),
    )


def _rename_warnings(
    old: Pacemaker, new: Pacemaker, actions: Iterable[PredictedAction]
) -> Iterator[PredictionNote]:
    """Yields a warning for each resource that seems to be renamed.

    To Pacemaker, a renamed resource is an orphan and an unrelated new one."""
    stopped = {
        action.resource for action in actions if action.kind is ActionKind.STOP
    } - new.resources.keys()
    started = {
        action.resource for action in actions if action.kind is ActionKind.START
    } - old.resources.keys()
    for before in (primitive for primitive in old.primitives if primitive.id in stopped):
        for after in (primitive for primitive in new.primitives if primitive.id in started):
            if (before.agent, instance_parameters(before, old)) == (
                after.agent,
                instance_parameters(after, new),
            ):
                text = f"'{after.id}' may start before '{before.id}' has stopped, so stop '{before.id}' first"
                yield PredictionNote(text, original_span(after.span))


def _maintenance_pairs(
    configuration: Element,
) -> Iterator[tuple[Element, Element]]:
    """Yields each setting that keeps the cluster from acting, as its set and its `nvpair`."""
    for nvset in configuration.walk():
        for pair in nvset.all("nvpair"):
            name = pair.get("name") or ""
            if (
                name in MAINTENANCE_SETTINGS
                and values.boolean(pair.get("value") or "") is MAINTENANCE_SETTINGS[name]
            ):
                yield nvset, pair


def without_maintenance_settings(configuration: Element) -> Element:
    """Returns a copy of the configuration without maintenance and without unmanaged resources."""
    copy = deep_copy(configuration)
    for nvset, pair in list(_maintenance_pairs(copy)):
        nvset.children.remove(pair)
    return copy
