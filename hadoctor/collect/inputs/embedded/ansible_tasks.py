"""Finds the tasks of Ansible and the `cmd.run` states of Salt, and turns each into the equivalent shell
command."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.embedded.ansible_definitions import content_of
from hadoctor.collect.inputs.embedded.ansible_modules import MODULE_FORMS, module_command
from hadoctor.collect.inputs.embedded.ansible_variables import variables_of
from hadoctor.collect.inputs.embedded.command_forms import shell_quoted
from hadoctor.collect.inputs.embedded.guards import ansible_guards
from hadoctor.collect.inputs.embedded.salt_states import in_state_file, parse_states, state_commands
from hadoctor.facts.script_commands import Guard, Guards, separate_step
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import (
    Change,
    DerivedSource,
    Piece,
    added_piece,
    joined_text,
    replace_ranges,
)
from hadoctor.syntax.yaml import (
    Node,
    Scalar,
    YamlError,
    YamlMapping,
    YamlSequence,
    items_at,
    node_at,
    parse_documents,
    text_at,
)

MAX_SCRIPT_BYTES = 4 * 1024 * 1024
"""The maximum size of the commands of a file. Loops and YAML aliases can multiply a text."""
_MIN_COMMAND_SIZE = 100
"""Each item of a loop counts at least this much towards that size, which limits the time."""

_BUILT_IN = re.compile(r"\Aansible\.(?:builtin|legacy)\.")
_COLLECTION = re.compile(r"\A(?:community\.general\.(?=pacemaker_)|\w+\.\w+\.(?=pcs_))")
COMMAND_MODULES = ("command", "shell", "raw")
_INCLUDE_MODULES = ("include_tasks", "import_tasks", "include")
_UNCONDITIONAL_SECTIONS = ("pre_tasks", "tasks", "post_tasks", "block", "always")
_CONDITIONAL_SECTIONS = ("rescue", "handlers")
_READ_ONLY_MODULES = ("assert", "debug", "fail", "pause", "set_fact", "setup", "stat", "wait_for")
_LOOP_KEYS = ("loop", "with_items", "with_list")
_MAY_BE_FOR_CLUSTER = re.compile(r"(?i)pcs|crm|totem|(?:command|shell|cmd): *[\"'>|-]*\s*\{\{")
"""Matches a task that names a cluster program, or whose program is a variable."""
JINJA_TAG = r"\{\{.{0,500}?\}\}|\{%.{0,500}?%\}"
"""A tag of Jinja."""
_WORD = re.compile(rf"""(?s)(?:{JINJA_TAG}|"(?:\\.|[^"\\])*"|'[^']*'|\\\S|[^\s\\])+""")
_UNQUOTED = re.compile(
    rf"""(?s){JINJA_TAG}|\$?\{{\w*\}}?|"(?:\\.|[^"\\])*"|'[^']*'|\\.|((?:(?!\$\{{)[^'"\\{{])+)"""
)
"""The parts of a word. Group 1 matches only those outside quotes, tags and variables."""
_LONE_BACKSLASH = re.compile(rf"{_WORD.pattern}|(?<= )(\\ +)(\n?)")
"""Skips words, so that group 1 matches only a backslash between blanks. Group 2 is the line end after
it."""
_ANSIBLE_ARGUMENT = re.compile(
    r"(?:chdir|creates|removes|executable|warn|stdin\w*|strip_empty_ends)="
)
_LOOP_ITEM = re.compile(
    r"""\{\{ *item((?:\.\w+)*) *(?:\| *d(?:efault)?\((?:omit|['"]([^'"]*)['"])\)() *)?\}\}"""
)
"""Group 1 is the path in the item, and group 2 the default. Group 3 matches if there is a default."""


