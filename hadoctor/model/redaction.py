"""Keeps secrets out of what is said about a text: messages, titles of fixes, and new lines.

Rules quote what they find, and cannot know that a stray word is the second half of a password. So a
word is hidden afterwards if the text has it only within secrets.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.finding import Finding, Fix
from hadoctor.source import Span, shown
from hadoctor.util.secrets import secrets

NEAR = 1000
"""A finding may quote the text this far from its places."""


def discreet(finding: Finding) -> Finding:
    """The finding with stars instead of the secrets that it quotes."""
    near = Nearby((finding.at, *(note.at for note in finding.notes)))
    if not near.secrets:
        return finding
    fix = finding.fix
    return finding._replace(
        message=near.sentence(finding.message),
        why=near.sentence(finding.why),
        notes=tuple(note._replace(text=near.sentence(note.text)) for note in finding.notes),
        fix=fix and fix._replace(title=near.sentence(fix.title)),
    )


def reveals(fix: Fix) -> bool:
    """Returns whether the new text of a fix repeats a secret. It cannot be masked there, because a program
    that applies the edits would overwrite the secret with stars."""
    for edit in fix.edits:
        text = shown(edit.text.encode("latin-1"))
        at = edit.span
        # A restored text may have secrets that could not be read before.
        if at == at.source.whole and secrets(text.encode()):
            return True
        if Nearby((at,)).copied(text) != text:
            return True
    return False


class Nearby:
    """The secrets around some places, and the text there that anybody may see."""

    def __init__(self, places: Iterable[Span]) -> None:
        hidden, public = [], []
        for source, start, end in places:
            start, end = max(0, start - NEAR), end + NEAR
            if found := source.secrets_within(start, end):
                hidden += [source.data[first:last] for first, last in found]
                public.append(source.masked(start, end))
        self.secrets = shown(b"\n".join(dict.fromkeys(hidden))).lower()
        self._parts = set(re.findall(r"\w+", self.secrets))
        self._public = set(re.findall(r"\w+", shown(b"\n".join(public)).lower()))

    def sentence(self, text: str) -> str:
        """Outside quotes, plain words and numbers are our own: stars would give a password away
        that happens to be one of them."""
        if not self.secrets:
            return text
        first, last = text.find("'"), text.rfind("'")

        def word(found: re.Match[str]) -> str:
            own = not first < found.start() < last and re.fullmatch(r"[a-z]+|\d+", found[0])
            return found[0] if own else self._word(found)

        return re.sub(r"\w+", word, text)

    def copied(self, text: str) -> str:
        """A text that was put together from pieces of the source."""
        return re.sub(r"\w+", self._word, text) if self.secrets else text

    def _word(self, found: re.Match[str]) -> str:
        word = found[0].lower()
        if word in self._public:
            return found[0]
        # A rule may have shortened the secret, or it is glued to its name.
        hidden = (
            word in self._parts
            or (len(word) > 3 and word in self.secrets)
            or any(word[at:] in self._parts for at in range(1, min(40, len(word) - 4)))
        )
        return "*" * len(word) if hidden else found[0]
