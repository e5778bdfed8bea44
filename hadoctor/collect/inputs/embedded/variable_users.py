"""Finds the files whose commands use the values in a file of Ansible's variables."""

from __future__ import annotations

import re

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.classify import classify_file
from hadoctor.collect.inputs.embedded.ansible_project import (
    Project,
    name_like,
    project_of,
    real_path,
)
from hadoctor.collect.inputs.embedded.ansible_variables import variables_of
from hadoctor.collect.inputs.templates.jinja_files import filled_template
from hadoctor.source import Source, TooLargeError

_KEY = rb"(?m)^[ \t\"']*(\w+)[\"']?:"


def users_of(name: str) -> list[str]:
    """Returns the other files that have to be checked for the values in this one to be."""
    project, path = project_of(name), real_path(name)
    if not project or path not in project.texts:
        return []
    if not (project.is_variables_file(path) or b"vars:" in project.texts[path]):
        return []
    names = {name_like(other, name): other for other in _mentioning(path, project)}
    return [other for other in names if _uses(Source(other, project.texts[names[other]]), path)]


def _mentioning(path: str, project: Project) -> list[str]:
    """Returns the files that mention a key of this one, or of a file of variables that does."""
    found, todo = {path}, [path]
    while todo:
        keys = set(re.findall(_KEY, project.texts[todo.pop()]))
        others = project.paths_with_any(keys) - found
        found |= others
        todo += filter(project.is_variables_file, others)
    return sorted(other for other in found - {path} if b"{{" in project.texts[other])


def _uses(source: Source, path: str) -> bool:
    try:
        if not classify_file(source.name):
            return False
        for part in embedded.parts_or_whole(source, ""):
            filled_template(part.source)
    except TooLargeError:
        return False
    return path in variables_of(source).files
