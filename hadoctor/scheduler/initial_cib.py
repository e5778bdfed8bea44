"""Builds the initial CIB for a simulation: every node online, nothing failed, nothing running yet.

A configuration does not contain what agents write to the status. So the simulation assumes that every
instance of a promotable clone can be promoted, every ping reaches all its hosts, and every ticket is
granted. If the CIB has a status, its node attributes are used instead."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Ticket
from hadoctor.model.pacemaker.node_attributes import (
    attribute_readers,
    marker_attributes,
    ping_resources,
)
from hadoctor.model.pacemaker.node_names import corosync_names, remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import render

FEATURE_SET = "3.0.14"
"""The `crm_feature_set` of a simulated CIB. It is old, as crm_simulate rejects a newer one than its own."""
PROMOTION_SCORE = "100"
"""The promotion score of every instance; it only has to be positive."""
UNFENCED = "#node-unfenced"
"""The attribute that says when a node was last unfenced, in seconds since the epoch."""
PROBLEM_PREFIXES = (
    "fail-count-",
    "last-failure-",
    "shutdown",
    "terminate",
    "standby",
    "probe_complete",
)
"""Prefixes of attributes that report a current problem."""
MAX_REPLICAS = 100
"""The maximum number of replicas of a bundle, or instances of a unique clone, that get entries in the
status."""
Attributes = dict[str, str]
_ESCAPES = {ord(character): f"&#{ord(character)};" for character in '&<>"\t\n\r'}
"""The escapes for XML attributes. xml.sax.saxutils is not used, as its imports take as long as a run of the
scheduler."""


class InitialCib(NamedTuple):
    """A CIB in which nothing runs yet, and the assumptions that its status makes."""

    body: str
    """The content of the `<cib>` element."""
    nodes: tuple[str, ...]
    """The nodes that run corosync and are online."""
    assumed: tuple[str, ...]

    def cib(self, schema: str) -> bytes:
        head = (
            f'<cib validate-with="{schema}" crm_feature_set="{FEATURE_SET}" admin_epoch="0" epoch="1"'
            ' num_updates="0" have-quorum="1">\n'
        )
        return f"{head}{self.body}</cib>\n".encode("utf-8", "replace")


class _ClusterNode(NamedTuple):
    id: str
    name: str
    online: bool
    only_in_corosync: bool
    """Whether the CIB lacks the node. Pacemaker adds it when it joins."""


def build_initial_cib(
    pacemaker: Pacemaker,
    corosync: Corosync | None,
    cib: Element | None,
    configuration: Element | None = None,
) -> InitialCib:
    """Returns the initial CIB.

    `cib` is the `<cib>` element, if the XML has one. `configuration`, if given, is written instead of
    `pacemaker.configuration`."""
    members = tuple(_members(pacemaker, corosync))
    # Nothing runs yet, so no resource has marked its node.
    markers = {marker.name for marker in marker_attributes(pacemaker).values()}
    recorded = {
        node: {name: value for name, value in attributes.items() if name not in markers}
        for node, attributes in _recorded_attributes(cib).items()
    }
    recorded_names = {name for attributes in recorded.values() for name in attributes}
    online = tuple(member.name for member in members if member.online)
    defaults = _default_attributes(pacemaker, recorded_names)
    states = [
        _render_node_state(member, {**defaults, **recorded.get(member.id, {})})
        for member in members
    ]
    # The scheduler refers to remote nodes by name.
    for name in _remote_nodes(pacemaker):
        states.append(_render_remote_state(name, {**defaults, **recorded.get(name, {})}))
    tickets = sorted(
        {
            constraint.ticket
            for constraint in pacemaker.constraints
            if isinstance(constraint, Ticket)
        }
    )
    status = "<status>\n" + "".join(states) + _render_tickets(tickets) + "</status>\n"
    body = _render_configuration(configuration or pacemaker.configuration, members) + status
    assumptions = _assumptions(pacemaker, defaults, tickets, members, recorded_names)
    return InitialCib(body, online, tuple(assumptions))


def _members(pacemaker: Pacemaker, corosync: Corosync | None) -> Iterator[_ClusterNode]:
    """Yields the nodes of the CIB, and those that only corosync.conf has."""
    # These are the nodes of corosync.conf whose names are known, by their names in lower case.
    named = corosync_names(corosync)[0] if corosync is not None else {}
    # A node of the CIB that corosync.conf lacks is offline. That is certain only if the names of all nodes
    # in corosync.conf are known: a node without a known name could be any of those in the CIB.
    all_named = corosync is not None and bool(named) and len(named) == len(corosync.nodes)
    seen = set()
    for node in pacemaker.members:
        if node.name:
            seen.add(node.name.lower())
            online = not all_named or node.name.lower() in named
            yield _ClusterNode(node.id or node.name, node.name, online, False)
    for key, member in named.items():
        if key not in seen and member.nodeid is not None:
            yield _ClusterNode(str(member.nodeid), member.label, True, True)


def _recorded_attributes(cib: Element | None) -> dict[str, Attributes]:
    """Returns the transient attributes in the status of a CIB by node id, without those that report
    problems."""
    by_node: dict[str, Attributes] = {}
    status = None if cib is None else cib.first("status")
    if status is None:
        return by_node
    for state in status.all("node_state"):
        attributes = by_node.setdefault(state.id, {})
        for transient in state.all("transient_attributes"):
            for nvset in transient.all("instance_attributes"):
                for pair in nvset.all("nvpair"):
                    name, value = pair.get("name"), pair.get("value")
                    if name and value is not None and not name.startswith(PROBLEM_PREFIXES):
                        attributes.setdefault(name, value)
    return by_node


def _default_attributes(pacemaker: Pacemaker, recorded_names: set[str]) -> Attributes:
    """Returns the attributes that every node gets unless the status has them."""
    defaults: Attributes = {}
    for resource in pacemaker.primitives:
        # A resource that may be promotable, depending on a rule, is included.
        if resource.promotable is not False:
            names = [f"master-{resource.id}", *_instance_score_names(resource)]
            defaults.update((name, PROMOTION_SCORE) for name in names if name not in recorded_names)
    for name, resource in ping_resources(pacemaker).items():
        if name not in recorded_names:
            defaults[name] = str(full_ping_score(resource))
    if any(_is_unfencing(resource) for resource in pacemaker.primitives):
        # A running node has been unfenced; otherwise the scheduler would request it again and
        # again.
        defaults.setdefault(UNFENCED, "1")
    return defaults


def _is_unfencing(resource: Resource) -> bool:
    """Returns whether a fence device has to unfence nodes, or a resource waits for that."""
    settings = (resource.own_meta.get(name) for name in ("provides", "requires"))
    return any(
        (setting.value or "").lower() == "unfencing" for setting in settings if setting is not None
    )


def _instance_score_names(resource: Resource) -> Iterator[str]:
    """Yields the promotion score attributes for the instances of a globally unique clone."""
    clone = resource.clone
    setting = clone.meta("globally-unique") if clone is not None else None
    if setting is not None and values.boolean(setting.value or "") is True:
        yield from (f"master-{resource.id}:{number}" for number in range(MAX_REPLICAS))


def full_ping_score(resource: Resource) -> int:
    """Returns the value that a ping agent writes if all hosts reply: their number, times the multiplier."""
    hosts = resource.param("host_list")
    number = len((hosts.value or "").split()) if hosts is not None else 1
    setting = resource.param("multiplier")
    factor = values.integer(setting.value or "") if setting is not None else 1
    return max(1, number) * (1 if factor is None else factor)


def _remote_nodes(pacemaker: Pacemaker) -> Iterator[str]:
    """Yields the nodes without corosync: remote nodes, guests, and the replicas of bundles."""
    for resource in pacemaker.primitives:
        name = remote_name(resource)
        if name:
            yield name
    for bundle in pacemaker.top_level_resources:
        if bundle.kind == "bundle" and any(bundle.element.all("primitive")):
            yield from (f"{bundle.id}-{number}" for number in range(_replica_count(bundle)))


def _replica_count(bundle: Resource) -> int:
    for container in bundle.element.all("docker", "podman", "rkt"):
        for name in ("replicas", "promoted-max", "masters"):
            number = values.integer(container.get(name) or "")
            if number is not None and number > 0:
                return min(number, MAX_REPLICAS)
    return 1


def _render_configuration(configuration: Element, members: Iterable[_ClusterNode]) -> str:
    added = [
        _render_tag("node", id=member.id, uname=member.name)
        for member in members
        if member.only_in_corosync
    ]
    if not added:
        return render(configuration, 0)
    parts = ["<configuration>\n"]
    for section in configuration.children:
        if section.tag == "nodes":
            inside = (render(node, 0) for node in section.children)
            parts += ["<nodes>\n", *inside, *added, "</nodes>\n"]
        else:
            parts.append(render(section, 0))
    return "".join([*parts, "</configuration>\n"])


def _render_node_state(member: _ClusterNode, attributes: Attributes) -> str:
    words = ("true", "online", "member") if member.online else ("false", "offline", "down")
    in_ccm, crmd, join = words
    head = _render_tag(
        "node_state",
        closed=False,
        id=member.id,
        uname=member.name,
        in_ccm=in_ccm,
        crmd=crmd,
        join=join,
        expected=join,
    )
    return head + _render_transient(member.id, attributes) + "</node_state>\n"


def _render_remote_state(name: str, attributes: Attributes) -> str:
    head = _render_tag("node_state", closed=False, id=name, uname=name, remote_node="true")
    return head + _render_transient(name, attributes) + "</node_state>\n"


def _render_transient(node: str, attributes: Attributes) -> str:
    if not attributes:
        return ""
    set_id = f"hadoctor-status-{_sanitize_id(node)}"
    pairs = (
        _render_tag("nvpair", id=f"{set_id}-{number}", name=name, value=value)
        for number, (name, value) in enumerate(attributes.items())
    )
    return "".join(
        [
            _render_tag("transient_attributes", closed=False, id=node),
            _render_tag("instance_attributes", closed=False, id=set_id),
            *pairs,
            "</instance_attributes>\n</transient_attributes>\n",
        ]
    )


def _render_tickets(names: Iterable[str]) -> str:
    inside = "".join(
        _render_tag("ticket_state", id=name, granted="true", standby="false") for name in names
    )
    return f"<tickets>\n{inside}</tickets>\n" if inside else ""


def _render_tag(tag: str, *, closed: bool = True, **attributes: str) -> str:
    inside = "".join(f' {name}="{value.translate(_ESCAPES)}"' for name, value in attributes.items())
    return f"<{tag}{inside}{'/' if closed else ''}>\n"


def _sanitize_id(text: str) -> str:
    """Returns the text with `_` for each character that an XML id cannot contain."""
    return "".join(
        char if char.isascii() and (char.isalnum() or char in "-_.") else "_" for char in text
    )


def _assumptions(
    pacemaker: Pacemaker,
    defaults: Attributes,
    tickets: list[str],
    members: tuple[_ClusterNode, ...],
    recorded_names: set[str],
) -> Iterator[str]:
    offline = [member.name for member in members if not member.online]
    if offline:
        yield f"{_format_names(offline)} is offline: corosync.conf has no such node"
    promoted = [
        primitive.clone.id
        for primitive in pacemaker.primitives
        if f"master-{primitive.id}" in defaults and primitive.clone is not None
    ]
    if promoted:
        yield f"every instance of {_format_names(list(dict.fromkeys(promoted)))} can be promoted"
    pings = [name for name in ping_resources(pacemaker) if name in defaults]
    if pings:
        yield f"every node reaches all ping hosts ({_format_names(pings)})"
    if tickets:
        yield f"{'ticket' if len(tickets) == 1 else 'tickets'} {_format_names(tickets)} granted here"
    if recorded_names:
        yield "the node attributes are as in the CIB's status"
    simulated = {
        *defaults,
        *recorded_names,
        *(marker.name for marker in marker_attributes(pacemaker).values()),
    }
    unknown = [
        name
        for name in attribute_readers(pacemaker)
        if not name.startswith("#") and name not in simulated
    ]
    if unknown:
        yield f"no node has the attribute {_format_names(unknown)}, which a rule uses"


def _format_names(names: list[str]) -> str:
    shown = ", ".join(f"'{name}'" for name in names[:4])
    return f"{shown} and {len(names) - 4} more" if names[4:] else shown
