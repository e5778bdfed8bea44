"""The nodes on which location constraints forbid a resource, whatever else the configuration says.

A score of -INFINITY outweighs every other score. A constraint on a group, clone or bundle also applies
to the resources in it. Case does not matter in node names. Rules count only if they test nothing but
the node's name. Tested with crm_simulate of Pacemaker 2.1.5."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator
from itertools import islice, product
from pathlib import PurePosixPath
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent, setting_text
from hadoctor.model.pacemaker.constraints import (
    Colocation,
    Constraint,
    ConstraintMember,
    Location,
    Order,
)
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pacemaker.relations import (
    MAX_SET_PAIRS,
    ConstraintGraphs,
    constraint_pairs,
    is_colocated_with,
    is_promoted,
    make_name_resolver,
    starts_before,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import (
    DRBD_AGENT,
    VOLUME_AGENTS,
    StorageStack,
    input_paths,
    service_of,
)
from hadoctor.syntax.element import Element

Bans = dict[str, dict[str, Location]]
"""For each resource id, the nodes that the resource is banned from, each with the constraint."""


def bans(pacemaker: Pacemaker, nodes: Iterable[str]) -> Bans:
    """Returns the bans by resource id: each node (in lower case) that the resource is banned from, with the
    constraint.

    `nodes` are the nodes for which rules such as `#uname ne node1` are evaluated."""
    all_nodes = tuple(nodes)
    by_resource: Bans = {}
    for location in pacemaker.locations:
        banned = tuple(banned_nodes(location, all_nodes))
        if not banned:
            continue
        for member in location.members():
            # A constraint for another role, such as Promoted, does not keep the resource from running.
            role = (member.role or "started").lower()
            if role != "started":
                continue
            for resource in pacemaker.resources_named(member.name):
                by_node = by_resource.setdefault(resource.id, {})
                for node in banned:
                    by_node.setdefault(node, location)
    return by_resource


def banned_from(resource: Resource, all_bans: Bans) -> dict[str, Location]:
    """Returns the nodes that a resource is banned from, by its own constraints and those of its group,
    clone or bundle."""
    by_node: dict[str, Location] = {}
    for owner in resource.self_and_ancestors:
        for node, location in all_bans.get(owner.id, {}).items():
            by_node.setdefault(node, location)
    return by_node


def banned_nodes(location: Location, nodes: Iterable[str]) -> Iterator[str]:
    """Yields the nodes that a location constraint always bans, in lower case."""
    # A constraint with a lifetime applies only for a time.
    if location.has_lifetime:
        return
    if location.node is not None:
        score = location.score
        scores = [resource_set.element.get("score") for resource_set in location.sets]
        # A resource set with a score of its own may override that of the constraint.
        if score == -values.INFINITY and not any(scores):
            yield location.node.lower()
        return
    for rule in location.rules:
        if rule.get("role") is not None and (rule.get("role") or "").lower() != "started":
            continue
        if values.score(rule.get("score") or "0") == -values.INFINITY:
            yield from (node for node in nodes if evaluate_rule(rule, node) is True)


def evaluate_rule(rule: Element, node: str) -> bool | None:
    """Returns whether a `<rule>` is true on a node, whose name is in lower case; None if it tests more than
    the node's name."""
    results: list[bool] = []
    for child in rule.children:
        value = child.get("value")
        about_name = child.tag == "expression" and child.get("attribute") == "#uname"
        operation = (child.get("operation") or "").lower()
        if not about_name or operation not in ("eq", "ne") or value is None:
            return None
        if (child.get("value-source") or "literal") != "literal" or child.get("type"):
            return None
        results.append((value.lower() == node) is (operation == "eq"))
    if not results:
        return None
    return any(results) if (rule.get("boolean-op") or "and").lower() == "or" else all(results)


