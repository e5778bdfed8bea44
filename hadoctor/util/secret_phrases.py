"""Finds the secrets in free text, such as a log line or a comment, by the words before them. This module also
runs under Python 3.6.

The first word after `name=` is a secret. The rest may be a sentence, and so are several words after a name
without `=`. A sentence may give the cause of a failure, so it loses only words that look like a secret."""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Iterator

from hadoctor.util.secret_arguments import RANDOM_WORD
from hadoctor.util.secret_names import CERTAIN_SECRET_NAME, is_secret_name, suspect_names
from hadoctor.util.secret_values import QUOTED_STRING, SHELL_WORD

_PASSWORD = (
    rb"(?:passw(?:or)?d|passphrase|secret|requirepass|masterauth|(?:api|access)_?(?:key|token))$"
)
"""Matches the end of a name that a secret may follow after a mere blank."""
_AMBIGUOUS = rb"(?:token|community|pass|pwd|pw|cookie|credentials?|key|auth)$"
"""Matches the end of a name that also is an ordinary word. It needs a colon, or a value like a secret."""
_SEPARATOR = rb"(?P<quote>\\?[\"'],?|[]`*]{1,2}(?= ?[:=]))?(?:[ \t]*(?P<sign>=>?|:)[ \t]*|[ \t]+)"
_LINKING_WORDS = (
    rb"(?i)(?:for|of) [^\n:=]{1,60}?(?:[:=] *| (?:is|was|to) +)"
    rb"|(?:(?:is|was|has|been|set|changed|reset|to|now):? +){1,4}"
)
"""Matches the words between a name and its value, as in "the password of root is"."""
_ORDINARY_WORDS = """
    accepted access after again already and are as at attribute auth authentication be because before but by
    can cannot change changes check contains could denied did does empty entry eof error expired expires
    failed failure fatal field file for forbidden found from given hash if in incorrect instead invalid is
    key length match matches may mismatch missing must needed needs no none not of on only option or other
    parameter permission please policy prompt provided psql rejected removed required requires script
    set should specified stored su successfully sudo supplied that the timeout to too unable unauthorized
    unknown update used using valid validation verification via was when will with without wrong yes
""".split()
"""The words with which a sentence about a password ends or goes on, as in "password expired"."""
_NO_VALUE = (
    rb"(?i:%s)[.,:;!)\"']{0,3}(?!\S)|--?[a-z][a-z-]*[ =]|\([a-z]* |\\\r?\n|lrm://|(?:/[a-z][\w.-]*){2}"
    % "|".join(_ORDINARY_WORDS).encode()
)
_GOES_ON = rb"(?i)(?:\s[a-z]+){3}|[:,;] |\s\(?(?:%s|[a-z]+(?:ed|ing|able)|\w+=\w+)\b" % (
    "|".join(_ORDINARY_WORDS).encode()
)
"""Matches a sign that the words after a value are a sentence, and not the rest of a password with blanks."""
_REDIS_REFUSAL = rb"(?m)(?<=invalid username-password )pair(?:\"(?!\S)|\r?$)"
"""Matches the end of the fixed text with which Redis refuses a login."""
_PROSE_WORD = (
    rb"[(\[<]?(?:[A-Za-z][A-Za-z_./'-]*(?:\(\))?|-?\d{1,3}|[A-Z]+-?\d+:|x509|oauth2|(?:\w+:)?/\S*|\W+)"
    rb"[.,:;)\]]*"
)
"""Matches a word of a sentence: plain letters, a small number, the code of an error, a path or a URL."""
_LIKE_A_SECRET = (
    rb"[\"']?(?![/$<{%(-]|0x|\d+[a-z]{0,3}\b)(?=[^\s=]{0,99}\d)(?=\S{0,99}[A-Za-z])"
    rb"[^\s=:\"']{6,}(?![^\s\"'])"
)
"""Matches a word of letters and digits that is not a path, a variable, a quantity or a setting."""
_SYSTEM_ERRORS = "|".join(map(os.strerror, errno.errorcode)).encode()
_FINAL_REASON = rb"(?:(?: failed)?: (?:%s)| failed)\.?$" % _SYSTEM_ERRORS
_CLUSTER_COMMAND = (
    rb"(?:\b(?:pcs|crm) (?:-\S+ )*(?:resource|stonith|configure|node) |\bcibsecret"
    rb"|\b(?:crm_[a-z]+|stonith_admin|attrd_updater) +-)(?:(?!: )[^;|&#\n])*\Z"
)
"""Matches a command of the cluster up to the end of a text. Its syntax shows where a secret ends."""
_WORD = rb"(%s)(?![^\s,;}])|%s|\S+" % (QUOTED_STRING, SHELL_WORD)
"""Matches a value. Group 1 has one that is only a quoted string."""
_CLOSERS = {b"(": b")", b"[": b"]", b"'": b"'", b'"': b'"'}
_MAX_LOOKBACK = 500
_REJECTED_SETTING = (
    rb"(?im)(?:>>> '\S+ +|unknown (?:variable|option) '[^'=\n]{1,100}=)"
    rb"(?!(?:\d{1,5}[kmg]?b?|yes|no|on|off|/\S*)(?:'|$))(.+?)(?='(?: |$)|$)"
    rb"|'[\w-]{0,40}(?:pass|auth|secret)[\w-]{0,20}(?:=| +(?!%s))([^'\n]+)'" % _NO_VALUE
)
"""Matches where a service repeats a line of its configuration. The name of the setting may be misspelt, so
its value is shown only if it is plainly harmless."""


