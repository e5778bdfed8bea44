"""Joins the incidents in the logs with the causes of a diagnosis, so that all commands give one account
of a cluster.

An incident whose node or resource is still down becomes part of the finding that shows this. Any other
one is mentioned in a single line. So rule codes, exit codes and repairs do not depend on the logs.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from enum import IntEnum, auto

from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.command import prefixed
from hadoctor.condition import Condition
from hadoctor.diagnosis.current_transition import silent_members
from hadoctor.diagnosis.graph import OBSERVED, causal_role
from hadoctor.diagnosis.recent_incidents import (
    FENCING_SIGN_COUNT,
    JUST_NOW_SECONDS,
    comparable_names,
    describe_recent_incident,
    incident_signs,
    main_incident,
    nodes_went_down,
    seconds_since,
)
from hadoctor.diagnosis.root_causes.measurements import is_path_measurement
from hadoctor.diagnosis.urgency import is_current_problem, layer_of, when_of
from hadoctor.engine import Account, Cause
from hadoctor.facts import Unknown
from hadoctor.facts.logs.incidents import History, Incident, Trigger
from hadoctor.facts.logs.quoting import strip_log_prefix
from hadoctor.facts.logs.trouble import after_level
from hadoctor.facts.node.absent_nodes import Alive
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.log import Log, RecentLog
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Note, Reported, guided
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.rule import When
from hadoctor.thing import ThingKind

CLOCK_RECOVERY_SECONDS = 900.0
"""Seconds for which a clock may still be wrong because its machine was frozen."""
MAX_QUOTED_STEPS = 3


class _DownSign(IntEnum):
    """How a finding shows that a node is down, the most direct way first."""

    KILLED = auto()
    """A pasted line says that its daemon was killed, which is the incident itself."""
    DAEMON = auto()
    MEMBERSHIP = auto()
    ALONE = auto()
    """The node is cut off from the network, and itself reports that the others are missing."""
    PACEMAKER = auto()
    LINKS = auto()


_SIGN_CONDITIONS = {
    _DownSign.KILLED: Condition.DAEMON_KILLED,
    _DownSign.DAEMON: Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN,
    _DownSign.MEMBERSHIP: Condition.NODE_ABSENT,
    _DownSign.ALONE: Condition.NODE_ABSENT,
    _DownSign.PACEMAKER: Condition.NOT_JOINED | Condition.NODE_UNCLEAN | Condition.FENCED,
    _DownSign.LINKS: Condition.LINK_DOWN,
}


def with_incidents(
    causes: Sequence[Cause], history: History | None, snapshots: Snapshots, roster: Roster
) -> tuple[list[Cause], Account]:
    """Returns the causes with the incidents behind them, and an `Account` of those incidents.
    `with_transition` later adds what the cluster is doing now."""
    causes = [_with_silent_nodes(cause, snapshots, roster) for cause in causes]
    if history is None:
        logs = (member.facts.get(RecentLog) for member in snapshots.members)
        unread = (
            f"the logs were not searched for an incident ({log.why})"
            for log in logs
            if isinstance(log, Unknown) and timed_out(log)
        )
        recent = describe_recent_incident(snapshots.members) or next(unread, "")
        return list(causes), Account(recent=recent)
    linker = _IncidentLinker(list(causes), history, snapshots, roster)
    for incident in reversed(history.incidents):
        linker.link(incident)
    explaining_incident = next((cause.incident for cause in linker.causes if cause.incident), None)
    return linker.causes, Account(
        explaining_incident or main_incident(history), history, linker.describe_unlinked()
    )


def _with_silent_nodes(cause: Cause, snapshots: Snapshots, roster: Roster) -> Cause:
    """Changes the advice for a failed link if the node at its other end has stopped answering on all links.
    That node is about to be lost, and may be down rather than disconnected."""
    root, role = cause.finding, causal_role(cause.finding)
    if role.shows != Condition.LINK_DOWN or role.causes or role.evidence != OBSERVED:
        return cause
    names = roster.nodes_about(root)
    if not names or names - {
        name for member in snapshots.members for name in silent_members(member)
    }:
        return cause
    step = f"check whether {listed(sorted(names))} is still running, and diagnose again in a few seconds"
    return cause._replace(finding=root._replace(finding=root.finding._replace(fix=guided(step))))


class _IncidentLinker:
    """Links incidents to the causes that show their effects. The latest incident must come first."""

    def __init__(
        self, causes: list[Cause], history: History, snapshots: Snapshots, roster: Roster
    ) -> None:
        self.causes, self.history, self.snapshots, self.roster = causes, history, snapshots, roster
        logs = (member.facts.get(Log) for member in snapshots.members)
        self.is_pasted = any(isinstance(log, Log) and log.pasted for log in logs)
        self.described: list[Incident] = []
        """The incidents that a finding already describes."""
        self.lost_later: frozenset[str] = frozenset()
        """The nodes that were lost in the incidents linked so far. Those incidents are later in time, so an
        earlier one cannot explain the present state of these nodes."""
        self.sending_nodes = _sending_nodes(snapshots.members)

    def link(self, incident: Incident) -> None:
        absent = self._canonical_names(incident.absent)
        down = absent - self.lost_later
        # A node whose packets arrive is no longer down: it has been started again. The exception is a node
        # that is cut off from the network, which may send packets all along.
        if incident.trigger is not Trigger.CUT_OFF:
            down -= self.sending_nodes
        # Pasted lines that report a loss are about that incident, even if the node is back.
        logged_as_lost = (
            self._canonical_names(incident.lost) - self.lost_later
            if self.is_pasted
            else frozenset()
        )
        self.lost_later |= self._canonical_names(incident.lost)
        if down or logged_as_lost:
            self._link_node(incident, down, logged_as_lost)
        if incident.trigger is Trigger.FAILURE and incident not in self.described:
            self._link_resources(incident)
        elif incident.trigger is Trigger.STOOD_STILL and incident not in self.described:
            self._link_clock(incident)

    def _canonical_names(self, names: Collection[str]) -> frozenset[str]:
        return comparable_names([self.roster.aliases.get(name, name) for name in names])

    def _seen_on(self, reported: Reported) -> frozenset[str]:
        return self._canonical_names(reported.on or [self.roster.node_of(reported.finding.at)])

    def _age(self, moment: float) -> float:
        return seconds_since(moment, self.history, self.snapshots)

    def _sentence(self, incident: Incident) -> str:
        # Pasted lines do not say what time it is.
        when = "" if self.is_pasted else f" ({ago(self._age(incident.start))})"
        return incident.cause + when

    def _sign(
        self, reported: Reported, incident: Incident, down: frozenset[str]
    ) -> _DownSign | None:
        """Returns how a finding shows that one of the nodes `down` is down, or None if it does not."""
        shows = causal_role(reported).shows
        named = self._canonical_names(self.roster.nodes_about(reported))
        is_death = incident.trigger is Trigger.DAEMON_DIED and bool(reported.finding.shows)
        # `causal_role` drops a condition from `shows` if the log message also gives its reason. A killed
        # daemon must count here even then.
        shows |= reported.finding.shows & Condition.DAEMON_KILLED
        observer = self.roster.node_of(reported.finding.at)
        nodes = {
            _DownSign.KILLED: self._seen_on(reported) if is_death else frozenset(),
            _DownSign.DAEMON: self._seen_on(reported),
            # A message of corosync has only the ID of the node that it lost. A count of votes shows
            # only that a node other than the observer is missing.
            _DownSign.MEMBERSHIP: named
            or (down if reported.finding.shows else down - self._seen_on(reported)),
            _DownSign.ALONE: self._canonical_names([] if nodes_went_down(incident) else [observer]),
            _DownSign.PACEMAKER: named,
            _DownSign.LINKS: named if self._age(incident.end) < JUST_NOW_SECONDS else frozenset(),
        }
        return next(
            (sign for sign in _DownSign if shows & _SIGN_CONDITIONS[sign] and nodes[sign] & down),
            None,
        )

    def _link_node(
        self, incident: Incident, down: frozenset[str], logged_as_lost: frozenset[str]
    ) -> None:
        """Makes the incident the cause of the findings that only say that its nodes are down. A defect that
        explains these findings stays their cause.

        `down` are the nodes that are still down. `logged_as_lost` is only set for pasted log lines."""
        went_down = nodes_went_down(incident)
        symptoms, signs = [], []
        for number, cause in enumerate(self.causes):
            shown = [
                (sign, reported)
                for reported in cause.findings
                if (
                    sign := self._sign(
                        reported, incident, logged_as_lost if reported.finding.shows else down
                    )
                )
                is not None
            ]
            if cause.incident and shown and incident.is_orderly and not self.is_pasted:
                self.causes[number] = self._with_earlier_stop(cause, incident, shown[0][1])
            if cause.incident or not shown:
                continue
            self.causes[number] = cause._replace(incident=incident)
            root = cause.finding
            # No packet comes back from a node that is down, which says nothing about the network. That
            # applies to measurements, to causes found by ruling out others, and to traced packets.
            is_silence = (
                went_down
                and (
                    is_path_measurement(root)
                    or root.finding.by_exclusion
                    or isinstance(root.finding.data, PacketPath)
                )
                and frozenset() < self._canonical_names(self.roster.nodes_about(root)) <= down
            )
            if is_silence or (
                shown[0][1] is root
                and (shown[0][0] is _DownSign.KILLED or not causal_role(root).causes)
            ):
                symptoms.append(number)
                signs += shown if is_silence else shown[:1]
        if not symptoms:
            return
        self.described.append(incident)
        # An orderly stop may have followed an error that was not understood.
        is_doubtful = incident.trigger is Trigger.SHUT_DOWN and not self.history.complete
        if (incident.trigger is Trigger.UNKNOWN and not incident.fenced) or (
            is_doubtful and self.is_pasted
        ):
            return
        sign, root = min(signs, key=lambda entry: entry[0])
        consequences = [
            reported._replace(follows_from=root.code)
            for number in symptoms
            for reported in self.causes[number].findings
            if reported is not root
        ]
        finding = self._explained_by_incident(
            root, incident, sign, down if went_down else frozenset()
        )
        affected = (
            name for reported in (root, *consequences) for name in reported.affects or reported.on
        )
        root = root._replace(
            finding=finding,
            follows_from="",
            affects=self.roster.ordered(frozenset(affected) - set(root.on)),
        )
        self._put_first(Cause(root, tuple(consequences), incident=incident), symptoms)

    def _with_earlier_stop(self, cause: Cause, stop: Incident, shown: Reported) -> Cause:
        """Returns a cause that has a later incident, with the stop of another node that it is about. `shown`
        is the finding that misses that node."""
        root = cause.finding
        if shown is root:
            message = f"{root.finding.message}; {self._sentence(stop)}"
            root = root._replace(finding=root.finding._replace(message=message))
        return cause._replace(finding=root, earlier_stops=(*cause.earlier_stops, stop))

    def _explained_by_incident(
        self, root: Reported, incident: Incident, sign: _DownSign, went_down: frozenset[str]
    ) -> Finding:
        """Returns a finding with the incident as its reason. The rule's own assumptions and advice are
        replaced if they are only about the nodes that `went_down`."""
        if sign is _DownSign.KILLED:
            return root.finding
        finding, orderly = (
            self._with_incident_first(root.finding, incident),
            incident.trigger is Trigger.SHUT_DOWN,
        )
        advice = "" if orderly else next(iter(incident.advice), "")
        if sign is _DownSign.DAEMON:
            if orderly and self._has_failed_since(root, incident):
                return root.finding
            if orderly:
                # The finding stays first: why the daemon does not start again matters more than its stop.
                return finding._replace(
                    message=f"{root.finding.message}; {self._sentence(incident)}"
                )
            if advice and finding.fix and not finding.fix.edits:
                return finding._replace(fix=guided(finding.fix.title, prefixed("then ", advice)))
            return finding
        names = sorted(self.roster.nodes_about(root))
        if not frozenset() < self._canonical_names(names) <= went_down:
            return finding
        # The incident replaces the rule's assumption about the cause.
        if isinstance(finding.data, Alive) and not orderly:
            return finding._replace(guess="", by_exclusion=False)
        # A log line shows one fencing, but the fencer's history shows a loop, which a start would continue.
        role = causal_role(root)
        if role.shows & Condition.FENCED and role.evidence == OBSERVED:
            return finding
        later = prefixed("then ", advice) if advice else ""
        return finding._replace(
            guess="",
            by_exclusion=False,
            why=f"{listed(names)} {'have' if names[1:] else 'has'} not rejoined since",
            notes=tuple(self._notes(incident)),
            fix=guided(
                f"to bring it back, boot {listed(names)} if needed, and run there",
                FIX_COMMAND,
                later,
            ),
        )

    def _has_failed_since(self, reported: Reported, incident: Incident) -> bool:
        """Returns whether corosync has exited with an error after the start of an incident, on a node of the
        finding. The incident is then no longer why it is down."""
        for member in self.snapshots.members:
            log, services = member.facts.get(Log), member.facts.get(Services)
            unit = services.get("corosync") if isinstance(services, Services) else None
            failure = log.failed_exit if isinstance(log, Log) else None
            # A corosync that cannot read its configuration does not find its log file: only systemd knows.
            if self._canonical_names([member.name]) <= self._seen_on(reported) and (
                (unit and unit.result == "exit-code")
                or (failure and (failure.last or 0) > incident.start)
            ):
                return True
        return False

    def _with_incident_first(self, finding: Finding, incident: Incident) -> Finding:
        """Returns a finding that begins with the incident and its evidence."""
        quoted_lines = {at.text for at in (finding.at, *(note.at for note in finding.notes))}
        notes = (note for note in self._notes(incident) if note.at.text not in quoted_lines)
        return finding._replace(
            message=f"{self._sentence(incident)}; {finding.message}",
            common=finding.common or finding.message,
            notes=(*notes, *finding.notes),
        )

    def _notes(self, incident: Incident) -> Iterator[Note]:
        decisive = [step for step in incident.steps if step.shows_cause and step.lines]
        for step in decisive[:MAX_QUOTED_STEPS]:
            line = step.lines[0]
            plain = self.snapshots.is_local_only or line.node in line.origin
            origin = line.origin if plain else f"{line.node}:{line.origin}"
            # pacemaker.log has details for developers after a bar.
            # Only the message itself is quoted, without the line's time, program and level.
            text = strip_log_prefix(after_level(line.text.replace("\t", " "))).partition(" | ")[0]
            where = "" if step.node == line.node else f"{step.node}: "
            yield Note(evidence(origin, text), where + step.text)

    def _put_first(self, cause: Cause, replaced: Sequence[int]) -> None:
        """Replaces the causes at the positions `replaced` with `cause`, and moves it to the front. Only more
        severe causes, and equally severe ones whose reason is known, can stay ahead of it."""

        def weight(entry: Cause) -> tuple[bool, int]:
            return is_current_problem(entry.findings), max(
                reported.severity for reported in entry.findings
            )

        def stays_ahead(other: Cause) -> bool:
            role = causal_role(other.finding)
            explained = other.incident or role.causes or (other.consequences and not role.shows)
            return weight(other) > weight(cause) or (
                weight(other) == weight(cause) and bool(explained)
            )

        others = [other for number, other in enumerate(self.causes) if number not in replaced]
        place = next((n for n, other in enumerate(others) if not stays_ahead(other)), len(others))
        # A cluster is meant to survive an orderly stop, so the defect that kept it from doing so comes first.
        # The same goes for a defect that breaks Pacemaker on the node where a daemon died.
        incident = cause.incident
        lets_defects_lead = incident and (
            incident.is_orderly
            or (
                incident.trigger is Trigger.DAEMON_DIED
                and any(
                    causal_role(other.finding).causes & Condition.PACEMAKER_FAILING
                    and self._seen_on(other.finding) == self._canonical_names([incident.node or ""])
                    for other in others[:place]
                )
            )
        )
        others.insert(place if lets_defects_lead else min(place, *replaced), cause)
        self.causes = others

    def _link_resources(self, incident: Incident) -> None:
        """Links a failure to the findings about its resource, and adds what happened just before it."""
        for number, cause in enumerate(self.causes):
            failed = [
                reported
                for reported in cause.findings
                if causal_role(reported).shows
                & (Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN)
                or when_of(reported) is When.PAST
                if (ThingKind.RESOURCE, next(iter(incident.resources), ""))
                in reported.finding.about
            ]
            if cause.incident or not failed:
                continue
            root = cause.finding
            if incident.probable_reason and failed[0] is root and not causal_role(root).causes:
                finding = root.finding._replace(
                    message=f"{root.finding.message}; probably because {incident.probable_reason}",
                    notes=(*self._notes(incident), *root.finding.notes),
                )
                root = root._replace(finding=finding)
            self.causes[number] = cause._replace(finding=root, incident=incident)
            if not incident.fenced:
                self.described.append(incident)

    def _link_clock(self, incident: Incident) -> None:
        """Links a frozen machine to the finding about its clock, which stood still with it."""
        for number, cause in enumerate(self.causes):
            root = cause.finding
            if (
                not cause.incident
                and (layer_of(root), when_of(root)) == ("time", When.NOW_WITHOUT_OUTAGE)
                and self._seen_on(root) == self._canonical_names([incident.node or ""])
                and self._age(incident.end) < CLOCK_RECOVERY_SECONDS
            ):
                root = root._replace(finding=self._with_incident_first(root.finding, incident))
                self.described.append(incident)
                self._put_first(cause._replace(finding=root, incident=incident), [number])
                return

    def describe_unlinked(self) -> str:
        """Returns a line on the main incident that no finding describes. What people did on purpose is left
        out, unless it got a node fenced."""
        routine = Trigger.COMMAND, Trigger.POLICY, Trigger.SHUT_DOWN
        # "These logs do not show why" would contradict the finding that has the reason.
        explained = [
            cause.incident
            for cause in self.causes
            if cause.incident and cause.incident.trigger is Trigger.UNKNOWN
        ]
        undescribed = tuple(
            incident
            for incident in self.history.incidents
            if incident not in self.described
            and (incident.fenced or not (incident.trigger in routine or incident in explained))
        )
        if any(incident.fenced for incident in self.history.incidents) or not any(
            # The history may lack a fencing that the facts show: a fenced node does not log its own fencing,
            # and an older fencing is not in the logs that were read.
            sign.rank < FENCING_SIGN_COUNT
            for member in self.snapshots.members
            for sign in incident_signs(member)
        ):
            return (
                self._sentence(main_incident(self.history._replace(incidents=undescribed)))
                if undescribed
                else ""
            )
        return describe_recent_incident(self.snapshots.members)


def _sending_nodes(members: Sequence[Member]) -> frozenset[str]:
    """Returns the nodes outside the ring from whose corosync packets arrive."""
    paths = (member.facts.get(PacketPaths) for member in members)
    trails = (trail for fact in paths if isinstance(fact, PacketPaths) for trail in fact.trails)
    return comparable_names(
        [
            trail.name
            for trail in trails
            if not trail.is_member and (trail.arrived or trail.misdirected)
        ]
    )
