"""Writes resources as pcs commands.

For an element that pcs cannot express, these functions raise NoCommandError. The caller then writes
the element as XML."""

from __future__ import annotations

from hadoctor.model.pacemaker.values import interval
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    NoCommandError,
    PcsCall,
    Steps,
    UnwrittenParts,
    allow_only,
    copy_element,
    format_options,
    format_pairs,
    pcs_call,
    require_word,
    rule_arguments,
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


_CONSTRAINT_KEYWORDS = "with then set setoptions rule add remove delete show config list".split()
_SCORE = r"[+-]?(INFINITY|\d+)"
_ROLE = "Started|Stopped|Promoted|Unpromoted|Master|Slave"
_ACTION = "start|stop|promote|demote"
_SET_OPTIONS = ("sequential", "require-all", "action", "role")
_SET_CONSTRAINT_OPTIONS = {
    "rsc_colocation": ("score",),
    "rsc_order": ("kind", "symmetrical"),
    "rsc_ticket": ("ticket", "loss-policy"),
}
"""The options of the constraints that pcs can create with sets."""


class ConstraintWriter:
    """Writes constraints. Whether pcs accepts a constraint depends on the resources and on the earlier
    constraints, so this class tracks both."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.pcs = pcs
        elements = list(configuration.walk())
        self.tags = {element.id for element in elements if element.tag in ("tag", "template")}
        """The ids of the tags and templates."""
        clones = (element for element in elements if element.tag in ("clone", "master", "bundle"))
        self.cloned = {part.id for clone in clones for part in clone.walk() if part is not clone}
        """The ids of everything inside a clone or bundle. pcs needs --force for a constraint on those."""
        groups = (element for element in elements if element.tag == "group")
        self.groups = {member.id: group.id for group in groups for member in group.all("primitive")}
        """The id of the group of each grouped primitive."""
        self.seen: set[tuple[str | None, ...]] = set()
        """The kind, node and resources of each earlier constraint. pcs needs --force for a duplicate."""

    def steps(self, constraint: Element) -> Steps:
        names = [
            text for name in ("rsc", "with-rsc", "first", "then") if (text := constraint.get(name))
        ]
        names += [part.id for part in constraint.walk() if part.tag == "resource_ref"]
        key = (constraint.tag, constraint.get("node"), constraint.get("rsc-pattern"), *names)
        is_duplicate = key in self.seen
        self.seen.add(key)
        if self.tags.intersection([require_word(name, _CONSTRAINT_KEYWORDS) for name in names]):
            raise NoCommandError("a constraint on a tag or template")
        groups = [self.groups[name] for name in names if name in self.groups]
        if constraint.tag == "rsc_order" and len(set(groups)) < len(groups):
            raise NoCommandError("an order within a group")
        if is_duplicate and constraint.get("node"):
            raise NoCommandError("a second constraint for the same resource and node")
        for name in ("symmetrical", "sequential", "require-all"):
            for part in constraint.walk():
                require_word(part.get(name) or "true", pattern="true|false")
        force = is_duplicate or not self.cloned.isdisjoint(names)
        if constraint.first("resource_set") is not None:
            yield self._command(_set_constraint_words(constraint), force)
        elif constraint.tag == "rsc_location":
            yield from self._location_steps(constraint, force)
        elif constraint.tag in _WORDS_WITHOUT_SETS:
            yield self._command(_WORDS_WITHOUT_SETS[constraint.tag](constraint), force)
        else:
            raise NoCommandError(f"<{constraint.tag}>")

    def _command(self, words: list[str], force: bool) -> PcsCall:
        """Returns a `pcs constraint` command. Since 0.10.8, `--` must come before a negative score."""
        negative = [index for index, text in enumerate(words) if text.startswith("-")]
        if negative and self.pcs.since("0.10.8"):
            first = negative[0]
            options = ["--force"] if force else []
            return pcs_call("constraint", *words[:first], *options, "--", *words[first:])
        return pcs_call("constraint", *words, force=force)

    def _location_steps(self, constraint: Element, force: bool) -> Steps:
        pattern = constraint.get("rsc-pattern")
        resource = f"regexp%{pattern}" if pattern else require_word(constraint.get("rsc"))
        if constraint.children:
            yield from self._rules(constraint, resource, force)
            return
        allow_only(
            constraint, ("rsc", "rsc-pattern", "node", "score", "role", "resource-discovery")
        )
        node, score = (
            require_word(constraint.get("node")),
            require_word(constraint.get("score"), pattern=_SCORE),
        )
        extra = format_options(constraint, ("resource-discovery", "role"))
        # `prefers` and `avoids` take no id or options, so they only fit if pcs would generate the same id.
        if constraint.id in ("", f"location-{resource}-{node}-{score}") and not extra:
            verb, amount = ("avoids", score[1:]) if score[0] == "-" else ("prefers", score)
            words = [resource, verb, node if amount == "INFINITY" else f"{node}={amount}"]
        else:
            score_word = f"score={score}" if self.pcs.since("0.12") else score
            words = ["add", require_word(constraint.id), resource, node, score_word, *extra]
        yield self._command(["location", *words], force or constraint.get("role") is not None)

    def _rules(self, constraint: Element, resource: str, force: bool) -> Steps:
        allow_only(constraint, ("rsc", "rsc-pattern", "resource-discovery"), ("rule",))
        head = ["location", resource, "rule", f"constraint-id={require_word(constraint.id)}"]
        head += format_options(constraint, ("resource-discovery",))
        for rule in constraint.children:
            if rule.get("score-attribute") is None:
                require_word(rule.get("score"), pattern=_SCORE)
            # This only checks the role: an unset one passes as "Promoted", and Started and Stopped are
            # refused.
            require_word(rule.get("role") or "Promoted", ("started", "stopped"), _ROLE)
            settings = format_options(rule, ("role", "score", "score-attribute"))
            words = rule_arguments(rule, ("expression", "date_expression"), self.pcs)
            yield self._command([*head, *settings, *words], force)
            # Further rules are added to the constraint that the first command has created.
            head = ["rule", "add", constraint.id]


def _role_and_resource(constraint: Element, attribute: str) -> list[str]:
    """Returns `[ROLE] RESOURCE` for the resource that a constraint names in this attribute."""
    role = constraint.get(f"{attribute}-role")
    return [
        *([require_word(role, pattern=_ROLE)] if role else []),
        require_word(constraint.get(attribute)),
    ]


def _colocation_words(constraint: Element) -> list[str]:
    option_names = ("score", "node-attribute", "influence", "id")
    allow_only(constraint, ("rsc", "rsc-role", "with-rsc", "with-rsc-role", *option_names))
    require_word(constraint.get("score"), pattern=_SCORE)
    pair = [
        *_role_and_resource(constraint, "rsc"),
        "with",
        *_role_and_resource(constraint, "with-rsc"),
    ]
    return ["colocation", "add", *pair, *format_options(constraint, option_names)]


def _order_words(constraint: Element) -> list[str]:
    option_names = ("kind", "score", "symmetrical", "require-all", "id")
    allow_only(constraint, ("first", "first-action", "then", "then-action", *option_names))
    first_action = require_word(constraint.get("first-action") or "start", pattern=_ACTION)
    # Without then-action, Pacemaker uses first-action, but pcs would write start.
    then_action = require_word(constraint.get("then-action") or first_action, pattern=_ACTION)
    pair = [
        first_action,
        require_word(constraint.get("first")),
        "then",
        then_action,
        require_word(constraint.get("then")),
    ]
    return ["order", *pair, *format_options(constraint, option_names)]


def _ticket_words(constraint: Element) -> list[str]:
    allow_only(constraint, ("rsc", "rsc-role", "ticket", "loss-policy"))
    settings = format_options(constraint, ("loss-policy", "id"))
    return [
        "ticket",
        "add",
        require_word(constraint.get("ticket")),
        *_role_and_resource(constraint, "rsc"),
        *settings,
    ]


def _set_constraint_words(constraint: Element) -> list[str]:
    if constraint.tag not in _SET_CONSTRAINT_OPTIONS:
        raise NoCommandError(f"sets in <{constraint.tag}>")
    allow_only(constraint, _SET_CONSTRAINT_OPTIONS[constraint.tag], ("resource_set",))
    if constraint.tag == "rsc_colocation":
        require_word(constraint.get("score"), pattern=_SCORE)
    words = [constraint.tag.removeprefix("rsc_")]
    for members in constraint.children:
        allow_only(members, _SET_OPTIONS, ("resource_ref",))
        words += [
            "set",
            *(member.id for member in members.children),
            *format_options(members, _SET_OPTIONS),
        ]
    return [
        *words,
        *with_keyword(
            "setoptions",
            format_options(constraint, (*_SET_CONSTRAINT_OPTIONS[constraint.tag], "id")),
        ),
    ]


_WORDS_WITHOUT_SETS = {
    "rsc_colocation": _colocation_words,
    "rsc_order": _order_words,
    "rsc_ticket": _ticket_words,
}
