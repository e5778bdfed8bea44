"""Describes one option of Pacemaker: where it is set, its type, values and default, and the releases that
have it.

The tables of all options are in `options/`."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.phrase import either
from hadoctor.target import Target


class Place(Enum):
    """Where an option is set; the value is the first word of its path (`op.timeout`)."""

    PROPERTY = "property"
    RESOURCE = "meta"
    """A meta-attribute of a resource, of a template or of rsc_defaults."""
    GROUP = "group"
    """A meta-attribute of a group itself, which its members do not use."""
    CLONE = "clone"
    """A meta-attribute of a clone (or `ms`) itself, which the resource in it does not use."""
    BUNDLE = "bundle"
    """A meta-attribute of a bundle."""
    CONTAINER = "container"
    """An attribute of `docker` or `podman` in a bundle."""
    NETWORK = "network"
    """An attribute of `network` in a bundle. The next two places are also elements of a bundle."""
    PORT_MAPPING = "port-mapping"
    STORAGE_MAPPING = "storage-mapping"
    OPERATION = "op"
    """An attribute of `op` or a meta-attribute of op_defaults."""
    FENCE = "fence"
    """A parameter of any fence device that the fencer reads and does not pass to the agent."""
    NODE = "node"
    """A node attribute that has a meaning for the cluster itself."""


class OptionType(Enum):
    """How Pacemaker parses the value of an option. The parsers are in `values.py`. Each member's value
    describes the type in messages."""

    BOOLEAN = "yes or no"
    INTEGER = "a whole number"
    POSITIVE = "a whole number above 0"
    SCORE = "a score"
    INTERVAL = "a time or an ISO 8601 duration"
    TIMEOUT = "a time"
    SIGNED_TIMEOUT = "a time, or a negative number"
    PERCENTAGE = "a percentage"
    PORT = "a port"
    WORD = "one of some words"
    """One of `PacemakerOption.words`; case is ignored."""
    DATE = "a date"
    TEXT = "text"


class PacemakerOption(NamedTuple):
    """An option as it is in the releases from `since` up to, but not including, `until`.

    This is one row of the tables. An option that changed between releases has several rows."""

    place: Place
    name: str
    type: OptionType
    meaning: str
    """What the option does, in one line that begins in lower case."""
    default: str = ""
    """The default as a person would write it; empty if there is none."""
    words: tuple[str, ...] = ()
    """The allowed values if the type is WORD."""
    since: str = ""
    until: str = ""
    old_names: tuple[str, ...] = ()
    """Older names that these releases still read as this option."""
    warns_of_old_names: bool = False
    """Whether these releases warn when an older name is used."""
    deprecated_since: str = ""
    """The first release in which the option is deprecated."""
    is_set_by_cluster: bool = False
    """Whether the cluster sets the option itself."""
    is_for_experts: bool = False
    """Whether the authors of Pacemaker advise most users to leave the option alone."""
    value_if_invalid: str = ""
    """The value that Pacemaker uses instead of an invalid one; empty if it uses the default."""
    note: str = ""
    """A remark on common mistakes with the option."""
    renamed_in: str = ""
    """The release that gave the option this name. Earlier releases ignore the name."""

    @property
    def path(self) -> str:
        """Returns the name that `hadoctor explain` accepts: `stonith-enabled`, `meta.target-role`,
        `op.timeout`."""
        return self.name if self.place is Place.PROPERTY else f"{self.place.value}.{self.name}"

    @property
    def expected(self) -> str:
        """Returns a description of the valid values, for a message."""
        if self.type is OptionType.WORD:
            return either(self.words)
        return "true or false" if self.type is OptionType.BOOLEAN else self.type.value

    def applies_to(self, pacemaker: Target) -> bool:
        """Returns whether this row describes the option in the given release of Pacemaker."""
        return (not self.since or pacemaker.since(self.since)) and (
            not self.until or pacemaker.before(self.until)
        )

    def deprecated_for(self, pacemaker: Target) -> bool:
        return bool(self.deprecated_since) and pacemaker.since(self.deprecated_since)

    def can_parse(self, text: str, pacemaker: Target) -> bool:
        """Returns whether this release of Pacemaker can parse `text` as a value of the option."""
        if self.type is OptionType.BOOLEAN:
            return values.boolean(text) is not None
        # INFINITY is valid for INTEGER and POSITIVE too: it skips these two tests and reaches `return True`.
        if self.type is OptionType.INTEGER and text not in ("INFINITY", "+INFINITY", "-INFINITY"):
            return values.integer(text, pacemaker) is not None
        if self.type is OptionType.POSITIVE and text not in ("INFINITY", "+INFINITY"):
            return (values.integer(text, pacemaker) or 0) > 0
        if self.type is OptionType.SCORE:
            return values.score(text, pacemaker) is not None
        if self.type is OptionType.INTERVAL:
            return values.interval(text, pacemaker) is not None
        if self.type is OptionType.TIMEOUT:
            return values.milliseconds(text, pacemaker) is not None
        if self.type is OptionType.SIGNED_TIMEOUT:
            return values.milliseconds(text.removeprefix("-"), pacemaker) is not None
        if self.type is OptionType.PERCENTAGE:
            return values.percentage(text, pacemaker) is not None
        if self.type is OptionType.PORT:
            return 0 <= (values.integer(text, pacemaker) or 0) <= 65535
        if self.type is OptionType.WORD:
            return text.lower() in {word.lower() for word in self.words}
        return True
