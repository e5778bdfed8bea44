"""Finds the placeholders in a template, and works out what each of them stands for."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.inputs.notations import CIB, CONF, DESCRIBED_ADDRESS, PCS, PCS_CONFIG
from hadoctor.collect.inputs.templates.tags import Tag

PLACEHOLDER_MARK = "\x01"
"""The character with which placeholders are overwritten in a copy of the text, so that all
offsets stay the same."""

_NAME = r"[A-Za-z_][\w.-]{0,80}"
_MARKED = rf"@@{_NAME}@@|%%{_NAME}%%|(?<![\w@])@[A-Z_]{{2,80}}@|__[A-Z][A-Z\d_]{{0,80}}__"
"""Placeholders of build tools: `@@name@@`, `%%name%%`, `@NAME@`, `__NAME__`."""
_BRACES = rf"(?<![%$\\])\{{{_NAME}\}}|#\{{[^{{}}\n]{{1,200}}\}}"
_ANGLES = (
    r"(?<!cat)(?<!cat )<<\w[\w .:/-]{0,80}>>|(?<!<)<\w[\w .,:/|-]{0,80}(?<![ /])>"
    r"|&lt;\w[\w .,:/|-]{0,80}(?:&gt;|>)"
)
"""`<address>`, `<192.0.2.1>`, `<<address>>` and `&lt;address&gt;`."""
_SHELL = (
    r"(?<!\\)(?:\$\{[^{}\n]{1,200}\}|\$\((?:[^()\n]|\([^()\n]{0,200}\)){1,400}\)|`[^`\n]{1,200}`"
    r"|\$(?!(?:id|role|name)[=-]|\w{1,80}:[\w-]{1,80}=)(?:[A-Za-z_]\w*|[\d@*]))"
)
"""Variables and command substitutions of the shell, except crm syntax such as `$id=` and `$role=`."""
_AGENT_VARIABLE = r"\$\{?(?:OCF_|HA_|CRM_)"
"""The variables that Pacemaker gives to agents. They are meant literally in a parameter."""
_OCTET = r"(?:\d{1,3}|\d{0,2}[xXyYzZ*#?]{1,3})"
BLANKED = (
    rf"(?<![\w.*-])(?:(?!(?:\d{{1,3}}\.){{3}}\d{{1,3}}(?![\w*#?]))(?:{_OCTET}\.){{3}}{_OCTET}"
    r"|a\.b\.c\.d|\*{3,40}|[xX]{3,40}(?:\.[\w.-]{1,200})?"
    r"|(?=[\da-f:]{0,40}[xX]{2})(?:[\da-fxX]{0,4}:){2,7}[\da-fxX]{1,4}"
    r"|(?i:(?:&lt;|[<\[(*])(?:redacted|hidden|removed|masked|censored)[\w-]{0,40}(?:&gt;|[>\])*]))"
    r"|REDACTED)(?![\w.*-])"
)
"""What people write in the place of a value before they publish a text: `10.0.x.x`, `***`, `xxx`,
`2001:db8:xxxx::1`, `[REDACTED]`."""
_STYLES = {
    PCS_CONFIG: _ANGLES,
    CONF: rf"{_MARKED}|{_BRACES}|{_ANGLES}|{_SHELL}|(?<=: )\{{{_NAME}(?=\r?$)",
    CIB: rf"{_MARKED}|{_BRACES}|{_SHELL}|(?<==[\"'])(?=<)(?:{_ANGLES})|&lt;[A-Z][\w -]{{0,80}}&gt;",
}
"""The placeholder syntaxes of the notations that differ from the default in `find_placeholders`."""
_COMMENTS = {CIB: r"<!--(?s:.*?)(?:-->|\Z)"}
_WORDS = re.compile(
    r"""(?P<end>\n)|\\\r?\n|(?P<word>(?:[^\s"'\\]|\\[^\r\n]"""
    r"""|"(?:[^"\\\n]|\\(?s:.))*"|'[^'\n]*'|["'])+)"""
)
_QUOTES = re.compile(r"""\\.|"(?:\\.|[^"\\\n])*"?|(?<!\S)#.*|('[^'\n]*'?)""")
"""Quoted strings, escapes and comments of the shell. Group 1 is a string in single quotes."""
_KEY_WITHOUT_COLON = re.compile(
    r"[ \t\x02]*(?:[a-z]\w*|ring\x01+_addr)(?:[ \t]*(?==)|(?=[ \t]))(?=[^{}]*\Z)"
)
"""The key of a setting in a corosync.conf, up to the `=` or blank that is in the place of its colon."""
_ATTRIBUTE = r"""(?<![\w:-])([\w:-]+)\s*=\s*("[^"]*"|'[^']*')"""
_NEXT_RESOURCE = re.compile(r"</?(?:primitive|template)\b|\Z")
_DEFINES = (
    "primitive rsc_template group clone ms master bundle location colocation order tag rsc_ticket"
).split()
_BEFORE_PAIRS = ("params", "meta", "attributes", "utilization", "property", "rsc_defaults")
"""The words of the crm shell after which `name=value` pairs follow."""
_TAKES_HOSTS = (
    r" (?:cluster (?:setup|auth|start|stop|enable|node (?:add|remove|delete))|host auth) "
)
_REFERRING_ATTRIBUTES = (
    "rsc with-rsc first then id-ref template type class provider name uname".split()
)


class Role(Enum):
    """What a placeholder represents."""

    VALUE = "the value of an option or parameter"
    ID = "the id of something that is defined here"
    WORD = "a keyword, an agent, or a reference"
    PAIRS = "any number of options"
    NODES = "any number of nodes for corosync"
    LINES = "any number of lines"


class PlaceholderWord(NamedTuple):
    """A word or value with placeholders in it."""

    start: int
    end: int
    role: Role
    enclosing_range: tuple[int, int]
    """The range of the option with its value, or else of the statement."""
    key: str = ""
    """The name of the option whose value it is, if any."""


def find_placeholders(
    text: str, kind: str, all_tags: list[Tag], unknown: Sequence[tuple[int, int]] = ()
) -> list[tuple[int, int]]:
    """Returns the places of the placeholders and blanked values outside comments, in order. `unknown` has
    further ranges to treat as placeholders; one with a tag in it is left out."""
    places = [(tag.start, tag.end) for tag in all_tags if tag.kind == "value"]
    covered = cover_placeholders(text, places)
    places += (
        (start, end)
        for start, end in unknown
        if {PLACEHOLDER_MARK, CONTROL_MARK}.isdisjoint(covered[start:end])
    )
    if kind == CONF:
        matches = re.finditer(DESCRIBED_ADDRESS, cover_placeholders(text, sorted(places)))
        places += (match.span("described") for match in matches)
    places.sort()
    comment = _COMMENTS.get(kind, rf"^[ \t{CONTROL_MARK}]*#.*")
    styles = _STYLES.get(kind, rf"{_MARKED}|{_BRACES}|{_ANGLES}|{_SHELL}")
    plain = cover_placeholders(text, places)
    plain = _QUOTES.sub(_blank_single_quoted, plain) if kind == PCS else plain
    places, starts = [], dict(places)
    for match in re.finditer(
        rf"(?m)(?P<comment>{comment})|{PLACEHOLDER_MARK}+|{styles}|{BLANKED}", plain
    ):
        start, end = match.span()
        # Tags that touch each other are one run of marks. Split it into the single tags again.
        if start in starts:
            while start < end and start in starts:
                places.append((start, starts[start]))
                start = starts[start]
        elif not match["comment"] and not re.match(
            f"{_AGENT_VARIABLE}|{PLACEHOLDER_MARK}", match[0]
        ):
            places.append((start, end))
    return places


def _blank_single_quoted(quoted: re.Match[str]) -> str:
    """Blanks out `$` and backticks in single quotes, where the shell expands nothing."""
    return re.sub("[$`]", " ", quoted[0]) if quoted[1] else quoted[0]


def cover_placeholders(
    text: str, places: list[tuple[int, int]], mark: str = PLACEHOLDER_MARK
) -> str:
    """Returns the text with these places overwritten by `mark`."""
    parts: list[str] = []
    at = 0
    for start, end in places:
        parts += text[at:start], mark * (end - start)
        at = end
    return "".join((*parts, text[at:]))


def placeholder_words(masked_text: str, kind: str) -> list[PlaceholderWord]:
    """Returns the words and values that have placeholders in them, in order. The tags and placeholders in
    the text must be covered."""
    candidates = (
        _words_in_conf(masked_text)
        if kind == CONF
        else _words_in_xml(masked_text)
        if kind == CIB
        else _words_in_commands(masked_text, kind)
    )
    trimmed = (
        _trimmed(word, masked_text)
        for word in candidates
        if PLACEHOLDER_MARK in masked_text[word.start : word.end]
    )
    return sorted(trimmed, key=lambda word: word.start)


def _trimmed(word: PlaceholderWord, masked_text: str) -> PlaceholderWord:
    text = masked_text[word.start : word.end]
    edges = f"{CONTROL_MARK} \t\r\"'"
    start = word.end - len(text.lstrip(edges))
    return word._replace(start=start, end=start + len(text.strip(edges)))


def _words_in_conf(masked_text: str) -> Iterator[PlaceholderWord]:
    for line in re.finditer(r"(?m)^.+", masked_text):
        key, colon, _ = line[0].partition(":")
        start, end = enclosing_range = line.span()
        if not colon and (mistyped := _KEY_WITHOUT_COLON.match(key)):
            key, colon = mistyped[0], key[mistyped.end()]
        if colon:
            # In `ring{{ n }}_addr`, the placeholder in the key is a link number, which gets the key `ring`.
            # In any other key, it is an unknown word.
            name = re.sub(f"{PLACEHOLDER_MARK}+", "X", key.strip(f" \t{CONTROL_MARK}"))
            role = Role.VALUE if name == "ringX_addr" else Role.WORD
            yield PlaceholderWord(
                start, start + len(key), role, enclosing_range, "ring" if role is Role.VALUE else ""
            )
            yield PlaceholderWord(
                start + len(key) + 1,
                end,
                Role.VALUE,
                enclosing_range,
                re.sub(r"^ring\d_", "ringX_", name),
            )
        elif "{" in key:
            yield PlaceholderWord(start, start + key.index("{"), Role.WORD, enclosing_range)
            yield PlaceholderWord(start + key.index("{") + 1, end, Role.LINES, enclosing_range)
        else:
            for run in re.finditer(r"[^}]+", key):
                yield PlaceholderWord(
                    start + run.start(), start + run.end(), Role.LINES, enclosing_range
                )


def _words_in_xml(masked_text: str) -> Iterator[PlaceholderWord]:
    for tag in re.finditer(rf"<[^<>]*>|{PLACEHOLDER_MARK}+", masked_text):
        if PLACEHOLDER_MARK not in tag[0]:
            continue
        start, attributes = tag.start(), list(re.finditer(_ATTRIBUTE, tag[0]))
        name = next((attribute[2][1:-1] for attribute in attributes if attribute[1] == "name"), "")
        resource = _end_of_resource(masked_text, tag) if _NEXT_RESOURCE.match(tag[0]) else 0
        for attribute in attributes:
            role = (
                Role.ID
                if attribute[1] == "id"
                else Role.WORD
                if attribute[1] in _REFERRING_ATTRIBUTES
                else Role.VALUE
            )
            role = Role.WORD if role is Role.ID and tag[0].startswith("<resource_ref") else role
            key = name if attribute[1] == "value" else attribute[1]
            enclosing_range = (
                tag.span()
                if attribute[1] == "value"
                else (start + attribute.start(), start + attribute.end())
            )
            if role is Role.WORD and resource:
                enclosing_range = start, resource
            yield PlaceholderWord(
                start + attribute.start(2), start + attribute.end(2), role, enclosing_range, key
            )
        outside = re.sub(_ATTRIBUTE, lambda match: " " * len(match[0]), tag[0])
        for run in re.finditer(f"{PLACEHOLDER_MARK}+", outside):
            yield PlaceholderWord(start + run.start(), start + run.end(), Role.LINES, tag.span())


def _end_of_resource(masked_text: str, tag: re.Match[str]) -> int:
    """Returns where the resource that begins with `tag` ends. All of its parameters and operations depend
    on its agent."""
    following = _NEXT_RESOURCE.search(masked_text, tag.end())
    return tag.end() if tag[0].endswith("/>") or not following else following.start()


def _words_in_commands(masked_text: str, kind: str) -> Iterator[PlaceholderWord]:
    for words in split_statements(masked_text, kind):
        yield from _words_in_statement(words, kind)


def split_statements(masked_text: str, kind: str) -> Iterator[list[re.Match[str]]]:
    """Yields the words of each statement or command."""
    words: list[re.Match[str]] = []
    for token in _WORDS.finditer(masked_text + "\n\n"):
        if token["word"] and token[0].strip(CONTROL_MARK):
            words.append(token)
        elif token["end"] and words:
            comment = (n for n, word in enumerate(words) if n and kind == PCS and word[0][0] == "#")
            yield words[: next(comment, None)]
            words = []


def _words_in_statement(words: list[re.Match[str]], kind: str) -> Iterator[PlaceholderWord]:
    texts = [word[0].replace(CONTROL_MARK, "") for word in words]
    statement = words[0].start(), words[-1].end()
    if texts[0].startswith(PLACEHOLDER_MARK):
        yield PlaceholderWord(*statement, Role.LINES, statement)
        return
    # A placeholder that is a whole word can stand for any number of options, but only where options may
    # follow.
    takes_pairs = not {"cluster", "constraint", "location", "quorum"}.intersection(texts[:4])
    hosts = kind == PCS and re.search(_TAKES_HOSTS, " ".join(texts[:6]))
    pairs_may_follow = False
    for number, (word, text) in enumerate(zip(words, texts, strict=True)):
        before = texts[max(0, number - 4) : number]
        key, equals, _ = word[0].partition("=")
        start, end = word.span()
        if equals:
            name = key.replace(CONTROL_MARK, "").strip("\"'")
            yield PlaceholderWord(start, start + len(key), Role.WORD, statement)
            name = "score" if {"prefers", "avoids"}.intersection(texts[:number][:8]) else name
            role = Role.ID if name in ("id", "$id") else Role.VALUE
            yield PlaceholderWord(start + len(key) + 1, end, role, (start, end), name)
        elif _is_id(before, kind):
            yield PlaceholderWord(start, end, Role.ID, (start, end))
        elif before[-1:] == ["-f"]:
            yield PlaceholderWord(start, end, Role.VALUE, (start, end), "file")
        elif hosts and before[-1:] in (["setup"], ["--name"], ["-u"], ["-p"]):
            name = "password" if before[-1] == "-p" else "name"
            yield PlaceholderWord(start, end, Role.VALUE, (start, end), name)
        elif hosts:
            yield PlaceholderWord(start, end, Role.NODES, (start, end))
        elif kind != PCS and re.fullmatch(f"-?{PLACEHOLDER_MARK}+:", text):
            yield PlaceholderWord(
                start, start + word[0].index(":"), Role.VALUE, (start, end), "score"
            )
        elif pairs_may_follow and before[-1] != "op" and not text.strip(PLACEHOLDER_MARK):
            yield PlaceholderWord(start, end, Role.PAIRS, statement)
        else:
            yield PlaceholderWord(start, end, Role.WORD, statement)
        after_agent = (
            before[-2:-1] == ["create"] if kind == PCS else texts[0] == "primitive" and number == 2
        )
        opens = bool(equals) or after_agent or text in _BEFORE_PAIRS or text in ("set", "defaults")
        pairs_may_follow = takes_pairs and (
            opens or (pairs_may_follow and PLACEHOLDER_MARK in text)
        )


def _is_id(before: list[str], kind: str) -> bool:
    """Returns whether the word after the words `before` is the id that a statement defines."""
    if kind == PCS:
        return before[-1:] in (["create"], ["--group"]) or before[-2:] == ["group", "add"]
    return len(before) == 1 and before[0] in _DEFINES


CONTROL_MARK = "\x02"
"""The character that overwrites the tags that print nothing, as `PLACEHOLDER_MARK` does for placeholders."""


def cover_control_tags(text: str, all_tags: list[Tag]) -> str:
    """Returns the text with the tags that print nothing overwritten by CONTROL_MARK. A line that has only
    such tags is overwritten completely."""
    places = [(tag.start, tag.end) for tag in all_tags if tag.kind != "value"]
    text = cover_placeholders(text, places, CONTROL_MARK)
    alone = rf"(?m)^[ \t]*{CONTROL_MARK}[ \t{CONTROL_MARK}]*\r?$\n?"
    return re.sub(alone, lambda line: CONTROL_MARK * len(line[0]), text)
