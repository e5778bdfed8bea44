"""Prints a configuration as `crm configure show` does.

The shell prints an object in the crm language only if that text parses back to the same XML. Otherwise
it prints an `xml` block. A "list" here is a list of name-value pairs, such as `params` or `meta`.

* `tree` holds the CIB as the shell sees it, and `objects` puts its objects in order.
* `resources`, `rules`, `constraints`, `cluster` and `acls` format them, with the helpers in
  `printing`.
* `round_trip` reads an object back, with `restored_ids`.
* `xml_blocks` formats the objects that do not read back."""

from __future__ import annotations

import re

from hadoctor.model.crm.dump.objects import PrintableObject, ordered_objects
from hadoctor.model.crm.dump.printing import PrintContext, UnprintableError
from hadoctor.model.crm.dump.round_trip import find_printable
from hadoctor.model.crm.dump.tree import gather_comments, sanitised_tree
from hadoctor.model.crm.dump.xml_blocks import format_xml_statement
from hadoctor.syntax.element import Element
from hadoctor.target import Target

COLOUR_PLACEHOLDER = re.compile(r"\$\{\w+\}")
"""`${NAME}`. The shell mistakes this pattern for the name of a colour and removes it from all output."""

LINE_CONTINUATION = " \\\n\t"


def dump(configuration: Element, crmsh: Target, *, schema: str = "3.9") -> str:
    """Returns the output of `crm -D plain configure show`. It ends in a newline, or is empty for an empty
    configuration.

    `schema` is the version in the CIB's validate-with, which determines the known roles. An object on which
    the shell crashes is printed as an XML block."""
    objects, context = _collect_objects(configuration, crmsh)
    printable, references = find_printable(objects, context, schema)
    # Secrets are replaced by stars only in the final output, not during the round trip.
    context = context._replace(references=references, masked=True)
    order = sorted(range(len(objects)), key=lambda i: (objects[i].rank, objects[i].identity))
    text = "\n".join(
        _format_object(objects[i], context)
        if printable[i]
        else format_xml_statement(objects[i].node)
        for i in order
    )
    return COLOUR_PLACEHOLDER.sub("", text) + "\n" if text else ""


def _collect_objects(
    configuration: Element, crmsh: Target
) -> tuple[list[PrintableObject], PrintContext]:
    """Returns the objects of a configuration in reading order, and the context for printing them."""
    objects = ordered_objects(sanitised_tree(configuration, crmsh))
    for item in objects:
        gather_comments(item.node)
    names = sorted(item.node.get("uname") or "" for item in objects if item.node.tag == "node")
    return objects, PrintContext(crmsh, tuple(names))


def _format_object(item: PrintableObject, context: PrintContext) -> str:
    """Returns an object in the crm language with its comments, or as XML if the language cannot express
    it."""
    try:
        lines = item.write(item.node, context)
    except UnprintableError:
        return format_xml_statement(item.node)
    text = LINE_CONTINUATION.join(lines)
    remarks = item.node.comments
    if remarks:
        return "\n".join([*(remark.text for remark in remarks), text])
    return text