class Task(NamedTuple):
    """A task or a Salt state that runs a command, calls a module for pcs, or includes a file."""

    at: Span
    module: str
    value: Node
    """The value of the key that names the module."""
    keys: YamlMapping
    conditions: Guards = ()
    """The conditions under which it runs, from the outside in."""

    def parameter(self, name: str) -> Node | None:
        return node_at(self.value, name) or node_at(self.keys, f"args.{name}")

    @property
    def parameters(self) -> YamlMapping:
        """Returns the parameters of a module, also those that are written as `name=value`."""
        entries: dict[str, tuple[Scalar, Node]] = {}
        for arguments in (self.keys.get("args"), self.value):
            if isinstance(arguments, YamlMapping):
                entries |= arguments.entries
            elif isinstance(arguments, Scalar):
                entries |= _key_value_pairs(arguments)
        return YamlMapping(self.value.at, entries)

    def has_parameter(self, name: str) -> bool:
        """Returns whether it has a parameter, also as a word of a free-form command."""
        words = text_at(self.value).split()
        return bool(self.parameter(name)) or any(word.startswith(f"{name}=") for word in words)

    @property
    def items(self) -> Sequence[Node | None]:
        """Returns the items of its loop; a single None if it has no loop over a literal list."""
        loop = next(filter(None, map(self.keys.get, _LOOP_KEYS)), None)
        return loop.items if isinstance(loop, YamlSequence) else (None,)

    @property
    def has_plain_loop(self) -> bool:
        """Returns whether `item` goes through a literal list, in which no item is only a variable."""
        is_variable = (text_at(item).startswith("{{") for item in self.items)
        is_renamed = node_at(self.keys, "loop_control.loop_var")
        return None not in self.items and not is_renamed and not any(is_variable)


class TaskCommand(NamedTuple):
    """The shell command that is equivalent to a task; empty for an include."""

    pieces: list[Piece]
    text: str
    task: Task


def parse_file(source: Source) -> list[Node]:
    """Returns the roots of a playbook or a state file. Raises YamlError."""
    return parse_states(source) if source.name.endswith(".sls") else parse_documents(source)


def yaml_roots(source: Source) -> list[Node]:
    try:
        return parse_file(source)
    except YamlError:
        return []


def equivalent_commands(
    tasks: Iterable[Task], limit: int, *, fills_variables: bool = False
) -> list[TaskCommand] | None:
    """Returns the shell commands that are equivalent to the tasks; None if they are too long."""
    commands, size = [], 0
    for task in tasks:
        seen = set()
        rounds = _filled_rounds(task) if fills_variables else [(task, 0)]
        for pieces, copy in (
            (found, copy) for one, copy in rounds for found in _task_commands(one)
        ):
            text = joined_text(pieces)
            size += max(len(text), _MIN_COMMAND_SIZE)
            if size > limit:
                return None
            if (text, copy) not in seen and (pieces or task.module in _INCLUDE_MODULES):
                commands.append(TaskCommand(pieces, text, task))
            seen.add((text, copy))
    return commands


def changing_tasks(node: Node | None) -> Iterator[Span]:
    """Yields the places of the tasks and states that may change something."""
    # A mapping is a Salt file, and a sequence is a list of plays or tasks.
    if isinstance(node, YamlMapping):
        yield from (in_state_file(state.at) for _, state in node.entries.values())
    for task, _ in nested_tasks(node):
        keys = keys_of(task)
        # A play or a block changes nothing itself, unless it has roles.
        if "roles" in keys or keys.isdisjoint(
            (*_UNCONDITIONAL_SECTIONS, "hosts", *_READ_ONLY_MODULES)
        ):
            yield task.at


def nested_tasks(node: Node | None, outer: Iterable[str] = ()) -> Iterator[tuple[Node, set[str]]]:
    """Yields all plays, blocks and tasks in a list, each with its keys and those that it inherits."""
    if not isinstance(node, YamlSequence):
        return
    for task in node.items:
        keys = keys_of(task)
        # The variables of a play are the same for all its tasks.
        keys = keys - {"vars"} if "hosts" in keys else keys.union(outer)
        yield task, keys
        for section in (*_UNCONDITIONAL_SECTIONS, *_CONDITIONAL_SECTIONS):
            yield from nested_tasks(node_at(task, section), keys)


def keys_of(task: Node) -> set[str]:
    """Returns the keys of a task, with its module's short name."""
    keys = task.entries if isinstance(task, YamlMapping) else {}
    return {key.rpartition(".")[2] for key in keys}


def file_tasks(roots: list[Node]) -> list[Task]:
    # The renderings of a state file have most of their commands in common.
    renderings = [
        {(task.at.start, text_at(task.value, "cmd")): task for task in _salt_tasks(root)}
        for root in roots
    ]
    states = {
        key: task
        if all(key in other for other in renderings)
        else task._replace(conditions=(separate_step(task.at),))
        for rendering in renderings
        for key, task in rendering.items()
    }
    tasks = [task for root in roots for task in _tasks(root, ())]
    return tasks + sorted(states.values(), key=lambda task: task.at.start)


