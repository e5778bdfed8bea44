"""Writes resources and constraints as pcs commands."""

from __future__ import annotations

from hadoctor.model.pacemaker.values import interval
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    Call,
    NoCommandError,
    Rest,
    Steps,
    after,
    command,
    copy,
    expression,
    only,
    options,
    pairs,
    word,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target

# Writes resources.

_RESOURCES_KEYWORDS = ("op", "meta", "clone", "promotable", "master", "bundle", "group")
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
    for child in op.children:
        only(child, (), ("nvpair",))
    depth = [pair for child in op.children for pair in pairs(child)]
    if depth[1:] or not all(pair.startswith("OCF_CHECK_LEVEL=") for pair in depth):
        raise NoCommandError("the parameters of an operation")
    given = options(op, _OPERATION) or ["interval=0"]
    return [word(op.get("name"), _RESOURCES_KEYWORDS), *given, *depth]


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
    words = ["resource", "bundle", "create", word(one.id, _RESOURCES_KEYWORDS)]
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


# Writes constraints.

_CONSTRAINTS_KEYWORDS = "with then set setoptions rule add remove delete show config list".split()
_SCORE = r"[+-]?(INFINITY|\d+)"
_ROLE = "Started|Stopped|Promoted|Unpromoted|Master|Slave"
_ACTION = "start|stop|promote|demote"
_SET = ("sequential", "require-all", "action", "role")
_OF_SETS = {
    "rsc_colocation": ("score",),
    "rsc_order": ("kind", "symmetrical"),
    "rsc_ticket": ("ticket", "loss-policy"),
}
"""The options of the constraints that pcs can create with sets."""


class Constraints:
    """pcs judges a constraint by the resources, and by the constraints before it."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.pcs = pcs
        everything = list(configuration.walk())
        self.tags = {one.id for one in everything if one.tag in ("tag", "template")}
        clones = (one for one in everything if one.tag in ("clone", "master", "bundle"))
        self.cloned = {part.id for clone in clones for part in clone.walk() if part is not clone}
        groups = (one for one in everything if one.tag == "group")
        self.groups = {member.id: group.id for group in groups for member in group.all("primitive")}
        self.seen: set[tuple[str | None, ...]] = set()

    def steps(self, one: Element) -> Steps:
        names = [text for name in ("rsc", "with-rsc", "first", "then") if (text := one.get(name))]
        names += [part.id for part in one.walk() if part.tag == "resource_ref"]
        key = (one.tag, one.get("node"), one.get("rsc-pattern"), *names)
        again = key in self.seen
        self.seen.add(key)
        if self.tags.intersection([word(name, _CONSTRAINTS_KEYWORDS) for name in names]):
            raise NoCommandError("a constraint on a tag or template")
        groups = [self.groups[name] for name in names if name in self.groups]
        if one.tag == "rsc_order" and len(set(groups)) < len(groups):
            raise NoCommandError("an order within a group")
        if again and one.get("node"):
            raise NoCommandError("a second constraint for the same resource and node")
        for name in ("symmetrical", "sequential", "require-all"):
            for part in one.walk():
                word(part.get(name) or "true", pattern="true|false")
        force = again or not self.cloned.isdisjoint(names)
        if one.first("resource_set") is not None:
            yield self._command(_with_sets(one), force)
        elif one.tag == "rsc_location":
            yield from self._location(one, force)
        elif one.tag in _PLAIN:
            yield self._command(_PLAIN[one.tag](one), force)
        else:
            raise NoCommandError(f"<{one.tag}>")

    def _command(self, words: list[str], force: bool) -> Call:
        negative = [at for at, text in enumerate(words) if text.startswith("-")]
        if negative and self.pcs.since("0.10.8"):
            at = negative[0]
            return command("constraint", *words[:at], *["--force"] * force, "--", *words[at:])
        return command("constraint", *words, force=force)

    def _location(self, one: Element, force: bool) -> Steps:
        pattern = one.get("rsc-pattern")
        resource = f"regexp%{pattern}" if pattern else word(one.get("rsc"))
        if one.children:
            yield from self._rules(one, resource, force)
            return
        only(one, ("rsc", "rsc-pattern", "node", "score", "role", "resource-discovery"))
        node, score = word(one.get("node")), word(one.get("score"), pattern=_SCORE)
        more = options(one, ("resource-discovery", "role"))
        if one.id in ("", f"location-{resource}-{node}-{score}") and not more:
            verb, amount = ("avoids", score[1:]) if score[0] == "-" else ("prefers", score)
            words = [resource, verb, node if amount == "INFINITY" else f"{node}={amount}"]
        else:
            given = f"score={score}" if self.pcs.since("0.12") else score
            words = ["add", word(one.id), resource, node, given, *more]
        yield self._command(["location", *words], force or one.get("role") is not None)

    def _rules(self, one: Element, resource: str, force: bool) -> Steps:
        only(one, ("rsc", "rsc-pattern", "resource-discovery"), ("rule",))
        head = ["location", resource, "rule", f"constraint-id={word(one.id)}"]
        head += options(one, ("resource-discovery",))
        for rule in one.children:
            if rule.get("score-attribute") is None:
                word(rule.get("score"), pattern=_SCORE)
            word(rule.get("role") or "Promoted", ("started", "stopped"), _ROLE)
            given = options(rule, ("role", "score", "score-attribute"))
            words = expression(rule, ("expression", "date_expression"), self.pcs)
            yield self._command([*head, *given, *words], force)
            head = ["rule", "add", one.id]


def _with_role(one: Element, resource: str) -> list[str]:
    role = one.get(f"{resource}-role")
    return [*([word(role, pattern=_ROLE)] if role else []), word(one.get(resource))]


def _colocation(one: Element) -> list[str]:
    more = ("score", "node-attribute", "influence", "id")
    only(one, ("rsc", "rsc-role", "with-rsc", "with-rsc-role", *more))
    word(one.get("score"), pattern=_SCORE)
    pair = [*_with_role(one, "rsc"), "with", *_with_role(one, "with-rsc")]
    return ["colocation", "add", *pair, *options(one, more)]


def _order(one: Element) -> list[str]:
    more = ("kind", "score", "symmetrical", "require-all", "id")
    only(one, ("first", "first-action", "then", "then-action", *more))
    first = word(one.get("first-action") or "start", pattern=_ACTION)
    # Without then-action, Pacemaker takes first-action, but pcs would write start.
    then = word(one.get("then-action") or first, pattern=_ACTION)
    pair = [first, word(one.get("first")), "then", then, word(one.get("then"))]
    return ["order", *pair, *options(one, more)]


def _ticket(one: Element) -> list[str]:
    only(one, ("rsc", "rsc-role", "ticket", "loss-policy"))
    given = options(one, ("loss-policy", "id"))
    return ["ticket", "add", word(one.get("ticket")), *_with_role(one, "rsc"), *given]


def _with_sets(one: Element) -> list[str]:
    if one.tag not in _OF_SETS:
        raise NoCommandError(f"sets in <{one.tag}>")
    only(one, _OF_SETS[one.tag], ("resource_set",))
    if one.tag == "rsc_colocation":
        word(one.get("score"), pattern=_SCORE)
    words = [one.tag.removeprefix("rsc_")]
    for members in one.children:
        only(members, _SET, ("resource_ref",))
        words += ["set", *(member.id for member in members.children), *options(members, _SET)]
    return [*words, *after("setoptions", options(one, (*_OF_SETS[one.tag], "id")))]


_PLAIN = {"rsc_colocation": _colocation, "rsc_order": _order, "rsc_ticket": _ticket}
