"""Finds the configurations in a file, and converts the first one that supports the requested format."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Collection, Iterator
from typing import Any, NamedTuple

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.language import CONF, PCS, is_template, may_have_placeholders
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.subject import Input
from hadoctor.model.cib.load import newest_schema, schema_version_of_cib, schema_version_text
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.write import configuration_steps
from hadoctor.model.pcs.write.step import CibadminCall, PcsCall, Unwritable
from hadoctor.source import Source, Span, TooLargeError, decode_for_display
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.syntax.tree import Comment, Document, Pair, Section
from hadoctor.target import Target, Targets


def configurations(source: Source, kind: str, targets: Targets) -> Iterator[Convertible]:
    """Yields the configurations in a file, in any notation. Raises TooLargeError."""
    # A file such as a playbook may have several configurations embedded in it. Otherwise the file is the one
    # part.
    for part in embedded.parts_or_whole(source, kind):
        warnings = _placeholder_warnings(part)
        for config in _part_configurations(part, targets):
            yield config._replace(warnings=warnings)


def _part_configurations(part: embedded.EmbeddedPart, targets: Targets) -> Iterator[Convertible]:
    if part.kind == CONF:
        yield corosync_configuration(part.source, targets)
    else:
        yield from pacemaker_configurations(part.source, part.kind, targets)


def _placeholder_warnings(part: embedded.EmbeddedPart) -> Messages:
    """Returns a warning at the first placeholder of a template or script in the part, if it has any. There is
    no warning for a corosync.conf, crm file or CIB that is a whole file and not named like a template: the
    real program would also treat such placeholders as text."""
    source, kind = part.source, part.kind
    is_extracted = source.file is not source
    is_ordinary_file = kind != PCS and not is_extracted and not is_template(source.name)
    if is_ordinary_file or not may_have_placeholders(source.data, kind):
        return ()
    from hadoctor.collect.inputs.templates.placeholders import (
        cover_control_tags,
        find_placeholders,
        find_tags,
    )

    template_tags = list(find_tags(source.text))
    text = cover_control_tags(source.text, template_tags)
    # Each place is a pair of start and end offsets.
    places = find_placeholders(text, kind, template_tags)
    places += [(tag.start, tag.end) for tag in template_tags]
    why = "this and any other placeholders were converted as plain text"
    return ((source.span(*min(places)), why),) if places else ()


def convert(configs: list[Convertible], format_name: str) -> Converted | None:
    """Converts the first configuration that supports the format `format_name`; returns None if none does."""
    convertible = [config for config in configs if format_name in config.formats]
    if not convertible:
        return None
    first, *others = convertible
    converted = first.convert(format_name)
    skipped = ((config.at, "not converted: another configuration begins here") for config in others)
    return converted._replace(refusals=(*first.warnings, *converted.refusals, *skipped))


Messages = tuple[tuple[Span, str], ...]
"""Messages for the user, each with its place in the input."""


class Converted(NamedTuple):
    """The result of a conversion."""

    text: str
    refusals: Messages = ()
    """The reasons why the real program would reject the input, and the parts that are missing from
    `text`."""
    notes: Messages = ()
    """Remarks for the user that do not mean that anything was lost."""


class Convertible(NamedTuple):
    """A configuration in an input: its location, the formats that it supports, and a function that converts
    it."""

    at: Span
    formats: Collection[str]
    """The names of the output formats, such as `json`."""
    convert: Callable[[str], Converted]
    """Converts the configuration to the format with the given name."""
    warnings: Messages = ()
    """Warnings that apply to every format; `convert.convert` adds them to the
    result."""


def cmap(document: Document, target: Target) -> str:
    """Returns the flat, typed cmap that the daemon builds from the file on the local node, as JSON. With a
    nodelist, that node's own addresses replace every bindnetaddr."""
    corosync = Corosync(document, target)
    values: dict[str, int | str] = {
        path: entry.value if isinstance(entry.value, int) else _decode(entry.value)
        for path, entry in corosync.cmap.entries.items()
    }
    if corosync.assumed_local_node is not None:
        for number, entry in corosync.assumed_local_node.addresses.items():
            path = f"totem.interface.{number}.bindnetaddr"
            if path in values:
                values[path] = _decode(entry.text)
    return json.dumps(dict(sorted(values.items())), indent=2, ensure_ascii=False) + "\n"


