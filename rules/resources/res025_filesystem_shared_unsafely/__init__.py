"""# RES025 filesystem-shared-unsafely

Two nodes can mount a file system at once that does not support it, or a node can mount the wrong one.
"""

from collections.abc import Iterator

from hadoctor.model.pacemaker.agent_info import is_agent, plain
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource


def file_systems(pacemaker: Pacemaker) -> Iterator[Resource]:
    """The resources that mount a file system. Not those whose device depends on a rule."""
    for service in pacemaker.services:
        if is_agent(service, "ocf:heartbeat:Filesystem") and not any(
            each.own_params.depends("device") for each in service.lineage
        ):
            yield service


def kind(one: Resource) -> str:
    return plain(one.param("fstype")).lower()


def options(one: Resource) -> set[str]:
    return set(plain(one.param("options")).split(","))
