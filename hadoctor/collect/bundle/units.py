"""Answers the queries of `systemctl` from the recorded state of the units of a node."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.probe.systemd.resource_units import read_unit_files
from hadoctor.collect.probe.systemd.show import read_show
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, ProcessInfo
from hadoctor.facts.node.running_corosync import parse_unsigned


class RecordedUnits:
    """Answers `systemctl` from the recorded properties of all loaded services and the recorded list of unit
    files."""

    def __init__(self, node: CollectedNode) -> None:
        listed = node.output("systemctl_.*list-unit-files", required_text=".service") or ""
        self._files = read_unit_files(listed).states
        self._loaded = {
            name: block
            for text in node.all_outputs("systemctl_show_.*")
            for block in read_show(text)
            for name in block.get("Names", block.get("Id", "")).split()
        }
        self.known = bool(self._files and self._loaded)
        """Whether the bundle has both the list of unit files and the properties of the loaded units."""

    def show(self, names: Sequence[str]) -> str | None:
        """Returns the output of `systemctl show` for these units, or None if the bundle lacks the data."""
        blocks = ("\n".join(map("=".join, self._properties(name).items())) for name in names)
        return "\n\n".join(blocks) if self.known else None

    def files(self, names: Sequence[str]) -> str | None:
        """Returns the output of `systemctl list-unit-files` for these units, or None if the bundle lacks
        the data."""
        lines = (f"{name} {self._files[name]}" for name in names if name in self._files)
        return "\n".join(lines) if self._files else None

    def processes(self) -> Iterator[ProcessInfo]:
        """Yields the main processes of the services, for a bundle without the output of ps."""
        # Yields nothing unless the unit of corosync was recorded. `BundleWorld` then reports the processes
        # as unknown, instead of corosync as stopped.
        if "corosync.service" not in self._loaded:
            return
        for unit in self._loaded.values():
            path = unit.get("ExecStart", "").partition("path=")[2].partition(" ")[0]
            if pid := parse_unsigned(unit.get("MainPID")):
                yield ProcessInfo(path.rpartition("/")[2][:PROCESS_NAME_MAX], pid, (path,))

    def main_pid(self, invocation: str) -> str | None:
        """Returns the ID of the main process of the service run that has this InvocationID."""
        runs = (unit for unit in self._loaded.values() if unit.get("InvocationID") == invocation)
        return next((run.get("ExecMainPID") for run in runs), None)

    def _properties(self, name: str) -> dict[str, str]:
        if name in self._loaded:
            return self._loaded[name]
        state = self._files.get(name)
        if state in (None, "alias"):
            return {"LoadState": "not-found"}
        # The unit has a file, but is not among the loaded ones. systemd unloads a unit that is stopped and
        # that nothing refers to, so a disabled or masked one is inactive. For any other, the state is left
        # unknown.
        active = "inactive" if state in ("disabled", "masked") else ""
        return {"LoadState": "loaded", "UnitFileState": state or "", "ActiveState": active}
