"""Answers `systemctl` from the properties of all loaded services and the list of unit files."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.bundle.collected import Collected
from hadoctor.facts.node.running import number
from hadoctor.probe.systemctl import read_show
from hadoctor.probe.units import read_unit_files
from hadoctor.probe.world import NAME_MAX, ProcessInfo


class Units:
    def __init__(self, node: Collected) -> None:
        listed = node.output("systemctl_.*list-unit-files", having=".service") or ""
        self._files = read_unit_files(listed).states
        self._loaded = {
            name: block
            for text in node.every("systemctl_show_.*")
            for block in read_show(text)
            for name in block.get("Names", block.get("Id", "")).split()
        }
        self.known = bool(self._files and self._loaded)

    def show(self, names: Sequence[str]) -> str | None:
        blocks = ("\n".join(map("=".join, self._properties(name).items())) for name in names)
        return "\n\n".join(blocks) if self.known else None

    def files(self, names: Sequence[str]) -> str | None:
        lines = (f"{name} {self._files[name]}" for name in names if name in self._files)
        return "\n".join(lines) if self._files else None

    def processes(self) -> Iterator[ProcessInfo]:
        """The main processes of the services, for a bundle without the output of ps."""
        for one in self._loaded.values() if "corosync.service" in self._loaded else ():
            path = one.get("ExecStart", "").partition("path=")[2].partition(" ")[0]
            if pid := number(one.get("MainPID")):
                yield ProcessInfo(path.rpartition("/")[2][:NAME_MAX], pid, (path,))

    def main_pid(self, invocation: str) -> str | None:
        runs = (one for one in self._loaded.values() if one.get("InvocationID") == invocation)
        return next((one.get("ExecMainPID") for one in runs), None)

    def _properties(self, name: str) -> dict[str, str]:
        if name in self._loaded:
            return self._loaded[name]
        state = self._files.get(name)
        if state in (None, "alias"):
            return {"LoadState": "not-found"}
        # systemd unloads a unit that is stopped and that nothing refers to.
        active = "inactive" if state in ("disabled", "masked") else ""
        return {"LoadState": "loaded", "UnitFileState": state or "", "ActiveState": active}
