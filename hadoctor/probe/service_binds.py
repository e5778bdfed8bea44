"""Finds the addresses that services bind."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.service_binds import ServiceBind, ServiceBinds
from hadoctor.model.service_binds import FILES, NEEDED, binds
from hadoctor.probe.gather import Probe
from hadoctor.probe.tasks import excerpts
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
MOST = 200
"""Maximum number of files to read for a program."""


def service_binds(world: World) -> ServiceBinds:
    found = []
    for program in FILES:
        for bind in binds(program, _files(optional(world), program)):
            found.append(ServiceBind(program, bind.path, bind.line, str(bind.literal), bind.port))
    return ServiceBinds(tuple(found))


def _files(world: World, program: str) -> Iterator[tuple[str, str]]:
    main = dict(_read(world, program, [path for path in FILES[program] if "*" not in path]))
    yield from main.items()
    for path in FILES[program]:
        folder, _, name = path.rpartition("/")
        if "*" not in name or f"{folder.rpartition('/')[2]}/{name}" not in "".join(main.values()):
            continue
        names = world.names(folder)
        if not isinstance(names, Unknown):
            fits = (n for n in names[:MOST] if n.endswith(name[1:]) and not n.startswith("."))
            yield from _read(world, program, [f"{folder}/{one}" for one in fits])


def _read(world: World, program: str, paths: list[str]) -> Iterator[tuple[str, str]]:
    found = world.on_node(excerpts, paths, SIZE_MAX, NEEDED[program])
    for path, data in () if isinstance(found, Unknown) else found.items():
        yield path, data.decode("latin-1")


PROBES = (Probe(ServiceBinds, "addresses of services", service_binds),)
