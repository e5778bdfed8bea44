"""Runs the simulations of a search, each on an edited copy of the CIB."""

from __future__ import annotations

from collections.abc import Iterable
from copy import deepcopy
from hashlib import sha256
from xml.etree.ElementTree import ParseError, fromstring, tostring

from hadoctor.facts.node.shell import Shell
from hadoctor.model.cib.releases import SCHEMA_NAMES, first_release_with_schema, schema_version
from hadoctor.phrase import quoted
from hadoctor.scheduler.initial_cib import FEATURE_SET
from hadoctor.scheduler.outcome import TransitionOutcome, idle_outcome, predict_transition
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft, CibEdit
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView
from hadoctor.scheduler.why.obstacles.resource_history import assume_scores
from hadoctor.target import leading_release

MAX_TRANSITIONS = 4
"""The maximum number of transitions in a settled simulation."""
MAX_WORK = 8_000_000
"""The limit for the number of actions times the bytes of the CIB, which crm_simulate searches to record
each action. This much takes about half a second; a larger transition is judged by its graph alone."""


class CibSimulator:
    """Runs the scheduler on edited copies of one CIB, at most `max_runs` times, and caches the outcomes.

    Raises SchedulerError if the scheduler cannot read the CIB, and later when a limit is reached."""

    def __init__(
        self, scheduler: Scheduler, situation: Situation, shell: Shell, max_runs: int
    ) -> None:
        self._scheduler, self._max_runs = scheduler, max_runs
        self._outcomes: dict[tuple[frozenset[CibEdit], bool], TransitionOutcome] = {}
        self._by_cib: dict[tuple[bytes, bool], TransitionOutcome] = {}
        """The same outcomes by the digest of their CIB, as different edits may give the same CIB."""
        self._max_actions = MAX_WORK // len(situation.cib)
        self.runs = 0
        """The number of simulations so far."""
        self.version = scheduler.version()
        self.assumed = situation.assumed
        try:
            self._root = fromstring(situation.cib)
        except (ParseError, ValueError) as error:
            raise SchedulerError(f"the CIB is not valid XML: {error}") from None
        # Each simulation would copy, write and parse the indentation again.
        for element in self._root.iter():
            element.text = element.tail = None
        if situation.collected_at:
            self._root.attrib.setdefault("execution-date", str(int(situation.collected_at)))
        self._adapt_to_release()
        self._base = CibDraft(deepcopy(self._root))
        self.cluster = ClusterView(
            situation.pacemaker,
            self._base,
            self.outcome(()),
            shell,
            situation.replicas,
            situation.drbd,
        )
        self._scored = assume_scores(self.cluster, CibDraft(self._root, "assumed"))
        """The resources and nodes for which a promotion score is assumed."""
        if self._scored:
            self._outcomes.clear()

    def _adapt_to_release(self) -> None:
        """Adapts the CIB to the scheduler's release, and disables validation if possible.

        Validation takes half of the time of a run, and is only needed to upgrade an old CIB."""
        root, series = self._root, leading_release(self.version)
        schema = root.get("validate-with", "")
        root.set("crm_feature_set", FEATURE_SET)
        if schema not in SCHEMA_NAMES or not series:
            return
        if schema_version(schema)[0] > series[0]:
            root.set("validate-with", "none")
        if first_release_with_schema(schema)[:2] > series[:2]:
            self.assumed += (
                f"{CRM_SIMULATE} {self.version} makes the same decisions as the cluster's newer Pacemaker",
            )

    def assumptions_for(self, outcome: TransitionOutcome) -> tuple[str, ...]:
        """Returns the assumptions without which an outcome would be different."""
        ids = sorted({id_ for id_, node in self._scored if outcome.after.get(id_, {}).get(node)})
        return (f"the agent of {quoted(ids)} allows a promotion after the start",) if ids else ()

    def outcome(self, edits: Iterable[CibEdit], *, settled: bool = False) -> TransitionOutcome:
        """Returns the outcome of the next transition after the edits.

        With `settled`, it is the outcome of all transitions, which takes longer."""
        edits = tuple(dict.fromkeys(edits))
        key = frozenset(edits), settled
        if key not in self._outcomes:
            first = self.outcome(edits) if settled else None
            # One transition is enough if it has no actions, and must do if it has too many (see
            # `MAX_WORK`).
            if first and not 0 < first.action_count <= self._max_actions:
                return first
            self._outcomes[key] = self._run(edits, settled)
        return self._outcomes[key]

    def _run(self, edits: Iterable[CibEdit], settled: bool) -> TransitionOutcome:
        if self.runs >= self._max_runs:
            raise SchedulerError(f"the limit of {self._max_runs} simulations was reached")
        self.runs += 1
        draft = CibDraft(deepcopy(self._root))
        for edit in edits:
            edit(draft)
        cib = tostring(draft.root, "unicode").encode("ascii", "xmlcharrefreplace")
        key = sha256(cib).digest(), settled
        if key not in self._by_cib:
            self._by_cib[key] = self._simulate(cib, settled)
        return self._by_cib[key]

    def _simulate(self, cib: bytes, settled: bool) -> TransitionOutcome:
        if not settled:
            return predict_transition(self._scheduler, cib)
        final = settle(self._scheduler, cib, max_transitions=MAX_TRANSITIONS)
        stopping = (
            action.resource for action in final.actions if action.task not in ("start", "promote")
        )
        return idle_outcome(final.state)._replace(stopping=frozenset(stopping), fenced=final.fenced)
