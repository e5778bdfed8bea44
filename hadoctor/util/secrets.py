"""Finds all secrets in a text, and replaces them with stars. Every output that hides secrets uses these
functions.

A secret is recognised by its name. No parser is used, because the line that a report shows is often the
one that cannot be parsed. This module also runs under Python 3.6.

These are masked, with the module that finds them if it is not this one:

* `totem.key` (`secret_values`), and values that are named like a password, token, access key, Erlang cookie
  or SNMP community (`secret_names`);
* the value after such a name in a log line, an exit reason, a comment or an XML tag (`secret_phrases`);
* the arguments in `passwd_script`, and settings such as `DB_PW=`, `APP_KEY=` or `;AccountKey=` in a value;
* passwords and signatures in URLs, and the random path in the URL of an alert or webhook;
* passwords in JSON, SQL and commands, even if the command is a list of arguments, or the value of a
  parameter such as `monitor_cmd`;
* a password from the configuration, wherever a log repeats it (`known_passwords`);
* a value that a service rejects in its log, unless it is a short number, a switch or a path
  (`secret_phrases`);
* the arguments of unknown programs, except paths, in the command of a unit or of a hanging action, and where
  a log marks a command as such, as sudo does (`secret_arguments`).

Of a line in a script, task or guide, reports and diffs quote only the command, parameter or configuration
text that the finding is about. The rest becomes an ellipsis, unless it is mere syntax such as `sudo` or
`|| exit 1`. So `echo PASSWORD | sudo -S pcs property set` is shown from `pcs` on.

`docs/security.md` lists what is not masked."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache

from hadoctor.util.known_passwords import ENTITIES, any_of, known_passwords
from hadoctor.util.secret_arguments import (
    likely_password_places,
    quoted_argument_places,
    unknown_argument_places,
    with_plain_arguments,
)
from hadoctor.util.secret_names import CERTAIN_SECRET_NAME, is_secret_name
from hadoctor.util.secret_phrases import phrase_places, rejected_setting_places, secret_word_places
from hadoctor.util.secret_values import (
    BLANKS,
    QUOTED_STRING,
    REST_OF_LINE,
    SHELL_WORD,
    VALUE_UNLESS_PATH,
    corosync_key_places,
    damaged_value_place,
    is_corosync_conf,
    secret_value_places,
    starred,
    value_end,
)

_ORACLE_CLIENTS = (b"sqlplus", b"rman", b"dgmgrl", b"expdp", b"impdp", b"sqlldr")
"""The programs that take a login as `user/password@database`."""
_EXIT_REASON = re.compile(rb"(?:exit-?reason|exit_reason)=\"([^\"]+)\"")
_PARAMETER = (
    rb"=(?<!-params=)(?<!-restart=)(?:\"(?=[^\"\n &]*[ &])((?:[^\"\\\n]|\\[\s\S])*)\"|'([^'\n]*)')"
    rb"|\"[\w-]{1,99}=([^\"\n]*)\"|'[\w-]{1,99}=([^'\n]*)'|value: [\"']?([^\r\n]*)"
)
"""Matches a value that may hold a command. `op-secure-params` and `op-force-restart` in a CIB only list the
names of parameters."""
XML_START = rb"\s*<[?!A-Za-z]"
_XML_COMMENT = rb"<!--((?:(?!-->)[^<])*)|description=\"([^\"\n]*)"
_COMMENT = _XML_COMMENT + rb"|#(?<!\S#)(?![ \t]*(?:pcs|crm|primitive|params)\b)([^\n]*)"
"""Matches a comment or a description. A `#` before a cluster command is a prompt."""


def secret_places(text: bytes) -> list[tuple[int, int]]:
    """Returns the start and end of each secret in a text, in order. In a damaged line, a range covers
    everything that may belong to the secret."""
    merged: list[tuple[int, int]] = []
    places = [*corosync_key_places(text), *_named_places(text), *parameter_places(text)]
    for start, end in sorted((*places, *_variable_values(text, places))):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(end, merged[-1][1])
        elif start < end:
            merged.append((start, end))
    return merged


def _named_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets that a name or the syntax of a command marks as such."""
    yield from secret_value_places(text, damaged_value_place)
    yield from _secrets_in_messages(text)
    yield from secret_word_places(text)
    plain = with_plain_arguments(text)
    for form in {text, plain}:
        yield from _positional_passwords(form)
        yield from _passwords_in_commands(form)
    if plain != text:
        options = re.finditer(rb" (--[\w-]{1,99}) +(?!-)(?=(\S+))", plain)
        yield from (option.span(2) for option in options if is_secret_name(option[1]))


