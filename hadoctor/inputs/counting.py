"""Which findings in a folder affect the exit code.

Release 0.1 read only plain configurations with usual names, and crm commands. A pipeline that passes
with it must not fail because of other files, so their findings count only if the user asks for that.
"""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.facts.subject import Subject
from hadoctor.util.record import NamedTuple

SCRIPTS = "scripts"
PLAYBOOKS = "playbooks"
CONFIGURATIONS = "configurations"
"""Those with an unusual name, or in a notation that is new."""
DOCUMENTS = "documents"
TEMPLATES = "templates"
KINDS = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS, DOCUMENTS, TEMPLATES)
IF_ALONE = (SCRIPTS, PLAYBOOKS, CONFIGURATIONS)
"""These count in a folder that has nothing else: there, the check has always failed."""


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