def corosync_json(document: Document, target: Target) -> str:
    """Returns the sections and keys as nested JSON, in file order and including repeated ones."""

    def section(node: Section, depth: int) -> list[Any]:
        content: list[Any] = []
        for child in node.children:
            if isinstance(child, Pair):
                content.append({"key": _decode(child.key), "value": _decode(child.value)})
            elif isinstance(child, Section) and depth < MAX_SECTION_DEPTH:
                inner = section(child, depth + 1)
                content.append({"section": _decode(child.name), "content": inner})
        return content

    return json.dumps(section(document.root, 0), indent=2, ensure_ascii=False) + "\n"


MAX_SECTION_DEPTH = 127
"""The maximum depth of sections. A cmap path has at most 254 characters, and each part of it takes at least
one character and a dot."""


def corosync_tree(document: Document, target: Target) -> str:
    """Returns the syntax tree as text, with the line and column of every node."""
    return "".join(line + "\n" for line in _corosync_tree_lines(document.root))


def _corosync_tree_lines(root: Section) -> Iterator[str]:
    todo: list[tuple[int, Any]] = [(0, child) for child in reversed(root.children)]
    while todo:
        depth, node = todo.pop()
        line, column = original_span(
            node.name_span if isinstance(node, Section) else node.span
        ).first
        place = f"{line}:{column}".ljust(8) + "  " * min(depth, MAX_SECTION_DEPTH)
        if isinstance(node, Pair):
            yield f"{place}pair {_decode(node.key)} = {_decode(node.value)}"
        elif isinstance(node, Section):
            end = describe_section_end(node)
            yield f"{place}section {_decode(node.name)} {end}"
            todo.extend((depth + 1, child) for child in reversed(node.children))
        elif isinstance(node, Comment):
            yield f"{place}comment {node.text}"
        else:
            yield f"{place}junk {_decode(node.text)}"


def describe_section_end(section: Section) -> str:
    if not section.closed:
        return "(not closed)"
    return f"(to line {original_span(section.source.span(section.close_start, section.close_start)).line})"


def _decode(latin: str) -> str:
    """Returns a text of the parser, which has one character per byte, decoded as UTF-8."""
    return decode_for_display(latin.encode("latin-1"))


COROSYNC_FORMATS: dict[str, Callable[[Document, Target], str]] = {
    "cmap": cmap,
    "json": corosync_json,
    "tree": corosync_tree,
}


def corosync_configuration(source: Source, targets: Targets) -> Convertible:
    def convert_to(format_name: str) -> Converted:
        document = parse(source, targets.corosync)
        refusals = (
            (problem.at, problem.kind.value)
            for problem in document.problems
            if problem.rejects_file
        )
        return Converted(COROSYNC_FORMATS[format_name](document, targets.corosync), tuple(refusals))

    return Convertible(source.span(0, 0), COROSYNC_FORMATS, convert_to)


def pacemaker_configurations(source: Source, kind: str, targets: Targets) -> Iterator[Convertible]:
    """Yields the Pacemaker configuration in a text, and each corosync.conf that its commands write."""
    at, loaded = source.span(0, 0), pacemaker_subject(source, kind, targets)
    # An `Input` means that the text was not read. It keeps its kind if it was too large; otherwise it is in
    # another notation, which `error` describes.
    if isinstance(loaded, Input):
        if loaded.kind == kind:
            raise TooLargeError(loaded.error)
        refusal = Converted("", ((at, f"this is {loaded.error}"),))
        yield Convertible(at, PACEMAKER_FORMATS, lambda _: refusal)
        return
    file, model = loaded.facts.get(PacemakerFile), loaded.facts.get(Pacemaker)
    assert isinstance(file, PacemakerFile)
    pacemaker = model if isinstance(model, Pacemaker) else None
    missing = tuple(_omissions(file))

    def convert_to(format_name: str) -> Converted:
        if pacemaker is None:
            return Converted("", missing or ((at, "there is no <configuration> in it"),))
        schema = schema_version_of_cib(file.cib, targets) or schema_version_text(
            newest_schema(targets.pacemaker)
        )
        converted = PACEMAKER_FORMATS[format_name](pacemaker.configuration, targets, schema)
        return converted._replace(refusals=(*missing, *converted.refusals))

    has_content = pacemaker and any(child.children for child in pacemaker.configuration.children)
    # Commands that only write a corosync.conf have no Pacemaker configuration to convert.
    if has_content or missing or not file.written_confs:
        yield Convertible(at, PACEMAKER_FORMATS, convert_to)
    for conf, corosync_2 in file.written_confs:
        yield corosync_configuration(
            conf, targets.with_("corosync", "2.4") if corosync_2 else targets
        )


