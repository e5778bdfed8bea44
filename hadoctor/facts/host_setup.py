"""Defines what files say about a host: the steps that open its ports or set the mode of its key."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.source import Span

DEFAULT_PORT = 5405
USUAL_PORTS = range(5404, 5413)
"""The ports of corosync in firewalld's service `high-availability`."""
ALL_PORTS = range(65536)
MAX_PORT_RANGE = 64
"""A rule that opens more ports than this was not written just for the cluster."""


class Opening(NamedTuple):
    """A step that opens ports. One with an unknown value may open any, and so has `ALL_PORTS`."""

    at: Span
    ports: tuple[range, ...] = (ALL_PORTS,)
    protocol: str = ""
    """Empty for any protocol."""
    rejection: str = ""
    """Why the program rejects the step. The other fields then say what was meant."""
    correction: str = ""

    def accepts(self, protocol: str, port: int) -> bool:
        return self.protocol in ("", protocol) and any(port in ports for ports in self.ports)

    def names(self, *numbers: int) -> bool:
        """Returns whether it is for one of these ports and few others."""
        narrow = (ports for ports in self.ports if len(ports) <= MAX_PORT_RANGE)
        return any(number in ports for ports in narrow for number in numbers)


class KeyStep(NamedTuple):
    """A step that installs the key or sets its mode."""

    at: Span
    mode: int | None
    """None if the step leaves it to the default."""
    is_decimal: bool = False
    """Whether YAML reads the mode as a decimal number."""

    @property
    def protects(self) -> bool:
        return self.mode is not None and not self.mode & 0o006 and not self.is_decimal


Step = Opening | KeyStep


class LinkPort(NamedTuple):
    link: int
    protocol: str
    port: int


class MissedPort(NamedTuple):
    """A port that no step opens, with the step that was meant to."""

    needed: LinkPort
    opening: Opening

    @property
    def has_wrong_protocol(self) -> bool:
        return self.opening.names(self.needed.port)


class KeyCopy(NamedTuple):
    """A key file next to a corosync.conf."""

    at: Span
    mode: int
    conf: Span
    is_installed: bool
    """Whether it is in etc/corosync, where it has the mode that it has on a node."""


class HostSetup(NamedTuple):
    """What one file does to a host."""

    steps: Sequence[Step] = ()
    all_steps: Sequence[Step] = ()
    """Its own steps, and those of the files that may run with it."""
    clusters: Sequence[tuple[LinkPort, ...]] = ()
    """The ports of each cluster that it may be for; empty if they are unknown."""
    key: KeyCopy | None = None

    @property
    def cluster_openings(self) -> list[Opening]:
        """Returns the steps that are meant for corosync's ports."""
        used = {needed.port for cluster in self.clusters for needed in cluster}
        openings = (step for step in self.steps if isinstance(step, Opening))
        return [opening for opening in openings if opening.names(*USUAL_PORTS[:3], *used)]

    def missed_ports(self) -> list[MissedPort]:
        """Returns the ports that no step opens, for the cluster that the steps fit best."""
        if self.clusters:
            return min((list(self._missed(cluster)) for cluster in self.clusters), key=len)
        by_default = self._missed((LinkPort(0, "udp", DEFAULT_PORT),))
        return [miss for miss in by_default if miss.has_wrong_protocol]

    def _missed(self, cluster: tuple[LinkPort, ...]) -> Iterator[MissedPort]:
        own = [opening for opening in self.cluster_openings if not opening.rejection]
        if not own:
            return
        for needed in cluster:
            openings = (step for step in self.all_steps if isinstance(step, Opening))
            if not any(opening.accepts(needed.protocol, needed.port) for opening in openings):
                same_port = (opening for opening in own if opening.names(needed.port))
                yield MissedPort(needed, next(same_port, own[-1]))
