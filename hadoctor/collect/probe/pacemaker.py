"""Asks Pacemaker for the state of the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime
from html import unescape

from hadoctor.collect.probe.gather import Recorded, optional
from hadoctor.collect.probe.query import ask, error, refused, reply, running
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import (
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    Failure,
    NodeState,
    Operation,
    ResourceState,
    by_resource,
    telling,
)
from hadoctor.facts.node.running import number
from hadoctor.model.pacemaker.options import spellings
from hadoctor.syntax.element import Element
from hadoctor.target import PACEMAKERS

COMMAND = ("crm_mon", "-1", "-r", "--output-as=xml")
OLDER = ("crm_mon", "-1", "-r", "--as-xml")
"""The command for releases before 2.0.3."""
GLANCE = 2.0
"""Seconds for the call of crm_mon before all probes, which wait for it."""
UNFIT = (2, 5)
"""The return codes "invalid parameter" and "not installed". After a probe with one of them, the resource
silently stays off that node."""
ELECTION = 30
"""Seconds after the start within which a first designated controller is elected: dc-deadtime, 20 s
by default, and then the election."""
AROUND = ("group", "clone", "bundle", "replica")
_KEY = re.compile(r"(.+)_[a-z-]+_\d+")
_STATE = re.compile(r"\bS_[A-Z_]+")


def cluster(world: World) -> ClusterState | Unknown:
    state = _shown(world)
    if isinstance(state, Unknown):
        return state
    return state._replace(at_work=_at_work(optional(world), state), starting=starting(world, state))


def glance(world: World) -> ClusterState | Unknown:
    """Returns the state before any probe runs, for `recheck_state`."""
    return _shown(world, GLANCE)


def confirmed(world: World, state: ClusterState, before: ClusterState | Unknown) -> ClusterState:
    """Reads the state again after the last probe, and returns `state` with a note if it has changed.

    Probes read at different moments. So if a resource has moved meanwhile, addresses, units and the CIB may
    contradict `state` although nothing is wrong."""
    changed = any(
        (other.nodes, other.resources) != (state.nodes, state.resources)
        for other in (before, _shown(world))
        if isinstance(other, ClusterState)
    )
    return state._replace(at_work=state.at_work or changed, changed=changed)


def _shown(world: World, limit: float = 10.0) -> ClusterState | Unknown:
    result = world.run(*COMMAND, limit=limit)
    if isinstance(result, Unknown):
        return result
    root = reply(" ".join(COMMAND), result.out)
    if root is None and not result.ok:
        older = world.run(*OLDER, limit=limit)
        root = None if isinstance(older, Unknown) else reply(" ".join(OLDER), older.out)
    if root is None:
        return refused(world, COMMAND, (result.err.strip().splitlines() or ["no XML"])[-1])
    return read_cluster(root) or refused(world, COMMAND, error(root))


def dc_state(world: World, cluster: ClusterState) -> str:
    """Returns the state of the designated controller, e.g. S_IDLE or S_TRANSITION_ENGINE, or an empty
    string if it is unknown."""
    if not cluster.dc:
        return ""
    result = world.run("crmadmin", "--status", cluster.dc, limit=3.0)
    # Releases before 2.1 print to standard error.
    match = None if isinstance(result, Unknown) else _STATE.search(result.out + result.err)
    return match[0] if match else ""


def live_cib(world: World) -> bytes | Unknown:
    """Returns the configuration and status that the cluster uses now."""
    result = ask(world, "cibadmin", "--query", limit=8.0)
    if isinstance(result, Unknown):
        return result
    if "<cib" not in result.out:
        return Unknown("unexpected output of cibadmin")
    return result.out.encode("utf-8", "replace")


def _at_work(world: World, cluster: ClusterState) -> bool:
    """Returns whether the cluster is running a transition. The controller is only asked if a resource may
    not have its final role."""
    unpromoted = any(resource.unpromoted for resource in by_resource(cluster))
    final = all(
        resource.active and not (resource.changing or resource.orphaned)
        for resource in cluster.resources
    )
    return (unpromoted or not final) and dc_state(world, cluster) not in ("", IDLE)


def starting(world: World, cluster: ClusterState) -> bool:
    """Returns whether Pacemaker started so recently that the lack of a designated controller is normal."""
    processes = {} if cluster.dc else running(world, ("pacemakerd",))
    if isinstance(processes, Unknown) or not processes:
        return False
    since = processes["pacemakerd"].started
    return since is not None and 0 <= world.now() - since < ELECTION


def read_cluster(root: Element) -> ClusterState | None:
    """Reads the XML of crm_mon. Returns None if it lists no nodes, because crm_mon could not reach the
    daemons."""
    by_tag = {child.tag: child for child in root.children}
    if "nodes" not in by_tag:
        return None
    summary = (
        {child.tag: child for child in by_tag["summary"].children} if "summary" in by_tag else {}
    )
    dc, options = summary.get("current_dc"), summary.get("cluster_options")
    present = dc is not None and dc.get("present") == "true"
    now = summary["last_update"].get("time") if "last_update" in summary else None
    operations = tuple(dict.fromkeys(_pending(by_tag.get("node_history"), now)))
    return ClusterState(
        (dc.get("name") or "") if dc is not None and present else "",
        quorate=_true(dc, "with_quorum"),
        mixed=_true(dc, "mixed_version"),
        maintenance=_true(options, "maintenance-mode"),
        fencing=_true(options, *spellings("fencing-enabled", PACEMAKERS["3.0"])),
        stopped=_true(options, "stop-all-resources"),
        no_quorum_policy=(options.get("no-quorum-policy") or "") if options is not None else "",
        nodes=tuple(_node(node) for node in by_tag["nodes"].all("node")),
        resources=tuple(_resources(by_tag.get("resources"))),
        failures=tuple(_failure(failure) for failure in _all(by_tag.get("failures"), "failure")),
        fail_counts=tuple(_counts(by_tag.get("node_history"), now)),
        bans=tuple(
            Ban(ban.get("id") or "", ban.get("resource") or "", ban.get("node") or "")
            for ban in _all(by_tag.get("bans"), "ban")
        ),
        pending=tuple(dict.fromkeys(operation.resource for operation in operations)),
        operations=operations,
        unfit=tuple(dict.fromkeys(_unfit(by_tag.get("node_history")))),
        attributes=telling(
            Attribute(node.get("name") or "", pair.get("name") or "", pair.get("value") or "")
            for node in _all(by_tag.get("node_attributes"), "node")
            for pair in node.all("attribute")
        ),
    )


def _pending(history: Element | None, now: str | None) -> Iterator[Operation]:
    """Yields the operations that have no result yet. They have the code 193, PCMK_OCF_UNKNOWN."""
    for node in _all(history, "node"):
        for resource in node.all("resource_history"):
            for operation in resource.all("operation_history"):
                if operation.get("rc") == "193":
                    task, age = (
                        operation.get("task") or "",
                        between(operation.get("last-rc-change"), now),
                    )
                    yield Operation(resource.id, task, node.get("name") or "", age or 0)


def between(*times: str | None) -> int | None:
    """Returns the seconds between two local times of crm_mon, or None if one cannot be read."""
    try:
        start, end = (datetime.strptime(time or "", "%a %b %d %H:%M:%S %Y") for time in times)
    except ValueError:
        return None
    return int((end - start).total_seconds())


def _unfit(history: Element | None) -> Iterator[Failure]:
    for node in _all(history, "node"):
        for resource in node.all("resource_history"):
            for operation in resource.all("operation_history"):
                code = number(operation.get("rc"))
                if operation.get("task") == "probe" and code in UNFIT:
                    meaning, node_name = operation.get("rc_text") or "", node.get("name") or ""
                    yield Failure(resource.get("id") or "", "probe", node_name, code, meaning)


def _all(element: Element | None, tag: str) -> Iterator[Element]:
    return element.all(tag) if element is not None else iter(())


def _true(element: Element | None, *names: str) -> bool:
    return element is not None and any(element.get(name) == "true" for name in names)


def _node(element: Element) -> NodeState:
    return NodeState(
        element.get("name") or "",
        _true(element, "online"),
        _true(element, "standby", "standby_onfail"),
        _true(element, "maintenance"),
        _true(element, "pending"),
        _true(element, "unclean"),
        element.get("type") or "member",
        element.get("feature_set") or "",
        element.get("id") or "",
        _true(element, "standby_onfail"),
        element.get("health") or "",
        _true(element, "shutdown"),
    )


def _resources(section: Element | None) -> Iterator[ResourceState]:
    children = section.children if section is not None else []
    todo: list[tuple[Element, tuple[str, ...], tuple[str, ...], bool]] = [
        (element, (), (), False) for element in reversed(children)
    ]
    while todo:
        element, ids, kinds, disabled = todo.pop()
        if element.tag == "resource":
            yield _resource(element, ids, kinds, disabled)
        elif element.tag in AROUND:
            parent_id = element.get("id") or ""
            # A replica is a numbered part of its bundle.
            parent_ids = ids if element.tag == "replica" else (*ids, parent_id)
            disabled = disabled or _true(element, "disabled")
            inside = (parent_ids, (*kinds, element.tag), disabled)
            todo += [(child, *inside) for child in reversed(element.children)]


def _resource(
    element: Element, ids: tuple[str, ...], kinds: tuple[str, ...], disabled: bool
) -> ResourceState:
    kind = kinds[-1] if kinds else ""
    return ResourceState(
        element.get("id") or "",
        element.get("resource_agent") or "",
        element.get("role") or "",
        tuple(node.get("name") or "" for node in element.all("node")),
        element.get("target_role") or "",
        _true(element, "orphaned"),
        _true(element, "blocked"),
        element.get("managed") != "false",
        _true(element, "failed"),
        _true(element, "failure_ignored"),
        "bundle" if kind == "replica" else kind,
        ids,
        disabled,
        element.get("locked_to") or "",
    )


def _failure(element: Element) -> Failure:
    key, task = element.get("op_key") or "", element.get("task") or ""
    interval = element.get("interval") or "0"
    suffix = f"_{task}_{interval}"
    match = _KEY.fullmatch(key)
    name = key[: -len(suffix)] if key.endswith(suffix) else match[1] if match else key
    return Failure(
        # The keys of migrations have an additional part.
        name or element.get("id") or "?",
        task,
        element.get("node") or "",
        number(element.get("exitcode")),
        element.get("exitstatus") or "",
        # Pacemaker 2.1 escapes it twice.
        unescape(element.get("exitreason") or ""),
        element.get("status") or "complete",
        number(interval),
        element.get("last-rc-change") or "",
    )


def _counts(history: Element | None, now: str | None) -> Iterator[FailCount]:
    for node in _all(history, "node"):
        for resource in node.all("resource_history"):
            count = number(resource.get("fail-count"))
            if count:
                yield FailCount(
                    resource.get("id") or "",
                    node.get("name") or "",
                    count,
                    number(resource.get("migration-threshold")),
                    between(resource.get("last-failure"), now),
                )


# Whether the cluster is idle. Drills and repairs change only one that is.

IDLE = "S_IDLE"


def unready(cluster: ClusterState, controller: str) -> Iterator[str]:
    """Yields the reasons why the cluster must not be changed now.

    `controller` is the result of `dc_state`. The caller decides what to do if that is unknown."""
    if not cluster.dc:
        yield "there is no designated controller"
        return
    if not cluster.quorate:
        yield "the cluster is not quorate"
    for node in cluster.nodes:
        if node.unclean or node.pending:
            yield f"node '{node.name}' is {'unclean' if node.unclean else 'pending'}"
    if controller not in ("", IDLE):
        yield f"the cluster is busy ({controller})"


READS = (
    " ".join(COMMAND),
    " ".join(OLDER),
    "crmadmin --status .+",
    Recorded("cibadmin --query", "</cib>", ("cibadmin_-Q",)),
)
