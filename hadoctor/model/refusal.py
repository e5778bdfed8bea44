"""Refusals: the errors for which crmsh, pcs or Pacemaker's schema would reject a configuration."""

from __future__ import annotations

import re
from enum import Enum
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.phrase import did_you_mean
from hadoctor.source import Span

MAX_REFUSALS = 10_000
"""The maximum number of errors to collect. Nobody reads more, and each takes time and memory."""
_PCS_KEYWORDS = ("then", "with")
"""pcs has these words between the resources of a constraint. The crm shell reads them as resources."""


class RefusalStage(Enum):
    """The step at which the crm shell rejects the text."""

    SYNTAX = "syntax"
    """The parser rejects a statement, or the XML is invalid; nothing is stored."""
    STRUCTURE = "structure"
    """The statements do not fit together; nothing is stored."""
    SCHEMA = "schema"
    """The schema of the CIB does not allow the resulting configuration; the commit fails."""
    CRASH = "crash"
    """The shell crashes."""
    LOSS = "loss"
    """The shell silently drops this part and stores the rest."""


class RefusalTopic(Enum):
    """The subject of an error. It decides which rule of hadoctor reports the error."""

    SYNTAX = "syntax"
    ID = "id"
    """A duplicate or invalid id."""
    REFERENCE = "reference"
    """A reference to an object that does not exist."""
    CONSTRAINT = "constraint"
    """A constraint on a resource that does not exist."""
    MEMBER = "member"
    """The members of groups, clones and bundles."""
    FIT = "fit"
    """Other statements that do not fit together."""
    REPEAT = "repeat"
    """A pcs command that creates something for the second time."""
    SCHEMA = "schema"
    """Elements, attributes and values that the schema does not allow."""


_NO_DIGITS = str.maketrans("", "", "0123456789")
_DEFAULT_TOPICS = {
    RefusalStage.SYNTAX: RefusalTopic.SYNTAX,
    RefusalStage.CRASH: RefusalTopic.SYNTAX,
    RefusalStage.STRUCTURE: RefusalTopic.FIT,
    RefusalStage.SCHEMA: RefusalTopic.SCHEMA,
    RefusalStage.LOSS: RefusalTopic.MEMBER,
}


def _differ_inside_a_word(written: str, known: str) -> bool:
    """Returns whether two names differ in one letter, in the middle of a word of at least five. Siblings
    differ at the beginning or end of a word, or in an abbreviation."""
    places = [n for n, (a, b) in enumerate(zip(written, known, strict=False)) if a != b]
    if len(written) != len(known) or len(places) != 1 or not known[places[0]].islower():
        return False
    return any(
        word.start() < places[0] < word.end() - 1 for word in re.finditer("[a-z]{5,}", written)
    )


class ConfigRefusal(NamedTuple):
    """An error in a Pacemaker configuration. `message` is in lower case."""

    stage: RefusalStage
    message: str
    at: Span
    expected: str = ""
    """The valid form, if the message does not say it."""
    notes: tuple[Note, ...] = ()
    about: RefusalTopic | None = None
    """The topic, if it is not the usual one of the stage."""
    suggestion: str = ""
    """The known word that the unknown word resembles, if any."""
    is_undefined_name: bool = False
    """Whether the only fault is that the text does not define the name that `at` points to."""
    is_valid_in_pacemaker_1: bool = False
    """Whether Pacemaker 1 accepted this configuration."""
    is_valid_in_early_pcs: bool = False
    """Whether early releases of pcs 0.9 ignore the word at `at`, and run the command."""
    may_be_abbreviation: bool = False
    """Whether the crm shell completes the word at `at` if it is typed, as it does with `primtive`."""
    deciding_words: Span | None = None
    """The words for which a command is rejected, whatever its other words are; None if that is not known."""
    misspelt_part: str = ""
    """The part of the word at `at` that is wrong whatever the rest is, such as `:strat` in `web:strat`."""

    @property
    def text(self) -> str:
        """Returns the message, followed by a suggestion or the valid form."""
        expected = f"; expected {self.expected}" if self.expected else ""
        return f"{self.message}{did_you_mean(self.suggestion) or expected}"

    @property
    def may_exist_in_cluster(self) -> bool:
        """Returns whether the missing name may be defined in the cluster, rather than misspelt. Names such
        as vip1 and vip2, or fs_a and fs_b, are siblings rather than misspellings."""
        if not self.is_undefined_name or self.at.text in _PCS_KEYWORDS:
            return False
        if not self.suggestion:
            return True
        written, known = (
            name.lower().replace("_", "-") for name in (self.at.text, self.suggestion)
        )
        if written != known and written.translate(_NO_DIGITS) == known.translate(_NO_DIGITS):
            return True
        if _differ_inside_a_word(self.at.text, self.suggestion):
            return False
        # Any other misspelling has one letter more or less than the known name, or the same letters in
        # another order.
        short, long = sorted((written, known), key=len)
        one_letter_apart = any(long[:n] + long[n + 1 :] == short for n in range(len(long)))
        return not one_letter_apart and sorted(written) != sorted(known)

    @property
    def rejects_configuration(self) -> bool:
        """Returns whether the configuration is rejected, rather than stored without this part."""
        return self.stage is not RefusalStage.LOSS

    @property
    def topic(self) -> RefusalTopic:
        return self.about or _DEFAULT_TOPICS[self.stage]
