"""Loads text in the language of the crm shell (crmsh, here "the shell"). The result is the configuration
that the shell would store, and its reasons for rejecting the text."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.model.cib.load import newest_schema, schema_version_text
from hadoctor.model.crm import merging
from hadoctor.model.crm.ids import (
    IdentifiedStatement,
    IdRegistry,
    identified_element,
    identify_statements,
)
from hadoctor.model.crm.merging import correct_parameter_names, merge_node, merge_options
from hadoctor.model.crm.objects import (
    CONSTRAINTS,
    CONTAINERS,
    KINDS,
    OPTION_SETS,
    SECTIONS,
    CrmObject,
    CrmObjects,
    DefinedIds,
    Dialect,
    schema_values,
)
from hadoctor.model.crm.reading import read_statement, script_errors
from hadoctor.model.crm.session import Unwrapped, check_shell_quoting, group_changes, unwrap
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.crm import CrmScript, parse
from hadoctor.syntax.element import Element, SizeBudget, Value
from hadoctor.target import DEFAULT_TARGETS, PACEMAKER_TARGETS, Target, Targets


class LoadedCrm(NamedTuple):
    """The result of loading crm text. `configuration` contains everything that could be read, even if some
    statements were rejected."""

    source: Source
    script: CrmScript
    configuration: Element
    refusals: tuple[ConfigRefusal, ...]
    session_at: Span | None = None
    """The first place that shows that the text is a pasted session rather than a file to load. If there is
    such a place, the text was read as the commands of that session."""
    is_commented_out: bool = False
    """Whether the lines of the pasted session begin with `#`, so that `crm configure load` would take them
    for comments and accept the text."""
    statements_with_variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    is_batch: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    undefined_names: tuple[Span, ...] = ()
    """Names that a session uses but does not define: they may exist in the cluster."""

    @property
    def accepted(self) -> bool:
        """Returns whether `crm -F configure load update` accepts the text for an empty CIB."""
        if self.session_at is not None:
            return self.is_commented_out
        return not any(refusal.rejects_configuration for refusal in self.refusals)

    @property
    def is_fully_parsed(self) -> bool:
        """Returns whether every statement was read, so that `configuration` has everything in the text."""
        return not self.statements_with_variables and not any(
            refusal.stage in (RefusalStage.SYNTAX, RefusalStage.CRASH) for refusal in self.refusals
        )


def load(source: Source, targets: Targets = DEFAULT_TARGETS) -> LoadedCrm:
    """Parses crm text, builds its configuration, and validates that against the CIB schema."""
    from hadoctor.model.cib.schema import validate

    unwrapped = unwrap(source)
    script = parse(unwrapped.source)
    # An empty CIB has the newest schema.
    schema = schema_version_text(newest_schema(targets.pacemaker))
    dialect = Dialect(
        targets.crmsh,
        session=unwrapped.first_wrapping is not None,
        schema_values=schema_values(schema),
    )
    elements: list[Element] = []
    refusals = list(_text_faults(script, unwrapped))
    unread: list[str] = []
    variables: list[Span] = []
    budget, shell_lines = SizeBudget(source), dict(unwrapped.shell_lines)
    for statement in script.statements:
        if statement.comments:
            # Comments count towards the size limit too, each like ten attributes.
            budget.spend("", 10 * len(statement.comments))
        if (
            dialect.session
            and not unwrapped.is_batch
            and _SHELL_EXPANSION.search(" ".join(word.text for word in statement.words))
        ):
            variables.append(statement.span)
            continue
        parsed = _find_lost_word(statement.span, shell_lines) or read_statement(statement, dialect)
        if isinstance(parsed, ConfigRefusal):
            refusals.append(parsed)
            # The word after the keyword is the id of the statement.
            unread += [word.text for word in statement.words[1:2]]
            if len(refusals) > MAX_REFUSALS:
                raise TooLargeError(f"more than {MAX_REFUSALS:,} lines are not crm statements")
        else:
            _charge_budget(parsed, budget)
            elements.append(parsed)
    incomplete = _incomplete_containers(elements) if dialect.session else set()
    assembly = assemble(
        elements, unwrapped.source, dialect, pacemaker=targets.pacemaker, unread=unread
    )
    refusals += assembly.refusals
    undefined_names = tuple(
        refusal.at for refusal in refusals if dialect.session and refusal.is_undefined_name
    )
    if dialect.session:
        refusals = [
            refusal
            for refusal in refusals
            if refusal.topic not in _REFERENCE_TOPICS and not refusal.is_undefined_name
        ]
    reported = {(refusal.at.start, refusal.at.end) for refusal in refusals}
    for refusal in islice(validate(assembly.configuration, schema), MAX_REFUSALS):
        # Do not report again what the shell has already rejected, nor a missing name whose
        # statement could not be read.
        if (refusal.at.start, refusal.at.end) in reported or refusal.at.start in incomplete:
            continue
        if refusal.topic in _REFERENCE_TOPICS and (dialect.session or refusal.at.text in unread):
            continue
        refusals.append(refusal)
    refusals.sort(key=lambda refusal: (refusal.at.start, refusal.at.end))
    _change_groups(assembly, unwrapped.source)
    return LoadedCrm(
        unwrapped.source,
        script,
        assembly.configuration,
        tuple(refusals),
        unwrapped.first_wrapping,
        unwrapped.is_commented_out,
        tuple(variables),
        unwrapped.is_batch,
        undefined_names,
    )


def _change_groups(assembly: Assembly, source: Source) -> None:
    """Applies the `modgroup` commands of a session. A group that the text does not define exists in the
    cluster, and is added with the members that the text gives it."""
    objects, section = dict(assembly.objects), assembly.configuration.first("resources")
    for change in islice(group_changes(source), MAX_REFUSALS):
        member, name = objects.get(change["member"]), change["group"]
        if section is None or member is None or member.tag != "primitive":
            continue
        is_added = change["verb"] == "add"
        if name not in objects and is_added and member in section.children:
            objects[name] = Element("group", source, change.end("prefix"), change.end())
            objects[name].attributes["id"] = Value(name, *change.span("group"))
            section.children = [*section.children, objects[name]]
        if (group := objects.get(name)) is None or group.tag != "group":
            continue
        old, new = (section, group) if is_added else (group, section)
        if member in old.children:
            neighbour, index = objects.get(change["neighbour"]), len(new.children)
            if neighbour in new.children:
                index = new.children.index(neighbour) + (change["side"] == "after")
            old.children = [child for child in old.children if child is not member]
            new.children = [*new.children[:index], member, *new.children[index:]]


def _charge_budget(statement: Element, budget: SizeBudget) -> None:
    """Charges the elements of a statement to the size budget."""
    # Each element will get an id that begins with the id of its statement. That id counts as one attribute,
    # plus one for every 64 characters.
    id_cost = 1 + len(statement.id) // 64
    todo = [statement]
    for element in todo:
        budget.spend(element.tag, len(element.attributes) - ("id" in element.attributes) + id_cost)
        todo += element.children


def _find_lost_word(statement: Span, shell_lines: dict[int, bool]) -> ConfigRefusal | None:
    """Returns the error for a word of the statement that the POSIX shell would remove, if there is one.

    `shell_lines` maps each line that passes through a POSIX shell to whether it is in a here-document."""
    if not shell_lines or statement.line not in shell_lines:
        return None
    return next(check_shell_quoting(statement, in_here_document=shell_lines[statement.line]), None)


# Names used in a session may exist in the cluster where it was typed.
_REFERENCE_TOPICS = (RefusalTopic.REFERENCE, RefusalTopic.CONSTRAINT, RefusalTopic.MEMBER)
_SHELL_EXPANSION = re.compile(r"`|\$(?:[{(@*]|(?!(?:id|id-ref|role)=)\w)")
"""Text that a POSIX shell expands: a backquote or a variable. `$id=`, `$id-ref=` and `$role=` belong to the
crm language."""


def _incomplete_containers(elements: list[Element]) -> set[int]:
    """Returns the start offsets of the containers that have a member which the text does not define. A
    `<crmsh-ref>` is the placeholder for a member."""
    known = {element.id for element in elements}
    return {
        element.start
        for element in elements
        if any(child.tag == "crmsh-ref" and child.id not in known for child in element.children)
    }


def _text_faults(script: CrmScript, unwrapped: Unwrapped) -> Iterator[ConfigRefusal]:
    """Yields the errors that concern the text as a whole rather than one statement."""
    if unwrapped.first_escape_sequence is not None:
        yield ConfigRefusal(
            RefusalStage.SYNTAX,
            "colour codes of a terminal in the text",
            unwrapped.first_escape_sequence,
            "the output of 'crm -D plain configure show'",
        )
    yield from script_errors(script)


class Assembly(NamedTuple):
    """The result of combining statements. `configuration` is what the shell stores, without any rejected
    parts."""

    configuration: Element
    refusals: tuple[ConfigRefusal, ...]
    """All errors, in text order."""
    objects: Mapping[str, Element]
    """The objects other than nodes by id, as they are in the configuration."""


def assemble(
    elements: Iterable[Element],
    source: Source,
    dialect: Dialect,
    *,
    pacemaker: Target = PACEMAKER_TARGETS["2.1"],
    unread: Collection[str] = (),
) -> Assembly:
    """Combines statements as `crm configure load update` does, or one by one for a session. Their elements
    become parts of the configuration.

    `unread` holds the ids of statements that could not be read. References to them are not reported."""
    assembler = _Assembler(dialect, pacemaker)
    statements = identify_statements(elements, assembler.ids, dialect.session)
    assembler.refusals.extend(statements.refusals)
    assembler.names = DefinedIds(
        {
            identified.id: identified.tag
            for identified in statements.valid
            if identified.tag != "node"
        },
        statements.rejected_ids.union(unread),
    )
    order = statements.valid
    if not dialect.session:
        order = sorted(order, key=lambda identified: KINDS[identified.tag].rank)
    for identified in order:
        assembler.create(identified)
    assembler.refusals.extend(merging.check_members(assembler.objects))
    assembler.refusals.extend(check_constraint_resources(assembler.objects, assembler.names))
    if dialect.crmsh.since("4.6.2"):
        assembler.refusals.extend(check_fatal_errors(assembler.objects, dialect.crmsh))
    if not any(refusal.rejects_configuration for refusal in assembler.refusals):
        assembler.refusals.extend(check_round_trip(assembler.objects, source, dialect.crmsh))
    refusals = sorted(assembler.refusals, key=lambda refusal: (refusal.at.start, refusal.at.end))
    return Assembly(
        build_configuration(assembler.objects, source, pacemaker),
        tuple(refusals),
        {obj.id: obj.element for obj in assembler.objects if not obj.is_node},
    )


class _Assembler:
    """The configuration under construction, and the errors so far."""

    def __init__(self, dialect: Dialect, pacemaker: Target) -> None:
        self.crmsh = dialect.crmsh
        self.pacemaker = pacemaker
        self.ids = IdRegistry(dialect.crmsh)
        self.objects = CrmObjects()
        self.names = DefinedIds({}, ())
        """The ids that the whole text defines, including those of objects that are not created yet."""
        self.refusals: list[ConfigRefusal] = []

    def create(self, identified: IdentifiedStatement) -> None:
        """Creates the object of one statement, or merges the statement into the existing object."""
        tag = identified.tag
        element = identified_element(identified)
        referring = self.ids.fill(element)
        if referring:
            crashes = list(check_quoted_references(referring))
            if crashes:
                self.refusals.extend(crashes)
                return
            resolve_references(referring, self.objects)
        if tag == "op":
            self.refusals.extend(merging.attach_operation(element, self.objects, self.names))
        elif tag in OPTION_SETS:
            self._add_option_set(identified, element)
        elif tag == "node":
            self._node(identified, element)
        else:
            self._add_object(identified, element)

    def _node(self, identified: IdentifiedStatement, element: Element) -> None:
        """Adds a node, or merges the statement into the existing node."""
        existing = self.objects.node(identified.id)
        if existing is None:
            self.objects.add(CrmObject(element, identified.id, "node", identified.statement))
            return
        merge_node(existing, element)

    def _add_option_set(self, identified: IdentifiedStatement, element: Element) -> None:
        # For a statement with the default id, crmsh 5 uses the last set of that kind if no set has that id.
        option_set = self.objects.find(identified.id)
        if (
            option_set is None
            and self.crmsh.since("5")
            and identified.id == KINDS[identified.tag].default_id
        ):
            option_set = self.objects.last(identified.tag)
        if option_set is None:
            empty_set = Element(
                element.tag, element.source, element.start, element.end, element.head_end
            )
            empty_set.attributes["id"] = element.attributes["id"]
            option_set = CrmObject(empty_set, identified.id, identified.tag, identified.statement)
            self.objects.add(option_set)
        merge_options(option_set, element, self.ids)

    def _add_object(self, identified: IdentifiedStatement, element: Element) -> None:
        obj = CrmObject(element, identified.id, identified.tag, identified.statement)
        if obj.tag in CONTAINERS:
            self.refusals.extend(merging.adopt_members(obj, self.objects, self.names))
        elif obj.tag in {"primitive", "template"}:
            correct_parameter_names(obj.element, self.pacemaker)
        self.objects.add(obj)


_RESOURCE_ATTRIBUTES = {
    "rsc_location": (),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc",),
}


def constraint_resources(constraint: Element) -> Iterator[tuple[str, Span]]:
    """Yields the name and position of each resource in a constraint, as the shell looks them up."""
    if constraint.tag == "rsc_location" and constraint.get("rsc"):
        yield constraint.attributes["rsc"].text, constraint.place("rsc")
        return
    in_sets = [
        member
        for resource_set in constraint.all("resource_set")
        for member in resource_set.all("resource_ref")
    ]
    for member in in_sets:
        if "id" in member.attributes:
            yield member.id, member.place("id")
    if in_sets:
        return
    for name in _RESOURCE_ATTRIBUTES[constraint.tag]:
        if name in constraint.attributes:
            yield constraint.attributes[name].text, constraint.place(name)


def check_constraint_resources(objects: CrmObjects, names: DefinedIds) -> Iterator[ConfigRefusal]:
    """Yields an error for each unknown resource in a constraint. The shell accepts any object as a
    resource, even a template or another constraint."""
    for constraint in objects:
        if constraint.tag not in CONSTRAINTS:
            continue
        for name, place in constraint_resources(constraint.element):
            if objects.non_node(name) is not None or names.is_unreadable(name):
                continue
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"unknown resource '{name}' in {constraint.keyword} '{constraint.id}'",
                place,
                about=RefusalTopic.CONSTRAINT,
                suggestion=names.similar_name(name) or "",
                is_undefined_name=True,
            )


def check_fatal_errors(objects: CrmObjects, crmsh: Target) -> Iterator[ConfigRefusal]:
    """Yields the errors for misplaced remote resources and unsupported operations."""
    # crmsh 5.0.0 already checks remote resources, but the release candidate of 5.0.0 in Debian 13 does not.
    # So the check only applies from 5.0.1 on.
    checks_remote = crmsh.since("5.0.1")
    for obj in objects:
        if checks_remote and obj.tag == "group":
            yield from _check_remote_in_group(obj)
        elif checks_remote and obj.tag in {"rsc_colocation", "rsc_order"}:
            yield from _check_remote_in_constraint(obj, objects)
        elif obj.tag in {"primitive", "template"}:
            yield from _check_operations(obj, objects)


def _check_remote_in_group(group: CrmObject) -> Iterator[ConfigRefusal]:
    for member in group.element.all("primitive"):
        if _is_remote(member):
            message = f"the remote resource '{member.id}' cannot be in group '{group.id}'"
            yield ConfigRefusal(RefusalStage.STRUCTURE, message, group.statement_as_written.span)


def _check_remote_in_constraint(
    constraint: CrmObject, objects: CrmObjects
) -> Iterator[ConfigRefusal]:
    """Yields an error for each remote resource in a colocation or order constraint. The shell does not
    check resource sets."""
    if constraint.element.first("resource_set") is not None:
        return
    for name, place in constraint_resources(constraint.element):
        resource = objects.non_node(name)
        if resource is not None and _is_remote(resource.element):
            message = (
                f"the remote resource '{resource.id}' cannot be in {constraint.keyword}"
                f" '{constraint.id}'"
            )
            yield ConfigRefusal(RefusalStage.STRUCTURE, message, place)


def _check_operations(resource: CrmObject, objects: CrmObjects) -> Iterator[ConfigRefusal]:
    """Yields an error for each operation that the agent does not support. Unknown agents are not
    checked."""
    operations = [
        op for container in resource.element.all("operations") for op in container.all("op")
    ]
    names = {op.get("name") or "" for op in operations} - _ALWAYS_SUPPORTED
    if not names:
        return
    from hadoctor.model.pacemaker.agents import packaged_agent

    # The agent is named in the resource's template, or in the resource itself if it has none.
    template_id = resource.element.get("template")
    agent_owner = objects.find(template_id) if template_id else resource
    if agent_owner is None:
        return
    agent_class = agent_owner.element.get("class") or ""
    provider = (agent_owner.element.get("provider") or "") if agent_class == "ocf" else ""
    metadata = packaged_agent(agent_class, provider, agent_owner.element.get("type") or "")
    if metadata is None:
        return
    supported = {action.name for action in metadata.actions} - _NOT_OPERATIONS | _ALWAYS_SUPPORTED
    if agent_class == "stonith":
        supported |= {"start", "stop"}
    for op in operations:
        if (name := op.get("name") or "") not in supported:
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"{resource.keyword} '{resource.id}' has the operation '{name}', which"
                f" {metadata.name} does not support",
                op.place("name"),
                f"one of {', '.join(sorted(supported))}",
            )


_ALWAYS_SUPPORTED = frozenset({"monitor"})
_NOT_OPERATIONS = frozenset({"meta-data", "validate-all"})


def _is_remote(element: Element) -> bool:
    return element.get("class") == "ocf" and element.get("type") == "remote"


def resolve_references(referring: Iterable[Element], objects: CrmObjects) -> None:
    """Replaces each reference to an object by a reference to its first list of the same kind.

    `$id-ref=web` in `params` means the first instance_attributes of the object `web`, if that object was
    created before. Any other reference is an id and stays as it is."""
    for element in referring:
        reference = element.attributes["id-ref"]
        target = objects.find(reference.text)
        list_id = "" if target is None else target.first_id(element.tag)
        if list_id and list_id != reference.text:
            element.attributes["id-ref"] = reference.with_text(list_id)


def check_quoted_references(referring: Iterable[Element]) -> Iterator[ConfigRefusal]:
    """Yields an error for each reference that contains a double quote. Such a reference crashes the shell,
    which puts it between quotes in an XPath."""
    for element in referring:
        reference = element.attributes["id-ref"].text
        if '"' in reference:
            message = f"the crm shell crashes on the quote in the reference '{reference}'"
            yield ConfigRefusal(RefusalStage.CRASH, message, element.place("id-ref"))


_PACEMAKER_ESCAPES = str.maketrans({"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"})
"""The text that Pacemaker before 2.1.8 writes in place of each control character in a value."""
_TAB = re.compile(rb"\t(?<=\S\t)")
"""A tab that does not indent a line, in a text whose spaces were removed. The pattern starts with the tab
because that makes the search fast."""


def build_configuration(objects: CrmObjects, source: Source, pacemaker: Target) -> Element:
    """Returns the `<configuration>` element with each top-level object in its section. Optional sections
    are created in the order in which they are needed."""
    root = Element("configuration", source, 0, len(source.data), 0)
    sections = {tag: _add_section(tag, root) for tag in SECTIONS}
    for obj in objects:
        if obj.parent is not None:
            continue
        tag = KINDS[obj.tag].section
        if not tag:
            root.children.append(obj.element)
            continue
        if tag not in sections:
            sections[tag] = _add_section(tag, root)
        sections[tag].children.append(obj.element)
    if pacemaker.before("2.1.8") and _may_have_control_characters(source.data):
        _escape_control_characters(root)
    return root


def _add_section(tag: str, root: Element) -> Element:
    section = Element(tag, root.source, root.start, root.end, root.start)
    root.children.append(section)
    return section


def _may_have_control_characters(text: bytes) -> bool:
    """Returns whether a value may have one of the control characters that Pacemaker changes. It can come
    from a character reference (`&#9;`), a DEL, or a tab inside a line."""
    return b"&#" in text or b"\x7f" in text or _TAB.search(text.translate(None, b" ")) is not None


def _escape_control_characters(root: Element) -> None:
    """Escapes the control characters in all ASCII values as older releases of Pacemaker do."""
    for element in root.walk():
        attributes = element.attributes
        for name, value in list(attributes.items()):
            if value.text.isascii() and not value.text.isprintable():
                attributes[name] = value.with_text(value.text.translate(_PACEMAKER_ESCAPES))


_DANGEROUS_CHARACTERS = frozenset("\\'\"\n")
_DANGEROUS_PATTERN = re.compile(r"[\\'\"\n]")
_DANGEROUS_IN_QUOTES = frozenset("\\\n")
"""Dangerous characters in a value that is printed between quotes."""


_BACKSLASH = re.compile(rb"\\(?![ \t\r]*\n)")
"""A backslash that does not continue a line."""
_XML = re.compile(rb"\bxml\b")


def check_round_trip(
    objects: Iterable[CrmObject], source: Source, crmsh: Target
) -> Iterator[ConfigRefusal]:
    """Yields an error for each object that crashes the shell when it is printed and read back. The shell
    does not print sets of options while loading."""
    if not _may_crash_round_trip(source.data):
        return
    for obj in objects:
        if obj.tag in OPTION_SETS:
            continue
        at = _find_risky_span(obj.element_as_created)
        if at is not None and (message := _crash_message(obj, crmsh)):
            yield ConfigRefusal(RefusalStage.CRASH, message, at)


def _may_crash_round_trip(text: bytes) -> bool:
    """Returns whether the text may contain an object that crashes the shell. Three separate searches take a
    tenth of the time of a combined one."""
    if b"'" in text or _BACKSLASH.search(text):
        return True
    lower = text.lower()
    return b"xml" in lower and _XML.search(lower) is not None


def _find_risky_span(root: Element) -> Span | None:
    """Returns the position of XML or of a value that the shell may print wrongly, or None."""
    # An element that starts with `<` comes from an `xml` statement.
    if root.start >= 0 and root.source.text[root.start : root.start + 1] == "<":
        return root.span
    texts: list[str] = []
    todo = [root]
    while todo:
        element = todo.pop()
        texts += [value.text for value in element.attributes.values()]
        todo += [child for child in element.children if child.tag not in _MEMBER_TAGS]
    # Most objects have no dangerous character, so all their values are searched as one text first.
    return _find_dangerous_value(root) if _DANGEROUS_PATTERN.search(" ".join(texts)) else None


def _find_dangerous_value(root: Element) -> Span | None:
    """Returns the position of a value that contains a dangerous character, or None."""
    todo = [root]
    while todo:
        element = todo.pop()
        for name, value in element.attributes.items():
            quoted = name == "value" and element.tag == "nvpair"
            dangerous = _DANGEROUS_IN_QUOTES if quoted else _DANGEROUS_CHARACTERS
            if not dangerous.isdisjoint(value.text):
                return element.place(name)
        todo.extend(child for child in element.children if child.tag not in _MEMBER_TAGS)
    return None


_MEMBER_TAGS = frozenset({"primitive", "group"})
"""The tags of members. Members are separate objects, and their container prints only their names."""


def _crash_message(obj: CrmObject, crmsh: Target) -> str:
    """Prints an object and reads it back. Returns the message for a crash, or an empty string."""
    from hadoctor.model.crm.dump.objects import WRITERS
    from hadoctor.model.crm.dump.tree import PrintContext, UnprintableError, from_element

    if obj.tag == "rsc_location" and not _has_target(obj.element_as_created):
        return ""  # The shell prints an error for it, but does not crash.
    label = f"{obj.keyword} '{obj.id}'"
    try:
        lines = WRITERS[obj.tag](from_element(obj.element_as_created), PrintContext(crmsh))
    except UnprintableError:
        return f"the crm shell crashes on {label}: its language cannot express it"
    printed = Source("", " ".join(lines).encode("utf-8", "surrogateescape"))
    for statement in parse(printed).statements:
        reread = read_statement(statement, Dialect(crmsh))
        if isinstance(reread, ConfigRefusal) and reread.stage is RefusalStage.CRASH:
            return f"the crm shell crashes on {label}: it cannot read its own output"
    return ""


def _has_target(location: Element) -> bool:
    return (
        "rsc" in location.attributes
        or "rsc-pattern" in location.attributes
        or location.first("resource_set") is not None
    )
