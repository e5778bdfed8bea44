"""Finds all secrets in a text, and replaces them with stars. Every output that hides secrets uses these
functions.

A secret is recognised by its name. No parser is used, because the line that a report shows is often the
one that cannot be parsed. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from hashlib import shake_256

from hadoctor.util.edit_distance import edit_distance

CERTAIN_SECRET_NAME = rb"passw|passphrase|secret|credential|(?:api|access|private|token)_?key"
_NAME = CERTAIN_SECRET_NAME + rb"|(?:token|community|(?<![a-z])(?:pass|pwd))$"
_HARMLESS = rb"[_-](?:script|file|path|dir|url|method|profile|use_empty)$"
"""Matches the end of a name that only says where a secret is or how it is used, as in `passwd_script`."""
_TYPO_CHECKED_NAMES = (
    b"password passwd passphrase secret token community apikey apitoken accesskey testpass"
)
"""The names of secrets that are also recognised if they are misspelt."""
_TYPOS = [(word, 1 if len(word) < 8 else 2) for word in _TYPO_CHECKED_NAMES.split()]
"""Each of these names, with the number of typos that is tolerated."""
_NOT_MISSPELT = (b"passed", b"taken", b"tokens")
"""Ordinary words that are within that number of typos."""
_NAME_JOINED_TO_VALUE = rb"(?i)[\w-]{0,30}?(?:passw(?:or)?d|token|community|[_i]key|_pass)|secret"
"""Matches the name of a secret that is joined to its value because the `=` was lost, as in `passwdabc`."""
_LOGIN_WITHOUT_SCHEME = (
    rb"(?<![^\s\"'=(])(?!systemd:|service:|mailto:)[A-Za-z][\w.%-]{0,63}:([^\s/@\"':]{1,200})@"
    rb"(?:[\w-]{1,63}(?:\.\w|:\d)|\[|(?:tcp|unix)\()"
)
"""Matches `user:password@host`, as programs quote a URL. The host needs a dot or a port. The agent of a
template unit, such as `systemd:postgresql@15-main.service`, only looks like a login."""
_PLACEHOLDER = r"(?s)\*+|[/$<{%@].*|lrm://.*"
"""Values that are not secret themselves: stars, a path, a template variable, and Pacemaker's
placeholder for values that it stores elsewhere (cibsecret)."""

_CHUNK_SIZE = 4096
_MAX_LOOKBACK = 2048
"""How far the beginning of a statement or a tag is searched for."""
_NORMALISE_WORDS = re.sub(
    rb"[^\w.-]", b" ", re.sub(rb"\d", b"0", bytes(range(256)).lower())
)
"""A table for `bytes.translate` that makes letters lower case and all digits equal, keeps `_.-`, and turns
the rest into blanks."""
QUOTED_STRING = rb"\"(?:[^\"\\\n]|\\\r?[\s\S])*\"|'(?:[^'\\\n]|\\\r?\n?)*'"
SHELL_WORD = rb"(?:" + QUOTED_STRING + rb"|\\\r?\n(?=\S)|\\[^\r\n]|[^\s\"'\\])+"
"""A value as a shell reads it: one word, with quotes and escapes."""
BLANKS = rb"(?:[ \t]|\\\r?\n)*"
REST_OF_LINE = rb"(?:[^\\\r\n]|\\\r?\n?)*"
_AFTER_PARAMETER = (
    rb"[\"']?\$?[\w.-]+=[^\s=]|(?:op|meta|params|utilization|operations|clone|promotable)\s"
    rb"|--(?:force|group|disabled|wait|no-default-ops)\b|&& |\|\| |[\r\n]|\Z"
)
"""Matches what can follow a parameter in crm text or a pcs command."""
_MIN_WRAPPED_LENGTH = 30
"""Only a value longer than this may have been broken across lines (see `_WRAPPED`)."""
_WRAPPED = rb"(?:\r?\n {8,99}[^\s=:]+=*(?=\r?\n|\Z))*"
"""On a terminal, pcs breaks a word that is too long for one line, and indents the rest."""
_ORACLE_CLIENTS = (b"sqlplus", b"rman", b"dgmgrl", b"expdp", b"impdp", b"sqlldr")
"""The programs that take a login as `user/password@database`."""
_ATTRIBUTE = rb"\s+([\w:-]+)\s*=\s*(\"[^\"<]*\"|'[^'<]*')"


@lru_cache(maxsize=4096)
def is_secret_name(name: bytes) -> bool:
    """Returns whether a parameter with this name holds a secret, even if the name is misspelt."""
    name = name[-100:].lower()
    parts = name.replace(b".", b"_").replace(b"-", b"_").split(b"_")
    secret = re.search(_NAME, name) or any(map(_is_misspelt, {parts[-1], b"".join(parts[-2:])}))
    return bool(secret) and not re.search(_HARMLESS, name)


def _is_misspelt(end: bytes) -> bool:
    """Returns whether the end of a name is one of the secret names in `_TYPOS`, give or take some typos."""
    for word, typos in _TYPOS:
        # Each letter that is foreign, extra or missing is a typo. This rules out nearly all names fast.
        least_typos = max(len(end.translate(None, word)), abs(len(end) - len(word)))
        if least_typos <= typos and edit_distance(end, word) <= typos:
            return end not in _NOT_MISSPELT
    return False


def is_secret(name: str, value: str) -> bool:
    """Returns whether a parameter has a secret in plain text."""
    return is_secret_name(name.encode()) and value != "" and not re.fullmatch(_PLACEHOLDER, value)


def mentions_secret(text: bytes) -> bool:
    """Returns whether a text has a word that may be the name of a secret."""
    return any(suspect_names(text))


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
    ]
    for start, end in sorted((*places, *_variable_values(text, places))):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(end, merged[-1][1])
        elif start < end:
            merged.append((start, end))
    return merged


def _positional_passwords(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of passwords without a name before them: the option -p of pcs, the input of passwd,
    and a new value in Pacemaker's log, where only the ID of the nvpair hints at its name."""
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
            option = re.compile(rb"\s-p" + BLANKS).search(text, *command.span())
            if option:
                yield option.end(), value_end(text, option.end(), in_params=False)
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
    if b"reason=" not in text:
        return
    reasons = [reason.span(1) for reason in EXIT_REASON.finditer(text) if reason[1] != b'""']
    known = Masks([text]).in_messages if reasons else None
    if known:
        for reason in reasons:
            yield from (match.span() for match in known.finditer(text, *reason))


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
    """Returns a message without its secrets, and without the arguments of the unknown programs that it
    quotes. Positions and line numbers stay valid."""
    return starred(text, (*secret_places(text), *quoted_argument_places(text)))


