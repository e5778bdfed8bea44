"""Writes resources as pcs commands.

For an element that pcs cannot express, these functions raise NoCommandError. The caller then writes
the element as XML."""

from __future__ import annotations

from hadoctor.model.pacemaker.values import interval
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    NoCommandError,
    Steps,
    UnwrittenParts,
    allow_only,
    copy_element,
    format_options,
    format_pairs,
    pcs_call,
    require_word,
    with_keyword,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_RESOURCE_KEYWORDS = ("op", "meta", "clone", "promotable", "master", "bundle", "group")
_BOOLEAN_ATTRIBUTES = ("enabled", "record-pending")
_OPERATION_ATTRIBUTES = (
    *("interval", "timeout", "role", "on-fail", "start-delay", "interval-origin", "description"),
    *_BOOLEAN_ATTRIBUTES,
)
_CONTAINER_OPTIONS = (
    "image replicas replicas-per-host promoted-max masters run-command network options"
)
_BUNDLE_PARTS = {
    "docker": ("container docker", _CONTAINER_OPTIONS),
    "podman": ("container podman", _CONTAINER_OPTIONS),
    "network": ("network", "control-port host-interface host-netmask ip-range-start"),
    "port-mapping": ("port-map", "id port internal-port range"),
    "storage-mapping": ("storage-map", "id source-dir source-dir-root target-dir options"),
}
"""The keywords and the options for each part of a bundle."""


def resource_steps(element: Element, pcs: Target) -> Steps:
    if element.tag not in RESOURCES:
        raise NoCommandError(f"<{element.tag}>")
    if element.tag == "primitive":
        return _primitive_steps(element, pcs)
    if pcs.since("0.11") and any(part.get("class") == "stonith" for part in element.walk()):
        raise NoCommandError(f"a fence device in a {element.tag}")
    return {"group": _group_steps, "bundle": _bundle_steps}.get(element.tag, _clone_steps)(
        element, pcs
    )


def _primitive_steps(
    primitive: Element, pcs: Target, *placement: str, force: bool = False
) -> Steps:
    """Yields the steps for a primitive. `placement` holds the words that put it into a bundle."""
    unwritten = UnwrittenParts(primitive, "class", "provider", "type", "operations")
    name, agent, is_device = (
        require_word(primitive.id),
        _agent_name(primitive),
        primitive.get("class") == "stonith",
    )
    parameters, meta = (
        unwritten.take_pairs("instance_attributes"),
        unwritten.take_pairs("meta_attributes"),
    )
    operations = _all_operation_words(primitive, unwritten)
    # For remote and guest nodes, pcs demands `cluster node add-remote` and `add-guest`. Those also change
    # the hosts, so `resource create` is used with --force.
    remote = agent == "ocf:pacemaker:remote" or any(pair.startswith("remote-") for pair in meta)
    yield pcs_call(
        *("stonith" if is_device else "resource", "create", name, agent, *parameters),
        *(text for operation in operations for text in ("op", *operation)),
        *(*with_keyword("meta", meta), *placement, "--no-default-ops"),
        force=force or remote,
    )
    topic = "stonith" if is_device and pcs.since("0.11.3") else "resource"
    if all(operation[0] != "monitor" for operation in operations):
        # pcs adds a monitor to every resource that has none.
        yield pcs_call(topic, "op", "remove", name, "monitor")
    if topic == "resource" and (utilization := unwritten.take_pairs("utilization")):
        yield pcs_call("resource", "utilization", name, *utilization)
    yield from unwritten.steps("resources")


def _agent_name(primitive: Element) -> str:
    standard, provider = primitive.get("class"), primitive.get("provider")
    known = standard in ("ocf", "systemd", "service", "lsb", "stonith")
    if not known or (standard == "ocf") != (provider is not None):
        raise NoCommandError(f"this agent of class {standard}")
    # "_" lets a missing provider pass the check, and is not printed.
    provider_word, type_word = [
        require_word(name, pattern=r"\w[\w.@/+-]*")
        for name in (provider or "_", primitive.get("type"))
    ]
    prefix = {"stonith": "", "ocf": f"ocf:{provider_word}:"}.get(standard or "", f"{standard}:")
    return prefix + type_word


