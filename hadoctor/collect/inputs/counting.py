"""Defines the kinds of files that a search of a directory finds, and in which of them advice affects the
exit code ("counts"). A mistake counts in every file.

A *plain configuration* has a usual name and a single notation. It belongs to none of these kinds, and its
advice always counts."""

from __future__ import annotations

import os
import re

from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.notations import CIB, CONF, CRM, FACTS, notation_by_name
from hadoctor.facts.subject import Certainty, Subject

SCRIPTS = "scripts"
PLAYBOOKS = "playbooks"
CONFIGURATIONS = "configurations"
"""Configurations with an unusual name, excerpts, and the commands or the output of pcs."""
DOCUMENTS = "documents"
TEMPLATE_FILES = "templates"
COUNTABLE_KINDS = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS, DOCUMENTS, TEMPLATE_FILES)
"""The kinds of files that `--count` accepts."""
COUNTED_BY_CHECK = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS)
"""The kinds whose advice counts without `--count`, except in the hook."""

PLAIN_NOTATIONS = (CONF, CRM, CIB, FACTS)

_PCS_TEXT = (
    rb"(?m)^[ \t]*(?:(?:sudo )?pcs(?: -f \S+| -(?!f )\S+)* (?:resource|stonith|constraint|property|cluster) "
    rb"|Resource: \S+ \(class=|Cluster Name:.*\n(?:.*\n){0,3}?.*Nodes:|Cluster Properties:"
    rb"|(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:)"
)
"""The signs of pcs commands and of the output of pcs."""


def has_one_plain_notation(name: str, kind: str, head: bytes) -> bool:
    """Returns whether a file in the notation `kind` has no other. `--fix` changes such a file without being
    told to, so a shell script only qualifies if all its cluster commands are those of crm."""
    if kind not in PLAIN_NOTATIONS or (name.lower().endswith(".sh") and kind != CRM):
        return False
    if kind == CRM and re.search(rb"(?m)^[ \t]*(?:totem|nodelist)[ \t:]*\{", head):
        return False
    may_be_pcs = any(sign in head for sign in (b"pcs ", b"(class=", b"Cluster ", b" Constraints:"))
    return kind in (CIB, FACTS) or not (may_be_pcs and re.search(_PCS_TEXT, head))


def kind_of_plain_file(subject: Subject) -> str:
    """Returns the kind of a file with one plain notation: it may be a `.sh` file with crm commands, notes
    in a `.txt` file, or an excerpt. Returns an empty string for a plain configuration."""
    name, source = os.path.basename(subject.input.path), subject.source
    if source is None:
        return ""
    if notation_by_name(name) and not name.endswith(".sh"):
        return CONFIGURATIONS if subject.certainty is Certainty.EXAMPLE else ""
    if is_script(source.file):
        return SCRIPTS
    has_commands = re.search(r"(?m)^[^#\n=]{0,80}\bcrm(?: -\S+)* conf|\bcrm\(\w", source.file.text)
    is_embedded = source.file is not source
    return (
        DOCUMENTS if subject.certainty is Certainty.EXAMPLE or has_commands or is_embedded else ""
    )


def notations_in(subject: Subject) -> frozenset[str]:
    return frozenset(part.input.kind for part in (subject, *subject.parts))


def other_notations(subject: Subject, main_notation: str) -> frozenset[str]:
    """Returns the further notations in a file. Only a file with embedded configurations has any."""
    if not subject.parts and (subject.source is None or subject.source.file is subject.source):
        return frozenset()
    return notations_in(subject) - {main_notation}
