"""The replication of each promotable resource: which node is primary, and which nodes have current data.

It is read from the promotion scores and node attributes that the agents set. Where those say nothing, as
with Redis, the probes ask the service (`ReplicaReports`)."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from enum import Enum
from functools import cache
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.input_facts import CollectionTime
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.node.recorded_operations import last_operations_in
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.sap_hana import HANA_AGENTS
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.syntax.element import Element

Attributes = Mapping[str, Mapping[str, str]]
"""The node attributes by node and name."""
OCF_TRUE = ("yes", "true", "1", "YES", "TRUE", "True", "ja", "on", "ON")
"""The shell function ocf_is_true accepts these words."""
CONNECT_SECONDS = 15
"""How long a replica may take to connect after a start or a promotion. PostgreSQL retries every 5 s, and
Redis waits 5 s before it sends a copy."""
MONITOR_SECONDS_MAX = 120
"""The longest monitor interval that is waited for before a replica counts as broken."""
POSTGRESQL_KINDS = ("pgsql", "paf")
"""The values of `Replication.kind` for PostgreSQL."""
DRBD_FENCE_PREFIX = "drbd-fence-by-handler"
"""The start of the ID of the constraint with which DRBD keeps an outdated node from being promoted."""
VALID_FENCE = "DRBD bars nodes that may have old data, so removing this constraint can lose writes"
PAF_PRIMARY, _PAF_DISCONNECTED, _PAF_STARTING = 1001, -1000, -1
"""The promotion scores of pgsqlms, the agent of PostgreSQL Automatic Failover (PAF). Any other negative score
means a lag above the parameter maxlag."""


class CopyState(Enum):
    FOLLOWS = "follows"
    """The copy receives what the primary writes. If there is no primary, it followed the last one."""
    LATEST = "latest"
    """It is the primary, or was the last one."""
    CATCHING_UP = "catching up"
    BROKEN = "broken"
    UNKNOWN = "unknown"


@ignored_when_comparing_snapshots
class ReplicaReport(NamedTuple):
    """The state of the copy of the data on one node, with the evidence."""

    resource: str
    node: str
    state: CopyState = CopyState.UNKNOWN
    text: str = ""
    """A clause about the copy, such as "it is not connected to the primary"."""
    source: str = ""
    """The command or file that shows `line`."""
    line: str = ""


@ignored_when_comparing_snapshots
class RequiredReplicas(NamedTuple):
    """The replicas that an instance needs in order to accept writes as the primary."""

    resource: str
    number: int = 0
    setting: str = ""
    """The name of the setting that requires them."""
    names: tuple[str, ...] = ("*",)
    """The names of the replicas that count, in lower case; `*` matches any name."""
    outside: tuple[str, ...] = ()
    """The connected replicas that do not belong to the cluster."""
    connected: tuple[str, ...] | None = None
    """The connected replicas that belong to it; None if that is not known."""

    def is_met_by(self, nodes: Collection[str]) -> bool:
        replicas = (*(node.lower() for node in nodes), *self.outside)
        return sum(name in self.names or "*" in self.names for name in replicas) >= self.number


@ignored_when_comparing_snapshots
@stored_as(other_nodes="others")
class ReplicaReports(NamedTuple):
    """What the services on a node say about their replicas."""

    reports: tuple[ReplicaReport, ...] = ()
    errors: tuple[ReplicaReport, ...] = ()
    """For a replica on this node that does not follow, the current error in the service's log."""
    node: str = ""
    """The node that was asked."""
    other_nodes: tuple[str, ...] = ()
    """The other nodes whose answers are included."""
    required: tuple[RequiredReplicas, ...] = ()
    """What the instances on this node require. That needs a login, so a plain diagnosis does not ask."""

    def combined(self, answers: Collection[ReplicaReports]) -> ReplicaReports:
        """Returns this answer with the best reports of all nodes. A replica knows more about itself than
        its primary does."""
        ranked = sorted(
            ((answer.node, report) for answer in answers for report in answer.reports),
            key=lambda pair: (pair[1].state is not CopyState.UNKNOWN, pair[0] == pair[1].node),
        )
        # The last report about each copy, which ranks highest, wins.
        best = {(report.resource, report.node): report for _, report in ranked}
        others = tuple(answer.node for answer in answers if answer.node != self.node)
        return self._replace(reports=tuple(best.values()), other_nodes=others)


