"""The uncommitted configuration of a prediction, and the errors of the commands that change it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.finding import Finding
from hadoctor.model.cib.load import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.crm.objects import DEFAULTS, KINDS, RESOURCES, copy_without_children, deep_copy
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import implied_setting
from hadoctor.model.pcs.cib import REFERENCE_TAGS, Attributes, Cib
from hadoctor.model.pcs.commands.cluster import set_for_node
from hadoctor.model.redaction import redact_finding
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.model.versions import ObjectPart, changed_parts, config_objects, with_unique_ids
from hadoctor.phrase import did_you_mean
from hadoctor.scheduler.plan.pacemaker import ConfigurationEdit, PredictionNote
from hadoctor.scheduler.plan.pacemaker.trial import SimulatedCluster
from hadoctor.source import Span, suggest
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.target import Targets


class RejectedError(Exception):
    """The real program would refuse the command. The text is for the user."""


class ExistsError(RejectedError):
    """A command creates an object whose id is already in use."""

    def __init__(self, name: str) -> None:
        super().__init__(f"'{name}' already exists")


class UnpredictableError(Exception):
    """The effect of the command cannot be predicted. The text is for the user."""


def refusal_note(refusal: ConfigRefusal) -> PredictionNote:
    """Returns the note for a refusal, with secrets redacted."""
    return PredictionNote(
        redact_finding(Finding(refusal.text, refusal.at)).message, original_span(refusal.at)
    )


class ConfigurationDraft:
    """A configuration that commands change until it is committed to the simulated cluster."""

    cib: Cib

    def __init__(self, simulation: SimulatedCluster, targets: Targets) -> None:
        self.simulation, self.targets = simulation, targets
        self.reload()
        self.edit_spans: dict[ObjectPart, Span] = {}
        """The command that changed each part since the last commit."""

    @contextmanager
    def command(self, at: Span) -> Iterator[Cib]:
        """Yields the CIB for one command to edit. If the command raises an error, nothing is changed."""
        before = deep_copy(self.cib.configuration)
        self.cib.source = at.source
        try:
            yield self.cib
        except Exception:
            self.cib = Cib.of(before, self.targets)
            raise
        self.edit_spans |= dict.fromkeys(
            changed_parts(config_objects(before), config_objects(self.cib.configuration)), at
        )

    def commit(self, at: Span) -> None:
        """Commits the changes, if there are any. A configuration that Pacemaker would not accept is
        dropped."""
        old, new = self.simulation.pacemaker.configuration, with_unique_ids(self.cib.configuration)
        spans, self.edit_spans = self.edit_spans, {}
        before, after = config_objects(old), config_objects(new)
        # The order of the resources affects their placement, so a new order alone is a change too.
        orders = {
            tuple(key for key in version if key.section == "resources")
            for version in (before, after)
        }
        if len(orders) == 1 and not any(changed_parts(before, after)):
            return
        schema = schema_version_text(newest_schema(self.targets.pacemaker))
        refusal = next(
            (problem for problem in validate(new, schema) if problem.rejects_configuration), None
        )
        # If the old configuration is not valid either, the problem is not blamed on the change.
        if refusal and not any(validate(old, schema)):
            self.reload()
            self.simulation.rejected.append(PredictionNote(refusal.text, original_span(at)))
        else:
            self.simulation.commit(new, spans)

    def reload(self) -> None:
        """Replaces the draft with the last committed configuration."""
        self.cib = Cib.of(deep_copy(self.simulation.pacemaker.configuration), self.targets)

    def resource(self, name: str) -> Element:
        element = self.cib.find(name, *RESOURCES)
        if element is None:
            raise unknown_name_error("resource", name, self.cib.section("resources"))
        return element

    def node(self, name: str) -> Element | None:
        """Returns the element of a node, or None for a remote node that has no attributes yet.

        Raises RejectedError for an unknown node."""
        nodes = self.cib.section("nodes")
        element = next((child for child in nodes.children if child.get("uname") == name), None)
        if element is None and all(node.name != name for node in self.simulation.state().nodes):
            raise unknown_name_error("node", name, nodes)
        return element


def unknown_name_error(kind: str, name: str, section: Element) -> RejectedError:
    """Returns the error for an unknown name, with a suggestion from the resources and nodes in
    `section`."""
    names = [
        element.get("uname") or element.id
        for element in section.walk()
        if element.tag in (*RESOURCES, "node")
    ]
    return RejectedError(f"unknown {kind} '{name}'{did_you_mean(suggest(name, names))}")


MEMBER_TAG = "crmsh-ref"
"""The tag with which the parser of crm statements refers to a member of a group or clone."""
_REFERENCE_ATTRIBUTES = ("rsc", "with-rsc", "first", "then", "reference")
"""The attributes that can hold the id of a resource, as in a constraint."""


def put_object(
    draft: ConfigurationDraft, element: Element, replaced_containers: Collection[str] = ()
) -> None:
    """Adds an object, or replaces the one with its id. Settings and nodes are merged.

    The object may take members from the `replaced_containers`, the groups and clones that the same file
    replaces too. Taking a member from any other one raises RejectedError."""
    cib = draft.cib
    if element.tag in DEFAULTS:
        for nvset in element.children:
            _merge_set(cib, cib.section(element.tag), nvset)
    elif element.tag == "cluster_property_set":
        _merge_set(cib, cib.section("crm_config"), element)
    elif element.tag == "node":
        _merge_node(cib, element)
    elif element.tag == "op":
        owner = draft.resource(element.attributes.pop("rsc").text)
        cib.insert(element, owner.first("operations") or cib.add(owner, "operations", element.span))
    elif element.tag == "fencing-topology":
        cib.remove(cib.section(element.tag))
        cib.insert(element, cib.configuration)
    else:
        _replace_object(draft, element, replaced_containers)


def _merge_node(cib: Cib, node: Element) -> None:
    nodes = cib.section("nodes")
    existing = next(
        (child for child in nodes.children if child.get("uname") == node.get("uname")), None
    )
    if existing is None:
        cib.insert(node, nodes)
        return
    for nvset in node.children:
        _merge_pairs(cib, existing.first(nvset.tag), nvset, existing)


def _merge_set(cib: Cib, section: Element, nvset: Element) -> None:
    existing = cib.find(nvset.id, nvset.tag)
    if existing is None and section.tag in DEFAULTS and nvset.id == KINDS[section.tag].default_id:
        existing = section.children[-1] if section.children else None
    _merge_pairs(cib, existing, nvset, section)


def _merge_pairs(cib: Cib, existing: Element | None, new: Element, parent: Element) -> None:
    if existing is None:
        cib.insert(new, parent)
        return
    for child in new.children:
        name = child.get("name")
        for old in [
            old for old in existing.children if (old.tag, old.get("name")) == (child.tag, name)
        ]:
            cib.remove(old)
        cib.insert(child, existing)


def _replace_object(
    draft: ConfigurationDraft, element: Element, replaced_containers: Collection[str]
) -> None:
    cib, replacement = draft.cib, copy_without_children(element)
    for name in (member.id for member in element.all(MEMBER_TAG)):
        container = cib.parent(draft.resource(name))
        if name == element.id or container.id not in ("", element.id, *replaced_containers):
            raise RejectedError(f"'{name}' is already in '{container.id or name}'")
    parent, index = cib.section(KINDS[element.tag].section), None
    if old := cib.find(element.id, *KINDS):
        for member in resources.members(old):
            cib.move(member, cib.section("resources"))
        parent = cib.parent(old)
        index = parent.children.index(old)
        cib.remove(old)
    cib.insert(replacement, parent, index)
    for child in element.children:
        if child.tag in RESOURCES:
            _replace_object(draft, child, replaced_containers)
        if child.tag in (MEMBER_TAG, *RESOURCES):
            cib.move(draft.resource(child.id), replacement)
        else:
            cib.insert(child, replacement)


def delete_object(cib: Cib, element: Element) -> None:
    """Deletes an object. The members of a container stay, and the first member inherits its constraints."""
    deleted = resources.outermost_wrapper(cib, element) if element.tag in RESOURCES else element
    members = resources.members(element)
    for member in members:
        cib.move(member, cib.section("resources"))
    for resource in resources.with_descendants(deleted):
        if members:
            _rename_references(cib, resource.id, members[0].id, in_sets_and_tags=False)
        resources.remove_references(cib, resource.id)
    cib.remove(deleted)
    # A constraint between a container and its first member now names that member twice. Drop it.
    for child in list(cib.section("constraints").children):
        names = [name for name in map(child.get, _REFERENCE_ATTRIBUTES) if name]
        if len(set(names)) < len(names):
            cib.remove(child)


def rename_object(cib: Cib, element: Element, name: str) -> None:
    _rename_references(cib, element.id, name, in_sets_and_tags=True)
    cib.update(element, {"id": name})


def _rename_references(cib: Cib, old: str, new: str, *, in_sets_and_tags: bool) -> None:
    """Updates the references to `old`."""
    for element in cib.references_to(old):
        keys = (
            ("id",) if in_sets_and_tags and element.tag in REFERENCE_TAGS else _REFERENCE_ATTRIBUTES
        )
        cib.update(element, {key: new for key in keys if element.get(key) == old})


LIFETIME_ASSUMPTION = "a constraint with a lifetime does not expire"
SET_TAGS = {"param": resources.PARAMETERS, "meta": resources.META, "utilization": "utilization"}
"""The tag of the nvset for each kind of setting, by the crm shell's word for it."""