def parameter_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets within quoted values, such as the command in `monitor_cmd`."""
    for value in re.finditer(_PARAMETER, text):
        yield from _places_within(value, _command_places)


def value_has_secret(value: str) -> bool:
    """Returns whether a report would hide a part of a parameter's value."""
    data = value.encode(errors="replace")
    return bool(secret_places(data) or _command_places(data))


@lru_cache(maxsize=256)
def _command_places(command: bytes) -> tuple[tuple[int, int], ...]:
    keys = (match.span(1) for match in re.finditer(rb"[Kk]ey" + VALUE_UNLESS_PATH, command))
    return (*_named_places(command), *keys, *likely_password_places(command))


def comment_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets in the comments and descriptions of a file."""
    is_conf = is_corosync_conf(text)

    def places(comment: bytes) -> tuple[tuple[int, int], ...]:
        # The comments of a corosync.conf say much about its token, which is a timeout.
        comment = re.sub(rb"(?i)token", b"timer", comment) if is_conf else comment
        return (*_named_places(comment), *phrase_places(comment))

    for comment in re.finditer(_XML_COMMENT if re.match(XML_START, text) else _COMMENT, text):
        yield from _places_within(comment, places)


def _places_within(
    match: re.Match[bytes], find: Callable[[bytes], Iterable[tuple[int, int]]]
) -> Iterator[tuple[int, int]]:
    """Yields the places that `find` returns for the last group of a match. None goes beyond the group or
    divides an entity, so XML stays valid."""
    at, value = match.start(match.lastindex or 0), match[match.lastindex or 0]
    starts: Sequence[int] = range(len(value) + 1)
    if b"&" in value:
        characters = list(re.finditer(rb"(?s)&(#?\w+);|.", value))
        starts = [*(character.start() for character in characters), len(value)]
        value = b"".join(ENTITIES.get(character[1], character[0][:1]) for character in characters)
    return ((at + starts[start], at + starts[end]) for start, end in find(value))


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
    if b"auth" in text or b"pcs" in text:
        yield from _passwords_of_pcs(text)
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


def _passwords_of_pcs(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the place of the option -p in each login of pcs. A command with -u is one, however its other
    words are spelt."""
    # In YAML, the options may be on further lines without a backslash.
    further_lines = rb"(?:\r?\n[ \t]+-[up]%s)*" % REST_OF_LINE
    auth = rb"(?:host |cluster |local-) {0,50}auth\b" + REST_OF_LINE + further_lines
    commands = [command.span() for command in re.finditer(auth, text)]
    for line in re.finditer(rb"\bpcs\s" + REST_OF_LINE + further_lines, text):
        starts = [word.start() for word in re.compile(rb"\bpcs\s").finditer(text, *line.span())]
        spans = zip(starts, (*starts[1:], line.end()))  # noqa: B905 (Python 3.6)
        commands += (span for span in spans if re.compile(rb"\s-u").search(text, *span))
    for span in commands:
        given = re.compile(rb"\s-p" + BLANKS).search(text, *span)
        if given:
            yield given.end(), value_end(text, given.end(), in_params=False)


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
        yield from _places_within(reason, _line_places)
        if known:
            yield from (word.span() for word in known.finditer(text, *reason.span(1)))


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
        # A blank ends the secret in a tag that is wrapped or not closed, so the variable is searched for
        # in the next 100 bytes as well.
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


def mask_command(command: str) -> str:
    """Masks a text that is known to be a command line, and so has no sentence around its arguments."""
    text = command.encode("utf-8", "replace")
    places = _line_places(text)
    # A shell may run several programs, but a password may also contain their separators.
    for part in (*re.finditer(rb"(?s).+", text), *re.finditer(rb"[^;&|]+", text)):
        words = [word.span() for word in re.compile(rb"\S+").finditer(text, *part.span())]
        places += unknown_argument_places(text, words)
    return starred(text, places).decode("utf-8", "replace")


def _line_places(text: bytes) -> list[tuple[int, int]]:
    return [
        *secret_places(text),
        *rejected_setting_places(text),
        *phrase_places(text),
        *quoted_argument_places(text),
    ]
