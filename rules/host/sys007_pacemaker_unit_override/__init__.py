"""# SYS007 pacemaker-unit-override

The systemd unit of a cluster daemon was changed in a way that stops or breaks the daemon.
"""

from collections.abc import Iterator

from hadoctor.facts.node.services import Service, Services

ADMIN_UNITS_FOLDER = "/etc/systemd/"
"""The folder for the administrator's units, which replace those of the packages."""


def cluster_units(services: Services) -> Iterator[Service]:
    daemons = ("corosync", "pacemaker", "sbd", "corosync-qdevice", "pacemaker_remote")
    return (service for service in services.services if service.name in daemons)


def changed_units(services: Services) -> Iterator[tuple[Service, tuple[str, ...]]]:
    """Yields each unit that has settings of an administrator, with the files that hold those settings."""
    for unit in cluster_units(services):
        files = (*unit.drop_ins, *([unit.path] if unit.path.startswith(ADMIN_UNITS_FOLDER) else ()))
        # systemd shows no settings for a masked or rejected unit.
        if files and not unit.masked and not unit.has_bad_setting:
            yield unit, files