class DataCopy(NamedTuple):
    """The copy of a resource's data on one node."""

    node: str
    running: bool
    promoted: bool
    score: int | None
    """The promotion score; None if the agent has set none."""
    report: ReplicaReport
    why_not_promotable: str = ""
    """Why a running replica must not be promoted; empty if nothing is known against that."""
    is_synchronous: bool = False
    """Whether the agent guarantees that the copy has every confirmed write."""

    @property
    def is_current(self) -> bool:
        return self.report.state in (CopyState.FOLLOWS, CopyState.LATEST)


class Replication(NamedTuple):
    """The copies of one promotable resource."""

    resource: str
    kind: str
    """How the service shows its replication, such as `pgsql`, `hana` or `drbd`; empty if it only sets
    promotion scores."""
    copies: tuple[DataCopy, ...]
    roles_just_changed: bool = False
    """Whether an instance has started or changed its role so recently that the replicas may not have
    connected yet, or their agent may not have noticed it."""
    drbd_resource: str = ""
    """DRBD's own name for it."""
    leftover_fence: str = ""
    """The ID of a fence constraint that DRBD should have removed, as all copies are equal again."""

    @property
    def primaries(self) -> list[str]:
        return [copy.node for copy in self.copies if copy.promoted]

    @property
    def replicas(self) -> list[DataCopy]:
        """Returns the copies that run without being promoted."""
        return [copy for copy in self.copies if copy.running and not copy.promoted]

    @property
    def current(self) -> list[str]:
        """Returns the nodes that are known to have the newest data."""
        return [copy.node for copy in self.copies if copy.is_current]

    def why_not_promotable(self, node: str) -> str:
        """Returns why the copy on a node must not be promoted, or an empty string."""
        return next((copy.why_not_promotable for copy in self.copies if copy.node == node), "")


class Replications(NamedTuple):
    """The replication of each promotable resource, by the ID of its primitive."""

    by_id: Mapping[str, Replication]

    @staticmethod
    def derived(facts: Facts) -> Replications | Unknown:
        cluster, pacemaker = facts.get(ClusterState), facts.get(Pacemaker)
        if isinstance(cluster, Unknown):
            return cluster
        file, asked = facts.get(PacemakerFile), facts.get(ReplicaReports)
        taken, drbd = facts.get(CollectionTime), facts.get(Drbd)
        return read_replications(
            cluster,
            None if isinstance(pacemaker, Unknown) else pacemaker,
            None if isinstance(file, Unknown) else file.source.data,
            () if isinstance(asked, Unknown) else asked.reports,
            0 if isinstance(taken, Unknown) else taken.seconds,
            drbd=None if isinstance(drbd, Unknown) else drbd,
        )

    @property
    def leftover_fences(self) -> frozenset[str]:
        """Returns the IDs of DRBD's fence constraints that are not valid any more."""
        return frozenset(item.leftover_fence for item in self.by_id.values() if item.leftover_fence)

    def objections(self) -> dict[tuple[str, str], str]:
        """Returns why each copy must not be promoted, by resource and node."""
        return {
            (id_, copy.node): copy.why_not_promotable
            for id_, replication in self.by_id.items()
            for copy in replication.copies
            if copy.why_not_promotable
        }


def score_attribute(resource: str) -> str:
    return f"master-{resource}"


