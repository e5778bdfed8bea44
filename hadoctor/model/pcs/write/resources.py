"""Writes resources."""

from __future__ import annotations

from hadoctor.model.pacemaker.values import interval
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    NoCommandError,
    Rest,
    Steps,
    after,
    command,
    copy,
    only,
    options,
    pairs,
    word,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_KEYWORDS = ("op", "meta", "clone", "promotable", "master", "bundle", "group")
_SWITCHES = ("enabled", "record-pending")
_OPERATION = (
    *("interval", "timeout", "role", "on-fail", "start-delay", "interval-origin", "description"),
    *_SWITCHES,
)
_CONTAINER = "image replicas replicas-per-host promoted-max masters run-command network options"
_BUNDLE = {
    "docker": ("container docker", _CONTAINER),
    "podman": ("container podman", _CONTAINER),
    "network": ("network", "control-port host-interface host-netmask ip-range-start"),
    "port-mapping": ("port-map", "id port internal-port range"),
    "storage-mapping": ("storage-map", "id source-dir source-dir-root target-dir options"),
}
"""The keywords and the options for each part of a bundle."""


def resource(one: Element, pcs: Target) -> Steps:
    if one.tag not in RESOURCES:
        raise NoCommandError(f"<{one.tag}>")
    if one.tag == "primitive":
        return _primitive(one, pcs)
    if pcs.since("0.11") and any(part.get("class") == "stonith" for part in one.walk()):
        raise NoCommandError(f"a fence device in a {one.tag}")
    return {"group": _group, "bundle": _bundle}.get(one.tag, _clone)(one, pcs)


def _primitive(one: Element, pcs: Target, *place: str, force: bool = False) -> Steps:
    rest = Rest(one, "class", "provider", "type", "operations")
    name, agent, device = word(one.id), _agent(one), one.get("class") == "stonith"
    parameters, meta = rest.take("instance_attributes"), rest.take("meta_attributes")
    operations = _operations(one, rest)
    # pcs wants its own commands for remote and guest nodes, but those also change the hosts.
    remote = agent == "ocf:pacemaker:remote" or any(pair.startswith("remote-") for pair in meta)
    yield command(
        *("stonith" if device else "resource", "create", name, agent, *parameters),
        *(text for operation in operations for text in ("op", *operation)),
        *(*after("meta", meta), *place, "--no-default-ops"),
        force=force or remote,
    )
    topic = "stonith" if device and pcs.since("0.11.3") else "resource"
    if all(operation[0] != "monitor" for operation in operations):
        # pcs adds a monitor to every resource that has none.
        yield command(topic, "op", "remove", name, "monitor")
    if topic == "resource" and (utilization := rest.take("utilization")):
        yield command("resource", "utilization", name, *utilization)
    yield from rest.steps("resources")


def _agent(one: Element) -> str:
    standard, provider = one.get("class"), one.get("provider")
    known = standard in ("ocf", "systemd", "service", "lsb", "stonith")
    if not known or (standard == "ocf") != (provider is not None):
        raise NoCommandError(f"this agent of class {standard}")
    names = [word(name, pattern=r"\w[\w.@/+-]*") for name in (provider or "_", one.get("type"))]
    prefix = {"stonith": "", "ocf": f"ocf:{names[0]}:"}.get(standard or "", f"{standard}:")
    return prefix + names[1]


def _operations(primitive: Element, rest: Rest) -> list[list[str]]:
    found: dict[tuple[str | None, int | None], list[str]] = {}
    for operations in primitive.all("operations"):
        only(operations, (), ("op",))
        left, reasons = [], []
        for op in operations.children:
            key = op.get("name"), interval(op.get("interval") or "0")
            try:
                if key in found:
                    raise NoCommandError("two operations with the same name and interval")
                found[key] = _operation(op)
            except NoCommandError as error:
                left.append(op)
                reasons.append(str(error))
        if left:
            rest.keep(copy(operations, left, id=None), reasons[0])
    return list(found.values())


def _operation(op: Element) -> list[str]:
    only(op, ("name", *_OPERATION), ("instance_attributes",))
    if op.get("start-delay") and op.get("interval-origin"):
        raise NoCommandError("start-delay together with interval-origin")
    for switch in _SWITCHES:
        word(op.get(switch) or "true", pattern="true|false|0|1")
    for one in op.children:
        only(one, (), ("nvpair",))
    depth = [pair for one in op.children for pair in pairs(one)]
    if depth[1:] or not all(pair.startswith("OCF_CHECK_LEVEL=") for pair in depth):
        raise NoCommandError("the parameters of an operation")
    given = options(op, _OPERATION) or ["interval=0"]
    return [word(op.get("name"), _KEYWORDS), *given, *depth]


def _group(one: Element, pcs: Target) -> Steps:
    rest, members = Rest(one, "primitive"), list(one.all("primitive"))
    if not members:
        raise NoCommandError("an empty group")
    for member in members:
        yield from _primitive(member, pcs)
    yield command("resource", "group", "add", word(one.id), *(member.id for member in members))
    if meta := rest.take("meta_attributes"):
        yield command("resource", "meta", one.id, *meta)
    yield from rest.steps("resources")


def _clone(one: Element, pcs: Target) -> Steps:
    rest, inside = Rest(one, "primitive", "group"), list(one.all("primitive", "group"))
    if len(inside) != 1:
        raise NoCommandError(f"a {one.tag} of {len(inside)} resources")
    (child,), meta = inside, rest.take("meta_attributes")
    special = any(pair.startswith(("promotable=", "globally-unique=")) for pair in meta)
    if special and any(part.get("class") not in (None, "ocf") for part in child.walk()):
        raise NoCommandError("a promotable or unique clone of an agent that is not OCF")
    yield from resource(child, pcs)
    name = [] if one.id == f"{child.id}-clone" else [word(one.id, ("op", "meta"))]
    if one.tag == "master":
        yield command("resource", "master", word(one.id), child.id, *meta)
    elif name and not pcs.since("0.10.7"):
        raise NoCommandError("a clone with an id of its own")
    else:
        given = after("meta", meta) if pcs.since("0.10") else meta
        yield command("resource", "clone", child.id, *name, *given)
    yield from rest.steps("resources")


def _bundle(one: Element, pcs: Target) -> Steps:
    rest = Rest(one, "primitive", "storage", *_BUNDLE)
    words = ["resource", "bundle", "create", word(one.id, _KEYWORDS)]
    parts = [part for child in one.all("storage", *_BUNDLE) for part in child.walk()]
    for part in sorted(parts, key=lambda part: part.tag not in ("docker", "podman")):
        keywords, names = _BUNDLE.get(part.tag, ("", ""))
        only(part, names.split(), _BUNDLE)
        if given := options(part, names.split()):
            words += [*keywords.split(), *given]
    if "container" not in words[4:5]:
        raise NoCommandError("this kind of container")
    yield command(*words, *after("meta", rest.take("meta_attributes")))
    reachable = any(part.get("control-port") or part.get("ip-range-start") for part in parts)
    for primitive in one.all("primitive"):
        yield from _primitive(primitive, pcs, "bundle", one.id, force=not reachable)
    yield from rest.steps("resources")
