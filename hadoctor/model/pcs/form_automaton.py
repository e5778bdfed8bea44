"""Matches the arguments of a pcs command against one of its forms in forms.txt."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache

_ANY_WORD = ("ANY", "EXPRESSION", "SUBJECT", "TARGET")
_KEYWORDS = ("op", "meta", "clone", "promotable", "bundle", "then", "with")
_START = 0


class FormAutomaton:
    """A form as a finite automaton, so that a command is matched in linear time. A state is the index of a
    word in `symbols`, and `follows` has the states that can come after each."""

    def __init__(self, text: str) -> None:
        self.symbols = [""]
        self.follows: list[set[int]] = [set()]
        # The tokens are reversed, so that `pop` takes the next one.
        tokens = re.findall(r"\.\.\.|[][()|]|[\w=-]+", text)[::-1]
        self.final = self._add_alternatives(tokens, {_START})

    def _add_alternatives(self, tokens: list[str], before: set[int]) -> set[int]:
        """Adds the tokens up to the closing bracket after the states `before`, and returns the states in
        which they can end."""
        ends: set[int] = set()
        last = before
        while tokens and (token := tokens.pop()) not in ("]", ")"):
            if token == "|":
                ends, last = ends | last, before
                continue
            first_new = len(self.symbols)
            if token in ("[", "("):
                after = self._add_alternatives(tokens, last)
            else:
                self.symbols.append(token)
                self.follows.append(set())
                after = {first_new}
                for state in last:
                    self.follows[state].add(first_new)
            if tokens[-1:] == ["..."]:
                tokens.pop()
                firsts = {state for state in self.follows[min(last)] if state >= first_new}
                for state in after - last:
                    self.follows[state] |= firsts
            last = after | last if token == "[" else after
        return ends | last

    def trace(self, words: Sequence[str], *, anywhere: bool = False) -> Iterator[set[int]]:
        """Yields the possible states before the first word and after each word, as long as the words fit.
        With `anywhere`, they may follow any other words."""
        states = set(range(len(self.symbols))) if anywhere else {_START}
        yield states
        for word in words:
            states = {state for state in self.after(states) if _fits(self.symbols[state], word)}
            if not states:
                return
            yield states

    def after(self, states: set[int]) -> set[int]:
        return {following for state in states for following in self.follows[state]}

    def accepts(self, words: Sequence[str]) -> bool:
        steps = list(self.trace(words))
        return len(steps) > len(words) and not self.final.isdisjoint(steps[-1])

    def may_contain(self, words: Sequence[str]) -> bool:
        """Returns whether some valid command has these words in a row."""
        return len(list(self.trace(words, anywhere=True))) > len(words)

    def fits_with_other_word(self, words: Sequence[str], index: int) -> bool:
        """Returns whether the words would begin a valid command if the one at `index` were replaced."""
        attempts = ([*words[:index], symbol, *words[index + 1 :]] for symbol in self.symbols[1:])
        return any(len(list(self.trace(attempt))) > len(attempt) for attempt in attempts)


parse_form = cache(FormAutomaton)


def _fits(symbol: str, word: str) -> bool:
    if "=" in symbol:
        wanted, (name, equals, _) = symbol.partition("=")[0], word.partition("=")
        return bool(name and equals) and (wanted.isupper() or wanted == name)
    if symbol in ("ACTION", "WORD") and word in _KEYWORDS:
        return False
    return symbol in _ANY_WORD or ("=" not in word if symbol.isupper() else symbol == word)
