"""Asks a question until the answer is valid, remembers the answers, and lets the user confirm assumptions."""

from __future__ import annotations

from collections.abc import Callable, Mapping, MutableMapping
from typing import NamedTuple

from hadoctor.phrase import either

Ask = Callable[[str, str], str]
"""Asks a question with its default and returns the answer. The question may have several lines."""
Answers = MutableMapping[str, str]
"""The answers by the key of the question."""
Check = Callable[[str], str]
"""Validates an answer: returns why it is invalid, or an empty string."""
NONE_ANSWER = "-"
"""The answer that means "none" when an empty answer would select the default."""


class Assumption(NamedTuple):
    """A setting that has no question of its own."""

    value: str
    reason: str
    check: Check


class Questions:
    """Asks questions and remembers the answers, which are the defaults when it asks again."""

    def __init__(self, ask: Ask, answers: Answers) -> None:
        self._ask = ask
        self._answers = answers
        self._asked: set[str] = set()

    def ask_until_valid(
        self, key: str, question: str, check: Check, *, default: str = "", empty_means: str = ""
    ) -> str:
        """Repeats the question until the answer is valid. `key` identifies the question in the remembered
        answers. An empty answer is only allowed with `empty_means`, which is shown to the user."""
        default = self._answers.get(key, default)
        if empty_means:
            question += f" ({NONE_ANSWER if default else 'empty'}: {empty_means})"
        error = ""
        while True:
            answer = self._ask(f"{error}{question}", default)
            answer = "" if empty_means and answer == NONE_ANSWER else answer
            error = "" if empty_means and not answer else check(answer)
            if not error:
                self._answers[key] = answer
                return answer
            error += ". "

    def ask_once(self, key: str, question: str, check: Check) -> str:
        """Returns the answer to an optional question, which is asked only at the first call."""
        if key not in self._asked:
            self._asked.add(key)
            self.ask_until_valid(key, question, check, empty_means="none")
        return self._answers[key]

    def has_answer(self, key: str) -> bool:
        return key in self._answers

    def settings(self, assumptions: Mapping[str, Assumption]) -> dict[str, str]:
        """Returns the value of each setting: the user's, or else the assumed one."""
        return {key: self._answers.get(key, assumed.value) for key, assumed in assumptions.items()}

    def confirm(self, heading: str, assumptions: Mapping[str, Assumption]) -> bool:
        """Lists the settings, and returns whether the user accepts them. Otherwise one has been changed."""
        rows = {
            f"{key}={value or NONE_ANSWER}": (
                "your answer" if key in self._answers else assumptions[key].reason
            )
            for key, value in self.settings(assumptions).items()
        }
        table = "".join(f"  {setting:<24}  {reason}\n" for setting, reason in rows.items())
        preface = f"\n{heading}\nAssumed:\n{table}"
        while True:
            answer = self._ask(f"{preface}Enter to accept, or SETTING=VALUE to change one", "")
            if answer in ("", "y", "yes"):
                return True
            key, equals, value = (part.strip() for part in answer.partition("="))
            value = "" if value == NONE_ANSWER else value
            error = check_choice(tuple(assumptions))(key) or (
                assumptions[key].check(value) if equals else f"Write it as {key}=VALUE"
            )
            if not error:
                self._answers[key] = value
                return False
            preface = f"{error}. "


def check_choice(words: tuple[str, ...]) -> Check:
    return lambda text: "" if text in words else f"'{text}' is not {either(words)}"
