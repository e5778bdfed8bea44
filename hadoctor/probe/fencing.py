"""Asks the fencer for its devices and history. Never fences a node."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask, refused
from hadoctor.probe.reply import error, reply, text
from hadoctor.probe.watched import missed, optional
from hadoctor.probe.world import World
from hadoctor.syntax.element import Element

XML = "--output-as=xml"
MOST = 16
PATIENCE = 8.0
"""Limits on the number of nodes and the seconds, as each question may query the devices."""
OK = ("0", "105")
"""105: no such object; this means an empty list."""


def devices(world: World) -> FenceDevices | Unknown:
    found = _ask(world, "--list-registered")
    if isinstance(found, Unknown):
        return found
    registered = _items(found)
    coverage: list[Coverage] = []
    world, start = optional(world), world.now()
    for node in _members(world) if registered else ():
        if world.now() - start > PATIENCE:
            missed(world, Unknown(f"no time left to ask who can fence {node}", Missing.NO_ANSWER))
            break
        able = _ask(world, "-l", node)
        if isinstance(able, Unknown):
            break  # A device that does not answer now would not answer for the next node.
        coverage.append(Coverage(node, _items(able)))
    return FenceDevices(registered, tuple(coverage))


def _members(world: World) -> tuple[str, ...]:
    ran = ask(world, "crm_node", "-l", having=" ")
    return () if isinstance(ran, Unknown) else read_members(ran.out)[:MOST]


def read_members(said: str) -> tuple[str, ...]:
    """The names from lines of the form `ID NAME STATE`."""
    lines = (line.split() for line in said.splitlines())
    return tuple(words[1] for words in lines if len(words) >= 2 and words[1] != "(null)")


def _ask(world: World, *arguments: str) -> Element | Unknown:
    command = ("stonith_admin", *arguments, XML)
    ran = world.run(*command, limit=6.0)
    if isinstance(ran, Unknown):
        return ran
    root = reply(sh("{}", command), ran.out)
    if root is None:
        why = ran.err.strip().splitlines() or ["no XML"]
        return refused(world, command, why[-1])
    status = root.first("status")
    if status is None or status.get("code") not in OK:
        return refused(world, command, error(root))
    return root


def _items(root: Element) -> tuple[str, ...]:
    return tuple(text(item) for one in root.all("list") for item in one.all("item"))


def history(world: World) -> FenceHistory | Unknown:
    # Without --verbose, 2.1 prints an empty list.
    found = _ask(world, "--history", "*", "--verbose")
    return found if isinstance(found, Unknown) else read_history(found)


def read_history(root: Element) -> FenceHistory:
    events = [
        FenceEvent(
            event.get("target") or "",
            event.get("action") or "",
            event.get("status") or "",
            event.get("delegate") or "",
            event.get("client") or "",
            event.get("completed") or "",
            event.get("exit-reason") or "",
        )
        for event in root.walk()
        if event.tag == "fence_event"
    ]
    return newest_first(events)


def newest_first(events: Iterable[FenceEvent]) -> FenceHistory:
    """Pending events come first; the format of the times sorts as text."""
    ordered = sorted(events, key=lambda e: (e.status == "pending", e.completed), reverse=True)
    return FenceHistory(tuple(ordered))


READS = ("crm_node -l", rf"stonith_admin (--list-registered|-l .+|--history \* --verbose) {XML}")
PROBES = (
    Probe(FenceDevices, "fence devices", devices),
    Probe(FenceHistory, "history of fencing", history),
)
