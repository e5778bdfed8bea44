"""Finds all secrets in a text, and replaces them with stars. Every output that hides secrets uses these
functions.

A secret is recognised by its name. No parser is used, because the line that a report shows is often the
one that cannot be parsed. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

from hadoctor.util.known_passwords import any_of, known_passwords
from hadoctor.util.secret_arguments import quoted_argument_places
from hadoctor.util.secret_names import CERTAIN_SECRET_NAME, is_secret_name
from hadoctor.util.secret_phrases import phrase_places, secret_word_places
from hadoctor.util.secret_values import (
    BLANKS,
    QUOTED_STRING,
    REST_OF_LINE,
    SHELL_WORD,
    corosync_key_places,
    damaged_value_place,
    secret_value_places,
    starred,
    value_end,
)

_ORACLE_CLIENTS = (b"sqlplus", b"rman", b"dgmgrl", b"expdp", b"impdp", b"sqlldr")
"""The programs that take a login as `user/password@database`."""
_EXIT_REASON = re.compile(rb"(?:exit-?reason|exit_reason)=\"([^\"]+)\"")


def secret_places(text: bytes) -> list[tuple[int, int]]:
    """Returns the start and end of each secret in a text, in order. In a damaged line, a range covers
    everything that may belong to the secret."""
    merged: list[tuple[int, int]] = []
    places = [
        *corosync_key_places(text),
        *secret_value_places(text, damaged_value_place),
        *_positional_passwords(text),
        *_passwords_in_commands(text),
        *_secrets_in_messages(text),
        *secret_word_places(text),
    ]
    for start, end in sorted((*places, *_variable_values(text, places))):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(end, merged[-1][1])
        elif start < end:
            merged.append((start, end))
    return merged


def _positional_passwords(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of passwords without a name before them: the option -p of pcs and sshpass, a
    login in HAProxy or SQL, the input of passwd, and a new value in Pacemaker's log, where only the ID of the
    nvpair hints at its name."""
    if b"@value=" in text:
        for change in re.finditer(
            rb"nvpair\[@id='([^'\n]{1,300})'\]:[^\n]{0,300}?@value=(.*)", text
        ):
            if is_secret_name(change[1].rpartition(b"-")[2]) or re.search(
                CERTAIN_SECRET_NAME, change[1].lower()
            ):
                yield change.span(2)
    if b"auth" in text:
        # In YAML, the options may be on further lines without a backslash.
        auth = rb"(?:host |cluster |local-) {0,9}auth\b%s(?:\r?\n[ \t]+-[up]%s)*" % (
            REST_OF_LINE,
            REST_OF_LINE,
        )
        for command in re.finditer(auth, text):
            given = re.compile(rb"\s-p" + BLANKS).search(text, *command.span())
            if given:
                yield given.end(), value_end(text, given.end(), in_params=False)
    if b"auth " in text:
        yield from (login.span(1) for login in re.finditer(rb"\bauth +[\w.@-]+:([^\s\"']+)", text))
    if b"sshpass" in text:
        option = rb"sshpass(?:%s-[a-oq-z]\w*)*%s-p%s(%s)" % (BLANKS, BLANKS, BLANKS, SHELL_WORD)
        yield from (match.span(1) for match in re.finditer(option, text))
    if b"IDENTIFIED " in text or b"dentified " in text:
        clause = (
            rb"(?i)\bidentified (?:with \S+ )?(?:by|as) +(?:password +)?([\"'])(.*?)(?:\1(?!\w)|$)"
        )
        yield from (match.span(2) for match in re.finditer(clause, text, re.M))
    if b"passwd" in text:
        piped = rb"\b(?:echo|printf) ([^\n]{1,200}?) ?\| ?(?:(?:sudo|ssh) [^|\n]{0,60}?)?"
        program = rb"(?:/[a-z/]{1,12}/)?(?:ch)?passwd\b"
        for pattern in (piped + program, rb"passwd [^<\n]{0,60}<<< ?([^\r\n]+)"):
            yield from (match.span(1) for match in re.finditer(pattern, text))


