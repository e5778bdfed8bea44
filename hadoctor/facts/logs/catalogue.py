"""Loads the catalogue of known log messages, and matches lines against it. The entries are in `messages/`,
whose README describes the format.

A *clue* is a plain text that every line of a message contains, by which logs are searched quickly."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, lru_cache, partial, reduce
from itertools import islice
from operator import or_
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.facts.logs.scan import SAMPLE
from hadoctor.facts.logs.unread import CLUSTER_CLUES, TROUBLE_CLUES
from hadoctor.facts.stored_names import fields_by_stored_name, stored_as
from hadoctor.phrase import listed
from hadoctor.util.compat import list_folder, read_text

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

    @property
    def pattern(self) -> str:
        # The groups lose their names, as a name may occur only once in an expression.
        return "|".join(
            re.sub(r"\?P<\w+>", "?:", wording.pattern) for wording in self.wordings
        )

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


_PLACEHOLDER = re.compile(r"\{(\w+)(?::(\w+))?\}")
_OPTIONAL = re.compile(r"<<(.*?)>>")
NODE_PLACEHOLDER = "here"
"""The placeholder for the node, or the nodes, of a message. It is never part of a command."""
DEFAULT_TOKEN, DEFAULT_TOKEN_COEFFICIENT = 3000, 650
"""The defaults of corosync 3.1 for token and token_coefficient, in ms."""


class MessageExplanation(NamedTuple):
    """What a log message means, and what to do about it."""

    name: str
    """The name of the symptom."""
    sentence: str
    """What is wrong, as a sentence for a finding."""
    next_step: str
    causes: Condition
    """The conditions for which the message gives the reason; empty if it only reports a symptom, which is
    then in `shows`."""
    shows: Condition
    has_own_rule: bool = False
    """Whether a specific rule of the family RUN009 reports this kind, instead of the general rule
    RUN300."""


def explain_message(message: str, resource: str = "", node: str = "") -> MessageExplanation | None:
    """Explains a log line, or a message from the agent of `resource` on `node`. Returns None unless the
    message names a cause."""
    message = message[:LINE_MAX]
    # The messages that nodes are searched for describe the daemons, so they do not apply to an agent.
    # Otherwise an agent that cannot decrypt something would be taken for a problem with corosync's key.
    of_daemons = () if resource else match_line(message, "node")
    for kind, values in (*islice(match_line(message, "cause"), 1), *of_daemons):
        # A single line cannot show that a second message has followed.
        if kind.causes and not kind.followed_by:
            meaning = explain_kind(
                kind.event, {"resource": resource, NODE_PLACEHOLDER: node, **values}
            )
            return meaning and with_system_error(meaning, kind.event, message)
    return None


def explain_kind(
    name: str, values: Mapping[str, str], nodes: Mapping[str, str] | None = None
) -> MessageExplanation | None:
    """Returns the explanation of the kind of message called `name`, with `values` filled in.

    The result is None if the kind has no explanation, or if only another release of hadoctor knows it.
    `nodes` has the node names by ID."""
    kind = message_kinds().get(name)
    if kind is None or not kind.explanation:
        return None
    sentence = _fill_template(kind.explanation, values, nodes or {}, quote=False)
    next_step = _fill_template(kind.next_step, values, {}, quote=True)
    caused, shown = _parse_conditions(kind.causes), _parse_conditions(kind.shows)
    return MessageExplanation(kind.name, sentence, next_step, caused, shown, kind.has_own_rule)


def reports_loss_of_quorum(name: str) -> bool:
    """Returns whether a kind of message, or the one that has to follow it, shows that quorum is lost."""
    kind = message_kinds().get(name)
    return kind is not None and (
        kind.shows == "NO_QUORUM" or reports_loss_of_quorum(kind.followed_by)
    )


SYSTEM_ERRORS = {
    "Read-only file system": "find out why it is read-only (dmesg; findmnt), and mount it writable",
    "No space left on device": "free space or inodes: df -h; df -i",
    "Disk quota exceeded": "free space, or raise the quota",
    "Input/output error": "check the disk and its paths: dmesg",
    "Too many open files": "raise the limit of open files, or find what keeps them open",
    "Cannot allocate memory": "free memory, or raise the memory limit",
}
"""The errors of the kernel that have the same remedy whichever program logs them, with that remedy."""


def with_system_error(meaning: MessageExplanation, name: str, line: str) -> MessageExplanation:
    """Returns the explanation of a line of the kind `name`, corrected by the kernel's error in that line.

    The advice of a kind is written for the usual reason of the message, so the remedy for the kernel's error
    replaces it. Nothing changes if the kind itself is about that error."""
    error = next((text for text in SYSTEM_ERRORS if text in line), "")
    if not error or error.lower() in f"{meaning.sentence} {message_kinds()[name].pattern}".lower():
        return meaning
    return meaning._replace(sentence=f"{meaning.sentence}: {error}", next_step=SYSTEM_ERRORS[error])


def _parse_conditions(names: str) -> Condition:
    return reduce(or_, (Condition[name] for name in names.split()), Condition.NONE)


def _fill_template(
    text: str, values: Mapping[str, str], nodes: Mapping[str, str], *, quote: bool
) -> str:
    """Fills the placeholders of a text of the catalogue. With `quote`, values are quoted for the shell."""

    def optional(part: re.Match[str]) -> str:
        return part[1] if all(values.get(name) for name, _ in _PLACEHOLDER.findall(part[1])) else ""

    def field(match: re.Match[str]) -> str:
        # A placeholder is `{name}` or `{name:format}`. A missing value is shown as its name in capitals.
        value = values.get(match[1])
        if match[1] == NODE_PLACEHOLDER:
            return value or "this node"
        if not value:
            return match[1].upper()
        if match[2] == "nodes":
            return _format_nodes(value, nodes)
        if match[2]:
            return _FORMATTERS[match[2]](value)
        return sh("{}", value) if quote else value

    return _PLACEHOLDER.sub(field, _OPTIONAL.sub(optional, text))


def _format_token(ms: str) -> str:
    """Formats a token timeout, and says if it is the default for some number of nodes."""
    # corosync adds the coefficient for each node beyond the second. Up to 32 nodes are considered.
    extra_nodes, remainder = divmod(int(ms) - DEFAULT_TOKEN, DEFAULT_TOKEN_COEFFICIENT)
    is_default = not remainder and 0 <= extra_nodes <= 30
    return f"{ms} ms" + (f", the default for {extra_nodes + 2} nodes" if is_default else "")


def _format_numbers(singular: str, plural: str, numbers: str) -> str:
    *others, last = numbers.split()
    return f"{plural} {', '.join(others)} and {last}" if others else f"{singular} {last}"


def _format_nodes(numbers: str, names: Mapping[str, str]) -> str:
    if all(nodeid in names for nodeid in numbers.split()):
        return listed(names[nodeid] for nodeid in numbers.split())
    return _format_numbers("the node with ID", "the nodes with IDs", numbers)


_FORMATTERS: dict[str, Callable[[str], str]] = {
    "s": lambda ms: f"{round(int(ms[:12]) / 1000, 1):g} s",
    "twice": lambda ms: f"{int(ms) / 500:g} s",
    "token": _format_token,
    "links": partial(_format_numbers, "link", "links"),
}
"""The formats of placeholders. `s` shows milliseconds as seconds, and `twice` also doubles them."""
