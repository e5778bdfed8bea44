"""Tags: names for several resources."""

from __future__ import annotations

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, option, sections
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import defined, remove_named
from hadoctor.syntax.pcs import Invocation


@command("tag create")
def create_tag(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "a resource")
    tag = cib.add(cib.section("tags"), "tag", given.at, {"id": given.words[0]})
    for name in given.words[1:]:
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name})


@command("tag update")
def update_tag(cib: Cib, given: Invocation) -> None:
    (_, first), *rest = sections(given.words[1:], "add", "remove")
    if first or not rest:
        raise NotUnderstoodError("expected add or remove", given.at)
    before, after = option(given, "--before"), option(given, "--after")
    tag = defined(cib, given.words[0], "tag", "tag")
    if tag is None:
        return
    names = {name.text for _, part in rest for name in part}
    for old in [one for one in cib.scanned(tag) if one.id in names]:
        cib.remove(old)
    ids = [one.id for one in tag.children]
    beside = before or after
    index = ids.index(beside.text) + (not before) if beside and beside.text in ids else len(ids)
    added = (name for word, part in rest if word and word.text == "add" for name in part)
    for offset, name in enumerate(added):
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name}, index=index + offset)
    if not tag.children:
        cib.remove(tag)


@command("tag delete", "tag remove")
def delete_tags(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "tag")
