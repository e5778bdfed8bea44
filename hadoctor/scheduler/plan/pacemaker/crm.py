"""Applies commands of the crm shell to a draft. Those of `configure` wait for the next commit."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from hadoctor.model.cib.load import newest, number_of
from hadoctor.model.crm.ids import Ids
from hadoctor.model.crm.merging import mend
from hadoctor.model.crm.objects import DEFAULTS, KINDS, SETTINGS, Dialect, lists_of
from hadoctor.model.crm.reading import read
from hadoctor.model.crm.session import COMMANDS
from hadoctor.model.pcs import resources
from hadoctor.model.refusal import Refusal
from hadoctor.scheduler.plan.pacemaker import draft
from hadoctor.scheduler.plan.pacemaker import draft as operate
from hadoctor.scheduler.plan.pacemaker.draft import (
    Draft,
    ExistsError,
    RejectedError,
    UnknownError,
    note,
    unknown,
)
from hadoctor.source import Span
from hadoctor.syntax.crm import Statement
from hadoctor.syntax.element import Element, Value

CONFIGURE = "configure"
_LEVEL = re.compile(
    r"(cfg|conf(?:i|ig|igu|igur|igure)?)|(res|reso|resou|resour|resourc|resource)|node"
)
_META = {
    "start": ("target-role", "Started"),
    "stop": ("target-role", "Stopped"),
    "manage": ("is-managed", "true"),
    "unmanage": ("is-managed", "false"),
}
_OF_NODES = {
    "standby": ("standby", "on"),
    "online": ("standby", ""),
    "maintenance": ("maintenance", "true"),
    "ready": ("maintenance", ""),
}
_CLEARS = ("clear", "unmove", "unban", "unmigrate")
_VERBS = {
    "resource": {*_META, *operate.SETS, *_CLEARS}.union(
        "restart move migrate ban cleanup refresh reprobe maintenance promote demote failcount"
        " secret trace untrace status show list locate constraints operations scores".split()
    ),
    "node": {*_OF_NODES}.union(
        "attribute utilization status-attr fence clearstate delete show list status server".split()
    ),
}
_READS = frozenset(
    "status show list ls help ? verify validate-all get-property get_property graph ptest simulate"
    " save ra locate constraints operations scores server history report".split()
)
_LEAVES = frozenset("commit up cd end back .. quit exit bye".split())
_NOT_KNOWN = "the effect of this crm command on the cluster is unknown"


def only_reads(words: Sequence[str]) -> bool:
    """Returns whether a command that begins with these words changes nothing, whatever follows."""
    has_level = bool(words and (_LEVEL.fullmatch(words[0]) or words[0] in ("cluster", "corosync")))
    return not _READS.isdisjoint(words[has_level:][:1])


class Crm:
    """One run of the shell. `loads`: the ids in a file for `load update`, which may replace objects.
    `at_top`: for a command line, where `node NAME` does not define a node."""

    def __init__(
        self,
        draft: Draft,
        *,
        force: bool = False,
        loads: Collection[str] = (),
        at_top: bool = False,
    ) -> None:
        self.draft, self.force, self.loads, self.at_top = draft, force, loads, at_top
        self.level = CONFIGURE
        lists = lists_of(number_of(newest(draft.targets.pacemaker)))
        self.dialect = Dialect(draft.targets.crmsh, session=not loads, lists=lists)

    def run(self, statement: Statement) -> None:
        words, at = [word.text for word in statement.words], statement.span
        level, skipped = self.level, 0
        if found := _LEVEL.fullmatch(words[0]) if words and not self.loads else None:
            named = CONFIGURE if found[1] else "resource" if found[2] else "node"
            if not words[1:]:
                self.level = named
                return
            if named == CONFIGURE or words[1] in _VERBS[named] or self.at_top:
                level, skipped = named, 1
        verb, *rest = words[skipped:] or [""]
        if verb in _LEAVES:
            self.level = self.level if verb == "commit" else CONFIGURE
            self.draft.commit(at)
        elif verb in _READS or (verb in ("cluster", "corosync") and only_reads(words)):
            return
        elif level != CONFIGURE:
            self.draft.commit(at)
            (self._resource if level == "resource" else self._node)(verb, rest, at)
            self.draft.commit(at)
        elif verb in COMMANDS and not self.loads:
            self._command(verb, rest, at)
        elif verb in ("cluster", "corosync", "maintenance", "options", "site", "script", "sbd"):
            raise UnknownError(_NOT_KNOWN)
        else:
            self._statement(statement._replace(words=statement.words[skipped:]))

    # configure

    def _statement(self, statement: Statement) -> None:
        element = read(statement, self.dialect)
        if isinstance(element, Refusal):
            raise RejectedError(note(element).text)
        if element.tag not in KINDS:
            raise UnknownError(_NOT_KNOWN)
        exists = element.tag not in (*SETTINGS, "node") and self.draft.cib.find(element.id, *KINDS)
        if exists and not self.loads:
            raise ExistsError(element.id)
        self._complete(element)
        draft.put(self.draft, element, self.loads)

    def _complete(self, element: Element) -> None:
        """Gives it the ids that the shell generates."""
        ids = Ids(self.dialect.crmsh)
        if element.tag == "op":
            ids.identify(element, element.get("rsc") or "")
        for one in element.children if element.tag in DEFAULTS else [element]:
            if element.tag in SETTINGS and not one.id:
                one.attributes["id"] = Value(KINDS[element.tag].default_id)
            for referring in ids.fill(one):
                owner = self.draft.cib.find(referring.get("id-ref") or "", *KINDS)
                if meant := owner and next(
                    (e for e in owner.walk() if e.tag == referring.tag), None
                ):
                    referring.attributes["id-ref"] = Value(meant.id)
        if element.tag in ("primitive", "template"):
            mend(element, self.draft.targets.pacemaker)

    def _object(self, name: str) -> Element:
        found = self.draft.cib.find(name, *KINDS)
        if found is None:
            raise unknown("object", name, self.draft.cib.configuration)
        return found

    def _command(self, verb: str, words: Sequence[str], at: Span) -> None:
        if verb in ("delete", "rm", "remove") and words:
            self._delete([word for word in words if word[:1] != "-"], "--force" in words, at)
            return
        with self.draft.command(at) as cib:
            if verb == "rename" and len(words) == 2:
                if cib.find(words[1]):
                    raise RejectedError(f"'{words[1]}' already exists")
                self._refuse_running(self._object(words[0]), "rename")
                draft.rename(cib, self._object(words[0]), words[1])
            elif verb == "modgroup" and words[2:] and words[1] in ("add", "remove"):
                self._modgroup(*words[:5])
            elif verb == "set" and len(words) == 2 and words[0].count(".") in (1, 2):
                self._set(words[0].split("."), words[1])
            elif verb in ("load", "edit"):
                raise UnknownError("the configuration that it loads is not in this text")
            else:
                raise UnknownError(_NOT_KNOWN)

    def _is_running(self, element: Element) -> bool:
        """As far as the shell cares: a group can be dissolved, and an unmanaged resource left."""
        resource = self.draft.trial.pacemaker.resources.get(element.id)
        if resource is None or element.tag == "group":
            return False
        states = (
            resource
            for resource in self.draft.trial.state().resources
            if resource.nodes and resource.managed
        )
        return any(element.id in (state.id, *state.parents) for state in states)

    def _refuse_running(self, element: Element, verb: str) -> None:
        if self._is_running(element):
            raise RejectedError(f"the crm shell does not {verb} '{element.id}' while it runs")

    def _delete(self, names: Sequence[str], force: bool, at: Span) -> None:
        force |= self.force
        found = [self._object(name) for name in names if not force or self.draft.cib.find(name)]
        if force and (active := [one.id for one in found if self._is_running(one)]):
            self._set_meta(active, "target-role", "Stopped", at)
        for name in (one.id for one in found):
            with self.draft.command(at) as cib:
                if element := cib.find(name):
                    self._refuse_running(element, "delete")
                    draft.delete(cib, element)

    def _modgroup(self, name: str, verb: str, id_: str, where: str = "", other: str = "") -> None:
        cib, group, member = self.draft.cib, self.draft.resource(name), self.draft.resource(id_)
        beside = self.draft.resource(other) if other else None
        if group.tag != "group" or member.tag != "primitive":
            raise RejectedError(f"'{name}' must be a group, and '{id_}' a primitive")
        if (cib.parent(member) is group) == (verb == "add") or (
            beside and cib.parent(beside) is not group
        ):
            raise RejectedError(f"this does not fit the members of group '{name}'")
        index = group.children.index(beside) + (where != "before") if beside else None
        cib.move(member, group if verb == "add" else cib.section("resources"), index)

    def _set(self, path: list[str], value: str) -> None:
        tag, name = "op" if path[2:] else "nvpair", path[1]
        found = [e for e in self._object(path[0]).walk() if (e.tag, e.get("name")) == (tag, name)]
        if len(found) != 1:
            raise RejectedError(f"'{path[0]}' does not have exactly one '{name}'")
        self.draft.cib.update(found[0], {path[2] if path[2:] else "value": value})

    # resource and node

    def _set_meta(self, names: Sequence[str], name: str, value: str, at: Span) -> None:
        """On the outermost resource, unless it is a member of a group."""
        with self.draft.command(at) as cib:
            tags = [cib.find(name, "tag") for name in names]
            tagged = [ref.id for tag in tags if tag for ref in tag.children]
            for id_ in tagged + [one for one, tag in zip(names, tags, strict=True) if not tag]:
                found = self.draft.resource(id_)
                if cib.parent(found).tag != "group":
                    found = (found, *resources.around(cib, found))[-1]
                for member in resources.members(found) if found.tag in resources.CLONES else ():
                    resources.set_meta(cib, member, name, "", at)
                resources.set_meta(cib, found, name, value, at)
                inside = (one for one in resources.inside(found) if cib.parent(one).tag == "group")
                others = (one for one in inside if one is not found)
                if any(resources.setting(one, resources.META, name) for one in others):
                    raise UnknownError(f"the shell asks whether to override {name} of the members")
        self.draft.commit(at)

    def _resource(self, verb: str, words: list[str], at: Span) -> None:
        draft, force = self.draft, self.force or "force" in words[1:]
        name, second, *more = *(word for word in words if word != "force"), "", ""
        if verb in _META and name:
            self._set_meta(words, *_META[verb], at)
        elif verb == "restart" and name:
            self._set_meta(words, *_META["stop"], at)
            self._set_meta(words, *_META["start"], at)
        elif verb == "maintenance" and name:
            self._set_meta([name], verb, "false" if second in ("off", "false") else "true", at)
        elif verb in ("promote", "demote") and name:
            role = "Promoted" if verb == "promote" else "Unpromoted"
            self._set_meta([name], "target-role", role, at)
        elif verb in ("move", "migrate", "ban") and name:
            if any(re.match(r"P[\dT]", one) for one in (second, *more)):
                draft.trial.assumed.append(operate.EXPIRES)
            node = "" if re.match(r"P[\dT]", second) else second
            if verb == "ban":
                operate.ban(draft, name, node, at)
            elif node or force:
                operate.move(draft, name, node, at, force=force)
            else:
                raise RejectedError("a move needs a node or 'force'")
        elif verb in _CLEARS and name:
            operate.clear(draft, name, "", at)
        elif verb in ("cleanup", "refresh", "reprobe"):
            operate.clean_up(draft, name, second, at)
        elif verb in operate.SETS and (pair := _pair(words[1:])):
            operate.set_resource(draft, name, verb, *pair, at)
        elif "show" not in words[1:2]:
            raise UnknownError(_NOT_KNOWN)

    def _node(self, verb: str, words: list[str], at: Span) -> None:
        draft = self.draft
        if verb in _OF_NODES:
            names = [word for word in words if word not in ("reboot", "forever")]
            nodes = operate.all_nodes(draft) if "--all" in names else names
            operate.set_nodes(draft, nodes, *_OF_NODES[verb], at)
        elif verb == "attribute" and (pair := _pair(words[1:])):
            operate.set_nodes(draft, words[:1], *pair, at)
        elif verb == "utilization" and (pair := _pair(words[1:])):
            operate.set_nodes(draft, words[:1], *pair, at, verb)
        elif "show" not in words[1:2]:
            raise UnknownError(_NOT_KNOWN)


def _pair(words: Sequence[str]) -> tuple[str, str] | None:
    """For `set NAME VALUE` and `delete NAME`."""
    if (len(words), *words[:1]) in ((3, "set"), (2, "delete")):
        return words[1], "".join(words[2:])
    return None
