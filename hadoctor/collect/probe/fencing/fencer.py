"""Asks Pacemaker's fencer for its devices and history. It never fences a node."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.collect.probe.commands import command_failure, run_checked
from hadoctor.collect.probe.failed_queries import best_effort, note_failure
from hadoctor.collect.probe.world import World
from hadoctor.collect.probe.xml_output import element_text, parse_xml_output, xml_error_message
from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.syntax.element import Element

XML_OPTION = "--output-as=xml"
TARGETS_MAX = 16
COVERAGE_TIMEOUT = 8.0
"""The fencer is asked which devices can fence a node for at most TARGETS_MAX nodes and COVERAGE_TIMEOUT
seconds, as it may have to query the devices for each answer."""
SUCCESS_CODES = ("0", "105")
"""The status codes of stonith_admin that come with an answer. 105 is "no such object", which means an empty
list."""


def fence_devices(world: World) -> FenceDevices | Unknown:
    """Returns the registered fence devices, and the devices that can fence each node."""
    root = _run_stonith_admin(world, "--list-registered")
    if isinstance(root, Unknown):
        return root
    registered = _list_items(root)
    if not registered:
        return FenceDevices()
    coverage: list[Coverage] = []
    world, start = best_effort(world), world.now()
    for node in _member_names(world):
        if world.now() - start > COVERAGE_TIMEOUT:
            note_failure(
                world, Unknown(f"no time left to ask who can fence {node}", Missing.NO_ANSWER)
            )
            break
        capable = _run_stonith_admin(world, "-l", node)
        if isinstance(capable, Unknown):
            break  # A device that does not answer now would not answer for the next node.
        coverage.append(Coverage(node, _list_items(capable)))
    return FenceDevices(registered, tuple(coverage))


def _member_names(world: World) -> tuple[str, ...]:
    result = run_checked(world, "crm_node", "-l", required_text=" ")
    return () if isinstance(result, Unknown) else read_members(result.out)[:TARGETS_MAX]


def read_members(output: str) -> tuple[str, ...]:
    """Returns the names in the output of `crm_node -l`, whose lines are `ID NAME STATE`."""
    lines = (line.split() for line in output.splitlines())
    return tuple(words[1] for words in lines if len(words) >= 2 and words[1] != "(null)")


def _run_stonith_admin(world: World, *arguments: str) -> Element | Unknown:
    command = ("stonith_admin", *arguments, XML_OPTION)
    result = world.run(*command, limit=6.0)
    if isinstance(result, Unknown):
        return result
    root = parse_xml_output(sh("{}", command), result.out)
    if root is None:
        why = result.err.strip().splitlines() or ["no XML"]
        return command_failure(world, command, why[-1])
    status = root.first("status")
    if status is None or status.get("code") not in SUCCESS_CODES:
        return command_failure(world, command, xml_error_message(root))
    return root


def _list_items(root: Element) -> tuple[str, ...]:
    return tuple(element_text(item) for listing in root.all("list") for item in listing.all("item"))


def fence_history(world: World) -> FenceHistory | Unknown:
    # Without --verbose, 2.1 prints an empty list.
    root = _run_stonith_admin(world, "--history", "*", "--verbose")
    return root if isinstance(root, Unknown) else read_history(root)


def read_history(root: Element) -> FenceHistory:
    events = [
        FenceEvent(
            target=event.get("target") or "",
            action=event.get("action") or "",
            status=event.get("status") or "",
            delegate=event.get("delegate") or "",
            client=event.get("client") or "",
            completed=event.get("completed") or "",
            reason=event.get("exit-reason") or "",
        )
        for event in root.walk()
        if event.tag == "fence_event"
    ]
    return newest_first(events)


def newest_first(events: Iterable[FenceEvent]) -> FenceHistory:
    """Returns the history with pending events first, then the latest. The format of the times sorts as
    text."""
    ordered = sorted(
        events, key=lambda event: (event.status == "pending", event.completed), reverse=True
    )
    return FenceHistory(tuple(ordered))
