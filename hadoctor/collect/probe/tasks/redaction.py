"""Masks what may be a secret in a line of unknown format. This module also runs under Python 3.6."""

from __future__ import annotations

import re

_SECRET_WORDS = r"pass|pwd|pw(?![a-z])|secret|key|psk|cred|auth|user|login|bearer|community|salt"
_SECRET_SETTING = r"(?i)(" + _SECRET_WORDS + r"|token(?![\w]*: *\d+$))([\w.-]*[\"']?[\s:=(>]+).+"
"""A suspect word, and the rest of its line. corosync's timeouts, such as `token: 3000`, are not secrets."""
_POSITIONAL_SECRETS = (
    r"(?<!\S)(-[pPaw] ?)(?:\".*|'.*|\S+)",
    r"((?<!\S)(?:-v|--(?:parameter-)?value|value)[ =]).+?(?= \S*[ =\"']*\S*(?:pass|secret))",
    r"((?<!\S)(?:-[uU] ?[\w.\\-]+[:%]|[\w.-]+[:/](?=[^\s/@]+@)))[^\s@]+",
    r"^([^\s:]+:(?:\d+|\*):[^\s:]+:[^\s:]+:)[^\s:]+$",
    r"(\$\w{1,6}\$|\{S?SHA\d*\})\S{8,}",
    r"(?=[A-Za-z+=]*\d)()[A-Za-z\d+=]{20,}",
)
"""Patterns for secrets that no keyword precedes; group 1 is the text before the secret. They match an
option's argument, a value before its name, a password after a user, a line of pgpass, a hash, and a long
word of letters and digits."""


def redact_line(line: str) -> str:
    """Masks possible secrets in a line, and shortens it. The format is unknown, so all that follows a
    suspect word may be a secret."""
    line = line[:300]
    for pattern in _POSITIONAL_SECRETS:
        line = re.sub(pattern, r"\1***", line)
    return re.sub(_SECRET_SETTING, r"\1\2***", line)[:100]