def starred(text: bytes, places: Iterable[tuple[int, int]]) -> bytes:
    """Returns the text with a star for each byte at these places, except line ends."""
    result = bytearray(text)
    for start, end in places:
        result[start:end] = re.sub(rb"[^\r\n]", b"*", text[start:end])
    return bytes(result)


def corosync_key_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of totem.key: in a corosync.conf, a comment, or the output of corosync-cmapctl."""
    if b"key" in text:
        line = rb"(?m)(?:^|[{#\r])[ \t]*(?:totem\.)?key(?: \(str\) =|[ \t]*[:=])[ \t]*(\S[^\r\n]*)"
        yield from (_stripped(match) for match in re.finditer(line, text))
    if not _is_conf(text):
        return
    # The name is misspelt or has no colon, and the key may go on in the next line.
    name = rb"(?im)^[^a-z\n#]{0,20}(?:k[key]{1,3}|ek?y)(?![\w.-])[ \t:=]*"
    damaged = name + rb"([^\r\n]*(?:\r?\n[^\s:{}#]+\r?$)*)"
    yield from (_stripped(match) for match in re.finditer(damaged, text))
    # Nothing else in a corosync.conf is such a long run of random characters. Random means at least 16
    # different ones, with a digit.
    for run in re.finditer(rb"(?<![\w+/.-])(?:key)?([\w+][\w+/=]{64,})", text):
        if len(set(run[1])) >= 16 and re.search(rb"\d", run[1]):
            yield run.span(1)


def _is_conf(text: bytes) -> bool:
    return b"totem" in text and re.search(rb"totem[\s:]{0,9}\{", text) is not None


def _stripped(match: re.Match[bytes]) -> tuple[int, int]:
    return match.start(1), match.start(1) + len(match[1].rstrip())


def secret_value_places(
    text: bytes, value_after: Callable[[re.Match[bytes]], tuple[int, int]]
) -> Iterator[tuple[int, int]]:
    """Yields the places of the values that belong to secret names, and of passwords in URLs. `value_after`
    finds the value of a name outside XML."""
    if b"@" in text:
        yield from (url.span(1) for url in re.finditer(rb"://[\w.%-]*:([^\s/@\"']+)@", text))
        yield from (login.span(1) for login in re.finditer(_LOGIN_WITHOUT_SCHEME, text))
    position, has_corosync_conf = 0, _is_conf(text)
    for name in suspect_names(text):
        if (
            name.start() < position
            or _is_harmless_here(name, has_corosync_conf)
            or _is_folder(name)
        ):
            continue
        for start, end in _xml_values(name) or [value_after(name)]:
            if start < end and text[start:end].strip(b"\"'") != b"lrm://":
                position = max(position, end)
                yield start, end


def suspect_names(text: bytes) -> Iterator[re.Match[bytes]]:
    """Yields the words that may be the name of a secret. A large text is searched in chunks: most have no
    such word, which the set of their words shows quickly."""
    word, at = re.compile(rb"[\w.-]+"), 0
    while at < len(text):
        last = word.match(text, at + _CHUNK_SIZE)
        end = last.end() if last else at + _CHUNK_SIZE
        if any(map(_is_suspect, set(text[at:end].translate(_NORMALISE_WORDS).split()))):
            yield from (match for match in word.finditer(text, at, end) if _is_suspect(match[0]))
        at = end


@lru_cache(maxsize=4096)
def _is_suspect(word: bytes) -> bool:
    if len(word) < 3:
        return False
    suspect = is_secret_name(word) or re.search(rb"token|community|_pass|passw", word.lower())
    return bool(suspect) and not re.search(_HARMLESS, word[-20:])


def _is_harmless_here(name: re.Match[bytes], has_corosync_conf: bool) -> bool:
    """Returns whether a name is harmless in its context, mainly corosync's `token`, whose value is a time
    or a template tag. In a corosync.conf, an ambiguous name such as `community` is harmless too; only the
    names in `CERTAIN_SECRET_NAME` are not."""
    if not name[0].lower().endswith(b"token"):
        return has_corosync_conf and not re.search(CERTAIN_SECRET_NAME, name[0].lower())
    number = rb"[ =:\"']{1,4}\d{1,7}[a-z]{0,3}(?![^\s\"',;)])|: ?(?:\{\{|<%=)"
    return bool(re.compile(number).match(name.string, name.end())) or (
        has_corosync_conf and not _in_parameters(name)
    )


def _is_folder(name: re.Match[bytes]) -> bool:
    """Returns whether a name is the PWD in a log line of sudo, which is the working directory."""
    return bool(re.compile(rb"PWD=/[^;\n]{0,500}; USER=").match(name.string, name.start()))


def _xml_values(name: re.Match[bytes]) -> list[tuple[int, int]]:
    """Returns the place of the value of the nvpair with this name, or of all that may be its value if the
    tag is damaged."""
    text, (start, end) = name.string, name.span()
    before = text[max(0, start - 12) : start]
    named = re.search(rb"(?:name(?:\W{1,5}|=&quot;)|(?<!id=)[\"'])\Z", before)
    assigned = re.compile(rb"=(?![\"'][/ ])").match(text, end)
    if not named or assigned or not is_secret_name(name[0]):
        return []
    earliest_start = max(0, start - _MAX_LOOKBACK)
    opening = max(earliest_start, text.rfind(b"<", earliest_start, start))
    tag = re.compile(rb"<([\w:-]+)(?:" + _ATTRIBUTE + rb")+\s*/?>").match(text, opening)
    # The rest of the word nvpair may be misspelt.
    is_nvpair = tag is not None and tag[1].startswith(b"nv")
    # The tag is intact if it parses and contains the name, unless it is an open nvpair without a value.
    if (
        tag
        and tag.end() > end
        and not (is_nvpair and b"value" not in tag[0] and tag[0][-2:] != b"/>")
    ):
        attributes = list(re.compile(_ATTRIBUTE).finditer(text, opening, tag.end()))
        # The attribute whose value contains the name: a list with at most one item.
        name_attributes = [
            attribute[1] for attribute in attributes if attribute.start() < start < attribute.end()
        ]
        # In an nvpair, the names of the attributes may be misspelt as well.
        return [
            (attribute.start(2) + 1, attribute.end(2) - 1)
            for attribute in attributes
            if (attribute[1] == b"value" and b"name" in name_attributes)
            or (
                is_nvpair
                and name_attributes not in ([], [b"value"], [b"id"])
                and attribute[1] not in (b"id", b"id-ref", *name_attributes)
            )
        ]
    return _in_damaged_tag(name, start - len(named[0]))


def _in_damaged_tag(name: re.Match[bytes], name_attribute_start: int) -> list[tuple[int, int]]:
    """Returns the places that may hold the value in a damaged nvpair."""
    text, earliest_start = name.string, max(0, name.start() - _MAX_LOOKBACK)
    begin = max(
        earliest_start,
        text.rfind(b"/>", earliest_start, name_attribute_start),
        text.rfind(b"<nvpair", earliest_start, name_attribute_start),
    )
    if all(text.find(word, begin, name.end() + 200) < 0 for word in (b"nvpair", b"value=")):
        return []
    following = re.compile(rb"<nvpair|</\w|\n\s{0,99}<").search(text, name.end())
    end = following.start() if following else len(text)
    after = _skip(rb"\W{0,99}value=?[\"']?|[\"']", text, name.end())
    earlier = re.compile(rb"value=?[\"']?|\bv[^=]{0,7}=").search(text, begin, name_attribute_start)
    return [*([(earlier.end(), name_attribute_start)] if earlier else []), (after, end)]


def _statement_before(name: re.Match[bytes]) -> bytes:
    """Returns the text before a name in its line, with the lines that it continues."""
    before = name.string[max(0, name.start() - _MAX_LOOKBACK) : name.start()]
    return before.replace(b"\\\n", b" ").replace(b"\\\r\n", b" ").rpartition(b"\n")[2]


def _in_parameters(name: re.Match[bytes]) -> bool:
    """Returns whether a name is among the parameters of a resource, in crm text, or a command or the output
    of pcs."""
    before = _statement_before(name)
    created = rb"(?:primitive|(?:stonith|resource) (?:create|update)) +\S{1,99} +\S"
    signs = (rb"params\s", b"stonith:", created, rb"(?:Attributes|Options): ")
    return any(re.search(sign, before) for sign in signs)


def damaged_value_place(name: re.Match[bytes]) -> tuple[int, int]:
    """Returns the place of what follows a name, up to where something else certainly begins; (0, 0) if the
    name has no value."""
    text, before, in_params = name.string, _statement_before(name), _in_parameters(name)
    if is_secret_name(name[0]):
        is_option, begins_line = name[0][:2] == b"--", not before.strip(b" \t#")
        at = _skip(rb"[ =]" if is_option else rb"[ \t]*=", text, name.end())
        if at > name.end() and (
            in_params or is_option or not begins_line or text[name.end()] == ord("=")
        ):
            return _assigned_value(text, at, before, in_params)
        # The name begins a line of an INI or YAML file.
        at = _skip(rb"[ \t]*[:=][ \t]*", text, name.end())
        if at > name.end() and begins_line:
            return at, _skip(rb"[^\r\n]*", text, at)
        # The Ansible role ha_cluster writes `name: NAME` and then `value: VALUE`.
        at = _skip(rb"[\"']?,?\s+value: +", text, name.end())
        if at > name.end() and before.rstrip(b"\"' ").endswith(b"name:"):
            return at, _skip(rb"[^\r\n]*", text, at)
    # Among parameters, a name without '=' is a mistake, and the secret follows.
    outside = before.rstrip(b"\"'\\")
    if not in_params or not outside[-1:].isspace() or _open_quote(outside):
        return 0, 0
    glued = re.match(_NAME_JOINED_TO_VALUE, name[0])
    if text[name.end() : name.end() + 1] == b"=" or not (glued or is_secret_name(name[0])):
        return 0, 0
    at = _skip(BLANKS, text, name.start() + glued.end() if glued else name.end())
    return at, value_end(text, at, in_params)


def _assigned_value(text: bytes, at: int, before: bytes, in_params: bool) -> tuple[int, int]:
    """Returns the place of the value that begins at `at`, after `name=`. `before` is the statement up to
    the name, and `in_params` says that the name is among the parameters of a resource."""
    quote = _open_quote(before)
    if quote:
        # The whole pair is quoted, as in "passwd=a b", so the value goes up to the closing quote.
        end = _skip(rb"(?:\\.|[^\n\\%s])+(?=%s(?![^\s/>,}]))" % (quote, quote), text, at)
        if end > at:
            following = _skip(BLANKS, text, end + 1)
            more = (
                in_params
                and following > end + 1
                and not re.compile(_AFTER_PARAMETER).match(text, following)
            )
            return at, value_end(text, following, in_params) if more else end
    start = _skip(BLANKS, text, at)
    if start > at and re.compile(_AFTER_PARAMETER).match(text, start):
        return 0, 0
    return start, value_end(text, start, in_params)


def _open_quote(before: bytes) -> bytes:
    """Returns the quote that is still open at the end of a text; empty if there is none."""
    unclosed = re.search(rb"[\"']", re.sub(QUOTED_STRING, b"", before.rpartition(b"<")[2]))
    return unclosed[0] if unclosed else b""


def value_end(text: bytes, at: int, in_params: bool) -> int:
    """Returns the end of the value that begins at `at`. Among the parameters of a resource (`in_params`),
    the value also includes the following words, up to the next parameter or keyword."""
    while True:
        end = _skip(SHELL_WORD, text, at)
        quote = text[end : end + 1]
        if quote in (b'"', b"'"):
            # The quote is not closed, or only in the next line if the text was wrapped.
            wrapped = rb"(?:\r?\n[^\n=%s]*%s(?!\S))?" % (quote, quote)
            return _skip(REST_OF_LINE + wrapped, text, end)
        end = _skip(_WRAPPED, text, end) if end - at > _MIN_WRAPPED_LENGTH else end
        following = _skip(BLANKS, text, end)
        if not in_params or following == at or re.compile(_AFTER_PARAMETER).match(text, following):
            return end
        at = following


def _skip(pattern: bytes, text: bytes, at: int) -> int:
    """Returns the position after the pattern; `at` if it does not match there."""
    match = re.compile(pattern).match(text, at)
    return match.end() if match else at


_CLUSTER_COMMAND = (
    rb"(?<![\w.-])(?:(?:pcs|crm|\$\{?_?(?:PCS|CRM|pcs|crm)\w{0,9}\}?\"?)[ \t]+(?:[a-z$\\]|-[fFw] |--)"
    rb"|(?:crm_[a-z]{1,12}|corosync-[a-z]{1,12}|cibadmin|cibsecret|stonith_admin|attrd_updater) +-"
    rb"|(?:systemctl|drbdadm) [a-z-]|params |kill -s 0 |reboot -f|sysrq-trigger)"
)
"""Matches the start of a cluster command, whose secrets `secret_places` can find. Such a command stays
readable even among the arguments of an unknown program, such as `sshpass`."""
_UNDERSTOOD_PROGRAM = (
    rb"pcs|crm\w*|corosync[\w-]*|pacemaker[\w-]*|cib(?:admin|secret)|stonith_admin|attrd_updater|sbd|booth"
    rb"|pvecm|ha-manager|drbd\w+|systemctl|service|journalctl|p?kill(?:all)?|reboot|shutdown|poweroff|halt"
    rb"|ip|tc|if(?:up|down|config|reload)|ethtool|nmcli|netplan|networkctl|nft|ip6?tables[\w-]*|ufw"
    rb"|firewall-cmd|apt(?:-get)?|dpkg|dnf|yum|rpm|zypper|needrestart|date|timedatectl|hostnamectl|sysctl"
    rb"|modprobe|setenforce|u?mount|[lv][vg](?:change|remove)|rm|mv|cp|ln|mkdir|ch(?:mod|own|grp|attr)"
    rb"|exportfs|fuser|hdbnsutil|cat|head|tail|tee|truncate"
    rb"|cd|set|sleep|exit|return|export|local|readonly|declare|test|\[|op|meta"
)
"""Matches the programs whose arguments are shown: the cluster's tools, commands that help to explain an
incident, and the shell's built-ins. `op` and `meta` are not programs: they begin the continuation of a crm
or pcs command whose backslash was lost."""
_WRAPPERS = {
    b"sudo": (b"gu", 0),
    b"env": (b"u", 0),
    b"nohup": (b"", 0),
    b"exec": (b"", 0),
    b"timeout": (b"ks", 1),
    b"ssh": (b"FJilop", 1),
}
"""The programs that run another one, each with the letters of its options that take a value, and the number
of its operands."""
_COMMAND_INTRODUCTION = (
    rb"COMMAND=|\bCMD \(|\b(?i:execut(?:e|ing)|run(?:ning)?|calling|command(?: failed| line)?|cmd)"
    rb"(?: command)?(?:(?::|=|: | )[\"'`\[]? ?(?=/(?:[\w.-]{1,40}/){0,6}(?:s?bin|exe|libexec)/)"
    rb"|(?:=|: )[\"'`\[]? ?(?=/|(?:[\w.-]{1,40} ){1,4}-{1,2}[A-Za-z]))|\bExecuting: "
)
"""Matches the words with which a message introduces a command line, such as sudo's `COMMAND=`."""
_BEFORE_OPTION = (
    rb"(?<![\w./$-])(?=[\w./$-]{1,200}[}\"]{0,2}(?:[ \t]|\\\r?\n){1,200}-{1,2}[A-Za-z])"
    rb"(?!(?:no|the|with|use|try|option) )(?![\w./$-]+ +-(?:[A-Z][A-Z\d_]+|inf(?:inity)?)\b)"
)
"""The beginning of a word that an option follows. `-EIO` and `-INFINITY` are no options, and a
sentence may mention one, as in "no -T specified"."""
_COMMAND_WORD = (
    rb"(?:[ \t]|\\\r?\n)*(?!(?:[]|;]|&&|\|\||failed|returned|exited)[:,.]?(?!\S)|\(code=)"
    rb"((?:-\w|[\w-]{1,99}=)?(?:%s)[^\s;:]*|\S*[^\s\"'`)\],;:])([\"'`)\],;:]*)" % QUOTED_STRING
)
"""A word of a command within other text, and the punctuation after it."""
_PATH = rb"\d?>{0,2}(?:/[\w.-]+){2,}/?"