def single_node_and_score(location: Constraint) -> tuple[str, int] | None:
    """Returns the node and the score of a location constraint for a single node; otherwise None.

    The constraint names the node either in its attribute `node` or in a rule with `#uname eq`."""
    if not isinstance(location, Location):
        return None
    if location.node is not None and location.score is not None:
        return location.node, location.score
    if len(location.rules) != 1:
        return None
    rule = location.rules[0]
    score = values.score(rule.get("score") or "INFINITY")
    name_tests = [
        expression
        for expression in rule.all("expression")
        if expression.get("attribute") == "#uname"
    ]
    others = [
        child
        for child in rule.children
        if child not in name_tests and child.tag != "date_expression"
    ]
    if score is None or others or len(name_tests) != 1 or name_tests[0].get("operation") != "eq":
        return None
    return name_tests[0].get("value") or "", score


def _exclusive_to_other_nodes(pacemaker: Pacemaker, node_names: Collection[str]) -> set[str]:
    """Returns the resources that cannot run on a node because of resource-discovery=exclusive, which limits
    a resource to the nodes of such constraints. `node_names` are the possible names of that node, in lower
    case."""
    allowed: set[str] = set()
    limited: set[str] = set()
    for location in pacemaker.locations:
        if location.element.get("resource-discovery") == "exclusive":
            ids = {resource.id for resource in pacemaker.resources_in(location)}
            limited |= ids
            if (location.node or "").lower() in node_names:
                allowed |= ids
    return limited - allowed


MAX_BANNED_RESOURCES = 200
"""If more resources are banned from a node, finding the resources that are colocated with them takes too
long."""


def make_exclusion_test(
    pacemaker: Pacemaker, node_names: Collection[str]
) -> Callable[[Resource], bool]:
    """Returns a function that tells whether a resource may be unable to run on a node.

    That is the case if the resource is banned, is colocated with a banned resource or is in a bundle, or if
    the cluster is opt-in. `node_names` are the possible names of the node, in lower case."""
    setting = pacemaker.property("symmetric-cluster")
    if setting is not None and values.boolean(setting.value or "") is not True:
        return lambda _: True
    all_bans = bans(pacemaker, node_names)
    excluded = [id_ for id_, nodes in all_bans.items() if any(name in nodes for name in node_names)]
    reserved = _exclusive_to_other_nodes(pacemaker, node_names)
    excluded += sorted(reserved)
    # The colocation graph has two vertices for each resource: edges arrive at `(id, "stay>")` and leave from
    # `(id, "stay.")`. So a path from `(a, "stay.")` to `(b, "stay>")` means that a must run with b.
    graph, ends = (
        pacemaker.cached(ConstraintGraphs).mandatory_colocations,
        [(id_, "stay>") for id_ in excluded],
    )

    def is_excluded(resource: Resource) -> bool:
        if resource.outermost.kind == "bundle" or len(excluded) > MAX_BANNED_RESOURCES:
            return True
        if any(owner.id in reserved for owner in resource.self_and_ancestors):
            return True
        if any(name in banned_from(resource, all_bans) for name in node_names):
            return True
        return bool(ends) and graph.reaches(((resource.id, "stay."),), ends) is not False

    return is_excluded


def constrained_resources(pacemaker: Pacemaker, *kinds: type[Constraint]) -> set[str]:
    """Returns the ids of the top-level resources in these kinds of constraints, even if a constraint names
    only a member, tag or template."""
    ids: set[str] = set()
    for constraint in pacemaker.constraints:
        if isinstance(constraint, kinds):
            ids.update(resource.outermost.id for resource in pacemaker.resources_in(constraint))
    return ids


class ConstraintPair(NamedTuple):
    """Two resources that a constraint links: `follower` is placed with `leader`, or acts after it.

    Their members in the constraint have the role or action."""

    constraint: Colocation | Order
    follower: Resource
    leader: Resource
    follower_member: ConstraintMember
    leader_member: ConstraintMember

    @property
    def score(self) -> int:
        return self.constraint.score or 0

    @property
    def actions(self) -> tuple[str, str]:
        """Returns the actions of the leader and of the follower in an order constraint."""
        leader_action = (self.leader_member.role or "start").lower()
        # Without sets, `then-action` defaults to `first-action`. The action of a set defaults to start.
        default = "start" if self.constraint.sets else leader_action
        return leader_action, (self.follower_member.role or default).lower()


