"""Keeps secrets out of messages, the titles of fixes, and the lines that fixes write.

Rules quote the text that they find, and cannot know that a stray word is the second half of a password. So
a word is hidden afterwards if it occurs in the source only within secrets."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.finding import Finding, Fix
from hadoctor.source import Span, shown
from hadoctor.util.secrets import secret_places

QUOTE_DISTANCE = 1000
"""How far from its places a finding may quote the text, in bytes."""


def redact_finding(finding: Finding) -> Finding:
    """Returns the finding with stars instead of the secrets that it quotes."""
    redactor = NearbySecrets((finding.at, *(note.at for note in finding.notes)))
    if not redactor.secrets:
        return finding
    fix = finding.fix
    return finding._replace(
        message=redactor.sentence(finding.message),
        why=redactor.sentence(finding.why),
        notes=tuple(note._replace(text=redactor.sentence(note.text)) for note in finding.notes),
        fix=fix and fix._replace(title=redactor.sentence(fix.title)),
    )


def reveals_secret(fix: Fix) -> bool:
    """Returns whether the new text of a fix repeats a secret. It cannot be masked there, because a program
    that applies the edits would overwrite the secret with stars."""
    for edit in fix.edits:
        text = shown(edit.text.encode("latin-1"))
        at = edit.span
        # `NearbySecrets` knows only the secrets that were recognized in the old text. A fix that replaces
        # the whole text may make others recognizable, so its new text is searched too.
        if at == at.source.whole and secret_places(text.encode()):
            return True
        if NearbySecrets((at,)).copied(text) != text:
            return True
    return False


class NearbySecrets:
    """Hides the secrets near some places, unless the same word also occurs there outside a secret."""

    def __init__(self, places: Iterable[Span]) -> None:
        hidden, public = [], []
        for source, start, end in places:
            start, end = max(0, start - QUOTE_DISTANCE), end + QUOTE_DISTANCE
            if ranges := source.secrets_within(start, end):
                hidden += [source.data[first:last] for first, last in ranges]
                public.append(source.masked(start, end))
        self.secrets = shown(b"\n".join(dict.fromkeys(hidden))).lower()
        """The secrets near the places, in lower case, one on each line."""
        self._parts = set(re.findall(r"\w+", self.secrets))
        """The words within these secrets."""
        self._public = set(re.findall(r"\w+", shown(b"\n".join(public)).lower()))
        """The words that occur near the places outside any secret."""

    def sentence(self, text: str) -> str:
        """Returns a message with stars instead of the secrets in it.

        Lower-case words and numbers outside quotes are hadoctor's own wording, and stay. If a password
        happens to be such a word, a reader could guess the hidden word from the rest of the sentence, and
        so learn the password."""
        if not self.secrets:
            return text
        first_quote, last_quote = text.find("'"), text.rfind("'")

        def word(match: re.Match[str]) -> str:
            is_wording = not first_quote < match.start() < last_quote and re.fullmatch(
                r"[a-z]+|\d+", match[0]
            )
            return match[0] if is_wording else self._word(match)

        return re.sub(r"\w+", word, text)

    def copied(self, text: str) -> str:
        """Returns a text that was copied from the source, with stars instead of the secrets in it."""
        return re.sub(r"\w+", self._word, text) if self.secrets else text

    def _word(self, match: re.Match[str]) -> str:
        """Returns stars if the matched word is part of a secret; otherwise the word."""
        word = match[0].lower()
        if word in self._public:
            return match[0]
        # A rule may have shortened the secret, so any piece of it with four or more characters counts. The
        # secret may also follow its option without a separator, as in `-pSECRET`, so the endings of the
        # word with five or more characters are tried too.
        is_secret = (
            word in self._parts
            or (len(word) > 3 and word in self.secrets)
            or any(word[at:] in self._parts for at in range(1, min(40, len(word) - 4)))
        )
        return "*" * len(word) if is_secret else match[0]
