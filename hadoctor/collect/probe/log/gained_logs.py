"""Quotes what a service has logged during an action for which no error was found."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.footprints import parameter_lines
from hadoctor.collect.probe.log.failed_actions import service_logs
from hadoctor.collect.probe.takeover import agent_path, resource_unit
from hadoctor.collect.probe.tasks.gained_lines import gained_lines
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.quoting import best_line, quote_line
from hadoctor.facts.node.cluster import Observation
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of


def observe_gained_lines(
    world: World,
    node: str,
    resource: Resource,
    hidden_folders: list[str],
    period: tuple[float, float],
) -> Iterator[Observation]:
    """`period` has the times between which the action ran, in seconds since the epoch."""
    service, unit = service_of(resource), resource_unit(resource)
    existing = (path for path in service.config if path.startswith("/"))
    question = ServiceQuestion(
        resource.id,
        unit=unit,
        script="" if service.processes else agent_path(resource),
        config=next(existing, ""),
        parameters=[] if unit else parameter_lines(resource),
        process_names=list(service.processes),
    )
    places = service_logs(service, world.measure(Mounts))._asdict()
    lines = world.on_node(gained_lines, [*question], places, hidden_folders, [*period])
    if isinstance(lines, Unknown) or not lines:
        return
    texts, origin = [shorten_and_mask(line.text) for line in lines], lines[0].origin
    advice = f"on {node}, correct the cause of {quote_line(best_line(texts) or texts[-1])}"
    if origin.startswith("/"):
        advice = instruction(f"{advice}; to see more", sh("tail -n 30 -- {}", origin))
    place = origin if origin.startswith("/") else "the journal"
    yield Observation(f"it logged {', '.join(map(quote_line, texts))} in {place}", advice)