def quoted_argument_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the arguments of the unknown programs that a text quotes.

    A command that the text does not announce is recognised by an option. Its end is unknown, so the words
    that may belong to the sentence around it are not masked."""
    if not re.search(rb"[ \t]--?[A-Za-z]|[ =:(\"'`\[]/|Executing: |COMMAND=", text):
        return
    starts = re.compile(
        rb"(?P<announced>%s)|(?=%s)|%s" % (_COMMAND_INTRODUCTION, _CLUSTER_COMMAND, _BEFORE_OPTION)
    )
    start = starts.search(text)
    while start:
        words = list(_command_words(text, start.end()))
        places = unknown_argument_places(text, words)
        if start["announced"]:
            yield from places
        else:
            yield from _without_prose(text, places)
        start = starts.search(text, words[-1][1] if words else start.end() + 1)


def _command_words(text: bytes, at: int) -> Iterator[tuple[int, int]]:
    """Yields the places of the words of the command that begins at `at` within other text."""
    pattern = re.compile(_COMMAND_WORD)
    word = pattern.match(text, at)
    while word:
        yield word.span(1)
        word = None if word[2].strip(b",") else pattern.match(text, word.end())


def unknown_argument_places(text: bytes, words: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """Returns the places of the arguments of a command, unless its program is understood. `words` are the
    places of all its words. Paths are not masked, as they often are the cause of a failure."""
    if not words:
        return []
    understood = re.compile(_CLUSTER_COMMAND).search(text, words[0][0], words[-1][1])
    limit = understood.start() if understood else len(text)
    letters_with_value, wrapper_words_left = b"", 0
    for number, (start, end) in enumerate(words):
        word = text[start:end]
        name = word.rpartition(b"/")[2]
        if word.startswith(b"-"):
            wrapper_words_left += len(word) == 2 and word[1] in letters_with_value
        elif wrapper_words_left:
            wrapper_words_left -= 1
        elif name in _WRAPPERS:
            letters_with_value, wrapper_words_left = _WRAPPERS[name]
        elif re.fullmatch(_UNDERSTOOD_PROGRAM, name):
            break
        elif not re.match(rb"\w+=", word):
            return [
                (first, min(last, limit))
                for first, last in words[number + 1 :]
                if first < limit and not re.fullmatch(_PATH, text[first:last])
            ]
    return []


def _without_prose(text: bytes, arguments: list[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """Yields the arguments without the names of options, and without the plain words and small numbers
    that are not the value of a short option."""
    previous_end, takes_value = 0, False
    for start, end in arguments:
        word = text[start:end]
        is_value = takes_value and not text[previous_end:start].strip(b" \t\\\r\n")
        option = re.match(rb"--[\w-]*=?|-[A-Za-z]", word)
        if option:
            yield start + option.end(), end
        elif is_value or not re.fullmatch(rb"\(?(?:[A-Za-z][a-z']*|\d{1,3}|rc=\d+)\.?", word):
            yield start, end
        previous_end, takes_value = end, bool(option) and len(word) == 2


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
EXIT_REASON = re.compile(rb"(?:exit-?reason|exit_reason)=(\"[^\"]*\")")
_ENTITIES = {b"lt": b"<", b"gt": b">", b"quot": b'"', b"apos": b"'", b"amp": b"&"}
KEY_MIN = 128
"""The shortest key that corosync accepts. A shorter one might be guessed from its digest."""
CUT_MIN = 80
"""hadoctor never shortens a log line to less than this, so a shorter line cannot end within a password."""


class Masks:
    """Finds secrets by their names, and the passwords of the given CIBs also by their values.

    `vocabulary` has the words by which log messages are recognised. A password that is one of them, or the
    name of a node or resource, is only masked next to its name: stars elsewhere would change findings, and
    would show which word the password is."""

    def __init__(self, cibs: Iterable[bytes], vocabulary: Iterable[bytes] = ()) -> None:
        known: set[bytes] = set()
        public = set(vocabulary)
        for cib in cibs:
            if b"<nvpair" in cib:
                places = list(secret_value_places(cib, lambda _: (0, 0)))
            else:
                # In crm or pcs text, names cannot be told from other words without a parser.
                places = list(secret_value_places(cib, damaged_value_place))
                public.update(re.findall(rb"[\w.-]+", starred(cib, places)))
            known.update(_unquoted(cib[start:end]) for start, end in places)
            public.update(re.findall(rb'\s(?:id|uname|type)="([^"]*)"', cib))
            public.update(re.findall(rb'"(?:cluster-name|username|login)" value="([^"]*)"', cib))
        # A password of up to three characters would match too many other words.
        known = {
            password for password in known | set(map(_unescaped, known)) if len(password) > 3
        } - public
        self.in_messages = _any_of(known)
        """Matches every known password."""
        self._beginnings = tuple(
            {password[:n] for password in known for n in range(4, min(len(password), 200))}
        )
        """The beginnings of the passwords, for a line that was cut within one."""
        # Outside messages, a simple word or a number is more likely to mean something else.
        simple = re.compile(rb".{,7}|[a-z]+|[\d.]+")
        self._anywhere = _any_of({password for password in known if not simple.fullmatch(password)})
        """Matches the passwords that are unusual enough to be masked in any text."""

    def text(self, data: bytes, path: str = "") -> bytes:
        """Masks the secrets in a file, or in the output of a command."""
        data = _mask_by_name(data, _MOUNT_OPTION if path == "/etc/fstab" else _MASKING_WORD)
        data = EXIT_REASON.sub(
            lambda reason: _replace_last_group(reason, 1, _hide(self.in_messages, reason[1])), data
        )
        return _hide(self._anywhere, data)

    def messages(self, data: bytes) -> bytes:
        """Masks the secrets in a log, error messages or a command line."""
        return _mask_by_name(_hide(self.in_messages, data), _MASKING_WORD)

    def line(self, text: str) -> str:
        """Masks the secrets in a line that is already decoded, and may have been cut within a password."""
        data = self.passwords(text).encode("utf-8", "replace")
        return _mask_by_name(data, _MASKING_WORD).decode("utf-8", "replace")

    def passwords(self, text: str) -> str:
        """Masks only the known passwords in a message, which may have been cut within one."""
        data = _hide(self.in_messages, text.encode("utf-8", "replace"))
        if len(data) >= CUT_MIN and data.endswith(self._beginnings):
            cut = max(len(beginning) for beginning in self._beginnings if data.endswith(beginning))
            data = data[:-cut] + b"*" * cut
        return data.decode("utf-8", "replace")


def _mask_by_name(data: bytes, word: re.Pattern[bytes]) -> bytes:
    """Masks the values of secret names, and replaces corosync keys. `word` matches one value."""

    def value_after(name: re.Match[bytes]) -> tuple[int, int]:
        sign = re.compile(rb"=| +" if name[0][:2] == b"--" else rb"=").match(data, name.end())
        value = word.match(data, sign.end()) if sign and is_secret_name(name[0]) else None
        return value.span() if value else (0, 0)

    masked, position = bytearray(data), 0
    changes = (
        change.span(2) for change in _LOGGED_CHANGE.finditer(data) if is_secret_name(change[1])
    )
    for start, end in (*secret_value_places(data, value_after), *changes):
        masked[start:end] = _stars(data[start:end])
    for start, end in sorted(corosync_key_places(data), key=lambda place: (place[0], -place[1])):
        if start >= position:
            masked[start:end], position = _replacement_key(data[start:end]), end
    return bytes(masked)


def _replacement_key(key: bytes) -> bytes:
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
    return quote + _SECRET_CHARACTER.sub(lambda match: match[1] or b"*", inner) + quote


def _replace_last_group(match: re.Match[bytes], last_group: int, new: bytes) -> bytes:
    return match.string[match.start() : match.start(last_group)] + new


def _any_of(texts: set[bytes]) -> re.Pattern[bytes] | None:
    """Returns a pattern for any of these texts. Short ones only match as whole words; longer ones also in
    `-Psecret`."""
    forms = [
        re.escape(text) if len(text) > 7 else rb"(?<!\w)" + re.escape(text) + rb"(?!\w)"
        for text in sorted(texts, key=len, reverse=True)
    ]
    return re.compile(b"|".join(forms)) if forms else None


def _hide(known: re.Pattern[bytes] | None, data: bytes) -> bytes:
    return known.sub(lambda match: b"*" * len(match[0]), data) if known else data
