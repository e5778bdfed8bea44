"""Reads the tasks of an Ansible playbook or role, and Salt's `cmd.run` states, as one script, and returns
the configurations in the file."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from collections.abc import Iterator
from itertools import groupby

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.ansible_modules import (
    MODULE_FORMS,
)
from hadoctor.collect.inputs.embedded.ansible_role import with_role_commands
from hadoctor.collect.inputs.embedded.ansible_tasks import (
    COMMAND_MODULES,
    Task,
    changing_tasks,
    equivalent_commands,
    file_tasks,
    yaml_roots,
)
from hadoctor.collect.inputs.embedded.salt_states import in_state_file
from hadoctor.collect.inputs.embedded.script import ScriptStep, parts_of_steps
from hadoctor.collect.inputs.embedded.yaml_values import parts_in_values
from hadoctor.facts.script_commands import Guard, exclude_each_other
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import (
    JoinedSource,
    Piece,
    original_span,
)
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX, SuppressionComment
from hadoctor.syntax.yaml import (
    Node,
    Scalar,
    YamlMapping,
    YamlSequence,
    items_at,
    node_at,
)

MAX_SCRIPT_BYTES = 4 * 1024 * 1024
"""The maximum size of the joined script. Loops and YAML aliases can multiply a text."""
_REMOVES = re.compile(
    r"\b(?:pcs|crm)\b[^\n]{0,200}?\s(?:delete|remove|erase|destroy|unclone|ungroup)\b"
)
_CREATION = re.compile(r"\b(?:resource|stonith) create +((?:\{\{[^{}]*\}\}|\S)+)")
_UNKNOWN_TASK = re.compile(
    r"\b(?:roles|include|(?:include|import)_(?:tasks|role|playbook)|script|(?:local_)?action"
    r"|(?!pcs_auth)(?:pcs|pacemaker|crm|cib)\w*):"
)
"""The key of a task that may change the cluster in a way that is not read."""
_UNKNOWN_COMMAND = re.compile(r"\A\s*\{\{|\.(?:sh|py)\b|\b(?:crm|cibadmin|bash|sh) ")
_MAY_SKIP = re.compile(
    r"\b(?:ignore_errors|failed_when|rescue|creates|removes|delegate_to|tags|chdir|set_fact)[:=]"
)


def parts(source: Source) -> list[EmbeddedPart]:
    """Returns the configurations in the tasks, in the variables of `ha_cluster`, and in strings."""
    roots = yaml_roots(source)
    tasks = file_tasks(roots)
    found = _with_hosts(_script_parts(source, tasks), _plays(roots))
    if not source.name.endswith(".sls"):
        found += parts_in_values(source, roots, {task.at: task for task in tasks})
    # The `hadoctor:` comments are collected for the whole file, so only the first part has them.
    return [
        part._replace(suppression_comments=tuple(_suppression_comments(source, roots)))
        for part in found[:1]
    ] + found[1:]


def commands(source: Source) -> tuple[list[ScriptStep], list[Span]]:
    """Returns the commands of the tasks as they are written, and the places of the other tasks that may
    change something. A module is among those, as what it does depends on the state of the cluster."""
    roots = yaml_roots(source)
    tasks = [task for task in file_tasks(roots) if task.module in COMMAND_MODULES]
    if (found := equivalent_commands(tasks, MAX_SCRIPT_BYTES)) is None:
        return [], [tasks[0].at]
    known = {task.at for task in tasks}
    others = [at for root in roots for at in changing_tasks(root) if at not in known]
    return [(pieces, bool(task.conditions)) for pieces, _, task in found], others


def is_self_contained(source: Source) -> bool:
    """Returns whether a playbook is like a script: its tasks can all run together, and nothing that it
    includes or calls may add to the cluster."""
    is_part_of_role = re.search(r"/tasks/(?!main\.ya?ml$)", os.path.abspath(source.name))
    if is_part_of_role or source.name.endswith(".sls"):
        return False
    roots = yaml_roots(source)
    tasks = file_tasks(roots)
    found = equivalent_commands(tasks, MAX_SCRIPT_BYTES) or []
    own = [command for command in found if re.search(r"\bpcs ", command.text)]
    known = {task.at for task in tasks if task.module in (*COMMAND_MODULES, *MODULE_FORMS)}
    others = (at.text for root in roots for at in changing_tasks(root) if at not in known)
    if any(map(_UNKNOWN_TASK.search, others)):
        return False
    if any(_UNKNOWN_COMMAND.search(command.text) for command in found):
        return False
    creations = {command.text: command.task for command in own if _CREATION.search(command.text)}
    ids = [name for text in creations for name in _CREATION.findall(text)]
    return (
        bool(ids)
        and len(ids) == len(set(ids))
        and not exclude_each_other(task.conditions for task in creations.values())
    )


def uninterrupted_scripts(source: Source) -> Iterator[list[ScriptStep]]:
    """Yields each run of commands within one play that no other task interrupts; none if the playbook may
    skip a task or ignore its failure in another way than by `when`."""
    if _MAY_SKIP.search(source.text):
        return
    steps, others = commands(source)
    breaks = sorted(at.start for at in (*others, *_plays(yaml_roots(source))))
    for _, run in groupby(steps, key=lambda step: bisect_right(breaks, step[0][0].start)):
        yield list(run)


def _plays(roots: list[Node]) -> dict[Span, Guard]:
    return {
        play.at: Guard(hosts.at.text, frozenset({"hosts"}))
        for root in roots
        for play in items_at(root)
        if (hosts := node_at(play, "hosts"))
    }


def _with_hosts(found: list[EmbeddedPart], plays: dict[Span, Guard]) -> list[EmbeddedPart]:
    """Adds the hosts of its play to the guards of each command, as other hosts may be another cluster."""
    if len(plays) < 2 or not found:
        return found

    def hosts_at(at: Span) -> Iterator[Guard]:
        for play, guard in plays.items():
            if play.source is at.source and play.start <= at.start < play.end:
                yield guard

    listed = tuple(
        command._replace(guards=(*hosts_at(command.at), *command.guards))
        for command in found[0].commands
    )
    return [part._replace(commands=listed) if part.commands else part for part in found]


def _script_parts(source: Source, tasks: list[Task]) -> list[EmbeddedPart]:
    """Returns the configurations that the tasks build, together with the related tasks of their role."""
    if (own := equivalent_commands(tasks, MAX_SCRIPT_BYTES)) is None:
        raise TooLargeError(
            f"too large: its tasks have more than {MAX_SCRIPT_BYTES:,} bytes of commands"
        )
    if not any(re.search(r"(?i)pcs|crm|totem", command.text) for command in own):
        return []
    found = with_role_commands(source, own)
    files = dict.fromkeys(task.at.source for *_, task in found if task.at.source is not source)
    joined = JoinedSource(source, files)
    steps = []
    for pieces, text, task in found:
        # A task that deletes is usually a clean-up, which runs before the others or instead of them. So it
        # is marked as optional, and does not delete what the others define. A module, or a task that may
        # fail, may define again what already exists.
        optional = (
            task.conditions
            or task.module in MODULE_FORMS
            or _REMOVES.search(text)
            or not task.keys.entries.keys().isdisjoint(("failed_when", "ignore_errors"))
        )
        if offset := joined.offsets.get(task.at.source):
            # The comments for hadoctor in another file apply when that file is checked.
            pieces = [
                Piece(words.replace("hadoctor:", "hadoctor "), start + offset, end + offset)
                for words, start, end in pieces
            ]
        steps.append((pieces, bool(optional)))

    conditions = {task.at: task.conditions for *_, task in found}
    return [
        part._replace(alternatives=conditions)
        for part in parts_of_steps(joined if files else source, steps)
        if not files or _has_text_of(part.source, source)
    ]


def _has_text_of(text: Source, file: Source) -> bool:
    return any(original_span(text.span(start, start)).source is file for start in text.line_starts)


def _suppression_comments(source: Source, roots: list[Node]) -> Iterator[SuppressionComment]:
    """Yields the `hadoctor:` comments. Each applies to the task, block or item that begins below it."""
    if SUPPRESSION_PREFIX not in source.data:
        return
    last_line_by_first: dict[int, int] = {}
    lines_inside_values: set[int] = set()
    todo = [child for root in roots for child in _children(root)]
    while todo:
        node = todo.pop()
        place = in_state_file(node.at)
        last = source.line_number(max(place.start, place.end - 1))
        if isinstance(node, Scalar):
            lines_inside_values.update(range(place.line + 1, last + 1))
        else:
            # A mapping or a list may end in the indentation of the next line, which does not belong to it.
            last -= not source.data[source.line_starts[last - 1] : place.end].strip()
        last_line_by_first[place.line] = max(last, last_line_by_first.get(place.line, 0))
        todo += _children(node)
    first_lines = sorted(last_line_by_first)
    for comment in re.finditer(rb"(?m)^[ \t]*(# *hadoctor:[^\r\n]*)", source.data):
        at = source.span(*comment.span(1))
        below = next(
            iter(first_lines[(number := bisect_right(first_lines, at.line)) : number + 1]), at.line
        )
        # A comment inside a multi-line value is part of a command, and `script_parts.py` finds it there.
        if at.line not in lines_inside_values:
            yield SuppressionComment(
                at.text[1:].strip(), at, below, last_line_by_first.get(below, below)
            )


def _children(node: Node) -> tuple[Node, ...]:
    if isinstance(node, YamlMapping):
        return tuple(value for _, value in node.entries.values())
    return node.items if isinstance(node, YamlSequence) else ()
