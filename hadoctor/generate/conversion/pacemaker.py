"""Converts a Pacemaker configuration to CIB XML, crm text, a pcs script, JSON or a tree."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Iterator
from typing import Any

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Input
from hadoctor.generate.conversion.corosync import corosync_configuration
from hadoctor.generate.conversion.result import Converted, Convertible
from hadoctor.model.cib.load import schema_version_of_cib
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.write.configuration import configuration_steps
from hadoctor.model.pcs.write.step import CibadminCall, PcsCall, Unwritable
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.target import Targets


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
    from hadoctor.syntax.xml_output import render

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
