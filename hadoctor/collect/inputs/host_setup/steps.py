"""Finds the commands, tasks and saved firewall rules of a file, and has each interpreted."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.counting import CONFIGURATIONS, DOCUMENTS, PLAYBOOKS, SCRIPTS
from hadoctor.collect.inputs.host_setup import key_modes, ports
from hadoctor.facts.host_setup import KeyStep, Opening, Step
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import Piece, joined_text, original_span, replace_ranges
from hadoctor.syntax.suppression_comments import SuppressionComment

_MAX_COMMANDS_SIZE = 4 * 1024 * 1024
PROGRAMS = r"ufw|firewall-(?:offline-)?cmd|ip6?tables|nft|chmod|install|cp"
_PROGRAM = rf"(?:sudo )?(?:{PROGRAMS}) "
_SHELL_LANGUAGES = (
    "",
    "sh",
    "bash",
    "shell",
    "console",
    "shell-session",
    "text",
    "terminal",
    "command",
)
_ERROR_BELOW = r".*\n[\s#>]*(?:ERROR|Error|usage|firewall-cmd: error): "
_INCLUDES = {"roles", "include", "include_role", "import_role", "include_tasks", "import_tasks"}
_COMMENT = r"(?m)^[ \t]*# *(hadoctor:[^\r\n]*)(?=((?:\s*\n[ \t]*#.*){0,20}\s*)((?:.*\\\n)*.*))"
"""A comment, what is between it and the next command, and that command."""


class FileSteps(NamedTuple):
    kind: str
    """One of `COUNTABLE_KINDS`."""
    steps: tuple[Step, ...]
    comments: tuple[SuppressionComment, ...] = ()


def declared_kind(source: Source) -> str:
    """Returns the kind that a file's name or first line gives it; CONFIGURATIONS if they say nothing."""
    name = source.name.lower().removesuffix(".j2")
    if name.endswith(embedded.DOCUMENTS):
        return DOCUMENTS
    if name.endswith((".yml", ".yaml")) or source.data.startswith((b"---", b"- ")):
        return PLAYBOOKS
    return SCRIPTS if embedded.is_script(source) or name.endswith(".sh") else CONFIGURATIONS


def _is_notes(source: Source) -> bool:
    """Returns whether a file of no declared kind may have steps."""
    is_text = source.name.lower().removesuffix(".j2").endswith((".txt", "<stdin>"))
    return is_text or bool(re.search(f"(?m)^{_PROGRAM}", source.text))


def read_steps(source: Source) -> FileSteps:
    kind = declared_kind(source)
    rules = tuple(ports.in_saved_rules(source))
    try:
        if kind == DOCUMENTS:
            file = _in_guide(source)
        elif kind == PLAYBOOKS:
            file = _in_playbook(source)
        elif kind == SCRIPTS:
            file = FileSteps(SCRIPTS, tuple(_in_shell(source)))
        elif _is_notes(source):
            file = FileSteps(DOCUMENTS, tuple(_in_shell(source)))
        else:
            file = FileSteps(CONFIGURATIONS, ())
    except TooLargeError:
        file = FileSteps(SCRIPTS, (Opening(source.whole),))
    comments = (*file.comments, *_line_comments(source))
    # The comments for other rules belong to the reader of the file's configurations.
    own = (comment for comment in comments if re.search("(?i)FW00|SEC003", comment.text))
    return FileSteps(file.kind, (*file.steps, *rules), tuple(own))


def _line_comments(source: Source) -> Iterator[SuppressionComment]:
    for match in re.finditer(_COMMENT, source.text):
        at, below = source.span(*match.span(1)), source.span(*match.span(3))
        yield SuppressionComment(match[1], at, below.line, below.last.line)


def _in_shell(source: Source, blocks: Sequence[tuple[int, int]] = ()) -> Iterator[Step]:
    from hadoctor.collect.inputs.embedded.script_text import follow_script
    from hadoctor.collect.inputs.embedded.shell_flow import Call

    flow, folder = follow_script(source, blocks), ""
    key_steps: list[KeyStep] = []
    for call in flow.finish():
        if not isinstance(call, Call):
            continue
        program, line = call.program.name, call.text_with_prompt
        words = [argument.text for argument in call.program.arguments]
        at = original_span(flow.source.span(line.start, line.end))
        if program == "cd":
            folder = "".join(words)
        yield from ports.in_command(program, words, at)
        if key_modes.creates_key(program, words):
            key_steps = [step for step in key_steps if step.protects]
        key_steps += key_modes.in_command(program, words, folder, at)
    yield from key_steps