def colocation_pairs(pacemaker: Pacemaker) -> tuple[ConstraintPair, ...]:
    """Returns the resource pairs of all colocations without `node-attribute`. Call it through
    `pacemaker.cached`, which caches the result."""
    by_node = (
        colocation
        for colocation in pacemaker.colocations
        if not colocation.element.get("node-attribute")
    )
    return tuple(_resolve_pairs(pacemaker, by_node))


def order_pairs(pacemaker: Pacemaker) -> tuple[ConstraintPair, ...]:
    """Returns the resource pairs of all order constraints. Call it through `pacemaker.cached`, which caches
    the result."""
    return tuple(_resolve_pairs(pacemaker, pacemaker.orders))


def _resolve_pairs(
    pacemaker: Pacemaker, constraints: Iterable[Colocation | Order]
) -> Iterator[ConstraintPair]:
    resolve = make_name_resolver(pacemaker)
    for constraint in constraints:
        # A colocation yields the follower first, but an order yields the leader first.
        step = -1 if isinstance(constraint, Order) else 1
        pairs = (
            ConstraintPair(constraint, follower, leader, as_follower, as_leader)
            for as_follower, as_leader in (pair[::step] for pair in constraint_pairs(constraint))
            for follower, leader in product(resolve(as_follower.name), resolve(as_leader.name))
        )
        for pair in islice(pairs, MAX_SET_PAIRS):
            if pair.follower.outermost is not pair.leader.outermost:
                yield pair


def reversed_colocations(pacemaker: Pacemaker) -> Iterator[ConstraintPair]:
    """Yields the pairs of mandatory colocations whose follower has to start before its leader. The follower
    then stops wherever the resource that builds on it cannot run."""
    if not pacemaker.orders:
        return
    graphs = pacemaker.cached(ConstraintGraphs)
    for pair in pacemaker.cached(colocation_pairs):
        if (
            pair.score == values.INFINITY
            and starts_before(graphs.mandatory_orders, pair.follower, pair.leader)
            and is_colocated_with(graphs.mandatory_colocations, pair.leader, pair.follower) is False
        ):
            yield pair


_ResourceInRole = tuple[Resource, str]
"""A top-level resource with a role: `promoted`, `unpromoted`, or empty for any."""


class ColocatedResources:
    """Knows which resources are placed together: by groups and by chains of positive colocations, whichever
    of them follows the other. Create it through `pacemaker.cached`."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._parents: dict[_ResourceInRole, _ResourceInRole] = {}
        """The places that are on one node, as the trees of a union-find structure."""
        with_clones: list[tuple[_ResourceInRole, _ResourceInRole]] = []
        for pair in pacemaker.cached(colocation_pairs):
            ends = [
                _resource_in_role(pair.follower, pair.follower_member, pair.score),
                _resource_in_role(pair.leader, pair.leader_member, pair.score),
            ]
            # Two resources that each run with some instance of a clone may still be on different nodes.
            if pair.score > 0 and all(map(_is_on_one_node, ends)):
                self._parents[self._root(ends[0])] = self._root(ends[1])
                continue
            for place, other in (ends, ends[::-1]):
                if pair.score > 0 or (pair.score < 0 and other[1]):
                    with_clones.append((place, other))
        self._with_clones = {(self._root(place), other) for place, other in with_clones}

    def _root(self, place: _ResourceInRole) -> _ResourceInRole:
        while (parent := self._parents.get(place, place)) != place:
            self._parents[place] = place = self._parents.get(parent, parent)
        return place

    def roles(self, resource: Resource, other: Resource) -> set[str]:
        """Returns the roles of `other` that `resource` is placed with: `promoted`, `unpromoted`, or the empty
        string for no particular role. The set is empty if nothing places them together."""
        root = self._root((resource.outermost, ""))
        places = ((other.outermost, role) for role in ("", "promoted", "unpromoted"))
        return {
            place[1]
            for place in places
            if self._root(place) == root or (root, place) in self._with_clones
        }


def has_one_primary(resource: Resource) -> bool:
    """Returns whether the resource is, or is in, a clone of which only one instance is promoted."""
    if not resource.promotable or resource.outermost.kind == "bundle":
        return False
    return setting_text(resource.meta("promoted-max") or resource.meta("master-max")) in ("", "1")


def _is_on_one_node(place: _ResourceInRole) -> bool:
    return not place[0].clone or (place[1] == "promoted" and has_one_primary(place[0]))


def _resource_in_role(resource: Resource, member: ConstraintMember, score: int) -> _ResourceInRole:
    """Returns what a member of a colocation stands for. To avoid one role means to run with the other."""
    if not resource.promotable or (member.role or "started").lower() == "started":
        return resource.outermost, ""
    return resource.outermost, "promoted" if is_promoted(member.role) == (
        score > 0
    ) else "unpromoted"


class StorageNeed(NamedTuple):
    """A primitive, and the primitive that provides its disk or file system."""

    user: Resource
    storage: Resource
    path: str = ""
    """The path by which the user's parameters name the storage; empty if only a constraint relates them."""
    constraint: Constraint | None = None
    """A mandatory constraint between the two, if there is one."""


