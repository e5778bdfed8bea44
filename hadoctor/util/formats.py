"""The formats of stored files, and their versions.

A release may add fields without a new version, because readers ignore what they don't know. It raises the
version if an older reader would misunderstand the file. A file states its format and version in a mark,
such as `hadoctor-facts-1`. A file without a mark has version 1.

JSON files have their mark in the field `format`. Text files have it in a comment, and the journal of repairs
has it in a separate file, because the first two releases of hadoctor would reject an unknown field there."""

from __future__ import annotations

import re
from typing import NamedTuple


class Format(NamedTuple):
    """A kind of stored file, and the version of it that this release reads and writes."""

    name: str
    version: int = 1

    @property
    def mark(self) -> str:
        return f"hadoctor-{self.name}-{self.version}"

    @property
    def mark_comment(self) -> str:
        return f"# format: {self.mark}\n"

    def refusal(self, mark: object) -> str:
        """Returns why a file with this mark cannot be read, if it is of a newer version; otherwise
        empty."""
        match = re.fullmatch(rf"hadoctor-{self.name}-([0-9]{{1,9}})", str(mark))
        if not match or int(match[1]) <= self.version:
            return ""
        return f"written by a newer hadoctor ({mark}; this one reads {self.mark}): upgrade hadoctor"

    def refusal_of_text(self, text: str) -> str:
        """Returns why a text with its mark in a comment cannot be read, if it is of a newer version;
        otherwise empty."""
        marks = re.findall(r"(?m)^# format: (\S+)", text)
        return next(filter(None, map(self.refusal, marks)), "")


FACTS = Format("facts")
BASELINE = Format("baseline")
"""A list of known findings, which later runs do not report again."""
JOURNAL = Format("journal")
ROLLOUT = Format("rollout")
"""The record of a change on several nodes."""
SETTINGS = Format("settings")
DESCRIPTION = Format("description")
"""The description of a new cluster, from which `generate` writes its files."""
GENERATED_FOLDER = Format("folder")
"""The folder that `generate` writes; the mark is in SHA256SUMS."""
ANSWERS = Format("answers")
"""The answers to the questions of `generate`."""
RULE = Format("rule")
"""A site rule."""
TRUSTED = Format("trusted")
"""The list of settings files whose site rules may run."""
HISTORY = Format("history")
"""The output of `history --format json`."""
PLAN = Format("plan")
"""The output of `plan --format json`."""
WHY = Format("why")
"""The output of `why --format json`."""
REPAIR_PLAN = Format("repair-plan")
"""The file of `diagnose --fix --dry-run --output plan=FILE`."""
TEMPORARY_STOP = "hadoctor-stop-"
"""Begins the ID of the set with which `apply` stops a resource before removing it. By that, a later run can
tell this stop from an operator's."""
TEMPORARY_ROLE = "STOPPED"
"""The target role in that set. If an operator stops the resource too, crm or pcs overwrites it with the usual
spelling, and the stop is the operator's from then on."""
