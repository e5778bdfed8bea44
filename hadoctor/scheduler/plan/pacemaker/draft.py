"""A configuration that commands change, until it is committed."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager

from hadoctor.facts.node.cluster import plain
from hadoctor.finding import Finding
from hadoctor.model.cib.load import newest, number_of
from hadoctor.model.cib.schema import validate
from hadoctor.model.crm.objects import DEFAULTS, KINDS, RESOURCES, bare, deep
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import implied
from hadoctor.model.pcs.cib import REFERENCES, Attributes, Cib
from hadoctor.model.pcs.commands.cluster import set_for_node
from hadoctor.model.redaction import discreet
from hadoctor.model.refusal import Refusal
from hadoctor.model.versions import Part, changed, objects, with_unique_ids
from hadoctor.phrase import did_you_mean
from hadoctor.scheduler.plan.pacemaker import Edit, Note
from hadoctor.scheduler.plan.pacemaker.trial import Trial
from hadoctor.source import Span, suggest
from hadoctor.syntax.derived import origin
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.target import Targets


class RejectedError(Exception):
    """The real program would refuse the command. The text is for the user."""


class ExistsError(RejectedError):
    def __init__(self, name: str) -> None:
        super().__init__(f"'{name}' already exists")


class UnknownError(Exception):
    """The effect of the command cannot be predicted. The text is for the user."""


def note(refusal: Refusal) -> Note:
    return Note(discreet(Finding(refusal.text, refusal.at)).message, origin(refusal.at))


class Draft:
    cib: Cib

    def __init__(self, trial: Trial, targets: Targets) -> None:
        self.trial, self.targets = trial, targets
        self.reload()
        self.places: dict[Part, Span] = {}
        """The command that changed each part since the last commit."""

    @contextmanager
    def command(self, at: Span) -> Iterator[Cib]:
        """For one command. If it raises an error, nothing is changed."""
        before = deep(self.cib.configuration)
        self.cib.source = at.source
        try:
            yield self.cib
        except Exception:
            self.cib = Cib.of(before, self.targets)
            raise
        self.places |= dict.fromkeys(changed(objects(before), objects(self.cib.configuration)), at)

    def commit(self, at: Span) -> None:
        """A configuration that Pacemaker would not accept is dropped."""
        old, new = self.trial.pacemaker.configuration, with_unique_ids(self.cib.configuration)
        places, self.places = self.places, {}
        before, after = objects(old), objects(new)
        orders = {
            tuple(key for key in one if key.section == "resources") for one in (before, after)
        }
        if len(orders) == 1 and not any(changed(before, after)):
            return
        schema = number_of(newest(self.targets.pacemaker))
        refusal = next((one for one in validate(new, schema) if one.refused), None)
        if refusal and not any(validate(old, schema)):
            self.reload()
            self.trial.rejected.append(Note(refusal.text, origin(at)))
        else:
            self.trial.commit(new, places)

    def reload(self) -> None:
        self.cib = Cib.of(deep(self.trial.pacemaker.configuration), self.targets)

    def resource(self, name: str) -> Element:
        found = self.cib.find(name, *RESOURCES)
        if found is None:
            raise unknown("resource", name, self.cib.section("resources"))
        return found

    def node(self, name: str) -> Element | None:
        """None for a remote node that has no attributes yet."""
        nodes = self.cib.section("nodes")
        found = next((child for child in nodes.children if child.get("uname") == name), None)
        if found is None and all(node.name != name for node in self.trial.state().nodes):
            raise unknown("node", name, nodes)
        return found


def unknown(what: str, name: str, among: Element) -> RejectedError:
    names = [one.get("uname") or one.id for one in among.walk() if one.tag in (*RESOURCES, "node")]
    return RejectedError(f"unknown {what} '{name}'{did_you_mean(suggest(name, names))}")


# Changes to the objects of a configuration, as the crm shell makes them.

MEMBER = "crmsh-ref"
_NAMING = ("rsc", "with-rsc", "first", "then", "reference")


def put(draft: Draft, element: Element, moves: Collection[str] = ()) -> None:
    """Adds an object, or replaces the one with its id. Settings and nodes are merged. `moves`: the
    containers that it may take members from, as they are replaced too."""
    cib = draft.cib
    if element.tag in DEFAULTS:
        for around in element.children:
            _merge_set(cib, cib.section(element.tag), around)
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
        _replace(draft, element, moves)


def _merge_node(cib: Cib, node: Element) -> None:
    nodes = cib.section("nodes")
    known = next(
        (child for child in nodes.children if child.get("uname") == node.get("uname")), None
    )
    if known is None:
        cib.insert(node, nodes)
        return
    for around in node.children:
        _merge_pairs(cib, known.first(around.tag), around, known)


def _merge_set(cib: Cib, section: Element, around: Element) -> None:
    known = cib.find(around.id, around.tag)
    if known is None and section.tag in DEFAULTS and around.id == KINDS[section.tag].default_id:
        known = section.children[-1] if section.children else None
    _merge_pairs(cib, known, around, section)


def _merge_pairs(cib: Cib, known: Element | None, new: Element, parent: Element) -> None:
    if known is None:
        cib.insert(new, parent)
        return
    for child in new.children:
        name = child.get("name")
        for old in [
            old for old in known.children if (old.tag, old.get("name")) == (child.tag, name)
        ]:
            cib.remove(old)
        cib.insert(child, known)


def _replace(draft: Draft, element: Element, moves: Collection[str]) -> None:
    cib, made = draft.cib, bare(element)
    for name in (one.id for one in element.all(MEMBER)):
        holder = cib.parent(draft.resource(name))
        if name == element.id or holder.id not in ("", element.id, *moves):
            raise RejectedError(f"'{name}' is already in '{holder.id or name}'")
    parent, index = cib.section(KINDS[element.tag].section), None
    if old := cib.find(element.id, *KINDS):
        for member in resources.members(old):
            cib.move(member, cib.section("resources"))
        parent = cib.parent(old)
        index = parent.children.index(old)
        cib.remove(old)
    cib.insert(made, parent, index)
    for child in element.children:
        if child.tag in RESOURCES:
            _replace(draft, child, moves)
        if child.tag in (MEMBER, *RESOURCES):
            cib.move(draft.resource(child.id), made)
        else:
            cib.insert(child, made)


def delete(cib: Cib, element: Element) -> None:
    """The members of a container stay, and the first inherits its constraints."""
    gone = resources.outermost(cib, element) if element.tag in RESOURCES else element
    members = resources.members(element)
    for member in members:
        cib.move(member, cib.section("resources"))
    for one in resources.inside(gone):
        if members:
            _rename_in(cib, one.id, members[0].id, lists=False)
        resources.remove_references(cib, one.id)
    cib.remove(gone)
    for child in list(cib.section("constraints").children):
        names = [name for name in map(child.get, _NAMING) if name]
        if len(set(names)) < len(names):
            cib.remove(child)


def rename(cib: Cib, element: Element, name: str) -> None:
    _rename_in(cib, element.id, name, lists=True)
    cib.update(element, {"id": name})


def _rename_in(cib: Cib, old: str, new: str, *, lists: bool) -> None:
    for one in cib.mentions(old):
        keys = ("id",) if lists and one.tag in REFERENCES else _NAMING
        cib.update(one, {key: new for key in keys if one.get(key) == old})


# The commands that operate a cluster, which both shells leave to crm_resource and crm_attribute.

EXPIRES = "a constraint with a lifetime does not expire"
SETS = {"param": resources.PARAMETERS, "meta": resources.META, "utilization": "utilization"}


def running(draft: Draft, resource: Element, *, promoted: bool = False) -> list[str]:
    """The nodes where any part of it runs."""
    names = {one.id for one in resources.inside(resource)}
    states = (resource for resource in draft.trial.state().resources if plain(resource.id) in names)
    wanted = (state for state in states if not promoted or is_promoted(state.role))
    return sorted({node for one in wanted for node in one.nodes})


def move(
    draft: Draft, name: str, node: str, at: Span, *, promoted: bool = False, force: bool = False
) -> None:
    """Without a node, it is banned from where it runs. `force`: also with one."""
    resource = draft.resource(name)
    if not node:
        ban(draft, name, "", at, promoted=promoted)
        return
    draft.node(node)
    now = running(draft, resource, promoted=promoted)
    if now == [node]:
        raise RejectedError(f"'{name}' is already on {node}")
    with draft.command(at):
        _remove(draft, [f"cli-prefer-{name}", f"cli-ban-{name}-on-{node}"])
        _locate(draft, f"cli-prefer-{name}", name, node, "INFINITY", promoted, at)
        for left in now if force and len(now) == 1 else ():
            _locate(draft, f"cli-ban-{name}-on-{left}", name, left, "-INFINITY", promoted, at)
    draft.commit(at)


def ban(draft: Draft, name: str, node: str, at: Span, *, promoted: bool = False) -> None:
    """Without a node: from where it runs, or where a clone is promoted."""
    resource = draft.resource(name)
    if node:
        draft.node(node)
    else:
        now = running(draft, resource, promoted=promoted)
        now = running(draft, resource, promoted=True) if now[1:] else now
        if len(now) != 1:
            raise RejectedError(f"name a node: '{name}' does not run on exactly one")
        node = now[0]
    with draft.command(at):
        _locate(draft, f"cli-ban-{name}-on-{node}", name, node, "-INFINITY", promoted, at)
    draft.commit(at)


def clear(draft: Draft, name: str, node: str, at: Span) -> None:
    draft.resource(name)
    own = draft.cib.section("constraints").children
    ids = [
        one.id
        for one in own
        if one.get("rsc") == name
        and one.id.startswith(("cli-prefer-", "cli-ban-"))
        and (not node or any(node in (e.get("node"), e.get("value")) for e in one.walk()))
    ]
    with draft.command(at):
        _remove(draft, ids)
    draft.commit(at)


def _remove(draft: Draft, ids: Iterable[str]) -> None:
    for found in filter(None, map(draft.cib.find, ids)):
        draft.cib.remove(found)


def _locate(
    draft: Draft, id_: str, name: str, node: str, score: str, promoted: bool, at: Span
) -> None:
    _remove(draft, [id_])
    role = "Master" if draft.targets.pacemaker.before("2.1") else "Promoted"
    made: Attributes = {"id": id_, "rsc": name, "node": node, "score": score}
    made = {**made, "role": role if promoted else "Started"}
    draft.cib.add(draft.cib.section("constraints"), "rsc_location", at, made)


def set_resource(draft: Draft, name: str, kind: str, key: str, value: str, at: Span) -> None:
    """`kind`: a key of SETS. An empty value removes the setting."""
    with draft.command(at) as cib:
        found = draft.resource(name)
        if cib.parent(found).tag in resources.CLONES and kind == "meta":
            raise UnknownError("name the clone: crm_resource may change either of the two")
        cib.set_list(found, SETS[kind], [implied(key, value, at)])
    draft.commit(at)


def set_nodes(
    draft: Draft,
    nodes: Sequence[str],
    name: str,
    value: str,
    at: Span,
    tag: str = resources.PARAMETERS,
) -> None:
    """An empty value removes the attribute, also one that would last until a reboot."""
    if not nodes:
        raise UnknownError("name the node: the command acts on the one where it is run")
    with draft.command(at) as cib:
        for node in nodes:
            if draft.node(node) is None:
                made = {"id": node, "uname": node, "type": "remote"}
                cib.add(cib.section("nodes"), "node", at, made)
            set_for_node(cib, Word(node, at), tag, [implied(name, value, at)])
    passing = [node for node in nodes if not value and draft.trial.status.attribute(node, name)]
    for node in passing:
        draft.trial.status.set_attribute(node, name, None)
    if passing:
        edit = Edit(f"{', '.join(passing)}: {name} is removed", origin(at))
        draft.trial.commit(draft.cib.configuration, draft.places, edit)
    draft.commit(at)


def all_nodes(draft: Draft) -> list[str]:
    return [child.get("uname") or child.id for child in draft.cib.section("nodes").children]


def clean_up(draft: Draft, name: str, node: str, at: Span) -> None:
    """Without a name: all resources. A group or clone is cleaned up as a whole."""
    top = draft.cib.section("resources")
    if name:
        found = draft.resource(name)
        top = (found, *resources.around(draft.cib, found))[-1]
    if node:
        draft.node(node)
    trial = draft.trial
    known = trial.status.clean_up({one.id for one in resources.inside(top)}, node)
    trial.assumed.append("after a cleanup, the probes find each resource in its recorded state")
    what = f"cleanup of '{name}'" if name else "cleanup of all resources"
    trial.commit(draft.cib.configuration, {}, Edit(what, origin(at)))
    if not known:
        raise UnknownError("the last action failed, so only a probe can tell what runs")