def read_replications(
    cluster: ClusterState,
    pacemaker: Pacemaker | None,
    cib_xml: bytes | None = None,
    reports: Collection[ReplicaReport] = (),
    now: float = 0,
    attributes: Attributes | None = None,
    drbd: Drbd | None = None,
) -> Replications:
    """Returns the replication of each promotable resource of a cluster.

    Without a configuration, as in a pasted status, only attributes with unmistakable names count. `cib_xml`
    and `now` tell how long ago the roles have changed. `attributes`, if given, replaces the node attributes
    in `cluster` and `pacemaker`. Without `drbd`, any fence constraint counts as valid."""
    replications = {}
    role_changes = cache(lambda: _last_role_changes(cib_xml or b""))
    for instances in by_resource(cluster):
        resource = pacemaker.resources.get(instances.id) if pacemaker else None
        roles = {instance.role.lower() for instance in instances.instances}
        if resource.promotable if resource else roles & {*PROMOTED_ROLES, *UNPROMOTED_ROLES}:
            attributes = attributes or _node_attributes(cluster, pacemaker)
            reader = _CopyReader(instances, resource, attributes, pacemaker)
            asked = {report.node: report for report in reports if report.resource == instances.id}
            leftover = reader.leftover_fence(drbd, asked.values())
            copies = reader.copies([node.name for node in cluster.nodes], asked, leftover)
            age = now - role_changes().get(instances.id, 0)
            # A time far in the future comes from a wrong clock.
            recent = abs(age) < _settling_seconds(resource, asked)
            settling = cluster.in_transition or (recent and now > 0)
            replications[instances.id] = Replication(
                instances.id, reader.kind, copies, settling, reader.drbd_resource, leftover
            )
    return Replications(replications)


def _node_attributes(cluster: ClusterState, pacemaker: Pacemaker | None) -> Attributes:
    # A status lacks the permanent attributes of offline nodes, which may name the last primary.
    configured_nodes = pacemaker.nodes if pacemaker else ()
    by_node = {
        node.name or "": {setting.name: setting.value or "" for setting in node.attributes.all}
        for node in configured_nodes
    }
    for node, name, value in cluster.attributes:
        by_node.setdefault(node, {})[without_instance_number(name)] = value
    return by_node


def _last_role_changes(cib_xml: bytes) -> dict[str, float]:
    """Returns when the last start, promotion or demotion of each resource ended, as a Unix time."""
    times: dict[str, float] = {}
    for operation in last_operations_in(cib_xml):
        if operation.task in ("start", "promote", "demote"):
            end = operation.time + operation.duration
            times[operation.resource] = max(end, times.get(operation.resource, 0))
    return times


def _settling_seconds(resource: Resource | None, asked: Collection[str]) -> float:
    """Returns how long after a change of roles a broken replica may be normal. `asked` has the nodes for
    which the service itself was asked. Without any, the state comes from node attributes, which only the next
    monitor updates."""
    if asked or not resource:
        return CONNECT_SECONDS
    intervals = (
        (values.interval(operation.interval) or 0) / 1000
        for operation in resource.operations
        if operation.name == "monitor"
    )
    return CONNECT_SECONDS + min(max(intervals, default=0), MONITOR_SECONDS_MAX)


_Reading = tuple[CopyState, str, str]
"""The state of a copy, a clause about it, and the attribute that shows it."""
_UNKNOWN: _Reading = CopyState.UNKNOWN, "", ""
DISCONNECTED = "it is not connected to the primary"