def _tasks(node: Node | None, outer: Guards) -> Iterator[Task]:
    """Yields the tasks in a list of plays or tasks, in the order in which they run. `outer` has the
    conditions of the list."""
    if not isinstance(node, YamlSequence):
        return
    for task in node.items:
        if not isinstance(task, YamlMapping):
            continue
        terms = map(text_at, items_at(task, "when"))
        conditions = (*outer, *(guard for term in terms for guard in ansible_guards(term)))
        if "never" in map(text_at, items_at(task, "tags")):
            conditions += (separate_step(task.at),)
        for key in _UNCONDITIONAL_SECTIONS:
            yield from _tasks(task.get(key), conditions)
        for step in (step for key in _CONDITIONAL_SECTIONS for step in items_at(task, key)):
            yield from _tasks(YamlSequence(step.at, (step,)), (*conditions, separate_step(step.at)))
        for key, (_, value) in task.entries.items():
            module = _COLLECTION.sub("", _BUILT_IN.sub("", key))
            if module in (*COMMAND_MODULES, *_INCLUDE_MODULES, *MODULE_FORMS):
                yield Task(task.at, module, value, task, conditions)


def _salt_tasks(root: Node) -> Iterator[Task]:
    """Yields the `cmd.run` states of a Salt file as tasks. Each may be skipped."""
    if not isinstance(root, YamlMapping):
        return
    for name, state in root.entries.values():
        at = in_state_file(state.at)
        # `unless` only makes a state repeatable, but `onlyif` may choose between states.
        guard = separate_step(at) if "onlyif" in at.text else Guard("unless", frozenset({"state"}))
        for command in state_commands(name, state):
            arguments = YamlMapping(state.at, {"cmd": (name, command)})
            yield Task(at, "shell", arguments, arguments, (guard,))


def _filled_rounds(task: Task) -> Iterator[tuple[Task, int]]:
    """Yields a task with the known values of its variables, once for each item of its loop. Each comes
    with the number of earlier items that are equal to its own."""
    is_for_cluster = task.module in MODULE_FORMS or _MAY_BE_FOR_CLUSTER.search(task.at.text)
    if task.module in _INCLUDE_MODULES or not is_for_cluster or "{{" not in task.at.text:
        yield task, 0
        return
    variables = variables_of(task.at.source)
    if variables.may_skip(task.keys, task.conditions):
        yield task, 0
        return
    # Ansible splits `name=value` before it fills in the variables.
    value = task.parameters if task.module in MODULE_FORMS else task.value
    kept = {key: entry for key, entry in task.keys.entries.items() if key == "args"}
    if task.has_plain_loop:
        kept |= {key: entry for key, entry in task.keys.entries.items() if key in _LOOP_KEYS}
    rounds = [{}] if task.has_plain_loop else variables.rounds(task.keys, task.conditions)
    copies: Counter[Hashable] = Counter()
    for bindings in rounds:
        item = tuple(map(content_of, filter(None, bindings.values())))
        keys = {name: (key, variables.filled(node, bindings)) for name, (key, node) in kept.items()}
        filled = variables.filled(value, bindings)
        yield task._replace(value=filled, keys=YamlMapping(task.keys.at, keys)), copies[item]
        copies[item] += 1


def _task_commands(task: Task) -> Iterator[list[Piece]]:
    """Yields the shell command that is equivalent to a task, once for each item of its loop."""
    if task.module in _INCLUDE_MODULES:
        yield []
        return
    translate = _module_command if task.module in MODULE_FORMS else _shell_command
    for item in task.items:
        pieces = translate(task, item)
        if (rendered := task.value.at.source) is not task.at.source:
            pieces = [
                Piece(words, *in_state_file(rendered.span(start, end))[1:])
                for words, start, end in pieces
            ]
        yield pieces


