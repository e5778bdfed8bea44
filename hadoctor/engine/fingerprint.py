"""Identifies a finding without its line, file name or wording, so that a later run recognises it.

Baselines store these values: a change here brings back the findings that users have accepted.
"""

from __future__ import annotations

import os
import re
from hashlib import sha256

from hadoctor.finding import Finding, Reported
from hadoctor.source import Evidence, Span
from hadoctor.thing import Kind

REACH = 400
"""How many bytes around a place are read: a whole CIB can be on one line."""
_COUNTERS = rb"""\b(?:(?:admin_)?epoch|num_updates|cib-last-written|update-\w+)=["'][^"']*["']"""
_NAME = rb"[\w.-]*(?:passw|passphrase|secret|credential|api_?key|private_?key|token_?key)[\w.-]*"
_LEFT_OUT = (
    # corosync.conf: the key in the file, and options with names of secrets.
    rb"(?im)^(?P<before>\s*(?:key|" + _NAME + rb")\s*[:=]\s*)(?P<value>.*\S)",
    # A pair that is quoted as a whole.
    rb"(?i)(?P<before>(?<![=\w])([\"'])" + _NAME + rb"=)(?P<value>[^\"'\n]+)(?=\2)",
    # crm text, and options anywhere: password=x, "password=x y".
    rb"(?i)(?P<before>(?<![\w.-])[\"']?"
    + _NAME
    + rb"=)(?P<value>\"[^\"\n]*\"|'[^'\n]*'|[^\s\"'<>]+)",
    # XML: the name before the value, and after it.
    rb"(?i)(?P<before>\bname=([\"'])" + _NAME + rb"\2[^<>]*?\bvalue=[\"'])(?P<value>[^\"'<>]+)",
    rb"(?i)(?P<before>\bvalue=[\"'])(?P<value>[^\"'<>]+)(?=[\"'][^<>]*?\bname=[\"']"
    + _NAME
    + rb"[\"'])",
)
"""The values that are left out of a fingerprint. This is part of the stored format, so it must not
change when more secrets are added to `util.secret`."""


def fingerprint(reported: Reported) -> str:
    found = reported.finding
    weight = f"{found.severity and found.severity.word} {found.blocks and found.blocks.value}"
    return digest(reported.code, weight, _marked(found.at), *subjects(found))


def subjects(finding: Finding) -> list[str]:
    """What a finding is about, apart from the files that it points to."""
    own = {at.source.name for at in (finding.at, *(note.at for note in finding.notes))}
    return sorted(
        {
            f"{kind.value} {os.path.basename(name) if kind is Kind.FILE else name}"
            for kind, name in finding.about
            if kind is not Kind.FILE or name not in own
        }
    )


def surroundings(at: Span) -> str:
    """Tells findings with the same fingerprint apart, as long as the lines next to them stay."""
    text, start = _window(at)
    before, after = text[:start].split(b"\n")[-2:], text[start:].split(b"\n")[:2]
    return digest(*map(_plain, before + after))[:8]


def digest(*parts: str) -> str:
    return sha256("\0".join(parts).encode("utf-8", "backslashreplace")).hexdigest()[:32]


def _marked(at: Span) -> str:
    """The first line of the marked text. The output of a command differs from run to run."""
    if isinstance(at.source, Evidence):
        return ""
    text, start = _window(at)
    return _plain(text[start : start + at.end - at.start].partition(b"\n")[0])


def _window(at: Span) -> tuple[bytes, int]:
    """The text around a place, and its offset there. A password could be guessed from its hash."""
    first = max(0, at.start - REACH)
    text = at.source.data[first : at.start + REACH]
    if re.search(rb"(?i)key|pass|secret|credential", text):
        for form in _LEFT_OUT:
            text = re.sub(form, lambda one: one["before"] + b"*" * len(one["value"]), text)
    return text, at.start - first


def _plain(text: bytes) -> str:
    return re.sub(rb"[\s*\\]+|" + _COUNTERS, b"", text).decode("latin-1")
