"""Decides whether Jinja renders a file with its usual delimiters. Other template languages have similar
tags, and so have shell scripts."""

from __future__ import annotations

import re
from contextlib import suppress
from itertools import islice
from pathlib import Path

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.file_content import head_of
from hadoctor.collect.inputs.notations import TEMPLATE_SUFFIXES, is_template, notation_by_name
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.collect.inputs.templates.salt import is_rendered_by_salt
from hadoctor.source import Source
from hadoctor.syntax.jinja import parse_jinja

_JINJA_SUFFIXES = (".j2", ".jinja", ".jinja2")
_MAX_TASK_FILES = 200
_HEAD_SIZE = 128 * 1024


def filled_template(text: Source) -> Source:
    """Returns a text from a template of Ansible with the values of its known variables, and any other text
    as it is."""
    file = text.file
    if b"{{" not in text.data or not is_template(file.name) or not is_jinja_template(file):
        return text
    if container_kind(file) not in ("", "script") or parse_jinja(file).error:
        return text
    from hadoctor.collect.inputs.embedded.ansible_variables import with_known_values

    return with_known_values(text)


def is_jinja_template(source: Source) -> bool:
    """Returns whether the name of a file, its tags, a task of its role or a Salt state says so."""
    name, text = source.name, source.text
    if not re.search(r"\{[{%#]", text) or name.endswith(".sls"):
        return False
    tasks = _tasks_that_name(Path(name).absolute())
    if any("_start_string" in task for task in tasks):
        return False
    if name.endswith(_JINJA_SUFFIXES):
        return True
    is_likely = is_template(name) or notation_by_name(Path(name).name)
    if is_likely and re.search(r"(?m)^[ \t]*\{%[-+]? *(?:if|for|set)\b", text):
        return "<%" not in text
    if name.endswith(TEMPLATE_SUFFIXES):
        return False
    return any(re.search(r"(?:^|[\s.])template:", task) for task in tasks) or is_rendered_by_salt(
        name
    )


def _tasks_that_name(path: Path) -> list[str]:
    """Returns the texts of the tasks that name a file in the `templates` directory of their role."""
    roles = [folder.parent for folder in path.parents[:3] if folder.name == "templates"]
    return [task for role in roles for task in read_once(_tasks_of, role) if path.name in task]


def _tasks_of(role: Path) -> list[str]:
    tasks: list[str] = []
    for path in islice(role.glob("tasks/*.y*ml"), _MAX_TASK_FILES):
        with suppress(OSError):
            tasks += re.split(
                r"(?m)^ *- (?=[\w.]+:)", head_of(str(path), _HEAD_SIZE).decode("latin-1")
            )
    return tasks
