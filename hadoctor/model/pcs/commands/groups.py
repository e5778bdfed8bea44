"""Groups and clones."""

from __future__ import annotations

from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import needed, option
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation, Word


@command("resource group add")
def add_to_group(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "the resource")
    name, *names = given.words
    before, after = option(given, "--before"), option(given, "--after")
    new = [found for one in names if (found := cib.named(one, "primitive"))]
    if new:
        resources.arrange(cib, resources.group_named(cib, name, given.at), new, before, after)


@command("resource clone")
def clone(cib: Cib, given: Invocation, keyword: str = "clone") -> None:
    inside = needed(given, 0, "the resource")
    name, more = resources.clone_arguments(given.words[1:])
    if found := cib.named(inside, "primitive", "group"):
        meta = [*more.parameters, *more.meta]
        resources.new_clone(cib, found, Word(keyword, given.at), name, meta, given.at)


@command("resource promotable")
def promotable(cib: Cib, given: Invocation) -> None:
    clone(cib, given, "promotable")
