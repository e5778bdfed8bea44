"""Says what to do about the processes that hold the port of a resource whose start has failed."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.probe.takeover import resource_unit
from hadoctor.collect.probe.tasks.failure_traces import MainProcess
from hadoctor.collect.probe.world import PROCESS_NAME_MAX
from hadoctor.command import in_order, instruction, sh
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.phrase import listed

PIDS_MAX = 4


class PortHolders:
    """Relates processes to a resource, and to the others that are `active` on its node."""

    def __init__(
        self, resource: Resource, pacemaker: Pacemaker, active: Sequence[Resource]
    ) -> None:
        self._resource, self._pacemaker, self._active = resource, pacemaker, active

    def may_be_adopted(self, process: MainProcess, *, is_new: bool) -> bool:
        """Returns whether Pacemaker may take a process for its resource, as a copy that has started since."""
        is_new_copy = is_new and _runs_program_of(process, self._resource)
        return is_new_copy or _is_in_unit_of(process, self._resource)

    def advice(self, holders: Sequence[MainProcess]) -> str:
        return in_order(*dict.fromkeys(map(self._advice_for_program, _by_program(holders))))

    def _advice_for_program(self, holders: Sequence[MainProcess]) -> str:
        holder, process = holders[0], _processes(holders)
        managed = {resource_unit(other) for other in self._pacemaker.primitives} - {""}
        if holder.pid == "1":
            return instruction(
                "stop and disable the socket unit that has this port", sh("systemctl list-sockets")
            )
        is_in_own_unit = _is_in_unit_of(holder, self._resource)
        is_own = is_in_own_unit or _runs_program_of(holder, self._resource)
        if is_own and self._resource.promotable is not False:
            return keep_running(process)
        if holder.unit and holder.unit not in managed:
            return f"stop and disable {holder.unit}, or use another port"
        if (owner := self._possible_owner(holder)) and not is_in_own_unit:
            return f"use another port, as {process} may belong to the resource {owner}"
        if is_own:
            command = sh("kill {}", [item.pid for item in holders])
            return instruction(f"end {process}, which may be left over from this resource", command)
        if holder.unit or holder.is_from_agent:
            return f"use another port, or end {process} if no resource of the cluster needs it"
        return f"end {process}, or use another port"

    def _possible_owner(self, process: MainProcess) -> str:
        """Returns another resource on this node that has the unit of a process, or runs its program."""
        for other in self._active:
            is_related = _is_in_unit_of(process, other) or _runs_program_of(process, other)
            if other.id != self._resource.id and is_related:
                return other.id
        return ""


def _runs_program_of(process: MainProcess, resource: Resource) -> bool:
    return process.name in {name[:PROCESS_NAME_MAX] for name in service_of(resource).processes}


def _is_in_unit_of(process: MainProcess, resource: Resource) -> bool:
    return bool(process.unit) and process.unit == resource_unit(resource)


def describe_processes(processes: Sequence[MainProcess]) -> str:
    return listed(map(_processes, _by_program(processes)))


def _by_program(processes: Sequence[MainProcess]) -> list[list[MainProcess]]:
    groups: dict[str, list[MainProcess]] = {}
    for process in processes:
        groups.setdefault(process.name, []).append(process)
    # The first process of a unit comes first, as the advice is based on it.
    return [sorted(group, key=lambda item: not item.unit) for group in groups.values()]


def keep_running(process: str) -> str:
    """Returns the advice for a process of a replicated service that is in the way."""
    return (
        f"{process} may be a primary with the only copy of recent writes, so leave it running until you have"
        " backed up its data, and only then make room for the cluster's instance"
    )


def _processes(group: Sequence[MainProcess]) -> str:
    pids = [process.pid for process in group]
    return f"{group[0].name} ({'PIDs' if len(pids) > 1 else 'PID'} {listed(pids, PIDS_MAX)})"
