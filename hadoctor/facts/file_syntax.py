"""Defines the fact about the language around a cluster's commands or configuration: the shell script, the
YAML of a playbook, or the Jinja of a template."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.source import Span


class SyntaxFault(NamedTuple):
    """A place that a parser rejects, with its reason."""

    why: str
    at: Span


class MisspeltName(NamedTuple):
    """A name that the role `ha_cluster` does not have. `what` is a word such as `variable` or `key`."""

    what: str
    at: Span
    similar: str


class FileSyntax(NamedTuple):
    """What is wrong with a script, playbook or template, whatever it does to the cluster."""

    conflict_markers: tuple[Span, ...] = ()
    """The first line of each unresolved merge conflict."""
    yaml_faults: tuple[SyntaxFault, ...] = ()
    jinja_faults: tuple[SyntaxFault, ...] = ()
    python_calls: tuple[Span, ...] = ()
    """The names of Python's built-in functions that Jinja is told to call."""
    is_for_ansible: bool = False
    misspelt_variables: tuple[tuple[Span, str], ...] = ()
    """The variables that no other file mentions, each with the similar name that a file defines."""
    misspelt_role_names: tuple[MisspeltName, ...] = ()

    @property
    def is_rejected(self) -> bool:
        """Returns whether the file cannot be parsed."""
        return bool(self.conflict_markers or self.yaml_faults or self.jinja_faults)
