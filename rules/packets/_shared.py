"""What the rules about single stages of a packet's way have in common."""

from collections.abc import Callable, Hashable, Iterator

from hadoctor.facts.node.packet_paths import ORIGIN, Trail, Trails
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.thing import Thing, links, node


class Affected:
    """The trails that end in the same way."""

    def __init__(self, trails: list[Trail], seconds: float) -> None:
        self.trails, self.first, self._seconds = trails, trails[0], seconds
        self.names = listed(dict.fromkeys(trail.name for trail in trails))

    def seen(self, text: str) -> Span:
        return evidence(f"{ORIGIN}, {self._seconds:.1f} s", text)

    @property
    def about(self) -> tuple[Thing, ...]:
        numbers = sorted({trail.route.link for trail in self.trails})
        return (*dict.fromkeys(node(trail.name) for trail in self.trails), *links(*numbers))

    @property
    def severity(self) -> Severity | None:
        """The nodes may still be members, over another link."""
        return Severity.WARNING if all(trail.member for trail in self.trails) else None


def affected(trails: Trails, how: Callable[[Trail], Hashable]) -> Iterator[Affected]:
    """One for each true value of `how`."""
    alike: dict[Hashable, list[Trail]] = {}
    for trail in trails.trails:
        if key := how(trail):
            alike.setdefault(key, []).append(trail)
    return (Affected(some, trails.seconds) for some in alike.values())