def running_nodes(
    draft: ConfigurationDraft, resource: Element, *, promoted: bool = False
) -> list[str]:
    """Returns the nodes where any part of the resource runs."""
    names = {member.id for member in resources.with_descendants(resource)}
    states = (
        instance
        for instance in draft.simulation.state().resources
        if without_instance_number(instance.id) in names
    )
    wanted = (state for state in states if not promoted or is_promoted(state.role))
    return sorted({node for state in wanted for node in state.nodes})


def move_resource(
    draft: ConfigurationDraft,
    name: str,
    node: str,
    at: Span,
    *,
    promoted: bool = False,
    force: bool = False,
) -> None:
    """Moves a resource to a node. Without a node, or with `force`, it is banned from where it runs."""
    resource = draft.resource(name)
    if not node:
        ban_resource(draft, name, "", at, promoted=promoted)
        return
    # This raises RejectedError for an unknown node.
    draft.node(node)
    current_nodes = running_nodes(draft, resource, promoted=promoted)
    if current_nodes == [node]:
        raise RejectedError(f"'{name}' is already on {node}")
    with draft.command(at):
        _remove_by_id(draft, [f"cli-prefer-{name}", f"cli-ban-{name}-on-{node}"])
        _add_location(draft, f"cli-prefer-{name}", name, node, "INFINITY", promoted, at)
        if force and len(current_nodes) == 1:
            (current_node,) = current_nodes
            _add_location(
                draft,
                f"cli-ban-{name}-on-{current_node}",
                name,
                current_node,
                "-INFINITY",
                promoted,
                at,
            )
    draft.commit(at)


