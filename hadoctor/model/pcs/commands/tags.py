"""The pcs commands for tags, which name several resources.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from hadoctor.model.pcs.arguments import option_value, require_different, split_at_keywords
from hadoctor.model.pcs.cib import Cib, remove_named, require_element
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation


@command("tag create")
def create_tag(cib: Cib, invocation: Invocation) -> None:
    require_different(invocation.words)
    tag = cib.add(cib.section("tags"), "tag", invocation.at, {"id": invocation.words[0]})
    for name in invocation.words[1:]:
        cib.resource_named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name})


@command("tag update")
def update_tag(cib: Cib, invocation: Invocation) -> None:
    _, *changes = split_at_keywords(invocation.words[1:], "add", "remove")
    require_different(name for _, part in changes for name in part)
    before, after = option_value(invocation, "--before"), option_value(invocation, "--after")
    tag = require_element(cib, invocation.words[0], "tag", "tag")
    if tag is None:
        return
    names = {name.text for _, part in changes for name in part}
    for old in [member for member in cib.scan_children(tag) if member.id in names]:
        cib.remove(old)
    ids = [child.id for child in tag.children]
    neighbour = before or after
    # Insert at the neighbour's index for --before, one further for --after, and otherwise at the end.
    index = (
        ids.index(neighbour.text) + (not before)
        if neighbour and neighbour.text in ids
        else len(ids)
    )
    added = (name for word, part in changes if word and word.text == "add" for name in part)
    for offset, name in enumerate(added):
        cib.resource_named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name}, index=index + offset)
    if not tag.children:
        cib.remove(tag)


@command("tag delete", "tag remove")
def delete_tags(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "tag")
