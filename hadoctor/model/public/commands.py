"""Divides crm text, the commands of crm and pcs, and the output of `pcs config` into public and withheld
parts.

A statement begins with names, such as `primitive ID AGENT`, which are public. A later word without `=` can
be the second half of a value. So it is only public if it is a keyword, or a name elsewhere in the text."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from sys import maxsize

from hadoctor.model.public.parameters import has_public_value, known_name, value_parts
from hadoctor.model.public.parts import Part, comment, withheld
from hadoctor.model.public.vocabulary import intended_word, ordinary_words

_ALL = maxsize
_CONSTRAINTS = "constraint location colocation collocation order rsc_ticket ticket rule".split()
_LISTS = (
    "fencing_topology level role acl acl_target acl_group user tag ms master node clone promotable"
    " group bundle auth setup"
)
_NAMES_AFTER = {
    **dict.fromkeys((*_CONSTRAINTS, *_LISTS.split()), _ALL),
    **dict.fromkeys(("primitive", "rsc_template", "create", "alert", "monitor"), 2),
    **dict.fromkeys(("update", "op", "operations", "recipient"), 1),
    **dict.fromkeys(("params", "meta", "attributes", "utilization", "op_params", "to"), 0),
    **dict.fromkeys(("property", "rsc_defaults", "op_defaults", "defaults", "xml"), 0),
}
"""The keywords that begin a statement or a clause, each with the number of names that can follow it."""
_OTHER_KEYWORDS = (
    "set unset add remove delete with then and or start stop promote demote reload notify status"
    " migrate_to migrate_from before after ocf lsb systemd service stonith heartbeat pacemaker select"
    " nodes fencing resources container docker podman network storage port-map storage-map options"
    " transport knet udp udpu link crypto compression totem quorum model net heuristics commit end exit"
    " port-mapping storage-mapping read write deny"
    " prefers avoids quit configure verify show cib true false yes no inf infinity"
).split()
_KEYWORDS = (*_NAMES_AFTER, *_OTHER_KEYWORDS)
_OPTIONS_WITH_NAME = (
    "-f -u --group --before --after --name --node --clone --master --bundle".split()
)
_FLAGS = (
    "-F -y -w --force --wait --all --disabled --start --enable --config --no-default-ops --yes --full"
    " --local --future --promoted --autodelete --agent-validation --debug"
).split()
_BEFORE_NODE_SCORES = ("prefers", "avoids")
_VALUE_TYPES = ("string", "integer", "number", "version")
"""The types that pcs accepts between the operator and the value of a rule."""
_CRM_SETTERS = ("param", "meta", "secret", "attribute", "status-attr")
"""The commands of crm that take `set NAME VALUE`."""

_QUOTED = rb"\"(?:[^\"\\\n]|\\\r?[\s\S])*\"?|'(?:[^'\\\n]|\\\r?\n?)*'?"
_TAG = rb"\{\{(?:(?!\{\{).)*?\}\}|\{%(?:(?!\{%).)*?%\}|<%(?:(?!<%).)*?%>"
"""Matches a tag of a template. The search for its end stops at the next tag, so it takes linear time."""
_TOKEN = re.compile(
    rb"(?P<end>\n)|\\[ \t]*\r?\n"
    rb"|(?<!\S)#+(?![ \t]*(?:sudo )?(?:pcs|crm|primitive|params)\b|(?:uname|kind|id|ra|health|is_dc"
    rb"|cluster-name|site-name)\b)(?P<comment>[^\r\n]*)"
    rb"|(?P<word>(?:[\w=.:/-]+|%s|%s|\\[^\r\n]|(?!\xc2\xa0)[^\s\\])+)" % (_TAG, _QUOTED)
)
_PAIR = re.compile(rb"[\"'(]?(-{0,2}[$#]?(?:[\w.:-]|\{\{[\w. ]*\}\}|[\x80-\xff])*)[\"']?=")
_NOT_A_STATEMENT = re.compile(
    rb"[^\n=]{0,40}\d:\d\d:\d\d|[ \t]*(?:\* |<[\w/!?]|-[AI] [A-Z])|[^\n]*exitreason="
    rb"|[^\n=]{0,60}(?<![\w-])(?:firewall-cmd|ip6?tables|ufw|nft|chmod|install) "
)
"""Matches a line of a log, a status, XML or the setup of a host, which may be next to a configuration."""
_TEST = rb"(?<![\w.-])([\w.-]+) +(?:\w+:)?(?:eq|ne|[lg]te?) |(?:defined +|-attribute=)([\w.-]+)"
_LISTING = rb"(?m)^[ \t]*(?:Resources?|Attributes|Cluster Properties|Alerts?):"
_SYNTAX = (
    r"[^\w\x80-\xff]*|\([\w.:-]+\)+|"
    r"(?:ocf|lsb|systemd|service|stonith|ref|tag):[\w:./@-]+|fence_\w+|[\w-]+:|@[\w:-]+"
)
"""Matches punctuation, the ID that `pcs config` appends, an agent, the ID of attributes, and a reference."""
_STATEMENT_TAG = re.compile(rb"\{%.*|<%[^=].*|#+")
_PROGRAM = re.compile(r"(?:[\w/]*/)?(?:pcs|crm)")
_OPTION = re.compile(r"(?:--?|\xe2\x80[\x90-\x94])(?!(?i:inf))[A-Za-z]")
_VALUE_IN_LISTING = re.compile(rb"[ \t]*(Description|Value|[a-z][\w.-]*): +([^\r\n]*)")


@lru_cache(maxsize=1024)
def _keyword(word: str) -> str:
    """Returns the keyword that a word is meant to be, even if it is misspelt; otherwise an empty string."""
    word = word.lower()
    return word if word in _KEYWORDS else intended_word(word, _KEYWORDS)


def command_parts(data: bytes) -> Iterator[Part]:
    """Yields the parts of a text with any number of statements."""
    reader = _Reader(data)
    reader.read(0, len(data))
    return reader.finish()


def argument_parts(data: bytes, commands: list[tuple[int, int]]) -> Iterator[Part]:
    """Yields the parts of some commands of crm or pcs in a script, given the range of their arguments."""
    reader = _Reader(data)
    for start, end in commands:
        reader.begin_command()
        reader.read(start, end, is_one_statement=True)
    return reader.finish()


class _Reader:
    """Reads statements word by word."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._is_listing = bool(re.search(_LISTING, data))
        self._tested_attributes = {test[1] or test[2] for test in re.finditer(_TEST, data)}
        self._parts: list[Part] = []
        self._names: set[bytes] = set()
        self._strays: list[tuple[int, int]] = []
        """The words that are only public if they are a name elsewhere."""
        self._values: list[tuple[str, int, int]] = []
        self._comparisons: list[tuple[str, int, int]] = []
        """The values with which rules compare an attribute, each with the attribute's name."""
        self._begin_statement(0)

    def _begin_statement(self, names: int) -> None:
        self._names_left = names
        self._subcommands_left = 0
        self._keywords: list[str] = []
        self._awaited: str | None = None
        """The parameter whose value is the next word."""
        self._last_parameter = self._previous_word = ""
        self._is_constraint = False
        self._compared_attribute = ""
        """The attribute that a rule compares with the next word."""

    def begin_command(self) -> None:
        self._begin_statement(_ALL)
        self._subcommands_left = 2

    def finish(self) -> Iterator[Part]:
        yield from self._parts
        for name, start, end in self._values:
            # A node attribute that a rule tests is a choice.
            is_choice = name.encode("latin-1") in self._tested_attributes
            yield from value_parts(self._data, "name" if is_choice else name, start, end)
        settings = {name for name, _, _ in self._values}
        for name, start, end in self._comparisons:
            yield from value_parts(self._data, "name" if name in settings else name, start, end)
        for start, end in self._strays:
            if self._data[start:end].strip(b"\"',;") not in self._names:
                yield from withheld(self._data, start, end)

    def read(self, position: int, end: int, *, is_one_statement: bool = False) -> None:
        data, begins_line = self._data, not is_one_statement
        while True:
            if begins_line:
                position = self._skip_other_line(position)
            if not (token := _TOKEN.search(data, position, end)):
                return
            kind = token.lastgroup
            if kind == "comment":
                self._parts += comment(data, *token.span("comment"))
            elif kind == "word" and not _STATEMENT_TAG.fullmatch(token[0]):
                if begins_line:
                    self._begin_line(token, is_indented=token.start() > position)
                self._word(*token.span())
            begins_line = kind == "end" and not is_one_statement
            position = token.end()

    def _skip_other_line(self, start: int) -> int:
        """Returns the end of a line that does not consist of words, and otherwise its start."""
        if _NOT_A_STATEMENT.match(self._data, start):
            end = self._data.find(b"\n", start)
            return len(self._data) if end < 0 else end
        line = _VALUE_IN_LISTING.match(self._data, start) if self._is_listing else None
        if line and (line[1][:1].isupper() or not _PAIR.match(line[2])):
            self._values.append((line[1].decode(), *line.span(2)))
            return line.end()
        return start

    def _begin_line(self, token: re.Match[bytes], *, is_indented: bool) -> None:
        """Begins a new statement, unless the line may continue the last one without a backslash."""
        word = token[0].decode("latin-1")
        if self._is_listing:
            if word.endswith(":") or not self._follows_free_text:
                self._begin_statement(_ALL)
        elif _keyword(word) in _NAMES_AFTER and not (is_indented and self._is_constraint):
            self._begin_statement(1)
        elif not (is_indented or self._follows_free_text):
            # The first word is shown, because it is probably a misspelt keyword.
            self._begin_statement(1)

    def _word(self, start: int, end: int) -> None:
        raw = self._data[start:end]
        text = raw.decode("latin-1").strip("\"'")
        pair = _PAIR.match(self._data, start, end) if "=" in text else None
        awaited, self._awaited = self._awaited, None
        previous, self._previous_word = self._previous_word, text
        # A quoted value may look like a pair.
        if awaited is not None and raw[:1] in b"\"'":
            pair = None
        if self._compared_attribute and text not in _VALUE_TYPES:
            self._comparisons.append((self._compared_attribute, start, end))
            self._compared_attribute = ""
        elif self._is_constraint and re.fullmatch(r"(?:\w+:)?(?:eq|ne)", text):
            # The other operators compare numbers, versions and dates.
            self._compared_attribute = previous
        elif text.endswith(("pcs", "crm")) and _PROGRAM.fullmatch(text):
            self.begin_command()
        elif raw == b"=":
            self._awaited = awaited or previous
        elif pair and (pair[1] or awaited):
            self._pair(pair[1].decode("latin-1") or awaited or "", pair, end)
        elif awaited is not None and text not in _NAMES_AFTER and not text.startswith("--"):
            self._value(awaited, start, end)
        elif _OPTION.match(text) and " " not in text:
            self._option(text, start, end)
        elif " " in text and " " in re.sub(_TAG.decode(), "", text) and self._holds_statement(text):
            self.read(start + 1, end - raw.endswith((b'"', b"'")), is_one_statement=True)
        else:
            self._bare_word(text, start, end)

    def _holds_statement(self, text: str) -> bool:
        """Returns whether a quoted text is a statement or a rule, rather than a value."""
        return self._names_left > 2 and (self._is_constraint or text.split()[0] in _NAMES_AFTER)

    def _pair(self, name: str, pair: re.Match[bytes], end: int) -> None:
        self._parts.append(Part(*pair.span(1), is_public=True))
        if self._keywords and self._keywords[-1] in ("utilization", *_BEFORE_NODE_SCORES):
            self._parts.append(Part(pair.end(), end, is_public=True))
        elif pair.end() == end:
            self._awaited = name
        else:
            self._value(name, pair.end(), end)
        has_names_between_pairs = self._is_constraint or "setup" in self._keywords
        has_more_names = has_names_between_pairs or name.startswith(("$", "--")) or self._is_listing
        if not (has_more_names and has_public_value(name)):
            self._names_left = self._subcommands_left = 0

    def _value(self, name: str, start: int, end: int) -> None:
        self._values.append((name, start, end))
        self._last_parameter = name

    def _option(self, text: str, start: int, end: int) -> None:
        option = re.sub(r"^\xe2\x80.", "--", text)
        is_long = option.startswith("--") or f"-{option}" in (*_OPTIONS_WITH_NAME, *_FLAGS)
        if not is_long:
            value_start = start + len("-p") + (self._data[start : start + 1] in b"\"'")
            self._parts += withheld(self._data, value_start, end)
        if option in _OPTIONS_WITH_NAME or (is_long and has_public_value(option)):
            self._awaited = "name"
        elif option not in _FLAGS and not self._subcommands_left:
            self._names_left, self._awaited = 0, ""

    def _bare_word(self, text: str, start: int, end: int) -> None:
        is_subcommand = self._subcommands_left > 0
        precedes_sign = self._data.startswith(b" =", end)
        # A name may resemble a keyword.
        is_name_expected = self._names_left > 0 and self._keywords and not is_subcommand
        keyword = "" if self._is_listing and text.endswith(":") else _keyword(text)
        is_word_of_its_own = is_name_expected or (is_subcommand and text in _CRM_SETTERS)
        # Even after a misspelt `set`, the next words are a parameter and its value.
        is_setting = keyword == "set" and self._keywords[-1:] == ["setter"]
        if is_word_of_its_own and not is_setting and keyword not in (text, *_BEFORE_NODE_SCORES):
            keyword = ""
        if is_subcommand:
            self._subcommands_left -= 1
            if not keyword and text not in ordinary_words():
                # The arguments of an unknown command can be anything.
                self._names_left = 1 + self._subcommands_left
        if keyword:
            self._clause(keyword, is_subcommand=is_subcommand)
        elif self._keywords[-1:] == ["set"] and self._keywords[-2:-1] == ["setter"]:
            self._awaited = text
            self._keywords.append("")
        elif self._names_left and not re.search(r"\S:[^\s:]*@|%\w", text):
            if text in _CRM_SETTERS:
                self._keywords.append("setter")
            self._names_left -= 1
            self._name(start, end)
            if text == "hacluster" and "auth" in self._keywords:
                # This is the user without its option, so the password follows.
                self._names_left = 0
            if not self._names_left and "-" in text and known_name(text):
                self._awaited = text
        elif known_name(text) and (precedes_sign or not self._follows_free_text):
            # The `=` between a parameter and its value is missing.
            self._awaited = text
        elif self._last_parameter.endswith(("list", "map")) or re.fullmatch(_SYNTAX, text):
            self._name(start, end)
        else:
            self._strays.append((start, end))
            if self._data[end : end + 2] in (b' "', b" '"):
                self._awaited = ""

    @property
    def _follows_free_text(self) -> bool:
        return bool(self._last_parameter) and not has_public_value(self._last_parameter)

    def _clause(self, keyword: str, *, is_subcommand: bool) -> None:
        if keyword == "meta" and is_subcommand:
            keyword, self._names_left = "setter", 1
        elif keyword == "set" and self._keywords[-1:] == ["setter"]:
            self._names_left = 0
        elif keyword == "monitor" and self._keywords:
            # Within a statement, this is an operation, whose interval may lack its name.
            self._names_left = 1
        elif keyword in _NAMES_AFTER and (keyword == "rule" or not self._is_constraint):
            names = _NAMES_AFTER[keyword]
            is_first = not self._keywords or is_subcommand or keyword == "rule"
            if is_first or not 0 < self._names_left <= 2:
                # Within a statement, `group` or `clone` takes one name.
                self._names_left = names if is_first or self._names_left else min(names, 1)
            if is_subcommand and keyword in ("op", "utilization", "alert"):
                self._names_left = 3
        if keyword == "to" and not self._is_constraint:
            self._awaited = "recipient"
        self._keywords.append(keyword)
        self._is_constraint |= keyword in _CONSTRAINTS
        self._last_parameter = ""

    def _name(self, start: int, end: int) -> None:
        self._parts.append(Part(start, end, is_public=True))
        self._names.add(self._data[start:end].strip(b"\"':"))
