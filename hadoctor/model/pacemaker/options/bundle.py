"""The options of bundles. Whether a release accepts old forms such as `masters` and `rkt` depends on
its CIB schema, not on this table.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

_BUNDLE_PROMOTED_MAX = PacemakerOption(
    Place.CONTAINER,
    "promoted-max",
    OptionType.INTEGER,
    "containers whose resource may be promoted; above 0 the resource is promotable",
    "0",
)

BUNDLE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.CONTAINER, "image", OptionType.TEXT, "the image of the container; needed"
    ),
    PacemakerOption(
        Place.CONTAINER,
        "replicas",
        OptionType.POSITIVE,
        "how many containers there are",
        "promoted-max, otherwise 1",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "replicas-per-host",
        OptionType.POSITIVE,
        "containers that may run on one node",
        "1",
        note="with control-port but without ip-range-start, only 1 works",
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
        "network of the container, as the container program names it",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "run-command",
        OptionType.TEXT,
        "what runs in the container",
        "pacemaker-remoted with a resource inside, otherwise the command of the image",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "options",
        OptionType.TEXT,
        "further options for the command that creates the container",
    ),
    PacemakerOption(
        Place.NETWORK,
        "ip-range-start",
        OptionType.TEXT,
        "address of the first container; each further one gets the next",
        note="a resource inside needs this or control-port",
    ),
    PacemakerOption(
        Place.NETWORK,
        "control-port",
        OptionType.PORT,
        "port of pacemaker-remoted in the container",
        "3121",
    ),
    PacemakerOption(
        Place.NETWORK, "host-netmask", OptionType.INTEGER, "prefix length for the addresses", "32"
    ),
    PacemakerOption(
        Place.NETWORK,
        "host-interface",
        OptionType.TEXT,
        "interface of the node for the addresses",
        "the one that has the network",
    ),
    PacemakerOption(
        Place.NETWORK,
        "add-host",
        OptionType.BOOLEAN,
        "the containers' names go into their /etc/hosts",
        "true",
    ),
    PacemakerOption(
        Place.PORT_MAPPING, "port", OptionType.PORT, "port on the address of the container"
    ),
    PacemakerOption(
        Place.PORT_MAPPING, "internal-port", OptionType.PORT, "port inside the container", "port"
    ),
    PacemakerOption(
        Place.PORT_MAPPING,
        "range",
        OptionType.TEXT,
        "ports from-to, the same inside and outside; instead of port",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "source-dir", OptionType.TEXT, "path on the node"),
    PacemakerOption(
        Place.STORAGE_MAPPING,
        "source-dir-root",
        OptionType.TEXT,
        "path on the node below which each container has a directory of its own; instead of"
        " source-dir",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "target-dir", OptionType.TEXT, "path in the container"),
    PacemakerOption(
        Place.STORAGE_MAPPING, "options", OptionType.TEXT, "options of the mount: rw, ro, Z"
    ),
)
