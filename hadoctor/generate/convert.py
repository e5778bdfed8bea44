"""Other forms of an input: what the daemon, the shell or the CIB makes of it.

`corosync` and `pacemaker` have the forms of each kind of configuration; `pcs` writes the script with
pcs commands.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Collection, Iterator
from typing import Any, NamedTuple

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.language import CONF, PCS, is_template, may_have_placeholders
from hadoctor.collect.inputs.pacemaker import subject
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.subject import Input
from hadoctor.model.cib.load import newest, number_of, schema_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.write import steps
from hadoctor.model.pcs.write.step import Call, Lost, Xml
from hadoctor.source import Source, Span, TooLargeError, shown
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import origin
from hadoctor.syntax.element import Element
from hadoctor.syntax.tree import Comment, Document, Pair, Section
from hadoctor.target import Target, Targets


def configurations(source: Source, kind: str, targets: Targets) -> Iterator[Configuration]:
    """Those in a file, in any notation. Raises TooLargeError."""
    for part in embedded.parts_or_whole(source, kind):
        unknown = _placeholders(part)
        for one in _in_part(part, targets):
            yield one._replace(refusals=unknown)


def _in_part(part: embedded.Part, targets: Targets) -> Iterator[Configuration]:
    if part.kind == CONF:
        yield configuration(part.source, targets)
    else:
        yield from with_confs(part.source, part.kind, targets)


def _placeholders(part: embedded.Part) -> Messages:
    """In a plain corosync.conf, crm file or CIB, the real program would take them as text too."""
    source, kind = part.source, part.kind
    plain = kind != PCS and source.file is source and not is_template(source.name)
    if plain or not may_have_placeholders(source.data, kind):
        return ()
    from hadoctor.collect.inputs.templates.placeholders import find_placeholders, masked, tags

    found = list(tags(source.text))
    text = masked(source.text, found)
    places = find_placeholders(text, kind, found)
    places += [(tag.start, tag.end) for tag in found]
    why = "this and any other placeholders were converted as plain text"
    return ((source.span(*min(places)), why),) if places else ()


def convert(found: list[Configuration], to: str) -> Converted | None:
    """The first configuration that has this form, if any."""
    fitting = [one for one in found if to in one.forms]
    if not fitting:
        return None
    first, *others = fitting
    converted = first.convert(to)
    left = ((one.at, "not converted: another configuration begins here") for one in others)
    return converted._replace(refusals=(*first.refusals, *converted.refusals, *left))


# What can be converted, and what a conversion gives.

Messages = tuple[tuple[Span, str], ...]


class Converted(NamedTuple):
    text: str
    refusals: Messages = ()
    """Why the real program would not take the input, and what the text lacks."""
    notes: Messages = ()
    """What the user should know, although nothing is lost."""


class Configuration(NamedTuple):
    at: Span
    forms: Collection[str]
    convert: Callable[[str], Converted]
    refusals: Messages = ()


# A corosync.conf in other forms: the daemon's map, nested JSON, or the tree with places.


def cmap(document: Document, target: Target) -> str:
    """The flat, typed map as the daemon has it after reading the file on the node that the file is
    judged for: with a nodelist, that node's own addresses replace every bindnetaddr."""
    corosync = Corosync(document, target)
    values: dict[str, int | str] = {
        path: entry.value if isinstance(entry.value, int) else _text(entry.value)
        for path, entry in corosync.cmap.entries.items()
    }
    if corosync.local is not None:
        for number, entry in corosync.local.addresses.items():
            path = f"totem.interface.{number}.bindnetaddr"
            if path in values:
                values[path] = _text(entry.text)
    return json.dumps(dict(sorted(values.items())), indent=2, ensure_ascii=False) + "\n"


def corosync_nested(document: Document, target: Target) -> str:
    """Sections and keys in the order of the file, repeated ones too."""

    def section(node: Section, depth: int) -> list[Any]:
        found: list[Any] = []
        for child in node.children:
            if isinstance(child, Pair):
                found.append({"key": _text(child.key), "value": _text(child.value)})
            elif isinstance(child, Section) and depth < DEEPEST:
                inner = section(child, depth + 1)
                found.append({"section": _text(child.name), "content": inner})
        return found

    return json.dumps(section(document.root, 0), indent=2, ensure_ascii=False) + "\n"


DEEPEST = 127
"""No path of the daemon can have more parts: it has at most 254 characters."""


def corosync_tree(document: Document, target: Target) -> str:
    """Every node with its line and columns."""
    return "".join(line + "\n" for line in _corosync_tree(document.root))


def _corosync_tree(root: Section) -> Iterator[str]:
    todo: list[tuple[int, Any]] = [(0, child) for child in reversed(root.children)]
    while todo:
        depth, node = todo.pop()
        line, column = origin(node.name_span if isinstance(node, Section) else node.span).first
        place = f"{line}:{column}".ljust(8) + "  " * min(depth, DEEPEST)
        if isinstance(node, Pair):
            yield f"{place}pair {_text(node.key)} = {_text(node.value)}"
        elif isinstance(node, Section):
            end = document_line(node)
            yield f"{place}section {_text(node.name)} {end}"
            todo.extend((depth + 1, child) for child in reversed(node.children))
        elif isinstance(node, Comment):
            yield f"{place}comment {node.text}"
        else:
            yield f"{place}junk {_text(node.text)}"


def document_line(section: Section) -> str:
    if not section.closed:
        return "(not closed)"
    return f"(to line {origin(section.source.span(section.close_start, section.close_start)).line})"


def _text(latin: str) -> str:
    return shown(latin.encode("latin-1"))


