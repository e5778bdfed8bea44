"""Defines which findings in a folder affect the exit code ("count").

Release 0.1 of hadoctor read only plain configurations with usual names, and crm commands. A pipeline
that passes with it must not fail because of other files, so their findings count only if the user asks
for that with `--count`."""

from __future__ import annotations

import os
import re

from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.notations import CIB, CONF, CRM, FACTS, notation_by_name
from hadoctor.facts.subject import Certainty, Subject

SCRIPTS = "scripts"
PLAYBOOKS = "playbooks"
CONFIGURATIONS = "configurations"
"""Configurations with an unusual name, or in a notation that release 0.1 did not read."""
DOCUMENTS = "documents"
TEMPLATE_FILES = "templates"
COUNTABLE_KINDS = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS, DOCUMENTS, TEMPLATE_FILES)
"""The kinds of files that `--count` accepts."""
COUNTED_IF_ALONE = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS)
"""The kinds that count without `--count` in a folder in which release 0.1 found nothing. That release
failed on such a folder, so no passing pipeline can break."""

ALWAYS_COUNTED = (CONF, CRM, CIB, FACTS)
"""The notations that release 0.1 read, whose findings therefore affect the exit code without `--count`."""

_SKIPPED_BY_0_1 = (
    rb"(?m)^[ \t]*(?:(?:sudo )?pcs(?: -f \S+| -(?!f )\S+)* (?:resource|stonith|constraint|property|cluster) "
    rb"|Resource: \S+ \(class=|Cluster Name:.*\n(?:.*\n){0,3}?.*Nodes:|Cluster Properties:"
    rb"|(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:)"
)
"""The signs of pcs commands and of the output of pcs. Release 0.1 skipped such files."""


def was_read_by_0_1(name: str, kind: str, head: bytes) -> bool:
    """Returns whether release 0.1 read a file that is found by its content. This must never accept more
    files than that release did, as their findings would begin to count."""
    if kind not in ALWAYS_COUNTED or (name.lower().endswith(".sh") and kind != CRM):
        return False
    if kind == CRM and re.search(rb"(?m)^[ \t]*(?:totem|nodelist)[ \t:]*\{", head):
        return False
    may_be_pcs = any(sign in head for sign in (b"pcs ", b"(class=", b"Cluster ", b" Constraints:"))
    return kind in (CIB, FACTS) or not (may_be_pcs and re.search(_SKIPPED_BY_0_1, head))


def optional_kind_of(subject: Subject) -> str:
    """Returns SCRIPTS or DOCUMENTS for a file that release 0.1 read, such as a `.sh` or `.txt` file with crm
    commands. Returns nothing for a corosync.conf, a crm file or a CIB, unless it is an excerpt."""
    name, source = os.path.basename(subject.input.path), subject.source
    if source is None:
        return ""
    if notation_by_name(name) and not name.endswith(".sh"):
        return DOCUMENTS if subject.certainty is Certainty.EXAMPLE else ""
    if is_script(source.file):
        return SCRIPTS
    has_commands = re.search(r"(?m)^[^#\n=]{0,80}\bcrm(?: -\S+)* conf|\bcrm\(\w", source.file.text)
    is_embedded = source.file is not source
    return (
        DOCUMENTS if subject.certainty is Certainty.EXAMPLE or has_commands or is_embedded else ""
    )


def notations_in(subject: Subject) -> frozenset[str]:
    return frozenset(part.input.kind for part in (subject, *subject.parts))


def uncounted_notations(subject: Subject, counted_notation: str) -> frozenset[str]:
    """Returns the notations in a file whose findings do not affect the exit code: all but the one in
    which release 0.1 read the file. Only a file with embedded configurations has any."""
    if not subject.parts and (subject.source is None or subject.source.file is subject.source):
        return frozenset()
    return notations_in(subject) - {counted_notation}
