"""What decides where resources run: bans, ties to other resources, and connectivity."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent, plain
from hadoctor.model.pacemaker.constraints import Colocation, Constraint, Location, Member, Order
from hadoctor.model.pacemaker.pacemaker import Hidden, Pacemaker
from hadoctor.model.pacemaker.relations import Graphs, pairs
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.syntax.element import Element

# Which nodes location constraints ban a resource from, whatever else the configuration says.
#
# A ban of -INFINITY outweighs every other score. A constraint for a group, clone or bundle counts for
# what is in it. Names of nodes differ not by case. Rules count where they are only about the name of the
# node. Tried with crm_simulate of Pacemaker 2.1.5.

Bans = dict[str, dict[str, Location]]


def bans(pacemaker: Pacemaker, nodes: Iterable[str]) -> Bans:
    """For each resource that is named in a ban: the nodes (in lower case) that it is banned from, with
    the constraint. `nodes`: all that there are, for rules that name a node to say all others."""
    every = tuple(nodes)
    found: Bans = {}
    for location in pacemaker.locations:
        banned = tuple(banned_nodes(location, every))
        if not banned:
            continue
        for member in location.members():
            role = (member.role or "started").lower()
            if role != "started":
                continue
            for resource in pacemaker.named(member.name):
                known = found.setdefault(resource.id, {})
                for node in banned:
                    known.setdefault(node, location)
    return found


def banned_from(resource: Resource, known: Bans) -> dict[str, Location]:
    """The nodes that a resource cannot run on, by its own constraints and those of what it is in."""
    found: dict[str, Location] = {}
    for one in resource.lineage:
        for node, location in known.get(one.id, {}).items():
            found.setdefault(node, location)
    return found


def banned_nodes(location: Location, nodes: Iterable[str]) -> Iterator[str]:
    if location.has_lifetime:
        return
    if location.node is not None:
        score = location.score
        scores = [one.element.get("score") for one in location.sets]
        if score == -values.INFINITY and not any(scores):
            yield location.node.lower()
        return
    for rule in location.rules:
        if rule.get("role") is not None and (rule.get("role") or "").lower() != "started":
            continue
        if values.score(rule.get("score") or "0") == -values.INFINITY:
            yield from (node for node in nodes if holds(rule, node) is True)


def holds(rule: Element, node: str) -> bool | None:
    """Returns whether a rule is true on a node; None where more than the node's name decides."""
    answers: list[bool] = []
    for child in rule.children:
        value = child.get("value")
        about_name = child.tag == "expression" and child.get("attribute") == "#uname"
        operation = (child.get("operation") or "").lower()
        if not about_name or operation not in ("eq", "ne") or value is None:
            return None
        if (child.get("value-source") or "literal") != "literal" or child.get("type"):
            return None
        answers.append((value.lower() == node) is (operation == "eq"))
    if not answers:
        return None
    return any(answers) if (rule.get("boolean-op") or "and").lower() == "or" else all(answers)


def only_node(location: Constraint) -> tuple[str, int] | None:
    """Node and score of a location that is about one node, in one of the two ways to write it."""
    if not isinstance(location, Location):
        return None
    if location.node is not None and location.score is not None:
        return location.node, location.score
    if len(location.rules) != 1:
        return None
    rule = location.rules[0]
    score = values.score(rule.get("score") or "INFINITY")
    names = [one for one in rule.all("expression") if one.get("attribute") == "#uname"]
    others = [
        child for child in rule.children if child not in names and child.tag != "date_expression"
    ]
    if score is None or others or len(names) != 1 or names[0].get("operation") != "eq":
        return None
    return names[0].get("value") or "", score


def _reserved_for_others(pacemaker: Pacemaker, node: Collection[str]) -> set[str]:
    """With resource-discovery=exclusive, a resource only runs on the nodes of such constraints."""
    here: set[str] = set()
    limited: set[str] = set()
    for location in pacemaker.locations:
        if location.element.get("resource-discovery") == "exclusive":
            ids = {one.id for member in location.members() for one in pacemaker.named(member.name)}
            limited |= ids
            if (location.node or "").lower() in node:
                here |= ids
    return limited - here


MOST_BANNED = 200
"""With more resources banned from a node it would take too long to say what has to be with them."""


def kept_from(pacemaker: Pacemaker, node: Collection[str]) -> Callable[[Resource], bool]:
    """Tells of a resource whether it cannot run on a node, or perhaps not: it is banned, it has to be where
    another one is that is banned, it is in a container (bundle), or the cluster is opt-in. `node`: what the
    node may be called, in lower case."""
    setting = pacemaker.property("symmetric-cluster")
    if setting is not None and values.boolean(setting.value or "") is not True:
        return lambda _: True
    known = bans(pacemaker, node)
    away = [id_ for id_, nodes in known.items() if any(name in nodes for name in node)]
    reserved = _reserved_for_others(pacemaker, node)
    away += sorted(reserved)
    graph, ends = pacemaker.once(Graphs).together, [(id_, "stay>") for id_ in away]

    def kept(resource: Resource) -> bool:
        if resource.top.kind == "bundle" or len(away) > MOST_BANNED:
            return True
        if any(one.id in reserved for one in resource.lineage):
            return True
        if any(name in banned_from(resource, known) for name in node):
            return True
        return bool(ends) and graph.reaches(((resource.id, "stay."),), ends) is not False

    return kept


# Resources that groups or constraints tie to each other.


