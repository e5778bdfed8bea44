"""Lists all commands of a script, a document or a playbook in order.

`hadoctor check`, in contrast, reads only the commands that build a configuration."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import (
    container_kind,
    document,
    is_script,
    playbook,
    script_faults,
)
from hadoctor.collect.inputs.embedded.script import join_steps
from hadoctor.collect.inputs.embedded.script_text import follow_script
from hadoctor.collect.inputs.embedded.shell_flow import Call, OtherLine
from hadoctor.collect.inputs.embedded.wrappers import SHELL
from hadoctor.source import Source, Span

_CLUSTER_PROGRAMS = {"crm", "pcs", "crm_resource", "crm_attribute"}
_OTHER_CLUSTER_COMMAND = rb"(?m)crm\(|^[^#\n<]{0,80}\bcrm_(?:resource|attribute) +-"
"""A prompt of the crm shell, or a call of crm_resource or crm_attribute. These are searched for in a text
that `container_kind` does not recognise."""


class Commands(NamedTuple):
    """The commands of a file, in the order in which they run."""

    source: Source
    """The text that the pieces of the steps refer to."""
    steps: tuple[Call | OtherLine, ...]
    unread_spans: tuple[Span, ...] = ()
    """The places of the tasks of a playbook that do something without a command, and of a text that is too
    long to follow."""


def read_commands(source: Source, *, any_script: bool = False) -> Commands | None:
    """Returns the commands of a text; None if it runs none of the cluster's programs. With `any_script`,
    the commands of a shell script are returned in any case."""
    is_wanted_script = any_script and is_script(source)
    kind, blocks = container_kind(source), None
    unread: list[Span] = []
    if kind == "document":
        source, blocks = join_steps(*document.commands(source))
    elif kind == "playbook":
        steps, unread = playbook.commands(source)
        source, blocks = join_steps(source, steps)
    # `blocks` is empty for a document or playbook without commands, and None for any other text.
    if blocks == [] or not (
        kind or is_wanted_script or re.search(_OTHER_CLUSTER_COMMAND, source.data)
    ):
        return None
    flow = follow_script(source, blocks or ())
    all_steps = flow.finish()
    # The budget limits the work of following a script. If it is used up, the rest was not read.
    if flow.budget <= 0:
        unread.append(source.file.span(0, 0))

    def is_followed(call: Call) -> bool:
        """Returns whether a call is of a shell or a function whose commands are already in the list."""
        name, arguments, _ = call.program
        if name == SHELL:
            return bool(arguments or call.input)
        return name in flow.functions and name not in ("crm", "pcs")

    kept = [step for step in all_steps if isinstance(step, OtherLine) or not is_followed(step)]
    names = {step.kind if isinstance(step, OtherLine) else step.program.name for step in kept}
    # Commands in a line with a shell error are left out, as they would not do what they seem to do. `plan`
    # reports them as rejected.
    faults = () if blocks else script_faults.faults(source, flow, all_steps)
    lines = {id(fault.calls): fault.calls for fault in faults}
    damaged = {id(call) for calls in lines.values() for call in calls}
    kept = [step for step in kept if id(step) not in damaged]
    wanted = is_wanted_script or names & _CLUSTER_PROGRAMS
    return Commands(flow.source, tuple(kept), tuple(unread)) if wanted else None
