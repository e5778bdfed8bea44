"""The output of `crm configure show` for a configuration."""

from __future__ import annotations

import re

from hadoctor.model.crm.dump.look import Look, UnprintableError
from hadoctor.model.crm.dump.objects import Object, objects
from hadoctor.model.crm.dump.tree import gather_comments, sanitised
from hadoctor.model.crm.dump.trust import in_words
from hadoctor.model.crm.dump.xml import block
from hadoctor.syntax.element import Element
from hadoctor.target import Target

COLOURS = re.compile(r"\$\{\w+\}")
"""The shell mistakes this for the name of a colour and prints nothing in its place, wherever it is."""

BREAK = " \\\n\t"


def dump(configuration: Element, crmsh: Target, *, schema: str = "3.9") -> str:
    """The output of `crm -D plain configure show`, ending in a newline; empty for an empty
    configuration.

    `schema` is the version in the CIB's validate-with, which determines the known roles. An object
    on which the shell crashes is printed as an XML block.
    """
    found, look = _objects(configuration, crmsh)
    trusted, references = in_words(found, look, schema)
    look = look._replace(references=references, masked=True)
    order = sorted(range(len(found)), key=lambda i: (found[i].rank, found[i].identity))
    text = "\n".join(
        _printed(found[i], look) if trusted[i] else block(found[i].node) for i in order
    )
    return COLOURS.sub("", text) + "\n" if text else ""


def _objects(configuration: Element, crmsh: Target) -> tuple[list[Object], Look]:
    found = objects(sanitised(configuration, crmsh))
    for item in found:
        gather_comments(item.node)
    names = sorted(item.node.get("uname") or "" for item in found if item.node.tag == "node")
    return found, Look(crmsh, tuple(names))


def _printed(item: Object, look: Look) -> str:
    try:
        lines = item.write(item.node, look)
    except UnprintableError:
        return block(item.node)
    text = BREAK.join(lines)
    remarks = item.node.remarks
    if remarks:
        return "\n".join([*(remark.text for remark in remarks), text])
    return text
