"""Finds the values that belong to secret names, and corosync's key, even in a damaged configuration. This
module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator

from hadoctor.util.secret_names import CERTAIN_SECRET_NAME, is_secret_name, suspect_names

_NAME_JOINED_TO_VALUE = rb"(?i)[\w-]{0,30}?(?:passw(?:or)?d|token|community|[_i]key|_pass)|secret"
"""Matches the name of a secret that is joined to its value because the `=` was lost, as in `passwdabc`."""
_LOGIN_IN_URL = (
    rb"://[\w.%+@-]*:(?!\d{1,5}[/?#](?![^\s\"']{0,200}@[\w-]{1,63}(?:\.\w|:\d+\b)))"
    rb"((?:(?!://|</)[^\s\"']|\b'\b)+)@"
)
"""Matches the password in a URL. People do not escape it, so it extends to the last `@`. What looks like a
port and a path is a password only if a host with a dot or a port follows."""
_LOGIN_WITHOUT_SCHEME = (
    rb"(?<![^\s\"'=(])(?!systemd:|service:|mailto:)[A-Za-z][\w.%-]{0,63}:([^\s/\"':]{1,200})@"
    rb"(?:[\w-]{1,63}(?:\.\w|:\d)|\[|(?:tcp|unix)\()"
)
"""Matches `user:password@host`, as programs quote a URL. The host needs a dot or a port. The agent of a
template unit, such as `systemd:postgresql@15-main.service`, only looks like a login."""
_SIGNATURE_IN_URL = rb"[?&;](?i:sig|(?:x-[a-z]+-)?signature|key|auth)=([^\s&\"'<]+)"
"""Matches a part of a URL's query that grants access, and whose name is harmless elsewhere."""
_URL_WITH_PATH = rb"(https?://[\w.:@-]{1,300}/)([\w./:@%~+=-]+)"
_WEBHOOK = rb"\balert \S+ .{0,300}\sto\s|[Rr]ecipient|(?i:webhook|\bhooks\b)|^\s*Value: "
"""Matches a statement whose URL receives alerts. Anyone who knows the path can post to it."""
_RANDOM_PATH = rb"(?=[\w-]{8})[\w-]{0,40}(?:\d[A-Za-z]|[a-z][A-Z]|\d{4})"
_TAGGED_VALUE = rb">(?:<!\[CDATA\[)?([^<\n]{1,500}?)(?:\]\]>)?</(?:\w{1,20}:)?([\w.-]{1,99})>"
_SCRIPT_NAME = rb"(?:passw(?:or)?d|secret|token)[_-]script"
_SCRIPT_SETTINGS = (
    rb"%s(?:=|[\"']\s+value=)(?:\"((?:[^\"\\\n]|\\.)*)|'([^'\n]*))" % _SCRIPT_NAME,
    rb"value=\"([^\"\n]*)\"\s+name=\"\w{0,40}%s\"" % _SCRIPT_NAME,
    rb"\"\w{0,40}%s=([^\"\n]+)|'\w{0,40}%s=([^'\n]+)" % (_SCRIPT_NAME, _SCRIPT_NAME),
    rb"(?m)^[ \t]*\w{0,40}%s=([^\"'=\\\r\n]+)\r?$" % _SCRIPT_NAME,
    rb"%s=((?:\\ |[^\s\"'<\\])+)" % _SCRIPT_NAME,
)
"""Match the command that prints a secret, in the ways that crm text, XML and pcs write a parameter."""
VALUE_UNLESS_PATH = rb"=(?:\\?[\"']|&quot;|&apos;)?(?![/$%{])((?:(?!&quot;|&apos;)[^\s\"'<\\])+)"
"""Matches `=` and a word that is not a path or variable."""
_KEY_VALUE = rb"=(?![$%{]|/[a-z]{2,9}/)((?:(?!&#?\w{1,6};|-->)[^\s;\"'<\\]){1,2000})"
_KEYS_IN_CONNECTION_STRING = (
    rb";(?<=\S;)(?<!&quot;) ?(?:[A-Z][a-z]{1,20} ){0,3}\w{0,40}[Kk]ey" + _KEY_VALUE,
    rb"[Kk]ey" + _KEY_VALUE + rb"(?=; ?[A-Za-z][\w ]{0,40}=)",
    rb"Key(?==[\w+/-]{8})(?==[\w+/-]{0,99}\d)" + _KEY_VALUE,
)
"""Match a setting such as `AccountKey=` after or before another one, or alone if its value looks like a key.
The name is not enough, as `HandlePowerKey=ignore` shows."""
_MAX_LOOKBACK = 2048
"""How far the beginning of a statement or a tag is searched for."""
QUOTED_STRING = rb"\"(?:[^\"\\\n]|\\\r?[\s\S])*\"|'(?:[^'\\\n]|\\\r?\n?)*'"
_JINJA_TAG = rb"\{\{ (?:(?!\}\}|\{\{).){0,200}\}\}"
SHELL_WORD = rb"(?:%s|%s|\\\r?\n(?=\S)|\\[^\r\n]|[^\s\"'\\])+" % (QUOTED_STRING, _JINJA_TAG)
"""A value as a shell reads it: one word, with quotes, escapes and the tags of a template."""
BLANKS = rb"(?:[ \t]|\\\r?\n)*"
REST_OF_LINE = rb"(?:[^\\\r\n]|\\\r?\n?)*"
_AFTER_PARAMETER = (
    rb"[\"']?\$?[\w.-]+=[^\s=]|(?:op|meta|params|utilization|operations|clone|promotable)\s"
    rb"|pcmk_(?:host_(?:list|check|map)|delay_(?:base|max))[ \t]+="
    rb"|--(?:force|group|disabled|wait|no-default-ops)\b|&& |\|\| |[\r\n]|\Z"
)
"""Matches what can follow a parameter in crm text or a pcs command."""
_MIN_WRAPPED_LENGTH = 30
"""Only a value longer than this may have been broken across lines (see `_WRAPPED`)."""
_WRAPPED = rb"(?:\r?\n {8,99}[^\s=:]+=*(?=\r?\n|\Z))*"
"""On a terminal, pcs breaks a word that is too long for one line, and indents the rest."""
_UP_TO_NEXT_PAIR = rb"(?:%s|[^\"'\r\n]){1,200}?(?=\}, ?\{ ?name: )" % QUOTED_STRING
"""Matches a value in a YAML list on one line, if another `{name: ...}` follows."""
_XPATH_TEST = rb"@(?:name ?(?:!?=|,)|id ?,) ?(?:\\?[\"']|&quot;|&apos;)\Z"
"""Matches what precedes a name in an XPath, such as `@name='` or the end of `contains(@name, '`."""
_ATTRIBUTE = rb"\s+([\w:-]+)\s*=\s*(\"[^\"<]*\"|'[^'<]*')"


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
    if not is_corosync_conf(text):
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


