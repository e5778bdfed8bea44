"""Checks the language around a cluster's commands or configuration, even if no reader could follow them.

This module chooses the files, and finds merge conflicts. `ansible` asks PyYAML and Jinja2 about tasks and
templates, and `variables` finds the misspelt variables."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from hadoctor.collect.inputs.classify import COPY_NAME, searched_part, skip_reason
from hadoctor.collect.inputs.counting import PLAYBOOKS, SCRIPTS, TEMPLATE_FILES
from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.notations import is_template
from hadoctor.facts import Facts
from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.facts.subject import SYNTAX, Input, Subject
from hadoctor.source import Source, Span

_MAX_SIZE = 8 * 1024 * 1024
"""The readers refuse a larger file with commands, and report that."""
_CLUSTER_COMMAND = (
    r"(?m)^[^#\n]*?(?:\b(?:pcs|crm|crm_[a-z]+|cibadmin)[ \t\xc2]|\b(?:pcs|pacemaker)_\w+:|\btotem *\{"
    r"|\bha_cluster_\w+:)"
)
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
    read_paths: Collection[str] = (),
    root_by_path: Mapping[str, str | None] | None = None,
    searched_files: Sequence[str] = (),
) -> Iterator[Subject]:
    """Yields a subject for each script, playbook and template that is in `read_paths` or has a fault.
    `searched_files` are all files of the searched directories, which may define variables."""
    judged = [(source, *result) for source in sources if (result := _judge(source))]
    misspelt: Mapping[Span, str] = {}
    if searched_files and (uses := [use for *_, variables in judged for use in variables]):
        from hadoctor.collect.inputs.file_syntax.variables import misspelt_variables

        misspelt = misspelt_variables(uses, searched_files)
    for source, kind, syntax, variables in judged:
        pairs = tuple((use, misspelt[use]) for use in variables if use in misspelt)
        syntax = syntax._replace(misspelt_variables=pairs)
        if source.name in read_paths or syntax.is_rejected or syntax.python_calls or pairs:
            root = (root_by_path or {}).get(source.name)
            yield Subject(
                Input(source.name, SYNTAX),
                Facts({FileSyntax: syntax}),
                scope=SYNTAX,
                search_root=root,
                file_kind=kind if root else "",
            )


def _judge(source: Source) -> tuple[str, FileSyntax, tuple[Span, ...]] | None:
    """Returns the kind of a file, its faults, and the variables that Ansible has to provide. Returns None for
    any other file than a script, a playbook or a template."""
    name = source.name
    has_tags = is_template(name) or b"{%" in source.data or b"{{" in source.data
    is_shell = is_script(source) or name.endswith(".pcs")
    is_yaml = name.endswith((".yml", ".yaml")) or source.data.startswith((b"---\n", b"- "))
    if not (has_tags or is_shell or is_yaml) or len(source.data) > _MAX_SIZE:
        return None
    has_command = re.search(_CLUSTER_COMMAND, source.text) is not None
    conflicts = _conflict_markers(source) if has_command else ()
    if has_tags or is_yaml:
        from hadoctor.collect.inputs.file_syntax import ansible

        if is_yaml and has_command and ansible.is_ansible_yaml(source):
            if conflicts:
                return PLAYBOOKS, FileSyntax(conflicts), ()
            return PLAYBOOKS, *ansible.judge_yaml(source, _CLUSTER_COMMAND)
        if not name.endswith((".yml", ".yaml")) and ansible.is_cluster_template(
            source, has_command=has_command
        ):
            syntax, variables = ansible.judge_template(source)
            return (
                TEMPLATE_FILES,
                syntax._replace(conflict_markers=conflicts if is_shell else ()),
                variables,
            )
    return (SCRIPTS, FileSyntax(conflicts), ()) if is_shell else None


def _conflict_markers(source: Source) -> tuple[Span, ...]:
    last_end = source.text.rfind("\n>>>>>>>")
    markers = re.compile(_CONFLICT).finditer(source.text, 0, max(0, last_end))
    return tuple(source.span(marker.start(), marker.start() + 7) for marker in markers)
