"""Parses the arguments of pcs commands."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.source import Span
from hadoctor.syntax.pcs import IMPLIED, Invocation, PcsPair, Word


class NotUnderstoodError(Exception):
    """A command cannot be understood, so it is skipped and listed as not checked. `why` is the reason to
    show to the user."""

    def __init__(self, why: str, at: Span) -> None:
        super().__init__(why)
        self.why = why
        self.at = at


class InvalidCommandError(NotUnderstoodError):
    """pcs rejects a command for its text alone. `suggestion` is a valid word that the one at `at`
    resembles, and `expected` the right form of the command."""

    is_valid_in_early_pcs = False
    """Whether early releases of pcs 0.9 ignore the word at `at`, and run the command."""
    may_be_name = False
    """Whether the word at `at` would be a valid name if the next word were another one."""
    deciding_words: Span | None = None
    """The words for which pcs rejects the command, whatever its other words are; None if all count."""

    def __init__(self, why: str, at: Span, suggestion: str = "", expected: str = "") -> None:
        super().__init__(why, at)
        self.suggestion = suggestion
        self.expected = expected

    def in_any_command(self) -> InvalidCommandError:
        """Returns the error, marked as one that no other word of the command can cure."""
        self.deciding_words = self.at
        return self


LOGIN_OPTIONS = ("--debug", "--request-timeout", "--token")
"""The long options of `host auth`, in every release that has this command."""


def is_foreign_to_login(option: str) -> bool:
    """Returns whether a word is a long option that `host auth` lacks, even as an abbreviation."""
    name = option.partition("=")[0]
    return name.startswith("--") and not any(known.startswith(name) for known in LOGIN_OPTIONS)


def foreign_option(name: Word, allowed: Iterable[str]) -> InvalidCommandError:
    """Returns the error for an option that only other commands of pcs have."""
    why = f"this pcs command has no option {name.text}"
    return InvalidCommandError(why, name.at, expected=f"one of {' '.join(allowed)}")


def parse_pairs(words: Iterable[Word]) -> list[PcsPair]:
    """Returns the words as `NAME=VALUE` pairs. Raises InvalidCommandError for any other word."""
    parsed = []
    for word in words:
        pair = word.pair()
        if pair is None or not pair.name.text:
            raise InvalidCommandError("this word of a pcs command is not NAME=VALUE", word.at)
        parsed.append(pair)
    return parsed


def require_different(names: Iterable[Word]) -> None:
    """Raises InvalidCommandError if a name is given twice."""
    seen: set[str] = set()
    for name in names:
        if name.text in seen:
            raise InvalidCommandError(f"'{name.text}' is given twice in a pcs command", name.at)
        seen.add(name.text)


def split_at_keywords(
    words: Sequence[Word], *keywords: str
) -> list[tuple[Word | None, list[Word]]]:
    """Splits the words at the keywords. Returns each keyword with the words after it, starting with None
    and the words before the first keyword."""
    parts: list[tuple[Word | None, list[Word]]] = [(None, [])]
    for word in words:
        if word.text in keywords:
            parts.append((word, []))
        else:
            parts[-1][1].append(word)
    return parts


def sorted_by_name(settings: Iterable[PcsPair]) -> list[PcsPair]:
    """Returns the pairs sorted by name, as most commands store them. If a name is repeated, the last pair
    wins."""
    by_name = {pair.name.text: pair for pair in settings}
    return [by_name[name] for name in sorted(by_name)]


def implied_setting(name: str, value: str, at: Span) -> PcsPair:
    """Returns the setting that a keyword or option implies, such as `target-role` for `--disabled`."""
    return PcsPair(Word(name, at, IMPLIED), Word(value, at, IMPLIED), at)


def option_value(command: Invocation, name: str) -> Word | None:
    """Returns the value of an option, or None if the command does not have the option."""
    flag = command.options.get(name)
    if flag is not None and flag.value is None:
        raise InvalidCommandError(f"{name} needs a value", flag.at)
    return None if flag is None else flag.value


def span_of_words(first: Word, following: Sequence[Word | PcsPair]) -> Span:
    """Returns the span from `first` to the last of the `following` words."""
    return Span(first.at.source, first.at.start, (following[-1] if following else first).at.end)


def command_name_span(invocation: Invocation) -> Span:
    """Returns the span of a command's name. Settings that pcs adds by itself are located there."""
    source, start, end = invocation.at
    arguments = (
        *(word.at for word in invocation.words),
        *(flag.at for flag in invocation.options.values()),
    )
    end = min((at.start for at in arguments), default=end)
    return Span(source, start, start + len(source.data[start:end].rstrip(b" \t\r\n\\")))


def words_by_keyword(words: Sequence[Word], *keywords: str) -> dict[str, list[Word]]:
    """Returns the words after each keyword. The words before the first keyword have the empty string as
    their key."""
    parts: dict[str, list[Word]] = {name: [] for name in ("", *keywords)}
    for keyword, after in split_at_keywords(words, *keywords):
        parts[keyword.text if keyword else ""] += after
    return parts