def storage_needs(pacemaker: Pacemaker) -> list[StorageNeed]:
    """Returns which active resources need which storage. Call it through `pacemaker.cached`."""
    needs = {(need.user, need.storage): need for need in _needs_by_path(pacemaker)}
    with_known_disk = {user for (user, _), need in needs.items() if need.path.startswith("/dev/")}
    # A path such as /dev/disk/by-id/... does not say which resource provides it, but a constraint does.
    stack = StorageStack(pacemaker)
    for pair in (*pacemaker.cached(colocation_pairs), *pacemaker.cached(order_pairs)):
        constraint, ends = pair.constraint, [(pair.follower, pair.leader, pair.leader_member.role)]
        if isinstance(constraint, Colocation):
            ends.append((pair.leader, pair.follower, pair.follower_member.role))
        if not constraint.is_mandatory:
            continue
        for upper, lower, role in ends:
            found = stack.disk_dependency(
                upper, lower, promoted=role == "promote" or is_promoted(role)
            )
            if not found or found[0].agent == found[1].agent:
                continue
            if found in needs or found[0] not in with_known_disk:
                need = needs.get(found) or StorageNeed(*found)
                needs[found] = need._replace(constraint=need.constraint or constraint)
    return [need for need in needs.values() if not need.user.is_left_inactive]


def _needs_by_path(pacemaker: Pacemaker) -> Iterator[StorageNeed]:
    """Yields the resources that use a path below the mount point or the device of exactly one other
    resource."""
    providers: dict[str, list[Resource]] = {}
    for service in pacemaker.services:
        for path in _provided_paths(service):
            providers.setdefault(path.rstrip("/"), []).append(service)
    if not providers:
        return
    agents = Counter(service.agent for service in pacemaker.services)
    for user in pacemaker.services:
        # A symbolic link can be made before its target exists.
        if is_agent(user, "ocf:heartbeat:symlink"):
            continue
        for path in _needed_paths(user, is_only_one=agents[user.agent] == 1):
            device = re.sub(r"^/dev/mapper/(\w+)-(?!-)", r"/dev/\1/", path)
            usual = PurePosixPath(
                re.sub(r"^/dev/drbd\d+$", "/dev/drbd/by-minor", device)[:1000]
            )
            # The nearest folder counts. A file system does not need what is mounted at its own mount point.
            for folder in map(str, (usual, *usual.parents)):
                if (found := providers.get(folder)) and user not in found:
                    if len(found) == 1 and (found[0].clone or not user.clone):
                        yield StorageNeed(user, found[0], path)
                    break


