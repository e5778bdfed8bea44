"""Applies commands of the crm shell to a draft, which is an uncommitted copy of the configuration. Commands
of the `configure` level only take effect at the next commit."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.crm.dialect import Dialect, schema_values
from hadoctor.model.crm.ids import IdRegistry
from hadoctor.model.crm.implied_levels import node_names
from hadoctor.model.crm.object_kinds import DEFAULTS, KINDS, OPTION_SETS
from hadoctor.model.crm.parameter_names import correct_parameter_names
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.crm.session import COMMANDS
from hadoctor.model.pcs import resources
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    ExistsError,
    RejectedError,
    UnpredictableError,
    refusal_note,
    unknown_name_error,
)
from hadoctor.scheduler.plan.pacemaker.object_edits import delete_object, put_object, rename_object
from hadoctor.scheduler.plan.pacemaker.operations import (
    LIFETIME_ASSUMPTION,
    SET_TAGS,
    all_nodes,
    ban_resource,
    clean_up,
    clear_constraints,
    move_resource,
    set_node_attribute,
    set_resource_attribute,
)
from hadoctor.source import Span
from hadoctor.syntax.crm import Statement
from hadoctor.syntax.element import Element, Value

CONFIGURE = "configure"
_LEVEL = re.compile(
    r"(cfg|conf(?:i|ig|igu|igur|igure)?)|(res|reso|resou|resour|resourc|resource)|node"
)
"""The name of a level of the shell. Group 1 matches the forms of `configure`, group 2 those of
`resource`."""
_META_BY_VERB = {
    "start": ("target-role", "Started"),
    "stop": ("target-role", "Stopped"),
    "manage": ("is-managed", "true"),
    "unmanage": ("is-managed", "false"),
}
_NODE_ATTRIBUTE_BY_VERB = {
    "standby": ("standby", "on"),
    "online": ("standby", ""),
    "maintenance": ("maintenance", "true"),
    "ready": ("maintenance", ""),
}
"""The attribute and value that each command sets. An empty value removes the attribute."""
_CLEAR_VERBS = ("clear", "unmove", "unban", "unmigrate")
_VERBS = {
    "resource": {*_META_BY_VERB, *SET_TAGS, *_CLEAR_VERBS}.union(
        "restart move migrate ban cleanup refresh reprobe maintenance promote demote failcount"
        " secret trace untrace status show list locate constraints operations scores".split()
    ),
    "node": {*_NODE_ATTRIBUTE_BY_VERB}.union(
        "attribute utilization status-attr fence clearstate delete show list status server".split()
    ),
}
"""The commands of the levels `resource` and `node`."""
_READ_ONLY_VERBS = frozenset(
    "status show list ls help ? verify validate-all get-property get_property graph ptest simulate"
    " save ra locate constraints operations scores server history report".split()
)
_COMMITTING_VERBS = frozenset("commit up cd end back .. quit exit bye".split())
_UNKNOWN_EFFECT = "the effect of this crm command on the cluster is unknown"


def is_read_only_crm(words: Sequence[str]) -> bool:
    """Returns whether a command that begins with these words changes nothing, whatever follows."""
    has_level = bool(words and (_LEVEL.fullmatch(words[0]) or words[0] in ("cluster", "corosync")))
    after_level = words[1:] if has_level else words
    return not _READ_ONLY_VERBS.isdisjoint(after_level[:1])


class CrmInterpreter:
    """One run of the crm shell.

    `force` is the shell's option `--force`. `loaded_ids` are the ids that a file for `load update` defines,
    which may replace existing objects. In commands `from_arguments` of `crm`, `node NAME` is a command of the
    level `node`, and does not define a node."""

    def __init__(
        self,
        draft: ConfigurationDraft,
        *,
        force: bool = False,
        loaded_ids: Collection[str] = (),
        from_arguments: bool = False,
    ) -> None:
        self.draft, self.force = draft, force
        self.loaded_ids, self.from_arguments = loaded_ids, from_arguments
        self.level = CONFIGURE
        lists = schema_values(schema_version_text(newest_schema(draft.targets.pacemaker)))
        self.dialect = Dialect(
            draft.targets.crmsh, session=not loaded_ids, schema_values=lists, in_cluster=True
        )

    def run(self, statement: Statement) -> None:
        """Applies one statement. Raises RejectedError if the shell would refuse it, and UnpredictableError
        if its effect is unknown."""
        words, at = [word.text for word in statement.words], statement.span
        level, level_words = self.level, 0
        if match := _LEVEL.fullmatch(words[0]) if words and not self.loaded_ids else None:
            named_level = CONFIGURE if match[1] else "resource" if match[2] else "node"
            if not words[1:]:
                self.level = named_level
                return
            if named_level == CONFIGURE or words[1] in _VERBS[named_level] or self.from_arguments:
                level, level_words = named_level, 1
        verb, *arguments = words[level_words:] or [""]
        if verb in _COMMITTING_VERBS:
            self.level = self.level if verb == "commit" else CONFIGURE
            self.draft.commit(at)
        elif verb in _READ_ONLY_VERBS or (
            verb in ("cluster", "corosync") and is_read_only_crm(words)
        ):
            return
        elif level != CONFIGURE:
            self.draft.commit(at)
            (self._run_resource if level == "resource" else self._run_node)(verb, arguments, at)
            self.draft.commit(at)
        elif verb in COMMANDS and not self.loaded_ids:
            self._run_configure(verb, arguments, at)
        elif verb in ("cluster", "corosync", "maintenance", "options", "site", "script", "sbd"):
            raise UnpredictableError(_UNKNOWN_EFFECT)
        else:
            self._define_object(statement._replace(words=statement.words[level_words:]))

    def _define_object(self, statement: Statement) -> None:
        nodes = tuple(node_names(self.draft.cib.configuration))
        element = read_statement(statement, self.dialect._replace(nodes=nodes))
        if isinstance(element, ConfigRefusal):
            raise RejectedError(refusal_note(element).text)
        if element.tag not in KINDS:
            raise UnpredictableError(_UNKNOWN_EFFECT)
        exists = element.tag not in (*OPTION_SETS, "node") and self.draft.cib.find(
            element.id, *KINDS
        )
        if exists and not self.loaded_ids:
            raise ExistsError(element.id)
        self._generate_ids(element)
        put_object(self.draft, element, self.loaded_ids)

    def _generate_ids(self, element: Element) -> None:
        """Gives the element the ids that the shell generates."""
        ids = IdRegistry(self.dialect.crmsh)
        if element.tag == "op":
            ids.identify(element, element.get("rsc") or "")
        for target in element.children if element.tag in DEFAULTS else [element]:
            if element.tag in OPTION_SETS and not target.id:
                target.attributes["id"] = Value(KINDS[element.tag].default_id)
            # An `id-ref` may name a whole object. It then means that object's first element with the same
            # tag.
            for referring in ids.fill(target):
                owner = self.draft.cib.find(referring.get("id-ref") or "", *KINDS)
                if referenced := owner and next(
                    (child for child in owner.walk() if child.tag == referring.tag), None
                ):
                    referring.attributes["id-ref"] = Value(referenced.id)
        if element.tag in ("primitive", "template"):
            correct_parameter_names(element, self.draft.targets.pacemaker)

    def _find_object(self, name: str) -> Element:
        element = self.draft.cib.find(name, *KINDS)
        if element is None:
            raise unknown_name_error("object", name, self.draft.cib.configuration)
        return element

    def _run_configure(self, verb: str, words: Sequence[str], at: Span) -> None:
        if verb in ("delete", "rm", "remove") and words:
            self._delete([word for word in words if word[:1] != "-"], "--force" in words, at)
            return
        with self.draft.command(at) as cib:
            if verb == "rename" and len(words) == 2:
                if cib.find(words[1]):
                    raise RejectedError(f"'{words[1]}' already exists")
                self._refuse_running(self._find_object(words[0]), "rename")
                rename_object(cib, self._find_object(words[0]), words[1])
            elif verb == "modgroup" and words[2:] and words[1] in ("add", "remove"):
                self._modgroup(*words[:5])
            elif verb == "set" and len(words) == 2 and words[0].count(".") in (1, 2):
                self._set(words[0].split("."), words[1])
            elif verb in ("load", "edit"):
                raise UnpredictableError("the configuration that it loads is not in this text")
            else:
                raise UnpredictableError(_UNKNOWN_EFFECT)

    def _is_running(self, element: Element) -> bool:
        """Returns whether the shell considers the resource running.

        A group never counts as running, as its members outlive it. Nor does an unmanaged resource."""
        resource = self.draft.simulation.pacemaker.resources.get(element.id)
        if resource is None or element.tag == "group":
            return False
        states = (
            instance
            for instance in self.draft.simulation.state().resources
            if instance.nodes and instance.managed
        )
        return any(element.id in (state.id, *state.parents) for state in states)

    def _refuse_running(self, element: Element, verb: str) -> None:
        if self._is_running(element):
            raise RejectedError(f"the crm shell will not {verb} '{element.id}' while it is running")

    def _delete(self, names: Sequence[str], force: bool, at: Span) -> None:
        force |= self.force
        elements = [
            self._find_object(name) for name in names if not force or self.draft.cib.find(name)
        ]
        if force and (active := [element.id for element in elements if self._is_running(element)]):
            self._set_meta(active, "target-role", "Stopped", at)
        for name in (element.id for element in elements):
            with self.draft.command(at) as cib:
                if element := cib.find(name):
                    self._refuse_running(element, "delete")
                    delete_object(cib, element)

    def _modgroup(self, name: str, verb: str, id_: str, where: str = "", other: str = "") -> None:
        """Applies `modgroup GROUP add|remove ID [before|after OTHER]`; `name` is the group."""
        cib, group, member = self.draft.cib, self.draft.resource(name), self.draft.resource(id_)
        neighbour = self.draft.resource(other) if other else None
        if group.tag != "group" or member.tag != "primitive":
            raise RejectedError(f"'{name}' must be a group, and '{id_}' a primitive")
        # Only a non-member can be added, only a member removed, and the neighbour must be a member.
        if (cib.parent(member) is group) == (verb == "add") or (
            neighbour and cib.parent(neighbour) is not group
        ):
            raise RejectedError(f"this does not match the members of group '{name}'")
        index = group.children.index(neighbour) + (where != "before") if neighbour else None
        cib.move(member, group if verb == "add" else cib.section("resources"), index)

    def _set(self, path: list[str], value: str) -> None:
        """Applies `set ID.NAME VALUE`, or `set ID.OPERATION.ATTRIBUTE VALUE`. `path` has the parts between
        the dots."""
        tag, name = "op" if path[2:] else "nvpair", path[1]
        matches = [
            child
            for child in self._find_object(path[0]).walk()
            if (child.tag, child.get("name")) == (tag, name)
        ]
        if len(matches) != 1:
            raise RejectedError(f"'{path[0]}' does not have exactly one '{name}'")
        self.draft.cib.update(matches[0], {path[2] if path[2:] else "value": value})

    def _set_meta(self, names: Sequence[str], name: str, value: str, at: Span) -> None:
        """Sets a meta attribute and commits. It is set on the outermost resource, except for a member of a
        group."""
        with self.draft.command(at) as cib:
            tags = [cib.find(word, "tag") for word in names]
            tagged = [ref.id for tag in tags if tag for ref in tag.children]
            for id_ in tagged + [word for word, tag in zip(names, tags, strict=True) if not tag]:
                resource = self.draft.resource(id_)
                if cib.parent(resource).tag != "group":
                    resource = (resource, *resources.enclosing_resources(cib, resource))[-1]
                if resource.tag in resources.CLONES:
                    for member in resources.members(resource):
                        resources.set_meta(cib, member, name, "", at)
                resources.set_meta(cib, resource, name, value, at)
                group_members = (
                    child
                    for child in resources.with_descendants(resource)
                    if cib.parent(child).tag == "group"
                )
                others = (child for child in group_members if child is not resource)
                if any(resources.setting_value(child, resources.META, name) for child in others):
                    raise UnpredictableError(
                        f"the crm shell will ask whether to override {name} of the members"
                    )
        self.draft.commit(at)

    def _run_resource(self, verb: str, words: list[str], at: Span) -> None:
        draft, force = self.draft, self.force or "force" in words[1:]
        name, second, *further_words = *(word for word in words if word != "force"), "", ""
        if verb in _META_BY_VERB and name:
            self._set_meta(words, *_META_BY_VERB[verb], at)
        elif verb == "restart" and name:
            self._set_meta(words, *_META_BY_VERB["stop"], at)
            self._set_meta(words, *_META_BY_VERB["start"], at)
        elif verb == "maintenance" and name:
            self._set_meta([name], verb, "false" if second in ("off", "false") else "true", at)
        elif verb in ("promote", "demote") and name:
            role = "Promoted" if verb == "promote" else "Unpromoted"
            self._set_meta([name], "target-role", role, at)
        elif verb in ("move", "migrate", "ban") and name:
            # A word such as `PT1H` is a lifetime, written as an ISO 8601 duration.
            if any(re.match(r"P[\dT]", word) for word in (second, *further_words)):
                draft.simulation.assumed.append(LIFETIME_ASSUMPTION)
            node = "" if re.match(r"P[\dT]", second) else second
            if verb == "ban":
                ban_resource(draft, name, node, at)
            elif node or force:
                move_resource(draft, name, node, at, force=force)
            else:
                raise RejectedError("a move needs a node or 'force'")
        elif verb in _CLEAR_VERBS and name:
            clear_constraints(draft, name, "", at)
        elif verb in ("cleanup", "refresh", "reprobe"):
            clean_up(draft, name, second, at)
        elif verb in SET_TAGS and (pair := _parse_assignment(words[1:])):
            set_resource_attribute(draft, name, verb, *pair, at)
        elif "show" not in words[1:2]:
            raise UnpredictableError(_UNKNOWN_EFFECT)

    def _run_node(self, verb: str, words: list[str], at: Span) -> None:
        draft = self.draft
        if verb in _NODE_ATTRIBUTE_BY_VERB:
            names = [word for word in words if word not in ("reboot", "forever")]
            nodes = all_nodes(draft) if "--all" in names else names
            set_node_attribute(draft, nodes, *_NODE_ATTRIBUTE_BY_VERB[verb], at)
        elif verb == "attribute" and (pair := _parse_assignment(words[1:])):
            set_node_attribute(draft, words[:1], *pair, at)
        elif verb == "utilization" and (pair := _parse_assignment(words[1:])):
            set_node_attribute(draft, words[:1], *pair, at, verb)
        elif "show" not in words[1:2]:
            raise UnpredictableError(_UNKNOWN_EFFECT)


def _parse_assignment(words: Sequence[str]) -> tuple[str, str] | None:
    """Returns the name and value from `set NAME VALUE`, or with an empty value from `delete NAME`."""
    if (len(words), *words[:1]) in ((3, "set"), (2, "delete")):
        return words[1], "".join(words[2:])
    return None
