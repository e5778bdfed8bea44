"""Asks PyYAML and Jinja2 whether Ansible can load the tasks and templates of a cluster.

Other programs also use YAML with tags, such as Helm and Salt. Their files are never judged as YAML."""

from __future__ import annotations

import builtins
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.unsupported import without_comments
from hadoctor.facts.file_syntax import FileSyntax, SyntaxFault
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import DerivedSource, added_piece, original_span
from hadoctor.syntax.jinja import ParsedJinja, parse_jinja

if TYPE_CHECKING:
    from hadoctor.syntax.yaml import Node, Scalar, YamlMapping

Judgement = tuple[FileSyntax, tuple[Span, ...]]
"""The faults of a file, and the variables that Ansible has to provide."""

_TASK_FOLDERS = {"tasks", "handlers"}
_VARIABLE_FOLDERS = {"group_vars", "host_vars", "vars", "defaults"}
_FIRST_LINE = r"(?m)^(?!---|```|%|<{7}|[ \t]*\{[{%#])[ \t]*(\S.*)"
"""A line that is neither blank, a marker nor a tag of a template."""
_CONDITIONS = ("when", "changed_when", "failed_when", "until")
_PYTHON_FUNCTIONS = frozenset(dir(builtins)) - {"range", "dict", "super", "_"}
"""Python's built-in functions, except those that Jinja has too."""


def is_ansible_yaml(source: Source) -> bool:
    """Returns whether a YAML file is a list of plays or tasks, or has the variables of a role."""
    folders, code = Path(source.name).absolute().parts[:-1], without_comments(source.text)
    if _TASK_FOLDERS.isdisjoint(folders[-2:]):
        # Some other program fills in such a file before it is YAML.
        if "templates" in folders[-2:] or re.search(r"(?m)^\{[{%]|<%", code):
            return False
        if _VARIABLE_FOLDERS.intersection(folders[-2:]) and "ha_cluster_" in code:
            return True
    elif re.search(r"(?m)^- [\w.]+:", code):
        return True
    if re.search(r"(?m)^[ -]*hosts:", code) and re.search(r"(?m)^\s*tasks:", code):
        return True
    first = re.search(_FIRST_LINE, code.removeprefix("\xef\xbb\xbf"))
    return bool(first and re.match(r"-(?:\s|\xc2\xa0)*(?:[\w.]+:|$)", first[1]))


def judge_yaml(source: Source, cluster_command: str) -> Judgement:
    """Parses a file of Ansible, and the Jinja in those tasks that match the pattern `cluster_command`."""
    from hadoctor.collect.inputs.embedded.ansible_tasks import file_tasks, nested_tasks
    from hadoctor.syntax import yaml

    space = yaml.misplaced_no_break_space(source)
    try:
        roots = yaml.parse_documents(source)
    except yaml.YamlLimitError:
        return FileSyntax(), ()  # The reader of its commands reports the limit.
    except yaml.YamlError as error:
        return _rejected([SyntaxFault((space or error).why, (space or error).at)])
    tasks = [task.keys for task in file_tasks(roots) if re.search(cluster_command, task.at.text)]
    if not tasks:
        return _rejected([SyntaxFault(space.why, space.at)] if space else [])
    if len(roots) > 1:
        at = source.span(*_second_document(source, roots[0].at.end))
        return _rejected([SyntaxFault("Ansible accepts only one YAML document in a file", at)])
    if unquoted := list(dict.fromkeys(_unquoted_tags(roots[0]))):
        why = "not valid YAML: a value that begins with '{{' needs quotes"
        return _rejected([SyntaxFault(why, at) for at in unquoted])
    blocks = [
        block
        for block, _ in nested_tasks(roots[0])
        if isinstance(block, yaml.YamlMapping)
        and block.get("block")
        and re.search(cluster_command, block.at.text)
    ]
    texts = [text for task in (*blocks, *tasks) for text in _conditions(task)]
    texts += (text for task in tasks for text in _templated_values(task))
    return _combined(map(parse_jinja, texts), is_for_ansible=True)


