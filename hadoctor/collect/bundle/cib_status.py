"""Works out what crm_mon would show, from the status section of a CIB.

Few bundles have crm_mon's XML, and the reading machine may have no Pacemaker or an older one. Resources
in containers (Pacemaker's own "bundles") are left out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from hadoctor.collect.bundle.operation_history import ResourceHistory, replay_operations
from hadoctor.facts.node.absent_nodes import Absent
from hadoctor.facts.node.cluster import (
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    Failure,
    NodeState,
    ResourceState,
    relevant_attributes,
)
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.values import boolean, score
from hadoctor.syntax.element import Element

ORIGIN = "cibadmin --query"
"""The command that findings name as the source of this state."""
INFINITY = 1_000_000
INSTANCES_MAX = 256
"""A clone is filled up with stopped instances to at most this number, whatever its clone-max says."""


class CibStatus:
    """Derives the state of nodes and resources from a CIB, following the rules of Pacemaker's scheduler."""

    def __init__(self, cib: Element, pacemaker: Pacemaker) -> None:
        self._cib, self._pacemaker = cib, pacemaker
        self._fencing = pacemaker.is_fencing_enabled is not False
        self._states = {
            state.get("uname") or state.id: state
            for state in _descendants(cib, "status", "node_state")
        }
        self._configured = {
            node.get("uname") or node.id: node
            for node in _descendants(cib, "configuration", "nodes", "node")
        }
        self._members = [
            name for name, node in self._configured.items() if node.get("type") != "remote"
        ]
        self._histories: dict[str, list[tuple[str, Element, ResourceHistory]]] = {}
        """By resource ID, an entry for each node: its name, the lrm_resource element, and the state that
        results from the operations in it."""
        for name, state in self._states.items():
            for resource in _descendants(state, "lrm", "lrm_resources", "lrm_resource"):
                self._histories.setdefault(_strip_instance_number(resource.id), []).append(
                    (name, resource, replay_operations(resource, name))
                )
        self._nodes = {name: self._member_state(name) for name in self._members}
        self._nodes.update({node.name: node for node in self._remote_states()})
        if self._fencing:
            for name in set(self._nodes_lost_with_resources()):
                self._nodes[name] = self._nodes[name]._replace(unclean=True)

    def failure_time(self, failure: Failure) -> float:
        """Returns when an action last failed, in seconds since the epoch; 0 if the CIB does not say."""
        times = (
            parse_unsigned(operation.get("last-rc-change"))
            for node, resource, _ in self._histories.get(
                _strip_instance_number(failure.resource), ()
            )
            for operation in resource.all("lrm_rsc_op")
            if (node, operation.get("operation")) == (failure.node, failure.task)
            if parse_unsigned(operation.get("rc-code")) == failure.code
        )
        return max(times, default=0)

    def membership(self) -> Membership:
        """Returns which of the configured nodes Pacemaker does not see in corosync's membership."""
        absent = (
            Absent(
                name,
                f"Pacemaker does not see {name} in corosync's ring",
                f'uname="{name}"',
                routes=(),
                one_way=False,
            )
            for name in self._members
            if name not in self._states or not _is_set(self._states[name].get("in_ccm"))
        )
        return Membership(len(self._members), tuple(absent), ORIGIN)

    def cluster(self, now: float) -> ClusterState:
        """Returns the state of the cluster. `now` is the time at which the CIB was collected."""
        histories = [
            (key, history)
            for key, entries in self._histories.items()
            for name, _, history in entries
            if name in self._nodes and self._nodes[name].online
        ]
        resources = (
            *(
                instance
                for primitive in self._pacemaker.primitives
                for instance in self._instances(primitive)
            ),
            *self._orphans(),
        )
        to_fence = {
            history.failed.node
            for key, history in histories
            if history.failed
            and self._on_fail(self._pacemaker.resources.get(key), history) == "fence"
        }
        nodes = tuple(
            node._replace(unclean=node.unclean or node.name in to_fence)
            for node in self._nodes.values()
        )
        pending = tuple(dict.fromkeys(key for key, history in histories if history.pending))
        return ClusterState(
            next((node.name for node in nodes if node.id == self._cib.get("dc-uuid")), ""),
            quorate=bool(boolean(self._cib.get("have-quorum") or "")),
            # The nodes run different releases of Pacemaker.
            has_mixed_releases=len({node.feature_set for node in nodes if node.online} - {""}) > 1,
            maintenance=bool(boolean(self._property("maintenance-mode"))),
            fencing_enabled=self._fencing,
            stop_all_resources=bool(boolean(self._property("stop-all-resources"))),
            no_quorum_policy=self._property("no-quorum-policy") or "stop",
            nodes=nodes,
            resources=resources,
            failures=tuple(failure for _, history in histories for failure in history.failures),
            fail_counts=tuple(self._fail_counts(now)),
            bans=tuple(
                Ban(constraint.id, constraint.get("rsc") or "", node)
                for constraint in _descendants(
                    self._cib, "configuration", "constraints", "rsc_location"
                )
                if (node := constraint.get("node"))
                and (score(constraint.get("score") or "") or 0) < 0
            ),
            pending_resources=pending,
            failed_probes=tuple(
                failure for _, history in histories for failure in history.failed_probes
            ),
            in_transition=bool(pending) and not all(resource.active for resource in resources),
            attributes=relevant_attributes(
                Attribute(node.name, *pair)
                for node in nodes
                for pair in sorted(self._attributes(node.name).items())
                if node.online
            ),
        )

    def _property(self, name: str) -> str:
        setting = self._pacemaker.property(name)
        return (setting.value or "") if setting else ""

    def _attributes(self, name: str) -> dict[str, str]:
        owners = (
            *_descendants(self._states.get(name), "transient_attributes"),
            self._configured.get(name),
        )
        pairs = (
            pair
            for owner in owners
            for pair in _descendants(owner, "instance_attributes", "nvpair")
        )
        return {pair.get("name") or "": pair.get("value") or "" for pair in pairs}

    def _base_node_state(self, name: str, id_: str) -> NodeState:
        """Returns the state of a node as far as its attributes show it, with `online` false."""
        values = self._attributes(name)
        health = {value for key, value in values.items() if key.startswith("#health")}
        return NodeState(
            name,
            online=False,
            standby=bool(boolean(values.get("standby", ""))),
            maintenance=bool(boolean(values.get("maintenance", ""))),
            feature_set=values.get("#feature-set", ""),
            id=id_,
            health=next((color for color in ("red", "yellow") if color in health), "green"),
            # The node has been asked to shut down.
            leaving=values.get("shutdown", "0") != "0",
        )

    def _member_state(self, name: str) -> NodeState:
        """Returns the state of a cluster node, as opposed to a remote node.

        In its node_state element, `in_ccm` says whether it is in corosync's membership, `crmd` whether its
        controller runs, `join` whether it has joined the DC, and `expected` whether it should be a
        member."""
        node, state = self._base_node_state(name, self._configured[name].id), self._states.get(name)
        if state is None or state.get("in_ccm") is None:
            unseen_is_unclean = boolean(self._property("startup-fencing")) is not False
            return node._replace(unclean=self._fencing and unseen_is_unclean)
        in_ring, running = _is_set(state.get("in_ccm")), _is_set(state.get("crmd"))
        joined, expected = (state.get(key) == "member" for key in ("join", "expected"))
        if not self._fencing:
            crashed = in_ring and not running and expected and not node.leaving
            return node._replace(online=in_ring and running and joined, unclean=crashed)
        if node.leaving:
            return node._replace(online=running)
        # The attribute `terminate` is a request to fence the node.
        requested = in_ring and _is_set(self._attributes(name).get("terminate"))
        if requested or state.get("join") == "banned" or (expected and not (in_ring and running)):
            return node._replace(online=in_ring, unclean=True)
        pending = (in_ring or running) and not (joined and expected)
        return node._replace(online=in_ring, pending=pending, standby=node.standby or pending)

    def _nodes_lost_with_resources(self) -> Iterator[str]:
        """Yields the offline nodes that left with a managed resource running, and have not been fenced."""
        for primitive in self._pacemaker.primitives:
            for name, _, history in self._histories.get(primitive.id, ()):
                node = self._nodes.get(name)
                if not node or node.online or node.maintenance or history.role == "Stopped":
                    continue
                # A remote node is also offline while its connection resource moves, so it only counts as
                # lost if that resource has failed.
                lost = node.type == "member" or any(
                    connection.failed for _, _, connection in self._active_on(name)
                )
                fenced = _is_set(self._states[name].get("node_fenced"))
                if lost and not fenced and self._stopped_state(primitive, []).managed:
                    yield name

    def _remote_states(self) -> Iterator[NodeState]:
        """Yields the states of remote nodes and guest nodes."""
        for primitive in self._pacemaker.primitives:
            remote = primitive.agent is not None and primitive.agent.name == "ocf:pacemaker:remote"
            if name := primitive.id if remote else _meta(primitive, "remote-node"):
                online = any(not history.failed for _, _, history in self._active_on(name))
                yield self._base_node_state(name, name)._replace(online=online, type="remote")

    def _active_on(self, resource: str) -> Iterator[tuple[NodeState, Element, ResourceHistory]]:
        """Yields each node on which a resource counts as active, with its lrm_resource element and its
        history there."""
        configured = self._pacemaker.resources.get(resource)
        # Pacemaker does not stop an unmanaged resource when its node leaves, so it still counts as active
        # there.
        unmanaged = configured is not None and not self._stopped_state(configured, []).managed
        for name, element, history in self._histories.get(resource, ()):
            node = self._nodes.get(name)
            if (
                node
                and (node.online or node.unclean or node.maintenance or unmanaged)
                and history.role != "Stopped"
            ):
                yield node, element, history

    def _on_fail(self, resource: Resource | None, history: ResourceHistory) -> str:
        """Returns the on-fail setting for the resource's current failure, or an empty string if it has
        none."""
        if resource is None or history.failed is None:
            return ""
        task = history.failed.task
        configured = (
            operation.get("on-fail")
            for operation in _descendants(resource.element, "operations", "op")
            if operation.get("name") == task
        )
        default = "restart" if task != "stop" else "fence" if self._fencing else "block"
        return next(filter(None, configured), default)

    def _stopped_state(self, resource: Resource, ancestors: list[Resource]) -> ResourceState:
        """Returns the state that a resource has when it is stopped. `ancestors` lists its parents, the
        outermost first."""
        maintenance = (self._property("maintenance-mode"), _meta(resource, "maintenance"))
        return ResourceState(
            resource.id,
            resource.agent.name if resource.agent else "",
            "Stopped",
            target_role=_meta(resource, "target-role"),
            managed=boolean(_meta(resource, "is-managed")) is not False
            and not any(map(boolean, maintenance)),
            parent_kind=ancestors[-1].kind.replace("master", "clone") if ancestors else "",
            parents=tuple(parent.id for parent in ancestors),
            disabled=any(_meta(parent, "target-role").lower() == "stopped" for parent in ancestors),
        )

    def _instances(self, resource: Resource) -> list[ResourceState]:
        """Returns a state for each instance of a cloned primitive, and a single state for any other
        primitive."""
        ancestors = list(_ancestors(resource))
        if any(parent.kind == "bundle" for parent in ancestors):
            return []
        stopped, instances = self._stopped_state(resource, ancestors), []
        for node, _, history in self._active_on(resource.id):
            reaction = self._on_fail(resource, history)
            instances.append(
                stopped._replace(
                    role="Unpromoted"
                    if resource.promotable and history.role == "Started"
                    else history.role,
                    nodes=(node.name,),
                    failed=reaction not in ("", "ignore"),
                    ignored=reaction == "ignore",
                    blocked=reaction == "block",
                    managed=stopped.managed and not node.maintenance and reaction != "block",
                )
            )
        if resource.clone is not None:
            wanted = parse_unsigned(_meta(resource.clone, "clone-max") or str(len(self._nodes)))
            return instances + [stopped] * (min(wanted, INSTANCES_MAX) - len(instances))
        worst = max(instances, key=lambda instance: instance.failed, default=stopped)
        return [
            worst._replace(nodes=tuple(name for instance in instances for name in instance.nodes))
        ]

    def _orphans(self) -> Iterator[ResourceState]:
        """Yields the active resources that are no longer configured."""
        # Pacemaker creates the resources of a bundle itself, with IDs that begin with the bundle's ID.
        implicit = tuple(
            f"{resource.id}-"
            for resource in self._pacemaker.top_level_resources
            if resource.kind == "bundle"
        )
        for key in self._histories:
            if key in self._pacemaker.resources or key in self._nodes or key.startswith(implicit):
                continue
            for node, element, history in self._active_on(key):
                agent = ":".join(filter(None, map(element.get, ("class", "provider", "type"))))
                yield ResourceState(key, agent, history.role, (node.name,), orphaned=True)

    def _fail_counts(self, now: float) -> Iterator[FailCount]:
        for node in (name for name, state in self._nodes.items() if state.online):
            counts: Counter[str] = Counter()
            last: dict[str, int] = {}
            for name, value in self._attributes(node).items():
                if name.startswith("last-failure-"):
                    key = name.removeprefix("last-failure-").partition("#")[0]
                    last[key] = max(last.get(key, 0), parse_unsigned(value))
                if name.startswith("fail-count-"):
                    counts[name.removeprefix("fail-count-").partition("#")[0]] += score(value) or 0
            for name, count in counts.items():
                if count and (
                    resource := self._pacemaker.resources.get(_strip_instance_number(name))
                ):
                    threshold = score(_meta(resource, "migration-threshold") or "INFINITY")
                    age = int(now) - last[name] if last.get(name) else None
                    yield FailCount(name, node, min(count, INFINITY), threshold or 0, age)


def _descendants(element: Element | None, *path: str) -> list[Element]:
    """Returns the elements that are reached from `element` by following the tags in `path`."""
    elements = [] if element is None else [element]
    for tag in path:
        elements = [child for parent in elements for child in parent.all(tag)]
    return elements


def _ancestors(resource: Resource) -> Iterator[Resource]:
    """Yields the parents of a resource, the outermost first."""
    if resource.parent is not None:
        yield from _ancestors(resource.parent)
        yield resource.parent


def _meta(resource: Resource, name: str) -> str:
    setting = resource.meta(name)
    return (setting.value or "") if setting else ""


def _strip_instance_number(instance: str) -> str:
    return instance.partition(":")[0]


def _is_set(value: str | None) -> bool:
    """Returns whether a node's flag, such as in_ccm or crmd, is true. Instead of `true` or `online`,
    Pacemaker 2.1.7 and later write the time since which the flag is true, or 0."""
    return value == "online" or parse_unsigned(value) > 0 or bool(boolean(value or ""))
