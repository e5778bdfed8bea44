"""Parses the words of a crm statement into a tree, with Lark and `grammars/crm.lark`.

The language has no reserved words, so the lexer here asks the parser which terminals it can accept next, and
tries only those."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cache, lru_cache
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias

from hadoctor.syntax import parser_for
from hadoctor.syntax.crm.words import CrmWord
from hadoctor.syntax.element import Value

if TYPE_CHECKING:
    from lark import Tree

END = "$END"
"""Lark's terminal for the end of the statement."""
BRACKETS = {"(": ")", "[": "]"}

_SIMPLE_FORM = frozenset({"CONSTRAINED_RESOURCE"})
_SET_TERMINALS = frozenset(
    {"SET_MEMBER", "SET_OPTION", "_RSC_SET_", "LPAR", "RPAR", "LSQB", "RSQB"}
)
_CONSTRAINED_TERMINALS = _SIMPLE_FORM | _SET_TERMINALS


class _ConstraintShape(NamedTuple):
    resources_in_simple_form: int
    final_option: str


_CONSTRAINT_SHAPES = {
    "COLOCATION": _ConstraintShape(2, "NODE_ATTRIBUTE_OPTION"),
    "COLLOCATION": _ConstraintShape(2, "NODE_ATTRIBUTE_OPTION"),
    "ORDER": _ConstraintShape(2, "SYMMETRICAL_OPTION"),
    "RSC_TICKET": _ConstraintShape(1, "LOSS_POLICY_OPTION"),
}


class Token:
    """A word, with the name of its terminal in `type`. In a resource set, it may be a part of the word.

    `match` has the groups of the terminal's pattern. `start` and `end` are those of the whole word."""

    __slots__ = ("end", "match", "start", "text", "type", "word")

    def __init__(self, type: str, word: CrmWord, match: re.Match[str]) -> None:
        self.type = type
        self.word = word
        self.match = match
        self.text = match[0]
        self.start = word.start
        self.end = word.end

    def __repr__(self) -> str:
        return f"Token({self.type!r}, {self.text!r})"

    def value(self, group: str | int = 0) -> Value:
        """Returns a group of the pattern with its position; by default the whole token."""
        return Value(self.match[group], *self.word.place(*self.match.span(group)))

    def optional_value(self, group: str) -> Value | None:
        """Returns a group of the pattern, or None if the word does not have that part."""
        return None if self.match[group] is None else self.value(group)

    def assigned_value(self) -> Value:
        """Returns the value of `NAME=VALUE`, which also records where the name starts. A name alone has an
        empty value at its end."""
        match, word = self.match, self.word
        i, j = (match.end(), match.end()) if match["value"] is None else match.span("value")
        return Value(word.text[i:j], *word.place(i, j), word.place(match.pos, match.pos)[0])

    def split_at_colon(self) -> tuple[Value, Value | None]:
        """Returns the parts before and after the first colon. Without a colon, the second is None."""
        before, colon, after = self.text.partition(":")
        i, j = self.match.span()
        first = Value(before, *self.word.place(i, i + len(before)))
        return first, Value(after, *self.word.place(j - len(after), j)) if colon else None


SyntaxTree: TypeAlias = "Tree[Token]"


class Mismatch(NamedTuple):
    """The place at which a statement stops following the grammar."""

    word: CrmWord | None
    """The word that fits no terminal, or None if the statement ends too early."""
    text: str
    """The text of the word, or of its part that does not fit."""
    expected: frozenset[str]
    """The terminals that the parser could accept there."""
    accepted: Sequence[Token]
    parser_state: Any

    def parts_before(self, terminal: str) -> list[SyntaxTree]:
        """Returns the trees of the parts that would be complete if this expected terminal came next.
        It advances the parser, so it can be called only once."""
        from lark import Token as LarkToken
        from lark import Tree

        state = self.parser_state
        state.feed_token(LarkToken(terminal, ""), terminal == END)
        parts: list[SyntaxTree] = []
        for value in state.value_stack:
            # A rule with an underscore has not yet been dissolved into its parent.
            is_helper = isinstance(value, Tree) and value.data.startswith("_")
            parts += value.children if is_helper else [value]
        return [part for part in parts if isinstance(part, Tree)]


