"""Checks the language around a cluster's commands or configuration, even if no reader could follow them.

This module chooses the files, and finds merge conflicts. `ansible` asks PyYAML and Jinja2 about tasks and
templates, `variables` finds the misspelt variables, and `role_names` those of the role `ha_cluster`."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from hadoctor.collect.inputs.classify import COPY_NAME, searched_part, skip_reason
from hadoctor.collect.inputs.counting import PLAYBOOKS, SCRIPTS, TEMPLATE_FILES
from hadoctor.collect.inputs.embedded import DOCUMENTS, is_script
from hadoctor.collect.inputs.templates.jinja_files import is_jinja_template
from hadoctor.facts import Facts
from hadoctor.facts.file_syntax import FileSyntax, MisspeltName
from hadoctor.facts.subject import SYNTAX, Input, Subject
from hadoctor.source import Source, Span

_MAX_SIZE = 8 * 1024 * 1024
"""The readers refuse a larger file with commands, and report that."""
_CLUSTER_COMMAND = (
    r"(?m)^[^#\n]*?(?:\b(?:pcs|crm|crm_[a-z]+|cibadmin)[\s,\xc2]|\b(?:pcs|pacemaker|ha_cluster)_\w+:"
    r"|\btotem *\{)"
)
_SHELL_NAME = r"\.(?:sh|bash|pcs)(?:\.\w+)?$|(?:^|/)[a-z0-9_-]+$"
"""A script, a template of one, or a file without an ending."""
_CONFLICT = r"(?m)^<{7}(?: .*|\r?)$"


def found_sources(root_by_path: Mapping[str, str | None]) -> Iterator[Source]:
    """Yields the named and found files, without copies and test data. `root_by_path` has each file's
    `Subject.search_root`."""
    seen = set()
    for path, root in root_by_path.items():
        is_skipped = root and (skip_reason(path, root) or re.search(COPY_NAME, path))
        if is_skipped or (real := os.path.realpath(path)) in seen:
            continue
        seen.add(real)
        with suppress(OSError, ValueError):  # ValueError: a NUL in the name
            yield Source(path, searched_part(path))


def syntax_subjects(
    sources: Iterable[Source],
    cluster_paths: Collection[str] = (),
    root_by_path: Mapping[str, str | None] | None = None,
    searched_files: Sequence[str] = (),
) -> Iterator[Subject]:
    """Yields a subject for each script, playbook and template of a cluster.

    `cluster_paths` are the files that were read or listed. `searched_files` are all files of the searched
    directories, which may define variables."""
    judged = [
        (source, *result)
        for source in sources
        if (result := _judge(source, is_known=source.name in cluster_paths))
    ]
    misspelt: Mapping[Span, str] = {}
    if searched_files and (uses := [use for *_, variables in judged for use in variables]):
        from hadoctor.collect.inputs.file_syntax.variables import misspelt_variables

        misspelt = misspelt_variables(uses, searched_files)
    for source, kind, syntax, variables in judged:
        pairs = tuple((use, misspelt[use]) for use in variables if use in misspelt)
        root = (root_by_path or {}).get(source.name)
        yield Subject(
            Input(source.name, SYNTAX),
            Facts({FileSyntax: syntax._replace(misspelt_variables=pairs)}),
            scope=SYNTAX,
            search_root=root,
            file_kind=kind if root else "",
        )


def _judge(source: Source, *, is_known: bool) -> tuple[str, FileSyntax, tuple[Span, ...]] | None:
    """Returns the kind of a file, its faults, and the variables that Ansible has to provide. Returns None for
    any other file than a script, a playbook or a template of a cluster."""
    name, data = source.name, source.data
    if name.lower().endswith(DOCUMENTS) or len(data) > _MAX_SIZE:
        return None
    if not (is_known or re.search(_CLUSTER_COMMAND, source.text)):
        return None
    has_yaml_name = name.endswith((".yml", ".yaml"))
    is_shell = is_script(source) or re.search(_SHELL_NAME, name) is not None
    conflicts = _conflict_markers(source)
    if has_yaml_name or data.startswith((b"---\n", b"- ")) or re.search(rb"\{[{%#]", data):
        from hadoctor.collect.inputs.file_syntax import ansible

        if not has_yaml_name and is_jinja_template(source):
            syntax, variables = ansible.judge_template(source)
            # In a configuration, the reader reports the markers as wrong lines.
            syntax = syntax._replace(conflict_markers=conflicts if is_shell else ())
            return TEMPLATE_FILES, syntax, variables
        if (has_yaml_name or "." not in os.path.basename(name)) and ansible.is_ansible_yaml(source):
            if conflicts:
                return PLAYBOOKS, FileSyntax(conflicts), ()
            syntax, variables = ansible.judge_yaml(source, _CLUSTER_COMMAND)
            return PLAYBOOKS, syntax._replace(misspelt_role_names=_role_names(source)), variables
        if not is_shell and (names := _role_names(source)):
            return PLAYBOOKS, FileSyntax(misspelt_role_names=names), ()
    return (SCRIPTS, FileSyntax(conflicts), ()) if is_shell else None


def _role_names(source: Source) -> tuple[MisspeltName, ...]:
    if b"ha_cluster" not in source.data:
        return ()
    from hadoctor.collect.inputs.file_syntax.role_names import misspelt_role_names

    return tuple(dict.fromkeys(misspelt_role_names(source)))


def _conflict_markers(source: Source) -> tuple[Span, ...]:
    last_end = source.text.rfind("\n>>>>>>>")
    markers = re.compile(_CONFLICT).finditer(source.text, 0, max(0, last_end))
    return tuple(source.span(marker.start(), marker.start() + 7) for marker in markers)