def rejected_setting_places(text: bytes) -> Iterator[tuple[int, int]]:
    if b"'" in text:
        yield from (
            match.span(match.lastindex or 0) for match in re.finditer(_REJECTED_SETTING, text)
        )


def phrase_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets that follow their names in lines of free text."""
    end = 0
    for name in suspect_names(text):
        start = _value_start(name, is_free_text=True) if name.start() >= end else 0
        if not start:
            continue
        before = text[max(0, name.start() - _MAX_LOOKBACK) : start].rpartition(b"\n")[2]
        item = re.compile(rb"(?:%s)(?=[,}])" % QUOTED_STRING).match(text, start)
        if item:
            # In JSON, too, the end of a value is known.
            yield item.start() + 1, item.end() - 1
        elif not re.search(_CLUSTER_COMMAND, before):
            phrase = text[start : start + _MAX_LOOKBACK]
            phrase = phrase[: _phrase_end(phrase, before, 0)]
            is_assigned = b"=" in text[name.end() : start]
            if re.search(_GOES_ON if is_assigned else rb"\S\s+\S", phrase):
                places = _in_sentence(phrase, is_assigned=is_assigned)
                yield from ((start + first, start + last) for first, last in places)
            else:
                end = _phrase_end(text, before, start)
                yield start, end


def _in_sentence(words: bytes, *, is_assigned: bool) -> Iterator[tuple[int, int]]:
    """Yields the places of the words that look like a secret, among those after the name of one."""
    first = re.match(rb"%s|[\"'].*|\S+" % QUOTED_STRING, words)
    if first and (is_assigned or not re.fullmatch(_PROSE_WORD, first[0])):
        yield first.span()
    yield from (word.span() for word in re.finditer(RANDOM_WORD, words))


def secret_word_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the words that follow the name of a secret without `=`, and look like one. In a
    configuration or a command, the rest of the line must stay readable."""
    for name in suspect_names(text):
        start = _value_start(name, is_free_text=False)
        word = re.compile(_WORD).match(text, start) if start else None
        if word:
            yield (word.start() + 1, word.end() - 1) if word[1] else word.span()


def _value_start(name: re.Match[bytes], *, is_free_text: bool) -> int:
    """Returns where the value of a name begins; 0 if no secret follows it."""
    text, word = name.string, name[0].lower()
    separator = re.compile(_SEPARATOR).match(text, name.end())
    if not separator or not is_secret_name(word):
        return 0
    at, sign, before = separator.end(), separator["sign"], text[name.start() - 1 : name.start()]
    # These are corosync's timeout, and the working directory in a line of sudo.
    if re.match(rb".*token\W+\d{1,7}[a-z]{0,3}\b|PWD=/", text[name.start() : at + 12], re.I):
        return 0
    if sign and sign != b":":
        return at if is_free_text and not text.startswith(b"lrm://", at) else 0
    if before == b"/":
        return 0
    is_password = re.search(_PASSWORD, word)
    # A host or a resource may be called `secret1`, and be followed by another one.
    is_within = re.search(CERTAIN_SECRET_NAME, word) and not re.search(_AMBIGUOUS, word)
    if is_within and not (is_password or sign) and re.search(rb"[\d.]", word):
        return 0
    link = re.compile(_LINKING_WORDS).match(text, at) if is_password else None
    at = link.end() if link else at
    if any(re.compile(words).match(text, at) for words in (_NO_VALUE, _REDIS_REFUSAL)):
        return 0
    # In `name=passwd` and "the parameter 'passwd'", the word is itself a value.
    is_mentioned = before == b"=" or (separator["quote"] in (b"'", b'"') and not sign)
    is_introduced = not is_mentioned and (is_password or (sign and re.search(_AMBIGUOUS, word)))
    is_quoted = is_password and not sign and text[at : at + 1] in (b"'", b'"')
    if is_introduced and (is_free_text or is_quoted):
        return at
    return at if re.compile(_LIKE_A_SECRET).match(text, at) else 0


def _phrase_end(text: bytes, before: bytes, start: int) -> int:
    """Returns the end of the secret that begins at `start`. What follows the brackets or quotes that are
    open `before` it stays, as log messages are recognised by it."""
    line = re.compile(rb"[^\r\n]*").match(text, start)
    rest = line[0] if line else b""
    closer = _open_closer(before)
    closed = re.match(rb"(.*\S) ?%s(?![^\s.,:;)\]])" % re.escape(closer), rest) if closer else None
    return start + len(re.sub(_FINAL_REASON, b"", closed[1] if closed else rest.rstrip()))


def _open_closer(before: bytes) -> bytes:
    """Returns what closes the outermost bracket or quote that a text leaves open; empty if none is."""
    closers: list[bytes] = []
    for mark in re.finditer(rb"[][()]|(?<!\w)[\"']|[\"'](?!\w)", before):
        if closers and mark[0] == closers[-1]:
            closers.pop()
        elif mark[0] in _CLOSERS:
            closers.append(_CLOSERS[mark[0]])
    return closers[0] if closers else b""
