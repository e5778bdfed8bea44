"""Tells which resources of a configuration are known in full, although a statement was not understood."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

NOT_FULLY_PARSED = Unknown("a statement that was not understood may change the result")
_MAY_CHANGE_ANY_RESOURCE = (
    r"(?i)(?<![/=])(?<!--no-)default|rsc_template|(?<!\S)[^\s=]*[$`<{][^\s=]*(?!\S)"
)
"""Defaults, a template, or a variable or placeholder that may stand for a name."""


class Understood(NamedTuple):
    """The resources that no unread statement can have changed. A rule that reports what a resource lacks asks
    for this fact, yields `unchecked()`, and checks the resources that it `covers`. The fact is unknown if any
    resource may have been changed."""

    doubtful: frozenset[Resource] = frozenset()
    """The outermost resources of which an unread statement names a part."""

    def covers(self, *resources: Resource) -> bool:
        return not any(resource.outermost in self.doubtful for resource in resources)

    def unchecked(self) -> Iterator[Unchecked]:
        for resource in sorted(self.doubtful, key=lambda resource: resource.element.start):
            why = f"a statement that was not understood may change '{resource.id}'"
            yield Unchecked(why, resource.id_at)

    @staticmethod
    def derived(facts: Facts) -> Understood | Unknown:
        pacemaker, file = facts.get(Pacemaker), facts.get(PacemakerFile)
        if isinstance(pacemaker, Unknown):
            return pacemaker
        if isinstance(file, Unknown) or not file.unread_statements:
            return _EVERYTHING if pacemaker.is_fully_parsed else NOT_FULLY_PARSED
        text = "\n".join(statement.text for statement in file.unread_statements)
        if re.search(_MAY_CHANGE_ANY_RESOURCE, text):
            return NOT_FULLY_PARSED
        words = set(re.findall(r"[\w.-]+", text))
        owners = {
            element.id: top
            for top in pacemaker.top_level_resources
            for element in top.element.walk()
            if element.id in words
        }
        # A template, a tag or a constraint stands for resources that the statement does not name.
        others = (words & pacemaker.by_id.keys()) - owners.keys()
        if any(pacemaker.by_id[name].tag != "node" for name in others):
            return NOT_FULLY_PARSED
        return Understood(frozenset(owners.values()))


_EVERYTHING = Understood()
"""One object for all configurations, so that nodes with the same CIB share the answers of the rules."""
