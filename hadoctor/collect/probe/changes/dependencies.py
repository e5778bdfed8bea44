"""Finds the files and systemd units that each resource uses."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

from hadoctor import thing
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.systemd.show import UNIT_FOLDERS
from hadoctor.collect.probe.world import World
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import ABSOLUTE_PATH, input_paths
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_files, service_units

_VOLATILE = re.compile(r"/(?:run|proc|sys|dev|var/(?:run|log|lock))/|.*\.(?:pid|log|sock|lock)$")
_UNIT_PATH_SETTINGS = ("Exec", "EnvironmentFile", "WorkingDirectory", "Condition", "Assert")


class ResourceDependencies:
    """The files and systemd units that each resource uses."""

    def __init__(self, world: World, pacemaker: Pacemaker | None) -> None:
        resources = pacemaker.primitives if pacemaker else ()
        self._units = {resource.id: service_units(resource) for resource in resources}
        names = sorted({unit for unit_names in self._units.values() for unit in unit_names})
        paths = [f"{folder}/{unit}" for unit in names for folder in UNIT_FOLDERS]
        in_units: dict[str, list[str]] = {}
        for path, data in zip(paths, world.reads(paths, 65536), strict=True):
            settings = " ".join(
                line for line in decode_lines(data) if line.startswith(_UNIT_PATH_SETTINGS)
            )
            in_units.setdefault(os.path.basename(path), []).extend(ABSOLUTE_PATH.findall(settings))
        self.named_paths = {
            resource.id: {
                os.path.normpath(path)
                for path in (
                    *input_paths(resource),
                    *(
                        unit_path
                        for unit in service_units(resource)
                        for unit_path in in_units[unit]
                    ),
                )
                if not _VOLATILE.match(path)
            }
            for resource in resources
        }
        """The paths that each resource or its unit names, by the resource's ID."""
        self._places = {
            resource.id: (*self.named_paths[resource.id], *_usual_config_paths(resource))
            for resource in resources
        }

    def users_of_file(self, path: str) -> tuple[thing.Thing, ...]:
        """Returns the resources that use a file."""

        def within(place: str) -> bool:
            return path == place or path.startswith((f"{place}/", f"{place}."))

        return thing.resources(
            *(id_ for id_, places in self._places.items() if any(map(within, places)))
        )

    def users_of_unit(self, name: str) -> tuple[thing.Thing, ...]:
        """Returns the resources that use a unit. `name` may also be the name of a package."""
        names = {name, f"{name}.service"}
        return thing.resources(
            *(id_ for id_, unit_names in self._units.items() if names & set(unit_names))
        )


def _usual_config_paths(resource: Resource) -> Iterator[str]:
    """Yields the paths at which the resource's service usually has its settings."""
    yield from (path.rstrip("/") for path in service_files(resource))
    for unit in service_units(resource):
        stem = unit.rpartition(".")[0].partition("@")[0]
        yield from (f"/etc/{folder}{stem}" for folder in ("", "default/", "sysconfig/"))
        yield from (f"{folder}/{name}" for folder in UNIT_FOLDERS for name in (unit, f"{stem}@"))
