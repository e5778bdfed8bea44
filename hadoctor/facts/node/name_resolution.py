"""Defines the facts about how a node resolves the names of the cluster, using all sources in
nsswitch.conf."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, Field, Nature, SymptomTopic, compared


@compared(
    "name {name}",
    addresses="address {}",
    why=NOT_COMPARED,
    unanswered=NOT_COMPARED,
    timeout=Field("lookup timed out", Nature.STATE),
)
class Answer(NamedTuple):
    """The result of resolving one name."""

    name: str
    addresses: tuple[str, ...] = ()
    """The addresses, the preferred one first; empty if the name does not resolve."""
    why: str = ""
    """The resolver's error message."""
    seconds: float = 0.0
    """How long the lookup took."""
    timeout: bool = False
    """Whether the resolver did not answer in time, so that nothing is known about the name."""
    unanswered: bool = False
    """Whether the resolver gave up because no name server answered (EAI_AGAIN)."""


@compared(
    topic=SymptomTopic.NETWORK,
    answers=Field(may_be_incomplete=True),
    servers=NOT_COMPARED,
    sources=NOT_COMPARED,
)
class Names(NamedTuple):
    """The lookups of the cluster's names: the addresses and node names in the nodelist, the host's own
    name, and that of the quorum device's server."""

    answers: tuple[Answer, ...]
    servers: tuple[str, ...] | None = None
    """The name servers in /etc/resolv.conf. Like `sources`, it is only read if a lookup fails or is slow."""
    sources: tuple[str, ...] = ()
    """The services in the line `hosts:` of /etc/nsswitch.conf, such as files and dns."""

    @property
    def asks_files_first(self) -> bool:
        return self.sources[:1] == ("files",)

    @property
    def server_advice(self) -> str:
        """Returns what to do if the name servers give no answer."""
        if self.servers == ():
            return "add a name server to /etc/resolv.conf, which has none"
        if self.servers == ("127.0.0.53",):
            return "check the name servers of systemd-resolved (resolvectl status)"
        listed = f" ({', '.join(self.servers)})" if self.servers else ""
        return f"check the name servers in /etc/resolv.conf{listed}"

    def of(self, name: str) -> Answer | None:
        """Returns the result for a name, ignoring case."""
        wanted = name.lower()
        return next((answer for answer in self.answers if answer.name.lower() == wanted), None)