class _CopyReader:
    """Reads the copies of one resource from the attributes that its agent sets."""

    def __init__(
        self,
        instances: Instances,
        resource: Resource | None,
        attributes: Attributes,
        pacemaker: Pacemaker | None,
    ) -> None:
        self.id, self.resource, self.attributes = instances.id, resource, attributes
        self.pacemaker, self.running = pacemaker, instances.nodes
        self.primaries = [
            node
            for instance in instances.instances
            if instance.role.lower() in PROMOTED_ROLES
            for node in instance.nodes
        ]
        self.kind = replication_kind(resource) if resource else ""
        if any(f"{self.id}-data-status" in known for known in attributes.values()):
            self.kind = "pgsql"
        self.drbd_resource = self._parameter("drbd_resource")
        self.fence = _drbd_fence(pacemaker, resource) if pacemaker and resource else None

    def leftover_fence(self, drbd: Drbd | None, asked: Collection[ReplicaReport]) -> str:
        """`asked` may come from another node, which has noticed a lost connection first."""
        status = drbd.named(self.drbd_resource) if drbd else None
        all_follow = all(report.state is CopyState.FOLLOWS for report in asked)
        return self.fence.id if self.fence and status and status.is_in_sync and all_follow else ""

    def copies(
        self, nodes: list[str], asked: Mapping[str, ReplicaReport], leftover_fence: str
    ) -> tuple[DataCopy, ...]:
        names = dict.fromkeys((*nodes, *self.running))
        fence = None if leftover_fence else self.fence
        copies = (self._copy(node, asked.get(node), fence) for node in names)
        return tuple(copy for copy in copies if copy.running or copy.report.line)

    def _copy(self, node: str, asked: ReplicaReport | None, fence: Element | None) -> DataCopy:
        known, promoted = self.attributes.get(node, {}), node in self.primaries
        score = values.score(known.get(score_attribute(self.id), ""))
        state, text, name = self._read(node, known, score)
        # A stopped copy and a former primary keep their attributes until the primary's agent replaces them.
        outdated = state is CopyState.LATEST or node not in self.running
        if promoted or (self.primaries and outdated):
            state, text = CopyState.LATEST if promoted else CopyState.UNKNOWN, ""
        name = name or score_attribute(self.id)
        line = f"{node}: {name}={known[name]}" if name in known else ""
        report = ReplicaReport(
            resource=self.id, node=node, state=state, text=text, source="crm_mon -1 -A", line=line
        )
        # The agent of Redis offers every instance for promotion, so with Redis even a report with an unknown
        # state is a reason not to promote the replica.
        answered = asked and (asked.state is not CopyState.UNKNOWN or self.kind == "redis")
        if asked and answered and self.primaries and not promoted:
            report = asked
        objection = ""
        if report.state in (CopyState.BROKEN, CopyState.CATCHING_UP) or report is asked:
            objection = "" if report.state is CopyState.FOLLOWS else report.text
        if not objection and (score or 0) < 0:
            objection = f"its agent forbids that with the score {known[score_attribute(self.id)]}"
        if fence and _bars(fence, {**known, "#uname": node}):
            barred = f"location '{fence.id}' bars it ({VALID_FENCE})"
            objection = f"{objection}, and {barred}" if objection else barred
        running = node in self.running
        return DataCopy(
            node=node,
            running=running,
            promoted=promoted,
            score=score,
            report=report,
            why_not_promotable=objection if running and not promoted else "",
            is_synchronous=report.state is CopyState.FOLLOWS and self._is_synchronous(known),
        )

    def _is_synchronous(self, known: Mapping[str, str]) -> bool:
        """In this mode, the agent pgsql changes the attribute before it lets the primary commit alone."""
        status = known.get(f"{self.id}-data-status")
        return self._parameter("rep_mode") == "sync" and status == "STREAMING|SYNC"

    def _parameter(self, name: str) -> str:
        return setting_text(self.resource.param(name)) if self.resource else ""

    def _read(self, node: str, known: Mapping[str, str], score: int | None) -> _Reading:
        if self.kind == "pgsql":
            return self._read_pgsql(known)
        if self.kind == "hana":
            return self._read_hana(known)
        if self.kind == "mysql" and node in self.running:
            return self._read_mysql(known)
        if self.kind == "paf" and score is not None:
            return _read_paf(score)
        if self.kind == "drbd" and node in self.running:
            return self._read_drbd(score)
        return _UNKNOWN

    def _read_pgsql(self, known: Mapping[str, str]) -> _Reading:
        """Reads the state and sync_state of pg_stat_replication, which the primary's agent copies."""
        name = f"{self.id}-data-status"
        status = known.get(name, "").partition("|")[0]
        if status in ("", "LATEST", "STREAMING"):
            states = {"LATEST": CopyState.LATEST, "STREAMING": CopyState.FOLLOWS}
            return states.get(status, CopyState.UNKNOWN), "", name
        if status == "DISCONNECT":
            return CopyState.BROKEN, DISCONNECTED, name
        return CopyState.CATCHING_UP, "it does not have all of the primary's data yet", name

    def _read_hana(self, known: Mapping[str, str]) -> _Reading:
        prefix = f"hana_{self._parameter('SID').lower()}"
        name = f"{prefix}_sync_state"
        # Newer agents only have what the hook has reported for the node's site, as a cluster property.
        hook = f"{prefix}_site_srHook_{known.get(f'{prefix}_site', '')}"
        state = known.get(name) or setting_text(
            self.pacemaker.property(hook) if self.pacemaker else None
        )
        if state == "SFAIL":
            return CopyState.BROKEN, "it is not in sync with the primary (SFAIL)", name
        states = {"PRIM": CopyState.LATEST, "SOK": CopyState.FOLLOWS}
        return states.get(state, CopyState.UNKNOWN), "", name

    def _read_mysql(self, known: Mapping[str, str]) -> _Reading:
        """Reads the attribute by which the agent marks the nodes that clients may read from. The promotion
        score is of no use here, as it stays positive if replication stops. Only the agent `mysql` is read:
        `mariadb` never sets that attribute to 1 on a replica."""
        name = self._parameter("reader_attribute") or "readable"
        if not (
            self.resource and is_agent(self.resource, "ocf:heartbeat:mysql") and self.primaries
        ):
            return _UNKNOWN
        if known.get(name) == "0":
            return CopyState.BROKEN, "it has stopped replicating, or exceeds max_slave_lag", name
        return (CopyState.FOLLOWS, "", name) if known.get(name) == "1" else _UNKNOWN

    def _read_drbd(self, score: int | None) -> _Reading:
        """Reads the score, which is one of four: for a disk that is only consistent, for access to the good
        disk of a peer, for a good disk without a peer, and for a good disk with one."""
        levels = (self._parameter("adjust_master_score") or "5 10 1000 10000").split()
        matches = [number for number, level in enumerate(levels) if values.score(level) == score]
        if matches == [3]:
            return CopyState.FOLLOWS, "", ""
        if matches == [1]:
            return CopyState.CATCHING_UP, "its own disk is not up to date", ""
        if self.primaries and (matches == [0] or (matches == [2] and len(self.running) == 2)):
            return CopyState.BROKEN, DISCONNECTED, ""
        return _UNKNOWN