def parse_words(
    words: Sequence[CrmWord], disabled: frozenset[str] = frozenset()
) -> SyntaxTree | Mismatch:
    """Returns the tree of a statement. `disabled` names the terminals that this release does not have."""
    try:
        return _Lexer(words, disabled).parse()
    except _MismatchError as error:
        return error.mismatch


class _MismatchError(Exception):
    def __init__(self, mismatch: Mismatch) -> None:
        self.mismatch = mismatch


class _Lexer:
    """Finds the terminal of each word of a statement, and feeds the token to Lark's parser."""

    def __init__(self, words: Sequence[CrmWord], disabled: frozenset[str]) -> None:
        self._words = words
        self._disabled = disabled
        self._parser: Any = parser_for("crm").parse_interactive()
        # Lark asks a token only for its type, so ours need not be of its class.
        self._state: Any = self._parser.parser_state
        self._accepted: list[Token] = []

    def parse(self) -> SyntaxTree:
        number = self._feed_words(0)
        while number < len(self._words):
            if "SET_MEMBER" not in self._expected():
                raise self._mismatch(self._words[number])
            number = self._feed_words(self._feed_constrained_resources(number))
        if END not in self._expected():
            raise self._mismatch(None)
        tree: SyntaxTree = self._parser.feed_eof()
        return tree

    def _expected(self) -> dict[str, re.Pattern[str]]:
        return _acceptable_terminals(tuple(self._state.state_stack), self._disabled)

    def _feed_words(self, first: int) -> int:
        """Feeds each word as the first acceptable terminal that it matches. Stops at a word that matches
        none, or begins the resources of a constraint, and returns its number."""
        state, disabled = self._state, self._disabled
        for number, word in enumerate(self._words[first:], first):
            stack = tuple(state.state_stack)
            terminal, match = _first_match(stack, disabled, word.text)
            if terminal == "ATTRIBUTES_BEFORE_BRACE" and not self._is_before_brace(number):
                terminal, match = _first_match(stack, disabled | {terminal}, word.text)
            if match is None:
                return number
            token = Token(terminal, word, match)
            state.feed_token(token)
            self._accepted.append(token)
        return len(self._words)

    def _is_before_brace(self, number: int) -> bool:
        return number + 1 < len(self._words) and self._words[number + 1].text == "{"

    def _feed_constrained_resources(self, first: int) -> int:
        """Feeds the resources of a constraint, and returns the number of the word after them.

        Like the shell, this first finds their end, and chooses the form by the number of words."""
        shape = _CONSTRAINT_SHAPES.get(self._accepted[0].type)
        end = self._find_final_option(shape) if shape else self._find_closing_brace(first)
        words = self._words[first:end]
        if not words:
            raise self._mismatch(self._words[end])
        if shape and len(words) == shape.resources_in_simple_form:
            for word in words:
                self._feed_part(word, 0, len(word.text), _SIMPLE_FORM)
            return end
        # The shell splits off all brackets before it reads a set, and crashes there on an empty word.
        for word in words:
            if not word.text:
                raise self._mismatch(word)
        for word in words:
            for i, j in _split_off_bracket(word.text):
                self._feed_part(word, i, j, _SET_TERMINALS)
        return end

    def _find_final_option(self, shape: _ConstraintShape) -> int:
        if _pattern(shape.final_option).fullmatch(self._words[-1].text):
            return len(self._words) - 1
        return len(self._words)

    def _find_closing_brace(self, first: int) -> int:
        for number in range(first, len(self._words)):
            if self._words[number].text == "}":
                return number
        raise self._mismatch(None)

    def _feed_part(self, word: CrmWord, i: int, j: int, terminals: frozenset[str]) -> None:
        """Feeds `word.text[i:j]` as one of the given terminals."""
        for terminal, pattern in self._expected().items():
            if terminal in terminals and (match := pattern.fullmatch(word.text, i, j)):
                token = Token(terminal, word, match)
                self._state.feed_token(token)
                self._accepted.append(token)
                return
        expected = frozenset(self._expected()) & terminals
        raise _MismatchError(Mismatch(word, word.text[i:j], expected, self._accepted, self._state))

    def _mismatch(self, word: CrmWord | None) -> _MismatchError:
        text = word.text if word else ""
        expected = frozenset(self._expected())
        return _MismatchError(Mismatch(word, text, expected, self._accepted, self._state))


