"""# RES025 filesystem-shared-unsafely

Two nodes can mount a non-cluster file system at the same time, or a node can mount the wrong one.
"""

from collections.abc import Iterator

from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text


def file_systems(pacemaker: Pacemaker) -> Iterator[Resource]:
    """Yields the resources that mount a file system, except those whose device depends on a rule."""
    for service in pacemaker.services:
        if is_agent(service, "ocf:heartbeat:Filesystem") and not any(
            holder.own_params.depends_on_rule("device") for holder in service.self_and_ancestors
        ):
            yield service


def fstype_of(resource: Resource) -> str:
    return setting_text(resource.param("fstype")).lower()


def mount_options(resource: Resource) -> set[str]:
    return set(setting_text(resource.param("options")).split(","))
