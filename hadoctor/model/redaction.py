"""Keeps secrets out of messages, the titles of fixes, and the lines that fixes write.

Rules quote the text that they find, and cannot know that a stray word is the second half of a password. So
a word is hidden afterwards if it occurs in the source only within secrets."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cached_property, lru_cache

from hadoctor.command import rewritten
from hadoctor.finding import Finding, Fix
from hadoctor.source import Evidence, Source, Span, decode_for_display
from hadoctor.util.secret_arguments import quoted_argument_places
from hadoctor.util.secret_values import starred
from hadoctor.util.secrets import XML_START, comment_places, secret_places

QUOTE_DISTANCE = 1000
"""Secrets are searched for within this many bytes of the positions that a finding and its notes point to."""
_BETWEEN_QUOTATIONS = re.compile(r"(?<=[^\s'])'[,:;]? [^']* '(?=[^\s'])")
"""Matches the words of a message from the end of one quotation to the start of the next."""
_WORDING = re.compile(r"[a-z]+|\d+")
_TIMING_OR_WORD = re.compile(r"(?P<timing>\b(?:interval|timeout)=\"?\d+s?\b)|\w+")
"""Matches a word, or a time that a fix gives to an operation."""


def redact_finding(finding: Finding) -> Finding:
    """Returns the finding with stars instead of the secrets that it quotes."""
    redactor = NearbySecrets((finding.at, *(note.at for note in finding.notes)))
    if not redactor.secrets:
        return finding
    fix = finding.fix
    return finding._replace(
        message=redactor.sentence(finding.message),
        why=rewritten(finding.why, redactor.sentence),
        notes=tuple(note._replace(text=redactor.sentence(note.text)) for note in finding.notes),
        fix=fix and fix._replace(title=rewritten(fix.title, redactor.sentence)),
    )


def reveals_secret(fix: Fix) -> bool:
    """Returns whether the new text of a fix repeats a secret. The secret cannot be masked there, because a
    program that applies the edits would then write the stars into the file."""
    for edit in fix.edits:
        text = decode_for_display(edit.text.encode("latin-1"))
        at = edit.span
        # `NearbySecrets` knows only the secrets that were recognized in the old text. A fix that replaces
        # the whole text may make others recognizable, so its new text is searched too.
        if at == at.source.whole and secret_places(text.encode()):
            return True
        if NearbySecrets((at,)).mask_copied_text(text) != text:
            return True
    return repeats_argument(fix)


def repeats_argument(fix: Fix) -> bool:
    """Returns whether a fix rewrites text that `without_arguments` hides."""
    return any(
        without_arguments(source)[start:end] != source.data[start:end]
        for source, start, end in (edit.span for edit in fix.edits)
    )


def shown_bytes(source: Source, start: int, end: int) -> bytes:
    """Returns a part of a text without its secrets and the arguments of unknown programs."""
    secrets = source.secrets_within(start, end)
    places = ((max(first - start, 0), last - start) for first, last in secrets)
    return starred(without_arguments(source)[start:end], places)


@lru_cache(maxsize=8)
def without_arguments(source: Source) -> bytes:
    """Returns the text of a script, a playbook or a document with stars for the arguments of the unknown
    programs that have an option, as any of them may be a password. In any file, this also masks the secrets
    in comments. Positions stay valid."""
    data = source.data
    places = tuple(comment_places(data))
    is_script = data.startswith(b"#!") or source.name.endswith((".sh", ".bash"))
    has_commands = is_script or re.search(rb"(?:pcs|crm|PCS|CRM)[ }\"]", data)
    # Evidence is the output of a command rather than a file.
    if isinstance(source, Evidence) or not has_commands or re.match(XML_START, data):
        return starred(data, places)
    return starred(data, (*places, *quoted_argument_places(data)))


def _is_only_wording(message: str) -> bool:
    """Returns whether a message has nothing that could be masked, which saves the search for secrets."""
    return message.count("'") < 2 and all(map(_WORDING.fullmatch, re.findall(r"\w+", message)))


class NearbySecrets:
    """Hides the secrets near some places, unless the same word also occurs there outside a secret."""

    def __init__(self, places: Iterable[Span]) -> None:
        self._surroundings = [
            (source, max(0, start - QUOTE_DISTANCE), end + QUOTE_DISTANCE)
            for source, start, end in places
        ]

    @cached_property
    def secrets(self) -> str:
        """The secrets near the places, in lower case, one on each line."""
        hidden = (
            source.data[first:last]
            for source, start, end in self._surroundings
            for first, last in source.secrets_within(start, end)
        )
        return decode_for_display(b"\n".join(dict.fromkeys(hidden))).lower()

    @cached_property
    def _secret_words(self) -> set[str]:
        return set(re.findall(r"\w+", self.secrets))

    @cached_property
    def _public_words(self) -> set[str]:
        """The words that occur near a secret, but outside any."""
        public = (
            source.masked(start, end)
            for source, start, end in self._surroundings
            if source.secrets_within(start, end)
        )
        return set(re.findall(r"\w+", decode_for_display(b"\n".join(public)).lower()))

    def sentence(self, text: str) -> str:
        """Returns a message with stars instead of the secrets in it.

        Lower-case words and numbers outside quotes are hadoctor's own wording, and stay. If a password
        happens to be such a word, a reader could guess the hidden word from the rest of the sentence, and
        so learn the password."""
        if _is_only_wording(text) or not self.secrets:
            return text
        first_quote, last_quote = text.find("'"), text.rfind("'")
        # A quote within a secret would pass for the end of a quotation.
        gaps = [] if "'" in self.secrets else list(_BETWEEN_QUOTATIONS.finditer(text))

        def word(match: re.Match[str]) -> str:
            is_quoted = first_quote < match.start() < last_quote and not any(
                gap.start() < match.start() < gap.end() for gap in gaps
            )
            is_wording = not is_quoted and _WORDING.fullmatch(match[0])
            return match[0] if is_wording else self._word(match)

        return re.sub(r"\w+", word, text)

    def mask_copied_text(self, text: str) -> str:
        """Returns a text that was copied from the source, with stars instead of the secrets in it."""

        def part(match: re.Match[str]) -> str:
            if match["timing"] and match[0] not in self.secrets:
                return match[0]
            return re.sub(r"\w+", self._word, match[0])

        return _TIMING_OR_WORD.sub(part, text) if self.secrets else text

    def _word(self, match: re.Match[str]) -> str:
        """Returns stars if the matched word is part of a secret; otherwise the word."""
        word = match[0].lower()
        if word in self._public_words:
            return match[0]
        # A rule may have shortened the secret, so any piece of it with four or more characters counts. The
        # secret may also follow its option without a separator, as in `-pSECRET`, so the endings of the
        # word with five or more characters are tried too.
        is_secret = (
            word in self._secret_words
            or (len(word) > 3 and word in self.secrets)
            or any(word[at:] in self._secret_words for at in range(1, min(40, len(word) - 4)))
        )
        return "*" * len(word) if is_secret else match[0]
