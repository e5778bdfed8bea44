"""Withholds the values of configurations where a message, an exit reason or a log line repeats them."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache

from hadoctor.model.public.parts import Part
from hadoctor.model.public.vocabulary import ordinary_words
from hadoctor.source import decode_for_display

_WORD = re.compile(r"[^\W_]+")
_MIN_WORD_LENGTH = 4
_MIN_NUMBER_LENGTH = 6
"""Shorter words and numbers are too likely to mean something else in a message."""


class WithheldValues:
    """The withheld values of some texts. A word that is public in one of them is never hidden."""

    def __init__(self, texts: Iterable[tuple[bytes, Iterable[Part]]]) -> None:
        public: set[bytes] = set()
        hidden: set[bytes] = set()
        for data, parts in texts:
            for part in parts:
                (public if part.is_public else hidden).add(data[part.start : part.end])
        self._public_text = decode_for_display(b"\n".join(public)).lower() if hidden else ""
        self._public_words = set(_WORD.findall(self._public_text))
        values = {decode_for_display(value).strip("\"' \t\r\n\\") for value in hidden}
        self._text = "\n".join(values).lower()
        self._words = set(filter(self._is_distinctive, _WORD.findall(self._text)))
        self._is_withheld = cache(self._is_part_of_a_value)
        self._phrases: dict[str, list[str]] = {}
        """The values and their items, by their first word. They are hidden as a whole."""
        items = (item for value in values for item in (value, *re.split(r"[\s,=]", value)))
        for phrase in sorted(set(items), key=len, reverse=True):
            first = _WORD.search(phrase)
            if first and self._is_distinctive_phrase(phrase, is_whole=phrase in values):
                self._phrases.setdefault(first[0], []).append(phrase)

    def __bool__(self) -> bool:
        return bool(self._words or self._phrases)

    def _is_distinctive(self, word: str) -> bool:
        is_long = len(word) >= (_MIN_NUMBER_LENGTH if word.isdigit() else _MIN_WORD_LENGTH)
        return is_long and word not in self._public_words and word not in ordinary_words()

    def _is_distinctive_phrase(self, phrase: str, *, is_whole: bool) -> bool:
        """Returns whether a text of several words, such as `p@ss!w0`, cannot be hadoctor's own wording."""
        words = _WORD.findall(phrase.lower())
        if len(phrase) < _MIN_NUMBER_LENGTH or words == [phrase.lower()]:
            return False
        is_usual = all(word in self._public_words or word in ordinary_words() for word in words)
        return (
            (is_whole and len(words) > 2) if is_usual else phrase.lower() not in self._public_text
        )

    def mask(self, text: str) -> str:
        """Returns a message with stars for the withheld values. Its length stays the same."""
        result: list[str] = []
        for word in _WORD.finditer(text):
            spans = [word.span()] if self._is_withheld(word[0].lower()) else []
            for phrase in self._phrases.get(word[0], ()):
                start = word.start() - phrase.index(word[0])
                if start >= 0 and text.startswith(phrase, start):
                    spans.append((start, start + len(phrase)))
            for start, end in spans:
                result = result or list(text)
                result[start:end] = re.sub(r"\S", "*", text[start:end])
        return "".join(result) or text

    def mask_bytes(self, data: bytes) -> bytes:
        """Masks the output of a command, or a part of a file. Positions stay valid."""
        text = data.decode("utf-8", "surrogateescape")
        if (masked := self.mask(text)) == text:
            return data
        encoded = (character.encode("utf-8", "surrogateescape") for character in text)
        return b"".join(
            b"*" * len(old) if new == "*" else old for old, new in zip(encoded, masked, strict=True)
        )

    def _is_part_of_a_value(self, word: str) -> bool:
        if word in self._words:
            return True
        if len(word) <= _MIN_WORD_LENGTH or not self._words or not self._is_distinctive(word):
            return False
        # A message may have shortened the value, or joined it to an option, as in `-pSECRET`.
        endings = (word[start:] for start in range(1, min(len(word) - _MIN_WORD_LENGTH, 40)))
        return word in self._text or not self._words.isdisjoint(endings)
