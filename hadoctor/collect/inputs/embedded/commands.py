"""All commands of a script, a document or a playbook in their order, for `plan`.

The parts that `check` reads have only those that build a configuration.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import container, document, is_script, playbook, script
from hadoctor.collect.inputs.embedded.flow import SHELL, Call, Other
from hadoctor.collect.inputs.embedded.script import joined
from hadoctor.source import Source, Span

_PROGRAMS = {"crm", "pcs", "crm_resource", "crm_attribute"}
_UNDETECTED = rb"(?m)crm\(|^[^#\n<]{0,80}\bcrm_(?:resource|attribute) +-"


class Commands(NamedTuple):
    source: Source
    """The text that the pieces of the steps refer to."""
    steps: tuple[Call | Other, ...]
    unread: tuple[Span, ...] = ()
    """Tasks of a playbook that do something without a command, or a text that is too long to follow."""


def commands(source: Source, *, any_script: bool = False) -> Commands | None:
    """None if the text runs none of the cluster's programs. `any_script`: unless it is a shell script."""
    anyway = any_script and is_script(source)
    kind, blocks = container(source), None
    unread: list[Span] = []
    if kind == "document":
        source, blocks = joined(*document.commands(source))
    elif kind == "playbook":
        steps, unread = playbook.commands(source)
        source, blocks = joined(source, steps)
    if blocks == [] or not (kind or anyway or re.search(_UNDETECTED, source.data)):
        return None
    flow = script.followed(source, blocks or ())
    every = flow.finish()
    if flow.budget <= 0:
        unread.append(source.file.span(0, 0))

    def is_followed(call: Call) -> bool:
        """Returns whether its own commands are in the list."""
        name, arguments, _ = call.program
        if name == SHELL:
            return bool(arguments or call.input)
        return name in flow.functions and name not in ("crm", "pcs")

    found = [one for one in every if isinstance(one, Other) or not is_followed(one)]
    names = {one.kind if isinstance(one, Other) else one.program.name for one in found}
    wanted = anyway or names & _PROGRAMS
    return Commands(flow.source, tuple(found), tuple(unread)) if wanted else None