def _provided_paths(resource: Resource) -> Iterator[str]:
    """Yields the mount point of a file system, or the folders with the devices of a disk."""

    def text(name: str) -> str:
        return setting_text(resource.param(name))

    if is_agent(resource, "ocf:heartbeat:Filesystem"):
        yield text("directory")
    elif is_agent(resource, DRBD_AGENT):
        # Only DRBD's own configuration has the minor numbers, so any DRBD resource may provide /dev/drbd0.
        yield from (f"/dev/drbd/by-res/{text('drbd_resource')}", "/dev/drbd/by-minor")
    elif is_agent(resource, *VOLUME_AGENTS) and (group := text("vgname") or text("volgrpname")):
        yield f"/dev/{group}/{text('lvname')}"


_USUAL_DATA = {"Apache": "/var/www/html", "PostgreSQL": "/var/lib/postgresql"}
"""Where distributions keep the data of services whose resources need not name it."""


def _needed_paths(resource: Resource, *, is_only_one: bool) -> Iterator[str]:
    """Yields the paths that a resource uses. The usual data folder of its service counts only if no other
    resource has the same agent, which `is_only_one` says."""
    service = service_of(resource)
    yield from (*input_paths(resource), *service.data)
    if is_only_one and service.name in _USUAL_DATA:
        yield _USUAL_DATA[service.name]
    # The instance EN2_ASCS00_host runs from /usr/sap/EN2/ASCS00.
    if parts := re.match(r"([^_]+)_([^_]+)_", setting_text(resource.param("InstanceName"))):
        yield f"/usr/sap/{parts[1]}/{parts[2]}"


def stickiness(resource: Resource) -> list[int]:
    """Returns the stickiness of each primitive in a resource; 0 where it depends on a `<rule>`."""
    name = "resource-stickiness"
    return [
        0
        if primitive.meta_depends_on_rule(name)
        else values.score(setting_text(primitive.meta(name)) or "0") or 0
        for primitive in resource.primitives()
    ]


def placed_by_service_state(pacemaker: Pacemaker) -> set[str]:
    """Returns the ids of the top-level resources whose location depends on a node attribute in which a
    service may publish its state.

    Permanent attributes and attributes about the network do not count."""

    ignored = {name for node in pacemaker.nodes for name in node.attributes.names()}
    ignored.update(ping_resources(pacemaker))
    ids: set[str] = set()
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        # Built-in attributes begin with `#`. So `#` also serves for a part that reads no attribute, which
        # is then skipped.
        names = {part.get("attribute") or part.get("score-attribute") or "#" for part in parts}
        if any(not name.startswith(("#", "ping", "ethmonitor")) for name in names - ignored):
            ids.update(resource.outermost.id for resource in pacemaker.resources_in(location))
    return ids


def sibling_primitives(resource: Resource) -> list[Resource]:
    """Returns the other primitives in the same top-level resource."""
    return [
        primitive for primitive in resource.outermost.primitives() if primitive.id != resource.id
    ]


def is_complete_configuration(pacemaker: Pacemaker) -> bool:
    """Returns whether a constraint or property that the text lacks is also missing from the cluster.

    That is true for a whole configuration. It is also assumed for a partial one that has both properties
    and resources, as such commands usually set up a new cluster."""
    if pacemaker.is_complete:
        return True
    # That assumption is not made for pcs. Pasted output of pcs that is partial really omits parts of the
    # configuration. For a script of pcs commands, `is_partial` already says whether it sets up a new cluster.
    if HiddenParts.STATEMENTS in pacemaker.hidden_parts or pacemaker.notation == "pcs":
        return False
    nonempty = {part.tag for part in pacemaker.configuration.children if part.children}
    return (
        pacemaker.is_fully_parsed
        and "resources" in nonempty
        and has_properties(pacemaker.configuration)
    )


_LOADS_MORE = rb"\bload (?:update|replace|push)\b"
"""The command with which a script lets the crm shell read further statements from a file."""


