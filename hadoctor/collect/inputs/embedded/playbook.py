"""Reads the tasks of an Ansible playbook or role, and Salt's `cmd.run` states, as one script, and returns
the configurations in the file."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from glob import escape, glob
from itertools import islice
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.document import configuration_in
from hadoctor.collect.inputs.embedded.modules import (
    MODULE_FORMS,
    ROLE_PREFIX,
    module_command,
    role_commands,
    shell_quoted,
)
from hadoctor.collect.inputs.embedded.script import ScriptStep, parts_of_steps
from hadoctor.collect.inputs.folders import head_of
from hadoctor.collect.inputs.language import CIB, PCS
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import (
    SUPPRESSION_PREFIX,
    Change,
    DerivedSource,
    JoinedSource,
    Piece,
    SuppressionComment,
    added_piece,
    joined_text,
    original_span,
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
"""The maximum size of the joined script. Loops and YAML aliases can multiply a text."""
MAX_ITEM_USES = 20
"""The maximum number of uses of a loop item that are replaced in one text."""
MAX_REPEATS = 20
"""After this many items of a loop that give no new command, it is assumed that the others give none."""

_BUILT_IN = re.compile(r"\Aansible\.(?:builtin|legacy)\.")
_COLLECTION = re.compile(r"\A(?:community\.general\.(?=pacemaker_)|\w+\.\w+\.(?=pcs_))")
COMMAND_MODULES = ("command", "shell", "raw")
_INCLUDE_MODULES = ("include_tasks", "import_tasks", "include")
_UNCONDITIONAL_SECTIONS = ("pre_tasks", "tasks", "post_tasks", "block", "always")
_CONDITIONAL_SECTIONS = ("rescue", "handlers")
_READ_ONLY_MODULES = ("assert", "debug", "fail", "pause", "set_fact", "setup", "stat", "wait_for")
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
_REMOVES = re.compile(
    r"\b(?:pcs|crm)\b[^\n]{0,200}?\s(?:delete|remove|erase|destroy|unclone|ungroup)\b"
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
    conditions: tuple[Span, ...] = ()
    """The places of the conditions under which it runs, from the outside in."""

    def parameter(self, name: str) -> Node | None:
        return node_at(self.value, name) or node_at(self.keys, f"args.{name}")

    @property
    def items(self) -> Sequence[Node | None]:
        """Returns the items of its loop; a single None if it has no loop over a literal list."""
        loop = next(filter(None, map(self.keys.get, ("loop", "with_items", "with_list"))), None)
        return loop.items if isinstance(loop, YamlSequence) else (None,)


class TaskCommand(NamedTuple):
    """The shell command that is equivalent to a task; empty for an include."""

    pieces: list[Piece]
    text: str
    task: Task


def parts(source: Source) -> list[EmbeddedPart]:
    """Returns the configurations in the tasks, in the variables of `ha_cluster`, and in strings."""
    roots = yaml_roots(source)
    tasks = file_tasks(roots)
    found = _script_parts(source, tasks)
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


def yaml_roots(source: Source) -> list[Node]:
    try:
        return parse_documents(source)
    except YamlError:
        return []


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

    # Conditional tasks may be alternatives, so contradictions with them are not reported.
    conditions = {task.at: task.conditions for *_, task in found}
    return [
        part._replace(alternatives=conditions)
        for part in parts_of_steps(joined if files else source, steps)
        if not files or _has_text_of(part.source, source)
    ]


def _has_text_of(text: Source, file: Source) -> bool:
    return any(original_span(text.span(start, start)).source is file for start in text.line_starts)


def equivalent_commands(tasks: Iterable[Task], limit: int) -> list[TaskCommand] | None:
    """Returns the shell commands that are equivalent to the tasks; None if they are too long."""
    found, size = [], 0
    for task in tasks:
        for pieces in _task_commands(task):
            if (size := size + len(text := joined_text(pieces))) > limit:
                return None
            found.append(TaskCommand(pieces, text, task))
    return found


def changing_tasks(node: Node | None) -> Iterator[Span]:
    """Yields the places of the tasks and states that may change something."""
    # A mapping is a Salt file, and a sequence is a list of plays or tasks.
    if isinstance(node, YamlMapping):
        yield from (state.at for _, state in node.entries.values())
    if not isinstance(node, YamlSequence):
        return
    for task in node.items:
        keys = (
            {key.rpartition(".")[2] for key in task.entries}
            if isinstance(task, YamlMapping)
            else {""}
        )
        # A play or a block changes nothing itself, unless it has roles. Its tasks are examined below.
        if "roles" in keys or keys.isdisjoint(
            (*_UNCONDITIONAL_SECTIONS, "hosts", *_READ_ONLY_MODULES)
        ):
            yield task.at
        if isinstance(task, YamlMapping):
            yield from (
                at
                for key in (*_UNCONDITIONAL_SECTIONS, *_CONDITIONAL_SECTIONS)
                for at in changing_tasks(task.get(key))
            )


def file_tasks(roots: list[Node]) -> list[Task]:
    return [task for root in roots for task in (*_tasks(root, ()), *_salt_tasks(root))]


def _tasks(node: Node | None, outer: tuple[Span, ...]) -> Iterator[Task]:
    """Yields the tasks in a list of plays or tasks, in the order in which they run. `outer` has the
    conditions of the list."""
    if not isinstance(node, YamlSequence):
        return
    for task in node.items:
        if not isinstance(task, YamlMapping):
            continue
        when = task.get("when") or ("never" in map(text_at, items_at(task, "tags")) and task)
        conditions = (*outer, when.at) if when else outer
        for key in _UNCONDITIONAL_SECTIONS:
            yield from _tasks(task.get(key), conditions)
        for step in (step for key in _CONDITIONAL_SECTIONS for step in items_at(task, key)):
            yield from _tasks(YamlSequence(step.at, (step,)), (*conditions, step.at))
        for key, (_, value) in task.entries.items():
            module = _COLLECTION.sub("", _BUILT_IN.sub("", key))
            if module in (*COMMAND_MODULES, *_INCLUDE_MODULES, *MODULE_FORMS):
                yield Task(task.at, module, value, task, conditions)


def _salt_tasks(root: Node) -> Iterator[Task]:
    """Yields the `cmd.run` states of a Salt file as tasks. Each may be skipped."""
    if not isinstance(root, YamlMapping):
        return
    for name, state in root.entries.values():
        if isinstance(
            options := state.get("cmd.run") if isinstance(state, YamlMapping) else None,
            YamlSequence,
        ):
            command = next(filter(None, (node_at(item, "name") for item in options.items)), name)
            arguments = YamlMapping(state.at, {"cmd": (name, command)})
            yield Task(state.at, "shell", arguments, arguments, (state.at,))


def _task_commands(task: Task) -> Iterator[list[Piece]]:
    """Yields the shell command that is equivalent to a task, once for each item of its loop."""
    if task.module in _INCLUDE_MODULES:
        yield []
        return
    seen = set()
    translate = _module_command if task.module in MODULE_FORMS else _shell_command
    for number, item in enumerate(task.items):
        pieces = translate(task, item)
        if pieces and (text := joined_text(pieces)) not in seen:
            seen.add(text)
            yield pieces
        elif number - len(seen) >= MAX_REPEATS:
            return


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
    entries: dict[str, tuple[Scalar, Node]] = {}
    for arguments in (task.keys.get("args"), task.value):
        if isinstance(arguments, YamlMapping):
            entries |= arguments.entries
        elif isinstance(arguments, Scalar):
            entries |= _key_value_pairs(arguments)
    parameters = YamlMapping(task.value.at, entries)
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
    for use in islice(_LOOP_ITEM.finditer(joined_text(pieces)), MAX_ITEM_USES):
        if isinstance(value := node_at(item, use[1]), Scalar):
            changes.append((*use.span(), value.pieces))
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


def _suppression_comments(source: Source, roots: list[Node]) -> Iterator[SuppressionComment]:
    """Yields the `hadoctor:` comments. Each applies to the task, block or item that begins below it."""
    if SUPPRESSION_PREFIX not in source.data:
        return
    last_line_by_first: dict[int, int] = {}
    lines_inside_values: set[int] = set()
    todo = [child for root in roots for child in _children(root)]
    while todo:
        node = todo.pop()
        last = source.line_number(max(node.at.start, node.at.end - 1))
        if isinstance(node, Scalar):
            lines_inside_values.update(range(node.at.line + 1, last + 1))
        else:
            # A mapping or a list may end in the indentation of the next line, which does not belong to it.
            last -= not source.data[source.line_starts[last - 1] : node.at.end].strip()
        last_line_by_first[node.at.line] = max(last, last_line_by_first.get(node.at.line, 0))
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


MAX_ROLE_FILES = 200
_MAX_FILE_SIZE = 128 * 1024
_NAME = r"(?:\{\{[^{}]*\}\}|[\w.-])+"
_DEFINED_NAME = re.compile(
    rf"(?<![\w-])(?:create|primitive|(?:mod)?group(?: add)?|--group|clone|ms|promotable)\s+({_NAME})"
    rf"(?<!\bmeta)|(?<!\S)(ip=\S+)"
)
"""What other commands may refer to, or clash with: a new id (group 1), or an address (group 2)."""
_GLOBAL_SETTING = re.compile(r"(?:\bproperty|defaults)\s(?:[^\n]*?\s)?[\w-]+=")
"""A command that sets a property or default whose name is known."""
_CONSTRAINT = re.compile(r"\b(?:constraint|configure +(?:colocation|order|location))\s")


def with_role_commands(source: Source, own: list[TaskCommand]) -> list[TaskCommand]:
    """Returns the commands of a file with the related ones from other task files, in the order in which
    they run. Those keep only the conditions that do not also apply to this file."""
    everything = list(_Role(source, own).commands())
    if all(command.task.at.source is source for command in everything):
        return everything
    # Placeholders are compared without their blanks.
    texts = [
        re.sub(JINJA_TAG, lambda tag: "".join(tag[0].split()), text)
        for _, text, _ in everything
    ]
    defined_names = {
        _base_id(found[1] or found[2]) for text in texts for found in _DEFINED_NAME.finditer(text)
    }
    mentions = [
        {*map(_base_id, re.findall(rf"ip=\S+|{_NAME}", text))} & defined_names for text in texts
    ]
    settings = [
        set(re.findall(r"[\w-]+=", text) if _GLOBAL_SETTING.search(text) else ()) for text in texts
    ]
    chosen = {number for number, (*_, task) in enumerate(everything) if task.at.source is source}
    certain = {number for number, (*_, task) in enumerate(everything) if not task.conditions}
    # A command that may not run with this file could be an alternative to it. It is kept only if it may
    # add what seems to be missing here: a constraint, or another value for a setting, as when one file
    # turns fencing off and the next turns it on.
    candidates = certain | {number for number, text in enumerate(texts) if _CONSTRAINT.search(text)}
    own_settings = {name for number in chosen for name in settings[number]}
    related = set(chosen)
    while related:
        names = {name for number in related for name in mentions[number]}
        related = {number for number in candidates - chosen if names & mentions[number]}
        chosen |= related
    return [
        command
        for number, command in enumerate(everything)
        if number in chosen
        or settings[number] & own_settings
        or (settings[number] and number in certain)
    ]


def _base_id(name: str) -> str:
    return name.removesuffix("-clone").removesuffix("-master")


class _Role:
    """The task files of the role of `source`. Outside a role, those that it includes from its folder."""

    def __init__(self, source: Source, own: list[TaskCommand]) -> None:
        self._source, self._own, self._path = source, own, os.path.abspath(source.name)
        folder = re.fullmatch(r"(.*/tasks)/(?:[^/]+/){0,2}[^/]+", self._path)
        self._is_role = bool(folder)
        self._folder = folder[1] if folder else os.path.dirname(self._path)
        self._visited: set[str] = set()
        self._include_conditions: set[str] = set()
        """The conditions under which `source` is included."""

    def commands(self) -> Iterator[TaskCommand]:
        """Yields all commands in order. The files that no include names with certainty come last."""
        names = (
            glob(f"{escape(self._folder)}/*.y*ml") + glob(f"{escape(self._folder)}/*/*.y*ml")
            if self._is_role
            else []
        )
        mains = [name for name in names if os.path.splitext(name)[0] == f"{self._folder}/main"]
        ordered = [step for path in (*mains, self._path) for step in self._follow(path, ())]
        for path in sorted(names):
            ordered += self._follow(path, (Source(path, os.fsencode(path)).whole,))
        for (pieces, text, task), outer in ordered:
            if task.at.source is not self._source:
                others = (
                    at
                    for at in (*outer, *task.conditions)
                    if _condition(at) not in self._include_conditions
                )
                task = task._replace(conditions=tuple(others))
            yield TaskCommand(pieces, text, task)

    def _follow(
        self, path: str, conditions: tuple[Span, ...]
    ) -> Iterator[tuple[TaskCommand, tuple[Span, ...]]]:
        """Yields the commands of a file and of those that it includes, each with the conditions of its
        file. A file is read only once."""
        if path in self._visited or (len(self._visited) >= MAX_ROLE_FILES and path != self._path):
            return
        self._visited.add(path)
        found: Sequence[TaskCommand] = ()
        name = self._source.name
        if path == self._path:
            found, self._include_conditions = self._own, set(map(_condition, conditions))
        elif os.path.realpath(path).startswith(os.path.join(os.path.realpath(self._folder), "")):
            prefix = "./" if name.startswith("./") else ""
            shown = path if os.path.isabs(name) else prefix + os.path.relpath(path)
            with suppress(OSError):
                found = _stored_commands(shown, head_of(path, _MAX_FILE_SIZE))
        for command in found:
            if command.pieces:
                yield command, conditions
                continue
            inner = (*conditions, *command.task.conditions)
            for included in _included_names(command.task):
                # Ansible searches the folder of the including file, and then the role's.
                places = (
                    os.path.join(base, included) for base in (os.path.dirname(path), self._folder)
                )
                for place in islice(filter(os.path.isfile, places), 1):
                    yield from self._follow(os.path.normpath(place), inner)


def _condition(at: Span) -> str:
    return " ".join(at.text.split())


@lru_cache(maxsize=MAX_ROLE_FILES)
def _stored_commands(name: str, data: bytes) -> list[TaskCommand]:
    """Returns the commands of a file. Cached, as each file of a role reads the others."""
    is_relevant = re.search(rb"pcs|crm|pacemaker_|include|import_tasks", data)
    tasks = file_tasks(yaml_roots(Source(name, data))) if is_relevant else []
    return equivalent_commands(tasks, _MAX_FILE_SIZE) or []


def _included_names(task: Task) -> Iterator[str]:
    if isinstance(file := task.parameter("file") or task.value, Scalar):
        for item in task.items:
            name = re.sub(
                r"\A\{\{ *role_path *\}\}/tasks/", "", joined_text(with_loop_item(file, item))
            )
            yield from name.split()[:1]


_PROSE_KEYS = re.compile(
    r"(?:\w+_)?(?:msg|name|description|prompt|doc\w*|help|notes?|regexp|when|that)"
)
_SCRIPT = re.compile(
    r"#!|(?![\s\S]*^[^#\n]*\w[.:]$)(?:[ \t]*(?:#.*|set -.*|\{%.*%\})?\n)*[ \t]*(?:sudo )?(?:pcs|crm) ",
    re.MULTILINE,
)
"""A script has `#!`, or begins with a cluster command and has no line that ends like a sentence."""


def parts_in_values(
    source: Source, roots: list[Node], tasks: dict[Span, Task]
) -> Iterator[EmbeddedPart]:
    """Yields a configuration for each set of role variables, and for each string that has one. `tasks` has
    those that are read as commands, by their places."""
    todo, seen = roots[::-1], set()
    while todo:
        node = todo.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, Scalar):
            yield from _string_parts(source, node, node.pieces)
        elif isinstance(node, YamlSequence):
            todo += node.items[::-1]
        elif node.at in tasks:
            stdin = None if reads_crm_text(tasks[node.at]) else tasks[node.at].parameter("stdin")
            todo += filter(None, (node.get("vars"), stdin))
        else:
            if any(key.startswith(ROLE_PREFIX) for key in node.entries):
                lines = ((*line, added_piece("\n", line[-1].end)) for line in role_commands(node))
                if pieces := [piece for line in lines for piece in line]:
                    yield EmbeddedPart(DerivedSource(source, pieces), PCS)
            if isinstance(action := node.get("cib"), Scalar) and action.parsed[:1] != "<":
                seen.add(id(action))
                yield from _string_parts(source, action, _with_indented_lines_joined(action.pieces))
            todo += [
                value for key, (_, value) in node.entries.items() if not _PROSE_KEYS.fullmatch(key)
            ][::-1]


def _with_indented_lines_joined(pieces: list[Piece]) -> list[Piece]:
    """Returns the text of a `cib` action in a cluster script of crmsh, in which an indented line continues
    the one above without a backslash."""
    breaks = re.finditer(r"(?<![\\\s])\s*\n(?=[ \t]+\S)", joined_text(pieces))
    return replace_ranges(pieces, [(*match.span(), " \\\n") for match in breaks])


def _string_parts(source: Source, string: Scalar, pieces: list[Piece]) -> list[EmbeddedPart]:
    if not (string.style == "|" or "\n" in string.parsed.strip() or string.parsed.startswith("<")):
        return []
    if _SCRIPT.match(string.parsed):
        return parts_of_steps(source, [(string.pieces, False)])
    code = DerivedSource(source, pieces)
    # The notation is recognised without the control tags of Jinja, with which a text may begin.
    bare = Source(source.name, re.sub(rb"(?s)\{%.{0,500}?%\}", b"", code.data))
    part = configuration_in(bare)
    # Other XML formats also have elements such as <group>.
    if not part or (
        part.kind == CIB and not re.search(r"<(?:cib|nvpair|primitive|rsc_)", code.text)
    ):
        return []
    # As an example, it is not taken for the whole configuration, nor paired with other files.
    return [part._replace(source=code, example_key=f"{source.name} {string.at.line}")]
