"""The machine that hadoctor runs on, as a `World`."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TypeVar

from hadoctor.collect.probe.process_list import ProcessList
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.world import PacketReplies, ProcessInfo, Reply
from hadoctor.facts import Unknown

T = TypeVar("T")

try:
    from hadoctor.collect.probe.psutil_queries import add_process_details, measure
except ImportError:
    # psutil is compiled, so hadoctor.pyz cannot contain it.
    from hadoctor.collect.probe import procfs
    from hadoctor.collect.probe.procfs import add_process_details

    def measure(kind: type[T]) -> T | Unknown:
        value = procfs.measure(kind.__name__)
        return kind(**value) if isinstance(value, dict) else value


class Machine(System):
    """The local machine. If it lists the processes only once, when it is created, all probes get that list.
    Otherwise each query lists them again."""

    def __init__(self, *, list_processes_once: bool = False) -> None:
        super().__init__()
        self._listed = ProcessList(add_process_details) if list_processes_once else None

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        return (self._listed or ProcessList(add_process_details)).named(names)

    def measure(self, kind: type[T]) -> T | Unknown:
        return measure(kind)

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> PacketReplies | Unknown:
        from hadoctor.collect.probe.packets import send

        return send(paths, addresses)

    def request(
        self, commands: Sequence[Sequence[str]], gets: Sequence[tuple[str, int, bool, str]]
    ) -> tuple[tuple[Reply, ...], tuple[Reply, ...]] | Unknown:
        from hadoctor.collect.probe.client import request

        return request(commands, gets)
