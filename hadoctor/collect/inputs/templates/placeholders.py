"""Finds the placeholders in a template, and works out what each of them stands for."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from enum import Enum
from functools import lru_cache
from itertools import islice
from typing import NamedTuple

from hadoctor.collect.inputs.language import CIB, CONF, PCS, PCS_CONFIG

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
    words: list[re.Match[str]] = []
    for token in _WORDS.finditer(masked_text + "\n\n"):
        if token["word"] and token[0].strip(CONTROL_MARK):
            words.append(token)
        elif token["end"] and words:
            comment = (n for n, word in enumerate(words) if n and kind == PCS and word[0][0] == "#")
            yield from _words_in_statement(words[: next(comment, None)], kind)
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
MAX_NESTING = 64
"""The most conditions and loops around one line."""
MAX_READINGS = 20
_COMPARISON = r"""(\S+) (==|!=|(?:not )?in(?= [\[(])) [\[(]?((?:(?:"[^"]*"|'[^']*'),? ?)+)[\])]?"""
"""A condition that compares a variable with strings."""
_ITERATION_COUNTS = (2, 3, 1, 4)
"""How often an outermost loop runs in the first reading, the second, and so on."""

_TAG_START = re.compile(r"\{[{%]|(?<!\$)\{#|<%")
_TAG_ENDS = {"{{": "}}", "{%": "%}", "{#": "#}", "<%": "%>"}
_MAX_TAG_LENGTH = 2000
_GO_CONTROL = r"(?:if|range|with) .*|else(?: if .*)?|end|/\*.*|\$\w+ :?= .*"
"""The `{{ … }}` tags of Go templates that print nothing."""
_TAG_KINDS = (
    ("elif", r"(?:\} ?)?(?:elif|elsif|else if|when)\b(.*)"),
    ("else", r"(?:\} ?)?else\b()"),
    ("end", r"(?:end(?:if|for|macro|set|call|filter|block|with)?\b|\}$)()"),
    ("if", r"if\b(.*)"),
    ("if", r"(unless\b.*)"),
    ("for", r"(?:for|range|while)\b(.*)"),
    ("for", r"(.*(?:\bdo|\{) ?\|[^|]*\||.*\|[^|]*\| ?\{|.*\bdo)$"),
    ("unused", r"(?:macro\b|set \w+$|case\b)()"),
    ("block", r"(?:block|filter|with|call)\b()"),
    ("include", r"(?:include|extends)\b()"),
)
"""The kind of a control tag, by a pattern whose group is its condition. The text in an `unused` block, such
as a macro, is not printed in its place; that in a `block` always is."""


class Tag(NamedTuple):
    """A tag of a template language."""

    start: int
    end: int
    kind: str
    """`value` if it prints something, `silent` if it neither prints nor selects lines, or a kind from
    `_TAG_KINDS`."""
    condition: str = ""


def find_tags(text: str) -> Iterator[Tag]:
    at, last_erb_end = 0, text.rfind("%>")
    while opening := _TAG_START.search(text, at):
        start, at = opening.span()
        # An ERB tag may hold a whole program, so its length is not limited.
        close = text.find(
            _TAG_ENDS[opening[0]],
            at,
            last_erb_end + 2 if opening[0] == "<%" else at + _MAX_TAG_LENGTH,
        )
        body = text[at:close] if close > 0 else ""
        # `totem {{` is a typo, and `node {# first` has a comment.
        if not body or (opening[0] != "{%" and start and _is_section_brace(text, start, body)):
            continue
        at = close + 2
        code = " ".join(body.strip("-+~").split())
        if opening[0] == "{#" or body[0] == "#":
            yield Tag(start, at, "silent")
        elif body[0] == "=" or (opening[0] == "{{" and not re.fullmatch(_GO_CONTROL, code)):
            # A tag such as `{{ ansible_managed }}` at the beginning of a line prints a comment.
            comment = re.match(r"\S*(?:managed|header|banner)\w*(?:$| ?\|)|.*\| ?comment\b", code)
            alone = not text[max(0, start - 80) : start].rpartition("\n")[2]
            yield Tag(start, at, "silent" if comment and alone else "value")
        else:
            yield Tag(start, at, *_classify_tag(code))


def _is_section_brace(text: str, start: int, body: str) -> bool:
    """Returns whether the brace at `start` opens a section of a corosync.conf rather than a tag."""
    line = text[max(0, start - 40) : start].rpartition("\n")[2]
    return "\n" in body and text[start] == "{" and bool(re.fullmatch(r"\s*[a-z_]+ ?", line))


def _classify_tag(code: str) -> tuple[str, str]:
    # Only the two ends of long code matter for its kind.
    code = code if len(code) < 300 else f"{code[:150]} {code[-150:]}"
    # Ruby code that closes its own blocks selects no lines.
    if re.search(r"[ ;]end$", code) and not code.startswith("end"):
        return "silent", ""
    for kind, pattern in _TAG_KINDS:
        if match := re.match(pattern, code):
            return kind, match[1].strip(" {:")
    return "silent", ""


def cover_control_tags(text: str, all_tags: list[Tag]) -> str:
    """Returns the text with the tags that print nothing overwritten by CONTROL_MARK. A line that has only
    such tags is overwritten completely."""
    places = [(tag.start, tag.end) for tag in all_tags if tag.kind != "value"]
    text = cover_placeholders(text, places, CONTROL_MARK)
    alone = rf"(?m)^[ \t]*{CONTROL_MARK}[ \t{CONTROL_MARK}]*\r?$\n?"
    return re.sub(alone, lambda line: CONTROL_MARK * len(line[0]), text)


Conditions = dict[str, bool]
"""Conditions, and whether they hold."""


class TemplateBlock(NamedTuple):
    """Text between two tags, or a loop."""

    conditions: Conditions
    """The conditions under which it is printed."""
    start: int
    end: int
    body: list[TemplateBlock] | None = None
    """The blocks inside a loop; None for plain text."""


class _OpenBlock(NamedTuple):
    """A condition, loop or other block whose end tag has not been reached yet."""

    kind: str
    conditions: Conditions
    """The conditions for the text that follows."""
    otherwise: Conditions
    """The conditions for the next branch."""
    blocks: list[TemplateBlock]
    """The list that receives the text that follows. For text that is never printed, it is a list that
    nobody reads."""


def parse_blocks(all_tags: list[Tag], size: int) -> list[TemplateBlock] | None:
    """Returns the blocks of a text of length `size`; None if the tags do not fit together."""
    stack, at = [_OpenBlock("", {}, {}, [])], 0
    for start, end, kind, condition in all_tags:
        if kind in ("value", "silent", "include"):
            continue
        top = stack[-1]
        if top.kind != "unused":
            top.blocks.append(TemplateBlock(top.conditions, at, start))
        at = end
        if kind in ("elif", "else", "end"):
            stack.pop()
        if not stack or len(stack) + len(top.conditions) > MAX_NESTING:
            return None
        if kind in ("if", "elif"):
            before = top.conditions if kind == "if" else top.otherwise
            # `not x` is the same condition as `x`, with the opposite outcome.
            name = re.sub(r"^(?:not |! ?|unless )(?=\S+$)", "", condition)
            holds = name == condition
            into = [] if top.kind == "unused" and kind == "if" else stack[-1].blocks
            stack.append(_OpenBlock("if", before | {name: holds}, before | {name: not holds}, into))
        elif kind == "else":
            # The `else` of a loop is only for zero iterations, which no reading has.
            stack.append(
                _OpenBlock("if", top.otherwise, {}, [] if top.kind == "for" else top.blocks)
            )
        elif kind == "for":
            body: list[TemplateBlock] = []
            top.blocks.append(TemplateBlock(top.conditions, start, end, body))
            stack.append(_OpenBlock(kind, top.conditions, {}, body))
        elif kind != "end":
            stack.append(
                _OpenBlock(
                    kind, top.conditions, top.conditions, top.blocks if kind == "block" else []
                )
            )
    stack[0].blocks.append(TemplateBlock({}, at, size))
    return stack[0].blocks if len(stack) == 1 else None


def flatten(tree: list[TemplateBlock]) -> Iterator[TemplateBlock]:
    for block in tree:
        yield from [block] if block.body is None else flatten(block.body)


def conditions_by_reading(tree: list[TemplateBlock], minimum: int) -> list[Conditions]:
    """Returns which conditions hold in each reading. There are at least `minimum` readings.

    In the first readings all, none and alternating conditions hold. Further readings are added in pairs
    that differ as much as possible, until each branch is in two of them: `engine/templates.py` reports only
    what at least two readings agree on."""
    branches = list(
        {tuple(block.conditions.items()): block.conditions for block in flatten(tree)}.values()
    )
    names = list(dict.fromkeys(name for required in branches for name in required))
    # Two readings are needed for all and no conditions, and two more for each bit of a condition's index, up
    # to a total of 8.
    minimum = max(minimum, min(8, 2 + 2 * max(0, len(names) - 1).bit_length()))
    chosen: list[Conditions] = []
    seen: Counter[int] = Counter()
    wanted: Conditions = {}
    for number in range(MAX_READINGS):
        if number >= minimum and number % 2 == 0:
            wanted = {}
            for required in (branch for n, branch in enumerate(branches) if seen[n] < 2):
                if all(wanted.get(name, holds) == holds for name, holds in required.items()):
                    wanted |= required
            if not wanted:
                break
        # Each pair of readings uses one bit of a condition's index to decide whether it holds, so that any
        # two conditions differ in some reading. The second reading of a pair is the opposite of the first. If
        # `bit` is -1, all conditions have the same value.
        bit = number // 2 - 1 if number < minimum else -1
        holds = {
            name: ((n >> bit if bit >= 0 else 0) + number) % 2 == 0 for n, name in enumerate(names)
        }
        chosen.append(_consistent(holds | wanted, wanted))
        seen.update(n for n, branch in enumerate(branches) if branch.items() <= chosen[-1].items())
    return chosen


def _consistent(holds: Conditions, wanted: Conditions) -> Conditions:
    """Returns the conditions as they are if each variable that they compare with strings has one value, as
    for `cloud == "aws"` and `cloud not in ["aws", "gcp"]`. The value that agrees best is chosen."""
    tests: dict[str, dict[str, tuple[list[str], bool]]] = {}
    for name in holds:
        if match := re.fullmatch(_COMPARISON, name):
            strings = re.findall(r"""["']([^"']*)["']""", match[3])
            tests.setdefault(match[1], {})[name] = strings, match[2] in ("==", "in")
    for by_name in tests.values():
        candidates = (string for strings, _ in by_name.values() for string in strings)
        outcomes = (
            {name: (value in strings) == is_equal for name, (strings, is_equal) in by_name.items()}
            for value in (*islice(candidates, MAX_READINGS), None)
        )
        holds |= max(
            outcomes,
            key=lambda outcome: (
                len(outcome.items() & wanted.items()),
                len(outcome.items() & holds.items()),
            ),
        )
    return holds


def selected_blocks(
    tree: list[TemplateBlock], holds: Conditions, reading: int, iterations: tuple[int, ...] = ()
) -> Iterator[tuple[TemplateBlock, tuple[int, ...]]]:
    """Yields the blocks of one reading, each with the iteration numbers of the loops around it."""
    count = _iteration_count(reading, len(iterations) - 1)
    known = (
        {"loop.first": iterations[-1] == 0, "loop.last": iterations[-1] == count - 1}
        if iterations
        else {}
    )
    for block in tree:
        if any(
            known.get(name, holds.get(name)) != value for name, value in block.conditions.items()
        ):
            continue
        if block.body is None:
            yield block, iterations
            continue
        for number in range(_iteration_count(reading, len(iterations))):
            yield from selected_blocks(block.body, holds, reading, (*iterations, number))


def _iteration_count(reading: int, depth: int) -> int:
    """Returns how often a loop runs in a reading. `depth` is the number of loops around it."""
    if depth == 0:
        return _ITERATION_COUNTS[reading % len(_ITERATION_COUNTS)]
    return 1 + reading % 2 if depth == 1 else 1


_VALUES_BY_NAME = (
    (r"ring|ringnumber|linknumber", ("{link}",)),
    (r"transport", ("knet", "udpu", "udp")),
    (r"nodeid", ("{n}", "1{n}", "2{n}", "3{n}")),
    (r"version", ("2",)),
    (r"expected_votes", ("2", "3", "1", "5")),
    (r"mcastaddr", ("239.77.{reading}.{n}",)),
    (r"bindnetaddr|network", ("10.{reading}.{n}.0",)),
    (
        r"ringX_addr|memberaddr|host",
        ("10.{reading}.0.{n}", "10.{reading}.0.{n}", "host{reading}-{n}"),
    ),
    (r"ip|ipaddr|addr|ipv4|host_list", ("10.{reading}.1.{n}",)),
    (r"cidr_netmask", ("24", "16")),
    (r"score", ("INFINITY", "100", "-INFINITY", "-50")),
    (r"interval", ("1{n}s", "0", "6{n}s", "12{n}s")),
    (r"timeout", ("600s", "20s", "3600s", "90s")),
    (r"fstype", ("xfs", "gfs2", "nfs", "ext4")),
    (r"device|directory|config(?:file)?|binfile|datadir|pgdata|logfile", ("/path{reading}/{n}",)),
)
"""Sample values by a pattern for the option's name. `StandIns.value` fills in the fields in braces."""
_TIMES = ("60s", "5s", "600s", "0")
_VALUES_BY_TYPE = {
    "BOOLEAN": ("true", "false"),
    "INTEGER": ("2", "1", "3", "10"),
    "POSITIVE": ("2", "1", "3", "10"),
    "SCORE": ("100", "0", "INFINITY", "1"),
    "INTERVAL": _TIMES,
    "TIMEOUT": _TIMES,
    "SIGNED_TIMEOUT": _TIMES,
}


@lru_cache(maxsize=1024)
def sample_values(key: str, kind: str) -> Sequence[str]:
    """Returns plausible values for an option; none if it takes any text."""
    named = next((samples for name, samples in _VALUES_BY_NAME if re.fullmatch(name, key)), ())
    return named or (_corosync_values(key) if kind == CONF else _pacemaker_values(key))


def _corosync_values(key: str) -> Sequence[str]:
    from hadoctor.model.option import Kind
    from hadoctor.model.options import OPTIONS

    option = next(
        (option for option in reversed(OPTIONS) if option.key == key and not option.why_ignored),
        None,
    )
    if option is None or option.words:
        return option.words if option else ()
    if option.kind.bounds is None:
        return ("/path{reading}/{n}",) if option.kind is Kind.PATH else ()
    # The samples vary around the default. A time without a numeric default gets 4000 ms, anything else 0.
    fallback = 4000 if option.unit == "ms" else 0
    usual = int(option.default) if option.default.isdigit() else fallback
    low, high = option.low or 0, option.high or option.kind.bounds[1]
    numbers = (usual, usual * 10, usual // 2, usual * 3) if usual > 1 else (1, 0)
    return [str(min(high, max(low, number))) for number in numbers]


def _pacemaker_values(key: str) -> Sequence[str]:
    from hadoctor.model.pacemaker.options import OPTIONS

    option = next((option for option in OPTIONS if key in (option.name, *option.old_names)), None)
    return (option.words or _VALUES_BY_TYPE.get(option.type.name, ())) if option else ()


class StandIns:
    """The stand-in values of one reading. The same placeholder always gets the same value."""

    def __init__(self, reading: int) -> None:
        self.reading = reading
        """The number of the reading."""
        self.names: dict[str, str] = {}
        """The placeholder behind each made-up name."""
        self._numbers: dict[object, int] = {}

    def _number(self, *key: object) -> int:
        return self._numbers.setdefault(key, len(self._numbers) + 1)

    def value(self, samples: Sequence[str], text: str, iterations: tuple[int, ...]) -> str:
        """Returns one of `samples` for the placeholder `text`. `iterations` has the numbers of the
        loops around it."""
        number = self._number(text, iterations)
        # Options with two values follow one of three sequences, so that two switches are not always on or
        # off together.
        turn = (self.reading, self.reading // 2, self.reading + self.reading // 2)[number % 3]
        chosen = samples[(turn if len(samples) == 2 else self.reading) % len(samples)]
        # corosync has 8 links. Adding 201 gives the number of the reading three digits, as in 10.201.0.1.
        link = iterations[-1] % 8 if iterations else (number + self.reading) % 8
        return chosen.format(n=number, reading=self.reading + 201, link=link)

    def word(self, text: str, iterations: tuple[int, ...], *, name: bool) -> str:
        """Returns a made-up word for a placeholder. With `name`, the word only names something, so a
        message may quote the placeholder instead."""
        # A name begins with `zq`, and any other word with `zv`. `engine/templates.py` finds the names in
        # messages, and puts the placeholders back.
        word = f"z{'q' if name else 'v'}{chr(ord('a') + self.reading)}{self._number(text, iterations)}z"
        if name:
            self.names[word] = text
        return word