def named(pacemaker: Pacemaker, *kinds: type[Colocation] | type[Order]) -> set[str]:
    """The outermost resources in colocations or orders, even if only a member, tag or template is named."""
    found: set[str] = set()
    for constraint in pacemaker.constraints:
        if isinstance(constraint, kinds):
            for member in constraint.members():
                found.update(one.top.id for one in pacemaker.named(member.name))
    return found


class Tie(NamedTuple):
    """One pair of a constraint: `follower` is placed with, or acts after, `leader`."""

    constraint: Colocation | Order
    follower: Resource
    leader: Resource
    as_follower: Member
    as_leader: Member

    @property
    def score(self) -> int:
        return self.constraint.score or 0

    @property
    def actions(self) -> tuple[str, str]:
        """For an order: the action of the leader, then that of the follower."""
        first = (self.as_leader.role or "start").lower()
        default = "start" if self.constraint.sets else first
        return first, (self.as_follower.role or default).lower()


def colocated(pacemaker: Pacemaker) -> tuple[Tie, ...]:
    """The pairs of colocations on the same node, without tags and templates. Use `pacemaker.once`."""
    by_node = (
        colocation
        for colocation in pacemaker.colocations
        if not colocation.element.get("node-attribute")
    )
    return tuple(_ties(pacemaker, by_node))


def ordered(pacemaker: Pacemaker) -> tuple[Tie, ...]:
    """The pairs of orders, without tags and templates. Use `pacemaker.once`."""
    return tuple(_ties(pacemaker, pacemaker.orders))


def _ties(pacemaker: Pacemaker, constraints: Iterable[Colocation | Order]) -> Iterator[Tie]:
    find = pacemaker.resources.get
    for constraint in constraints:
        for pair in pairs(constraint):
            one, other = pair[::-1] if isinstance(constraint, Order) else pair
            follower, leader = find(one.name), find(other.name)
            if follower is not None and leader is not None and follower.top is not leader.top:
                yield Tie(constraint, follower, leader, one, other)


def stickiness(resource: Resource) -> list[int]:
    """The stickiness of each primitive in a resource; 0 if a rule decides."""
    name = "resource-stickiness"
    return [
        0 if one.meta_depends(name) else values.score(plain(one.meta(name)) or "0") or 0
        for one in resource.primitives()
    ]


def placed_by_rule(pacemaker: Pacemaker) -> set[str]:
    """The outermost resources that follow a node attribute with which a service may publish its state.
    Permanent attributes and those about the network are not of that kind."""

    other = {name for node in pacemaker.nodes for name in node.attributes.names()}
    other.update(writers(pacemaker))
    found: set[str] = set()
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        names = {part.get("attribute") or part.get("score-attribute") or "#" for part in parts}
        if any(not name.startswith(("#", "ping", "ethmonitor")) for name in names - other):
            found.update(r.top.id for one in location.members() for r in pacemaker.named(one.name))
    return found


def companions(resource: Resource) -> list[Resource]:
    """The other primitives of the outermost resource around it."""
    return [one for one in resource.top.primitives() if one.id != resource.id]


def complete(pacemaker: Pacemaker) -> bool:
    """Returns whether the configuration would contain existing constraints and properties: it is a whole
    configuration, or the commands for a new one, with properties and resources."""
    if pacemaker.whole:
        return True
    # The reader of pcs commands has judged them already.
    if Hidden.STATEMENTS in pacemaker.hidden or pacemaker.notation == "pcs":
        return False
    filled = {part.tag for part in pacemaker.configuration.children if part.children}
    return pacemaker.sure and "resources" in filled and has_properties(pacemaker.configuration)


def has_properties(configuration: Element) -> bool:
    """Maintenance mode does not count: it is switched for changes to a cluster that exists."""
    sets = (child for section in configuration.all("crm_config") for child in section.children)
    return any({pair.get("name") for pair in one.children} != {"maintenance-mode"} for one in sets)


# Resources that store the connectivity of a node in an attribute, and the rules that read it.
#
# `ocf:pacemaker:ping` (and the older pingd) set the attribute in `name`, which defaults to `pingd`.

PINGS = ("ocf:pacemaker:ping", "ocf:pacemaker:pingd", "ocf:heartbeat:pingd")
DEFAULT = "pingd"


def writers(pacemaker: Pacemaker) -> dict[str, Resource]:
    """The ping resources by the attribute that they set."""
    found: dict[str, Resource] = {}
    for resource in pacemaker.primitives:
        if is_agent(resource, *PINGS):
            setting = resource.param("name")
            found.setdefault((setting.value if setting else None) or DEFAULT, resource)
    return found


def readers(pacemaker: Pacemaker) -> dict[str, list[Element]]:
    """The expressions of rules by their attribute, without attributes that a node has permanently."""
    fixed = {name for node in pacemaker.nodes for name in node.attributes.names()}
    found: dict[str, list[Element]] = {}
    for element in pacemaker.elements:
        if element.tag == "expression":
            name = element.get("attribute")
        elif element.tag == "rule":
            name = element.get("score-attribute")
        else:
            continue
        if name and name not in fixed:
            found.setdefault(name, []).append(element)
    return found


def placed_by(pacemaker: Pacemaker, expressions: list[Element]) -> Iterator[Member]:
    """The resources that a rule with one of these expressions places."""
    for location in pacemaker.constraints:
        if isinstance(location, Location):
            parts = (part for rule in location.rules for part in rule.walk())
            if any(part in expressions for part in parts):
                yield from location.members()