def _in_blocks(source: Source, blocks: Sequence[Sequence[Piece]]) -> Iterator[Step]:
    if any(re.search(_PROGRAM, joined_text(block)) for block in blocks):
        from hadoctor.collect.inputs.embedded.script import join_steps

        yield from _in_shell(*join_steps(source, ((block, False) for block in blocks)))


def _in_guide(source: Source) -> FileSteps:
    from hadoctor.collect.inputs.embedded.code_blocks import code_blocks
    from hadoctor.collect.inputs.embedded.document import comments_above_blocks

    blocks = code_blocks(source)
    places = [(block.pieces[0].start, block.pieces[-1].end) for block in blocks]
    commands = [
        without_root_prompts(list(block.pieces))
        for block in blocks
        if block.language in _SHELL_LANGUAGES
    ]
    comments = tuple(comments_above_blocks(source, places))
    steps = (step for step in _in_blocks(source, commands) if not _is_shown_failing(step))
    return FileSteps(DOCUMENTS, tuple(steps), comments)


def _is_shown_failing(step: Step) -> bool:
    """Returns whether a guide has the program's error below a rejected command, and so warns of it."""
    if not (isinstance(step, Opening) and step.rejection):
        return False
    return bool(re.compile(_ERROR_BELOW).match(step.at.source.text, step.at.end - 1))


def without_root_prompts(block: list[Piece]) -> list[Piece]:
    """Removes `#` before commands, unless other commands lack it, which makes it a comment."""
    text = joined_text(block)
    if re.search(rf"(?m)^(?:#!|\$ |{_PROGRAM})", text):
        return block
    prompts = re.finditer(rf"(?m)^# (?={_PROGRAM}|corosync-keygen)", text)
    return replace_ranges(block, [(*prompt.span(), "") for prompt in prompts])


def _in_playbook(source: Source) -> FileSteps:
    from hadoctor.collect.inputs.embedded import ansible_tasks as ansible
    from hadoctor.collect.inputs.embedded.playbook import comments_above_tasks
    from hadoctor.syntax.yaml import Scalar, YamlMapping, items_at, text_at

    def in_module(task: ansible.Task, *, has_defaults: bool) -> Iterator[Step]:
        nodes = {name: node for name, (_, node) in task.parameters.entries.items()}
        places: dict[str, Span] = {name: node.at for name, node in nodes.items()}
        mode = task.parameter("mode")
        is_number = isinstance(mode, Scalar) and not mode.style and text_at(mode).isdecimal()
        for item in task.items:
            values = {
                name: ",".join(
                    joined_text(ansible.with_loop_item(word, item))
                    for word in items_at(node)
                    if isinstance(word, Scalar)
                )
                for name, node in nodes.items()
            }
            if has_defaults:
                values.setdefault("protocol", "{{ unknown }}")
            at = next((places[key] for key in ("port", "mode", "dest") if key in places), task.at)
            yield from ports.in_task(task.module, values, at)
            yield from key_modes.in_task(task.module, values, at, is_mode_a_number=is_number)

    roots = ansible.yaml_roots(source)
    commands = ansible.equivalent_commands(ansible.file_tasks(roots), _MAX_COMMANDS_SIZE) or ()
    steps = list(_in_blocks(source, [command.pieces for command in commands]))
    for task, inherited in (nested for root in roots for nested in ansible.nested_tasks(root)):
        if not isinstance(task, YamlMapping):
            continue
        for key, (_key, value) in task.entries.items():
            module = key.rpartition(".")[2]
            if module in (*ports.MODULES, *key_modes.MODULES):
                call = ansible.Task(task.at, module, value, task)
                steps += in_module(call, has_defaults="module_defaults" in inherited)
    # A list of includes alone excuses nothing: the search reads the included files too.
    keys = (ansible.keys_of(task) for root in roots for task, _ in ansible.nested_tasks(root))
    if steps and any(_INCLUDES & names for names in keys):
        steps.append(Opening(source.whole))
    steps.sort(key=lambda step: step.at.start)
    return FileSteps(PLAYBOOKS, tuple(steps), tuple(comments_above_tasks(source, roots)))