def _rejected(faults: list[SyntaxFault]) -> Judgement:
    return FileSyntax(yaml_faults=tuple(faults)), ()


def _second_document(source: Source, end_of_first: int) -> tuple[int, int]:
    start = source.text.find("---", end_of_first)
    return (start, start + 3) if start >= 0 else (end_of_first, end_of_first)


def _unquoted_tags(node: Node) -> Iterator[Span]:
    """Yields each `{{ … }}` that YAML takes for a mapping inside a mapping, which cannot be loaded."""
    from hadoctor.syntax.yaml import YamlMapping, children_of

    if isinstance(node, YamlMapping) and node.at.source.data.startswith(b"{{", node.at.start):
        yield node.at
        return
    for child in children_of(node):
        yield from _unquoted_tags(child)


def _conditions(task: YamlMapping) -> Iterator[Source]:
    """Yields the conditions of a task as templates. Ansible puts each into an `if`, unless it has tags."""
    for scalar in (scalar for key in _CONDITIONS for scalar in _strings(task.get(key))):
        pieces, at = scalar.pieces, scalar.at
        if scalar.text.strip() in ("", "~"):
            continue
        if not re.search(r"\{[{%]", scalar.text):
            pieces = [
                added_piece("{% if ", at.start),
                *pieces,
                added_piece(" %}{% endif %}", at.end),
            ]
        yield DerivedSource(at.source, pieces)


def _templated_values(task: YamlMapping) -> Iterator[Source]:
    """Yields the strings that Ansible fills in when it runs a task. Of the task's variables, it only fills in
    those that are used."""
    from hadoctor.syntax.yaml import YamlMapping

    values = [node for key, (_, node) in task.entries.items() if key not in ("vars", *_CONDITIONS)]
    if isinstance(variables := task.get("vars"), YamlMapping):
        words = re.findall(r"\w+", task.at.text)
        values += (node for key, (_, node) in variables.entries.items() if words.count(key) > 1)
    for scalar in (scalar for node in values for scalar in _strings(node)):
        if "{" in scalar.parsed:
            yield DerivedSource(scalar.at.source, scalar.pieces)


def _strings(node: Node | None) -> Iterator[Scalar]:
    """Yields the strings in a value, except those that a tag keeps from being templates."""
    from hadoctor.syntax.yaml import Scalar, children_of

    if node is None or re.compile(rb"(?:&\S+\s+)?!(?:unsafe|vault)").match(
        node.at.source.data, node.at.start
    ):
        return
    if isinstance(node, Scalar):
        yield node
    for child in children_of(node):
        yield from _strings(child)


def judge_template(source: Source) -> Judgement:
    return _combined([parse_jinja(source)], is_for_ansible=_is_ansible_template(source))


def _is_ansible_template(source: Source) -> bool:
    """Returns whether Ansible renders a template, and not Salt or a program with functions of its own."""
    if re.search(r"\b(?:salt|pillar|grains)[.\[]", source.text):
        return False
    if re.search(r"\b(?:ansible_\w+|hostvars|inventory_hostname)\b", source.text):
        return True
    for folder in Path(source.name).absolute().parents[:3]:
        if folder.name == "templates":
            programs = (folder.parent.glob(pattern) for pattern in ("*.sls", "*.py", "*/*.py"))
            return (folder.parent / "tasks").is_dir() or not any(map(any, programs))
    return False


def _combined(results: Iterable[ParsedJinja], *, is_for_ansible: bool) -> Judgement:
    """Returns what Jinja2 has found in the texts of one file, with places in that file."""
    faults, calls = [], []
    variables: dict[str, Span] = {}
    for error, functions, names in results:
        if error:
            faults.append(SyntaxFault(error.why, original_span(error.at)))
        calls += [original_span(name) for name in functions if name.text in _PYTHON_FUNCTIONS]
        for name in names:
            variables.setdefault(name.text, original_span(name))
    syntax = FileSyntax(
        jinja_faults=tuple(faults), python_calls=tuple(calls), is_for_ansible=is_for_ansible
    )
    return syntax, tuple(variables.values()) if is_for_ansible else ()
