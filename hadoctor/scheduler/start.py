"""Builds the initial CIB for a simulation: every node online, nothing failed, nothing running yet.

A configuration does not contain what agents write to the status. So the simulation assumes that every
instance of a promotable clone can be promoted, every ping reaches all its hosts, and every ticket is
granted. If the CIB has a status, its node attributes are used instead."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.text import render
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.objects import deep
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Ticket
from hadoctor.model.pacemaker.node_names import corosync_names, remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import readers, writers
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

FEATURE_SET = "3.0.14"
"""An old version: crm_simulate rejects a CIB with a newer one than its own."""
READY = "100"
"""The promotion score of every instance; it only has to be positive."""
UNFENCED = "#node-unfenced"
"""The attribute that says when a node was last unfenced, in seconds since the epoch."""
HOLDS = ("fail-count-", "last-failure-", "shutdown", "terminate", "standby", "probe_complete")
"""Prefixes of attributes that report a current problem."""
REPLICAS_MAX = 100
Attributes = dict[str, str]
_ESCAPES = {ord(character): f"&#{ord(character)};" for character in '&<>"\t\n\r'}
"""Replaces xml.sax.saxutils, whose imports take as long as a run of the scheduler."""


class Start(NamedTuple):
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


class _Member(NamedTuple):
    id: str
    name: str
    online: bool
    added: bool
    """Whether only corosync.conf has the node: Pacemaker adds it to the CIB when it joins."""


def start(
    pacemaker: Pacemaker,
    corosync: Corosync | None,
    cib: Element | None,
    configuration: Element | None = None,
) -> Start:
    """Returns the initial CIB.

    `cib` is the `<cib>` element, if the XML has one. `configuration`, if given, is written instead of
    `pacemaker.configuration`."""
    members = tuple(_members(pacemaker, corosync))
    recorded = _attributes(cib)
    known = {name for attributes in recorded.values() for name in attributes}
    online = tuple(member.name for member in members if member.online)
    defaults = _taken(pacemaker, known)
    states = [_state(member, {**defaults, **recorded.get(member.id, {})}) for member in members]
    # The scheduler refers to remote nodes by name.
    for name in _others(pacemaker):
        states.append(_remote_state(name, {**defaults, **recorded.get(name, {})}))
    tickets = sorted(
        {
            constraint.ticket
            for constraint in pacemaker.constraints
            if isinstance(constraint, Ticket)
        }
    )
    status = "<status>\n" + "".join(states) + _tickets(tickets) + "</status>\n"
    body = _configuration(configuration or pacemaker.configuration, members) + status
    assumptions = _assumed(pacemaker, defaults, tickets, members, known)
    return Start(body, online, tuple(assumptions))


def _members(pacemaker: Pacemaker, corosync: Corosync | None) -> Iterator[_Member]:
    named = corosync_names(corosync)[0] if corosync is not None else {}
    # Nodes whose names are unknown could be any of those in the CIB.
    all_named = corosync is not None and bool(named) and len(named) == len(corosync.nodes)
    seen = set()
    for node in pacemaker.members:
        if node.name:
            seen.add(node.name.lower())
            online = not all_named or node.name.lower() in named
            yield _Member(node.id or node.name, node.name, online, False)
    for key, member in named.items():
        if key not in seen and member.nodeid is not None:
            yield _Member(str(member.nodeid), member.label, True, True)


def _attributes(cib: Element | None) -> dict[str, Attributes]:
    """Returns the transient attributes in the status of a CIB by node id, without those that report
    problems."""
    by_node: dict[str, Attributes] = {}
    status = None if cib is None else cib.first("status")
    for state in status.all("node_state") if status is not None else ():
        attributes = by_node.setdefault(state.id, {})
        for transient in state.all("transient_attributes"):
            for nvset in transient.all("instance_attributes"):
                for pair in nvset.all("nvpair"):
                    name, value = pair.get("name"), pair.get("value")
                    if name and value is not None and not name.startswith(HOLDS):
                        attributes.setdefault(name, value)
    return by_node


def _taken(pacemaker: Pacemaker, known: set[str]) -> Attributes:
    """Returns the attributes that every node gets unless the status has them. `known` are the names in the
    status."""
    defaults: Attributes = {}
    for resource in pacemaker.primitives:
        if resource.promotable is not False:
            names = [f"master-{resource.id}", *_numbered(resource)]
            defaults.update((name, READY) for name in names if name not in known)
    for name, resource in writers(pacemaker).items():
        if name not in known:
            defaults[name] = str(reached_by(resource))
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


def _numbered(resource: Resource) -> Iterator[str]:
    """Yields the promotion score attributes for the instances of a globally unique clone."""
    clone = resource.clone
    setting = clone.meta("globally-unique") if clone is not None else None
    if setting is not None and values.boolean(setting.value or "") is True:
        yield from (f"master-{resource.id}:{number}" for number in range(REPLICAS_MAX))


def reached_by(resource: Resource) -> int:
    """Returns the value that a ping agent writes if all hosts reply: their number, times the multiplier."""
    hosts = resource.param("host_list")
    number = len((hosts.value or "").split()) if hosts is not None else 1
    setting = resource.param("multiplier")
    factor = values.integer(setting.value or "") if setting is not None else 1
    return max(1, number) * (1 if factor is None else factor)


def _others(pacemaker: Pacemaker) -> Iterator[str]:
    """Yields the nodes without corosync: remote nodes, guests, and the replicas of bundles."""
    for resource in pacemaker.primitives:
        name = remote_name(resource)
        if name:
            yield name
    for bundle in pacemaker.top:
        if bundle.kind == "bundle" and any(bundle.element.all("primitive")):
            yield from (f"{bundle.id}-{number}" for number in range(_replicas(bundle)))


def _replicas(bundle: Resource) -> int:
    for container in bundle.element.all("docker", "podman", "rkt"):
        for name in ("replicas", "promoted-max", "masters"):
            number = values.integer(container.get(name) or "")
            if number is not None and number > 0:
                return min(number, REPLICAS_MAX)
    return 1


def _configuration(configuration: Element, members: Iterable[_Member]) -> str:
    added = [_tag("node", id=member.id, uname=member.name) for member in members if member.added]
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


def _state(member: _Member, attributes: Attributes) -> str:
    words = ("true", "online", "member") if member.online else ("false", "offline", "down")
    in_ccm, crmd, join = words
    head = _tag(
        "node_state",
        closed=False,
        id=member.id,
        uname=member.name,
        in_ccm=in_ccm,
        crmd=crmd,
        join=join,
        expected=join,
    )
    return head + _transient(member.id, attributes) + "</node_state>\n"


def _remote_state(name: str, attributes: Attributes) -> str:
    head = _tag("node_state", closed=False, id=name, uname=name, remote_node="true")
    return head + _transient(name, attributes) + "</node_state>\n"


def _transient(node: str, attributes: Attributes) -> str:
    if not attributes:
        return ""
    set_id = f"hadoctor-status-{_id(node)}"
    pairs = (
        _tag("nvpair", id=f"{set_id}-{number}", name=name, value=value)
        for number, (name, value) in enumerate(attributes.items())
    )
    return "".join(
        [
            _tag("transient_attributes", closed=False, id=node),
            _tag("instance_attributes", closed=False, id=set_id),
            *pairs,
            "</instance_attributes>\n</transient_attributes>\n",
        ]
    )


def _tickets(names: Iterable[str]) -> str:
    inside = "".join(
        _tag("ticket_state", id=name, granted="true", standby="false") for name in names
    )
    return f"<tickets>\n{inside}</tickets>\n" if inside else ""


def _tag(tag: str, *, closed: bool = True, **attributes: str) -> str:
    inside = "".join(f' {name}="{value.translate(_ESCAPES)}"' for name, value in attributes.items())
    return f"<{tag}{inside}{'/' if closed else ''}>\n"


def _id(text: str) -> str:
    """Returns the text with `_` for each character that an XML id cannot contain."""
    return "".join(
        char if char.isascii() and (char.isalnum() or char in "-_.") else "_" for char in text
    )


def _assumed(
    pacemaker: Pacemaker,
    defaults: Attributes,
    tickets: list[str],
    members: tuple[_Member, ...],
    known: set[str],
) -> Iterator[str]:
    offline = [member.name for member in members if not member.online]
    if offline:
        yield f"{_names(offline)} is offline: corosync.conf has no such node"
    promoted = [
        primitive.clone.id
        for primitive in pacemaker.primitives
        if f"master-{primitive.id}" in defaults and primitive.clone is not None
    ]
    if promoted:
        yield f"every copy of {_names(list(dict.fromkeys(promoted)))} can be promoted"
    pings = [name for name in writers(pacemaker) if name in defaults]
    if pings:
        yield f"every node reaches all ping hosts ({_names(pings)})"
    if tickets:
        yield f"{'ticket' if len(tickets) == 1 else 'tickets'} {_names(tickets)} granted here"
    if known:
        yield "the node attributes in the CIB's status"
    unknown = [
        name
        for name in readers(pacemaker)
        if not name.startswith("#") and name not in defaults and name not in known
    ]
    if unknown:
        yield f"no node has the attribute {_names(unknown)}, which a rule uses"


def _names(names: list[str]) -> str:
    shown = ", ".join(f"'{name}'" for name in names[:4])
    return f"{shown} and {len(names) - 4} more" if names[4:] else shown


# Removes from a configuration what slows down a simulation without affecting its result.
#
# A simulation records every action in the CIB, which takes longer the larger the CIB is: with a
# thousand resources, their probes and recurring monitors alone take a minute or more. These actions
# only check state, and the simulation already knows the results: nothing runs before the start, and
# nothing fails.

PROBES_PROPERTY = "enable-startup-probes"
SET = "hadoctor-verdict"


def lean(configuration: Element, target: Target) -> Element:
    """Returns a copy of the configuration without recurring operations, and with probes disabled.

    Anything that is referenced from elsewhere in the configuration is kept."""
    copy = deep(configuration)
    used = {
        name.text
        for element in copy.walk()
        if (name := element.attributes.get("id-ref")) is not None
    }
    for element in copy.walk():
        if element.tag == "operations":
            element.children = [
                op
                for op in element.children
                if not _recurs(op, target) or any(child.id in used for child in op.walk())
            ]
    for section in copy.all("crm_config"):
        for nvset in section.children:
            nvset.children = [
                child
                for child in nvset.children
                if child.get("name") != PROBES_PROPERTY or child.id in used
            ]
        section.children.append(_no_probes(section))
    return copy


def _recurs(op: Element, target: Target) -> bool:
    return op.tag == "op" and bool(values.interval(op.get("interval") or "0", target))


def _no_probes(section: Element) -> Element:
    nvset = Element("cluster_property_set", section.source, section.start, section.end)
    nvset.attributes["id"] = Value(SET)
    pair = Element("nvpair", section.source, section.start, section.end)
    attributes = {"id": f"{SET}-{PROBES_PROPERTY}", "name": PROBES_PROPERTY, "value": "false"}
    pair.attributes.update({name: Value(text) for name, text in attributes.items()})
    nvset.children.append(pair)
    return nvset
