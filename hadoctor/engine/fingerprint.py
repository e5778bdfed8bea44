"""Identifies a finding without its line, file name or wording, so that a later run recognises it.

Baselines store these values: a change here brings back the findings that users have accepted.
That is why this module keeps a pattern of its own for passwords.
"""

from __future__ import annotations

import os
import re
from hashlib import sha256

from hadoctor.collect.inputs.withheld_parts import is_withheld
from hadoctor.engine.registry import has_trait
from hadoctor.finding import Finding, Reported
from hadoctor.rule import Trait
from hadoctor.source import Evidence, Span
from hadoctor.thing import ThingKind

CONTEXT_BYTES = 400
"""How many bytes around a place are read: a whole CIB can be on one line."""
_CIB_UPDATE_ATTRIBUTES = (
    rb"""\b(?:(?:admin_)?epoch|num_updates|cib-last-written|update-\w+)=["'][^"']*["']"""
)
_SECRET_NAME = (
    rb"[\w.-]*(?:passw|passphrase|secret|credential|api_?key|private_?key|token_?key)[\w.-]*"
)
_SECRET_VALUES = (
    # corosync.conf: the key in the file, and options with names of secrets.
    rb"(?im)^(?P<before>\s*(?:key|" + _SECRET_NAME + rb")\s*[:=]\s*)(?P<value>.*\S)",
    # A pair that is quoted as a whole.
    rb"(?i)(?P<before>(?<![=\w])([\"'])" + _SECRET_NAME + rb"=)(?P<value>[^\"'\n]+)(?=\2)",
    # crm text, and options anywhere: password=x, "password=x y".
    rb"(?i)(?P<before>(?<![\w.-])[\"']?"
    + _SECRET_NAME
    + rb"=)(?P<value>\"[^\"\n]*\"|'[^'\n]*'|[^\s\"'<>]+)",
    # XML: the name before the value, and after it.
    rb"(?i)(?P<before>\bname=([\"'])"
    + _SECRET_NAME
    + rb"\2[^<>]*?\bvalue=[\"'])(?P<value>[^\"'<>]+)",
    rb"(?i)(?P<before>\bvalue=[\"'])(?P<value>[^\"'<>]+)(?=[\"'][^<>]*?\bname=[\"']"
    + _SECRET_NAME
    + rb"[\"'])",
)
"""The values that are left out of a fingerprint. This is part of the stored format, so it must not
change when more secrets are added to `util.secret_names`."""


def fingerprint(reported: Reported) -> str:
    """Returns a hash of a finding's code, the severity that it sets itself, the stage at which it makes the
    real program fail, its first line and its objects."""
    finding = reported.finding
    severity = finding.severity.word if finding.severity else None
    if severity and has_trait(reported, Trait.SEVERITY_BY_FILE_KIND):
        severity = None
    stage = finding.blocks.value if finding.blocks else None
    line = _first_line(finding.at)
    # A value that a report withholds could be guessed from its hash.
    if finding.value_at and not is_withheld(finding.value_at):
        line += _first_line(finding.value_at)
    return digest(reported.code, f"{severity} {stage}", line, *finding_objects(finding))


def finding_objects(finding: Finding) -> list[str]:
    """Returns what a finding is about, apart from the files that it points to."""
    own_files = {at.source.name for at in (finding.at, *(note.at for note in finding.notes))}
    return sorted(
        {
            f"{kind.value} {os.path.basename(name) if kind is ThingKind.FILE else name}"
            for kind, name in finding.about
            if kind is not ThingKind.FILE or name not in own_files
        }
    )


def surroundings(at: Span) -> str:
    """Returns a hash of the lines around a span.

    It distinguishes findings with the same fingerprint, as long as those lines do not change."""
    text, start = _masked_context(at)
    before, after = text[:start].split(b"\n")[-2:], text[start:].split(b"\n")[:2]
    return digest(*map(_normalize, before + after))[:8]


def digest(*parts: str) -> str:
    return sha256("\0".join(parts).encode("utf-8", "backslashreplace")).hexdigest()[:32]


def _first_line(at: Span) -> str:
    """Returns the first line of a span. Returns nothing for command output, which differs from run to
    run."""
    if isinstance(at.source, Evidence):
        return ""
    text, start = _masked_context(at)
    return _normalize(text[start : start + at.end - at.start].partition(b"\n")[0])


def _masked_context(at: Span) -> tuple[bytes, int]:
    """Returns the text around a span, and the span's offset in it.

    Secrets are masked, because a password could be guessed from its hash."""
    start = max(0, at.start - CONTEXT_BYTES)
    text = at.source.data[start : at.start + CONTEXT_BYTES]
    if re.search(rb"(?i)key|pass|secret|credential", text):
        for form in _SECRET_VALUES:
            text = re.sub(form, lambda match: match["before"] + b"*" * len(match["value"]), text)
    return text, at.start - start


def _normalize(text: bytes) -> str:
    """Returns the text without blanks, the asterisks that mask secrets, backslashes and the attributes that
    change with every update of a CIB."""
    return re.sub(rb"[\s*\\]+|" + _CIB_UPDATE_ATTRIBUTES, b"", text).decode("latin-1")