def ban_resource(
    draft: ConfigurationDraft, name: str, node: str, at: Span, *, promoted: bool = False
) -> None:
    """Bans a resource from a node. The default is the node where it runs, or where a clone is promoted."""
    resource = draft.resource(name)
    if node:
        # This raises RejectedError for an unknown node.
        draft.node(node)
    else:
        current_nodes = running_nodes(draft, resource, promoted=promoted)
        current_nodes = (
            running_nodes(draft, resource, promoted=True) if current_nodes[1:] else current_nodes
        )
        if len(current_nodes) != 1:
            raise RejectedError(f"name a node: '{name}' does not run on exactly one")
        node = current_nodes[0]
    with draft.command(at):
        _add_location(draft, f"cli-ban-{name}-on-{node}", name, node, "-INFINITY", promoted, at)
    draft.commit(at)


def clear_constraints(draft: ConfigurationDraft, name: str, node: str, at: Span) -> None:
    """Removes the constraints that moves and bans of a resource have left, for one node or for all."""
    # This raises RejectedError for an unknown resource.
    draft.resource(name)
    constraints = draft.cib.section("constraints").children
    ids = [
        constraint.id
        for constraint in constraints
        if constraint.get("rsc") == name
        and constraint.id.startswith(("cli-prefer-", "cli-ban-"))
        and (
            not node
            or any(node in (child.get("node"), child.get("value")) for child in constraint.walk())
        )
    ]
    with draft.command(at):
        _remove_by_id(draft, ids)
    draft.commit(at)