def _all_operation_words(primitive: Element, unwritten: UnwrittenParts) -> list[list[str]]:
    """Returns the words for each operation of a primitive. Operations that pcs cannot write are added to
    `unwritten`."""
    words: dict[tuple[str | None, int | None], list[str]] = {}
    for operations in primitive.all("operations"):
        allow_only(operations, (), ("op",))
        unsupported, reasons = [], []
        for op in operations.children:
            key = op.get("name"), interval(op.get("interval") or "0")
            try:
                if key in words:
                    raise NoCommandError("two operations with the same name and interval")
                words[key] = _operation_words(op)
            except NoCommandError as error:
                unsupported.append(op)
                reasons.append(str(error))
        if unsupported:
            unwritten.keep(copy_element(operations, unsupported, id=None), reasons[0])
    return list(words.values())


def _operation_words(op: Element) -> list[str]:
    allow_only(op, ("name", *_OPERATION_ATTRIBUTES), ("instance_attributes",))
    if op.get("start-delay") and op.get("interval-origin"):
        raise NoCommandError("start-delay together with interval-origin")
    for switch in _BOOLEAN_ATTRIBUTES:
        require_word(op.get(switch) or "true", pattern="true|false|0|1")
    for child in op.children:
        allow_only(child, (), ("nvpair",))
    check_level = [pair for child in op.children for pair in format_pairs(child)]
    if check_level[1:] or not all(pair.startswith("OCF_CHECK_LEVEL=") for pair in check_level):
        raise NoCommandError("the parameters of an operation")
    settings = format_options(op, _OPERATION_ATTRIBUTES) or ["interval=0"]
    return [require_word(op.get("name"), _RESOURCE_KEYWORDS), *settings, *check_level]


def _group_steps(group: Element, pcs: Target) -> Steps:
    unwritten, members = UnwrittenParts(group, "primitive"), list(group.all("primitive"))
    if not members:
        raise NoCommandError("an empty group")
    for member in members:
        yield from _primitive_steps(member, pcs)
    yield pcs_call(
        "resource", "group", "add", require_word(group.id), *(member.id for member in members)
    )
    if meta := unwritten.take_pairs("meta_attributes"):
        yield pcs_call("resource", "meta", group.id, *meta)
    yield from unwritten.steps("resources")


def _clone_steps(clone: Element, pcs: Target) -> Steps:
    unwritten, members = (
        UnwrittenParts(clone, "primitive", "group"),
        list(clone.all("primitive", "group")),
    )
    if len(members) != 1:
        raise NoCommandError(f"a {clone.tag} of {len(members)} resources")
    (child,), meta = members, unwritten.take_pairs("meta_attributes")
    needs_ocf = any(pair.startswith(("promotable=", "globally-unique=")) for pair in meta)
    if needs_ocf and any(part.get("class") not in (None, "ocf") for part in child.walk()):
        raise NoCommandError("a promotable or unique clone of an agent that is not OCF")
    yield from resource_steps(child, pcs)
    name = [] if clone.id == f"{child.id}-clone" else [require_word(clone.id, ("op", "meta"))]
    if clone.tag == "master":
        yield pcs_call("resource", "master", require_word(clone.id), child.id, *meta)
    elif name and not pcs.since("0.10.7"):
        raise NoCommandError("a clone with an id of its own")
    else:
        meta_words = with_keyword("meta", meta) if pcs.since("0.10") else meta
        yield pcs_call("resource", "clone", child.id, *name, *meta_words)
    yield from unwritten.steps("resources")


def _bundle_steps(bundle: Element, pcs: Target) -> Steps:
    unwritten = UnwrittenParts(bundle, "primitive", "storage", *_BUNDLE_PARTS)
    words = ["resource", "bundle", "create", require_word(bundle.id, _RESOURCE_KEYWORDS)]
    parts = [part for child in bundle.all("storage", *_BUNDLE_PARTS) for part in child.walk()]
    for part in sorted(parts, key=lambda part: part.tag not in ("docker", "podman")):
        keywords, names = _BUNDLE_PARTS.get(part.tag, ("", ""))
        allow_only(part, names.split(), _BUNDLE_PARTS)
        if settings := format_options(part, names.split()):
            words += [*keywords.split(), *settings]
    # The container must be the first part after the four words `resource bundle create ID`.
    if "container" not in words[4:5]:
        raise NoCommandError("this kind of container")
    yield pcs_call(*words, *with_keyword("meta", unwritten.take_pairs("meta_attributes")))
    # pcs needs --force for a primitive in a bundle whose Pacemaker Remote the cluster cannot reach.
    reachable = any(part.get("control-port") or part.get("ip-range-start") for part in parts)
    for primitive in bundle.all("primitive"):
        yield from _primitive_steps(primitive, pcs, "bundle", bundle.id, force=not reachable)
    yield from unwritten.steps("resources")
