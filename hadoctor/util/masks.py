"""Removes secrets from what leaves a node: its answers over ssh, and its saved facts.

Files and the output of commands are still to be parsed and checked: their syntax and positions stay valid,
and different keys stay different. Messages get the same masks as in a report. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable
from hashlib import shake_256

from hadoctor.util.known_passwords import any_of, known_passwords, unquoted
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secret_values import (
    corosync_key_places,
    is_corosync_conf,
    secret_value_places,
    starred,
)
from hadoctor.util.secrets import (
    XML_START,
    comment_places,
    exit_reason_places,
    mask_line,
    mask_secrets,
    parameter_places,
    secret_places,
)

_MASKING_WORD = re.compile(rb"\"(?:[^\"\\\n]|\\.)*\"|'[^'\n]*'|[^\s\"<]+|\".*")
_MOUNT_OPTION = re.compile(rb"[^\s,]+")
_LOGGED_CHANGE = re.compile(rb"nvpair\[@id='[^']{0,300}?([^'-]{0,100})'\].{0,200}?@value=(.*)")
"""Matches the log line in which Pacemaker records a new value. Group 1 is the end of the nvpair's id, which
usually is the name of the parameter, and group 2 is the value."""
_KEY_SYNTAX = re.compile(rb"[\s{}]|(?<=\s)#")
"""The characters of a key that affect how its line is parsed."""
_SECRET_CHARACTER = re.compile(rb"(\xc2\xa0|\xe2\x80[\x8b-\x9f]|[\r\n])|.", re.S)
"""Matches each character of a secret. Group 1 has those that get no star: line ends, and typographic
quotes, dashes and spaces, which come from a web page and must still be found by the rules."""
KEY_MIN = 128
"""The shortest key that corosync accepts. A shorter one might be guessed from its digest."""
CUT_MIN = 80
"""hadoctor never shortens a log line to less than this, so a shorter line cannot end within a password."""


class Masks:
    """Finds secrets by their names, and the passwords of the given CIBs also by their values.

    `vocabulary` has the words by which log messages are recognised. A password that is one of them, or the
    name of a node or resource, is only masked next to its name: stars elsewhere would change findings, and
    would show which word the password is. `values` are masked like the passwords."""

    def __init__(
        self, cibs: Iterable[bytes], vocabulary: Iterable[bytes] = (), values: Iterable[bytes] = ()
    ) -> None:
        known = {*known_passwords(cibs, vocabulary), *values}
        self.in_messages = any_of(known)
        """Matches every known password."""
        self._beginnings = tuple(
            {password[:n] for password in known for n in range(4, min(len(password), 200))}
        )
        """The beginnings of the passwords, for a line that was cut within one."""
        # Outside messages, a simple word or a number is more likely to mean something else.
        simple = re.compile(rb".{,7}|[a-z]+|[\d.]+")
        self._anywhere = any_of({password for password in known if not simple.fullmatch(password)})
        """Matches the passwords that are unusual enough to be masked in any text."""

    def text(self, data: bytes, path: str = "") -> bytes:
        """Masks the secrets in a file, or in the output of a command."""
        word = _MOUNT_OPTION if path == "/etc/fstab" else _MASKING_WORD
        data = _mask_by_name(data, word, _hidden_in_reports(data))
        data = starred(data, exit_reason_places(data, self.in_messages))
        return _hide(self._anywhere, data)

    def messages(self, data: bytes) -> bytes:
        """Masks the secrets in a log or in error messages."""
        return mask_secrets(self.words(data))

    def words(self, data: bytes) -> bytes:
        """Masks the known passwords and the values of secret names, and leaves the rest for parsing."""
        return _mask_by_name(_hide(self.in_messages, data), _MASKING_WORD)

    def line(self, text: str) -> str:
        """Masks the secrets in a line that is already decoded, and may have been cut within a password."""
        return mask_line(self.passwords(text))

    def passwords(self, text: str) -> str:
        """Masks only the known passwords in a message, which may have been cut within one."""
        data = _hide(self.in_messages, text.encode("utf-8", "replace"))
        if len(data) >= CUT_MIN and data.endswith(self._beginnings):
            cut = max(len(beginning) for beginning in self._beginnings if data.endswith(beginning))
            data = data[:-cut] + b"*" * cut
        return data.decode("utf-8", "replace")


def _hidden_in_reports(data: bytes) -> list[tuple[int, int]]:
    """Returns the places that a report hides in a file, as far as its syntax can do without them."""
    # JSON has neither comments nor parameters, and what looks like one may go past the end of a string.
    if re.match(rb"[\s\[]*\{", data):
        return []
    is_conf = is_corosync_conf(data) and not re.match(XML_START, data)
    return [*(secret_places(data) if is_conf else parameter_places(data)), *comment_places(data)]


def _mask_by_name(
    data: bytes, word: re.Pattern[bytes], more: Iterable[tuple[int, int]] = ()
) -> bytes:
    """Masks the values of secret names and `more` places, and replaces corosync keys. `word` matches one
    value."""

    # In an INI file, the value is the rest of the line. In XML, it ends with its attribute or comment.
    rest = (
        rb"\"[^\"<]*\"(?=[\s/>])|(?:(?!-->)[^\r\n\"<])*"
        if re.match(XML_START, data)
        else rb"[^\r\n]*"
    )

    def value_after(name: re.Match[bytes]) -> tuple[int, int]:
        setting = re.compile(rb"[ \t]+=[ \t]*(%s)" % rest).match(data, name.end())
        if setting and is_secret_name(name[0]):
            return setting.span(1)
        sign = re.compile(rb"=| +" if name[0][:2] == b"--" else rb"=").match(data, name.end())
        value = word.match(data, sign.end()) if sign and is_secret_name(name[0]) else None
        return value.span() if value else (0, 0)

    masked, position = bytearray(data), 0
    changes = (
        change.span(2) for change in _LOGGED_CHANGE.finditer(data) if is_secret_name(change[1])
    )
    for start, end in (*secret_value_places(data, value_after), *changes, *more):
        masked[start:end] = _stars(data[start:end])
    for start, end in sorted(corosync_key_places(data), key=lambda place: (place[0], -place[1])):
        if start >= position:
            masked[start:end], position = replacement_key(data[start:end]), end
    return bytes(masked)


def replacement_key(key: bytes) -> bytes:
    """Returns a replacement for a key, with the same length and syntax, and equal for equal keys."""
    # A digest keeps different keys different. A short or monotonous key could be guessed from it, and gets
    # stars.
    if len(key) >= KEY_MIN and len(set(key)) >= 16:
        replacement = bytearray(shake_256(key).hexdigest(len(key))[: len(key)], "ascii")
    else:
        replacement = bytearray(b"*" * len(key))
    for kept in _KEY_SYNTAX.finditer(key):
        replacement[kept.start()] = key[kept.start()]
    return bytes(replacement)


def _stars(value: bytes) -> bytes:
    inner = unquoted(value)
    quote = value[:1] if inner != value else b""
    return quote + _SECRET_CHARACTER.sub(lambda match: match[1] or b"*", inner) + quote


def _hide(known: re.Pattern[bytes] | None, data: bytes) -> bytes:
    return known.sub(lambda match: b"*" * len(match[0]), data) if known else data