def _remove_by_id(draft: ConfigurationDraft, ids: Iterable[str]) -> None:
    for element in filter(None, map(draft.cib.find, ids)):
        draft.cib.remove(element)


def _add_location(
    draft: ConfigurationDraft, id_: str, name: str, node: str, score: str, promoted: bool, at: Span
) -> None:
    _remove_by_id(draft, [id_])
    role = "Master" if draft.targets.pacemaker.before("2.1") else "Promoted"
    attributes: Attributes = {"id": id_, "rsc": name, "node": node, "score": score}
    attributes = {**attributes, "role": role if promoted else "Started"}
    draft.cib.add(draft.cib.section("constraints"), "rsc_location", at, attributes)


def set_resource_attribute(
    draft: ConfigurationDraft, name: str, kind: str, key: str, value: str, at: Span
) -> None:
    """Sets a parameter, meta attribute or utilization; `kind` says which. An empty value removes the
    setting."""
    with draft.command(at) as cib:
        resource = draft.resource(name)
        if cib.parent(resource).tag in resources.CLONES and kind == "meta":
            raise UnpredictableError("name the clone: crm_resource may change either of the two")
        cib.set_list(resource, SET_TAGS[kind], [implied_setting(key, value, at)])
    draft.commit(at)


def set_node_attribute(
    draft: ConfigurationDraft,
    nodes: Sequence[str],
    name: str,
    value: str,
    at: Span,
    tag: str = resources.PARAMETERS,
) -> None:
    """Sets an attribute of nodes. An empty value removes the attribute, even a transient one."""
    if not nodes:
        raise UnpredictableError("name the node: the command acts on the one where it is run")
    with draft.command(at) as cib:
        for node in nodes:
            if draft.node(node) is None:
                attributes = {"id": node, "uname": node, "type": "remote"}
                cib.add(cib.section("nodes"), "node", at, attributes)
            set_for_node(cib, Word(node, at), tag, [implied_setting(name, value, at)])
    transient_nodes = [
        node for node in nodes if not value and draft.simulation.status.attribute(node, name)
    ]
    for node in transient_nodes:
        draft.simulation.status.set_attribute(node, name, None)
    if transient_nodes:
        edit = ConfigurationEdit(
            f"{', '.join(transient_nodes)}: {name} is removed", original_span(at)
        )
        draft.simulation.commit(draft.cib.configuration, draft.edit_spans, edit)
    draft.commit(at)


def all_nodes(draft: ConfigurationDraft) -> list[str]:
    return [child.get("uname") or child.id for child in draft.cib.section("nodes").children]


def clean_up(draft: ConfigurationDraft, name: str, node: str, at: Span) -> None:
    """Cleans up a resource, or all resources if `name` is empty. A group or clone is cleaned up as a
    whole."""
    top = draft.cib.section("resources")
    if name:
        resource = draft.resource(name)
        top = (resource, *resources.enclosing_resources(draft.cib, resource))[-1]
    if node:
        # This raises RejectedError for an unknown node.
        draft.node(node)
    simulation = draft.simulation
    state_known = simulation.status.clean_up(
        {member.id for member in resources.with_descendants(top)}, node
    )
    simulation.assumed.append(
        "after a cleanup, the probes find each resource in its recorded state"
    )
    what = f"cleanup of '{name}'" if name else "cleanup of all resources"
    simulation.commit(draft.cib.configuration, {}, ConfigurationEdit(what, original_span(at)))
    if not state_known:
        raise UnpredictableError("the last action failed, so only a probe can tell what runs")
