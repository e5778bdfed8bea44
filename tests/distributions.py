"""Nodes of other distributions: a recorded node with the differences in fixtures/distributions."""

from __future__ import annotations

import base64
import json
import re
from pathlib import Path

from hadoctor.collect.probe.world import COMMAND_TIMEOUT, CommandResult
from hadoctor.facts import Missing, Unknown
from hadoctor.util.toml import tomllib
from tests.collect.probe.frozen import Frozen

FIXTURES = Path(__file__).parents[1] / "fixtures"


def differences(name):
    return tomllib.loads((FIXTURES / "distributions" / f"{name}.toml").read_text(encoding="utf-8"))


class Constructed(Frozen):
    """`state` names the recording in fixtures/nodes. The other arguments add to the fixture."""

    def __init__(self, name, state="sound", *, files=(), units=(), absent=()):
        self.given = given = differences(name)
        self.units = given["units"] | dict(units)
        self.absent = (*given.get("absent", ()), *absent)
        answers = json.loads((FIXTURES / "nodes" / f"cluster-{state}.json").read_text())
        super().__init__(answers)
        recorded = Frozen(answers)
        self.files = {
            path: recorded.read(of).decode() for path, of in given.get("copies", {}).items()
        }
        self.files |= {"/run/systemd/system": ""} | given["files"] | dict(files)
        for path, text in self.files.items():
            answers["read"][path] = base64.b64encode(text.encode())
            answers["stat"][path] = ("file", 0o644, "root", "root", len(text), self.now() - 3600)
        for command, said in given.get("commands", {}).items():
            ran = (0, said, "") if isinstance(said, str) else said
            answers["run"][command.replace(" ", "\0")] = ran

    def _lacks(self, name):
        return any(part in name for part in self.absent)

    def _answer(self, question, about):
        if self._lacks(about):
            kind = Missing.NOT_INSTALLED if question == "run" else Missing.NO_FILE
            return Unknown(f"{about} does not exist", kind)
        return super()._answer(question, about)

    def processes(self, names):
        return tuple(one for one in super().processes(names) if not self._lacks(one.name))

    def run(self, *command, limit=COMMAND_TIMEOUT):
        if command[:2] == ("systemctl", "show"):
            units = (word for word in command[2:] if not word.startswith("-"))
            return CommandResult(0, "\n".join(map(self._shown, units)), "")
        if command[0] == self.given["database"]:
            return CommandResult(
                0, "".join(self._package(command[3], name) for name in command[4:]), ""
            )
        return super().run(*command, limit=limit)

    def _shown(self, unit):
        if unit not in self.units:
            return "LoadState=not-found\n"
        daemon = {"corosync.service": "corosync", "pacemaker.service": "pacemakerd"}.get(unit)
        active = self.processes([daemon]) if daemon else self.units[unit] == "enabled"
        start = re.search("ExecStart=.*\n", self.files.get(f"/usr/lib/systemd/system/{unit}", ""))
        return (
            f"Id={unit}\nLoadState=loaded\nUnitFileState={self.units[unit]}\n"
            f"ActiveState={'active' if active else 'inactive'}\n{start[0] if start else ''}"
        )

    def _package(self, form, name):
        version = self.given["packages"].get(name)
        if version is None:
            return f"package {name} is not installed\n" if self.given["database"] == "rpm" else ""
        fields = {
            "name": name,
            "package": name,
            "version": version,
            "status": "install ok installed",
        }
        return re.sub(r"[$%]\{(\w+)\}", lambda field: fields[field[1].lower()], form)