def _read_paf(score: int) -> _Reading:
    if score == _PAF_DISCONNECTED:
        return CopyState.BROKEN, DISCONNECTED, ""
    if score == _PAF_STARTING:
        return CopyState.CATCHING_UP, "it is still starting to replicate", ""
    if score < 0:
        return CopyState.BROKEN, "it lags behind the primary by more than maxlag", ""
    # A demoted primary has the score 1 until the new primary has seen it.
    if score <= 1:
        return _UNKNOWN
    return CopyState.LATEST if score == PAF_PRIMARY else CopyState.FOLLOWS, "", ""


def _drbd_fence(pacemaker: Pacemaker, resource: Resource) -> Element | None:
    """Returns DRBD's fence constraint for a resource."""
    for location in pacemaker.locations:
        if location.id.startswith(DRBD_FENCE_PREFIX) and (
            location.element.get("rsc") == resource.outermost.id
        ):
            return location.element
    return None


def _bars(fence: Element, attributes: Mapping[str, str]) -> bool:
    """The constraint has one test with `ne` for each good node, of its name or of another attribute."""
    return not any(
        attributes.get(test.get("attribute") or "", "").lower() == (test.get("value") or "").lower()
        for test in fence.walk()
        if test.get("operation") == "ne"
    )


def replication_kind(resource: Resource) -> str:
    """Returns how a resource shows its replication; empty if only by its scores."""
    # Galera has no replicas: an instance is promoted once it has joined.
    return "" if is_agent(resource, "ocf:heartbeat:galera") else service_of(resource).replication


def pgsql_lock(resource: Resource) -> str:
    """Returns the file with which the agent pgsql keeps a former primary from starting; empty for other
    resources."""
    replicates = setting_text(resource.param("rep_mode")) not in ("", "none", "slave")
    if not (is_agent(resource, "ocf:heartbeat:pgsql") and replicates):
        return ""
    return f"{setting_text(resource.param('tmpdir')) or '/var/lib/pgsql/tmp'}/PGSQL.lock"


def why_not_rejoining(resource: Resource) -> str:
    """Returns why a former primary does not come back as a replica by itself after a switchover, or an
    empty string if it does."""
    if resource.promotable is False:
        return ""
    registers = setting_text(resource.param("AUTOMATED_REGISTER")) in OCF_TRUE
    if is_agent(resource, *HANA_AGENTS) and not registers:
        return "AUTOMATED_REGISTER is not true, so it must be registered with hdbnsutil first"
    # Even an orderly demotion removes the lock file only if no replica is running.
    lock = pgsql_lock(resource)
    return lock and f"it must be resynchronized first, and {lock} removed"
