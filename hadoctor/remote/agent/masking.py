"""Removes secrets from answers before they leave the node.

Unlike the texts that `secret.masked` prepares for people, these are still to be parsed and checked:
their syntax and positions stay valid, and different keys stay different.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from hashlib import shake_256

from hadoctor.util.secret import NAME

_SECRET_NAME = re.compile(NAME + rb"|(?:.*[_-])?(?:pass|pwd|token|community|access_key)", re.I)
_HARMLESS_NAME = re.compile(rb".*[_-](?:script|file|path|method|use_empty)", re.I)
_HINT = re.compile(rb"pass|pwd|secret|credential|token|community|key(?<!tion[_-]key)")
"""Other lines are skipped, like the many with operation_key and transition-key in a CIB."""
# The closing quote is missing if a file is cut off.
_QUOTED = rb"\"[^\"]*(?:\"|\Z)|'[^']*(?:'|\Z)"
_NVPAIR = re.compile(rb"<nvpair(?:\s+[\w:-]+\s*=\s*(?:" + _QUOTED + rb"))+")
_ATTRIBUTE = re.compile(rb"(?<=\s)([\w:-]+)\s*=\s*(" + _QUOTED + rb")")
_OPTION = re.compile(rb"(?<![\w.-])(?:([\w.-]+)=|(--[\w-]+) +)")
_WORD = re.compile(rb"\"[^\"]*\"|'[^']*'|[^\s\"<]+")
_MOUNT_OPTION = re.compile(rb"[^\s,]+")
_CHANGE = re.compile(rb"nvpair\[@id='[^']*?([^'-]*)'\].{0,200}?@value=(.*)")
"""How Pacemaker logs a new value."""
_INLINE_KEY = re.compile(rb"(?:^|[{#])[ \t]*(?:totem\.)?key(?: \(str\) =|[ \t]*[:=])[ \t]*(.*\S)")
_KEY_SYNTAX = re.compile(rb"[\s{}]|(?<=\s)#")
_GARBLED = re.compile(rb"(\xc2\xa0|\xe2\x80[\x8b-\x9f])|.", re.S)
"""Typographic quotes, dashes and spaces are kept: they come from a web page, and are a finding."""
_REASON = re.compile(rb"(?:exit-?reason|exit_reason)=(\"[^\"]*\")")
_ENTITIES = {b"lt": b"<", b"gt": b">", b"quot": b'"', b"apos": b"'", b"amp": b"&"}
KEY_MIN = 128
"""The shortest key that corosync accepts. A shorter one might be guessed from its digest."""


class Masks:
    """Finds secrets by their names, and the passwords of the given CIBs also by their values.

    `vocabulary`: the words by which log messages are recognised. A password that is one of them, or
    the name of a node or resource, is only masked next to its name: stars elsewhere would change
    findings and give it away.
    """

    def __init__(self, cibs: Iterable[bytes], vocabulary: Iterable[bytes] = ()) -> None:
        values: set[bytes] = set()
        public = set(vocabulary)
        for cib in cibs:
            secrets = filter(None, map(_secret_value, _NVPAIR.findall(cib)))
            values.update(_unquoted(one[2]) for one in secrets)
            public.update(re.findall(rb'\s(?:id|uname|type)="([^"]*)"', cib))
            public.update(re.findall(rb'"(?:cluster-name|username|login)" value="([^"]*)"', cib))
        values = {one for one in values | set(map(_unescaped, values)) if len(one) > 3} - public
        self._in_messages = _any_of(values)
        # Outside messages, a simple word or a number is more likely to mean something else.
        simple = re.compile(rb".{,7}|[a-z]+|[\d.]+")
        self._anywhere = _any_of({one for one in values if not simple.fullmatch(one)})

    def text(self, data: bytes, path: str = "") -> bytes:
        """A file, or the output of a command."""
        data = _by_name(data, _MOUNT_OPTION if path == "/etc/fstab" else _WORD)
        data = _REASON.sub(lambda one: _with(one, 1, _hide(self._in_messages, one[1])), data)
        return _hide(self._anywhere, data)

    def messages(self, data: bytes) -> bytes:
        """A log, error messages or a command line."""
        return _by_name(_hide(self._in_messages, data), _WORD)

    def journal(self, data: bytes) -> bytes:
        """The output of `journalctl -o json`, where secrets are escaped."""
        lines = []
        for line in data.splitlines():
            try:
                entry = json.loads(line.decode("utf-8", "replace"))
                said = entry["MESSAGE"]
                raw = said.encode("utf-8", "replace") if isinstance(said, str) else bytes(said)
            except (ValueError, LookupError, TypeError):
                continue
            entry["MESSAGE"] = self.messages(raw).decode("utf-8", "replace")
            lines.append(json.dumps(entry).encode("ascii") + b"\n")
        return b"".join(lines)


def _by_name(data: bytes, word: re.Pattern[bytes]) -> bytes:
    if not _HINT.search(data.lower()):
        return data
    lines = _NVPAIR.sub(_nvpair, data).split(b"\n")
    return b"\n".join(_line(one, word) if _HINT.search(one.lower()) else one for one in lines)


def _is_secret(name: bytes) -> bool:
    name = name[-100:]
    return bool(_SECRET_NAME.fullmatch(name)) and not _HARMLESS_NAME.fullmatch(name)


def _secret_value(nvpair: bytes) -> re.Match[bytes] | None:
    found = {one[1]: one for one in _ATTRIBUTE.finditer(nvpair)}
    name, value = found.get(b"name"), found.get(b"value")
    if name is None or value is None or _unquoted(value[2]) == b"lrm://":
        return None
    return value if _is_secret(_unquoted(name[2])) else None


def _nvpair(match: re.Match[bytes]) -> bytes:
    value = _secret_value(match[0])
    if value is None:
        return match[0]
    return match[0][: value.start(2)] + _stars(value[2]) + match[0][value.end(2) :]


def _line(line: bytes, word: re.Pattern[bytes]) -> bytes:
    line = _INLINE_KEY.sub(lambda one: _with(one, 1, _stand_in(one[1])), line)
    line = _CHANGE.sub(
        lambda one: _with(one, 2, _stars(one[2])) if _is_secret(one[1]) else one[0], line
    )
    masked, done = bytearray(line), 0
    for option in _OPTION.finditer(line):
        secret = option.end() >= done and _is_secret(option[1] or option[2])
        value = word.match(line, option.end()) if secret else None
        if value:
            done = value.end()
            masked[value.start() : done] = _stars(value[0])
    return bytes(masked)


def _stand_in(key: bytes) -> bytes:
    """A text of the same length and syntax, equal for equal keys."""
    if len(key) >= KEY_MIN and len(set(key)) >= 16:
        made = bytearray(shake_256(key).hexdigest(len(key))[: len(key)], "ascii")
    else:
        made = bytearray(b"*" * len(key))
    for kept in _KEY_SYNTAX.finditer(key):
        made[kept.start()] = key[kept.start()]
    return bytes(made)


def _unquoted(value: bytes) -> bytes:
    quoted = len(value) > 1 and value[:1] == value[-1:] and value[:1] in b"\"'"
    return value[1:-1] if quoted else value


def _unescaped(value: bytes) -> bytes:
    def character(entity: re.Match[bytes]) -> bytes:
        if entity[3]:
            return _ENTITIES.get(entity[3], entity[0])
        return chr(int(entity[1], 16) if entity[1] else int(entity[2])).encode("utf-8", "replace")

    return re.sub(rb"&(?:#x([\dA-Fa-f]{1,5})|#(\d{1,6})|(\w+));", character, value)


def _stars(value: bytes) -> bytes:
    inner = _unquoted(value)
    quote = value[:1] if inner != value else b""
    return quote + _GARBLED.sub(lambda one: one[1] or b"*", inner) + quote


def _with(match: re.Match[bytes], last_group: int, new: bytes) -> bytes:
    return match.string[match.start() : match.start(last_group)] + new


def _any_of(values: set[bytes]) -> re.Pattern[bytes] | None:
    """Short values only count as whole words; longer ones also in `-Psecret`."""
    forms = [
        re.escape(one) if len(one) > 7 else rb"(?<!\w)" + re.escape(one) + rb"(?!\w)"
        for one in sorted(values, key=len, reverse=True)
    ]
    return re.compile(b"|".join(forms)) if forms else None


def _hide(values: re.Pattern[bytes] | None, data: bytes) -> bytes:
    return values.sub(lambda one: b"*" * len(one[0]), data) if values else data
