"""How the node resolves the names of the cluster, using all sources in nsswitch.conf."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Nature, Topic, compared


@compared(
    "name {name}",
    addresses="address {}",
    why=VARYING,
    timeout=Field("lookup timed out", Nature.STATE),
)
class Answer(NamedTuple):
    name: str
    addresses: tuple[str, ...] = ()
    """The preferred address first. None if the name does not resolve."""
    why: str = ""
    """The resolver's error message."""
    seconds: float = 0.0
    """How long it took."""
    timeout: bool = False
    """Whether the resolver did not answer in time, so that nothing is known about the name."""


@compared(topic=Topic.NETWORK, answers=Field(partial=True))
class Names(NamedTuple):
    """The names in the nodelist including node names, the host's own name, and that of the quorum
    device's server."""

    answers: tuple[Answer, ...]

    def of(self, name: str) -> Answer | None:
        """The result for a name, regardless of upper and lower case."""
        wanted = name.lower()
        return next((a for a in self.answers if a.name.lower() == wanted), None)
