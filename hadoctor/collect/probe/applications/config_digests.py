"""Hashes the configuration files of clustered services, to compare nodes."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.tasks.digests import file_digests
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.service_files import ServiceConfig, ServiceConfigs
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.services import CONFIG_FILES
from hadoctor.target import DEFAULT_TARGETS

SERVICE_CONFIGS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_CONFIGS_FILES_MAX = 200
"""Maximum number of files to read."""


def service_configs(world: World) -> ServiceConfigs | Unknown:
    locations = sorted({path for paths in CONFIG_FILES.values() for path in paths.split()})
    # A file that does not exist gets no digest.
    paths = [path for location in locations for path in _expand_folder(world, location)]
    # A floating address is the same in the files of all nodes, although only one node has it.
    floating = _floating_addresses(best_effort(world))
    own = tuple(word for word in host_names_and_addresses(world) if word not in floating)
    neutral_digests = world.on_node(
        file_digests, paths[:SERVICE_CONFIGS_FILES_MAX], SERVICE_CONFIGS_SIZE_MAX, own
    )
    if isinstance(neutral_digests, Unknown):
        return neutral_digests
    exact_digests = world.on_node(file_digests, list(neutral_digests), SERVICE_CONFIGS_SIZE_MAX, ())
    if isinstance(exact_digests, Unknown):
        return exact_digests
    return ServiceConfigs(
        tuple(
            ServiceConfig(path, digest, exact_digests.get(path, ""))
            for path, digest in neutral_digests.items()
        )
    )


def _floating_addresses(world: World) -> set[bytes]:
    text = read_cib(world)
    pacemaker = None if isinstance(text, Unknown) else pacemaker_of(text, DEFAULT_TARGETS)
    addresses = floating_addresses(pacemaker) if pacemaker else ()
    return {str(address.literal).encode() for address in addresses if address.literal}


def _expand_folder(world: World, location: str) -> list[str]:
    """Returns the configuration files in `location` if it ends with a slash, and otherwise `location`
    itself."""
    if not location.endswith("/"):
        return [location]
    names = world.names(location.rstrip("/"))
    if isinstance(names, Unknown):
        return []
    return [location + name for name in names if name.endswith((".conf", ".res", ".exports"))]


def host_names_and_addresses(world: World) -> Iterator[bytes]:
    """Yields the names and addresses of this host, which `content_digest` ignores so that the files
    of different nodes can be compared. The longest come first, so that none is replaced only in part."""
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    interfaces = own_interfaces(world)
    words = set()
    if not isinstance(hostname, Unknown):
        name = hostname.strip()
        words |= {name, name.partition(b".")[0]}
    if not isinstance(interfaces, Unknown):
        words |= {
            str(address.literal).encode()
            for address in interfaces.addresses
            if not address.literal.loopback
        }
    yield from sorted(filter(None, words), key=lambda word: (-len(word), word))