def has_all_constraints(pacemaker: Pacemaker) -> bool:
    """Returns whether a colocation or order that the text lacks is also missing from the cluster.

    For a part of a configuration, that is assumed if it sets properties, has such constraints, and defines
    all resources that they name. It then sets up a service from beginning to end."""
    constraints: tuple[Constraint, ...] = (*pacemaker.colocations, *pacemaker.orders)
    return pacemaker.is_complete or (
        pacemaker.is_fully_parsed
        and HiddenParts.STATEMENTS not in pacemaker.hidden_parts
        and has_properties(pacemaker.configuration)
        and bool(constraints)
        and not is_numbered_step(pacemaker.source.file.name)
        and not re.search(_LOADS_MORE, pacemaker.source.data)
        and all(
            pacemaker.resources_named(member.name)
            for constraint in constraints
            for member in constraint.members()
        )
    )


def is_numbered_step(path: str) -> bool:
    """Returns whether the name of a file shows that it is one of several, as in 02-resources.sh."""
    return re.match(r"[0-9]|(?i:step|part)[-_]?[0-9]", PurePosixPath(path).name) is not None


def has_properties(configuration: Element) -> bool:
    """Returns whether the configuration sets cluster properties. A set with only maintenance-mode does not
    count: people set that before they change an existing cluster, so it is no sign of a new one."""
    sets = (child for section in configuration.all("crm_config") for child in section.children)
    return any(
        {pair.get("name") for pair in nvset.children} != {"maintenance-mode"} for nvset in sets
    )


PING_AGENTS = ("ocf:pacemaker:ping", "ocf:pacemaker:pingd", "ocf:heartbeat:pingd")
DEFAULT_PING_ATTRIBUTE = "pingd"
"""The node attribute that these agents set unless their parameter `name` gives another."""


def ping_resources(pacemaker: Pacemaker) -> dict[str, Resource]:
    """Returns the ping resources by the node attribute that they set."""
    by_attribute: dict[str, Resource] = {}
    for resource in pacemaker.primitives:
        if is_agent(resource, *PING_AGENTS):
            name = setting_text(resource.param("name")) or DEFAULT_PING_ATTRIBUTE
            by_attribute.setdefault(name, resource)
    return by_attribute


class MarkerAttribute(NamedTuple):
    """The node attribute with which a resource of ocf:pacemaker:attribute marks the node where it runs."""

    name: str
    active_value: str
    inactive_value: str


def marker_attributes(pacemaker: Pacemaker) -> dict[str, MarkerAttribute]:
    """Returns the attribute of each resource of ocf:pacemaker:attribute, by the resource's ID."""

    def value(resource: Resource, parameter: str, default: str) -> str:
        # The agent accepts an empty value.
        setting = resource.param(parameter)
        return setting_text(setting) if setting else default

    return {
        resource.id: MarkerAttribute(
            setting_text(resource.param("name")) or f"opa-{resource.id}",
            value(resource, "active_value", "1"),
            value(resource, "inactive_value", "0"),
        )
        for resource in pacemaker.primitives
        if is_agent(resource, "ocf:pacemaker:attribute")
    }


def attribute_readers(pacemaker: Pacemaker) -> dict[str, list[Element]]:
    """Returns the `<rule>` and `<expression>` elements by the node attribute that they read, except for
    attributes that the CIB sets permanently on a node."""
    permanent = {name for node in pacemaker.nodes for name in node.attributes.names()}
    by_attribute: dict[str, list[Element]] = {}
    for element in pacemaker.elements:
        if element.tag == "expression":
            name = element.get("attribute")
        elif element.tag == "rule":
            name = element.get("score-attribute")
        else:
            continue
        if name and name not in permanent:
            by_attribute.setdefault(name, []).append(element)
    return by_attribute


def members_placed_by(
    pacemaker: Pacemaker, expressions: list[Element]
) -> Iterator[ConstraintMember]:
    """Yields the members of the location constraints whose rules contain one of these expressions."""
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        if any(part in expressions for part in parts):
            yield from location.members()
