"""Reads the state of the cluster from the XML output of crm_mon."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime
from html import unescape

from hadoctor.facts.node.cluster import (
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    Failure,
    NodeState,
    Operation,
    ResourceState,
    relevant_attributes,
)
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.model.pacemaker.options import property_names
from hadoctor.syntax.element import Element
from hadoctor.target import PACEMAKER_TARGETS

FAILED_PROBE_CODES = (2, 5)
"""The return codes "invalid parameter" and "not installed". After a probe with one of them, the resource
silently stays off that node. After any other error it may be active there, and the status lists the probe
among the failures."""
PARENT_TAGS = ("group", "clone", "bundle", "replica")
_OPERATION_KEY = re.compile(r"(.+)_[a-z-]+_\d+")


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
    operations = tuple(dict.fromkeys(_pending_operations(by_tag.get("node_history"), now)))
    return ClusterState(
        (dc.get("name") or "") if dc is not None and present else "",
        quorate=_is_true(dc, "with_quorum"),
        has_mixed_releases=_is_true(dc, "mixed_version"),
        maintenance=_is_true(options, "maintenance-mode"),
        fencing_enabled=_is_true(
            options, *property_names("fencing-enabled", PACEMAKER_TARGETS["3.0"])
        ),
        stop_all_resources=_is_true(options, "stop-all-resources"),
        no_quorum_policy=(options.get("no-quorum-policy") or "") if options is not None else "",
        nodes=tuple(_read_node(node) for node in by_tag["nodes"].all("node")),
        resources=tuple(_read_resources(by_tag.get("resources"))),
        failures=tuple(
            _read_failure(failure) for failure in _children(by_tag.get("failures"), "failure")
        ),
        fail_counts=tuple(_fail_counts(by_tag.get("node_history"), now)),
        bans=tuple(
            Ban(ban.get("id") or "", ban.get("resource") or "", ban.get("node") or "")
            for ban in _children(by_tag.get("bans"), "ban")
        ),
        pending_resources=tuple(dict.fromkeys(operation.resource for operation in operations)),
        pending_operations=operations,
        failed_probes=tuple(dict.fromkeys(_failed_probes(by_tag.get("node_history")))),
        attributes=relevant_attributes(
            Attribute(node.get("name") or "", pair.get("name") or "", pair.get("value") or "")
            for node in _children(by_tag.get("node_attributes"), "node")
            for pair in node.all("attribute")
        ),
    )


def _pending_operations(history: Element | None, now: str | None) -> Iterator[Operation]:
    """Yields the operations that have no result yet. They have the code 193, PCMK_OCF_UNKNOWN."""
    for node in _children(history, "node"):
        for resource in node.all("resource_history"):
            for operation in resource.all("operation_history"):
                if operation.get("rc") == "193":
                    task, age = (
                        operation.get("task") or "",
                        seconds_between(operation.get("last-rc-change"), now),
                    )
                    yield Operation(resource.id, task, node.get("name") or "", age or 0)


def seconds_between(*times: str | None) -> int | None:
    """Returns the seconds between two local times of crm_mon, or None if one cannot be read."""
    try:
        start, end = (datetime.strptime(time or "", "%a %b %d %H:%M:%S %Y") for time in times)
    except ValueError:
        return None
    return int((end - start).total_seconds())


def _failed_probes(history: Element | None) -> Iterator[Failure]:
    """Yields the probes whose result shows that a node cannot run the resource."""
    for node in _children(history, "node"):
        for resource in node.all("resource_history"):
            for operation in resource.all("operation_history"):
                code = parse_unsigned(operation.get("rc"))
                if operation.get("task") == "probe" and code in FAILED_PROBE_CODES:
                    meaning, node_name = operation.get("rc_text") or "", node.get("name") or ""
                    yield Failure(resource.get("id") or "", "probe", node_name, code, meaning)


def _children(element: Element | None, tag: str) -> Iterator[Element]:
    return element.all(tag) if element is not None else iter(())


def _is_true(element: Element | None, *names: str) -> bool:
    return element is not None and any(element.get(name) == "true" for name in names)


def _read_node(element: Element) -> NodeState:
    return NodeState(
        name=element.get("name") or "",
        online=_is_true(element, "online"),
        standby=_is_true(element, "standby", "standby_onfail"),
        maintenance=_is_true(element, "maintenance"),
        pending=_is_true(element, "pending"),
        unclean=_is_true(element, "unclean"),
        type=element.get("type") or "member",
        feature_set=element.get("feature_set") or "",
        id=element.get("id") or "",
        standby_on_fail=_is_true(element, "standby_onfail"),
        health=element.get("health") or "",
        leaving=_is_true(element, "shutdown"),
    )


def _read_resources(section: Element | None) -> Iterator[ResourceState]:
    children = section.children if section is not None else []
    todo: list[tuple[Element, tuple[str, ...], tuple[str, ...], bool]] = [
        (element, (), (), False) for element in reversed(children)
    ]
    while todo:
        element, ids, kinds, disabled = todo.pop()
        if element.tag == "resource":
            yield _read_resource(element, ids, kinds, disabled)
        elif element.tag in PARENT_TAGS:
            parent_id = element.get("id") or ""
            # A replica is a numbered part of its bundle.
            parent_ids = ids if element.tag == "replica" else (*ids, parent_id)
            disabled = disabled or _is_true(element, "disabled")
            inside = (parent_ids, (*kinds, element.tag), disabled)
            todo += [(child, *inside) for child in reversed(element.children)]


def _read_resource(
    element: Element, ids: tuple[str, ...], kinds: tuple[str, ...], disabled: bool
) -> ResourceState:
    kind = kinds[-1] if kinds else ""
    return ResourceState(
        id=element.get("id") or "",
        agent=element.get("resource_agent") or "",
        role=element.get("role") or "",
        nodes=tuple(node.get("name") or "" for node in element.all("node")),
        target_role=element.get("target_role") or "",
        orphaned=_is_true(element, "orphaned"),
        blocked=_is_true(element, "blocked"),
        managed=element.get("managed") != "false",
        failed=_is_true(element, "failed"),
        ignored=_is_true(element, "failure_ignored"),
        parent_kind="bundle" if kind == "replica" else kind,
        parents=ids,
        disabled=disabled,
        locked_to=element.get("locked_to") or "",
    )


def _read_failure(element: Element) -> Failure:
    key, task = element.get("op_key") or "", element.get("task") or ""
    interval = element.get("interval") or "0"
    suffix = f"_{task}_{interval}"
    match = _OPERATION_KEY.fullmatch(key)
    # The key is RESOURCE_TASK_INTERVAL. The pattern is for keys that do not end with this task and
    # interval, such as those of migrations, which have an additional part.
    name = key[: -len(suffix)] if key.endswith(suffix) else match[1] if match else key
    return Failure(
        resource=name or element.get("id") or "?",
        task=task,
        node=element.get("node") or "",
        code=parse_unsigned(element.get("exitcode")),
        meaning=element.get("exitstatus") or "",
        # Pacemaker 2.1 escapes the reason twice.
        reason=unescape(element.get("exitreason") or ""),
        status=element.get("status") or "complete",
        interval=parse_unsigned(interval),
        when=element.get("last-rc-change") or "",
    )


def _fail_counts(history: Element | None, now: str | None) -> Iterator[FailCount]:
    for node in _children(history, "node"):
        for resource in node.all("resource_history"):
            count = parse_unsigned(resource.get("fail-count"))
            if count:
                yield FailCount(
                    resource.get("id") or "",
                    node.get("name") or "",
                    count,
                    parse_unsigned(resource.get("migration-threshold")),
                    seconds_between(resource.get("last-failure"), now),
                )
