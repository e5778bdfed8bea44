"""Finds the addresses that services bind, according to their configurations."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.service_files import ServiceBind, ServiceBinds
from hadoctor.model.listen_addresses import BIND_LINE_PATTERNS, SERVICE_CONFIG_FILES, read_binds

SERVICE_BINDS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_BINDS_FILES_MAX = 200
"""Maximum number of files to read for a program."""


def service_binds(world: World) -> ServiceBinds:
    addresses = []
    for program in SERVICE_CONFIG_FILES:
        for bind in read_binds(program, _config_texts(best_effort(world), program)):
            addresses.append(
                ServiceBind(program, bind.path, bind.line, str(bind.literal), bind.port)
            )
    return ServiceBinds(tuple(addresses))


def _config_texts(world: World, program: str) -> Iterator[tuple[str, str]]:
    """Yields the path and the relevant lines of a program's main configuration files, and of the files that
    they include."""
    main = dict(
        _read_bind_lines(
            world, program, [path for path in SERVICE_CONFIG_FILES[program] if "*" not in path]
        )
    )
    yield from main.items()
    for path in SERVICE_CONFIG_FILES[program]:
        folder, _, name = path.rpartition("/")
        # Files such as `/etc/x/conf.d/*.conf` are only read if a main file mentions `conf.d/*.conf`, and so
        # includes them.
        if "*" not in name or f"{folder.rpartition('/')[2]}/{name}" not in "".join(main.values()):
            continue
        names = world.names(folder)
        if not isinstance(names, Unknown):
            included = (
                entry
                for entry in names[:SERVICE_BINDS_FILES_MAX]
                if entry.endswith(name[1:]) and not entry.startswith(".")
            )
            yield from _read_bind_lines(world, program, [f"{folder}/{entry}" for entry in included])


def _read_bind_lines(world: World, program: str, paths: list[str]) -> Iterator[tuple[str, str]]:
    contents = world.on_node(
        file_excerpts, paths, SERVICE_BINDS_SIZE_MAX, BIND_LINE_PATTERNS[program]
    )
    if isinstance(contents, Unknown):
        return
    for path, data in contents.items():
        yield path, data.decode("latin-1")