def _shell_command(task: Task, item: Node | None) -> list[Piece]:
    command = task.parameter("cmd") or task.parameter("argv") or task.value
    texts = [with_loop_item(word, item) for word in items_at(command) if isinstance(word, Scalar)]
    if isinstance(command, YamlSequence):
        words = ((*shell_quoted(text), added_piece(" ", text[-1].end)) for text in texts if text)
        pieces = [piece for word in words for piece in word]
    elif pieces := texts[0] if texts else []:
        # Ansible splits a free-form command first, in search of its own arguments.
        pieces = _without_lone_backslashes(pieces) if command is task.value else pieces
        pieces = _free_form(pieces, shell=task.module != "command")
    stdin = task.parameter("stdin")
    if isinstance(stdin, Scalar) and (text := with_loop_item(stdin, item)) and reads_crm_text(task):
        line = joined_text(pieces)
        pieces = replace_ranges(pieces, [(len(line.rstrip()), len(line), " <<'EOF'\n")])
        line_end = "" if joined_text(text).endswith("\n") else "\n"
        pieces += *text, added_piece(f"{line_end}EOF", text[-1].end)
    return pieces


def reads_crm_text(task: Task) -> object:
    """Returns whether a task is a single call of the crm shell, which then gets its standard input."""
    command = task.parameter("cmd") or task.parameter("argv") or task.value
    return re.fullmatch(r"(?:\S*/)?crm\b[^\n;&|<]*\s*", " ".join(map(text_at, items_at(command))))


def _module_command(task: Task, item: Node | None) -> list[Piece]:
    parameters = task.parameters
    if task.module.startswith("pcs_"):
        line = module_command(task.module, parameters, lambda text: with_loop_item(text, item))
        return _free_form(line, shell=False, has_arguments=False)
    return module_command(
        task.module, parameters, lambda word: shell_quoted(with_loop_item(word, item))
    )


def _key_value_pairs(arguments: Scalar) -> dict[str, tuple[Scalar, Node]]:
    """Returns the parameters of a module that are written as `name=value`."""
    text, pairs = DerivedSource(arguments.at.source, arguments.pieces), {}
    for word in _WORD.finditer(text.text):
        if pair := re.fullmatch(r"""(?s)(\w+)=(["']?)(.+)\2""", word[0]):
            at = text.in_base(word.start() + pair.start(3), word.start() + pair.end(3))
            value = pair[3].replace(f"\\{pair[2]}", pair[2]) if pair[2] else pair[3]
            pairs[pair[1]] = arguments, Scalar(at, value, "")
    return dict(pairs)


def with_loop_item(scalar: Scalar, item: Node | None) -> list[Piece]:
    """Returns a text with `{{ item }}` replaced by the item of a loop."""
    pieces = scalar.pieces
    if not item:
        return pieces
    changes: list[Change] = []
    size = 0
    for use in _LOOP_ITEM.finditer(joined_text(pieces)):
        if size > MAX_SCRIPT_BYTES:
            break  # `equivalent_commands` refuses a text of this size.
        if isinstance(value := node_at(item, use[1]), Scalar):
            changes.append((*use.span(), value.pieces))
            size += len(value.parsed)
        elif value is None and use[3] is not None and isinstance(item, YamlMapping):
            changes.append((*use.span(), use[2] or ""))
    return replace_ranges(pieces, changes) if changes else pieces


def _without_lone_backslashes(pieces: list[Piece]) -> list[Piece]:
    """Removes each backslash between blanks, as Ansible does. Folded YAML has such backslashes where its
    lines ended."""
    lone = (match for match in _LONE_BACKSLASH.finditer(joined_text(pieces)) if match[1])
    return replace_ranges(pieces, [(*match.span(), " " * len(match[2])) for match in lone])


def _free_form(pieces: list[Piece], *, shell: bool, has_arguments: bool = True) -> list[Piece]:
    """Returns a free-form command without the arguments that are meant for Ansible, if it may have any.
    Unless a `shell` reads it, special characters are quoted."""
    text, position = joined_text(pieces), 0
    changes: list[Change] = []
    for word in _WORD.finditer(text):
        if not shell and "\n" in text[position : word.start()]:
            changes.append((position, word.start(), " "))
        position = word.end()
        if has_arguments and _ANSIBLE_ARGUMENT.match(word[0]):
            changes.append((*word.span(), ""))
        elif not shell:
            for run in _UNQUOTED.finditer(text, *word.span()):
                if run[1] and re.search(r"^#|[;&|()$]", run[1]):
                    changes += (run.start(), run.start(), "'"), (run.end(), run.end(), "'")
    return replace_ranges(pieces, changes)