COROSYNC_FORMS: dict[str, Callable[[Document, Target], str]] = {
    "cmap": cmap,
    "json": corosync_nested,
    "tree": corosync_tree,
}


def configuration(source: Source, targets: Targets) -> Configuration:
    def convert(to: str) -> Converted:
        document = parse(source, targets.corosync)
        refusals = (
            (problem.at, problem.kind.value) for problem in document.problems if problem.refused
        )
        return Converted(COROSYNC_FORMS[to](document, targets.corosync), tuple(refusals))

    return Configuration(source.span(0, 0), COROSYNC_FORMS, convert)


# A configuration of Pacemaker in other forms: CIB XML, the shell's dump, pcs commands, nested JSON,
# the tree.


def with_confs(source: Source, kind: str, targets: Targets) -> Iterator[Configuration]:
    """The configuration in a text, and each corosync.conf that its commands write."""
    at, found = source.span(0, 0), subject(source, kind, targets)
    if isinstance(found, Input):
        if found.kind == kind:
            raise TooLargeError(found.error)
        foreign = Converted("", ((at, f"this is {found.error}"),))
        yield Configuration(at, PACEMAKER_FORMS, lambda _: foreign)
        return
    file, model = found.facts.get(PacemakerFile), found.facts.get(Pacemaker)
    assert isinstance(file, PacemakerFile)
    pacemaker = model if isinstance(model, Pacemaker) else None
    missing = tuple(_missing(file))

    def convert(to: str) -> Converted:
        if pacemaker is None:
            return Converted("", missing or ((at, "there is no <configuration> in it"),))
        schema = schema_name(file.cib, targets) or number_of(newest(targets.pacemaker))
        converted = PACEMAKER_FORMS[to](pacemaker.configuration, targets, schema)
        return converted._replace(refusals=(*missing, *converted.refusals))

    filled = pacemaker and any(child.children for child in pacemaker.configuration.children)
    if filled or missing or not file.confs:
        yield Configuration(at, PACEMAKER_FORMS, convert)
    for conf, corosync_2 in file.confs:
        yield configuration(conf, targets.with_("corosync", "2.4") if corosync_2 else targets)


def _missing(file: PacemakerFile) -> Iterator[tuple[Span, str]]:
    yield from ((refusal.at, refusal.text) for refusal in file.refusals if refusal.refused)
    yield from ((at, f"'{at.text}' is not defined in this file") for at in file.elsewhere)
    yield from ((at, "not converted: it contains a shell variable") for at in file.variables)
    yield from ((one.at, f"not converted: {one.why}") for one in file.not_understood)


def cib(configuration: Element, targets: Targets, schema: str) -> Converted:
    """The `<configuration>` as XML."""
    from hadoctor.model.cib.text import render

    return Converted(render(configuration))


def crm(configuration: Element, targets: Targets, schema: str) -> Converted:
    """What `crm configure show` prints."""
    from hadoctor.model.crm.dump import dump

    return Converted(dump(configuration, targets.crmsh, schema=schema))


def pcs(configuration: Element, targets: Targets, schema: str) -> Converted:

    return script(configuration, targets)


def pacemaker_nested(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Elements as they nest, with their attributes."""
    # From the leaves up: depth costs no stack here; what is too deep is no CIB and not printed.
    made: dict[int, dict[str, Any]] = {}
    for element in reversed(list(configuration.walk())):
        made[id(element)] = {
            "element": element.tag,
            "attributes": {name: value.text for name, value in element.attributes.items()},
            "content": [made.pop(id(child)) for child in element.children],
        }
    return Converted(json.dumps(made[id(configuration)], indent=2, ensure_ascii=False) + "\n")


def pacemaker_tree(configuration: Element, targets: Targets, schema: str) -> Converted:
    """Every element with its line and column, and what nobody has written marked as made."""
    return Converted("".join(f"{line}\n" for line in _pacemaker_tree(configuration)))


def _pacemaker_tree(configuration: Element) -> Iterator[str]:
    todo = [(0, configuration)]
    while todo:
        depth, element = todo.pop()
        line, column = origin(element.span).first
        attributes = "".join(
            f" {name}={value.text!r}" + ("" if value.written else " (made)")
            for name, value in element.attributes.items()
        )
        yield f"{line}:{column}".ljust(8) + f"{'  ' * depth}{element.tag}{attributes}"
        todo.extend((depth + 1, child) for child in reversed(element.children))


PACEMAKER_FORMS: dict[str, Callable[[Element, Targets, str], Converted]] = {
    "cib": cib,
    "crm": crm,
    "pcs": pcs,
    "json": pacemaker_nested,
    "tree": pacemaker_tree,
}


# A configuration of Pacemaker as a shell script with pcs commands.

_BEGIN = """\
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
_END = "pcs cluster cib-push new.xml diff-against=old.xml\n"


def script(configuration: Element, targets: Targets) -> Converted:
    lines, lost, notes = [], [], []
    for step in steps(configuration, targets):
        match step:
            case Call(words):
                lines.append(shlex.join(("pcs", "-f", "new.xml", *words)))
            case Xml(words, at, what):
                lines.append(f"CIB_file=new.xml {shlex.join(('cibadmin', *words))}")
                notes.append((at, f"written as XML for cibadmin: pcs has no command for {what}"))
            case Lost(at, what):
                lost.append((at, f"not converted: pcs has no command for {what}"))
    if not lines:
        return Converted("", tuple(lost))
    text = "\n".join([_BEGIN.format(targets.pcs.name), *lines, "", _END])
    return Converted(text, tuple(lost), tuple(notes))