def is_corosync_conf(text: bytes) -> bool:
    return b"totem" in text and re.search(rb"totem[\s:]{0,9}\{", text) is not None


def _stripped(match: re.Match[bytes]) -> tuple[int, int]:
    return match.start(1), match.start(1) + len(match[1].rstrip())


def secret_value_places(
    text: bytes, value_after: Callable[[re.Match[bytes]], tuple[int, int]]
) -> Iterator[tuple[int, int]]:
    """Yields the places of the values that belong to secret names, and of passwords in URLs. `value_after`
    finds the value of a name outside XML."""
    if b"@" in text:
        yield from (url.span(1) for url in re.finditer(_LOGIN_IN_URL, text))
        yield from (login.span(1) for login in re.finditer(_LOGIN_WITHOUT_SCHEME, text))
    if b"://" in text:
        yield from (query.span(1) for query in re.finditer(_SIGNATURE_IN_URL, text))
        yield from (
            url.span(2)
            for url in re.finditer(_URL_WITH_PATH, text)
            if re.search(_RANDOM_PATH, url[2])
            and re.search(_WEBHOOK, _statement_before(url) + url[0])
        )
    if b"_script" in text or b"-script" in text:
        yield from _script_places(text)
    for ending in (b"_PW", b"_pw", b"KEY"):
        if ending in text:
            yield from (match.span(1) for match in re.finditer(ending + VALUE_UNLESS_PATH, text))
    if b"ey=" in text:
        for pattern in _KEYS_IN_CONNECTION_STRING:
            yield from (key.span(1) for key in re.finditer(pattern, text))
    position, has_corosync_conf = 0, is_corosync_conf(text)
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


def _script_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields what may be the secret itself in a parameter such as `passwd_script`: all but its program."""
    program = re.compile(rb"(?:\{\{[^{}]*\}\}|\.{0,2}/|\$)\S* *|(?:echo|printf|cat) +")
    for pattern in _SCRIPT_SETTINGS:
        for setting in re.finditer(pattern, text):
            start, end = setting.span(setting.lastindex or 0)
            shown = program.match(text, start, end)
            start = shown.end() if shown else start
            if start < end:
                yield start, end


def _is_harmless_here(name: re.Match[bytes], has_corosync_conf: bool) -> bool:
    """Returns whether a name is harmless in its context, mainly corosync's `token`, whose value is a time
    or a template tag. In a corosync.conf, an ambiguous name such as `community` is harmless too; only the
    names in `CERTAIN_SECRET_NAME` are not."""
    if not name[0].lower().endswith(b"token"):
        return has_corosync_conf and not re.search(CERTAIN_SECRET_NAME, name[0].lower())
    # The Ansible role ha_cluster writes `name: token` and then `value: NUMBER`.
    number = rb"(?:[\"']?,?\s+value)?[ =:\"']{1,4}\d{1,7}[a-z]{0,3}(?![^\s\"',;)])|: ?(?:\{\{|<%=)"
    return bool(re.compile(number).match(name.string, name.end())) or (
        has_corosync_conf and not _in_parameters(name)
    )


def _is_folder(name: re.Match[bytes]) -> bool:
    """Returns whether a name is the PWD in a log line of sudo, which is the working directory."""
    return bool(re.compile(rb"PWD=/[^;\n]{0,500}; USER=").match(name.string, name.start()))


def _xml_values(name: re.Match[bytes]) -> list[tuple[int, int]]:
    """Returns the place of the value of the nvpair or element with this name, or of all that may be its value
    if the tag is damaged."""
    text, (start, end) = name.string, name.span()
    element = re.compile(_TAGGED_VALUE).match(text, end)
    if element and element[2] == name[0] and is_secret_name(name[0]):
        return [element.span(1)]
    if re.search(_XPATH_TEST, text[max(0, start - 20) : start]):
        # An XPath, as in an ACL, only selects the parameter, unless it also tests the value.
        tested = re.compile(rb"[^\r\n]{0,200}?@value ?!?=([^\r\n]*)").match(text, end)
        return [tested.span(1) if tested else (end, end)]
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
            return at, _skip(_UP_TO_NEXT_PAIR + rb"|[^\r\n]*", text, at)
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
        end = _skip(
            rb"(?:\\.|[^\n\\%s])+(?=%s(?:(?![^\s/>,}])|[:;.)]\s))" % (quote, quote), text, at
        )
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
