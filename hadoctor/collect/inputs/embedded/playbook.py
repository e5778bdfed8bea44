"""Reads the tasks of an Ansible playbook or role, and Salt's `cmd.run` states, as one script, and returns
the configurations in the file."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Hashable, Iterator

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.ansible_modules import (
    MODULE_FORMS,
)
from hadoctor.collect.inputs.embedded.ansible_role import with_role_commands
from hadoctor.collect.inputs.embedded.ansible_tasks import (
    COMMAND_MODULES,
    MAX_SCRIPT_BYTES,
    Task,
    changing_tasks,
    equivalent_commands,
    file_tasks,
    keys_of,
    nested_tasks,
    yaml_roots,
)
from hadoctor.collect.inputs.embedded.ansible_variables import variables_of
from hadoctor.collect.inputs.embedded.salt_states import in_state_file
from hadoctor.collect.inputs.embedded.script import ScriptStep, join_steps, parts_of_steps
from hadoctor.collect.inputs.embedded.script_parts import ALWAYS, PartCollector, TaskContext
from hadoctor.collect.inputs.embedded.script_text import follow_script
from hadoctor.collect.inputs.embedded.shell_flow import Call, ShellFlow
from hadoctor.collect.inputs.embedded.wrappers import SHELL
from hadoctor.collect.inputs.embedded.yaml_values import parts_in_values
from hadoctor.facts.script_commands import CommandList, Guard, Guards
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import (
    JoinedSource,
    moved_piece,
    original_span,
)
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX, SuppressionComment
from hadoctor.syntax.yaml import (
    Node,
    Scalar,
    YamlSequence,
    children_of,
    items_at,
    node_at,
    text_at,
)

UNREAD_MODULES = frozenset(
    "roles include include_tasks include_role import_tasks import_role import_playbook script action"
    " local_action".split()
)
_CLUSTER_MODULE_PREFIXES = ("pcs", "pacemaker", "crm", "cib")
_MAY_FAIL = ("failed_when", "ignore_errors")
_MAY_RUN_APART = (*_MAY_FAIL, "rescue", "delegate_to", "tags", "vars")
"""With these keys, a task may fail harmlessly, or run at another time or place than its neighbours."""
_LOOKUPS = ("lookup", "query", "q")


def parts(source: Source) -> list[EmbeddedPart]:
    """Returns the configurations in the tasks, in the variables of `ha_cluster`, and in strings."""
    roots = yaml_roots(source)
    tasks = file_tasks(roots)
    found = _script_parts(source, roots, tasks)
    if not source.name.endswith(".sls"):
        found += parts_in_values(source, roots, {task.at: task for task in tasks})
    # The `hadoctor:` comments are collected for the whole file, so only the first part has them.
    comments = list(comments_above_tasks(source, roots))
    for file in variables_of(source).files.values():
        if SUPPRESSION_PREFIX in file.data and file.name != source.name:
            comments += comments_above_tasks(file, yaml_roots(file))
    return [part._replace(suppression_comments=tuple(comments)) for part in found[:1]] + found[1:]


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
    keys = {key for root in roots for task, _ in nested_tasks(root) for key in keys_of(task)}
    if any(
        key in UNREAD_MODULES or key.startswith(_CLUSTER_MODULE_PREFIXES)
        for key in keys - {"pcs_auth", *MODULE_FORMS}
    ):
        return False
    flow, tasks = _follow(source, file_tasks(roots))
    collector = PartCollector(
        flow, [TaskContext(task.conditions) for task in tasks], is_notes=False
    )
    for step in flow.finish():
        if isinstance(step, Call) and _runs_unknown_commands(step):
            return False
        collector.add(step)
    return CommandList(collector.commands).creates_one_set_of_resources


def _runs_unknown_commands(call: Call) -> bool:
    """Returns whether a call may change the cluster in a way that the list of pcs commands lacks."""
    name, arguments, _ = call.program
    return (
        name in ("", "crm", "cibadmin")
        or (name == SHELL and not arguments)
        or call.text_with_prompt.text.startswith("{{")
        or any(word.endswith((".sh", ".py")) for word in (name, *(item.text for item in arguments)))
    )


def flow_with_runs(source: Source) -> tuple[ShellFlow, list[Hashable]]:
    """Returns the calls of a playbook, and the `TaskContext.run` for each of their block numbers."""
    roots = yaml_roots(source)
    flow, tasks = _follow(source, file_tasks(roots))
    runs = _runs(roots, tasks)
    return flow, [runs.get(task.at) for task in tasks]


def _follow(source: Source, tasks: list[Task]) -> tuple[ShellFlow, list[Task]]:
    """Returns the calls of the tasks, and the task for each of their block numbers."""
    found = [
        item
        for item in equivalent_commands(tasks, MAX_SCRIPT_BYTES, fills_variables=True) or ()
        if item.text.strip()
    ]
    script = join_steps(source, ((command.pieces, False) for command in found))
    return follow_script(*script), [command.task for command in found]


def _runs(roots: list[Node], tasks: list[Task]) -> dict[Span, Hashable]:
    """Returns equal values for the tasks that run together: they have the same conditions, and nothing
    between them can change the value of those, or change the cluster in an unknown way."""
    by_place = {task.at: task for task in tasks if task.module in COMMAND_MODULES}
    unknown = {at for root in roots for at in changing_tasks(root)} - by_place.keys()
    runs: dict[Span, Hashable] = {}
    registered: Counter[str] = Counter()
    breaks = 0
    for node, keys in (pair for root in roots for pair in nested_tasks(root)):
        breaks += node.at in unknown or not keys_of(node).isdisjoint(("hosts", "set_fact", "setup"))
        if (task := by_place.get(node.at)) and _is_predictable(task, keys):
            words = (word for guard in task.conditions for word in re.findall(r"\w+", guard.text))
            runs[task.at] = (
                breaks,
                frozenset(task.conditions),
                sum(registered[word] for word in words),
            )
        registered[text_at(node, "register")] += 1
    return runs


def _is_predictable(task: Task, keys: set[str]) -> bool:
    """Returns whether only the variables in its conditions decide if a task has to succeed."""
    has_loop = any(key == "loop" or key.startswith("with_") for key in keys)
    return (
        keys.isdisjoint(_MAY_RUN_APART)
        and not any(map(task.has_parameter, ("creates", "removes", "chdir")))
        and not (has_loop and task.conditions)
        and all(
            guard.variables and guard.variables.isdisjoint(_LOOKUPS) for guard in task.conditions
        )
    )


def _hosts_by_task(roots: list[Node]) -> dict[Span, Guards]:
    """Returns the hosts of each task's play as a guard, as other hosts may be another cluster."""
    return {
        task.at: (Guard(hosts.at.text, frozenset({"hosts"})),)
        for root in roots
        for play in items_at(root)
        if (hosts := node_at(play, "hosts"))
        for task, _ in nested_tasks(YamlSequence(play.at, (play,)))
    }