def _split_off_bracket(text: str) -> list[tuple[int, int]]:
    """Returns the bounds of the parts of a word in a resource set. The shell splits off one bracket: at the
    start, or otherwise at the end."""
    size = len(text)
    if size > 1 and text[0] in BRACKETS:
        return [(0, 1), (1, size)]
    if size > 1 and text[-1] in BRACKETS.values():
        return [(0, size - 1), (size - 1, size)]
    return [(0, size)]


@lru_cache(maxsize=1024)
def _first_match(
    stack: tuple[int, ...], disabled: frozenset[str], text: str
) -> tuple[str, re.Match[str] | None]:
    """Returns the terminal for a word that is not a resource of a constraint, and the match, which is None
    if there is no such terminal. Most words of a large configuration repeat, hence the cache."""
    for terminal, pattern in _acceptable_terminals(stack, disabled).items():
        if terminal not in _CONSTRAINED_TERMINALS and (match := pattern.fullmatch(text)):
            return terminal, match
    return "", None


@lru_cache(maxsize=1024)
def _acceptable_terminals(
    stack: tuple[int, ...], disabled: frozenset[str]
) -> dict[str, re.Pattern[str]]:
    """Returns the terminals that the parser can accept with this stack of states, with their patterns, in
    the order in which to try them."""
    ranks: dict[str, tuple[int, bool, int]] = {}
    for symbol in _parse_table()[stack[-1]]:
        if symbol in _precedences() and symbol not in disabled:
            reductions = _count_reductions(stack, symbol)
            if reductions is not None:
                ranks[symbol] = (reductions, *_precedences()[symbol])
    return {name: _pattern(name) for name in sorted(ranks, key=lambda name: (ranks[name], name))}


def _count_reductions(stack: tuple[int, ...], terminal: str) -> int | None:
    """Returns how many rules the parser completes before it takes a terminal, or None if it cannot take it.

    The top state alone cannot tell: an LALR table has one state for all the places where a rule is used, and
    so offers the terminals that follow any of them."""
    table, states, reductions = _parse_table(), list(stack), 0
    while terminal in table[states[-1]]:
        _, target = table[states[-1]][terminal]
        # The target is the next state for a shift, and the rule for a reduction.
        if isinstance(target, int):
            return reductions
        if terminal == END and target.origin.name == "start":
            return reductions
        del states[len(states) - len(target.expansion) :]
        states.append(table[states[-1]][target.origin.name][1])
        reductions += 1
    return None


@cache
def _parse_table() -> dict[int, dict[str, tuple[Any, Any]]]:
    """Returns Lark's action for each state and symbol."""
    parser: Any = parser_for("crm").parse_interactive()
    table: dict[int, dict[str, tuple[Any, Any]]] = parser.parser_state.parse_conf.states
    return table


_UNWRITTEN_PATTERNS = {"EMPTY_WORD": "", END: "(?!)"}
"""The patterns that Lark does not allow in a grammar. No word matches the end."""


@cache
def _precedences() -> dict[str, tuple[bool, int]]:
    """Returns a key for each terminal that sorts keywords first, and patterns by their priority."""
    keys = dict.fromkeys(_UNWRITTEN_PATTERNS, (True, 0))
    for terminal in parser_for("crm").terminals:
        keys[terminal.name] = (terminal.pattern.type == "re", -terminal.priority)
    return keys


@cache
def _pattern(terminal: str) -> re.Pattern[str]:
    if terminal in _UNWRITTEN_PATTERNS:
        return re.compile(_UNWRITTEN_PATTERNS[terminal])
    return re.compile(parser_for("crm").get_terminal(terminal).pattern.to_regexp())
