"""The options of bundles. Whether a release accepts old forms such as `masters` and `rkt` depends on
its CIB schema, not on this table.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

_BUNDLE_PROMOTED_MAX = PacemakerOption(
    Place.CONTAINER,
    "promoted-max",
    OptionType.INTEGER,
    "how many replicas may be promoted; a value above 0 makes the resource promotable",
    "0",
)

BUNDLE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(Place.CONTAINER, "image", OptionType.TEXT, "container image (required)"),
    PacemakerOption(
        Place.CONTAINER,
        "replicas",
        OptionType.POSITIVE,
        "number of container instances to run",
        "promoted-max, otherwise 1",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "replicas-per-host",
        OptionType.POSITIVE,
        "how many container instances may run on one node",
        "1",
        note="must be 1 if control-port is set and ip-range-start is not",
    ),
    _BUNDLE_PROMOTED_MAX._replace(old_names=("masters",), until="2.1.8"),
    _BUNDLE_PROMOTED_MAX._replace(
        old_names=("masters",), warns_of_old_names=True, since="2.1.8", until="3.0"
    ),
    _BUNDLE_PROMOTED_MAX._replace(since="3.0"),
    PacemakerOption(
        Place.CONTAINER,
        "network",
        OptionType.TEXT,
        "name of the container runtime's network that the container uses",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "run-command",
        OptionType.TEXT,
        "command to run in the container",
        "pacemaker-remoted if the bundle contains a resource, otherwise the image's command",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "options",
        OptionType.TEXT,
        "extra options for the command that creates the container",
    ),
    PacemakerOption(
        Place.NETWORK,
        "ip-range-start",
        OptionType.TEXT,
        "IP address of the first container; the other containers get the following addresses",
        note="if the bundle contains a resource, either ip-range-start or control-port is required",
    ),
    PacemakerOption(
        Place.NETWORK,
        "control-port",
        OptionType.PORT,
        "port of pacemaker-remoted in the container",
        "3121",
    ),
    PacemakerOption(
        Place.NETWORK,
        "host-netmask",
        OptionType.INTEGER,
        "prefix length of the containers' IP addresses",
        "32",
    ),
    PacemakerOption(
        Place.NETWORK,
        "host-interface",
        OptionType.TEXT,
        "host interface on which the containers' IP addresses are created",
        "the interface that is on the same subnet",
    ),
    PacemakerOption(
        Place.NETWORK,
        "add-host",
        OptionType.BOOLEAN,
        "add the containers' names to /etc/hosts in each container",
        "true",
    ),
    PacemakerOption(
        Place.PORT_MAPPING,
        "port",
        OptionType.PORT,
        "port on the container's IP address that is forwarded to the container",
    ),
    PacemakerOption(
        Place.PORT_MAPPING, "internal-port", OptionType.PORT, "port inside the container", "port"
    ),
    PacemakerOption(
        Place.PORT_MAPPING,
        "range",
        OptionType.TEXT,
        "range of ports (first-last) to forward to the same ports in the container, used instead of port",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "source-dir", OptionType.TEXT, "path on the node"),
    PacemakerOption(
        Place.STORAGE_MAPPING,
        "source-dir-root",
        OptionType.TEXT,
        "path on the node under which each container gets its own subdirectory, used instead of source-dir",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "target-dir", OptionType.TEXT, "path in the container"),
    PacemakerOption(
        Place.STORAGE_MAPPING, "options", OptionType.TEXT, "mount options, such as rw, ro or Z"
    ),
)
