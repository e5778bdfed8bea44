"""Reads a script or a playbook as the whole configuration that it builds."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.embedded.ansible_tasks import keys_of, nested_tasks, yaml_roots
from hadoctor.collect.inputs.embedded.playbook import UNREAD_MODULES
from hadoctor.collect.inputs.embedded.shell_flow import Call
from hadoctor.facts.script_commands import CommandList, ScriptCommand
from hadoctor.facts.subject import Subject
from hadoctor.scheduler.plan.pacemaker.commands import read_commands
from hadoctor.scheduler.plan.pacemaker.harmless_commands import is_harmless
from hadoctor.scheduler.plan.runs import Run, RunKind, UnknownRunError
from hadoctor.scheduler.plan.runs.unknown_values import with_sample_values
from hadoctor.source import Source
from hadoctor.syntax.yaml import items_at

_UNREAD_PROGRAMS = ("cibadmin", "crm_attribute", "crm_resource", "source", ".")
_SETS_A_STATE = re.compile(
    r"(?:pcs|crm) (?:-\S+ )*(?:(?:node|cluster) (?:(?:un)?(?:standby|maintenance)|online|ready)"
    r"|resource (?:ban|move\S*|migrate))(?: |$)"
    r"|crm (?:-\S+ )*resource (?:start|stop|(?:un)?manage|maintenance|param|meta) "
)
"""The commands that change the CIB, but that the model of a configuration leaves out."""
_ABOUT_THE_CLUSTER = re.compile(
    r"\b(?:rc|std(?:out|err)\w*|changed|failed|succeeded|pcs|crm\w*|cibadmin|\w*hostname|uname)\b|\$\?",
    re.IGNORECASE,
)
"""The signs of a condition that only makes a command repeatable, or chooses the node that runs it."""
_UNREAD = "this may change the configuration, but is not read as a part of it"


def is_runnable(subject: Subject) -> bool:
    """Returns whether a configuration comes from a script or a playbook."""
    return bool(subject.source and container_kind(subject.source.file) in ("script", "playbook"))


def read_script(subject: Subject) -> Run:
    """Raises UnknownRunError."""
    assert subject.source is not None
    file = subject.source.file
    is_playbook = container_kind(file) == "playbook"
    if is_playbook:
        _refuse_includes(file)
    _refuse_unread_commands(file)
    _refuse_conditions(subject.commands)
    filled, unknown = with_sample_values(subject)
    return Run(RunKind.PLAYBOOK if is_playbook else RunKind.SCRIPT, filled, (file,), unknown)


def _refuse_conditions(commands: Sequence[ScriptCommand]) -> None:
    for command in commands:
        for guard in command.guards:
            tests_variable = guard.variables - {"hosts"} and not _ABOUT_THE_CLUSTER.search(
                guard.text
            )
            if tests_variable and CommandList([command]).configures:
                why = "a condition decides whether this command runs, and it is not evaluated"
                raise UnknownRunError(why, command.at)


def _refuse_includes(playbook: Source) -> None:
    for root in yaml_roots(playbook):
        for task in (*items_at(root), *(task for task, _ in nested_tasks(root))):
            if not UNREAD_MODULES.isdisjoint(keys_of(task)):
                raise UnknownRunError(_UNREAD, task.at)


def _refuse_unread_commands(file: Source) -> None:
    if (commands := read_commands(file)) is None:
        return
    for call in commands.steps:
        if isinstance(call, Call) and not is_harmless(call):
            name, written = call.program.name, call.text_with_prompt
            words = " ".join((name, *(word.text for word in call.program.arguments)))
            is_unread = name in _UNREAD_PROGRAMS or name.endswith((".sh", ".py"))
            if is_unread or _SETS_A_STATE.match(words):
                raise UnknownRunError(_UNREAD, commands.source.span(written.start, written.end))
