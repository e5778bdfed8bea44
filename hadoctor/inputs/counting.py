"""Which findings in a folder affect the exit code.

Release 0.1 read only plain configurations with usual names, and crm commands. A pipeline that passes
with it must not fail because of other files, so their findings count only if the user asks for that.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import NamedTuple

from hadoctor.facts.subject import Subject
from hadoctor.inputs.language import CIB, CONF, CRM, FACTS

SCRIPTS = "scripts"
PLAYBOOKS = "playbooks"
CONFIGURATIONS = "configurations"
"""Those with an unusual name, or in a notation that is new."""
DOCUMENTS = "documents"
TEMPLATES = "templates"
KINDS = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS, DOCUMENTS, TEMPLATES)
IF_ALONE = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS)
"""These count in a folder in which release 0.1 found nothing: there, the check has always failed."""

ALWAYS = (CONF, CRM, CIB, FACTS)
"""The notations of release 0.1."""

_WAS_SKIPPED = (
    rb"(?m)^[ \t]*(?:(?:sudo )?pcs(?: -f \S+| -(?!f )\S+)* (?:resource|stonith|constraint|property|cluster) "
    rb"|Resource: \S+ \(class=|Cluster Name:.*\n(?:.*\n){0,3}?.*Nodes:|Cluster Properties:"
    rb"|(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:)"
)


def was_read(name: str, kind: str, head: bytes) -> bool:
    """Whether release 0.1 read a file that is found by its content. This must never accept more."""
    if kind not in ALWAYS or (name.lower().endswith(".sh") and kind != CRM):
        return False
    if kind == CRM and re.search(rb"(?m)^[ \t]*(?:totem|nodelist)[ \t:]*\{", head):
        return False
    may_be_pcs = any(sign in head for sign in (b"pcs ", b"(class=", b"Cluster ", b" Constraints:"))
    return kind in (CIB, FACTS) or not (may_be_pcs and re.search(_WAS_SKIPPED, head))


class Search(NamedTuple):
    """How the files of a folder are chosen."""

    hook: bool = False
    """The paths come from a pre-commit hook, and nobody has chosen them one by one."""
    counted: Collection[str] = ()
    """The further kinds of files that count."""
    uncounted: bool = False
    """Also read the files that do not count, instead of only listing them."""
    named: Collection[str] = ()
    """The paths of the whole run. A file among them counts, even if a folder has it too."""


def notations(subject: Subject) -> frozenset[str]:
    return frozenset(one.input.kind for one in (subject, *subject.parts))


def further(subject: Subject, known: str) -> frozenset[str]:
    """In a file that always counts because of the notation `known`: the notations that do not."""
    if not subject.parts and (subject.source is None or subject.source.file is subject.source):
        return frozenset()
    return notations(subject) - {known}
