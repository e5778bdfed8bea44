"""Shared code of the rules that report where corosync's packets are lost on their path."""

from collections.abc import Callable, Hashable, Iterator

from hadoctor.command import in_order, sh
from hadoctor.facts.node.packet_paths import CAPTURE_ORIGIN, PacketPath, PacketPaths
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Severity, guided
from hadoctor.phrase import listed, repair_step
from hadoctor.source import Span
from hadoctor.thing import Thing, links, node

COMPARE_FIX = guided(
    "compare corosync.conf on the nodes",
    sh("hadoctor diagnose --all"),
    with_all_nodes=in_order(
        "give all nodes the same corosync.conf", repair_step("and apply it with")
    ),
)


class AffectedPaths:
    """A group of packet paths that fail in the same way, and are reported in one finding.

    A path (`PacketPath`) leads to one other node on one link, and counts the packets at each stage of their way.
    `first` is the path that the finding quotes, and `names` lists the other nodes as text. `seconds` is the
    duration of the capture."""

    def __init__(self, paths: list[PacketPath], seconds: float) -> None:
        self.paths, self.first, self._seconds = paths, paths[0], seconds
        self.names = listed(dict.fromkeys(path.name for path in paths))

    def capture_evidence(self, text: str) -> Span:
        """Returns `text` as evidence from the packet capture."""
        return evidence(f"{CAPTURE_ORIGIN}, {self._seconds:.1f} s", text)

    @property
    def about(self) -> tuple[Thing, ...]:
        numbers = sorted({path.route.link for path in self.paths})
        return (*dict.fromkeys(node(path.name) for path in self.paths), *links(*numbers))

    @property
    def severity(self) -> Severity | None:
        """Returns WARNING if all the nodes are still members, over another link. None keeps the severity of
        the rule."""
        return Severity.WARNING if all(path.is_member for path in self.paths) else None


def group_paths(
    paths: PacketPaths, key_of: Callable[[PacketPath], Hashable]
) -> Iterator[AffectedPaths]:
    """Yields the packet paths, grouped by the result of `key_of`. Skips paths for which that result is false or
    empty."""
    groups: dict[Hashable, list[PacketPath]] = {}
    for path in paths.trails:
        if key := key_of(path):
            groups.setdefault(key, []).append(path)
    return (AffectedPaths(group, paths.seconds) for group in groups.values())