def _script_parts(source: Source, roots: list[Node], tasks: list[Task]) -> list[EmbeddedPart]:
    """Returns the configurations that the tasks build, together with the related tasks of their role."""
    if (own := equivalent_commands(tasks, MAX_SCRIPT_BYTES, fills_variables=True)) is None:
        raise TooLargeError(
            f"too large: its tasks have more than {MAX_SCRIPT_BYTES:,} bytes of commands"
        )
    if not any(re.search(r"(?i)pcs|crm|totem", command.text) for command in own):
        return []
    found = [command for command in with_role_commands(source, own) if command.text.strip()]
    files = dict.fromkeys(task.at.source for *_, task in found if task.at.source is not source)
    joined = JoinedSource(source, files)
    runs, hosts = _runs(roots, tasks), _hosts_by_task(roots)
    steps, contexts = [], []
    for pieces, _, task in found:
        # A module, or a task that may fail, may define again what already exists.
        is_optional = (
            task.conditions or task.module in MODULE_FORMS or any(map(task.keys.get, _MAY_FAIL))
        )
        guards = (*hosts.get(task.at, ()), *task.conditions)
        contexts.append(TaskContext(guards, runs.get(task.at) if is_optional else ALWAYS))
        if offset := joined.offsets.get(task.at.source):
            # The comments for hadoctor in another file apply when that file is checked.
            pieces = [
                moved_piece(piece, piece.text.replace("hadoctor:", "hadoctor "), offset)
                for piece in pieces
            ]
        steps.append((pieces, False))

    conditions = {task.at: task.conditions for *_, task in found}
    return [
        part._replace(alternatives=conditions)
        for part in parts_of_steps(joined if files else source, steps, contexts)
        if not files or _has_text_of(part.source, source)
    ]


def _has_text_of(text: Source, file: Source) -> bool:
    return any(original_span(text.span(start, start)).source is file for start in text.line_starts)


def comments_above_tasks(source: Source, roots: list[Node]) -> Iterator[SuppressionComment]:
    """Yields the `hadoctor:` comments. Each applies to the task, block or item that begins below it."""
    if SUPPRESSION_PREFIX not in source.data:
        return
    last_line_by_first: dict[int, int] = {}
    lines_inside_values: set[int] = set()
    todo = [child for root in roots for child in children_of(root)]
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
        todo += children_of(node)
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