def _omissions(file: PacemakerFile) -> Iterator[tuple[Span, str]]:
    """Yields the location and reason of everything that the conversion leaves out."""
    yield from (
        (refusal.at, refusal.text) for refusal in file.refusals if refusal.rejects_configuration
    )
    yield from ((at, f"'{at.text}' is not defined in this file") for at in file.undefined_names)
    yield from (
        (at, "not converted: it contains a shell variable") for at in file.statements_with_variables
    )
    yield from (
        (statement.at, f"not converted: {statement.why}") for statement in file.not_understood
    )


def cib_xml(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Returns the `<configuration>` element as XML."""
    from hadoctor.syntax.xml import render

    return Converted(render(configuration))


def crm_text(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Returns the configuration as `crm configure show` prints it."""
    from hadoctor.model.crm.dump import dump

    return Converted(dump(configuration, targets.crmsh, schema=schema))


def pcs_commands(configuration: Element, targets: Targets, schema: str) -> Converted:
    return pcs_script(configuration, targets)


def pacemaker_json(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Returns the elements and their attributes as nested JSON."""
    # In reversed document order, children come before their parent, so the tree is built without recursion.
    # json.dumps does recurse, but the XML parser has already rejected input that is too deep for a CIB.
    json_by_id: dict[int, dict[str, Any]] = {}
    for element in reversed(list(configuration.walk())):
        json_by_id[id(element)] = {
            "element": element.tag,
            "attributes": {name: value.text for name, value in element.attributes.items()},
            "content": [json_by_id.pop(id(child)) for child in element.children],
        }
    return Converted(json.dumps(json_by_id[id(configuration)], indent=2, ensure_ascii=False) + "\n")


def pacemaker_tree(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Returns the element tree as text, with the line and column of every element. Attributes that are not
    in the input are marked `(made)`."""
    return Converted("".join(f"{line}\n" for line in _pacemaker_tree_lines(configuration)))


def _pacemaker_tree_lines(configuration: Element) -> Iterator[str]:
    todo = [(0, configuration)]
    while todo:
        depth, element = todo.pop()
        line, column = original_span(element.span).first
        attributes = "".join(
            f" {name}={value.text!r}" + ("" if value.is_in_text else " (made)")
            for name, value in element.attributes.items()
        )
        yield f"{line}:{column}".ljust(8) + f"{'  ' * depth}{element.tag}{attributes}"
        todo.extend((depth + 1, child) for child in reversed(element.children))


PACEMAKER_FORMATS: dict[str, Callable[[Element, Targets, str], Converted]] = {
    "cib": cib_xml,
    "crm": crm_text,
    "pcs": pcs_commands,
    "json": pacemaker_json,
    "tree": pacemaker_tree,
}
"""The converter for each output format. All take the same arguments; the last is the version of the CIB's
schema."""


_PCS_SCRIPT_HEADER = """\
#!/bin/sh
# For pcs {}. Run this once, on one node of a cluster that has these nodes but not these resources.
# The cluster gets all changes at the end, or none if pcs rejects a command.
set -eu
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
pcs cluster cib old.xml
cp old.xml new.xml
"""
_PCS_SCRIPT_FOOTER = "pcs cluster cib-push new.xml diff-against=old.xml\n"


def pcs_script(configuration: Element, targets: Targets) -> Converted:
    lines, lost, notes = [], [], []
    for step in configuration_steps(configuration, targets):
        match step:
            case PcsCall(words):
                lines.append(shlex.join(("pcs", "-f", "new.xml", *words)))
            case CibadminCall(words, at, what):
                lines.append(f"CIB_file=new.xml {shlex.join(('cibadmin', *words))}")
                notes.append((at, f"written as XML for cibadmin: pcs has no command for {what}"))
            case Unwritable(at, what):
                lost.append((at, f"not converted: pcs has no command for {what}"))
    if not lines:
        return Converted("", tuple(lost))
    text = "\n".join([_PCS_SCRIPT_HEADER.format(targets.pcs.name), *lines, "", _PCS_SCRIPT_FOOTER])
    return Converted(text, tuple(lost), tuple(notes))