def _passwords_in_commands(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets that a cluster command takes without `name=`."""
    if not any(word in text for word in (b"crm", b"cibsecret", b"attrd_updater", b" set ")):
        return
    gap = rb"(?:[ \t]|\\\r?\n){1,200}"
    word = rb"[^\s\\]{1,99}" + gap
    name, value = rb"[\"']?(?P<name>[\w.-]{1,99})[\"']?", rb"(?P<value>%s)" % SHELL_WORD
    for pattern in (
        rb"\b(?:param|secret|meta|attribute|status-attr)" + gap + word + b"set" + gap + name + gap,
        rb"cibsecret" + gap + rb"(?:-\w+%s){0,3}set" % gap + gap + word + word,
    ):
        for command in re.finditer(pattern + value, text):
            if is_secret_name(command.groupdict().get("name", b"password")):
                yield command.span("value")
    # The value of an option may be glued to it, and a short option may follow others, as in `-Qv`.
    option = rb"\s(?:-[A-Za-z]{0,3}?[%s]|--(?:%s)[a-z-]{0,12}=?)" + BLANKS
    names = re.compile(option % (b"pn", b"set-p|name|attr-n") + name)
    values = re.compile(option % (b"vUB", b"parameter-v|update|attr-v") + value)
    for command in re.finditer(
        rb"(?:crm_resource|crm_attribute|attrd_updater)" + REST_OF_LINE, text
    ):
        if any(is_secret_name(named["name"]) for named in names.finditer(text, *command.span())):
            yield from (given.span("value") for given in values.finditer(text, *command.span()))


def _secrets_in_messages(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of secrets in messages, HTTP headers and JSON, and in a CIB's exit reasons."""
    if b"uthorization" in text or b"Bearer " in text:
        header = rb"[Aa]uthorization[\"']?: ?[\"']?(?:[Bb]asic|[Bb]earer|[Tt]oken) ([\w.~+/=-]+)"
        for pattern in (header, rb"Bearer ([\w.~+/=-]{16,})"):
            yield from (match.span(1) for match in re.finditer(pattern, text))
    if any(program in text for program in _ORACLE_CLIENTS):
        login = rb"(?:%s)(?: +-\w+){0,4} +(?:\w+[ =])?[\"']?[\w#$]+/(\"[^\"]+\"|[^\s@\"']+)"
        matches = re.finditer(login % b"|".join(_ORACLE_CLIENTS), text)
        yield from (match.span(1) for match in matches)
    if b"assword: " in text:
        # The cause of a failure is not masked: "wrong password: access denied", "Password: su: failure", and
        # MySQL's "(using password: YES)".
        cause = rb"[A-Za-z][a-z]*:? [A-Za-z][a-z]|(?:YES|NO)\b"
        labelled = rb"(?<![^ (\['\"])[Pp]assword: (?!%s)(%s)" % (cause, SHELL_WORD)
        yield from (match.span(1) for match in re.finditer(labelled, text))
    if b'":' in text or b"':" in text:
        for pair in re.finditer(rb"[\"']([\w.-]{1,99})[\"']: ?(%s)" % QUOTED_STRING, text):
            if re.search(CERTAIN_SECRET_NAME, pair[1].lower()) and is_secret_name(pair[1]):
                yield pair.start(2) + 1, pair.end(2) - 1
    if b"reason=" in text and _EXIT_REASON.search(text):
        yield from exit_reason_places(text, any_of(known_passwords([text])))


def exit_reason_places(text: bytes, known: re.Pattern[bytes] | None) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets in the exit reasons of a CIB or a status, which are quoted lines.
    `known` matches the passwords of the configuration. The XML stays valid."""
    for reason in _EXIT_REASON.finditer(text):
        # Blanks fill up the place of an entity, so that positions stay valid.
        line = re.sub(rb"&(?:quot|apos);", b"     '", reason[1])
        repeated = [match.span() for match in known.finditer(reason[1])] if known else []
        entities = [entity.span() for entity in re.finditer(rb"&#?\w+;", reason[1])]
        for start, end in (*repeated, *_line_places(line)):
            cut = [(first, last) for first, last in entities if first < end and start < last]
            for first, last in ((start, end), *cut):
                yield reason.start(1) + first, reason.start(1) + last


def _variable_values(text: bytes, places: list[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """Yields the places of the values of the variables that these secrets come from, in a script or a
    playbook."""
    # The value of `token` is not followed. It is usually corosync's timeout, and a variable for the token
    # of an API has `token` in its own name, so it is found anyway.
    waiting = [place for place in places if b"token" not in text[max(0, place[0] - 8) : place[0]]]
    if not waiting or (b"$" not in text and b"{{" not in text):
        return
    use = re.compile(rb"(?:\$\{?|\{\{ ?(?:item\.)?)([A-Za-z_]\w*)")
    assigned: dict[bytes, list[tuple[int, int]]] = {}
    # The value in YAML is matched by a lookahead, as it may contain further assignments.
    for assignment in re.finditer(rb"\b(\w+)(?:=(%s)|: +(?=([^\r\n]{1,200})))" % SHELL_WORD, text):
        assigned.setdefault(assignment[1], []).append(
            assignment.span(2) if assignment[2] else assignment.span(3)
        )
    while waiting and assigned:
        start, end = waiting.pop()
        # A blank ends the secret in `passwd={{ name }}`, so the variable is searched for in the next 100
        # bytes as well.
        end += 100 if text.endswith(b"{{", start, end) else 0
        for name in use.findall(text, start, end):
            spans = assigned.pop(name, [])
            waiting += spans
            yield from spans


def mask_named_secrets(text: bytes) -> bytes:
    """Returns a configuration or one of hadoctor's own commands without its secrets. Positions and line
    numbers stay valid."""
    return starred(text, secret_places(text))


def mask_secrets(text: bytes) -> bytes:
    """Returns quoted lines, such as those of a log, without their secrets and without the arguments of
    unknown programs. Positions and line numbers stay valid."""
    return starred(text, _line_places(text))


@lru_cache(maxsize=2048)
def mask_line(line: str) -> str:
    """Applies `mask_secrets` to a line that is already decoded."""
    return mask_secrets(line.encode("utf-8", "replace")).decode("utf-8", "replace")


def _line_places(text: bytes) -> list[tuple[int, int]]:
    return [*secret_places(text), *phrase_places(text), *quoted_argument_places(text)]
