"""Loads the catalogue of known log messages, and matches lines against it. The entries are in `messages/`,
whose README describes the format.

A *clue* is a plain text that every line of a message contains, by which logs are searched quickly."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from functools import cache, lru_cache
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from hadoctor.facts.logs.scan import SAMPLE
from hadoctor.facts.logs.trouble import CLUSTER_CLUES, TROUBLE_CLUES
from hadoctor.facts.stored_names import fields_by_stored_name, stored_as
from hadoctor.util.package_files import list_folder, read_text

if TYPE_CHECKING:
    from hadoctor.facts.logs.records import SearchKey


Use = Literal["node", "cause", "history", "change"]
"""The purpose for which a kind of message is searched for; see `use` in `messages/README.txt`."""

_FOLDER = os.path.join(os.path.dirname(__file__), "messages")
_DIGITS = dict.fromkeys(b"0123456789")
_ESCAPE_OR_CLASS = r"\\.|\[\^?\]?(?:\\.|[^]\\])*\]"
"""Matches an escaped character or a character class. Parentheses in these do not form a group."""


class Wording(NamedTuple):
    """One way in which a message is worded: a `match:` line of the catalogue."""

    pattern: str
    clue: str
    """Text that every matching line contains, in lower case. Searching for it is faster than matching
    `pattern`."""
    samples: list[tuple[str, str]]
    """Sample lines, each with the values that `pattern` should extract."""

    @property
    def required_texts(self) -> list[list[str]]:
        """Returns lists of alternative texts. Every matching line contains one text from each list. The
        texts are in lower case and without digits."""
        # Matches a group that is not optional and has only words as alternatives, such as `(?:up|down)`.
        alternatives = r"(?<!\\)\((?:\?:|\?P<\w+>)([A-Za-z |-]+)\)(?![?*{])"
        required = [[text] for text in _literal_texts(self.pattern)]
        for group in re.finditer(alternatives, self.pattern):
            before = re.sub(_ESCAPE_OR_CLASS, "", self.pattern[: group.start()])
            # A group inside another group may not be required. It is outermost if all parentheses before it
            # are closed.
            if before.count("(") == before.count(")"):
                required.append(group[1].lower().split("|"))
        required = [[re.sub("[0-9]", "", text) for text in texts] for texts in required]
        return [texts for texts in required if all(map(str.strip, texts))]


@stored_as(
    min_count="least",
    counted_by="apart",
    best_line_pattern="best",
    only_while_stopped="stopped",
    is_echoed="echoed",
    explanation="says",
    next_step="do",
    step_if_promoted="replica",
    step_if_alone="alone",
    where_to_look="look",
    min_pasted_count="enough",
    resolved_by="until",
    followed_by="then",
    cancelled_by="undone",
    harmless_with="unless",
    counts_as_warning="warns",
    has_own_rule="owned",
    quotes_other_program="quotes",
    context_lines="context",
    is_general="general",
    rejected_scope="rejects",
)
class MessageKind(NamedTuple):
    """An entry of the catalogue: one kind of log message.

    `event` is the entry's `kind:`. The other fields have the values of its keys, which
    `messages/README.txt` explains in full. The name of a key is the stored name of its field."""

    event: str
    name: str
    """The name of the symptom; by default the same as `event`."""
    wordings: list[Wording]
    use: str = "cause"
    """The purposes for which it is searched for: one or more values of `Use`, separated by blanks."""
    harmless: bool = False
    """Whether it only looks like trouble."""
    quotes_other_program: bool = False
    """Whether the message quotes another program, so that other entries do not apply to the line."""
    context_lines: int = 0
    """How many lines before the message are read to find what corosync logged last."""
    meaning: str = ""
    """What the message says about the cluster. Only kinds with a meaning are counted as symptoms."""
    where_to_look: str = ""
    """Where to look for the cause."""
    min_count: int = 1
    """The lowest count that matters in the log of a node."""
    counted_by: str = ""
    """The names of the values by which events are counted separately."""
    best_line_pattern: str = ""
    """A regular expression: the last line that matches it is the most informative."""
    only_while_stopped: bool = False
    """Whether the message counts only while corosync does not run."""
    is_echoed: bool = False
    """Whether several daemons log it, so that lines close in time count as one."""
    explanation: str = ""
    """A template for the sentence that says what is wrong."""
    next_step: str = ""
    """A template for the next step."""
    causes: str = ""
    """The names of the conditions for which the message gives the reason."""
    shows: str = ""
    """The names of the conditions that it only reports."""
    min_pasted_count: int = 1
    """The lowest count that matters in pasted lines."""
    resolved_by: str = ""
    """The kinds that cancel the message if one of them comes later."""
    followed_by: str = ""
    """A kind that must follow within a minute for the message to count."""
    cancelled_by: str = ""
    """A kind that cancels the lines with the same values, if it comes before the kind that must follow."""
    harmless_with: str = ""
    """The kinds that make the message harmless if one of them is logged within a minute of it."""
    counts_as_warning: bool = False
    """Whether it counts even if an agent logs it only as a warning."""
    has_own_rule: bool = False
    """Whether a specific rule of the family RUN009 reports it, instead of the general rule RUN300."""
    retest: str = ""
    """What the daemon lacked: a value of `start_needs.Lack`, and a template for its subject."""
    is_general: bool = False
    """Whether it only says that something has failed, so that a specific error is its cause."""
    rejected_scope: str = ""
    """The kind of file that it reports as rejected: `corosync` or `pacemaker`."""
    step_if_promoted: str = ""
    """Replaces `next_step` if another node is known to be promoted, as the next field does if none is."""
    step_if_alone: str = ""
    unfenced: str = ""
    """The name of the value with a node for whose fencing the cluster waits."""

    @property
    def pattern(self) -> str:
        # The groups lose their names, as a name may occur only once in an expression.
        return "|".join(re.sub(r"\?P<\w+>", "?:", wording.pattern) for wording in self.wordings)

    def values(self, line: str) -> dict[str, str] | None:
        """Returns the named groups that a line matches; None if the line is not of this kind."""
        lowered = line.lower()
        for wording in self.wordings:
            if wording.clue in lowered and (match := re.search(wording.pattern, line, re.I)):
                return {key: value.strip() for key, value in match.groupdict().items() if value}
        return None


@cache
def message_kinds(*uses: Use) -> dict[str, MessageKind]:
    """Returns the entries that have one of these uses, by event name; all entries if no use is named.
    Entries that quote another program come first."""
    if uses:
        kinds = message_kinds().items()
        return {name: kind for name, kind in kinds if not set(uses).isdisjoint(kind.use.split())}
    texts = (read_text(os.path.join(_FOLDER, file)) for file in list_folder(_FOLDER))
    entries = (_parse_entry(block) for text in texts for block in text.split("\nkind: ")[1:])
    return {
        kind.event: kind for kind in sorted(entries, key=lambda kind: not kind.quotes_other_program)
    }


def match_line(line: str, use: Use) -> Iterator[tuple[MessageKind, dict[str, str]]]:
    """Yields the kinds of message that a line is, each with its values, in the order of the catalogue."""
    for kind in _candidate_kinds(line.translate(_DIGITS).lower(), use):
        if (values := kind.values(line)) is not None:
            yield kind, values
            if kind.quotes_other_program:
                return


@lru_cache(maxsize=4096)
def _candidate_kinds(line: str, use: Use) -> list[MessageKind]:
    """Returns the kinds whose clues occur in a line without its digits. Cached, as logs are repetitive."""
    names = dict.fromkeys(name for clue, name in _clues_without_digits(use) if clue in line)
    return [message_kinds()[name] for name in names]


@cache
def _clues_without_digits(use: Use) -> list[tuple[str, str]]:
    kinds = message_kinds(use).items()
    return [
        (wording.clue.translate(_DIGITS), name) for name, kind in kinds for wording in kind.wordings
    ]


@cache
def kind_of_symptom(name: str) -> MessageKind | None:
    """Returns the kind of message that is counted as the symptom with this name."""
    return next(
        (kind for kind in message_kinds().values() if kind.meaning and kind.name == name), None
    )


def clues(*uses: Use) -> dict[str, int]:
    """Returns the texts to search a log for (`Wording.clue`), each with the number of lines before a match
    that are also needed."""
    kinds = sorted(message_kinds(*uses).values(), key=lambda kind: kind.context_lines)
    return {wording.clue: kind.context_lines for kind in kinds for wording in kind.wordings}


@cache
def search_keys(*, pasted: bool = False) -> list[SearchKey]:
    """Returns the search keys with which `scan.Scanner` finds the lines for `hadoctor history`. A key is a
    clue, further texts that the line must contain, the kind of message, and its number of context lines.

    There are keys for the messages that `history` uses, and for those that cancel or confirm other messages.
    Keys of the kind SAMPLE keep a few examples of the cluster's other lines that look like trouble. With
    `pasted`, these examples come from all programs, and include the messages that name a cause."""
    kinds = message_kinds().values()
    named = " ".join(
        f"{kind.resolved_by} {kind.harmless_with} {kind.followed_by} {kind.cancelled_by}"
        for kind in kinds
    )
    wanted = {*message_kinds("history"), *named.split()}
    keys = [
        (wording.clue.translate(_DIGITS), wording.required_texts, kind.event, kind.context_lines)
        for kind in kinds
        if kind.event in wanted
        for wording in kind.wordings
    ]
    sampled = [*TROUBLE_CLUES, *(clues("cause") if pasted else ())]
    needs = [] if pasted else [CLUSTER_CLUES]
    return [*keys, *((clue.translate(_DIGITS), needs, SAMPLE, 0) for clue in sampled)]


@cache
def vocabulary() -> set[str]:
    """Returns the words by which messages are recognised. When facts are saved, these words are not masked,
    even if a password happens to equal one of them."""
    patterns = re.sub(
        r"\\.", " ", " ".join(kind.pattern for kind in message_kinds("node").values())
    )
    lines = " ".join(
        line
        for kind in message_kinds("node").values()
        for wording in kind.wordings
        for line, _ in wording.samples
    )
    words = set(re.findall(r"\w{4,}", patterns.lower()))
    return words | {word for word in re.findall(r"\w+", lines) if word.lower() in words}


def _parse_entry(block: str) -> MessageKind:
    event = block.partition("\n")[0]
    fields: dict[str, Any] = {"name": event}
    wordings: list[Wording] = []
    field_of_key = fields_by_stored_name(MessageKind)
    for key, value in re.findall(r"(?m)^(\w+): (.*)", block):
        if key == "match":
            # The clue is the longest literal text of the pattern.
            wordings.append(Wording(value, max(_literal_texts(value), key=len), []))
        # Both keys give a sample line for the pattern above them.
        elif key in ("line", "made"):
            line, _, values = value.partition("  => ")
            wordings[-1].samples.append((line, values))
        else:
            # The value gets the type of the field's default: `yes` becomes True, and `3` a number.
            field = field_of_key[key]
            fields[field] = type(MessageKind._field_defaults.get(field, ""))(value)
    return MessageKind(event, wordings=wordings, **fields)


def _literal_texts(pattern: str) -> list[str]:
    """Returns the literal texts of a regular expression that are outside of groups, in lower case."""
    # Escapes, character classes and groups (innermost first) each become a dot.
    flattened, replaced = re.sub(_ESCAPE_OR_CLASS, ".", pattern), 1
    while replaced:
        flattened, replaced = re.subn(r"\([^()]*\)", ".", flattened)
    # Split at everything that is not literal: an optional or repeated character, a dot, `+` or an anchor.
    return re.split(r".[?*]|.\{[\d,]*\}\??|[.+^$]", flattened.lower())
